#pragma once

#include "grid/submit/driver/inf-run-driver.h"
#include "grid/submit/run/inf-job-log.h"
#include "grid/submit/run/inf-job-stdin.h"
#include "grid/submit/task/inf-step-table.h"

#define INF_TYPE_JOB_STREAMS (inf_job_streams_get_type ())
G_DECLARE_FINAL_TYPE (InfJobStreams, inf_job_streams, INF, JOB_STREAMS, GObject)

/**
 * InfJobStreams:
 * @log: (nullable): %NULL if it could not be opened. A program can still run then
 * @log_state: that of the job or batch
 * @in: (nullable): the standard input of rank 0
 * @steps: (nullable): those that a workflow has printed
 *
 * Where a program's input comes from, and where its printed output goes. The runs of a plain job
 * share the job's streams, and each batch has its own. The fields are read-only.
 *
 * Signals:
 * `line` (const InfProgressLine *line): the output had a line for Infinity
 */
struct _InfJobStreams
{
  GObject parent;

  InfJobLog *log;
  InfLogState *log_state;
  InfJobStdin *in;
  InfStepTable *steps;

  /*< private >*/
  InfJobDriver *driver; /* NULL for a batch, whose log users do not read */
  InfRun *batch;
};

InfJobStreams *inf_job_streams_new (InfJobDriver *driver, InfJobStdin *in);
InfJobStreams *inf_job_streams_new_for_batch (const InfJobContext *context, InfRun *batch);
char *inf_job_streams_dup_log_path (const InfJobContext *context, const char *id);

void inf_job_streams_announce (InfJobStreams *self, const char *message);
void inf_job_streams_notify_log (InfJobStreams *self);
guint64 inf_job_streams_get_log_size_bytes (InfJobStreams *self);
gboolean inf_job_streams_can_repeat_stdin (InfJobStreams *self, const InfJob *job);
void inf_job_streams_close_stdin (InfJobStreams *self);
