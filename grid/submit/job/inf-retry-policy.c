#include "grid/submit/job/inf-job-private.h"

#include <sys/wait.h>

/* Decides what runs again when a run ends, and on which hosts. A plain job repeats its task while
 * it has retries. An array repeats its unfinished tasks for as long as its maximum cost allows. A
 * run asks as soon as it fails, because it does not download outputs that a retry would replace. */

/* A dishonest host can invent a newer checkpoint or an owner's stop in every attempt, at no cost in
 * time or credits. Later attempts than this therefore always use a retry. */
#define MAX_RESETTING_ATTEMPT 1000
/* How many times in a row a job may choose new hosts before launch without using a retry. */
#define MAX_FREE_RUNS 8
#define MAX_REFUSED_RUNS 3
/* A workflow finds its programs one by one, and keeps its finished steps. */
#define MAX_WORKFLOW_SOFTWARE_RETRIES 20
/* Starting again takes time too, even if no work is lost. */
#define MIN_MOVE_WAIT_US G_TIME_SPAN_MINUTE

static guint
count_used_retries (const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);

  if (run && run->has_newer_checkpoint && job->attempt <= MAX_RESETTING_ATTEMPT)
    return 0;
  return job->retries.n_failures;
}

/* Returns whether the job would be retried if this attempt failed and no more files arrived. */
gboolean
inf_retry_policy_has_retries_left (const InfJob *job)
{
  return !inf_job_is_array (job) && count_used_retries (job) < job->spec->retries;
}

static gboolean
is_repeatable (const InfRun *run)
{
  return !inf_run_is_batch (run) && run->job->spec->retries > 0;
}

/* An owner's stop is an ordinary event, so only the maximum cost limits those. */
static gboolean
is_retry_free (const InfRun *run)
{
  return is_repeatable (run) && run->is_reclaimed && run->attempt <= MAX_RESETTING_ATTEMPT;
}

/**
 * inf_retry_policy_get_move_delay_us:
 * @lost_us: the work that a move would throw away
 * @waited_us: how long the attempt has been suspended in total
 * @left_us: how much longer the suspension lasts at least, or 0 if that is unknown
 *
 * A job waits as long as the work that it would lose. That is the ski-rental rule (Karlin, Manasse,
 * Rudolph and Sleator 1988, "Competitive snoopy caching").
 *
 * Returns: how much longer a suspended job waits; 0 if it moves as soon as other hosts are free
 */
gint64
inf_retry_policy_get_move_delay_us (gint64 lost_us, gint64 waited_us, gint64 left_us)
{
  gint64 delay_us = MAX (lost_us, MIN_MOVE_WAIT_US) - waited_us;

  return delay_us > left_us ? delay_us : 0;
}

/* A sleeping host cannot send any files, so only a checkpoint that is already here helps then. */
static gboolean
keeps_work (const InfRun *run)
{
  if (run->suspension.reason != INF_SUSPENSION_ASLEEP)
    return inf_job_spec_resumes (run->job->spec);
  return run->job->checkpoint_unix_us >= run->state_times[INF_JOB_RUNNING].began_unix_us;
}

/**
 * inf_retry_policy_plans_move:
 * @ret_delay_us: (out): as from inf_retry_policy_get_move_delay_us()
 *
 * Returns: whether @run is suspended, and its job may start again on other hosts
 */
gboolean
inf_retry_policy_plans_move (const InfRun *run, gint64 *ret_delay_us)
{
  const InfRunSuspension *suspension = &run->suspension;
  gboolean may_repeat = is_repeatable (run) && run->attempt <= MAX_RESETTING_ATTEMPT
                        && !inf_job_needs_stdin (run->job);
  guint n_named = g_strv_length (run->job->spec->hosts);
  gboolean has_other_hosts = n_named == 0 || n_named > run->hosts->len;

  if (!may_repeat || !has_other_hosts || !inf_run_get_suspended_host (run))
    return FALSE;
  *ret_delay_us = inf_retry_policy_get_move_delay_us (keeps_work (run) ? 0 : suspension->worked_us,
                                                      suspension->total_us, suspension->left_us);
  return TRUE;
}

/* Returns whether a program that has ended with @wait_status is worth a try on another processor.
 */
gboolean
inf_retry_policy_wants_other_host (const InfRun *run, int wait_status)
{
  int number = WIFSIGNALED (wait_status) ? WTERMSIG (wait_status) : WEXITSTATUS (wait_status) - 128;
  gboolean has_dropped_host = run->job->retries.dropped[0] != NULL;

  return number == SIGILL && is_repeatable (run) && !has_dropped_host
         && !inf_job_needs_stdin (run->job);
}

/* Unlike a host that has failed, this one stays excluded while the job is queued. */
void
inf_retry_policy_drop_host (InfJob *job, const char *name)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();

  if (g_strv_length (job->retries.dropped) >= INF_JOB_SPEC_MAX_NODES)
    return;
  g_strv_builder_addv (names, (const char **)job->retries.dropped);
  g_strv_builder_add (names, name);
  inf_set_strv (&job->retries.dropped, g_strv_builder_end (names));
  inf_job_set_avoids_submitter (job, FALSE);
}

static void
keep_checkpoint (InfJob *job, InfRun *run)
{
  const InfJobHost *first = run->hosts->pdata[0];
  /* A suspension may also have come after the checkpoint. The job gets the benefit of the doubt. */
  gint64 run_us = MAX (run->checkpoint_run_us, 0) - run->suspension.total_us;

  job->retries.n_failures = count_used_retries (job);
  job->kept_us
      = MIN (job->kept_us + CLAMP (run_us, 0, first->run_us), (gint64)job->spec->time_limit_us);
  inf_run_set_newer_checkpoint (run, FALSE, 0);
  /* This job would run out of hosts, because it does not get them back by being queued. */
  for (guint i = job->retries.excluded->len; job->spec->is_attached && i-- > 0;)
    if (!inf_run_get_host (run, job->retries.excluded->pdata[i]))
      g_ptr_array_remove_index (job->retries.excluded, i);
}

/**
 * inf_job_is_excluded:
 *
 * Returns: whether @peer_id must not be chosen as a host again, because it refused a lease or
 *   caused an attempt to fail
 */
gboolean
inf_job_is_excluded (const InfJob *job, const InfPeerId *peer_id)
{
  return g_ptr_array_find_with_equal_func (job->retries.excluded, peer_id, inf_peer_id_equal, NULL);
}

/* Records the failure that makes the job choose new hosts. @cause may be %NULL. */
static void
set_setback (InfJob *job, InfError code, const InfCause *cause)
{
  inf_record_unref (job->retries.setback);
  job->retries.setback = inf_cause_copy (cause);
  job->retries.setback_code = code;
}

/* Gives later runs the software that @run has added. */
void
inf_job_adopt_software (InfJob *job, const InfRun *run)
{
  job->n_software_retries = run->n_software_retries;
  inf_set_strv (&job->added, g_strdupv (run->added));
}

static void
note_faults (InfJob *job, const InfRun *run)
{
  if (run->state_times[INF_JOB_STAGING].began_unix_us != 0)
    g_ptr_array_set_size (job->retries.busy_hosts, 0);
  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];

      if (host->fault != INF_JOB_FAULT_NONE && !inf_job_is_excluded (job, &host->peer_id))
        g_ptr_array_add (host->fault == INF_JOB_FAULT_BUSY ? job->retries.busy_hosts
                                                           : job->retries.excluded,
                         inf_peer_id_copy (&host->peer_id));
    }
  job->retries.refusals += run->is_refused;
  /* Before the launch, a run searches only for upgraded packages. */
  if (run->state_times[INF_JOB_LAUNCHING].began_unix_us != 0)
    job->retries.n_upgrades = 0;
  else if (run->has_tried_missed)
    job->retries.n_upgrades++;
  if (run->refusal)
    set_setback (job, run->refusal_code, run->refusal);
}

/* Counts the ended run of a plain job. Returns: how the job continues */
InfJobOutcome
inf_retry_policy_end_run (InfJob *job, InfRun *run)
{
  note_faults (job, run);
  inf_job_adopt_software (job, run);
  if (run->has_newer_checkpoint && run->hosts->len > 0)
    keep_checkpoint (job, run);
  if (run->outcome != INF_JOB_OUTCOME_RETRY)
    return run->outcome;
  if (run->unfit_host)
    inf_retry_policy_drop_host (job, run->unfit_host);
  gboolean uses_retry = run->uses_retry && !is_retry_free (run);
  if (uses_retry && !inf_retry_policy_has_retries_left (run->job))
    return INF_JOB_OUTCOME_FAILED;
  job->retries.n_failures += uses_retry;
  job->retries.refusals = 0;
  job->attempt++;
  set_setback (job, run->error_code, run->cause);
  inf_record_unref (job->retries.restart);
  job->retries.restart = inf_cause_copy (run->cause);
  return INF_JOB_OUTCOME_RETRY;
}

/* Busy hosts become eligible again, and so do excluded ones if the job waits for hosts. */
void
inf_retry_policy_note_queued (InfJob *job)
{
  g_ptr_array_set_size (job->retries.busy_hosts, 0);
  if (inf_job_waits_for_hosts (job))
    g_ptr_array_set_size (job->retries.excluded, 0);
  job->retries.refusals = 0;
}

/* Restores the retries at the user's request. A finished job also gets all hosts back. */
void
inf_retry_policy_restore (InfJob *job)
{
  job->retries.n_failures = 0;
  if (!inf_job_is_finished (job))
    return;
  job->retries.refusals = 0;
  job->retries.n_upgrades = 0;
  g_clear_pointer (&job->retries.restart, inf_record_unref);
  g_ptr_array_set_size (job->retries.excluded, 0);
  inf_set_strv (&job->retries.dropped, g_new0 (char *, 1));
  set_setback (job, INF_ERROR_FAILED, NULL);
}

/* Returns whether a failure of @run may start a new attempt. */
gboolean
inf_retry_policy_may_retry (const InfRun *run)
{
  /* The files that are still to be downloaded may reset the count. */
  return inf_retry_policy_has_retries_left (run->job) || is_retry_free (run)
         || (is_repeatable (run) && inf_job_spec_resumes (run->job->spec));
}

gboolean
inf_retry_policy_has_free_run (const InfRun *run)
{
  return run->job->retries.refusals < MAX_FREE_RUNS;
}

/* Returns the outcome of a run that a host has refused a lease. */
InfJobOutcome
inf_retry_policy_judge_refusal (const InfRun *run)
{
  if (run->job->retries.refusals < MAX_REFUSED_RUNS)
    return INF_JOB_OUTCOME_REPLAN;
  return inf_job_waits_for_hosts (run->job) ? INF_JOB_OUTCOME_QUEUE : INF_JOB_OUTCOME_FAILED;
}

/**
 * inf_retry_policy_can_add_software:
 *
 * Returns: whether the job has a software retry left, and is a batch or a failed workflow, or ended
 *   within a minute
 */
gboolean
inf_retry_policy_can_add_software (const InfRun *run)
{
  if (run->job->spec->is_workflow && run->outcome == INF_JOB_OUTCOME_FAILED)
    return run->n_software_retries < MAX_WORKFLOW_SOFTWARE_RETRIES;
  return run->n_software_retries < INF_JOB_MAX_SOFTWARE_RETRIES && run->hosts->len > 0
         && (inf_run_is_batch (run)
             || ((InfJobHost *)run->hosts->pdata[0])->run_us <= INF_JOB_MAX_SOFTWARE_RUN_US);
}

/* Returns whether @run has failed in a way that the next one would repeat on any host. */
gboolean
inf_retry_policy_is_fatal (const InfRun *run)
{
  return run->outcome == INF_JOB_OUTCOME_FAILED && run->cause && !*run->cause->host
         && (run->cause->code == INF_CAUSE_INCOMPATIBLE_PROGRAM
             || run->cause->code == INF_CAUSE_MISSING_SOFTWARE
             || run->cause->code == INF_CAUSE_STAGING_FAILED
             || run->cause->code == INF_CAUSE_LAUNCHING_FAILED);
}

/* Returns: (nullable): the failure of @run that should affect later ones */
const InfCause *
inf_retry_policy_get_setback (const InfRun *run)
{
  return run->outcome == INF_JOB_OUTCOME_REPLAN ? run->refusal : run->cause;
}

/* Returns why an array should avoid @host for a while, after @run has committed no task. */
InfJobFault
inf_retry_policy_judge_host (const InfRun *run, const InfJobHost *host)
{
  const InfCause *cause = inf_retry_policy_get_setback (run);
  gboolean is_named = cause && *cause->host;

  if (cause && g_str_equal (cause->host, host->name))
    return INF_JOB_FAULT_FAILED;
  for (guint i = 0; i < run->hosts->len; i++)
    is_named |= ((InfJobHost *)run->hosts->pdata[i])->fault != INF_JOB_FAULT_NONE;
  return is_named ? host->fault : INF_JOB_FAULT_BUSY;
}

/**
 * inf_retry_policy_judge_task:
 * @run: a batch that has not ended between two tasks
 * @was_first_interrupted: whether its first task was interrupted
 * @before: how its last task has ended an earlier batch
 * @ret_fails: (out): whether that task must not run again
 *
 * A task that kills its batch would otherwise be repeated forever. It fails only if it ran alone,
 * because the last records may be lost, and the files of earlier tasks count toward the limits.
 *
 * Returns: how the last task has ended @run
 */
InfTaskStop
inf_retry_policy_judge_task (const InfRun *run, gboolean was_first_interrupted, InfTaskStop before,
                             gboolean *ret_fails)
{
  gboolean is_alone = g_bytes_get_size (run->batch.positions) == sizeof (guint32);
  gboolean is_too_long = was_first_interrupted && inf_cause_is (run->cause, INF_CAUSE_TIME_LIMIT);
  gboolean has_crashed = run->has_failed_exit && run->outcome < INF_JOB_OUTCOME_RETRY;
  InfTaskStop limit = inf_cause_is (run->cause, INF_CAUSE_OUT_OF_MEMORY)
                          ? INF_TASK_STOP_MEMORY_LIMIT
                          : INF_TASK_STOP_RESOURCE_LIMIT;
  InfTaskStop stop = run->is_over_limit ? limit
                     : is_too_long      ? INF_TASK_STOP_TIME_LIMIT
                     : has_crashed      ? INF_TASK_STOP_CRASH
                                        : INF_TASK_STOP_NONE;

  *ret_fails = is_too_long || (is_alone && (run->is_over_limit || (has_crashed && before == stop)));
  return stop;
}
