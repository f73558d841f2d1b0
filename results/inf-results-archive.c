#include "results/inf-results-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "results/inf-result-file.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <locale.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Writes a result as an archive, with the outputs, manifest and log in a folder named after the
 * job. */

#define BUFFER_SIZE_BYTES (256 * 1024)

/* A kind of archive, and the functions of libarchive that select it. */
typedef struct
{
  const char *ending;
  int (*set_format) (struct archive *archive);
  int (*add_filter) (struct archive *archive); /* NULL if the format has its own compression */
} Kind;

static const Kind kinds[] = {
  { ".zip", archive_write_set_format_zip, NULL },
  { ".tar.gz", archive_write_set_format_pax, archive_write_add_filter_gzip },
  { ".tar.zst", archive_write_set_format_pax, archive_write_add_filter_zstd },
};

typedef struct
{
  struct archive *archive;
  const Kind *kind;
  const InfResultManifest *manifest;
  GBytes *json;        /* the text of @manifest */
  InfCopy *copy;       /* receives progress; may be NULL */
  int from_fd;         /* the result's folder */
  int to_fd;           /* the archive file */
  gboolean has_failed; /* further data is discarded */
  int write_errno;     /* errno of the failed write, or 0 */
} Archiving;

/* Writes a block of the archive, and always reports success, because libarchive frees all its
 * resources only if the archive is closed successfully. After an error, later data is discarded. */
static la_ssize_t
on_write (struct archive *archive, void *user_data, const void *data, size_t size_bytes)
{
  Archiving *archiving = user_data;

  if (archiving->has_failed)
    return (la_ssize_t)size_bytes;
  if (!inf_fd_write_all (archiving->to_fd, data, size_bytes))
    {
      archiving->write_errno = errno;
      archiving->has_failed = TRUE;
    }
  return (la_ssize_t)size_bytes;
}

static gboolean
set_archive_error (Archiving *archiving, GError **error)
{
  const char *text = archiving->write_errno ? g_strerror (archiving->write_errno)
                                            : archive_error_string (archiving->archive);

  return inf_error_set (error, INF_ERROR_FAILED, "cannot write the archive: %s",
                        text ? text : "unknown error");
}

static gboolean
begin_output (Archiving *archiving, const InfTreeEntry *output, GError **error)
{
  static const mode_t types[] = {
    [INF_ENTRY_FILE] = AE_IFREG,
    [INF_ENTRY_DIRECTORY] = AE_IFDIR,
    [INF_ENTRY_LINK] = AE_IFLNK,
  };
  struct archive_entry *entry = archive_entry_new ();
  g_autofree char *name = g_build_filename (archiving->manifest->job_name, output->path, NULL);
  gboolean is_plain = output->kind == INF_ENTRY_FILE && !inf_tree_entry_is_executable (output);
  struct timespec mtime = inf_file_time_to_timespec (output->mtime_unix_ns);
  int status;

  archive_entry_set_pathname (entry, name);
  archive_entry_set_filetype (entry, types[output->kind]);
  archive_entry_set_perm (entry, is_plain ? 0644 : 0755);
  archive_entry_set_size (entry, (la_int64_t)output->object.size_bytes);
  if (output->target)
    archive_entry_set_symlink (entry, output->target);
  archive_entry_set_mtime (entry, mtime.tv_sec, mtime.tv_nsec);
  status = archive_write_header (archiving->archive, entry);
  archive_entry_free (entry);
  if (status != ARCHIVE_OK || archiving->has_failed)
    return set_archive_error (archiving, error);
  return TRUE;
}

/* Starts an entry for the manifest or the log. */
static gboolean
begin_entry (Archiving *archiving, const char *path, guint64 size_bytes, GError **error)
{
  gint64 mtime_unix_us = MIN (archiving->manifest->ended_unix_us, INF_FILE_TIME_MAX_UNIX_NS / 1000);
  const InfTreeEntry entry
      = { .path = path, .object.size_bytes = size_bytes, .mtime_unix_ns = mtime_unix_us * 1000 };

  return begin_output (archiving, &entry, error);
}

static gboolean
write_data (Archiving *archiving, const void *data, gsize size_bytes, GError **error)
{
  la_ssize_t written_bytes = archive_write_data (archiving->archive, data, size_bytes);

  if (written_bytes != (la_ssize_t)size_bytes || archiving->has_failed)
    return set_archive_error (archiving, error);
  return TRUE;
}

/* Writes at most @size_bytes of @fd to the archive. @found must be zero, and receives their hash
 * and size. */
static gboolean
copy_data (Archiving *archiving, int fd, const char *path, guint64 size_bytes, InfObject *found,
           GError **error)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  g_autofree guint8 *buffer = g_malloc (BUFFER_SIZE_BYTES);

  g_assert (found->size_bytes == 0);
  while (found->size_bytes < size_bytes)
    {
      gsize wanted_bytes = MIN (size_bytes - found->size_bytes, BUFFER_SIZE_BYTES);
      gssize n = TEMP_FAILURE_RETRY (read (fd, buffer, wanted_bytes));

      if (n == 0)
        break;
      if (n < 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read '%s'", path);
      found->size_bytes += (guint64)n;
      inf_sha256_update (hash, buffer, (gsize)n);
      if (!write_data (archiving, buffer, (gsize)n, error)
          || !inf_copy_advance (archiving->copy, (guint64)n, error))
        return FALSE;
    }
  inf_sha256_finish (hash, found->id.bytes);
  return TRUE;
}

static gboolean
add_file (Archiving *archiving, const InfTreeEntry *output, GError **error)
{
  inf_autofd int fd = inf_result_file_open (archiving->from_fd, output->path, error);
  InfObject found = { 0 };

  if (fd < 0 || !begin_output (archiving, output, error)
      || !copy_data (archiving, fd, output->path, output->object.size_bytes, &found, error))
    return FALSE;
  if (inf_object_equal (&found, &output->object)
      && (guint64)lseek (fd, 0, SEEK_END) == found.size_bytes)
    return TRUE;
  return inf_error_set (error, INF_ERROR_CORRUPT,
                        "'%s' was changed after the job ended; the archive was not written",
                        output->path);
}

static gboolean
add_output (Archiving *archiving, const InfTreeEntry *output, GError **error)
{
  if (output->kind == INF_ENTRY_FILE)
    return add_file (archiving, output, error);
  return begin_output (archiving, output, error);
}

static gboolean
add_text (Archiving *archiving, const char *path, const void *data, gsize size_bytes,
          GError **error)
{
  if (!begin_entry (archiving, path, size_bytes, error))
    return FALSE;
  return write_data (archiving, data, size_bytes, error);
}

static gboolean
add_manifest (Archiving *archiving, GError **error)
{
  gsize size_bytes;
  const void *data = g_bytes_get_data (archiving->json, &size_bytes);
  g_autofree char *hex = g_compute_checksum_for_bytes (G_CHECKSUM_SHA256, archiving->json);
  g_autofree char *line = g_strdup_printf ("%s  %s\n", hex, INF_RESULTS_MANIFEST);

  if (!add_text (archiving, INF_RESULTS_MANIFEST, data, size_bytes, error))
    return FALSE;
  return add_text (archiving, INF_RESULTS_MANIFEST_HASH, line, strlen (line), error);
}

/* Adds the job's log to the archive, unless the user has removed it. */
static gboolean
add_log (Archiving *archiving, GError **error)
{
  inf_autofd int fd = inf_result_file_open (archiving->from_fd, INF_RESULTS_LOG, NULL);
  InfObject found = { 0 };
  struct stat info;

  if (fd < 0 || fstat (fd, &info) != 0)
    return TRUE;

  guint64 size_bytes = (guint64)info.st_size;
  if (!begin_entry (archiving, INF_RESULTS_LOG, size_bytes, error)
      || !copy_data (archiving, fd, INF_RESULTS_LOG, size_bytes, &found, error))
    return FALSE;
  if (found.size_bytes != size_bytes)
    return inf_error_set (error, INF_ERROR_FAILED, "cannot read '" INF_RESULTS_LOG "'");
  return TRUE;
}

static gboolean
open_archive (Archiving *archiving, GError **error)
{
  struct archive *archive = archiving->archive;
  const Kind *kind = archiving->kind;

  archive_write_set_bytes_in_last_block (archive, 1);
  if (kind->set_format (archive) != ARCHIVE_OK)
    return set_archive_error (archiving, error);
  if (kind->add_filter && kind->add_filter (archive) != ARCHIVE_OK)
    return set_archive_error (archiving, error);
  if (archive_write_open (archive, archiving, NULL, on_write, NULL) != ARCHIVE_OK)
    return set_archive_error (archiving, error);
  return TRUE;
}

static gboolean
fill_archive (Archiving *archiving, GError **error)
{
  const InfTree *outputs = archiving->manifest->outputs;

  if (!open_archive (archiving, error))
    return FALSE;
  for (guint i = 0; i < outputs->len; i++)
    if (!add_output (archiving, outputs->pdata[i], error))
      return FALSE;
  if (!add_manifest (archiving, error))
    return FALSE;
  return add_log (archiving, error);
}

/* Writes the whole archive. File names are UTF-8 regardless of the process locale, so this
 * temporarily switches the thread's locale, which libarchive uses, to C.UTF-8. */
static gboolean
write_all (Archiving *archiving, GError **error)
{
  locale_t utf8 = newlocale (LC_CTYPE_MASK, "C.UTF-8", NULL);
  locale_t before = NULL;

  if (utf8)
    before = uselocale (utf8);
  archiving->archive = archive_write_new ();
  gboolean ok = fill_archive (archiving, error);
  archiving->has_failed = !ok;
  int status = archive_write_close (archiving->archive);
  if (ok && (status != ARCHIVE_OK || archiving->has_failed))
    ok = set_archive_error (archiving, error);
  archive_write_free (archiving->archive);
  if (utf8)
    {
      uselocale (before);
      freelocale (utf8);
    }
  return ok;
}

static gboolean
find_kind (const char *file, const Kind **ret_kind, GError **error)
{
  if (!g_path_is_absolute (file))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an absolute path", file);
  for (guint i = 0; i < G_N_ELEMENTS (kinds); i++)
    if (g_str_has_suffix (file, kinds[i].ending))
      {
        *ret_kind = &kinds[i];
        return TRUE;
      }
  return inf_error_set (error, INF_ERROR_INVALID,
                        "unsupported archive name '%s'; it must end in .zip, .tar.gz or .tar.zst",
                        file);
}

/* Sets the total for the progress. */
static void
expect_content (Archiving *archiving)
{
  guint64 total_bytes = 0;
  struct stat log;

  for (guint i = 0; i < archiving->manifest->outputs->len; i++)
    {
      const InfTreeEntry *output = archiving->manifest->outputs->pdata[i];
      total_bytes += output->object.size_bytes;
    }
  if (fstatat (archiving->from_fd, INF_RESULTS_LOG, &log, AT_SYMLINK_NOFOLLOW) == 0)
    total_bytes += (guint64)log.st_size;
  inf_copy_expect (archiving->copy, total_bytes);
}

/* Fills the open file @temporary, syncs it, and renames it to @file. */
static gboolean
write_and_rename (Archiving *archiving, const char *temporary, const char *file, GError **error)
{
  expect_content (archiving);
  if (!write_all (archiving, error))
    return FALSE;
  if (fsync (archiving->to_fd) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", file);
  /* The user may have cancelled during the sync. */
  if (!inf_copy_advance (archiving->copy, 0, error))
    return FALSE;
  if (g_rename (temporary, file) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", file);
  return TRUE;
}

/* Writes the archive to @file, which appears only when it is complete. */
static gboolean
write_file (Archiving *archiving, const char *file, GError **error)
{
  g_autofree char *temporary = g_strconcat (file, ".XXXXXX", NULL);
  inf_autofd int fd = g_mkstemp_full (temporary, O_WRONLY | O_CLOEXEC, 0666);

  if (fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", file);
  archiving->to_fd = fd;
  if (!write_and_rename (archiving, temporary, file, error))
    {
      g_unlink (temporary);
      return FALSE;
    }
  return TRUE;
}

/**
 * inf_results_archive:
 * @name: the job's name
 * @file: an absolute path that ends in .zip, .tar.gz or .tar.zst; an existing file is replaced
 * @copy: (nullable): receives progress
 * @error: #INF_ERROR_INVALID for another suffix, #INF_ERROR_CORRUPT if an output has changed,
 *   #INF_ERROR_CANCELLED, #INF_ERROR_FAILED for a write error, or as for inf_results_load()
 *
 * Writes a result to an archive and verifies each output. The archive appears atomically.
 */
gboolean
inf_results_archive (InfResults *results, const char *name, const char *file, InfCopy *copy,
                     GError **error)
{
  g_autoptr (GBytes) json = NULL;
  const Kind *kind;

  if (!find_kind (file, &kind, error))
    return FALSE;
  inf_autofd int from_fd = inf_results_open_folder (results, name, error);
  if (from_fd < 0)
    return FALSE;
  g_autoptr (InfResultManifest) manifest = inf_results_load_from (from_fd, &json, error);
  if (!manifest)
    {
      g_prefix_error (error, "result '%s': ", name);
      return FALSE;
    }

  Archiving archiving = {
    .kind = kind,
    .manifest = manifest,
    .json = json,
    .copy = copy,
    .from_fd = from_fd,
    .to_fd = -1,
  };
  return write_file (&archiving, file, error);
}
