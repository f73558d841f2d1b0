#pragma once

#include "grid/submit/run/inf-job-extender.h"
#include "grid/submit/run/inf-job-runner.h"

#define INF_TYPE_ACTIVE_JOB (inf_active_job_get_type ())
G_DECLARE_FINAL_TYPE (InfActiveJob, inf_active_job, INF, ACTIVE_JOB, GObject)

/**
 * InfActiveJob:
 * @runners: (element-type InfJobRunner): one for each of the job's runs, unless that is suspended
 *
 * Owns the parts that an unfinished job needs across its runs, and performs the job's actions. The
 * fields are read-only.
 *
 * Signals:
 * `run-added` (InfJobRunner *runner): emitted before the run's first event
 * `run-removed` (InfJobRunner *runner): the job has handled the run's end
 * `suspended`: the job and all its runs have stopped for a shutdown
 */
struct _InfActiveJob
{
  GObject parent;

  InfJobDriver *driver;
  InfJob *job;
  InfJobStreams *streams;
  InfJobExtender *extender;
  GPtrArray *runners;

  /*< private >*/
  InfJobRunner *removed; /* the last one; its parts may still be on the stack */
  char *wait_reason;     /* why the last plan was impossible, or NULL */
  gboolean has_logged_suspension;
  gboolean is_stopping;
};

InfActiveJob *inf_active_job_new (InfJobDriver *driver, InfJobStdin *in);
void inf_active_job_begin (InfActiveJob *self, InfJobEventType type);
InfJobRunner *inf_active_job_get_runner (InfActiveJob *self);
GPtrArray *inf_active_job_list_runners (InfActiveJob *self);
InfJob *inf_active_job_find_job (GHashTable *active_jobs, InfJobStore *store, const char *text,
                                 GError **error);

void inf_active_job_follow_plan (InfActiveJob *self, InfPlan *plan);
InfJobRunner *inf_active_job_start_run (InfActiveJob *self, InfRun *run, InfPlan *plan);
InfJobRunner *inf_active_job_adopt_run (InfActiveJob *self, InfRun *run);
gboolean inf_active_job_end_run (InfActiveJob *self, InfJobRunner *runner);
void inf_active_job_log_suspension (InfActiveJob *self);

void inf_active_job_retry (InfActiveJob *self);
void inf_active_job_cancel (InfActiveJob *self, InfCauseCode because);

gboolean inf_active_job_is_idle (InfActiveJob *self, gboolean counts_detached);
void inf_active_job_stop (InfActiveJob *self, InfCauseCode because);
void inf_active_job_suspend (InfActiveJob *self);
