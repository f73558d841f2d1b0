#pragma once

#include "grid/submit/job/inf-job.h"
#include "libinfinity/views/inf-job-view.h"

/**
 * InfJobStatus:
 * @cause: (nullable): the one that users see
 * @reason: (nullable): likewise, in English
 * @restart: (nullable): why an active job has another attempt, unless the user requested that
 * @hosts: (element-type InfJobHost): as from inf_job_list_hosts()
 * @progress_text: a transfer's progress, or why the job is blocked, or else the program's text
 * @transfer_progress: the completed part of the current upload or download, or -1
 * @is_blocked: whether @progress_text says why the job cannot go on
 * @running_us: how long the job has run in this attempt, if its state is RUNNING
 * @elapsed_us: its running time in all attempts
 * @paid_until_unix_us: when its credits run out, if that is before its time limit; or 0
 *
 * What users see of a job. It is computed from the job and its runs, and borrows from them until
 * their next event.
 */
typedef struct
{
  InfJobState state;
  InfJobCondition condition;
  InfStateTimes state_times[INF_JOB_N_ACTIVE_STATES];
  InfJobOutcome outcome;
  InfCause *cause;
  char *reason;
  InfCause *restart;
  InfProgramStatus program;
  GPtrArray *notices;
  char *own_text; /* private; @progress_text may point to it */

  GPtrArray *hosts;
  char **host_names;      /* private; borrows from @hosts */
  guint64 price_ucredits; /* of all hosts, per second */
  InfResourceUse resources;

  const char *progress_text;
  double transfer_progress;
  gboolean is_blocked;

  gint64 running_us;
  gint64 elapsed_us;
  gint64 suspended_us;
  gint64 paid_until_unix_us;
} InfJobStatus;

void inf_job_status_init (InfJobStatus *self, const InfJob *job, gint64 unix_us);
void inf_job_status_summarize (InfJobStatus *self, const InfJob *job, InfJobView *view);
void inf_job_status_clear (InfJobStatus *self);

InfCause *inf_job_describe_suspension (const InfJob *job, gint64 unix_us);
GPtrArray *inf_job_list_hosts (const InfJob *job);
GPtrArray *inf_job_list_last_hosts (const InfJob *job);
GPtrArray *inf_job_list_paid_hosts (const InfJob *job);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfJobStatus, inf_job_status_clear)
