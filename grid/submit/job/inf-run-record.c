#include "grid/submit/job/inf-run-private.h"

#include "common/inf-sanitize.h"

#include <sys/wait.h>

/* The accessors of a run. The state machine is in inf-run.c. */

static InfRun *
create (const InfJob *job, const guint8 id[INF_JOB_ID_SIZE_BYTES])
{
  InfRun *run = inf_record_new (&inf_run_type);

  inf_run_attach (run, job, id);
  run->n_software_retries = job->n_software_retries;
  inf_set_strv (&run->added, g_strdupv (job->added));
  return run;
}

/* Returns: (transfer full): the next run of a plain @job. Give it a plan, and pass it to the job
 *   with %INF_JOB_EVENT_PLANNED */
InfRun *
inf_run_new (const InfJob *job)
{
  InfRun *run = create (job, job->id);

  run->number = job->n_runs + 1;
  run->attempt = job->attempt;
  run->limit_us = inf_job_get_time_left_us (job);
  return run;
}

/**
 * inf_run_new_batch:
 * @positions: (element-type guint32): of its tasks in @array
 * @limit_us: the time limit of all of them together
 *
 * Returns: (transfer full): a run, as from inf_run_new()
 */
InfRun *
inf_run_new_batch (const guint8 id[INF_JOB_ID_SIZE_BYTES], const InfJob *array, guint number,
                   const GArray *positions, gint64 limit_us)
{
  InfRun *run = create (array, id);

  run->number = 1;
  run->attempt = run->n_software_retries + 1;
  run->limit_us = limit_us;
  run->batch = (InfJobBatch){
    .number = number,
    .positions = g_bytes_new (positions->data, positions->len * sizeof (guint32)),
    .task_limit_us = array->spec->time_limit_us,
    .n_allowed = positions->len,
  };
  return run;
}

/* Returns whether the run has started, and has not ended. */
gboolean
inf_run_is_active (const InfRun *run)
{
  return run->state >= INF_JOB_LEASING && run->state < INF_RUN_ENDED;
}

/* Returns whether the exit status is that of a task, and not that of a task runner. */
gboolean
inf_run_has_task_status (const InfRun *run)
{
  return !inf_run_is_batch (run);
}

gboolean
inf_run_is_batch (const InfRun *run)
{
  return run->batch.number > 0;
}

/* Returns whether the program is running on its hosts without needing this node. */
gboolean
inf_run_is_detached (const InfRun *run)
{
  return inf_job_is_prepaid (run->job) && run->state == INF_JOB_RUNNING
         && run->outcome == INF_JOB_OUTCOME_NONE;
}

/* Returns whether the hosts have the result of a prepaid program that succeeded or used up its
 * time, or of a batch. The job then waits for hosts that are unreachable, instead of giving the
 * result up. */
gboolean
inf_run_waits_for_outputs (const InfRun *run)
{
  gboolean is_downloading
      = run->state == INF_JOB_COLLECTING && run->in_state.phase != INF_JOB_PHASE_STOPPING;
  gboolean has_used_its_time = inf_cause_is (run->cause, INF_CAUSE_TIME_LIMIT)
                               || inf_cause_is (run->cause, INF_CAUSE_OUT_OF_CREDITS);

  if (!inf_job_is_prepaid (run->job) || !is_downloading)
    return FALSE;
  return run->outcome == INF_JOB_OUTCOME_DONE || inf_run_is_batch (run) || has_used_its_time;
}

/**
 * inf_run_get_host:
 *
 * Returns: (transfer none) (nullable): the host with @peer_id among the run's current hosts
 */
InfJobHost *
inf_run_get_host (const InfRun *run, const InfPeerId *peer_id)
{
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (inf_peer_id_equal (&host->peer_id, peer_id))
        return host;
    }
  return NULL;
}

/**
 * inf_run_get_progress_text:
 *
 * Returns: (nullable): a one-line status: the transfer progress or the reason why the run is
 *   blocked, if there is either; otherwise the program's last progress text
 */
const char *
inf_run_get_progress_text (const InfRun *run)
{
  return run->in_state.status ? run->in_state.status : run->program.progress_text;
}

/* Returns whether the progress text gives the reason why the run is blocked. */
gboolean
inf_run_is_blocked (const InfRun *run)
{
  return run->in_state.status && run->in_state.is_blocked;
}

/* Returns: the completed part of the current upload or download, up to 1; -1 if it is unknown */
double
inf_run_get_transfer_progress (const InfRun *run)
{
  return run->in_state.status && !run->in_state.is_blocked && run->in_state.transferred > 0
             ? run->in_state.transferred
             : -1;
}

/* @notice: (nullable): why the latest checkpoint is incomplete or out of date */
void
inf_run_set_checkpoint_notice (InfRun *run, const InfCause *notice)
{
  inf_notices_remove_topic (run->notices, INF_TOPIC_CHECKPOINT);
  if (notice)
    inf_notices_add (run->notices, notice);
}

/* Returns whether the run has leases on which its program runs or is about to run. */
gboolean
inf_run_uses_leases (const InfRun *run)
{
  return run->state >= INF_JOB_STAGING && run->state <= INF_JOB_RUNNING;
}

/* Returns: (nullable): a host that does not reply, and that the job would otherwise wait for */
InfJobHost *
inf_run_get_silent_host (const InfRun *run)
{
  return inf_run_is_detached (run) || inf_run_waits_for_outputs (run) ? run->in_state.silent_host
                                                                      : NULL;
}

/* Returns: (transfer full) (nullable): that the job waits for @host, or %NULL if that is %NULL */
InfCause *
inf_run_describe_silence (const InfRun *run, const InfJobHost *host)
{
  if (!host)
    return NULL;

  int order = host->in_state.release_order;
  InfCause release = { order < 0 ? INF_CAUSE_OLDER_RELEASE : INF_CAUSE_NEWER_RELEASE };
  return inf_cause_copy (&(InfCause){
      INF_CAUSE_HOST_SILENT, .host = host->name, .then = order != 0 ? &release : NULL,
      .time_unix_us = host->seen_unix_us ?: run->state_times[INF_JOB_RUNNING].began_unix_us });
}

/**
 * inf_run_set_newer_checkpoint:
 * @is_newer: whether a retry would start from other contents than this attempt did
 * @run_us: how long the program had run when it wrote them, or 0; untrusted
 */
void
inf_run_set_newer_checkpoint (InfRun *run, gboolean is_newer, gint64 run_us)
{
  run->has_newer_checkpoint = is_newer;
  run->checkpoint_run_us = run_us;
}

/* Raises the funded time of a job that uses its leases. From the launch on, its hosts may hold
 * vouchers for that time. */
void
inf_run_fund (InfRun *run, gint64 funded_us)
{
  run->funded_us = CLAMP (funded_us, run->funded_us, run->limit_us);
  for (guint i = 0; run->is_metered && i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      host->promised_ucredits = inf_job_host_get_cost_ucredits (host, run->funded_us);
    }
}

void
inf_run_extend (InfRun *run, gint64 limit_us)
{
  gint64 old_us = run->limit_us;

  run->limit_us = limit_us;
  if (inf_run_uses_leases (run) && run->funded_us >= old_us)
    inf_run_fund (run, limit_us);
  if (run->state == INF_JOB_RUNNING && run->deadline_us < G_MAXINT64)
    run->deadline_us += limit_us - old_us;
}

/* A host may grant a batch less time than it requested. */
void
inf_run_adopt_duration (InfRun *run, gint64 limit_us)
{
  if (!inf_run_is_batch (run) || limit_us >= run->limit_us)
    return;
  run->limit_us = limit_us;
  run->funded_us = MIN (run->funded_us, limit_us);
  if (run->funded_us == limit_us)
    run->top_up_us = 0;
}

/* Returns: (nullable): the id under which hosts and the ledger group the run, if not its own */
char *
inf_run_get_array_id (const InfRun *run)
{
  return inf_run_is_batch (run) ? run->job->id_text : NULL;
}

/* Returns the exit status as a shell shows it, or -1. */
int
inf_program_status_get_exit_code (const InfProgramStatus *program)
{
  int status = program->exit_status;

  if (status < 0)
    return -1;
  return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
}

gboolean
inf_run_is_suspendable (const InfRun *run)
{
  return run->state == INF_JOB_RUNNING && run->outcome == INF_JOB_OUTCOME_NONE;
}

/* Returns: (nullable): the host with the last known reason, even if the run is ending */
static InfJobHost *
get_last_host (const InfRun *run)
{
  const InfRunSuspension *suspension = &run->suspension;

  if (suspension->reason == INF_SUSPENSION_NONE || suspension->host_position >= run->hosts->len)
    return NULL;
  return run->hosts->pdata[suspension->host_position];
}

/* Returns: (nullable): the host for which the run is suspended */
InfJobHost *
inf_run_get_suspended_host (const InfRun *run)
{
  return inf_run_is_suspendable (run) ? get_last_host (run) : NULL;
}

/* Returns whether the last news of @host (nullable) is that it goes to sleep. */
gboolean
inf_run_is_host_asleep (const InfRun *run, const InfJobHost *host)
{
  return host && host == get_last_host (run) && run->suspension.reason == INF_SUSPENSION_ASLEEP;
}

/* Returns how long the program of a RUNNING run has run, without its suspensions. */
gint64
inf_run_get_running_us (const InfRun *run, gint64 unix_us)
{
  if (inf_run_get_suspended_host (run))
    return run->suspension.worked_us;
  return MAX (unix_us - run->state_times[INF_JOB_RUNNING].began_unix_us - run->suspension.total_us,
              0);
}

/* Returns: a cause that borrows from @run, which must have a reason */
InfCause
inf_run_describe_suspension_reason (const InfRun *run)
{
  static const InfCauseCode codes[] = {
    [INF_SUSPENSION_PAUSED] = INF_CAUSE_HOST_PAUSED,
    [INF_SUSPENSION_HOURS] = INF_CAUSE_HOST_OUTSIDE_HOURS,
    [INF_SUSPENSION_BATTERY] = INF_CAUSE_HOST_ON_BATTERY,
    [INF_SUSPENSION_IN_USE] = INF_CAUSE_HOST_IN_USE,
    [INF_SUSPENSION_ASLEEP] = INF_CAUSE_HOST_ASLEEP,
  };

  g_assert (run->suspension.reason < G_N_ELEMENTS (codes));
  return (InfCause){ codes[run->suspension.reason], .host = get_last_host (run)->name };
}

void
inf_run_set_progress (InfRun *run, double progress)
{
  run->program.progress = progress;
}

/* Makes @keeper reply in place of the hosts from now on. @checkpoint may be %NULL. */
void
inf_run_set_keeper (InfRun *run, const InfPeerId *keeper, GBytes *checkpoint)
{
  run->is_kept = TRUE;
  run->keeper = *keeper;
  g_bytes_unref (run->kept_checkpoint);
  run->kept_checkpoint = checkpoint ? g_bytes_ref (checkpoint) : NULL;
}

/* Like inf_job_pauses_for_credits(). The credits of a foreign run were another node's. */
gboolean
inf_run_pauses_for_credits (const InfRun *run)
{
  return inf_job_pauses_for_credits (run->job) || (run->is_foreign && !inf_run_is_batch (run));
}
