#include "discovery/files/inf-owner-files.h"

#include "common/inf-damaged-file.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-store-private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const InfDbSchema inf_owner_files_schema = {
  .label = "list of added files",
  .application_id = 0x496e6646, /* "InfF" */
  .sql = "CREATE TABLE files (id BLOB PRIMARY KEY, name TEXT NOT NULL, added INTEGER NOT NULL)"
         " STRICT, WITHOUT ROWID;",
};

/* The list as 0.12.0 and earlier saved it. */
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
  InfDb *db;     /* NULL until a file has been added */
  GTree *files;  /* InfObjectId → InfOwnerFile */
  GTree *names;  /* a set of NameEntry */
  GTree *by_age; /* a set of InfOwnerFile, newest first */
  GArray *lost;  /* the InfObjectId of each row whose file was not in the store at the start */
  guint64 size_bytes;
  InfOwnerFilesChanged changed;
  gpointer changed_data;
};

/* One of a file's names, without its folders. */
typedef struct
{
  const char *name; /* belongs to @file */
  const InfOwnerFile *file;
} NameEntry;

static int
compare_ids (gconstpointer a, gconstpointer b, gpointer unused)
{
  return memcmp (a, b, sizeof (InfObjectId));
}

/* An entry without a file precedes all others of its name. */
static int
compare_name_entries (gconstpointer a, gconstpointer b, gpointer unused)
{
  const NameEntry *one = a, *other = b;
  int order = strcmp (one->name, other->name);

  if (order != 0)
    return order;
  return ((guintptr)one->file > (guintptr)other->file)
         - ((guintptr)one->file < (guintptr)other->file);
}

static int
compare_newest_first (gconstpointer a, gconstpointer b)
{
  const InfOwnerFile *one = a, *other = b;

  if (one->added_unix_us != other->added_unix_us)
    return one->added_unix_us > other->added_unix_us ? -1 : 1;
  return compare_ids (&one->id, &other->id, NULL);
}

/* Remove a file from the indexes before you rename or free it. */
static void
set_indexed (InfOwnerFiles *owner_files, const InfOwnerFile *file, gboolean is_indexed)
{
  if (is_indexed)
    {
      g_tree_insert (owner_files->by_age, (gpointer)file, NULL);
      owner_files->size_bytes += file->size_bytes;
    }
  else
    {
      g_tree_remove (owner_files->by_age, file);
      owner_files->size_bytes -= file->size_bytes;
    }
  for (guint i = 0; i <= file->n_folder_names; i++)
    {
      const char *path = i < file->n_folder_names ? file->folder_names[i] : file->name;
      const NameEntry entry = { inf_file_path_get_name (path), file };

      if (is_indexed)
        g_tree_insert (owner_files->names, g_memdup2 (&entry, sizeof entry), NULL);
      else
        g_tree_remove (owner_files->names, &entry);
    }
}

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
set_folder_names (InfOwnerFiles *owner_files, InfOwnerFile *file, const char *const *names)
{
  set_indexed (owner_files, file, FALSE);
  inf_set_strv (&file->folder_names, g_strdupv ((char **)names));
  file->n_folder_names = names ? g_strv_length (file->folder_names) : 0;
  set_indexed (owner_files, file, TRUE);
}

static InfOwnerFile *
insert (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name, gint64 added_unix_us)
{
  InfOwnerFile *file = g_new0 (InfOwnerFile, 1);
  const InfOwnerFile *former = inf_owner_files_lookup (owner_files, id);
  InfStoreObject object = { 0 };

  if (former)
    set_indexed (owner_files, former, FALSE);
  inf_store_stat (owner_files->store, id, &object);
  file->id = *id;
  file->size_bytes = object.size_bytes;
  file->name = g_strdup (name);
  file->added_unix_us = added_unix_us;
  g_tree_replace (owner_files->files, &file->id, file);
  set_indexed (owner_files, file, TRUE);
  return file;
}

/* A bad entry is skipped, so that the rest of the list survives. */
static gboolean
restore (InfOwnerFiles *owner_files, const InfOwnerFile *saved)
{
  if ((*saved->name && !inf_file_name_is_safe (saved->name))
      || !inf_store_has (owner_files->store, &saved->id))
    return FALSE;
  inf_store_pin (owner_files->store, &saved->id);
  insert (owner_files, &saved->id, saved->name, saved->added_unix_us);
  return TRUE;
}

static gboolean
write_row (InfDb *db, const InfOwnerFile *file, GError **error)
{
  return inf_db_execute (db, error, "REPLACE INTO files VALUES (?1, ?2, ?3)", INF_DB_ID (file->id),
                         INF_DB_TEXT (file->name), INF_DB_INT (file->added_unix_us));
}

static gboolean
delete_row (InfDb *db, const InfObjectId *id, GError **error)
{
  return inf_db_execute (db, error, "DELETE FROM files WHERE id = ?1", INF_DB_ID (*id));
}

/**
 * inf_owner_files_convert_list:
 * @list: the list file of 0.12.0 or earlier
 *
 * Returns: (transfer full) (nullable): a database with the same files. A damaged list is returned
 *   unchanged, so that inf_owner_files_new() quarantines it.
 */
GBytes *
inf_owner_files_convert_list (GBytes *list, GError **error)
{
  g_autoptr (SavedList) saved = inf_message_decode (&list_type, list, NULL);

  if (!saved)
    return g_bytes_ref (list);
  g_autoptr (InfDb) db = inf_db_open_in_memory (&inf_owner_files_schema, error);
  if (!db)
    return NULL;
  for (guint i = 0; i < saved->files->len; i++)
    if (!write_row (db, saved->files->pdata[i], error))
      return NULL;
  return inf_db_serialize (db, error);
}

static gboolean
ensure_db (InfOwnerFiles *owner_files, GError **error)
{
  if (!owner_files->db)
    owner_files->db = inf_db_open (owner_files->path, &inf_owner_files_schema, error);
  return owner_files->db != NULL;
}

/* @lost: (element-type InfObjectId): receives the entries that cannot be restored */
static gboolean
restore_all (InfOwnerFiles *owner_files, GArray *lost, GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (owner_files->db, error, "SELECT id, name, added FROM files");
  InfOwnerFile saved = { 0 };

  while (inf_db_next (&query, INF_DB_INTO_ID (saved.id), INF_DB_INTO (saved.name),
                      INF_DB_INTO (saved.added_unix_us)))
    {
      if (!restore (owner_files, &saved))
        g_array_append_val (lost, saved.id);
      g_clear_pointer (&saved.name, g_free);
    }
  return !query.has_failed;
}

/* Returns FALSE if the list exists but cannot be read. */
static gboolean
load (InfOwnerFiles *owner_files)
{
  GArray *lost = owner_files->lost;
  g_autoptr (GError) error = NULL;

  if (access (owner_files->path, F_OK) != 0 && errno == ENOENT)
    return TRUE;
  if (!ensure_db (owner_files, &error) || !restore_all (owner_files, lost, &error))
    {
      g_warning ("cannot read the list of added files: %s", error->message);
      return FALSE;
    }
  if (lost->len > 0)
    g_warning ("%u of the added files are missing from the store", lost->len);
  return TRUE;
}

/* Until the list changes, the user can still restore the store and restart. If this fails, the next
 * start repeats the warning. */
static void
forget_lost (InfOwnerFiles *owner_files)
{
  for (guint i = 0; i < owner_files->lost->len; i++)
    delete_row (owner_files->db, &g_array_index (owner_files->lost, InfObjectId, i), NULL);
  g_array_set_size (owner_files->lost, 0);
}

/* Blocks until the changes to the list are on disk. Call it in a thread, before reporting one. */
gboolean
inf_owner_files_wait_saved (InfOwnerFiles *owner_files, GError **error)
{
  if (!inf_db_wait_saved ())
    return inf_error_set (error, INF_ERROR_FAILED, "cannot sync '%s'", owner_files->path);
  return TRUE;
}

/**
 * inf_owner_files_new:
 * @path: the database, which is created when the first file is added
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
  owner_files->files = g_tree_new_full (compare_ids, NULL, NULL, file_free);
  owner_files->names = g_tree_new_full (compare_name_entries, NULL, g_free, NULL);
  owner_files->by_age = g_tree_new (compare_newest_first);
  owner_files->lost = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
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
  g_array_unref (owner_files->lost);
  g_tree_unref (owner_files->by_age);
  g_tree_unref (owner_files->names);
  g_tree_unref (owner_files->files);
  inf_db_close (owner_files->db);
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
  return inf_owner_files_list_range (owner_files, 0, G_MAXUINT);
}

/**
 * inf_owner_files_list_range:
 *
 * Returns: (transfer container) (element-type InfOwnerFile): up to @limit files after the newest
 *   @offset, newest first, valid until the next change
 */
GPtrArray *
inf_owner_files_list_range (InfOwnerFiles *owner_files, guint offset, guint limit)
{
  GPtrArray *list = g_ptr_array_new ();
  GTreeNode *node = g_tree_node_first (owner_files->by_age);

  for (guint i = 0; node && list->len < limit; i++, node = g_tree_node_next (node))
    if (i >= offset)
      g_ptr_array_add (list, g_tree_node_key (node));
  return list;
}

guint
inf_owner_files_count (InfOwnerFiles *owner_files)
{
  return (guint)g_tree_nnodes (owner_files->files);
}

guint64
inf_owner_files_get_size_bytes (InfOwnerFiles *owner_files)
{
  return owner_files->size_bytes;
}

/**
 * inf_owner_files_put:
 * @id: an object that the caller has pinned and passed to inf_store_sync()
 * @name: "" keeps the existing name, if any
 * @error: #INF_ERROR_INVALID for an unsafe name, or as for inf_db_fail()
 *
 * Adds or renames a file. Nothing changes on failure. See also inf_owner_files_wait_saved().
 */
gboolean
inf_owner_files_put (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name,
                     gint64 added_unix_us, GError **error)
{
  InfOwnerFile *file = g_tree_lookup (owner_files->files, id);
  g_autofree char *new_name = g_strdup (file && !*name ? file->name : name);
  const InfOwnerFile changed = {
    .id = *id,
    .name = new_name,
    .added_unix_us = file ? file->added_unix_us : added_unix_us,
    .is_in_folder = file && file->is_in_folder && !inf_store_owns (owner_files->store, id),
  };

  if (*name && !inf_file_name_is_safe (name))
    return inf_error_set (error, INF_ERROR_INVALID, "invalid file name '%s'", name);
  forget_lost (owner_files);
  if (!changed.is_in_folder
      && (!ensure_db (owner_files, error) || !write_row (owner_files->db, &changed, error)))
    return FALSE;
  if (file)
    {
      set_indexed (owner_files, file, FALSE);
      inf_set_string (&file->name, g_steal_pointer (&new_name));
      file->is_in_folder = changed.is_in_folder;
      set_indexed (owner_files, file, TRUE);
    }
  else
    {
      inf_store_pin (owner_files->store, id);
      file = insert (owner_files, id, name, added_unix_us);
    }
  report_change (owner_files, file, TRUE);
  return TRUE;
}

/* Removes @file from the list in memory, and frees it. */
static void
unlist (InfOwnerFiles *owner_files, InfOwnerFile *file)
{
  set_indexed (owner_files, file, FALSE);
  g_tree_steal (owner_files->files, &file->id);
  report_change (owner_files, file, FALSE);
  inf_store_unpin (owner_files->store, &file->id);
  file_free (file);
}

/**
 * inf_owner_files_remove:
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_REFUSED if the file is in use or in a shared folder,
 *   or as for inf_db_fail()
 *
 * Removes a file from the list and from the store.
 */
gboolean
inf_owner_files_remove (InfOwnerFiles *owner_files, const InfObjectId *id, GError **error)
{
  InfOwnerFile *file = g_tree_lookup (owner_files->files, id);
  InfStoreObject object = { .n_pins = 1 };

  if (!file)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "the file is not one of this node's added files");
  if (file->is_in_folder || file->n_folder_names > 0)
    return inf_error_set (
        error, INF_ERROR_REFUSED,
        "cannot remove '%s': it is shared in place; move the file or stop sharing its folder",
        file->name);
  inf_store_stat (owner_files->store, id, &object);
  if (object.n_pins > 1)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "cannot remove '%s': it is in use; wait for the job or transfer to end",
                          file->name);
  forget_lost (owner_files);
  if (!delete_row (owner_files->db, id, error))
    return FALSE;
  unlist (owner_files, file);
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
  InfOwnerFile *file = g_tree_lookup (owner_files->files, id);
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
  set_folder_names (owner_files, file, names);
  report_change (owner_files, file, TRUE);
}

/* Removes a file from the list because the shared folders no longer contain it. If the owner has
 * also added the file explicitly, it stays listed under the name it was added with. */
void
inf_owner_files_hide (InfOwnerFiles *owner_files, const InfObjectId *id)
{
  InfOwnerFile *file = g_tree_lookup (owner_files->files, id);

  if (!file)
    return;
  if (!file->is_in_folder)
    {
      set_folder_names (owner_files, file, NULL);
      report_change (owner_files, file, TRUE);
      return;
    }
  unlist (owner_files, file);
}

/**
 * inf_owner_files_lookup:
 *
 * Returns: (nullable): the entry for @id, valid until the next change
 */
const InfOwnerFile *
inf_owner_files_lookup (InfOwnerFiles *owner_files, const InfObjectId *id)
{
  return g_tree_lookup (owner_files->files, id);
}

/* A name such as "db" or "42" must not select an unrelated file by its hash. */
#define MIN_HASH_DIGITS 8

static gboolean
has_name (const InfOwnerFile *file, const char *text)
{
  for (guint i = 0; i < file->n_folder_names; i++)
    if (inf_file_path_ends_with (file->folder_names[i], text))
      return TRUE;
  return g_str_equal (file->name, text);
}

static gboolean
has_hash_prefix (const InfObjectId *id, const char *prefix)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);

  return g_str_has_prefix (hex, prefix);
}

/* Skips a file of a shared folder that has changed since its last scan. */
static void
add_match (InfOwnerFiles *owner_files, const InfObjectId *id, GHashTable *matches)
{
  InfStoreObject object;

  if (inf_store_stat (owner_files->store, id, &object))
    g_hash_table_add (matches, g_memdup2 (id, sizeof *id));
}

static void
match_names (InfOwnerFiles *owner_files, const char *text, GHashTable *matches)
{
  const NameEntry first = { inf_file_path_get_name (text) };

  for (GTreeNode *node = g_tree_lower_bound (owner_files->names, &first); node;
       node = g_tree_node_next (node))
    {
      const NameEntry *entry = g_tree_node_key (node);

      if (!g_str_equal (entry->name, first.name))
        return;
      if (has_name (entry->file, text))
        add_match (owner_files, &entry->file->id, matches);
    }
}

static void
match_hashes (InfOwnerFiles *owner_files, const char *prefix, GHashTable *matches)
{
  char padded[2 * INF_SHA256_SIZE_BYTES + 1] = { 0 };
  InfObjectId first;

  if (strlen (prefix) < MIN_HASH_DIGITS || strlen (prefix) >= sizeof padded)
    return;
  memset (padded, '0', sizeof padded - 1);
  memcpy (padded, prefix, strlen (prefix));
  if (!inf_sha256_from_hex (padded, first.bytes))
    return;
  for (GTreeNode *node = g_tree_lower_bound (owner_files->files, &first);
       node && has_hash_prefix (g_tree_node_key (node), prefix); node = g_tree_node_next (node))
    add_match (owner_files, g_tree_node_key (node), matches);
  if (g_hash_table_size (matches) > 0)
    return;
  g_autoptr (GArray) objects = inf_store_list (owner_files->store);
  for (guint i = 0; i < objects->len; i++)
    if (has_hash_prefix (&g_array_index (objects, InfStoreObject, i).id, prefix))
      add_match (owner_files, &g_array_index (objects, InfStoreObject, i).id, matches);
}

/**
 * inf_owner_files_find:
 * @text: a file name or at least eight hexadecimal digits of a hash
 * @ret_id: (out): unchanged on failure
 * @error: #INF_ERROR_NOT_FOUND, or #INF_ERROR_INVALID if @text is ambiguous
 *
 * Searches the listed files. If none matches a hash, it also searches the objects of jobs.
 */
gboolean
inf_owner_files_find (InfOwnerFiles *owner_files, const char *text, InfObjectId *ret_id,
                      GError **error)
{
  g_autoptr (GHashTable) matches
      = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);

  if (*text)
    match_names (owner_files, text, matches);
  match_hashes (owner_files, text, matches);
  g_autoptr (GList) ids = g_hash_table_get_keys (matches);
  if (!ids)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no file '%s' on this node", text);
  if (ids->next)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' matches %u files; use a longer hash prefix", text,
                          g_hash_table_size (matches));
  *ret_id = *(const InfObjectId *)ids->data;
  return TRUE;
}
