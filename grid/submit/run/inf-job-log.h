#pragma once

#include "grid/runtime/mpi/inf-epilogue.h"
#include "grid/software/inf-missing.h"
#include "libinfinity/views/inf-progress-line.h"

#include <gio/gunixfdlist.h>

/* Names the folder beside an array's log that has the logs of its batches. */
#define INF_JOB_LOG_BATCHES_SUFFIX ".batches"

typedef struct _InfJobLog InfJobLog;

InfJobLog *inf_job_log_open (const char *path, InfProgressLineFunc func, gpointer user_data,
                             GError **error);
void inf_job_log_end_output (InfJobLog *log);
void inf_job_log_close (InfJobLog *log);

void inf_job_log_add (InfJobLog *log, GBytes *data, gboolean is_error);
void inf_job_log_begin_gap (InfJobLog *log);
void inf_job_log_write_tail (InfJobLog *log);
void inf_job_log_scan_errors (InfJobLog *log, GBytes *data);
gboolean inf_job_log_is_truncated (const InfJobLog *log);
guint64 inf_job_log_get_size_bytes (const InfJobLog *log);
InfEpilogue *inf_job_log_get_epilogue (InfJobLog *log);
const InfMissingMessages *inf_job_log_get_missing (const InfJobLog *log);

void inf_job_log_begin_attempt (InfJobLog *log);
void inf_job_log_announce (InfJobLog *log, const char *message);
void inf_job_log_replay_from (InfJobLog *log, guint64 start_bytes);
void inf_job_log_announce_retry (InfJobLog *log, const char *message);

GUnixFDList *inf_job_log_open_files (const char *path, GError **error);
void inf_job_log_remove (const char *path);
