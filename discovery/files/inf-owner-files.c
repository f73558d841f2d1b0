#include "discovery/files/inf-owner-files.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-store-private.h"

#include <stdlib.h>
#include <string.h>

/* The list is small, because it has only the files that the owner added, so each change rewrites
 * the whole file. */

typedef struct
{
  GPtrArray *files;
} SavedList;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (SavedList, inf_record_unref)

static const InfField file_fields[] = {
  { "id", INF_FIXED_BYTES (InfOwnerFile, id) },
  { "name", INF_STRING (InfOwnerFile, name) },
  { "added", INF_INT64 (InfOwnerFile, added_unix_us) },
};
static const InfRecordType file_type = { "added file", INF_FIELDS (InfOwnerFile, file_fields) };

static const InfField list_fields[] = { { "files", INF_LIST (SavedList, files, file_type) } };
static const InfRecordType list_type
    = { "list of added files", INF_FIELDS (SavedList, list_fields), .max_size_bytes = 16 << 20 };

struct _InfOwnerFiles
{
  char *path;
  InfStore *store;
  GHashTable *files; /* InfObjectId → InfOwnerFile */
  InfOwnerFilesChanged changed;
  gpointer changed_data;
};

static void
file_free (gpointer data)
{
  InfOwnerFile *file = data;

  g_free (file->name);
  g_strfreev (file->folder_names);
  g_free (file);
}

static int
compare_with_name (const void *name, const void *element)
{
  return strcmp (name, *(char *const *)element);
}

/* Returns whether @file is shared under @path, which is a plain name for an added file. */
gboolean
inf_owner_file_has_path (const InfOwnerFile *file, const char *path)
{
  return (!file->is_in_folder && g_str_equal (file->name, path))
         || (file->folder_names
             && bsearch (path, file->folder_names, file->n_folder_names, sizeof (char *),
                         compare_with_name));
}

static void
set_folder_names (InfOwnerFile *file, const char *const *names)
{
  inf_set_strv (&file->folder_names, g_strdupv ((char **)names));
  file->n_folder_names = names ? g_strv_length (file->folder_names) : 0;
}

static InfOwnerFile *
insert (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name, gint64 added_unix_us)
{
  InfOwnerFile *file = g_new0 (InfOwnerFile, 1);
  InfStoreObject object = { 0 };

  inf_store_stat (owner_files->store, id, &object);
  file->id = *id;
  file->size_bytes = object.size_bytes;
  file->name = g_strdup (name);
  file->added_unix_us = added_unix_us;
  g_hash_table_replace (owner_files->files, &file->id, file);
  return file;
}

/* A bad entry is skipped, so that the rest of the list survives. */
static gboolean
restore (InfOwnerFiles *owner_files, const InfOwnerFile *saved)
{
  if ((*saved->name && !inf_file_name_is_safe (saved->name))
      || !inf_store_has (owner_files->store, &saved->id)
      || inf_owner_files_lookup (owner_files, &saved->id))
    return FALSE;
  inf_store_pin (owner_files->store, &saved->id);
  insert (owner_files, &saved->id, saved->name, saved->added_unix_us);
  return TRUE;
}

/* Returns FALSE if the list exists but cannot be read. */
static gboolean
load (InfOwnerFiles *owner_files)
{
  g_autofree char *data = NULL;
  g_autoptr (GError) error = NULL;
  gsize size;
  guint n_lost = 0;

  if (!g_file_get_contents (owner_files->path, &data, &size, &error))
    {
      if (g_error_matches (error, G_FILE_ERROR, G_FILE_ERROR_NOENT))
        return TRUE;
      g_warning ("cannot read the list of added files: %s", error->message);
      return FALSE;
    }
  g_autoptr (GBytes) bytes = g_bytes_new_take (g_steal_pointer (&data), size);
  g_autoptr (SavedList) saved = inf_message_decode (&list_type, bytes, &error);
  if (!saved)
    {
      inf_damaged_file_quarantine (owner_files->path, error->message, NULL);
      return FALSE;
    }
  for (guint i = 0; i < saved->files->len; i++)
    n_lost += !restore (owner_files, saved->files->pdata[i]);
  if (n_lost > 0)
    g_warning ("%u of the added files are missing from the store", n_lost);
  return TRUE;
}

static gboolean
save (InfOwnerFiles *owner_files, GError **error)
{
  g_autoptr (GPtrArray) added = inf_owner_files_list (owner_files);
  g_autoptr (GError) local_error = NULL;
  gsize size;

  for (guint i = added->len; i-- > 0;)
    if (((InfOwnerFile *)added->pdata[i])->is_in_folder)
      g_ptr_array_remove_index_fast (added, i);
  g_autoptr (GBytes) bytes = inf_message_encode (&list_type, &(SavedList){ added });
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
 * @path: the list file, which is created when the first file is added
 *
 * Loads the list, logs damaged or missing files, and removes all unpinned objects that an earlier
 * run left in the store.
 */
InfOwnerFiles *
inf_owner_files_new (const char *path, InfStore *store)
{
  InfOwnerFiles *owner_files = g_new0 (InfOwnerFiles, 1);

  owner_files->path = g_strdup (path);
  owner_files->store = inf_store_ref (store);
  owner_files->files
      = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, NULL, file_free);
  /* Don't remove unused objects while a damaged copy of the file list or the job database is in
   * quarantine (see inf-damaged-file.h). That copy may refer to the objects, and the user may
   * still want to recover it. */
  g_autofree char *state_dir = g_path_get_dirname (path);
  g_autofree char *name = g_path_get_basename (path);
  if (load (owner_files) && !inf_damaged_file_exists (state_dir, name)
      && !inf_damaged_file_exists (state_dir, "jobs.db"))
    inf_store_sweep (store);
  return owner_files;
}

/**
 * inf_owner_files_free:
 *
 * Frees the list. The files stay in the store and in the saved list.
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
report_change (InfOwnerFiles *owner_files, const InfOwnerFile *file, gboolean is_present)
{
  if (owner_files->changed)
    owner_files->changed (file, is_present, owner_files->changed_data);
}

void
inf_owner_files_set_changed (InfOwnerFiles *owner_files, InfOwnerFilesChanged changed,
                             gpointer user_data)
{
  owner_files->changed = changed;
  owner_files->changed_data = user_data;
}

/**
 * inf_owner_files_list:
 *
 * Returns: (transfer container) (element-type InfOwnerFile): all files, valid until the next change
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
 * @id: an object that the caller has pinned and passed to inf_store_sync()
 * @name: "" keeps the existing name, if any
 * @error: #INF_ERROR_INVALID for an unsafe name, #INF_ERROR_FAILED if the list cannot be saved
 *
 * Adds or renames a file. Nothing changes on failure.
 */
gboolean
inf_owner_files_put (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name,
                     gint64 added_unix_us, GError **error)
{
  InfOwnerFile *present = g_hash_table_lookup (owner_files->files, id);
  g_autofree char *old_name = present ? g_strdup (present->name) : NULL;

  if (*name && !inf_file_name_is_safe (name))
    return inf_error_set (error, INF_ERROR_INVALID, "invalid file name '%s'", name);
  if (present && inf_store_owns (owner_files->store, id))
    present->is_in_folder = FALSE;
  if (present && *name)
    {
      inf_set_string (&present->name, g_strdup (name));
    }
  else if (!present)
    {
      inf_store_pin (owner_files->store, id);
      insert (owner_files, id, name, added_unix_us);
    }
  if (save (owner_files, error))
    {
      report_change (owner_files, inf_owner_files_lookup (owner_files, id), TRUE);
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
 * inf_owner_files_remove:
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_REFUSED if the file is in use or in a shared folder,
 *   #INF_ERROR_FAILED
 *
 * Removes a file from the list and from the store.
 */
gboolean
inf_owner_files_remove (InfOwnerFiles *owner_files, const InfObjectId *id, GError **error)
{
  const InfOwnerFile *file = inf_owner_files_lookup (owner_files, id);
  g_autofree char *name = file ? g_strdup (file->name) : NULL;
  gint64 added_unix_us = file ? file->added_unix_us : 0;
  InfStoreObject object = { .n_pins = 1 };

  if (!file)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "the file is not one of this node's added files");
  if (file->is_in_folder || file->n_folder_names > 0)
    return inf_error_set (
        error, INF_ERROR_REFUSED,
        "cannot remove '%s': it is shared in place; move the file or stop sharing its folder",
        name);
  inf_store_stat (owner_files->store, id, &object);
  if (object.n_pins > 1)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "cannot remove '%s': it is in use; wait for the job or transfer to end",
                          name);
  g_hash_table_remove (owner_files->files, id);
  if (!save (owner_files, error))
    {
      insert (owner_files, id, name, added_unix_us);
      return FALSE;
    }
  report_change (owner_files, &(InfOwnerFile){ .id = *id, .name = name }, FALSE);
  inf_store_unpin (owner_files->store, id);
  return TRUE;
}

/**
 * inf_owner_files_show:
 * @names: (array zero-terminated=1): the paths of the files with content @id, sorted with strcmp();
 *   at least one, and each must pass inf_file_path_is_safe()
 *
 * Lists a file that was found in the shared folders. The names are not saved to disk. The first
 * provides the file's main name, unless the owner has also added the file explicitly.
 */
void
inf_owner_files_show (InfOwnerFiles *owner_files, const InfObjectId *id, const char *const *names,
                      gint64 added_unix_us)
{
  InfOwnerFile *file = g_hash_table_lookup (owner_files->files, id);
  const char *name = inf_file_path_get_name (names[0]);

  if (file && file->folder_names && g_strv_equal ((const char *const *)file->folder_names, names)
      && (!file->is_in_folder || g_str_equal (file->name, name)))
    return;
  if (!file)
    inf_store_pin (owner_files->store, id);
  if (!file || file->is_in_folder)
    {
      file = insert (owner_files, id, name, added_unix_us);
      file->is_in_folder = TRUE;
      inf_store_notify (owner_files->store, id, TRUE);
    }
  set_folder_names (file, names);
  report_change (owner_files, file, TRUE);
}

/* Removes a file from the list because the shared folders no longer contain it. If the owner has
 * also added the file explicitly, it stays listed under the name it was added with. */
void
inf_owner_files_hide (InfOwnerFiles *owner_files, const InfObjectId *id)
{
  InfOwnerFile *file = g_hash_table_lookup (owner_files->files, id);

  if (!file)
    return;
  if (!file->is_in_folder)
    {
      set_folder_names (file, NULL);
      report_change (owner_files, file, TRUE);
      return;
    }
  g_hash_table_steal (owner_files->files, id);
  report_change (owner_files, file, FALSE);
  inf_store_unpin (owner_files->store, id);
  file_free (file);
}

/**
 * inf_owner_files_lookup:
 *
 * Returns: (nullable): the entry for @id, valid until the next change
 */
const InfOwnerFile *
inf_owner_files_lookup (InfOwnerFiles *owner_files, const InfObjectId *id)
{
  return g_hash_table_lookup (owner_files->files, id);
}

/* A name such as "db" or "42" must not select an unrelated file by its hash. */
#define MIN_HASH_DIGITS 8

static gboolean
matches (InfOwnerFiles *owner_files, const InfStoreObject *object, const char *text)
{
  const InfOwnerFile *file = inf_owner_files_lookup (owner_files, &object->id);
  g_autofree char *hex = inf_sha256_to_hex (object->id.bytes);

  for (guint i = 0; file && i < file->n_folder_names; i++)
    if (inf_file_path_ends_with (file->folder_names[i], text))
      return TRUE;
  return (file && g_str_equal (file->name, text))
         || (strlen (text) >= MIN_HASH_DIGITS && g_str_has_prefix (hex, text));
}

/**
 * inf_owner_files_find:
 * @text: a file name or at least eight hexadecimal digits of a hash
 * @ret_id: (out): unchanged on failure
 * @error: #INF_ERROR_NOT_FOUND, or #INF_ERROR_INVALID if @text is ambiguous
 *
 * Searches the whole store, including the objects of jobs.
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
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no file '%s' on this node", text);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "'%s' matches %u files; use a longer hash prefix", text, n_found);
  return FALSE;
}
