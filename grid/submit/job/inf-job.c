#include "grid/submit/job/inf-job-private.h"

#include "common/inf-sanitize.h"

/* The state machine of a job. It does no I/O: it takes events and the current time, and returns
 * actions and the next deadline.
 *
 *  ──▶ HELD ──▶ WAITING ──────────▶ ACTIVE ──▶ SAVING ──▶ ENDED
 *                  ▲                   │
 *                  └─ refused, retry ──┘
 *
 *  - A job is HELD until its dependencies release it, and WAITING until it has hosts.
 *  - An ACTIVE job has runs (inf-run.c), which get their own events. It is told only when they
 * start and end. The end of a plain job's run decides how the job goes on. An array stays ACTIVE
 *    until its tasks have ended.
 *  - A WAITING job that finds no hosts is queued. Its deadline is a week from when the attempt was
 *    first queued, this node started, or the grid was last only busy.
 *  - A job is done once its result is on disk. If that cannot be written, the job fails but retains
 *    the downloaded output files, so that saving can be retried.
 *  - The user can send a job that has failed or was cancelled back to the start.
 *  - A refused lease leads to a new run. A lost host also starts a new attempt.
 *  - A WAITING job, or an ACTIVE array, can adopt a run that another node has launched. So can a
 *    job that has ENDED. It is then *salvaged*: it saves the run's outputs, and ends as before. */

#define PLAN_TIMEOUT_US (15 * G_USEC_PER_SEC)
#define MAX_QUEUED_US (7 * G_TIME_SPAN_DAY)
#define MAX_SAVE_ERROR_BYTES 500

/* The context of one inf_job_handle() call. */
typedef struct
{
  InfJob *job;
  InfJobState state; /* the one whose time is being counted */
  gint64 now_us;
  gint64 unix_us;
  GPtrArray *actions;
} Transition;

/**
 * inf_job_new:
 * @name: unique on this node
 * @spec: a valid job description
 * @unix_us: the submission time
 *
 * Returns: (transfer full): a job whose first event must be %INF_JOB_EVENT_SUBMITTED
 */
InfJob *
inf_job_new (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, const InfJobSpec *spec,
             gint64 unix_us)
{
  InfJob *job = inf_record_new (&inf_job_type);

  memcpy (job->id, id, sizeof job->id);
  inf_set_string (&job->name, g_strdup (name));
  inf_job_init_unsaved (job, spec);
  job->submitted_unix_us = unix_us;
  job->max_cost_ucredits = spec->max_cost_ucredits;
  job->state_times[INF_JOB_QUEUED].began_unix_us = unix_us;
  job->awaits_release = spec->after[0] != NULL;
  return job;
}

/* Records why the job is queued, has failed or was cancelled. @cause may be %NULL. */
static void
set_cause (InfJob *job, InfError code, const InfCause *cause)
{
  g_autoptr (InfCause) old = job->cause; /* @cause may refer to it */

  job->cause = inf_cause_copy (cause);
  job->error_code = cause ? code : INF_ERROR_FAILED;
}

static void
act (Transition *transition, InfJobActionType type)
{
  g_ptr_array_add (transition->actions, inf_job_action_new (type));
}

/* Enters @stage without a deadline. */
static void
enter (Transition *transition, InfJobStage stage, gboolean is_queued)
{
  InfJob *job = transition->job;
  InfJobState from = transition->state;

  job->stage = stage;
  job->is_queued = is_queued;
  transition->state = inf_job_get_state (job);
  inf_state_times_advance (job->state_times, from, transition->state, transition->unix_us);
  if (stage >= INF_JOB_STAGE_SAVING && job->ended_unix_us == 0)
    job->ended_unix_us = transition->unix_us;
  job->deadline_us = G_MAXINT64;
  inf_job_set_blocked (job, NULL);
}

/* A bill is still missing in a new attempt. */
static void
forget_notices (InfJob *job)
{
  for (guint i = job->notices->len; i-- > 0;)
    if (!inf_cause_is (job->notices->pdata[i], INF_CAUSE_BILL_MISSING))
      g_ptr_array_remove_index (job->notices, i);
}

/* Clears what the job knows about its last end, because it will run again. */
static void
forget_ending (InfJob *job)
{
  job->earlier_us = MIN (job->earlier_us + job->ending.run_us, (gint64)INF_JOB_SPEC_MAX_TIME_US);
  inf_record_clear (&inf_job_ending_type, &job->ending);
  inf_record_init (&inf_job_ending_type, &job->ending);
  forget_notices (job);
  inf_misses_reset (&job->misses);
  job->outcome = INF_JOB_OUTCOME_NONE;
  set_cause (job, INF_ERROR_FAILED, NULL);
}

/* Lets the job wait for its dependencies, or else asks for hosts. */
static void
begin_waiting (Transition *transition)
{
  InfJob *job = transition->job;

  forget_ending (job);
  if (job->awaits_release)
    {
      enter (transition, INF_JOB_STAGE_HELD, FALSE);
      return;
    }
  enter (transition, INF_JOB_STAGE_WAITING, FALSE);
  job->deadline_us = transition->now_us + PLAN_TIMEOUT_US;
  act (transition, INF_JOB_ACTION_PLAN);
}

/* Returns whether @cause names a host that is skipped because of the job's problem. */
static gboolean
hides_problem (const InfJob *job, const InfCause *cause)
{
  if (!job->retries.setback || !cause || !cause->unusable)
    return FALSE;
  for (guint i = 0; i < cause->unusable->len; i++)
    {
      const InfUnusableHost *host = cause->unusable->pdata[i];

      if (host->cause->code == INF_CAUSE_FAILED_BEFORE)
        return TRUE;
    }
  return FALSE;
}

/* Records why the job is queued, including why a host refused it while that host is skipped. */
static void
set_wait_cause (InfJob *job, InfError code, const InfCause *cause)
{
  const InfCause both
      = { INF_CAUSE_NO_OTHER_HOSTS, .first = job->retries.setback, .then = (InfCause *)cause };

  set_cause (job, code, hides_problem (job, cause) ? &both : cause);
}

/* Queues the job until hosts are available. */
static void
enqueue (Transition *transition, InfError code, const InfCause *cause)
{
  InfJob *job = transition->job;

  inf_retry_policy_note_queued (job);
  set_wait_cause (job, code, cause);
  if (job->queue_deadline_us == 0)
    job->queue_deadline_us = transition->now_us + MAX_QUEUED_US;
  enter (transition, INF_JOB_STAGE_WAITING, TRUE);
  job->deadline_us = job->queue_deadline_us;
}

/* Starts saving the result. The job has no runs. */
static void
save (Transition *transition)
{
  enter (transition, INF_JOB_STAGE_SAVING, FALSE);
  act (transition, INF_JOB_ACTION_SAVE);
}

static void
finish (Transition *transition)
{
  enter (transition, INF_JOB_STAGE_ENDED, FALSE);
  act (transition, INF_JOB_ACTION_FINISHED);
}

/* A job that has had no hosts has no result, unless earlier attempts left checkpoint files. */
static gboolean
has_result (const InfJob *job)
{
  if (job->ending.run_number > 0 || job->tasks.hosts->len > 0)
    return TRUE;
  return job->attempt > 1 && inf_job_spec_resumes (job->spec);
}

/* Ends a job that has no runs. */
static void
end_job (Transition *transition, InfJobOutcome outcome, InfError code, const InfCause *cause)
{
  InfJob *job = transition->job;

  g_assert (job->runs->len == 0);
  job->outcome = outcome;
  job->queue_deadline_us = 0;
  set_cause (job, code, cause);
  if (has_result (job))
    save (transition);
  else
    finish (transition);
}

static void
in_held (Transition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  if (event->type == INF_JOB_EVENT_SUBMITTED)
    begin_waiting (transition);
  if (event->type != INF_JOB_EVENT_DEPENDENCY)
    return;

  const InfCause *cause = event->obstacle.cause;
  job->awaits_release = cause != NULL;
  if (!cause)
    begin_waiting (transition);
  else if (cause->code == INF_CAUSE_AWAITING_JOB)
    set_cause (job, INF_ERROR_BUSY, cause);
  else
    end_job (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_FAILED, cause);
}

/* Returns whether @job is queued, instead of failing, if it gets no hosts because of @code. */
static gboolean
may_wait (const InfJob *job, InfError code)
{
  if (inf_job_is_requeued (job))
    return TRUE;
  return code == INF_ERROR_BUSY ? !job->spec->no_wait : job->spec->wait_for_hosts;
}

/* Returns whether the job skips a host that it could not reach. */
static gboolean
skips_unreachable_host (const InfJob *job)
{
  return inf_cause_is (job->retries.setback, INF_CAUSE_HOST_REFUSED)
         && job->retries.setback_code == INF_ERROR_UNREACHABLE && job->retries.excluded->len > 0;
}

/* Lets a job that gets no hosts wait in the queue, or fails it. */
static void
lack_hosts (Transition *transition, InfError code, const InfCause *cause)
{
  InfJob *job = transition->job;
  gboolean can_wait = may_wait (job, code);
  InfCause adapted;

  /* The cause names the job, but equal jobs share a plan. */
  if (inf_cause_is (cause, INF_CAUSE_ABOVE_MAX_COST))
    {
      adapted = *cause;
      adapted.other = job->name;
      cause = &adapted;
    }
  /* The planner knows only that a host has failed, and would suggest a smaller job. */
  if (code == INF_ERROR_NO_HOSTS && cause && skips_unreachable_host (job))
    {
      adapted = *cause;
      adapted.remedy = INF_REMEDY_NETWORK;
      adapted.value = 0;
      cause = &adapted;
    }
  if (can_wait && job->is_queued)
    set_wait_cause (job, code, cause);
  else if (can_wait)
    enqueue (transition, code, cause);
  else if (job->retries.setback)
    end_job (transition, INF_JOB_OUTCOME_FAILED, job->retries.setback_code,
             &(InfCause){ INF_CAUSE_NO_OTHER_HOSTS, .first = job->retries.setback,
                          .then = (InfCause *)cause });
  else
    end_job (transition, INF_JOB_OUTCOME_FAILED, code, cause);
}

/* Adds the nodes of an array's runs to #InfJobTasks.hosts. Each entry keeps the most slots that
 * were used there at once, and the use of its network. */
void
inf_job_update_task_hosts (InfJob *job)
{
  g_autoptr (GHashTable) slots = g_hash_table_new (NULL, NULL);

  for (guint i = 0; i < job->runs->len; i++)
    {
      const InfRun *run = job->runs->pdata[i];

      for (guint k = 0; inf_run_is_batch (run) && k < run->hosts->len; k++)
        {
          const InfJobHost *host = run->hosts->pdata[k];
          InfJobHost *total = inf_job_host_get_total (job->tasks.hosts, host);

          inf_network_use_merge (&total->network, host->network);
          if (!inf_run_uses_leases (run))
            continue;
          guint n_slots = GPOINTER_TO_UINT (g_hash_table_lookup (slots, total)) + host->slots;
          g_hash_table_insert (slots, total, GUINT_TO_POINTER (n_slots));
          total->slots = MAX (total->slots, n_slots);
        }
    }
}

static void
add_run (Transition *transition, InfRun *run)
{
  InfJob *job = transition->job;

  inf_run_begin (run, transition->now_us, transition->unix_us);
  g_ptr_array_add (job->runs, inf_record_ref (run));
  job->n_runs = run->number;
  inf_job_update_task_hosts (job);
}

static void
activate (Transition *transition)
{
  set_cause (transition->job, INF_ERROR_FAILED, NULL);
  enter (transition, INF_JOB_STAGE_ACTIVE, FALSE);
}

static void
adopt_run (Transition *transition, InfRun *run)
{
  InfJob *job = transition->job;

  if (job->stage == INF_JOB_STAGE_ENDED)
    {
      job->is_salvaged = TRUE;
      enter (transition, INF_JOB_STAGE_ACTIVE, FALSE);
    }
  else if (job->stage == INF_JOB_STAGE_WAITING)
    activate (transition);
  else if (job->stage != INF_JOB_STAGE_ACTIVE || !inf_run_is_batch (run))
    return;
  inf_job_note_adopted (job, ((InfJobHost *)run->hosts->pdata[0])->lease_id);
  g_ptr_array_add (job->runs, inf_record_ref (run));
  job->n_runs = run->number;
  inf_job_update_task_hosts (job);
  /* The job counts its time from the launch of the run, which may be hours ago. */
  InfStateTimes *running = &job->state_times[INF_JOB_RUNNING];
  transition->state = inf_job_get_state (job);
  if (inf_run_is_batch (run))
    running->began_unix_us
        = MIN (running->began_unix_us, run->state_times[INF_JOB_RUNNING].began_unix_us);
}

/* Starts @run as the job's only one, if its hosts are acceptable. */
static void
check_plan (Transition *transition, InfRun *run)
{
  InfJob *job = transition->job;
  guint n_hosts = run->hosts->len;
  const InfCause excess
      = { INF_CAUSE_ABOVE_MAX_COST, .free_ucredits = inf_job_get_budget_ucredits (job),
          .needed_ucredits = inf_run_get_max_cost_ucredits (run) };

  if (job->is_queued)
    enter (transition, INF_JOB_STAGE_WAITING, FALSE);
  if (n_hosts == 0 || (job->spec->nodes > 0 && n_hosts != job->spec->nodes))
    lack_hosts (transition, INF_ERROR_NO_HOSTS,
                &(InfCause){ INF_CAUSE_PLANNING_FAILED,
                             .because = &(InfCause){ INF_CAUSE_WRONG_HOST_COUNT } });
  else if (excess.needed_ucredits > excess.free_ucredits)
    lack_hosts (transition, INF_ERROR_BUSY, &excess);
  else
    {
      add_run (transition, run);
      activate (transition);
    }
}

static void
renew_deadline_if_busy (Transition *transition)
{
  InfJob *job = transition->job;

  if (!job->is_queued || job->error_code != INF_ERROR_BUSY
      || inf_cause_is (job->cause, INF_CAUSE_ABOVE_MAX_COST))
    return;
  job->queue_deadline_us = transition->now_us + MAX_QUEUED_US;
  job->deadline_us = job->queue_deadline_us;
}

static void
time_out_waiting (Transition *transition)
{
  InfJob *job = transition->job;

  if (job->is_queued)
    end_job (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_NO_HOSTS,
             &(InfCause){ INF_CAUSE_QUEUE_TIMEOUT, .first = job->cause });
  else
    lack_hosts (
        transition, INF_ERROR_TIMED_OUT,
        &(InfCause){ INF_CAUSE_PLANNING_FAILED, .because = &(InfCause){ INF_CAUSE_TIMED_OUT } });
}

static void
in_waiting (Transition *transition, const InfJobEvent *event)
{
  renew_deadline_if_busy (transition);
  switch (event->type)
    {
    case INF_JOB_EVENT_PLANNED:
      check_plan (transition, event->run);
      return;
    case INF_JOB_EVENT_TASKS_STARTED:
      activate (transition);
      return;
    case INF_JOB_EVENT_NO_HOSTS:
      lack_hosts (transition, event->obstacle.code, event->obstacle.cause);
      return;
    case INF_JOB_EVENT_TICK:
      if (transition->now_us >= transition->job->deadline_us)
        time_out_waiting (transition);
      return;
    default:
      return;
    }
}

/* Handles an event while the job is HELD or WAITING. */
static void
before_start (Transition *transition, const InfJobEvent *event)
{
  if (event->type == INF_JOB_EVENT_RESTARTED)
    begin_waiting (transition);
  else if (event->type == INF_JOB_EVENT_CANCEL_REQUESTED)
    end_job (transition, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED,
             &(InfCause){ INF_CAUSE_CANCELLED, .because = event->because });
  else if (event->type == INF_JOB_EVENT_TASKS_FAILED)
    end_job (transition, INF_JOB_OUTCOME_FAILED, event->obstacle.code, event->obstacle.cause);
  else if (transition->job->stage == INF_JOB_STAGE_HELD)
    in_held (transition, event);
  else
    in_waiting (transition, event);
}

/* Keeps what users see of the ended @run of a plain job. The run loses its program's status. */
void
inf_job_take_ending (InfJob *job, InfRun *run)
{
  InfJobEnding *ending = &job->ending;
  const InfProgramStatus empty = ending->program;

  ending->program = run->program;
  run->program = empty;
  ending->run_number = run->hosts->len > 0 ? run->number : 0;
  ending->suspended_us = run->suspension.total_us;
  ending->has_failed_exit = run->has_failed_exit;
  ending->is_over_limit = run->is_over_limit;
  for (guint i = 0; i < run->hosts->len; i++)
    ending->run_us = MAX (ending->run_us, ((const InfJobHost *)run->hosts->pdata[i])->run_us);

  inf_state_times_add_run (job->state_times, run->state_times);
  inf_notices_add_all (job->notices, run->notices);
  inf_misses_add_all (&job->misses, &run->misses);
}

static void
remove_run (InfJob *job, InfRun *run)
{
  inf_job_update_task_hosts (job);
  inf_job_take_cost (job, run);
  g_ptr_array_add (job->ended_runs, inf_record_ref (run));
  g_ptr_array_remove (job->runs, run);
}

/* Ends a plain job with its @run, or lets it wait for the next one. */
static void
end_only_run (Transition *transition, InfRun *run)
{
  InfJob *job = transition->job;
  InfJobOutcome outcome = inf_retry_policy_end_run (job, run);

  inf_job_take_ending (job, run);
  remove_run (job, run);
  if (run->is_metered || outcome == INF_JOB_OUTCOME_RETRY)
    job->queue_deadline_us = 0;

  if (!inf_job_outcome_leads_to_run (outcome) && !job->is_salvaged)
    end_job (transition, outcome, run->error_code, run->cause);
  else if (job->outcome != INF_JOB_OUTCOME_NONE)
    end_job (transition, job->outcome, job->error_code, job->cause);
  else if (outcome == INF_JOB_OUTCOME_QUEUE)
    {
      forget_ending (job);
      enqueue (transition, job->retries.setback_code, job->retries.setback);
    }
  else
    begin_waiting (transition);
}

static void
end_run (Transition *transition, InfRun *run)
{
  if (!g_ptr_array_find (transition->job->runs, run, NULL))
    return;
  if (!inf_run_is_batch (run))
    {
      end_only_run (transition, run);
      return;
    }
  InfJobEnding *ending = &transition->job->ending;
  ending->suspended_us = MAX (ending->suspended_us, run->suspension.total_us);
  remove_run (transition->job, run);
}

/* Sets the outcome and the cause of an ACTIVE job, unless it has an outcome already. */
static void
decide (InfJob *job, InfJobOutcome outcome, InfError code, const InfCause *cause)
{
  if (job->outcome != INF_JOB_OUTCOME_NONE)
    return;
  job->outcome = outcome;
  set_cause (job, code, cause);
}

static void
end_tasks (Transition *transition)
{
  InfJob *job = transition->job;
  guint n_missing = job->findings->n_tasks - job->tasks.counts.n_done;
  const InfCause cause
      = { INF_CAUSE_TASKS_FAILED, .found = n_missing, .requested = job->findings->n_tasks };

  if (n_missing > 0)
    decide (job, INF_JOB_OUTCOME_FAILED, INF_ERROR_JOB_FAILED, &cause);
  else
    decide (job, INF_JOB_OUTCOME_DONE, INF_ERROR_FAILED, NULL);
  if (job->outcome == INF_JOB_OUTCOME_DONE)
    job->ending.program.exit_status = 0;
  job->ending.run_us
      = MAX (transition->unix_us - job->state_times[INF_JOB_RUNNING].began_unix_us, 0);
  job->queue_deadline_us = 0;
  save (transition);
}

static void
in_active (Transition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  switch (event->type)
    {
    case INF_JOB_EVENT_PLANNED:
      if (inf_run_is_batch (event->run))
        add_run (transition, event->run);
      return;
    case INF_JOB_EVENT_RUN_ENDED:
      end_run (transition, event->run);
      return;
    case INF_JOB_EVENT_TASKS_STARTED:
      decide (job, INF_JOB_OUTCOME_NONE, INF_ERROR_FAILED, NULL);
      return;
    case INF_JOB_EVENT_NO_HOSTS:
      decide (job, INF_JOB_OUTCOME_NONE, event->obstacle.code, event->obstacle.cause);
      return;
    case INF_JOB_EVENT_TASKS_FAILED:
      decide (job, INF_JOB_OUTCOME_FAILED, event->obstacle.code, event->obstacle.cause);
      return;
    case INF_JOB_EVENT_CANCEL_REQUESTED:
      decide (job, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED,
              &(InfCause){ INF_CAUSE_CANCELLED, .because = event->because });
      return;
    case INF_JOB_EVENT_TASKS_ENDED:
      if (job->runs->len == 0)
        end_tasks (transition);
      return;
    case INF_JOB_EVENT_RESTARTED:
      if (job->runs->len == 0 && !inf_job_is_array (job))
        end_job (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_CORRUPT,
                 &(InfCause){ INF_CAUSE_NODE_FAILED,
                              .because = &(InfCause){ INF_CAUSE_RUN_RECORD_CORRUPT } });
      return;
    default:
      return;
    }
}

static void
save_failed (Transition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;
  const char *message = event->failure.message ?: "cannot save the result";

  inf_set_string (&job->save_error, inf_sanitize_line (message, -1, MAX_SAVE_ERROR_BYTES));
  if (job->outcome == INF_JOB_OUTCOME_DONE)
    set_cause (job, event->failure.code,
               &(InfCause){ INF_CAUSE_SAVING_FAILED, .detail = job->save_error });
  finish (transition);
}

static void
in_saving (Transition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  switch (event->type)
    {
    case INF_JOB_EVENT_RESTARTED:
      save (transition);
      return;
    case INF_JOB_EVENT_SAVED:
      g_clear_pointer (&job->save_error, g_free);
      if (job->outcome == INF_JOB_OUTCOME_DONE)
        set_cause (job, INF_ERROR_FAILED, NULL);
      finish (transition);
      return;
    case INF_JOB_EVENT_SAVE_FAILED:
      save_failed (transition, event);
      return;
    default:
      return;
    }
}

static void
extend (InfJob *job, guint64 limit_us)
{
  InfRun *run = inf_job_get_run (job);
  guint64 old_us = job->spec->time_limit_us;

  if (limit_us <= old_us || !inf_job_can_extend (job))
    return;
  g_autoptr (InfJobSpec) extended = inf_job_spec_copy (job->spec);
  extended->time_limit_us = limit_us;
  inf_job_set_spec (job, extended);
  if (run)
    inf_run_extend (run, inf_job_get_time_left_us (job));
  inf_job_scale_quote (job, old_us);
}

/* Returns: (nullable): why the user cannot retry the job now */
const char *
inf_job_check_retry (const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);

  if (run && inf_run_get_silent_host (run))
    return NULL;
  if (job->stage <= INF_JOB_STAGE_ACTIVE && inf_cause_is (job->cause, INF_CAUSE_ABOVE_MAX_COST))
    return NULL;
  if (!inf_job_is_finished (job))
    return "it is still active; cancel it first";
  if (job->save_error)
    return NULL;
  if (job->outcome == INF_JOB_OUTCOME_DONE)
    return "it has succeeded; submit it again to repeat it";
  if (job->has_old_result)
    return "it was submitted before Infinity was upgraded; submit it again";
  return inf_job_needs_stdin (job) ? "its standard input was not stored; run it again" : NULL;
}

/* Returns whether the job's snapshot must be kept, for an attempt or for saving the result. */
gboolean
inf_job_needs_inputs (const InfJob *job)
{
  return !inf_job_is_finished (job) || !inf_job_check_retry (job);
}

/* Likewise for the files that were downloaded from its hosts, and are not in its result yet. */
gboolean
inf_job_needs_outputs (const InfJob *job)
{
  return !inf_job_is_finished (job) || job->save_error;
}

/* The 'infinity run' that started the job has exited. */
static void
detach (InfJob *job)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (job->spec);

  spec->is_attached = FALSE;
  inf_job_set_spec (job, spec);
}

/* The retry of an active job does not read its files again. */
static void
forget_changes (InfJob *job)
{
  g_autoptr (InfJobFindings) findings = inf_job_findings_copy (job->findings);

  findings->is_refreshed = FALSE;
  findings->n_changed = 0;
  findings->n_failed_outputs = 0;
  inf_set_strv (&findings->failed_outputs, g_new0 (char *, 1));
  inf_job_set_findings (job, findings);
}

static void
reopen (Transition *transition)
{
  InfJob *job = transition->job;

  if (job->spec->is_attached)
    detach (job);
  if (inf_cause_is (job->cause, INF_CAUSE_TIME_LIMIT))
    job->kept_us = 0;
  if (!job->awaits_release || job->is_salvaged)
    job->attempt++;
  job->is_salvaged = FALSE;
  job->ended_unix_us = 0;
  memset (job->state_times, 0, sizeof job->state_times);
  inf_record_clear (&inf_job_delivery_type, &job->delivery);
  inf_record_init (&inf_job_delivery_type, &job->delivery);
  begin_waiting (transition);
}

/* Handles the user's request, which does not depend on the job's retries and restores them. A run
 * that waits for a silent host must get the event too. */
static void
retry (Transition *transition)
{
  InfJob *job = transition->job;

  if (job->save_error || inf_job_check_retry (job))
    return;
  inf_retry_policy_restore (job);
  if (inf_job_is_finished (job))
    {
      reopen (transition);
      return;
    }
  forget_changes (job);
  if (job->stage == INF_JOB_STAGE_WAITING)
    begin_waiting (transition);
}

static void
dispatch (Transition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  /* Even a finished job can be blocked, while its final state is not on disk yet. The runs of an
   * ACTIVE job show for themselves what blocks them. */
  if (event->type == INF_JOB_EVENT_BLOCKED && job->stage != INF_JOB_STAGE_ACTIVE)
    inf_job_set_blocked (job, event->reason);
  else if (event->type == INF_JOB_EVENT_RETRY_REQUESTED)
    retry (transition);
  else if (event->type == INF_JOB_EVENT_ADOPTED)
    adopt_run (transition, event->run);
  else if (event->type == INF_JOB_EVENT_EXTENDED)
    extend (job, event->limit_us);
  else if (job->stage <= INF_JOB_STAGE_WAITING)
    before_start (transition, event);
  else if (job->stage == INF_JOB_STAGE_ACTIVE)
    in_active (transition, event);
  else if (job->stage == INF_JOB_STAGE_SAVING)
    in_saving (transition, event);
  else if (event->type == INF_JOB_EVENT_SAVE_REQUESTED && job->save_error)
    save (transition);
}

/**
 * inf_job_handle:
 * @now_us: the monotonic time
 * @unix_us: the wall-clock time, for timestamps
 *
 * Advances the state machine. The caller must store the job and then perform the actions in order.
 * The caller reports each result with the events listed in #InfJobActionType. An event that does
 * not apply to the current state is ignored.
 *
 * Returns: (transfer full) (element-type InfJobAction): the actions, possibly none
 */
GPtrArray *
inf_job_handle (InfJob *job, gint64 now_us, gint64 unix_us, const InfJobEvent *event)
{
  Transition transition = {
    .job = job,
    .state = inf_job_get_state (job),
    .now_us = now_us,
    .unix_us = unix_us,
    .actions = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free),
  };

  dispatch (&transition, event);
  return transition.actions;
}
