#include "results/inf-merge-journal.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/record/inf-message.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-export-summary.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/* Rewriting the manifest for each change would take quadratic time, so the updates are
 * appended to a file in the result. Each is a header and an encoded record. */
typedef struct
{
  guint64 size_bytes_le;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
} Header;

typedef InfResultManifestOutput Output;

static const InfField entry_fields[] = {
  { "path", INF_STRING (InfTreeEntry, path), .is_valid = inf_job_path_is_safe },
  { "target", INF_STRING (InfTreeEntry, target), .flags = INF_FIELD_NULLABLE },
  { "kind", INF_UINT32 (InfTreeEntry, kind), .max = INF_ENTRY_LINK },
  { "mode", INF_UINT32 (InfTreeEntry, mode) },
  { "object", INF_RECORD (InfTreeEntry, object, inf_object_type) },
  { "modified-unix-ns", INF_INT64 (InfTreeEntry, mtime_unix_ns) },
  { "write-mode", INF_UINT32 (InfTreeEntry, write_mode), .max = INF_WRITE_RESTARTED },
};
static const InfRecordType entry_type = { "merged file", INF_FIELDS (InfTreeEntry, entry_fields) };

static const InfField output_fields[] = {
  { "entry", INF_RECORD (Output, entry, entry_type) },
  { "host", INF_FIXED_BYTES (Output, host) },
  { "task", INF_STRING (Output, task), .flags = INF_FIELD_NULLABLE },
  { "spare", INF_BOOLEAN (Output, stays_in_result) },
  { "attempt", INF_UINT32 (Output, merge.attempt) },
  { "run-number", INF_UINT32 (Output, merge.run_number) },
  { "replaces", INF_BOOLEAN (Output, merge.replaces_attempt) },
  { "failed-writer", INF_BOOLEAN (Output, merge.has_failed_writer) },
  { "only-failed", INF_BOOLEAN (Output, merge.is_only_from_failed_tasks) },
  { "interrupted", INF_BOOLEAN (Output, merge.is_interrupted) },
  { "conflict", INF_BOOLEAN (Output, merge.is_conflict) },
  { "combined", INF_BOOLEAN (Output, merge.is_combined) },
  { "repeated", INF_BOOLEAN (Output, merge.may_have_lost_update) },
  { "shared", INF_BOOLEAN (Output, merge.is_shared) },
  { "header", INF_BOOLEAN (Output, merge.repeats_header) },
  { "state", INF_UINT32 (Output, merge.state), .max = INF_OUTPUT_EXPORTED },
  { "note", INF_UINT32 (Output, merge.note), .max = INF_EXPORT_N_NOTES - 1 },
  { "exported", INF_RECORD (Output, merge.exported, inf_object_type) },
  { "needs-backup", INF_BOOLEAN (Output, merge.needs_backup) },
  { "routine", INF_BOOLEAN (Output, merge.is_routine), .flags = INF_FIELD_OPTIONAL },
};
static const InfRecordType output_type = { "merged output", INF_FIELDS (Output, output_fields) };

static const InfField fields[] = {
  { "sequence", INF_UINT32 (InfMergeRecord, sequence) },
  { "attempt", INF_UINT32 (InfMergeRecord, attempt) },
  { "kind", INF_UINT32 (InfMergeRecord, kind), .max = INF_CHANGE_INTERRUPTED },
  { "host", INF_FIXED_BYTES (InfMergeRecord, host) },
  { "host-name", INF_STRING (InfMergeRecord, host_name), .flags = INF_FIELD_NULLABLE },
  { "statement", INF_BYTES (InfMergeRecord, statement), .flags = INF_FIELD_NULLABLE },
  { "outputs", INF_LIST (InfMergeRecord, outputs, output_type), .max = G_MAXINT32 },
  { "inputs", INF_LIST (InfMergeRecord, inputs, entry_type), .max = G_MAXINT32 },
  { "missing", INF_LIST (InfMergeRecord, missing, inf_result_missing_type), .max = G_MAXINT32 },
  { "removed", INF_STRV (InfMergeRecord, removed), .max = G_MAXINT32 },
  { "missing-count", INF_UINT64 (InfMergeRecord, n_missing) },
  { "scratch-count", INF_UINT64 (InfMergeRecord, n_temporary) },
  { "harmless-count", INF_UINT64 (InfMergeRecord, n_harmless) },
  { "creating-attempt", INF_UINT32 (InfMergeRecord, creating_attempt) },
  { "match", INF_BOOLEAN (InfMergeRecord, has_match) },
  { "final-removals", INF_STRV (InfMergeRecord, final_removals), .max = G_MAXINT32,
    .flags = INF_FIELD_OPTIONAL },
};
static const InfRecordType record_type
    = { "merged change", INF_FIELDS (InfMergeRecord, fields), .max_size_bytes = G_MAXINT32 };

static gboolean
fail (GError **error)
{
  return inf_error_set_errno (error, inf_error_code_for_write (errno),
                              "cannot update the list of outputs");
}

/* Returns: the locked journal of the result @dir_fd, which is created if necessary, or -1 */
int
inf_merge_journal_open (int dir_fd, GError **error)
{
  inf_autofd int fd = openat (dir_fd, INF_JOB_PATH_OWN_PREFIX "merged",
                              O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

  if (fd < 0)
    {
      fail (error);
      return -1;
    }
  while (flock (fd, LOCK_EX) != 0 && errno == EINTR)
    continue;
  return g_steal_fd (&fd);
}

/**
 * inf_merge_journal_read:
 * @offset: (inout): is moved past the record, even if that is damaged
 * @ret_record: (out): %NULL at the end. A last record that was written only in part is ignored
 * @error: #INF_ERROR_CORRUPT for a damaged record
 */
gboolean
inf_merge_journal_read (int fd, guint64 *offset, InfMergeRecord **ret_record, GError **error)
{
  guint64 file_bytes = (guint64)lseek (fd, 0, SEEK_END);
  guint64 start = *offset + sizeof (Header);
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  Header header;

  *ret_record = NULL;
  if (start > file_bytes)
    return TRUE;
  if (pread (fd, &header, sizeof header, (off_t)*offset) != sizeof header)
    return fail (error);
  guint64 size_bytes = GUINT64_FROM_LE (header.size_bytes_le);
  if (size_bytes == 0 || size_bytes > file_bytes - start)
    return TRUE;

  gpointer data = g_malloc (size_bytes);
  g_autoptr (GBytes) bytes = g_bytes_new_take (data, size_bytes);
  if (pread (fd, data, size_bytes, (off_t)start) != (gssize)size_bytes)
    return fail (error);
  inf_sha256_of_data (data, size_bytes, sha256);
  gboolean is_intact = memcmp (sha256, header.sha256, sizeof sha256) == 0;
  gboolean is_last = start + size_bytes == file_bytes;
  if (!is_intact && is_last)
    return TRUE;

  *offset = start + size_bytes;
  if (is_intact)
    *ret_record = inf_message_decode (&record_type, bytes, NULL);
  if (!*ret_record)
    return inf_error_set (error, INF_ERROR_CORRUPT, "the list of outputs is damaged");
  return TRUE;
}

/* Writes and syncs @record. @offset must be where reading ended, and is moved past it. */
gboolean
inf_merge_journal_write (int fd, guint64 *offset, const InfMergeRecord *record, GError **error)
{
  g_autoptr (GBytes) bytes = inf_message_encode (&record_type, record);
  gsize size_bytes;
  gconstpointer data = g_bytes_get_data (bytes, &size_bytes);
  Header header = { .size_bytes_le = GUINT64_TO_LE (size_bytes) };

  inf_sha256_of_data (data, size_bytes, header.sha256);
  /* A crash may have left a part of a record at the end. */
  if (ftruncate (fd, (off_t)*offset) != 0)
    return fail (error);
  if (!inf_fd_pwrite_all (fd, &header, sizeof header, *offset)
      || !inf_fd_pwrite_all (fd, data, size_bytes, *offset + sizeof header))
    return fail (error);
  if (fsync (fd) != 0)
    return fail (error);
  *offset += sizeof header + size_bytes;
  return TRUE;
}
