#include "grid/submit/job/inf-job-private.h"

/* Counts a job's retries, and the running time that its checkpoints have kept. */

/* A dishonest host can invent a newer checkpoint in every attempt, at no cost in time or credits.
 * Later attempts than this therefore don't reset the count of retries. */
#define MAX_RESETTING_ATTEMPT 1000
#define MIN_TIME_LEFT_US G_TIME_SPAN_SECOND

/* Returns: how long the program may run in this attempt, which is always more than 0 */
gint64
inf_job_get_time_left_us (const InfJob *job)
{
  gint64 limit_us = (gint64)job->spec->time_limit_us;

  return MAX (limit_us - job->kept_us, MIN (limit_us, MIN_TIME_LEFT_US));
}

static guint
count_used_retries (const InfJob *job)
{
  return job->run.has_newer_checkpoint && job->attempt <= MAX_RESETTING_ATTEMPT ? 0
                                                                                : job->n_failures;
}

/* Returns whether the job would be retried if this attempt failed and no more files arrived. */
gboolean
inf_job_has_retries_left (const InfJob *job)
{
  return count_used_retries (job) < job->spec->retries;
}

/* Returns whether the job is being retried without a user who waits for it. */
gboolean
inf_job_is_requeued (const InfJob *job)
{
  return !job->spec->is_attached && job->attempt > 1;
}

/* Returns whether the job stays queued even if the grid has too few suitable hosts. */
gboolean
inf_job_waits_for_hosts (const InfJob *job)
{
  return job->spec->wait_for_hosts || inf_job_is_requeued (job);
}

/**
 * inf_job_set_newer_checkpoint:
 * @is_newer: whether a retry would start from other contents than this attempt did
 * @run_us: how long the program had run when it wrote them, or 0; untrusted
 */
void
inf_job_set_newer_checkpoint (InfJob *job, gboolean is_newer, gint64 run_us)
{
  job->run.has_newer_checkpoint = is_newer;
  job->run.checkpoint_run_us = run_us;
}

static void
keep_checkpoint (InfJob *job)
{
  const InfJobHost *first = job->hosts->pdata[0];

  job->n_failures = count_used_retries (job);
  job->kept_us = MIN (job->kept_us + CLAMP (job->run.checkpoint_run_us, 0, first->run_us),
                      (gint64)job->spec->time_limit_us);
  inf_job_set_newer_checkpoint (job, FALSE, 0);
  /* This job would run out of hosts, because it does not get them back by being queued. */
  for (guint i = job->excluded->len; job->spec->is_attached && i-- > 0;)
    if (!inf_job_get_host (job, job->excluded->pdata[i]))
      g_ptr_array_remove_index (job->excluded, i);
}

/* Called once a round's files are downloaded. Fails the job if it needs a retry but has none. */
void
inf_job_count_attempt (InfJob *job)
{
  if (job->run.has_newer_checkpoint && job->hosts->len > 0)
    keep_checkpoint (job);
  if (job->run.is_metered
      || (job->run.outcome != INF_JOB_OUTCOME_REPLAN && job->run.outcome != INF_JOB_OUTCOME_QUEUE))
    job->queue_deadline_us = 0;
  if (job->run.outcome != INF_JOB_OUTCOME_RETRY || !job->run.uses_retry)
    return;
  if (inf_job_has_retries_left (job))
    job->n_failures++;
  else
    job->run.outcome = INF_JOB_OUTCOME_FAILED;
}
