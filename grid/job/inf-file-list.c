#include "grid/job/inf-file-list.h"

#include "common/inf-error.h"
#include "common/inf-job-folder.h"
#include "common/inf-wire.h"
#include "grid/job/inf-job-name.h"
#include "common/inf-sanitize.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

/* A list consists of the files (path, kind, mode, sha256, size, link target, time) sorted by
 * path, the parent directories (path, time), the missing files (path, reason), their total
 * number, and the removed paths. */
#define FILE_TYPE "(syqaytsx)"
#define PARENT_TYPE "(sx)"
#define MISSING_TYPE "(sy)"
#define LIST_TYPE "(a" FILE_TYPE "a" PARENT_TYPE "a" MISSING_TYPE "tas)"

#define NS_PER_S 1000000000
#define MAX_MISSING_PATH_BYTES 1024
/* The most bytes that one encoded list entry takes, not counting its strings. */
#define ENTRY_OVERHEAD_BYTES 128

static void
listed_file_free (gpointer data)
{
  InfListedFile *file = data;

  g_free (file->path);
  g_free (file->target);
  g_free (file);
}

static void
missing_file_free (gpointer data)
{
  InfMissingFile *file = data;

  g_free (file->path);
  g_free (file);
}

InfFileList *
inf_file_list_new (void)
{
  InfFileList *list = g_new0 (InfFileList, 1);

  g_atomic_ref_count_init (&list->ref_count);
  list->files = g_ptr_array_new_with_free_func (listed_file_free);
  list->parent_times = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  list->missing = g_ptr_array_new_with_free_func (missing_file_free);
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
InfListedFile *
inf_file_list_add (InfFileList *list, const char *path, InfListedKind kind)
{
  InfListedFile *file = g_new0 (InfListedFile, 1);

  file->path = g_strdup (path);
  file->kind = kind;
  g_ptr_array_add (list->files, file);
  return file;
}

void
inf_file_list_add_copy (InfFileList *list, const InfListedFile *file)
{
  InfListedFile *copy = inf_file_list_add (list, file->path, file->kind);

  copy->mode = file->mode;
  copy->target = g_strdup (file->target);
  copy->object = file->object;
  copy->mtime_unix_ns = file->mtime_unix_ns;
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

/* Limits a modification time to the supported range. Out-of-range times are not rejected, so
 * that an invalid time from a peer does not lose the file. */
gint64
inf_file_time_clamp (gint64 unix_ns)
{
  return CLAMP (unix_ns, 0, INF_FILE_TIME_MAX_UNIX_NS);
}

gint64
inf_file_time_from_timespec (const struct timespec *time)
{
  return inf_file_time_clamp (CLAMP ((gint64)time->tv_sec, -1, (gint64)G_MAXUINT32) * NS_PER_S
                              + time->tv_nsec);
}

struct timespec
inf_file_time_to_timespec (gint64 unix_ns)
{
  return (struct timespec){ .tv_sec = unix_ns / NS_PER_S, .tv_nsec = unix_ns % NS_PER_S };
}

/**
 * inf_file_time_set:
 * @path: relative to @dir_fd; symbolic links are not followed
 *
 * Returns: whether the modification time was set; errno is set on failure
 */
gboolean
inf_file_time_set (int dir_fd, const char *path, gint64 mtime_unix_ns)
{
  const struct timespec times[]
      = { { .tv_nsec = UTIME_OMIT }, inf_file_time_to_timespec (mtime_unix_ns) };

  return utimensat (dir_fd, path, times, AT_SYMLINK_NOFOLLOW) == 0;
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
  InfMissingFile *file = g_new0 (InfMissingFile, 1);
  file->path = inf_sanitize_line (path, -1, MAX_MISSING_PATH_BYTES);
  file->reason = reason;
  g_ptr_array_add (list->missing, file);
}

/**
 * inf_file_list_note_removals:
 * @list: the output files that one host produced
 * @round: the number of the job's planning round in which that host ran; later rounds have higher
 *   numbers
 * @rounds: maps each path (owned by the table) to the latest round that changed it
 *
 * Records the paths that the job removed in @rounds, so that the caller can skip older versions of
 * those files.
 */
void
inf_file_list_note_removals (const InfFileList *list, guint round, GHashTable *rounds)
{
  for (guint i = 0; i < list->removed->len; i++)
    if (GPOINTER_TO_UINT (g_hash_table_lookup (rounds, list->removed->pdata[i])) < round)
      g_hash_table_insert (rounds, g_strdup (list->removed->pdata[i]), GUINT_TO_POINTER (round));
}

const char *
inf_missing_reason_to_text (InfMissingReason reason)
{
  static const char *const texts[INF_N_MISSING_REASONS] = {
    [INF_MISSING_OUTSIDE] = "symbolic link may point outside the job folder",
    [INF_MISSING_TEMPORARY] = "discarded with the temporary directory",
    [INF_MISSING_SPECIAL] = "not a regular file or directory",
    [INF_MISSING_UNREADABLE] = "not readable",
    [INF_MISSING_NAME] = "name is reserved or not printable UTF-8",
    [INF_MISSING_DEEP] = "nested too deeply",
    [INF_MISSING_MANY] = "too many files",
  };

  g_return_val_if_fail ((guint)reason < INF_N_MISSING_REASONS, NULL);
  return texts[reason];
}

/**
 * inf_link_target_is_safe:
 * @path: the link's path, relative to the job folder
 * @target: the link's untrusted target
 *
 * A target may contain ".." only at its start. A component in the middle may itself be a link, and
 * a following ".." would be resolved from that link's target.
 *
 * Returns: whether the link stays inside the folder, provided that all other links there do
 */
gboolean
inf_link_target_is_safe (const char *path, const char *target)
{
  guint depth = 0;

  for (const char *c = path; *c; c++)
    depth += *c == '/';
  for (; g_str_has_prefix (target, "../"); target += strlen ("../"))
    if (depth-- == 0)
      return FALSE;
  if (g_str_equal (target, ".."))
    return depth > 0;
  return g_str_equal (target, ".") || inf_job_path_is_safe (target);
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
    g_string_append (clean, "./");
  return g_string_free (g_string_truncate (clean, MAX (clean->len - 1, 1)), FALSE);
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

  if (*clean == '/' ? !inf_job_path_is_safe (clean + 1)
                    : !inf_link_target_is_safe (path + 1, clean))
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
inf_link_target_from_list (const char *working_dir, const InfListedFile *link)
{
  g_autofree char *destination = inf_link_get_destination (link->path, link->target);
  g_autofree char *from = inf_job_path_to_absolute (working_dir, link->path);
  g_autofree char *to = inf_job_path_to_absolute (working_dir, destination + 1);

  return choose_target (from + 1, to + 1, link->target);
}

/**
 * inf_file_list_count_bytes:
 *
 * Returns: the total size of the files, or %G_MAXUINT64 on overflow
 */
guint64
inf_file_list_count_bytes (const InfFileList *list)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < list->files->len; i++)
    if (!g_uint64_checked_add (&size_bytes, size_bytes,
                               ((InfListedFile *)list->files->pdata[i])->object.size_bytes))
      return G_MAXUINT64;
  return size_bytes;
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
      const InfListedFile *file = list->files->pdata[i];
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
 * inf_file_list_to_field:
 * @list: the list to sort and include in the message; ignored if @stored is set
 * @stored: the hash and size of the encoded list in the sender's store, if it is too large for the
 *   message; otherwise all zero
 * @content_bytes: the total size of the files in the @stored list
 *
 * Returns: (transfer floating): a value of type %INF_FILE_LIST_FIELD_TYPE
 */
GVariant *
inf_file_list_to_field (InfFileList *list, const InfJobObject *stored, guint64 content_bytes)
{
  gboolean is_stored = inf_job_object_is_known (stored);
  g_autoptr (GBytes) encoded = is_stored ? NULL : inf_file_list_encode (list);

  return g_variant_new (
      "(@ay@aytt)", inf_wire_variant_from_bytes (encoded),
      inf_wire_variant_from_data (stored->sha256, is_stored ? sizeof stored->sha256 : 0),
      is_stored ? stored->size_bytes : 0, is_stored ? content_bytes : 0);
}

/**
 * inf_file_list_from_field:
 * @field: of type %INF_FILE_LIST_FIELD_TYPE; untrusted
 * @ret_stored: (out): the stored list to download; all zero for an inline list
 * @ret_content_bytes: (out) (optional): the claimed total size of the files in @ret_stored
 * @error: #INF_ERROR_INVALID
 *
 * Returns: (transfer full) (nullable): the inline list, or an empty one if @ret_stored is set
 */
InfFileList *
inf_file_list_from_field (GVariant *field, InfJobObject *ret_stored, guint64 *ret_content_bytes,
                          GError **error)
{
  g_autoptr (GVariant) encoded = NULL, digest = NULL;
  InfJobObject stored = { 0 };
  guint64 content_bytes;
  InfFileList *list = NULL;

  g_variant_get (field, "(@ay@aytt)", &encoded, &digest, &stored.size_bytes, &content_bytes);
  if (g_variant_get_size (digest) == sizeof stored.sha256)
    g_variant_store (digest, stored.sha256);
  if (inf_job_object_is_known (&stored) && stored.size_bytes <= INF_FILE_LIST_MAX_SIZE_BYTES
      && g_variant_get_size (encoded) == 0)
    list = inf_file_list_new ();
  else if (g_variant_get_size (digest) == 0 && stored.size_bytes == 0 && content_bytes == 0
           && g_variant_get_size (encoded) <= INF_FILE_LIST_MAX_INLINE_BYTES)
    {
      g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (encoded);
      list = inf_file_list_decode (bytes, error);
    }
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "invalid file list in a message");
  if (!list)
    return NULL;
  *ret_stored = stored;
  if (ret_content_bytes)
    *ret_content_bytes = content_bytes;
  return list;
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  const InfListedFile *const *one = a, *const *other = b;

  return strcmp ((*one)->path, (*other)->path);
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
  g_autoptr (GList) parent_paths
      = g_list_sort (g_hash_table_get_keys (list->parent_times), (GCompareFunc)strcmp);
  GVariantBuilder files, parents, missing, removed;

  g_ptr_array_sort (list->files, compare_paths);
  g_variant_builder_init (&files, G_VARIANT_TYPE ("a" FILE_TYPE));
  for (guint i = 0; i < list->files->len; i++)
    {
      const InfListedFile *file = list->files->pdata[i];
      gboolean has_content = file->kind == INF_LISTED_FILE;
      g_variant_builder_add (
          &files, "(syq@aytsx)", file->path, (guint8)file->kind, (guint16)file->mode,
          inf_wire_variant_from_data (file->object.sha256,
                                      has_content ? sizeof file->object.sha256 : 0),
          file->object.size_bytes, file->target ? file->target : "", file->mtime_unix_ns);
    }
  g_variant_builder_init (&parents, G_VARIANT_TYPE ("a" PARENT_TYPE));
  for (GList *path = parent_paths; path; path = path->next)
    g_variant_builder_add (&parents, PARENT_TYPE, path->data,
                           *(gint64 *)g_hash_table_lookup (list->parent_times, path->data));
  g_variant_builder_init (&missing, G_VARIANT_TYPE ("a" MISSING_TYPE));
  for (guint i = 0; i < list->missing->len; i++)
    {
      const InfMissingFile *file = list->missing->pdata[i];
      g_variant_builder_add (&missing, MISSING_TYPE, file->path, (guint8)file->reason);
    }
  g_variant_builder_init (&removed, G_VARIANT_TYPE_STRING_ARRAY);
  for (guint i = 0; i < list->removed->len; i++)
    g_variant_builder_add (&removed, "s", list->removed->pdata[i]);
  return inf_wire_encode (INF_KIND_FILE_LIST, g_variant_new (LIST_TYPE, &files, &parents, &missing,
                                                             list->n_missing, &removed));
}

static gboolean
is_consistent (const InfListedFile *file, gsize digest_size)
{
  switch (file->kind)
    {
    case INF_LISTED_FILE:
      return digest_size == sizeof file->object.sha256 && file->object.size_bytes <= G_MAXINT64
             && file->mode <= 0777 && !file->target;
    case INF_LISTED_DIRECTORY:
      return digest_size == 0 && file->object.size_bytes == 0 && file->mode == 0 && !file->target;
    case INF_LISTED_LINK:
      return digest_size == 0 && file->object.size_bytes == 0 && file->mode == 0 && file->target
             && inf_link_target_is_safe (file->path, file->target);
    default:
      return FALSE;
    }
}

/* Returns whether one of the parents of @path is listed as a file or a link. */
static gboolean
is_below_a_file (GHashTable *not_directories, const char *path)
{
  g_autofree char *above = g_strdup (path);

  for (char *slash = strrchr (above, '/'); slash; slash = strrchr (above, '/'))
    {
      *slash = '\0';
      if (g_hash_table_contains (not_directories, above))
        return TRUE;
    }
  return FALSE;
}

static gboolean
read_files (GVariant *value, InfFileList *list)
{
  g_autoptr (GHashTable) not_directories = g_hash_table_new (g_str_hash, g_str_equal);
  gsize n = g_variant_n_children (value);
  const char *last = "";

  if (n > INF_FILE_LIST_MAX_FILES)
    return FALSE;
  for (gsize i = 0; i < n; i++)
    {
      g_autoptr (GVariant) digest = NULL;
      const char *path, *target;
      guint8 kind;
      guint16 mode;
      guint64 size_bytes;
      gint64 mtime_unix_ns;
      gsize digest_size;

      g_variant_get_child (value, i, "(&syq@ayt&sx)", &path, &kind, &mode, &digest, &size_bytes,
                           &target, &mtime_unix_ns);
      if (!inf_job_path_is_safe (path) || strcmp (last, path) >= 0)
        return FALSE;
      InfListedFile *file = inf_file_list_add (list, path, (InfListedKind)kind);
      const void *data = g_variant_get_fixed_array (digest, &digest_size, 1);
      file->mode = mode;
      file->mtime_unix_ns = inf_file_time_clamp (mtime_unix_ns);
      file->object.size_bytes = size_bytes;
      file->target = *target ? g_strdup (target) : NULL;
      if (!is_consistent (file, digest_size) || is_below_a_file (not_directories, path))
        return FALSE;
      if (digest_size > 0)
        memcpy (file->object.sha256, data, digest_size);
      if (file->kind != INF_LISTED_DIRECTORY)
        g_hash_table_add (not_directories, file->path);
      last = file->path;
    }
  return TRUE;
}

static gboolean
read_parents (GVariant *value, InfFileList *list)
{
  gsize n = g_variant_n_children (value);

  if (n > INF_FILE_LIST_MAX_FILES)
    return FALSE;
  for (gsize i = 0; i < n; i++)
    {
      const char *path;
      gint64 mtime_unix_ns;

      g_variant_get_child (value, i, "(&sx)", &path, &mtime_unix_ns);
      if (!inf_job_path_is_safe (path))
        return FALSE;
      inf_file_list_set_parent_time (list, path, inf_file_time_clamp (mtime_unix_ns));
    }
  return TRUE;
}

static gboolean
read_missing (GVariant *value, guint64 n_missing, InfFileList *list)
{
  gsize n = g_variant_n_children (value);

  if (n > INF_FILE_LIST_MAX_MISSING || n_missing < n || n_missing > G_MAXINT64)
    return FALSE;
  for (gsize i = 0; i < n; i++)
    {
      const char *path;
      guint8 reason;

      g_variant_get_child (value, i, "(&sy)", &path, &reason);
      if (reason >= INF_N_MISSING_REASONS)
        return FALSE;
      inf_file_list_add_missing (list, path, (InfMissingReason)reason);
    }
  list->n_missing = n_missing;
  return TRUE;
}

static gboolean
read_removed (GVariant *value, InfFileList *list)
{
  gsize n = g_variant_n_children (value);

  if (n > INF_FILE_LIST_MAX_FILES)
    return FALSE;
  for (gsize i = 0; i < n; i++)
    {
      const char *path;

      g_variant_get_child (value, i, "&s", &path);
      if (!inf_job_path_is_safe (path))
        return FALSE;
      g_ptr_array_add (list->removed, g_strdup (path));
    }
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
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_FILE_LIST, G_VARIANT_TYPE (LIST_TYPE), INF_FILE_LIST_MAX_SIZE_BYTES, error);
  g_autoptr (InfFileList) list = inf_file_list_new ();
  g_autoptr (GVariant) files = NULL, parents = NULL, missing = NULL, removed = NULL;
  guint64 n_missing;

  if (!body)
    return NULL;
  g_variant_get (body, "(@a" FILE_TYPE "@a" PARENT_TYPE "@a" MISSING_TYPE "t@as)", &files, &parents,
                 &missing, &n_missing, &removed);
  if (read_files (files, list) && read_parents (parents, list)
      && read_missing (missing, n_missing, list) && read_removed (removed, list))
    return g_steal_pointer (&list);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                       "invalid file list: unsafe, duplicate or conflicting paths");
  return NULL;
}
