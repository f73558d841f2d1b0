#include "grid/submit/array/inf-array-log.h"

#include "common/inf-blocking.h"
#include "common/inf-fd.h"
#include "grid/submit/task/inf-batch-report.h"

#include <fcntl.h>
#include <unistd.h>

/* The logs of the accepted batches are kept in a folder beside the array's log. */

/* How long one call may keep the main loop busy. */
#define MAX_COPY_US (20 * G_TIME_SPAN_MILLISECOND)
#define MAX_READ_BYTES (1024 * 1024)

static char *
dup_kept_path (const InfJob *array, guint batch)
{
  return g_strdup_printf ("%s" INF_JOB_LOG_BATCHES_SUFFIX "/%u", array->log.path, batch);
}

static gboolean
has_ended_in_attempt (const InfArrayLog *self, guint position)
{
  return self->table->rows[position].attempt == (guint16)self->job->attempt;
}

/* Prepares to copy the tasks' output to @log. The arguments must outlive @self. After a restart,
 * the output of the attempt is copied again, and @log drops what it already has. */
void
inf_array_log_init (InfArrayLog *self, InfJob *job, InfJobLog *log, const InfTaskTable *table)
{
  gboolean is_resumed = FALSE;

  *self = (InfArrayLog){ .job = job, .log = log, .table = table };
  for (guint i = 0; i < table->n_tasks; i++)
    if (has_ended_in_attempt (self, i) && table->rows[i].batch > 0)
      is_resumed = TRUE;
  if (!is_resumed)
    job->log.start_bytes = inf_job_log_get_size_bytes (log);
  inf_job_log_replay_from (log, job->log.start_bytes);
}

/* A typo gives all tasks the same traceback. So the standard error of a task is left out if it has
 * failed with the same error as the last failed one. The task's own log still has it. */
static void
begin_task (InfArrayLog *self, const InfTaskRow *row)
{
  gboolean has_error = row->state == INF_ARRAY_TASK_FAILED && row->stop == INF_TASK_STOP_NONE;

  self->offset = row->log_start_bytes;
  self->skips_errors = FALSE;
  if (!has_error || !row->line)
    return;
  self->skips_errors = self->has_shown_error && row->error_hash == self->last_error_hash;
  self->has_shown_error = TRUE;
  self->last_error_hash = row->error_hash;
}

static gboolean
copy_output (GBytes *data, gboolean is_error, gpointer user_data)
{
  InfArrayLog *self = user_data;

  if (!is_error || !self->skips_errors)
    inf_job_log_add (self->log, data, is_error);
  return g_get_monotonic_time () < self->deadline_us;
}

/**
 * inf_array_log_advance:
 * @skips_pending: whether the pending tasks will never run
 *
 * Copies output for a few milliseconds, up to the first pending task.
 *
 * Returns: whether it should be called again at once
 */
gboolean
inf_array_log_advance (InfArrayLog *self, gboolean skips_pending)
{
  self->deadline_us = g_get_monotonic_time () + MAX_COPY_US;
  for (; self->position < self->table->n_tasks; self->position++, self->offset = 0)
    {
      const InfTaskRow *row = &self->table->rows[self->position];

      if (inf_task_table_is_pending (self->table, self->position) && !skips_pending)
        break;
      if (row->log_end_bytes == 0 || !has_ended_in_attempt (self, self->position))
        continue;
      g_autofree char *path = dup_kept_path (self->job, row->batch);
      if (self->offset == 0)
        begin_task (self, row);
      gboolean is_intact = inf_batch_report_read_output (path, &self->offset, row->log_end_bytes,
                                                         copy_output, self);
      if (!is_intact || inf_job_log_is_truncated (self->log))
        self->job->log.is_truncated = TRUE;
      if (is_intact && g_get_monotonic_time () >= self->deadline_us)
        return TRUE;
    }
  if (self->position == self->table->n_tasks)
    inf_job_log_write_tail (self->log);
  return FALSE;
}

/* Sets errno on failure. */
static gboolean
link_durably (const char *from, const char *to)
{
  g_autofree char *dir = g_path_get_dirname (to);
  g_autofree char *parent = g_path_get_dirname (dir);

  if (g_mkdir_with_parents (dir, 0700) != 0)
    return FALSE;
  /* An earlier savepoint of the batch may have made the link. */
  if (link (from, to) != 0 && errno != EEXIST)
    return FALSE;
  if (!inf_fd_sync_path (to) || !inf_fd_sync_path (dir))
    return FALSE;
  return inf_fd_sync_path (parent);
}

/* @data: the paths of the batch's log and of its kept copy */
static void
keep_in_thread (gpointer data, GError **error)
{
  char **paths = data;

  if (!link_durably (paths[0], paths[1]))
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot save the tasks' output");
}

/* Makes the log of @batch outlast the batch and a power failure. The #GTask returns a boolean. */
void
inf_array_log_save_async (const InfJob *array, const InfRun *batch, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  g_autofree char *to = dup_kept_path (array, batch->batch.number);

  inf_blocking_run (keep_in_thread, g_strdupv ((char *[]){ batch->log.path, to, NULL }),
                    (GDestroyNotify)g_strfreev, callback, user_data);
}

typedef struct
{
  guint64 skip_bytes;
  GByteArray *output;
} Reading;

static gboolean
collect_output (GBytes *data, gboolean is_error, gpointer user_data)
{
  Reading *reading = user_data;
  gsize size_bytes;
  const guint8 *bytes = g_bytes_get_data (data, &size_bytes);
  gsize skipped = MIN (reading->skip_bytes, size_bytes);

  reading->skip_bytes -= skipped;
  if (skipped < size_bytes)
    g_byte_array_append (reading->output, bytes + skipped,
                         MIN (size_bytes - skipped, MAX_READ_BYTES - reading->output->len));
  return reading->output->len < MAX_READ_BYTES;
}

/**
 * inf_array_log_read_task:
 * @batch_log: (nullable): the log of the batch that reported @row, if that is not committed
 * @error: #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable): up to 1 MiB of both of the task's streams, from @offset on
 */
GBytes *
inf_array_log_read_task (const InfJob *array, const InfTaskRow *row, const char *batch_log,
                         guint64 offset, GError **error)
{
  g_autoptr (GByteArray) output = g_byte_array_new ();
  g_autofree char *kept = row->batch > 0 ? dup_kept_path (array, row->batch) : NULL;
  guint32 start = row->log_start_bytes;
  Reading reading = { .skip_bytes = offset, .output = output };

  if (inf_batch_report_read_output (batch_log ?: kept, &start, row->log_end_bytes, collect_output,
                                    &reading))
    return g_byte_array_free_to_bytes (g_steal_pointer (&output));
  inf_error_set (error, INF_ERROR_CORRUPT, "the task's output is damaged or was deleted");
  return NULL;
}

/* Reads the output of a plain job's only task, which is the whole log at @path, from @offset on. */
GBytes *
inf_array_log_read_whole (const char *path, guint64 offset, GError **error)
{
  g_autofree char *data = g_malloc (MAX_READ_BYTES);
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);
  gssize size_bytes = -1;

  if (fd >= 0)
    size_bytes = pread (fd, data, MAX_READ_BYTES, (off_t)offset);
  if (size_bytes >= 0)
    return g_bytes_new (data, size_bytes);
  inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read the task's output");
  return NULL;
}
