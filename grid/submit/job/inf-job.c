#include "grid/submit/job/inf-job-private.h"

#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-time-limit.h"

/* The state machine of a job. It does no I/O: it takes events and the current time, and returns
 * actions and the next deadline.
 *
 *  ──▶ QUEUED ◀──▶ PLANNING ──planned──▶ a run ──▶ SAVING ──▶ DONE, FAILED, CANCELLED
 *                     ▲                    │
 *                     └─ refused or retry ─┘
 *
 *  - While it has a run (inf-run.c), the job passes events to it and shows its state.
 *  - The deadline of QUEUED is a week from when the attempt was first queued, this node started, or
 *    the grid was last only busy. A job that is held for other jobs has none. SAVING waits only for
 *    the local disk.
 *  - DONE means that the result is on disk. If it cannot be written, the job fails but retains the
 *    downloaded output files, so that saving can be retried.
 *  - The user can send a job from FAILED or CANCELLED back to PLANNING.
 *  - Each plan starts a run. A reply carries the run number of its action, which identifies stale
 *    replies. A refused lease starts a new run; a lost host also starts a new attempt. */

#define PLAN_TIMEOUT_US (15 * G_USEC_PER_SEC)
#define MAX_QUEUED_US (7 * G_TIME_SPAN_DAY)
#define MAX_REASON_BYTES 2500
#define MAX_SAVE_ERROR_BYTES 500
#define MIN_TIME_LEFT_US G_TIME_SPAN_SECOND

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
  InfJob *job = inf_job_alloc (id, name, spec);

  job->submitted_unix_us = unix_us;
  job->max_cost_ucredits = spec->max_cost_ucredits;
  job->state_times[INF_JOB_QUEUED].began_unix_us = unix_us;
  job->is_held = spec->after[0] != NULL;
  return job;
}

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
  return job->state >= INF_JOB_DONE;
}

/* Returns how far in advance the job's vouchers pay. Its waits for hosts follow from this. */
gint64
inf_job_get_advance_us (const InfJob *job)
{
  return job->spec->is_attached ? INF_LEASE_ADVANCE_US : INF_LEASE_MAX_ADVANCE_US;
}

/* Returns whether the vouchers outlast a lost link, so that an absent host may still deliver. */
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

void
inf_job_set_save_error (InfJob *job, const char *text)
{
  char *copy = text ? inf_sanitize_line (text, -1, MAX_SAVE_ERROR_BYTES) : NULL;

  inf_set_string (&job->save_error, copy);
}

/**
 * inf_job_list_last_hosts:
 *
 * Returns: (transfer container) (element-type InfJobHost): the current hosts, or those of the
 *   previous attempt if the current attempt has none
 */
GPtrArray *
inf_job_list_last_hosts (const InfJob *job)
{
  GPtrArray *hosts = g_ptr_array_new ();

  if (job->run.hosts->len > 0)
    {
      g_ptr_array_extend (hosts, job->run.hosts, NULL, NULL);
      return hosts;
    }
  /* The past hosts are in the order of their runs, and only the last run counts. */
  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      InfJobHost *host = job->past_hosts->pdata[i];
      const InfJobHost *first = hosts->len > 0 ? hosts->pdata[0] : NULL;

      if (host->attempt == job->attempt)
        break;
      if (first && first->run_number != host->run_number)
        g_ptr_array_set_size (hosts, 0);
      g_ptr_array_add (hosts, host);
    }
  return hosts;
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

void
inf_job_set_uses_mpi (InfJob *job, gboolean uses_mpi)
{
  job->uses_mpi = uses_mpi;
}

/**
 * inf_job_shift_times:
 * @jump_us: how far the system's wall clock has jumped; negative if backward
 *
 * Shifts all timestamps of the job by @jump_us, so that the durations computed from them stay
 * correct.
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
  inf_state_times_shift (job->run.state_times, jump_us);
}

/* Records why the job is queued, has failed or was cancelled. A %NULL @cause clears the reason. */
void
inf_job_set_cause (InfJob *job, InfError code, const InfCause *cause)
{
  g_autoptr (InfCause) old = job->cause; /* @cause may refer to it */

  job->cause = inf_cause_copy (cause);
  job->error_code = cause ? code : INF_ERROR_FAILED;
  g_autofree char *text = inf_cause_explain (job->cause, INF_CAUSE_STYLE_MESSAGE);
  inf_set_string (&job->reason, text ? inf_sanitize_line (text, -1, MAX_REASON_BYTES) : NULL);
}

/* Enters @state and sets its deadline to @timeout_us from now. */
void
inf_job_transition_enter (InfJobTransition *transition, InfJobState state, gint64 timeout_us)
{
  InfJob *job = transition->job;

  g_assert (state < INF_JOB_N_STATES);
  g_assert (timeout_us >= 0);
  inf_state_times_advance (job->state_times, job->state, state, transition->unix_us);
  job->state = state;
  if (state >= INF_JOB_SAVING && job->ended_unix_us == 0)
    job->ended_unix_us = transition->unix_us;
  job->deadline_us = state < INF_JOB_SAVING ? transition->now_us + timeout_us : G_MAXINT64;
  inf_run_reset_state (&job->run);
}

/* Starts choosing a new set of hosts. This increments the job's run counter, so that replies
 * about the previous hosts are recognized as stale. */
void
inf_job_transition_begin_run (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  if (inf_job_is_array (job))
    {
      /* An array keeps its hosts. */
      inf_job_take_running_time (job);
      inf_run_end_sum (&job->run, 0);
    }
  else
    inf_job_take_cost (job, &job->run);
  inf_run_begin_next (&job->run);
  job->outcome = INF_JOB_OUTCOME_NONE;
  inf_job_set_cause (job, INF_ERROR_FAILED, NULL);
  if (job->is_held)
    {
      inf_job_transition_enter (transition, INF_JOB_QUEUED, 0);
      job->deadline_us = G_MAXINT64;
      return;
    }
  inf_job_transition_enter (transition, INF_JOB_PLANNING, PLAN_TIMEOUT_US);
  inf_run_transition_act (transition, INF_JOB_ACTION_PLAN);
}

/* Returns whether @cause names a host that is skipped because of the job's problem. */
static gboolean
hides_problem (const InfJob *job, const InfCause *cause)
{
  if (!job->retries.problem || !cause || !cause->unusable)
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
      = { INF_CAUSE_NO_OTHER_HOSTS, .first = job->retries.problem, .then = (InfCause *)cause };

  inf_job_set_cause (job, code, hides_problem (job, cause) ? &both : cause);
}

/* Queues the job until hosts are available. */
static void
enqueue (InfJobTransition *transition, InfError code, const InfCause *cause)
{
  InfJob *job = transition->job;

  if (!inf_job_is_array (job))
    inf_job_take_cost (job, &job->run);
  inf_retry_policy_note_queued (job);
  job->outcome = INF_JOB_OUTCOME_NONE;
  set_wait_cause (job, code, cause);
  if (job->queue_deadline_us == 0)
    job->queue_deadline_us = transition->now_us + MAX_QUEUED_US;
  inf_job_transition_enter (transition, INF_JOB_QUEUED,
                            MAX (job->queue_deadline_us - transition->now_us, 0));
}

/* Starts saving the result. The program has ended and all hosts are paid. */
void
inf_job_transition_save (InfJobTransition *transition)
{
  inf_job_transition_enter (transition, INF_JOB_SAVING, 0);
  inf_run_transition_act (transition, INF_JOB_ACTION_SAVE);
}

static void
finish_job (InfJobTransition *transition)
{
  InfJobState state = inf_job_get_end_state (transition->job);

  if (state == INF_JOB_DONE && transition->job->save_error)
    state = INF_JOB_FAILED;
  inf_job_transition_enter (transition, state, 0);
  inf_run_transition_act (transition, INF_JOB_ACTION_FINISHED);
}

/* Ends a job that has no active run. */
void
inf_job_transition_end (InfJobTransition *transition, InfJobOutcome outcome, InfError code,
                        const InfCause *cause)
{
  InfJob *job = transition->job;

  job->outcome = outcome;
  job->queue_deadline_us = 0;
  inf_job_set_cause (job, code, cause);
  /* A job without hosts has no result to save, unless earlier attempts left checkpoint files. */
  if (job->run.hosts->len > 0 || (job->attempt > 1 && inf_job_spec_resumes (job->spec)))
    inf_job_transition_save (transition);
  else
    finish_job (transition);
}

static void
late_reply (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;
  gboolean is_current = event->run_number == job->run.number && job->run.hosts->len > 0;

  inf_run_transition_late_reply (transition, is_current ? job->run.hosts : job->past_hosts, event);
}

static void
save_failed (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  inf_job_set_save_error (job, event->failure.message ? event->failure.message
                                                      : "cannot save the result");
  if (job->outcome == INF_JOB_OUTCOME_DONE)
    inf_job_set_cause (job, event->failure.code,
                       &(InfCause){ INF_CAUSE_SAVING_FAILED, .detail = job->save_error });
  finish_job (transition);
}

static void
in_saving (InfJobTransition *transition, const InfJobEvent *event)
{
  g_assert (transition->job->state == INF_JOB_SAVING);
  switch (event->type)
    {
    case INF_JOB_EVENT_SAVED:
      inf_job_set_save_error (transition->job, NULL);
      if (transition->job->outcome == INF_JOB_OUTCOME_DONE)
        inf_job_set_cause (transition->job, INF_ERROR_FAILED, NULL);
      finish_job (transition);
      return;
    case INF_JOB_EVENT_SAVE_FAILED:
      save_failed (transition, event);
      return;
    default:
      late_reply (transition, event);
      return;
    }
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
  return inf_cause_is (job->retries.problem, INF_CAUSE_HOST_REFUSED)
         && job->retries.problem_code == INF_ERROR_UNREACHABLE && job->retries.excluded->len > 0;
}

/* Lets a job that gets no hosts wait in the queue, or fails it. */
static void
lack_hosts (InfJobTransition *transition, InfError code, const InfCause *cause)
{
  InfJob *job = transition->job;
  gboolean can_wait = may_wait (job, code);
  InfCause adapted;

  /* The remedy names the job, but equal jobs share a plan. */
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
  if (can_wait && job->state == INF_JOB_QUEUED)
    set_wait_cause (job, code, cause);
  else if (can_wait)
    enqueue (transition, code, cause);
  else if (job->retries.problem)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, job->retries.problem_code,
                            &(InfCause){ INF_CAUSE_NO_OTHER_HOSTS, .first = job->retries.problem,
                                         .then = (InfCause *)cause });
  else
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, code, cause);
}

static void
planned (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  inf_run_set_hosts (&job->run, event->plan.hosts);
  if (job->run.hosts->len == 0 || (job->spec->nodes > 0 && job->run.hosts->len != job->spec->nodes))
    {
      inf_run_set_hosts (&job->run, NULL);
      lack_hosts (transition, INF_ERROR_NO_HOSTS,
                  &(InfCause){ INF_CAUSE_PLANNING_FAILED, .detail = "wrong number of hosts" });
      return;
    }
  const InfCause excess
      = { INF_CAUSE_ABOVE_MAX_COST, .free_ucredits = inf_job_get_budget_ucredits (job),
          .needed_ucredits = inf_run_get_max_cost_ucredits (&job->run) };
  if (excess.needed_ucredits > excess.free_ucredits)
    {
      inf_run_set_hosts (&job->run, NULL);
      lack_hosts (transition, INF_ERROR_BUSY, &excess);
      return;
    }
  job->state_times[INF_JOB_PLANNING].ended_unix_us = transition->unix_us;
  inf_run_transition_start (transition, event->plan.funded_us);
}

static void
in_planning (InfJobTransition *transition, const InfJobEvent *event)
{
  switch (event->type)
    {
    case INF_JOB_EVENT_PLANNED:
      planned (transition, event);
      return;
    case INF_JOB_EVENT_NO_HOSTS:
      lack_hosts (transition, event->no_hosts.code, event->no_hosts.cause);
      return;
    case INF_JOB_EVENT_TICK:
      lack_hosts (transition, INF_ERROR_TIMED_OUT,
                  &(InfCause){ INF_CAUSE_PLANNING_FAILED, .detail = "timed out" });
      return;
    default:
      return;
    }
}

static void
update_hold (InfJobTransition *transition, const InfCause *cause)
{
  transition->job->is_held = cause != NULL;
  if (!cause)
    inf_job_transition_begin_run (transition);
  else if (cause->code == INF_CAUSE_AWAITING_JOB)
    inf_job_set_cause (transition->job, INF_ERROR_BUSY, cause);
  else
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_FAILED, cause);
}

static void
renew_deadline_if_busy (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  if (job->error_code != INF_ERROR_BUSY || job->is_held
      || inf_cause_is (job->cause, INF_CAUSE_ABOVE_MAX_COST))
    return;
  job->queue_deadline_us = transition->now_us + MAX_QUEUED_US;
  job->deadline_us = job->queue_deadline_us;
}

static void
in_queued (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  g_assert (job->state == INF_JOB_QUEUED);
  renew_deadline_if_busy (transition);
  switch (event->type)
    {
    case INF_JOB_EVENT_SUBMITTED:
      if (job->run.number == 0)
        inf_job_transition_begin_run (transition);
      return;
    case INF_JOB_EVENT_DEPENDENCY:
      if (job->is_held)
        update_hold (transition, event->no_hosts.cause);
      return;
    case INF_JOB_EVENT_HOSTS_FOUND:
      if (job->run.number > 0)
        inf_job_transition_begin_run (transition);
      return;
    case INF_JOB_EVENT_NO_HOSTS:
      lack_hosts (transition, event->no_hosts.code, event->no_hosts.cause);
      return;
    case INF_JOB_EVENT_TICK:
      if (transition->now_us >= job->deadline_us)
        inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_NO_HOSTS,
                                &(InfCause){ INF_CAUSE_QUEUE_TIMEOUT, .first = job->cause });
      return;
    default:
      return;
    }
}

static gboolean
leads_to_another_run (InfJobOutcome outcome)
{
  return outcome == INF_JOB_OUTCOME_RETRY || outcome == INF_JOB_OUTCOME_REPLAN
         || outcome == INF_JOB_OUTCOME_QUEUE;
}

/* Returns whether the program is running and has not been told to stop, or will run again. */
gboolean
inf_job_can_extend (const InfJob *job)
{
  if (inf_job_spec_is_array (job->spec))
    return FALSE;
  if (job->state < INF_JOB_RUNNING)
    return TRUE;
  if (job->state == INF_JOB_RUNNING)
    return job->outcome == INF_JOB_OUTCOME_NONE;
  return job->state < INF_JOB_SAVING && leads_to_another_run (job->outcome);
}

/* Returns whether the user should be warned of the time limit, and can still raise it. */
gboolean
inf_job_is_near_time_limit (const InfJob *job)
{
  if (job->state != INF_JOB_RUNNING || !inf_job_can_extend (job) || job->run.hosts->len == 0)
    return FALSE;
  /* The program may have ended while this node was away, so the host's count of the time applies.
   */
  const InfJobHost *first_host = job->run.hosts->pdata[0];
  return inf_time_limit_is_near (job->spec->time_limit_us, job->kept_us + first_host->served_us);
}

static void
extend (InfJobTransition *transition, guint64 limit_us)
{
  InfJob *job = transition->job;
  guint64 old_us = job->spec->time_limit_us;

  if (limit_us <= old_us || !inf_job_can_extend (job))
    return;
  g_autoptr (InfJobSpec) extended = inf_job_spec_copy (job->spec);
  extended->time_limit_us = limit_us;
  inf_job_set_spec (job, extended);
  inf_run_extend (&job->run, inf_job_get_time_left_us (job));
  inf_job_scale_quote (job, old_us);
}

/* Handles an event while the job has no active run. */
static void
between_runs (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJobState state = transition->job->state;

  g_assert (!inf_run_is_active (&transition->job->run));
  g_assert (!inf_job_is_finished (transition->job));
  if (state == INF_JOB_SAVING && event->type == INF_JOB_EVENT_RESTARTED)
    inf_job_transition_save (transition);
  else if (state == INF_JOB_SAVING)
    in_saving (transition, event);
  else if (event->type == INF_JOB_EVENT_RESTARTED)
    inf_job_transition_begin_run (transition);
  else if (event->type == INF_JOB_EVENT_CANCEL_REQUESTED)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED,
                            &(InfCause){ INF_CAUSE_CANCELLED, .detail = event->reason });
  else if (state == INF_JOB_QUEUED)
    in_queued (transition, event);
  else
    in_planning (transition, event);
}

/* Asks again for the release of the leases that earlier runs were still closing. */
static void
release_past_leases (InfJobTransition *transition)
{
  GPtrArray *hosts = transition->job->past_hosts;

  for (guint i = 0; i < hosts->len; i++)
    {
      InfJobHost *host = hosts->pdata[i];

      if (host->lease == INF_JOB_LEASE_CLOSING)
        inf_run_transition_act_on (transition, INF_JOB_ACTION_RELEASE, host->run_number, host);
    }
}

static void
dispatch (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;
  gboolean is_stale = inf_job_is_finished (job)
                      || !inf_run_transition_is_due (transition, job->deadline_us, event)
                      || (job->state == INF_JOB_QUEUED && inf_job_event_is_reply (event));

  if (inf_job_is_array (job) && inf_job_transition_in_array (transition, event))
    return;
  if (event->type == INF_JOB_EVENT_RESTARTED && !is_stale)
    release_past_leases (transition);
  /* Even a finished job can be blocked, while its final state is not on disk yet. */
  if (event->type == INF_JOB_EVENT_BLOCKED)
    inf_run_set_blocked (&job->run, event->reason);
  else if (event->type == INF_JOB_EVENT_RETRY_REQUESTED)
    inf_job_transition_retry (transition);
  else if (event->type == INF_JOB_EVENT_SAVE_REQUESTED && inf_job_is_finished (job)
           && job->save_error)
    inf_job_transition_save (transition);
  else if (is_stale)
    late_reply (transition, event);
  else if (event->type == INF_JOB_EVENT_EXTENDED)
    extend (transition, event->limit_us);
  else if (inf_run_is_active (&job->run))
    inf_run_transition_dispatch (transition, event);
  else
    between_runs (transition, event);
}

/* Shows the state of the job's run, or continues after its end. */
static void
follow_run (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  const InfRun *run = &job->run;

  for (InfJobState state = INF_JOB_LEASING; state < INF_RUN_ENDED; state++)
    if (run->state_times[state].began_unix_us != 0)
      job->state_times[state] = run->state_times[state];
  if (inf_run_is_active (run))
    {
      job->state = run->state;
      job->deadline_us = run->deadline_us;
      job->outcome = run->outcome;
      inf_job_set_cause (job, run->error_code, run->cause);
      return;
    }
  InfJobOutcome outcome = inf_retry_policy_end_run (job);
  if (run->is_metered || outcome == INF_JOB_OUTCOME_RETRY)
    job->queue_deadline_us = 0;
  if (outcome == INF_JOB_OUTCOME_QUEUE)
    enqueue (transition, job->retries.problem_code, job->retries.problem);
  else if (leads_to_another_run (outcome))
    inf_job_transition_begin_run (transition);
  else
    inf_job_transition_end (transition, outcome, run->error_code, run->cause);
}

/**
 * inf_job_handle:
 * @now_us: the monotonic time
 * @unix_us: the wall-clock time, for timestamps
 *
 * Advances the state machine. The caller must store the job and then perform the actions in order.
 * The caller reports each result with the events listed in #InfJobActionType, and copies the
 * action's run number into them so that stale replies can be detected. An event that does not
 * apply to the current state is ignored.
 *
 * Returns: (transfer full) (element-type InfJobAction): the actions, possibly none
 */
GPtrArray *
inf_job_handle (InfJob *job, gint64 now_us, gint64 unix_us, const InfJobEvent *event)
{
  InfJobTransition transition = { job, &job->run, now_us, unix_us };
  gboolean had_run = inf_run_is_active (&job->run);

  transition.actions = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free);
  dispatch (&transition, event);
  if (had_run || inf_run_is_active (&job->run))
    follow_run (&transition);
  return transition.actions;
}
