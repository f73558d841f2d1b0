#include "grid/submit/job/inf-job-private.h"

#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-time-limit.h"

#include <string.h>

/* The accessors of a job, which its runs use too. The state machine is in inf-job.c. */

#define MAX_REASON_BYTES 2500
#define MAX_BLOCKED_BYTES 256
#define MIN_TIME_LEFT_US G_TIME_SPAN_SECOND

void
inf_job_set_spec (InfJob *job, const InfJobSpec *spec)
{
  const InfJobSpec *old = job->spec;

  job->spec = inf_job_spec_ref (spec);
  inf_job_spec_unref (old);
}

void
inf_job_set_findings (InfJob *job, const InfJobFindings *findings)
{
  const InfJobFindings *old = job->findings;

  job->findings = inf_job_findings_ref (findings);
  inf_job_findings_unref (old);
}

/* Records the content of a built-in's program, which may change with an update of Infinity. */
void
inf_job_set_program (InfJob *job, const InfObject *program)
{
  g_autoptr (InfJobFindings) findings = inf_job_findings_copy (job->findings);

  findings->program = *program;
  inf_job_set_findings (job, findings);
}

void
inf_job_note_read_stdin (InfJob *job)
{
  job->has_read_stdin = TRUE;
}

/* Returns whether an attempt without the job's standard input could give a wrong result. */
gboolean
inf_job_needs_stdin (const InfJob *job)
{
  return job->spec->needs_stdin || job->has_read_stdin;
}

gboolean
inf_job_is_array (const InfJob *job)
{
  return inf_job_spec_is_array (job->spec);
}

gboolean
inf_job_is_finished (const InfJob *job)
{
  return job->stage == INF_JOB_STAGE_ENDED;
}

/* Returns how far in advance the job's vouchers pay. Its waits for hosts follow from this. */
gint64
inf_job_get_advance_us (const InfJob *job)
{
  return job->spec->is_attached ? INF_LEASE_ADVANCE_US : INF_LEASE_MAX_ADVANCE_US;
}

/* Returns whether the vouchers outlast a lost link, so that an absent host may still finish. */
gboolean
inf_job_is_prepaid (const InfJob *job)
{
  return inf_job_get_advance_us (job) > INF_LEASE_ADVANCE_US;
}

/**
 * inf_job_get_end_state:
 * @job: a job that is saving its result or has finished
 *
 * Returns: done, cancelled or failed, according to how the run ended. An error while saving the
 *   result does not affect this value
 */
InfJobState
inf_job_get_end_state (const InfJob *job)
{
  switch (job->outcome)
    {
    case INF_JOB_OUTCOME_DONE:
      return INF_JOB_DONE;
    case INF_JOB_OUTCOME_CANCELLED:
      return INF_JOB_CANCELLED;
    default:
      return INF_JOB_FAILED;
    }
}

/* Returns: (transfer none) (nullable): the run of a plain job, if it has one now */
InfRun *
inf_job_get_run (const InfJob *job)
{
  return job->runs->len > 0 && !inf_job_is_array (job) ? job->runs->pdata[0] : NULL;
}

/* Returns the state that users see. */
InfJobState
inf_job_get_state (const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);

  switch (job->stage)
    {
    case INF_JOB_STAGE_HELD:
      return INF_JOB_QUEUED;
    case INF_JOB_STAGE_WAITING:
      return job->is_queued ? INF_JOB_QUEUED : INF_JOB_PLANNING;
    case INF_JOB_STAGE_ACTIVE:
      return run ? MIN (run->state, INF_JOB_SETTLING) : INF_JOB_RUNNING;
    case INF_JOB_STAGE_SAVING:
      return INF_JOB_SAVING;
    case INF_JOB_STAGE_ENDED:
      break;
    }
  if (job->outcome == INF_JOB_OUTCOME_DONE && job->save_error)
    return INF_JOB_FAILED;
  return inf_job_get_end_state (job);
}

/* Returns: (transfer container) (element-type InfJobHost): those of all current and ended runs */
GPtrArray *
inf_job_list_leased_hosts (const InfJob *job)
{
  GPtrArray *hosts = g_ptr_array_new ();

  for (guint i = 0; i < job->runs->len; i++)
    g_ptr_array_extend (hosts, ((const InfRun *)job->runs->pdata[i])->hosts, NULL, NULL);
  g_ptr_array_extend (hosts, job->past_hosts, NULL, NULL);
  return hosts;
}

/* Returns: (transfer full) (nullable): @cause (nullable) as one line */
char *
inf_job_explain_cause (const InfCause *cause)
{
  g_autofree char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);

  return text ? inf_sanitize_line (text, -1, MAX_REASON_BYTES) : NULL;
}

/* @reason: (nullable): %NULL if the job is no longer blocked */
void
inf_job_set_blocked (InfJob *job, const char *reason)
{
  inf_set_string (&job->blocked_reason,
                  reason ? inf_sanitize_line (reason, -1, MAX_BLOCKED_BYTES) : NULL);
}

void
inf_job_set_checkpoint_time (InfJob *job, gint64 unix_us)
{
  job->checkpoint_unix_us = unix_us;
}

/* Returns: (transfer full): the eight digits that a job script gets as SLURM_JOB_ID. They name
 * output files, so they should differ between the jobs of all nodes. Scripts use them as seeds, so
 * they stay below Slurm's limit of 2^26, with space for an array's indices */
char *
inf_job_id_to_slurm (const char *id_text)
{
  return g_strdup_printf ("%u", 10000000 + g_str_hash (id_text) % 53000000);
}

/* Returns: how long the program may run in this attempt, which is always more than 0 */
gint64
inf_job_get_time_left_us (const InfJob *job)
{
  gint64 limit_us = (gint64)job->spec->time_limit_us;

  return MAX (limit_us - job->kept_us, MIN (limit_us, MIN_TIME_LEFT_US));
}

void
inf_job_set_avoids_submitter (InfJob *job, gboolean avoids_submitter)
{
  job->avoids_submitter = avoids_submitter;
}

void
inf_job_set_merged_outputs (InfJob *job, guint n_outputs)
{
  job->n_merged_outputs = n_outputs;
}

/* Returns: whether the user has yet to decide about outputs outside the job's folders */
gboolean
inf_job_awaits_answer (const InfJob *job)
{
  return job->delivery.n_offered > 0 && !job->delivery.is_declined;
}

/* Returns: whether outputs were lost or could not be copied, which makes a job that is done count
 *   as failed in its exit status and for `afterok` */
gboolean
inf_job_is_delivery_incomplete (const InfJob *job)
{
  return job->delivery.has_lost_outputs || job->delivery.undelivered[0];
}

/* Returns: whether the user lacks some of the job's data, and has not declined it */
gboolean
inf_job_has_undelivered_outputs (const InfJob *job)
{
  return job->save_error || inf_job_is_delivery_incomplete (job) || job->delivery.withholds_data
         || inf_job_awaits_answer (job);
}

void
inf_job_set_uses_mpi (InfJob *job, gboolean uses_mpi)
{
  job->uses_mpi = uses_mpi;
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

/* Returns whether the job waits for more credits when they run out, instead of failing. */
gboolean
inf_job_pauses_for_credits (const InfJob *job)
{
  return inf_job_is_prepaid (job) && inf_job_spec_resumes (job->spec);
}

/* Returns the part of an array's tasks that have ended, or -1 if it has no tasks yet. */
double
inf_job_get_task_progress (const InfJob *job)
{
  const InfArrayView *counts = &job->tasks.counts;

  return counts->n_tasks > 0 ? (double)(counts->n_done + counts->n_failed) / counts->n_tasks : -1;
}

/**
 * inf_job_shift_times:
 * @jump_us: how far the system's wall clock has jumped; negative if backward
 *
 * Shifts all timestamps of the job and its runs by @jump_us, so that the durations computed from
 * them stay correct.
 */
void
inf_job_shift_times (InfJob *job, gint64 jump_us)
{
  job->submitted_unix_us += jump_us;
  if (job->ended_unix_us != 0)
    job->ended_unix_us += jump_us;
  if (job->checkpoint_unix_us != 0)
    job->checkpoint_unix_us += jump_us;
  inf_state_times_shift (job->state_times, jump_us);
  for (guint i = 0; i < job->runs->len; i++)
    inf_state_times_shift (((InfRun *)job->runs->pdata[i])->state_times, jump_us);
}

gboolean
inf_job_outcome_leads_to_run (InfJobOutcome outcome)
{
  return outcome == INF_JOB_OUTCOME_RETRY || outcome == INF_JOB_OUTCOME_REPLAN
         || outcome == INF_JOB_OUTCOME_QUEUE;
}

/* Returns whether the program is running and has not been told to stop, or will run again. */
gboolean
inf_job_can_extend (const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);

  if (inf_job_is_array (job) || job->outcome != INF_JOB_OUTCOME_NONE)
    return FALSE;
  if (!run || run->state < INF_JOB_RUNNING)
    return TRUE;
  if (run->state == INF_JOB_RUNNING)
    return run->outcome == INF_JOB_OUTCOME_NONE;
  return inf_job_outcome_leads_to_run (run->outcome);
}

/* Returns whether the user should be warned of the time limit, and can still raise it. */
gboolean
inf_job_is_near_time_limit (const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);

  if (!run || run->state != INF_JOB_RUNNING || !inf_job_can_extend (job) || run->hosts->len == 0)
    return FALSE;
  /* The program may have ended while this node was away, so the host's count of the time applies.
   */
  const InfJobHost *first_host = run->hosts->pdata[0];
  return inf_time_limit_is_near (job->spec->time_limit_us, job->kept_us + first_host->served_us);
}

/* Returns whether the job has handled the standby's run whose first lease is @lease_id. */
gboolean
inf_job_has_adopted (const InfJob *job, const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES])
{
  for (gsize at = 0; job->adopted_leases; at += INF_LEASE_ID_SIZE_BYTES)
    {
      const guint8 *id = g_bytes_get_region (job->adopted_leases, INF_LEASE_ID_SIZE_BYTES, at, 1);

      if (!id)
        break;
      if (memcmp (id, lease_id, INF_LEASE_ID_SIZE_BYTES) == 0)
        return TRUE;
    }
  return FALSE;
}

void
inf_job_note_adopted (InfJob *job, const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES])
{
  GByteArray *ids
      = job->adopted_leases ? g_bytes_unref_to_array (job->adopted_leases) : g_byte_array_new ();

  g_byte_array_append (ids, lease_id, INF_LEASE_ID_SIZE_BYTES);
  job->adopted_leases = g_byte_array_free_to_bytes (ids);
}

/* Keeps a cancelled job from delivering what it has produced without this node's knowledge. */
void
inf_job_note_salvaged (InfJob *job)
{
  job->is_salvaged = TRUE;
}

/* Lets a new job start where another node has left it. */
void
inf_job_continue (InfJob *job, guint attempt, guint n_failures, gint64 kept_us)
{
  job->attempt = attempt;
  job->retries.n_failures = n_failures;
  job->kept_us = MIN (kept_us, (gint64)job->spec->time_limit_us);
}

/* Returns: whether the job, or some of its tasks, may have run with other files than it has now:
 *   on the standby, or before the retry of an array */
bool
inf_job_may_have_other_code (const InfJob *job)
{
  for (guint i = 0; i < job->notices->len; i++)
    if (inf_cause_is (job->notices->pdata[i], INF_CAUSE_OLDER_INPUTS))
      return true;
  return inf_job_is_array (job) && job->findings->is_refreshed && job->findings->n_changed > 0;
}
