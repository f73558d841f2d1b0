#include "discovery/files/inf-owner-files.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/files/inf-file-find-message.h"
#include "discovery/files/inf-store-private.h"

#include <string.h>

/* The list is a file of its own, written anew at each change: it has as many entries as a person
 * has added files. */

#define KIND 73
#define TYPE G_VARIANT_TYPE ("(a(aysx))")
#define MAX_SIZE_BYTES (16 * 1024 * 1024)

struct _InfOwnerFiles
{
  char *path;
  InfStore *store;
  GHashTable *files; /* InfObjectId → InfKeptFile */
  InfOwnerFilesChanged changed;
  gpointer changed_data;
};

static void
file_free (gpointer data)
{
  InfKeptFile *file = data;

  g_free (file->name);
  g_free (file);
}

static InfKeptFile *
insert (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name, gint64 added_unix_us)
{
  InfKeptFile *file = g_new0 (InfKeptFile, 1);
  InfStoreObject object = { 0 };

  inf_store_look (owner_files->store, id, &object);
  file->id = *id;
  file->size_bytes = object.size_bytes;
  file->name = g_strdup (name);
  file->added_unix_us = added_unix_us;
  g_hash_table_replace (owner_files->files, &file->id, file);
  return file;
}

static gboolean
read_entry (InfOwnerFiles *owner_files, GVariant *entry)
{
  g_autoptr (GVariant) bytes = NULL;
  const char *name;
  gint64 added_unix_us;
  InfObjectId id;
  gsize size;

  g_variant_get (entry, "(@ay&sx)", &bytes, &name, &added_unix_us);
  const void *data = g_variant_get_fixed_array (bytes, &size, 1);
  if (size != sizeof id.bytes || (*name && !inf_file_name_is_safe (name)))
    return FALSE;
  memcpy (id.bytes, data, size);
  if (!inf_store_has (owner_files->store, &id) || inf_owner_files_look (owner_files, &id))
    return FALSE;
  inf_store_pin (owner_files->store, &id);
  insert (owner_files, &id, name, added_unix_us);
  return TRUE;
}

/* Returns whether all that the owner keeps is known. */
static gboolean
load (InfOwnerFiles *owner_files)
{
  g_autofree char *data = NULL;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) body = NULL;
  gsize size;
  guint n_lost = 0;

  if (!g_file_get_contents (owner_files->path, &data, &size, &error))
    {
      if (g_error_matches (error, G_FILE_ERROR, G_FILE_ERROR_NOENT))
        return TRUE;
      g_warning ("the list of files can't be read: %s", error->message);
      return FALSE;
    }
  g_autoptr (GBytes) bytes = g_bytes_new_take (g_steal_pointer (&data), size);
  body = inf_wire_decode (bytes, KIND, TYPE, MAX_SIZE_BYTES, &error);
  if (!body)
    {
      inf_damaged_file_move_aside (owner_files->path, error->message, NULL);
      return FALSE;
    }
  g_autoptr (GVariant) entries = g_variant_get_child_value (body, 0);
  for (gsize i = 0; i < g_variant_n_children (entries); i++)
    {
      g_autoptr (GVariant) entry = g_variant_get_child_value (entries, i);
      n_lost += !read_entry (owner_files, entry);
    }
  if (n_lost > 0)
    g_warning ("%u of the files that were added are not there any more", n_lost);
  return TRUE;
}

static gboolean
save (InfOwnerFiles *owner_files, GError **error)
{
  GVariantBuilder builder;
  GHashTableIter iter;
  gpointer value;
  g_autoptr (GError) local_error = NULL;
  gsize size;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(aysx)"));
  g_hash_table_iter_init (&iter, owner_files->files);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      const InfKeptFile *file = value;
      if (file->is_in_folder)
        continue;
      g_variant_builder_add (&builder, "(@aysx)",
                             inf_wire_variant_from_data (file->id.bytes, sizeof file->id.bytes),
                             file->name, file->added_unix_us);
    }
  g_autoptr (GBytes) bytes = inf_wire_encode (KIND, g_variant_new ("(a(aysx))", &builder));
  const char *data = g_bytes_get_data (bytes, &size);
  if (g_file_set_contents_full (owner_files->path, data, (gssize)size,
                                G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600,
                                &local_error))
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, local_error->message);
  return FALSE;
}

/**
 * inf_owner_files_new:
 * @path: where the list is; made with the first file
 * @store: where the files are
 *
 * Returns: (transfer full): the list as it was saved. Damaged or lost files are logged. What else
 * an earlier run of the node left in the store is removed.
 */
InfOwnerFiles *
inf_owner_files_new (const char *path, InfStore *store)
{
  InfOwnerFiles *owner_files = g_new0 (InfOwnerFiles, 1);

  owner_files->path = g_strdup (path);
  owner_files->store = inf_store_ref (store);
  owner_files->files
      = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, NULL, file_free);
  /* A damaged list may refer to objects, and the user may still want to recover it. */
  g_autofree char *state_dir = g_path_get_dirname (path);
  g_autofree char *name = g_path_get_basename (path);
  if (load (owner_files) && !inf_damaged_file_exists (state_dir, name)
      && !inf_damaged_file_exists (state_dir, "jobs.db"))
    inf_store_sweep (store);
  return owner_files;
}

/**
 * inf_owner_files_free:
 * @owner_files: (nullable): the list; its files stay in the store, and stay listed
 */
void
inf_owner_files_free (InfOwnerFiles *owner_files)
{
  if (!owner_files)
    return;
  g_hash_table_unref (owner_files->files);
  inf_store_unref (owner_files->store);
  g_free (owner_files->path);
  g_free (owner_files);
}

static void
report_change (InfOwnerFiles *owner_files, const InfKeptFile *file, gboolean is_here)
{
  if (owner_files->changed)
    owner_files->changed (file, is_here, owner_files->changed_data);
}

/**
 * inf_owner_files_set_changed:
 * @owner_files: the list
 * @changed: (nullable): told of each change from now on
 * @user_data: for @changed
 */
void
inf_owner_files_set_changed (InfOwnerFiles *owner_files, InfOwnerFilesChanged changed,
                             gpointer user_data)
{
  owner_files->changed = changed;
  owner_files->changed_data = user_data;
}

/**
 * inf_owner_files_list:
 * @owner_files: the list
 *
 * Returns: (transfer container) (element-type InfKeptFile): all that is on it, until the next
 *   change
 */
GPtrArray *
inf_owner_files_list (InfOwnerFiles *owner_files)
{
  GPtrArray *list = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, owner_files->files);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    g_ptr_array_add (list, value);
  return list;
}

/**
 * inf_owner_files_put:
 * @owner_files: the list
 * @id: an object of which inf_store_make_lasting() has seen to it that it stays, and that the
 * caller keeps pinned meanwhile
 * @name: what to call it; "" for nothing, which takes no name from what is there already
 * @added_unix_us: now
 * @error: #INF_ERROR_INVALID for a name that no file can have, #INF_ERROR_FAILED when it can't be
 *   written down; then nothing has changed
 */
gboolean
inf_owner_files_put (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name,
                     gint64 added_unix_us, GError **error)
{
  InfKeptFile *present = g_hash_table_lookup (owner_files->files, id);
  g_autofree char *old_name = present ? g_strdup (present->name) : NULL;

  if (*name && !inf_file_name_is_safe (name))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "no file can be called “%s”", name);
      return FALSE;
    }
  if (present && inf_store_owns (owner_files->store, id))
    present->is_in_folder = FALSE;
  if (present && *name)
    {
      g_free (present->name);
      present->name = g_strdup (name);
    }
  else if (!present)
    {
      inf_store_pin (owner_files->store, id);
      insert (owner_files, id, name, added_unix_us);
    }
  if (save (owner_files, error))
    {
      report_change (owner_files, inf_owner_files_look (owner_files, id), TRUE);
      return TRUE;
    }
  if (present)
    {
      g_free (present->name);
      present->name = g_steal_pointer (&old_name);
    }
  else
    {
      g_hash_table_remove (owner_files->files, id);
      inf_store_unpin (owner_files->store, id);
    }
  return FALSE;
}

/**
 * inf_owner_files_take:
 * @owner_files: the list
 * @id: a file on it
 * @error: #INF_ERROR_NOT_FOUND; #INF_ERROR_REFUSED while somebody else needs it; #INF_ERROR_FAILED
 *
 * Takes a file off, and out of the store.
 */
gboolean
inf_owner_files_take (InfOwnerFiles *owner_files, const InfObjectId *id, GError **error)
{
  const InfKeptFile *file = inf_owner_files_look (owner_files, id);
  g_autofree char *name = file ? g_strdup (file->name) : NULL;
  gint64 added_unix_us = file ? file->added_unix_us : 0;
  InfStoreObject object = { .n_pins = 1 };

  if (!file)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such file was added here");
      return FALSE;
    }
  if (file->is_in_folder)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_REFUSED,
                   "“%s” is shared where it lies; move it away, or unshare its folder", name);
      return FALSE;
    }
  inf_store_look (owner_files->store, id, &object);
  if (object.n_pins > 1)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_REFUSED,
                   "“%s” is in use; it can be removed when the job or the transfer has ended",
                   name);
      return FALSE;
    }
  g_hash_table_remove (owner_files->files, id);
  if (!save (owner_files, error))
    {
      insert (owner_files, id, name, added_unix_us);
      return FALSE;
    }
  report_change (owner_files, &(InfKeptFile){ .id = *id, .name = name }, FALSE);
  inf_store_unpin (owner_files->store, id);
  return TRUE;
}

/* Lists a shared folder's file without writing it down; @name has to be safe. */
void
inf_owner_files_show (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name,
                      gint64 added_unix_us)
{
  const InfKeptFile *present = inf_owner_files_look (owner_files, id);

  if (present && (!present->is_in_folder || g_str_equal (present->name, name)))
    return;
  if (!present)
    inf_store_pin (owner_files->store, id);
  InfKeptFile *file = insert (owner_files, id, name, added_unix_us);
  file->is_in_folder = TRUE;
  report_change (owner_files, file, TRUE);
  inf_store_tell (owner_files->store, id, TRUE);
}

/* Takes it off again, unless the owner has added it as well. */
void
inf_owner_files_hide (InfOwnerFiles *owner_files, const InfObjectId *id)
{
  InfKeptFile *file = g_hash_table_lookup (owner_files->files, id);

  if (!file || !file->is_in_folder)
    return;
  g_hash_table_steal (owner_files->files, id);
  report_change (owner_files, file, FALSE);
  inf_store_unpin (owner_files->store, id);
  file_free (file);
}

/**
 * inf_owner_files_look:
 * @owner_files: the list
 * @id: a file
 *
 * Returns: (nullable): what is known of it; until the next change
 */
const InfKeptFile *
inf_owner_files_look (InfOwnerFiles *owner_files, const InfObjectId *id)
{
  return g_hash_table_lookup (owner_files->files, id);
}

static gboolean
matches (InfOwnerFiles *owner_files, const InfStoreObject *object, const char *text)
{
  const InfKeptFile *file = inf_owner_files_look (owner_files, &object->id);
  g_autofree char *hex = inf_sha256_to_hex (object->id.bytes);

  return (file && g_str_equal (file->name, text)) || g_str_has_prefix (hex, text);
}

/**
 * inf_owner_files_find:
 * @owner_files: the list
 * @text: a name, or the beginning of a hash in hexadecimal
 * @ret_id: (out): the one that it means; left alone on failure
 * @error: #INF_ERROR_NOT_FOUND; #INF_ERROR_INVALID when several are meant
 *
 * Looks among all that is in the store, also what jobs brought.
 */
gboolean
inf_owner_files_find (InfOwnerFiles *owner_files, const char *text, InfObjectId *ret_id,
                      GError **error)
{
  g_autoptr (GArray) objects = inf_store_list (owner_files->store);
  const InfStoreObject *found = NULL;
  guint n_found = 0;

  for (guint i = 0; *text && i < objects->len; i++)
    {
      const InfStoreObject *object = &g_array_index (objects, InfStoreObject, i);
      if (!matches (owner_files, object, text))
        continue;
      found = object;
      n_found++;
    }
  if (n_found == 1)
    {
      *ret_id = found->id;
      return TRUE;
    }
  if (n_found == 0)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "there is no file “%s” here", text);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "“%s” may be any of %u files; give more of the hash", text, n_found);
  return FALSE;
}
