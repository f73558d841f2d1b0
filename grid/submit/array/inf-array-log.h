#pragma once

#include "grid/submit/run/inf-job-log.h"
#include "grid/submit/task/inf-task-table.h"

/* Copies the output of an array's tasks to its log, whole and in task order. The fields are
 * private. */
typedef struct
{
  InfJob *job;
  InfJobLog *log;
  const InfTaskTable *table;
  guint position;
  guint32 offset; /* in that task's records, or 0 */
  gint64 deadline_us;
  gboolean has_shown_error;
  guint last_error_hash;
  gboolean skips_errors; /* those of the task at @position */
} InfArrayLog;

void inf_array_log_init (InfArrayLog *self, InfJob *job, InfJobLog *log, const InfTaskTable *table);
gboolean inf_array_log_advance (InfArrayLog *self, gboolean skips_pending);

void inf_array_log_save_async (const InfJob *array, const InfRun *batch,
                               GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_array_log_read_task (const InfJob *array, const InfTaskRow *row, const char *batch_log,
                                 guint64 offset, GError **error);
GBytes *inf_array_log_read_whole (const char *path, guint64 offset, GError **error);
