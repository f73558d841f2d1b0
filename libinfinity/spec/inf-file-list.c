#include "libinfinity/spec/inf-file-list.h"

#include "common/inf-sanitize.h"
#include "common/inf-tree-writer.h"
#include "common/inf-wire.h"
#include "common/record/inf-message.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"

#include <string.h>

#define MAX_MISSING_PATH_BYTES 1024
/* The most bytes that one encoded list entry takes, not counting its strings. */
#define ENTRY_OVERHEAD_BYTES 128

static const InfTreeRules rules
    = { INF_FILE_LIST_MAX_FILES, inf_job_path_is_safe, inf_link_target_is_safe };

static const InfField missing_file_fields[] = {
  { "path", INF_STRING (InfMissingFile, path), .max = MAX_MISSING_PATH_BYTES,
    .flags = INF_FIELD_SANITIZED },
  { "reason", INF_UINT32 (InfMissingFile, reason), .max = INF_N_MISSING_REASONS - 1 },
};
static const InfRecordType missing_file_type
    = { "missing file", INF_FIELDS (InfMissingFile, missing_file_fields) };

/* An #InfFileList as it is encoded. The files and the parents are encoded trees. */
typedef struct
{
  GBytes *files;
  GBytes *parents;
  GPtrArray *missing;
  guint64 n_missing;
  char **removed;
} EncodedList;

static const InfField encoded_list_fields[] = {
  { "files", INF_BYTES (EncodedList, files) },
  { "parents", INF_BYTES (EncodedList, parents) },
  { "missing", INF_LIST (EncodedList, missing, missing_file_type),
    .max = INF_FILE_LIST_MAX_MISSING },
  { "n-missing", INF_UINT64 (EncodedList, n_missing), .max = G_MAXINT64 },
  { "removed", INF_STRV (EncodedList, removed), .max = INF_FILE_LIST_MAX_FILES,
    .is_valid = inf_job_path_is_safe },
};
static const InfRecordType encoded_list_type
    = { "file list", INF_FIELDS (EncodedList, encoded_list_fields),
        .max_size_bytes = INF_FILE_LIST_MAX_SIZE_BYTES };

G_DEFINE_AUTOPTR_CLEANUP_FUNC (EncodedList, inf_record_unref)

InfFileList *
inf_file_list_new (void)
{
  InfFileList *list = g_new0 (InfFileList, 1);

  g_atomic_ref_count_init (&list->ref_count);
  list->files = inf_tree_new ();
  list->parent_times = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  list->missing = inf_record_list_new ();
  list->removed = g_ptr_array_new_with_free_func (g_free);
  return list;
}

InfFileList *
inf_file_list_ref (InfFileList *list)
{
  g_atomic_ref_count_inc (&list->ref_count);
  return list;
}

void
inf_file_list_unref (InfFileList *list)
{
  if (!list || !g_atomic_ref_count_dec (&list->ref_count))
    return;
  g_ptr_array_unref (list->files);
  g_hash_table_unref (list->parent_times);
  g_ptr_array_unref (list->missing);
  g_ptr_array_unref (list->removed);
  g_free (list);
}

/**
 * inf_file_list_add:
 * @path: a job path
 *
 * Returns: (transfer none): the new entry, for the caller to fill in
 */
InfTreeEntry *
inf_file_list_add (InfFileList *list, const char *path, InfEntryKind kind)
{
  return inf_tree_add (list->files, &(InfTreeEntry){ .path = path, .kind = kind });
}

void
inf_file_list_set_parent_time (InfFileList *list, const char *path, gint64 mtime_unix_ns)
{
  g_hash_table_insert (list->parent_times, g_strdup (path),
                       g_memdup2 (&mtime_unix_ns, sizeof mtime_unix_ns));
}

/* Copies the modification times of the parent directories of @path from @from to @list. */
void
inf_file_list_copy_parent_times (InfFileList *list, const InfFileList *from, const char *path)
{
  g_autofree char *parent = g_strdup (path);

  for (char *slash = strrchr (parent, '/'); slash; slash = strrchr (parent, '/'))
    {
      *slash = '\0';
      const gint64 *mtime_unix_ns = g_hash_table_lookup (from->parent_times, parent);
      if (mtime_unix_ns)
        inf_file_list_set_parent_time (list, parent, *mtime_unix_ns);
    }
}

/**
 * inf_file_list_add_missing:
 *
 * Records that @path was left out. The job path need not be valid UTF-8.
 */
void
inf_file_list_add_missing (InfFileList *list, const char *path, InfMissingReason reason)
{
  list->n_missing++;
  if (list->missing->len >= INF_FILE_LIST_MAX_MISSING)
    return;
  InfMissingFile *file = inf_record_new (&missing_file_type);
  g_free (file->path);
  file->path = inf_sanitize_line (path, -1, MAX_MISSING_PATH_BYTES);
  file->reason = reason;
  g_ptr_array_add (list->missing, file);
}

/* Returns: whether the link at the job path @path stays inside the job folder, and its untrusted
 *   @target has only safe names */
gboolean
inf_link_target_is_safe (const char *path, const char *target)
{
  const char *rest = target;

  while (g_str_has_prefix (rest, "../"))
    rest += strlen ("../");
  gboolean has_safe_names
      = g_str_equal (rest, "..") || g_str_equal (rest, ".") || inf_job_path_is_safe (rest);
  return has_safe_names && inf_link_stays_inside (path, target);
}

/* Returns: (transfer full): @target without empty and "." components */
char *
inf_link_target_clean (const char *target)
{
  GString *clean = g_string_new (*target == '/' ? "/" : "");
  g_auto (GStrv) names = g_strsplit (target, "/", -1);

  for (char **name = names; *name; name++)
    if (**name && !g_str_equal (*name, "."))
      g_string_append_printf (clean, "%s/", *name);
  if (clean->len == 0)
    g_string_append (clean, ".");
  else if (clean->len > 1)
    g_string_truncate (clean, clean->len - strlen ("/"));
  return g_string_free (clean, FALSE);
}

/**
 * inf_link_get_destination:
 * @path: the path of a link, either absolute or relative to the top of a folder
 *
 * Returns: (transfer full): the path that @target names, starting with "/"
 */
char *
inf_link_get_destination (const char *path, const char *target)
{
  g_autofree char *dir = g_build_filename ("/", path, "..", NULL);
  g_autofree char *clean = inf_link_target_clean (target);

  return g_canonicalize_filename (clean, dir);
}

/* Returns: (transfer full): a target that leads from the link at @path to @destination, both
 *   relative to the same folder. The job's own spelling, @preferred, is kept if it does that. */
static char *
choose_target (const char *path, const char *destination, const char *preferred)
{
  g_autofree char *reached = inf_link_get_destination (path, preferred);

  if (inf_link_target_is_safe (path, preferred) && g_str_equal (reached + 1, destination))
    return g_strdup (preferred);
  return inf_path_make_relative (path, destination);
}

/**
 * inf_link_target_to_list:
 * @path: the link's absolute path in the sandbox
 * @target: its untrusted target there
 *
 * Returns: (transfer full) (nullable): the target for a file list, which leads from the link's job
 *   path to that of its destination; %NULL if there is no such target
 */
char *
inf_link_target_to_list (const char *working_dir, const char *path, const char *target)
{
  g_autofree char *clean = inf_link_target_clean (target);
  gboolean is_safe = g_path_is_absolute (clean) ? inf_job_path_is_safe (clean + 1)
                                                : inf_link_target_is_safe (path + 1, clean);

  if (!is_safe)
    return NULL;
  g_autofree char *destination = inf_link_get_destination (path, clean);
  g_autofree char *from = inf_job_path_from_absolute (working_dir, path);
  g_autofree char *to = inf_job_path_from_absolute (working_dir, destination);
  if (!*from)
    return NULL;
  g_autofree char *listed = choose_target (from, to, clean);
  return inf_link_target_is_safe (from, listed) ? g_steal_pointer (&listed) : NULL;
}

/**
 * inf_link_target_from_list:
 * @link: a link in a valid file list
 *
 * Returns: (transfer full): the link's relative target in the sandbox
 */
char *
inf_link_target_from_list (const char *working_dir, const InfTreeEntry *link)
{
  g_autofree char *destination = inf_link_get_destination (link->path, link->target);
  g_autofree char *from = inf_job_path_to_absolute (working_dir, link->path);
  g_autofree char *to = inf_job_path_to_absolute (working_dir, destination + 1);

  return choose_target (from + 1, to + 1, link->target);
}

/**
 * inf_file_list_fits_message:
 *
 * Returns: whether @list is small enough to be sent inline rather than as a stored object
 */
gboolean
inf_file_list_fits_message (const InfFileList *list)
{
  gsize size_bytes = ENTRY_OVERHEAD_BYTES;
  GHashTableIter iter;
  gpointer parent;

  g_hash_table_iter_init (&iter, list->parent_times);
  while (g_hash_table_iter_next (&iter, &parent, NULL))
    size_bytes += ENTRY_OVERHEAD_BYTES + strlen (parent);
  for (guint i = 0; i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];
      size_bytes += ENTRY_OVERHEAD_BYTES + strlen (file->path)
                    + (file->target ? strlen (file->target) : 0);
    }
  for (guint i = 0; i < list->missing->len; i++)
    size_bytes += ENTRY_OVERHEAD_BYTES + strlen (((InfMissingFile *)list->missing->pdata[i])->path);
  for (guint i = 0; i < list->removed->len; i++)
    size_bytes += ENTRY_OVERHEAD_BYTES + strlen (list->removed->pdata[i]);
  return size_bytes <= INF_FILE_LIST_MAX_INLINE_BYTES;
}

/**
 * inf_file_list_encode:
 * @list: the list, which is sorted in place; its paths must be unique and pass
 *   inf_job_path_is_safe()
 *
 * Returns: (transfer full): the encoding, for inf_file_list_decode()
 */
GBytes *
inf_file_list_encode (InfFileList *list)
{
  g_autoptr (InfTree) dirs = inf_tree_new ();
  g_autofree char **removed = g_new0 (char *, list->removed->len + 1);
  GHashTableIter iter;
  gpointer path, mtime_unix_ns;

  g_hash_table_iter_init (&iter, list->parent_times);
  while (g_hash_table_iter_next (&iter, &path, &mtime_unix_ns))
    inf_tree_add (dirs, &(InfTreeEntry){ .path = path,
                                         .kind = INF_ENTRY_DIRECTORY,
                                         .mtime_unix_ns = *(gint64 *)mtime_unix_ns });
  for (guint i = 0; i < list->removed->len; i++)
    removed[i] = list->removed->pdata[i];
  inf_tree_sort (dirs);
  inf_tree_sort (list->files);
  g_autoptr (GBytes) files = inf_tree_encode (list->files);
  g_autoptr (GBytes) parents = inf_tree_encode (dirs);
  const EncodedList encoded = { files, parents, list->missing, list->n_missing, removed };
  return inf_message_encode (&encoded_list_type, &encoded);
}

static gboolean
decode_trees (const EncodedList *encoded, InfTree *files, InfTree *dirs, GError **error)
{
  if (!inf_tree_decode (files, encoded->files, &rules, error))
    return FALSE;
  if (!inf_tree_decode (dirs, encoded->parents, &rules, error))
    return FALSE;
  if (encoded->n_missing < encoded->missing->len)
    return inf_field_reject (error, "wrong number of missing files");
  return TRUE;
}

/**
 * inf_file_list_decode:
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes and validates a list. Long lists take a while, so decode them in a thread.
 *
 * Returns: (transfer full) (nullable): a list whose paths are unique and safe to join to a
 *   directory. No entry is below a file or a link, and no link points outside
 */
InfFileList *
inf_file_list_decode (GBytes *bytes, GError **error)
{
  g_autoptr (EncodedList) encoded = inf_message_decode (&encoded_list_type, bytes, error);

  if (!encoded)
    return NULL;
  g_autoptr (InfFileList) list = inf_file_list_new ();
  g_autoptr (InfTree) dirs = inf_tree_new ();
  if (!decode_trees (encoded, list->files, dirs, error))
    {
      g_prefix_error (error, "invalid file list: ");
      return NULL;
    }
  g_ptr_array_extend_and_steal (list->missing, g_steal_pointer (&encoded->missing));
  list->n_missing = encoded->n_missing;
  for (guint i = 0; i < dirs->len; i++)
    inf_file_list_set_parent_time (list, inf_tree_get (dirs, i)->path,
                                   inf_tree_get (dirs, i)->mtime_unix_ns);
  for (char **path = encoded->removed; *path; path++)
    g_ptr_array_add (list->removed, g_strdup (*path));
  return g_steal_pointer (&list);
}

static GVariant *
pack_list (const InfField *field, gconstpointer member)
{
  InfFileList *list = *(InfFileList *const *)member;
  g_autoptr (GBytes) bytes = list ? inf_file_list_encode (list) : NULL;

  return inf_wire_variant_from_bytes (bytes);
}

static gboolean
unpack_list (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  g_autoptr (GBytes) bytes = g_variant_get_data_as_bytes (value);

  *(InfFileList **)member
      = g_bytes_get_size (bytes) > 0 ? inf_file_list_decode (bytes, error) : inf_file_list_new ();
  return *(InfFileList **)member != NULL;
}

static void
clear_list (const InfField *field, gpointer member)
{
  inf_file_list_unref (*(InfFileList **)member);
}

static void
init_list (const InfField *field, gpointer member)
{
  *(InfFileList **)member = inf_file_list_new ();
}

const InfFieldType inf_field_file_list = { "ay", pack_list, unpack_list, clear_list, init_list };

/**
 * inf_file_list_check_stored:
 * @list: the list inside a message
 * @stored: the object that the same message names instead of a long list; all zero for none
 * @error: #INF_ERROR_INVALID if the message has both, or if @stored is too large
 */
gboolean
inf_file_list_check_stored (const InfFileList *list, const InfObject *stored, GError **error)
{
  gboolean is_valid;

  if (inf_object_is_known (stored))
    is_valid = stored->size_bytes <= INF_FILE_LIST_MAX_SIZE_BYTES && list->files->len == 0;
  else
    is_valid = stored->size_bytes == 0;
  if (!is_valid)
    return inf_field_reject (error, "the stored file list is too large or unexpected");
  return TRUE;
}
