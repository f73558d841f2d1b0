#include "results/inf-results-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-result-backup.h"
#include "results/inf-result-file.h"
#include "results/inf-result-index.h"
#include "results/inf-result-path.h"

#include <errno.h>
#include <fcntl.h>
#include <gio/gio.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Each job has one folder. The folder counts as a result once it has a manifest, which is
 * written last. Until then, inf-result-merger.c adds to it. */

#define NOTICES INF_JOB_PATH_OWN_PREFIX "notices"
#define OLD_NOTICE_LISTS INF_JOB_PATH_OWN_PREFIX "notice-lists" /* before 0.13.0 */
#define UNDELIVERED INF_JOB_PATH_OWN_PREFIX "undelivered"
/* Large enough for the maximum number of outputs with long names. */
#define MAX_MANIFEST_SIZE_BYTES (256 * 1024 * 1024)

struct _InfResults
{
  gatomicrefcount ref_count;
  char *dir;
  InfProvenance *provenance;
  GMutex lock;       /* protects @sizes */
  GHashTable *sizes; /* a result's name → KnownSize */
};

/**
 * inf_results_new:
 * @dir: the parent of the result folders, created on first use
 * @provenance: (nullable): records what exports write
 *
 * Several threads may use the object at once, as long as they work on different results.
 */
InfResults *
inf_results_new (const char *dir, InfProvenance *provenance)
{
  InfResults *results = g_new0 (InfResults, 1);

  g_atomic_ref_count_init (&results->ref_count);
  results->dir = g_strdup (dir);
  results->provenance = inf_provenance_ref (provenance);
  g_mutex_init (&results->lock);
  results->sizes = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  return results;
}

InfResults *
inf_results_ref (InfResults *results)
{
  g_atomic_ref_count_inc (&results->ref_count);
  return results;
}

void
inf_results_unref (InfResults *results)
{
  if (!results || !g_atomic_ref_count_dec (&results->ref_count))
    return;
  g_free (results->dir);
  inf_provenance_unref (results->provenance);
  g_mutex_clear (&results->lock);
  g_hash_table_unref (results->sizes);
  g_free (results);
}

InfProvenance *
inf_results_get_provenance (InfResults *results)
{
  return results->provenance;
}

/**
 * inf_results_get_path:
 *
 * Returns: (transfer full): the path of the folder for job @name, whether or not it exists
 */
char *
inf_results_get_path (InfResults *results, const char *name)
{
  return g_build_filename (results->dir, name, NULL);
}

static gboolean
check_name (const char *name, GError **error)
{
  if (inf_job_name_is_safe (name))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID, "invalid result name '%s'", name);
}

int
inf_results_open_folder (InfResults *results, const char *name, GError **error)
{
  if (!check_name (name, error))
    return -1;
  g_autofree char *path = inf_results_get_path (results, name);
  int fd = open (path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no result named '%s'", name);
  return fd;
}

/* Returns: (transfer full) (nullable): the target that the symbolic link @file needs when stored
 *   at @result_path, or %NULL if @file is not a link */
static char *
dup_target (const InfResultManifest *manifest, const InfResultManifestHost *host,
            const InfTreeEntry *file, const char *result_path)
{
  return file->target ? inf_result_path_retarget (manifest, host, file, result_path) : NULL;
}

/* Returns whether @file stays inside the result if it is stored at @result_path.
 * @target: (nullable): the target that a link gets there */
static gboolean
is_safe_output (const InfTreeEntry *file, const char *result_path, const char *target)
{
  if (!inf_job_path_is_safe (file->path) || !inf_job_path_is_safe (result_path))
    return FALSE;
  return !target || inf_link_target_is_safe (result_path, target);
}

/**
 * inf_results_write:
 * @file: the entry in the list of outputs of @host. Write them in the order of
 *   inf_result_path_order_links_last(), so that links follow their targets
 * @fd: the content of a regular file, or -1 for other kinds
 * @is_verified: whether @fd is known to match @file, so that it need not be hashed
 * @error: #INF_ERROR_CORRUPT if the content does not match, #INF_ERROR_INVALID for an unsafe path,
 *   #INF_ERROR_FAILED
 *
 * Verifies an output and copies it to @result_path in the result @dir_fd, in place of any other. A
 * link is disabled there.
 *
 * Returns: (transfer none) (nullable): the new output of @manifest
 */
InfResultManifestOutput *
inf_results_write (int dir_fd, InfResultManifest *manifest, const InfResultManifestHost *host,
                   const InfTreeEntry *file, const char *result_path, int fd, gboolean is_verified,
                   GError **error)
{
  g_autofree char *target = dup_target (manifest, host, file, result_path);
  const InfTreeSource source
      = { .fd = fd, .verified_ctime_ns = is_verified ? inf_fd_get_ctime_ns (fd) : 0 };
  InfTreeEntry entry = *file;
  struct stat written; /* a ctime of 0 means unverified */

  if (!is_safe_output (file, result_path, target))
    {
      inf_error_set (error, INF_ERROR_INVALID, "output '%s' from %s has an unsafe path", file->path,
                     host->name);
      return NULL;
    }
  entry.path = result_path;
  entry.target = target;
  if (!inf_tree_write (dir_fd, INF_TREE_RESULT, &entry, &source, error))
    {
      g_prefix_error (error, "output from %s: ", host->name);
      return NULL;
    }
  inf_tree_stat (dir_fd, result_path, &written);
  InfResultManifestOutput *output
      = inf_result_manifest_add_output (manifest, &entry, &host->peer_id);
  output->verified_ctime_ns = inf_file_time_from_timespec (&written.st_ctim);
  return output;
}

static gboolean
write_file (const char *folder, const char *name, const char *text, GError **error)
{
  g_autofree char *path = g_build_filename (folder, name, NULL);
  g_autoptr (GError) local = NULL;

  if (g_file_set_contents_full (path, text, -1,
                                G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0644,
                                &local))
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, local->message);
  return FALSE;
}

/**
 * inf_results_finish:
 * @error: #INF_ERROR_FAILED
 *
 * Writes the manifest, which completes the result. Its outputs must be on disk.
 */
gboolean
inf_results_finish (InfResults *results, const char *name, const InfResultManifest *manifest,
                    GError **error)
{
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autofree char *json = inf_result_manifest_to_json (manifest);
  guint8 sha256[INF_SHA256_SIZE_BYTES];

  if (!check_name (name, error))
    return FALSE;
  inf_sha256_of_data (json, strlen (json), sha256);
  g_autofree char *hex = inf_sha256_to_hex (sha256);
  g_autofree char *line = g_strdup_printf ("%s  %s\n", hex, INF_RESULTS_MANIFEST);
  if (!write_file (folder, INF_RESULTS_MANIFEST_HASH, line, error))
    return FALSE;
  if (!write_file (folder, INF_RESULTS_MANIFEST, json, error))
    return FALSE;
  inf_result_index_save (results, name, manifest);
  return TRUE;
}

/**
 * inf_results_add_log:
 * @path: the job's log file
 * @error: #INF_ERROR_FAILED
 *
 * Hard-links or copies the log into the result. A missing log file is not an error.
 */
gboolean
inf_results_add_log (InfResults *results, const char *name, const char *path, GError **error)
{
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autoptr (GFile) from = g_file_new_for_path (path);
  g_autoptr (GFile) to = g_file_new_build_filename (folder, INF_RESULTS_LOG, NULL);
  g_autoptr (GError) local = NULL;

  if (!check_name (name, error))
    return FALSE;
  if (!g_file_test (path, G_FILE_TEST_EXISTS))
    return TRUE;
  /* A link from an earlier attempt must not be overwritten in place. */
  g_file_delete (to, NULL, NULL);
  if (link (path, g_file_peek_path (to)) == 0)
    return TRUE;
  if (g_file_copy (from, to, G_FILE_COPY_OVERWRITE | G_FILE_COPY_NOFOLLOW_SYMLINKS, NULL, NULL,
                   NULL, &local))
    return TRUE;
  if (g_error_matches (local, G_IO_ERROR, G_IO_ERROR_NOT_FOUND))
    return TRUE;
  return inf_error_set (error, INF_ERROR_FAILED, "cannot save the job's log: %s", local->message);
}

static GBytes *
read_file (int dir_fd, const char *name, GError **error)
{
  inf_autofd int fd = inf_result_file_open (dir_fd, name, error);
  struct stat status;

  if (fd < 0)
    return NULL;
  if (fstat (fd, &status) != 0 || status.st_size > MAX_MANIFEST_SIZE_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE, "'%s' is too large", name);
      return NULL;
    }
  g_autofree guint8 *data = g_malloc ((gsize)status.st_size + 1);
  gsize size = 0;
  while (size < (gsize)status.st_size)
    {
      gssize n = read (fd, data + size, (gsize)status.st_size - size);

      if (n <= 0)
        break;
      size += (gsize)n;
    }
  return g_bytes_new_take (g_steal_pointer (&data), size);
}

typedef struct
{
  GPtrArray *notices;
} SavedNotices;

static const InfField notices_field = { "notices", INF_NOTICES (SavedNotices, notices) };

/* Saves the notices of a finished result. Their paths can be too many for its job. */
gboolean
inf_results_save_notices (InfResults *results, const char *name, GPtrArray *notices, GError **error)
{
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autofree char *path = g_build_filename (folder, NOTICES, NULL);
  g_autofree char *old_path = g_build_filename (folder, OLD_NOTICE_LISTS, NULL);

  g_unlink (old_path);
  if (notices->len == 0)
    {
      g_unlink (path);
      return TRUE;
    }
  g_autoptr (GVariant) value = inf_field_get (&notices_field, &(SavedNotices){ notices });
  return g_file_set_contents (path, g_variant_get_data (value), (gssize)g_variant_get_size (value),
                              error);
}

/* Returns: (transfer full): the content of the file, or an empty array if it cannot be read */
static GVariant *
read_array (int dir_fd, const char *name, const char *type)
{
  g_autoptr (GBytes) bytes = dir_fd >= 0 ? read_file (dir_fd, name, NULL) : NULL;

  if (!bytes)
    bytes = g_bytes_new (NULL, 0);
  return g_variant_ref_sink (g_variant_new_from_bytes (G_VARIANT_TYPE (type), bytes, FALSE));
}

/* Returns: (transfer full): what inf_results_save_notices() has saved, or an empty list */
GPtrArray *
inf_results_load_notices (InfResults *results, const char *name)
{
  g_autofree char *folder = inf_results_get_path (results, name);
  inf_autofd int dir_fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  g_autoptr (GVariant) value = read_array (dir_fd, NOTICES, "aa{sv}");
  g_autoptr (GVariant) old_value = read_array (dir_fd, OLD_NOTICE_LISTS, "a(sas)");
  g_autoptr (GPtrArray) old_lists
      = inf_record_list_from_variant (&inf_notice_list_view_type, old_value, NULL);
  SavedNotices saved = { inf_record_list_new () };

  inf_field_set (&notices_field, &saved, value, NULL);
  if (old_lists)
    inf_notices_add_stored_lists (saved.notices, old_lists);
  return saved.notices;
}

static gboolean
check_manifest_hash (int dir_fd, GBytes *json, GError **error)
{
  g_autoptr (GBytes) line = read_file (dir_fd, INF_RESULTS_MANIFEST_HASH, error);
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  gsize size;

  if (!line)
    return FALSE;
  inf_sha256_of_data (g_bytes_get_data (json, NULL), g_bytes_get_size (json), sha256);
  g_autofree char *hex = inf_sha256_to_hex (sha256);
  const char *text = g_bytes_get_data (line, &size);
  if (size > strlen (hex) && strncmp (text, hex, strlen (hex)) == 0)
    return TRUE;
  g_set_error_literal (
      error, INF_ERROR, INF_ERROR_CORRUPT,
      INF_RESULTS_MANIFEST
      " was changed after the job ended: it does not match " INF_RESULTS_MANIFEST_HASH);
  return FALSE;
}

/* Like inf_results_load(), for the open folder @dir_fd. */
static InfResultManifest *
load_manifest (int dir_fd, GError **error)
{
  g_autoptr (GBytes) json = read_file (dir_fd, INF_RESULTS_MANIFEST, error);

  if (!json || !check_manifest_hash (dir_fd, json, error))
    return NULL;
  return inf_result_manifest_from_json (g_bytes_get_data (json, NULL),
                                        (gssize)g_bytes_get_size (json), error);
}

/* Like inf_results_load(), but always reads manifest.json. */
InfResultManifest *
inf_results_parse_manifest (InfResults *results, const char *name, GError **error)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, error);

  if (dir_fd < 0)
    return NULL;
  if (faccessat (dir_fd, INF_RESULTS_MANIFEST, F_OK, 0) != 0 && errno == ENOENT)
    {
      inf_error_set (error, INF_ERROR_NOT_FOUND, "result '%s' is not finished yet", name);
      return NULL;
    }
  InfResultManifest *manifest = load_manifest (dir_fd, error);
  if (!manifest)
    g_prefix_error (error, "result '%s': ", name);
  return manifest;
}

/**
 * inf_results_load:
 * @error: #INF_ERROR_NOT_FOUND, or #INF_ERROR_CORRUPT if the manifest was changed
 *
 * Returns: (transfer full) (nullable): the manifest of job @name
 */
InfResultManifest *
inf_results_load (InfResults *results, const char *name, GError **error)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, error);

  if (dir_fd < 0)
    return NULL;
  InfResultManifest *manifest = inf_result_index_load_manifest (dir_fd)
                                    ?: inf_results_parse_manifest (results, name, error);
  if (!manifest)
    return NULL;
  /* Earlier releases have renamed the result of a retried job to NAME.attemptN. */
  inf_set_string (&manifest->job_name, g_strdup (name));
  return manifest;
}

/**
 * inf_results_verify:
 * @error: as for inf_results_load()
 *
 * Hashes every output and compares it with the manifest. Blocks.
 *
 * Returns: (transfer full) (element-type InfOutputCheckView) (nullable): one entry per output, in
 *   manifest order
 */
GPtrArray *
inf_results_verify (InfResults *results, const char *name, GError **error)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, error);

  if (dir_fd < 0)
    return NULL;
  g_autoptr (InfResultManifest) manifest = load_manifest (dir_fd, error);
  if (!manifest)
    return NULL;

  GPtrArray *files = inf_record_list_new ();
  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfTreeEntry *output = manifest->outputs->pdata[i];
      InfOutputCheckView *file = inf_record_new (&inf_output_check_view_type);

      inf_set_string ((char **)&file->name, g_strdup (output->path));
      file->state = inf_result_file_check (dir_fd, output, NULL);
      g_ptr_array_add (files, file);
    }
  return files;
}

typedef struct
{
  char *name;
  gint64 modified_us;
} Entry;

static int
compare_newest_first (gconstpointer a, gconstpointer b)
{
  const Entry *one = a, *other = b;

  if (one->modified_us != other->modified_us)
    return one->modified_us < other->modified_us ? 1 : -1;
  return strcmp (one->name, other->name);
}

/**
 * inf_results_list:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the names of the complete results, newest first
 */
GStrv
inf_results_list (InfResults *results, GError **error)
{
  g_autoptr (GError) local = NULL;
  g_autoptr (GDir) dir = g_dir_open (results->dir, 0, &local);
  g_autoptr (GArray) entries = g_array_new (FALSE, FALSE, sizeof (Entry));
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();
  const char *name;

  if (!dir && !g_error_matches (local, G_FILE_ERROR, G_FILE_ERROR_NOENT))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, local->message);
      return NULL;
    }
  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (results->dir, name, INF_RESULTS_MANIFEST, NULL);
      struct stat status;
      if (!inf_job_name_is_safe (name) || lstat (path, &status) != 0)
        continue;
      Entry entry = { .name = g_strdup (name),
                      .modified_us = (gint64)status.st_mtim.tv_sec * G_USEC_PER_SEC
                                     + status.st_mtim.tv_nsec / 1000 };
      g_array_append_val (entries, entry);
    }
  g_array_sort (entries, compare_newest_first);
  for (guint i = 0; i < entries->len; i++)
    {
      Entry *entry = &g_array_index (entries, Entry, i);
      g_strv_builder_add (names, entry->name);
      g_free (entry->name);
    }
  return g_strv_builder_end (names);
}

/* Returns whether the result @name has files of the user that its outputs replaced. */
gboolean
inf_results_has_originals (InfResults *results, const char *name)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, NULL);

  return dir_fd >= 0 && inf_result_backup_has_originals (dir_fd);
}

/* Records whether the result @name has undelivered outputs, if it exists. Its job knows that, so
 * this is only needed once the job is removed. */
gboolean
inf_results_set_undelivered (InfResults *results, const char *name, gboolean is_undelivered,
                             GError **error)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, NULL);

  if (dir_fd < 0)
    return TRUE;
  if (!is_undelivered)
    {
      unlinkat (dir_fd, UNDELIVERED, 0);
      return TRUE;
    }
  inf_autofd int fd = openat (dir_fd, UNDELIVERED, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write to result '%s'", name);
  return TRUE;
}

/* Returns: what inf_results_set_undelivered() has recorded */
gboolean
inf_results_is_undelivered (InfResults *results, const char *name)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, NULL);

  return dir_fd >= 0 && inf_result_file_exists (dir_fd, UNDELIVERED);
}

/* Returns: the disk space of the folder of the result @name, which also has the files that the
 *   result has replaced; 0 if that cannot be read. Blocks */
guint64
inf_results_get_size_bytes (InfResults *results, const char *name)
{
  g_autoptr (GFile) folder = g_file_new_build_filename (results->dir, name, NULL);
  guint64 size_bytes = 0;

  g_file_measure_disk_usage (folder, G_FILE_MEASURE_NONE, NULL, NULL, NULL, &size_bytes, NULL, NULL,
                             NULL);
  return size_bytes;
}

typedef struct
{
  gint64 manifest_ctime_ns;
  gint64 folder_ctime_ns;
  guint64 size_bytes;
} KnownSize;

/* Like inf_results_get_size_bytes(), but measures a finished result only if it may have changed
 * since the last call. A change in one of its subfolders is not noticed. */
guint64
inf_results_estimate_size_bytes (InfResults *results, const char *name)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, NULL);
  struct stat folder, manifest;

  if (fstat (dir_fd, &folder) != 0
      || fstatat (dir_fd, INF_RESULTS_MANIFEST, &manifest, AT_SYMLINK_NOFOLLOW) != 0)
    return 0;
  /* Replaced files arrive after the manifest. */
  if (inf_result_file_exists (dir_fd, INF_RESULTS_BACKUP))
    return inf_results_get_size_bytes (results, name);

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&results->lock);
  const KnownSize *known = g_hash_table_lookup (results->sizes, name);
  KnownSize now = { inf_file_time_from_timespec (&manifest.st_ctim),
                    inf_file_time_from_timespec (&folder.st_ctim) };
  if (known && known->manifest_ctime_ns == now.manifest_ctime_ns
      && known->folder_ctime_ns == now.folder_ctime_ns)
    return known->size_bytes;
  now.size_bytes = inf_results_get_size_bytes (results, name);
  g_hash_table_insert (results->sizes, g_strdup (name), g_memdup2 (&now, sizeof now));
  return now.size_bytes;
}

/* Returns: the sum of inf_results_estimate_size_bytes() over all results. Blocks */
guint64
inf_results_get_total_bytes (InfResults *results)
{
  g_auto (GStrv) names = inf_results_list (results, NULL);
  guint64 total_bytes = 0;

  for (char **name = names; name && *name; name++)
    total_bytes += inf_results_estimate_size_bytes (results, *name);
  return total_bytes;
}

/**
 * inf_results_open_output:
 * @path: the output's path in the manifest
 * @ret_size_bytes: (out): the file's current size
 * @error: #INF_ERROR_NOT_FOUND, or as for inf_results_load()
 *
 * Returns: (transfer full): a read-only descriptor, or -1 on failure
 */
int
inf_results_open_output (InfResults *results, const char *name, const char *path,
                         guint64 *ret_size_bytes, GError **error)
{
  g_autoptr (InfResultIndex) index = inf_result_index_open (results, name, error);
  struct stat status;

  if (!index)
    return -1;
  if (!inf_result_index_has_path (index, path))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "result '%s' has no file '%s'", name,
                   path);
      return -1;
    }
  inf_autofd int dir_fd = inf_results_open_folder (results, name, error);
  if (dir_fd < 0)
    return -1;
  int fd = inf_result_file_open (dir_fd, path, error);
  if (fd >= 0 && fstat (fd, &status) == 0)
    *ret_size_bytes = (guint64)status.st_size;
  return fd;
}

/**
 * inf_results_remove:
 * @error: #INF_ERROR_INVALID, #INF_ERROR_NOT_FOUND or #INF_ERROR_FAILED
 *
 * Removes a result, or the folder of one that was never finished.
 */
gboolean
inf_results_remove (InfResults *results, const char *name, GError **error)
{
  g_autofree char *path = inf_results_get_path (results, name);
  g_autofree char *manifest = g_build_filename (path, INF_RESULTS_MANIFEST, NULL);

  if (!check_name (name, error))
    return FALSE;
  /* Remove the manifest first, so that an interrupted removal does not leave a partial result. */
  if (g_unlink (manifest) != 0 && !g_file_test (path, G_FILE_TEST_IS_DIR))
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no result named '%s'", name);
  g_mutex_lock (&results->lock);
  g_hash_table_remove (results->sizes, name);
  g_mutex_unlock (&results->lock);
  return inf_tree_remove (path, error);
}
