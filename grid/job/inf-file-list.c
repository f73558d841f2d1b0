#include "grid/job/inf-file-list.h"

#include "common/inf-error.h"
#include "common/inf-job-folder.h"
#include "common/inf-sanitize.h"
#include "common/inf-wire.h"
#include "common/record/inf-message.h"
#include "common/inf-job-name.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define NS_PER_S 1000000000
#define MAX_MISSING_PATH_BYTES 1024
/* The most bytes that one encoded list entry takes, not counting its strings. */
#define ENTRY_OVERHEAD_BYTES 128

static const InfField job_object_fields[] = {
  { "sha256", INF_FIXED_BYTES (InfJobObject, sha256) },
  { "size-bytes", INF_UINT64 (InfJobObject, size_bytes), .max = G_MAXINT64 },
};
const InfRecordType inf_job_object_type
    = { "object", INF_FIELDS (InfJobObject, job_object_fields) };

static gboolean
check_listed_file (gpointer record, GError **error)
{
  InfListedFile *file = record;

  file->mtime_unix_ns = inf_file_time_clamp (file->mtime_unix_ns);
  if (file->kind != INF_LISTED_FILE
      && (file->mode || file->object.size_bytes || inf_job_object_is_known (&file->object)))
    return inf_field_reject (error, "only a regular file has a mode and content");
  if ((file->kind == INF_LISTED_LINK) != (file->target != NULL)
      || (file->target && !inf_link_target_is_safe (file->path, file->target)))
    return inf_field_reject (error, "the link target is missing, unexpected or unsafe");
  return TRUE;
}

static const InfField listed_file_fields[] = {
  { "path", INF_STRING (InfListedFile, path), .is_valid = inf_job_path_is_safe },
  { "kind", INF_UINT32 (InfListedFile, kind), .max = INF_LISTED_LINK },
  { "mode", INF_UINT32 (InfListedFile, mode), .max = 0777 },
  { "target", INF_STRING (InfListedFile, target), .flags = INF_FIELD_NULLABLE },
  { "object", INF_RECORD (InfListedFile, object, inf_job_object_type) },
  { "mtime-unix-ns", INF_INT64 (InfListedFile, mtime_unix_ns) },
};
static const InfRecordType listed_file_type
    = { "listed file", INF_FIELDS (InfListedFile, listed_file_fields), .check = check_listed_file };

static const InfField missing_file_fields[] = {
  { "path", INF_STRING (InfMissingFile, path), .max = MAX_MISSING_PATH_BYTES,
    .flags = INF_FIELD_SANITIZED },
  { "reason", INF_UINT32 (InfMissingFile, reason), .max = INF_N_MISSING_REASONS - 1 },
};
static const InfRecordType missing_file_type
    = { "missing file", INF_FIELDS (InfMissingFile, missing_file_fields) };

typedef struct
{
  char *path;
  gint64 mtime_unix_ns;
} ParentTime;

static const InfField parent_time_fields[] = {
  { "path", INF_STRING (ParentTime, path), .is_valid = inf_job_path_is_safe },
  { "mtime-unix-ns", INF_INT64 (ParentTime, mtime_unix_ns) },
};
static const InfRecordType parent_time_type
    = { "parent directory", INF_FIELDS (ParentTime, parent_time_fields) };

/* An #InfFileList as it is encoded. The files and the parents are sorted by path. */
typedef struct
{
  GPtrArray *files;
  GPtrArray *parents;
  GPtrArray *missing;
  guint64 n_missing;
  char **removed;
} EncodedList;

static const InfField encoded_list_fields[] = {
  { "files", INF_LIST (EncodedList, files, listed_file_type), .max = INF_FILE_LIST_MAX_FILES },
  { "parents", INF_LIST (EncodedList, parents, parent_time_type), .max = INF_FILE_LIST_MAX_FILES },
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
  list->files = inf_record_list_new ();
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
InfListedFile *
inf_file_list_add (InfFileList *list, const char *path, InfListedKind kind)
{
  InfListedFile *file = inf_record_new (&listed_file_type);

  inf_set_string (&file->path, g_strdup (path));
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
  InfMissingFile *file = inf_record_new (&missing_file_type);
  g_free (file->path);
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
  g_autoptr (GList) paths
      = g_list_sort (g_hash_table_get_keys (list->parent_times), (GCompareFunc)strcmp);
  g_autoptr (GPtrArray) parents = g_ptr_array_new_with_free_func (g_free);
  g_autofree char **removed = g_new0 (char *, list->removed->len + 1);

  g_ptr_array_sort (list->files, compare_paths);
  for (GList *path = paths; path; path = path->next)
    {
      ParentTime parent
          = { path->data, *(gint64 *)g_hash_table_lookup (list->parent_times, path->data) };
      g_ptr_array_add (parents, g_memdup2 (&parent, sizeof parent));
    }
  for (guint i = 0; i < list->removed->len; i++)
    removed[i] = list->removed->pdata[i];
  const EncodedList encoded = { list->files, parents, list->missing, list->n_missing, removed };
  return inf_message_encode (&encoded_list_type, &encoded);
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
has_conflicting_paths (const GPtrArray *files)
{
  g_autoptr (GHashTable) not_directories = g_hash_table_new (g_str_hash, g_str_equal);
  const char *last = "";

  for (guint i = 0; i < files->len; i++)
    {
      const InfListedFile *file = files->pdata[i];

      if (strcmp (last, file->path) >= 0 || is_below_a_file (not_directories, file->path))
        return TRUE;
      if (file->kind != INF_LISTED_DIRECTORY)
        g_hash_table_add (not_directories, file->path);
      last = file->path;
    }
  return FALSE;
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
  if (has_conflicting_paths (encoded->files) || encoded->n_missing < encoded->missing->len)
    {
      inf_field_reject (error, "invalid file list: duplicate or conflicting paths");
      return NULL;
    }
  InfFileList *list = inf_file_list_new ();
  g_ptr_array_extend_and_steal (list->files, g_steal_pointer (&encoded->files));
  g_ptr_array_extend_and_steal (list->missing, g_steal_pointer (&encoded->missing));
  list->n_missing = encoded->n_missing;
  for (guint i = 0; i < encoded->parents->len; i++)
    {
      const ParentTime *dir = encoded->parents->pdata[i];
      inf_file_list_set_parent_time (list, dir->path, inf_file_time_clamp (dir->mtime_unix_ns));
    }
  for (char **path = encoded->removed; *path; path++)
    g_ptr_array_add (list->removed, g_strdup (*path));
  return list;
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
inf_file_list_check_stored (const InfFileList *list, const InfJobObject *stored, GError **error)
{
  gboolean is_valid = inf_job_object_is_known (stored)
                          ? stored->size_bytes <= INF_FILE_LIST_MAX_SIZE_BYTES && !list->files->len
                          : stored->size_bytes == 0;

  return is_valid || inf_field_reject (error, "the stored file list is too large or unexpected");
}
