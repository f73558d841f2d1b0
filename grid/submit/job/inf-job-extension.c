#include "grid/submit/job/inf-job-private.h"

#include "libinfinity/spec/inf-time-limit.h"

/* Raises a job's time limit. */

/* Returns whether the job has leases on which its program runs or is about to run. */
gboolean
inf_job_uses_leases (const InfJob *job)
{
  return job->state >= INF_JOB_STAGING && job->state <= INF_JOB_RUNNING && !inf_job_is_array (job);
}

/* Returns whether the program is running and has not been told to stop, or will run again. */
gboolean
inf_job_can_extend (const InfJob *job)
{
  if (inf_job_spec_is_array (job->spec))
    return FALSE;
  if (job->state <= INF_JOB_RUNNING)
    return job->state < INF_JOB_RUNNING || job->run.outcome == INF_JOB_OUTCOME_NONE;
  return job->state < INF_JOB_SAVING
         && (job->run.outcome == INF_JOB_OUTCOME_RETRY || job->run.outcome == INF_JOB_OUTCOME_REPLAN
             || job->run.outcome == INF_JOB_OUTCOME_QUEUE);
}

/* Returns whether the user should be warned of the time limit, and can still raise it. */
gboolean
inf_job_is_near_time_limit (const InfJob *job)
{
  if (job->state != INF_JOB_RUNNING || !inf_job_can_extend (job))
    return FALSE;
  /* The program may have ended while this node was away. */
  return job->hosts->len > 0
         && inf_time_limit_is_near (job->spec->time_limit_us,
                                    job->kept_us + ((InfJobHost *)job->hosts->pdata[0])->served_us);
}

void
inf_job_transition_extend (InfJobTransition *transition, guint64 limit_us)
{
  InfJob *job = transition->job;
  guint64 old_us = job->spec->time_limit_us;
  gboolean is_fully_funded = job->funded_us >= inf_job_get_time_left_us (job);

  if (limit_us <= old_us || !inf_job_can_extend (job))
    return;
  job->spec->time_limit_us = limit_us;
  inf_job_scale_quote (job, old_us);
  if (inf_job_uses_leases (job) && is_fully_funded)
    inf_job_fund (job, inf_job_get_time_left_us (job));
  if (job->state == INF_JOB_RUNNING && job->deadline_us < G_MAXINT64)
    job->deadline_us += (gint64)(limit_us - old_us);
}
