#include "grid/submit/job/inf-job-private.h"

#include "common/inf-sanitize.h"

#include <string.h>

/* The state machine of a job. It does no I/O: it takes events and the current time, and returns
 * actions and the next deadline.
 *
 *            ┌────────────────────── no hosts, the job waits ─────┐
 *            ▼                                                    │
 *  ──▶ QUEUED ───hosts found───▶ PLANNING ──planned──▶ LEASING ──all leased──▶ STAGING
 *                                 ▲    │                  │                      │
 *       new round: a lease was    │    │ no hosts         │ refused              │ all staged
 *       refused, or a retry       │    ▼                  ▼                      ▼
 *                              ┌──┴─ end ◀─────────── SETTLING ◀── failed ─── CHECKING
 *                              ▼                       ▲      ▲                  │
 *                           SAVING         all settled,│      │collected, or     │ all checked
 *                              │             or timeout│      │nothing to collect▼
 *                              ▼                       │  COLLECTING ◀──────── LAUNCHING
 *            DONE, FAILED, CANCELLED                   │      ▲  stop or exit    │ launched
 *                                                      │      │                  ▼
 *                                                      └──────┴── stop, exit ─ RUNNING
 *
 *  - Every state before SAVING has a deadline, after which missing replies count as failures.
 *    For QUEUED it is a week from when the attempt was first queued, or this node started. SAVING
 *    waits only for the local disk.
 *  - A job that is held for other jobs stays QUEUED, without a deadline.
 *  - DONE means that the result is on disk. If it cannot be written, the job fails but retains the
 *    downloaded output files, so that saving can be retried.
 *  - Every failure from LEASING on goes through SETTLING. Each lease that a host holds, or may hold
 *    because its reply is missing, is settled, released or abandoned before the job continues.
 *  - A program first receives SIGTERM if it is cancelled, this node shuts down, or a host other
 *    than the first is lost. The job stays RUNNING, and keeps paying, during the grace period.
 *  - The hosts end the program at its time limit, or when its credits are used up.
 *  - A prepaid job stays RUNNING across restarts of this node.
 *  - The user can send a job from FAILED or CANCELLED back to PLANNING.
 *  - COLLECTING starts by stopping the program, unless it has already exited.
 *  - SETTLING ends with a search if the program reported missing software, which can start a new
 *    attempt. It also does after a package upgrade, which only starts a new round.
 *  - A round is one plan. Each reply carries the round of its action, which identifies stale
 *    replies. A refused lease starts a new round; a lost host also starts a new attempt.
 *  - The caller must store the job after inf_job_handle() and before performing the actions. */

#define CHECK_TIMEOUT_US (30 * G_USEC_PER_SEC)
#define LAUNCH_TIMEOUT_US (60 * G_USEC_PER_SEC)
/* The exit status follows the output. This lets a host's full buffers drain at 16 kB/s. */
#define DRAIN_TIMEOUT_US (120 * G_USEC_PER_SEC)
/* How many times in a row a job may choose new hosts before launch without using up one of its
 * retries. */
#define MAX_FREE_ROUNDS 8
#define MAX_PROGRESS_BYTES 256

/* Less processor use counts as idle. One busy process is enough on any number of slots. */
#define IDLE_MILLI_PER_SLOT 50
#define MAX_IDLE_MILLI 500

/**
 * inf_job_new:
 * @name: unique on this node
 * @spec: a valid job description
 * @unix_us: the submission time
 *
 * Returns: (transfer full): a job whose first event must be %INF_JOB_EVENT_SUBMITTED
 */
InfJob *
inf_job_new (const guint8 id[INF_JOB_ID_SIZE_BYTES], const char *name, InfJobSpec *spec,
             gint64 unix_us)
{
  InfJob *job = inf_job_alloc (id, name, spec);

  job->submitted_unix_us = unix_us;
  job->max_cost_ucredits = spec->max_cost_ucredits;
  job->steps[INF_JOB_QUEUED].began_unix_us = unix_us;
  return job;
}

/**
 * inf_job_new_batch:
 * @positions: (element-type guint32): of its tasks in @array
 * @limit_us: the time limit of all of them together
 *
 * Returns: (transfer full): the next batch of @array, as from inf_job_new()
 */
InfJob *
inf_job_new_batch (const guint8 id[INF_JOB_ID_SIZE_BYTES], InfJob *array, const GArray *positions,
                   gint64 limit_us, gint64 unix_us)
{
  g_autoptr (InfJobSpec) spec = inf_record_copy (&inf_job_spec_stored_type, array->spec);
  g_autofree char *name = g_strdup_printf ("%s.batch%u", array->name, ++array->n_batches);

  spec->time_limit_us = (guint64)limit_us;
  spec->retries = 0;
  inf_set_strv (&spec->after, g_new0 (char *, 1));

  InfJob *job = inf_job_new (id, name, spec, unix_us);
  job->batch = (InfJobBatch){
    .array_id = g_strdup (array->id_text),
    .array_name = g_strdup (array->name),
    .number = array->n_batches,
    .positions = g_bytes_new (positions->data, positions->len * sizeof (guint32)),
    .task_limit_us = array->spec->time_limit_us,
    .n_allowed = positions->len,
  };
  job->n_software_retries = array->n_software_retries;
  job->attempt = job->n_software_retries + 1;
  inf_set_strv (&job->added, g_strdupv (array->added));
  return job;
}

static void
begin_step (InfJobTransition *transition, InfJobState state, gint64 timeout_us,
            InfJobActionType type)
{
  inf_job_transition_enter (transition, state, timeout_us);
  inf_job_transition_act_on_held (transition, type);
}

/* The first host enforces the time limit. This is for a host that does not report the end. */
static gint64
get_run_timeout_us (const InfJob *job)
{
  return inf_job_get_time_left_us (job)
         + CLAMP (inf_job_get_step_us (job), DRAIN_TIMEOUT_US, INF_JOB_RESULT_TIMEOUT_US);
}

static void
step_done (InfJobTransition *transition)
{
  switch (transition->job->state)
    {
    case INF_JOB_STAGING:
      begin_step (transition, INF_JOB_CHECKING, CHECK_TIMEOUT_US, INF_JOB_ACTION_CHECK);
      return;
    case INF_JOB_CHECKING:
      begin_step (transition, INF_JOB_LAUNCHING, LAUNCH_TIMEOUT_US, INF_JOB_ACTION_LAUNCH);
      return;
    default:
      transition->job->run.is_metered = TRUE;
      inf_job_fund (transition->job, transition->job->funded_us);
      begin_step (transition, INF_JOB_RUNNING, get_run_timeout_us (transition->job),
                  INF_JOB_ACTION_START_METER);
      return;
    }
}

static void
host_ready (InfJobTransition *transition, InfJobHost *host)
{
  if (!host)
    return;
  host->in_state.has_replied = TRUE;
  if (transition->job->state == INF_JOB_STAGING)
    transition->job->deadline_us = transition->now_us + INF_JOB_STAGE_IDLE_TIMEOUT_US;
  if (inf_job_are_hosts_ready (transition->job))
    step_done (transition);
}

static void
step_failed (InfJobTransition *transition, InfJobHost *host, InfJobEventType type, InfError code,
             const char *message)
{
  static const InfCauseCode codes[INF_JOB_N_STEPS] = {
    [INF_JOB_STAGING] = INF_CAUSE_STAGING_FAILED,
    [INF_JOB_CHECKING] = INF_CAUSE_CHECKING_FAILED,
    [INF_JOB_LAUNCHING] = INF_CAUSE_LAUNCHING_FAILED,
  };
  const InfCause cause
      = { codes[transition->job->state], .host = host ? host->name : NULL, .detail = message };

  /* Two hosts cannot reach each other. Nothing has run yet and neither host is at fault, so this
   * does not count as an attempt. */
  if (type == INF_JOB_EVENT_HOSTS_PARTITIONED && transition->job->refusals++ < MAX_FREE_ROUNDS)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_REPLAN, code, &cause);
  /* Nor does a host that has no space for the job's software. */
  else if (type == INF_JOB_EVENT_STAGE_FAILED && host && code == INF_ERROR_REFUSED
           && transition->job->refusals++ < MAX_FREE_ROUNDS)
    {
      inf_job_exclude (transition->job, &host->peer_id);
      inf_job_set_problem (transition->job, code, &cause);
      inf_job_transition_end (transition, INF_JOB_OUTCOME_REPLAN, code, &cause);
    }
  /* Nor does a package upgrade on this node. */
  else if (type == INF_JOB_EVENT_STAGE_FAILED && !host && code == INF_ERROR_EXPIRED)
    {
      transition->job->run.has_outdated_packages = TRUE;
      inf_job_transition_end (transition, INF_JOB_OUTCOME_REPLAN, code, &cause);
    }
  else if (host)
    inf_job_transition_fail (transition, host, code, &cause);
  else
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, code, &cause);
}

static InfJobHost *
first_unready (const InfJob *job)
{
  for (guint i = 0; i < job->hosts->len; i++)
    if (!((InfJobHost *)job->hosts->pdata[i])->in_state.has_replied)
      return job->hosts->pdata[i];
  return NULL;
}

static void
step_deadline (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  InfJobHost *host = first_unready (job);
  InfCauseCode code
      = job->state == INF_JOB_STAGING ? INF_CAUSE_STAGING_TIMEOUT : INF_CAUSE_CHECKING_TIMEOUT;

  /* The program may have finished long ago on a host that this node cannot reach. */
  if (inf_job_is_detached (job) && inf_job_is_blocked (job))
    job->deadline_us = transition->now_us + INF_JOB_RESULT_TIMEOUT_US;
  else if (job->state == INF_JOB_RUNNING)
    inf_job_transition_terminate (
        transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_TIMED_OUT,
        &(InfCause){ INF_CAUSE_TIME_LIMIT, .limit_us = job->spec->time_limit_us });
  else if (job->state == INF_JOB_LAUNCHING)
    inf_job_transition_fail (transition, NULL, INF_ERROR_TIMED_OUT,
                             &(InfCause){ INF_CAUSE_LAUNCHING_TIMEOUT });
  else
    inf_job_transition_fail (transition, host, INF_ERROR_TIMED_OUT,
                             &(InfCause){ code, .host = host ? host->name : NULL });
}

static void
host_lost (InfJobTransition *transition, InfJobHost *host, const InfJobLoss *loss)
{
  if (!host || host->contact != INF_JOB_CONTACT_OK)
    return;
  const InfCause cause = inf_job_describe_loss (transition->job, host, loss);
  inf_job_host_note_loss (host, loss->kind);
  if (loss->is_over_limit)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_JOB_FAILED, &cause);
  else if (loss->has_survivors && transition->job->state == INF_JOB_RUNNING)
    {
      inf_job_transition_act_on (transition, INF_JOB_ACTION_STOP_METER, transition->job->round,
                                 host);
      inf_job_transition_terminate (transition, inf_job_note_failure (transition->job, host),
                                    INF_ERROR_JOB_FAILED, &cause);
    }
  else
    inf_job_transition_fail (transition, host, INF_ERROR_JOB_FAILED, &cause);
}

/* Returns whether an event of @type replies to the action that @state is waiting for. */
static gboolean
is_reply_for_state (InfJobState state, InfJobEventType type)
{
  switch (state)
    {
    case INF_JOB_STAGING:
      return type == INF_JOB_EVENT_STAGED || type == INF_JOB_EVENT_STAGE_FAILED;
    case INF_JOB_CHECKING:
      return type == INF_JOB_EVENT_CHECKED || type == INF_JOB_EVENT_CHECK_FAILED
             || type == INF_JOB_EVENT_HOSTS_PARTITIONED;
    case INF_JOB_LAUNCHING:
      return type == INF_JOB_EVENT_LAUNCHED || type == INF_JOB_EVENT_LAUNCH_FAILED
             || type == INF_JOB_EVENT_PROGRAM_EXITED;
    default:
      return type == INF_JOB_EVENT_PROGRAM_EXITED;
    }
}

static void
handle_reply (InfJobTransition *transition, InfJobHost *host, const InfJobEvent *event)
{
  switch (event->type)
    {
    case INF_JOB_EVENT_STAGED:
    case INF_JOB_EVENT_CHECKED:
      host_ready (transition, host);
      return;
    case INF_JOB_EVENT_LAUNCHED:
      step_done (transition);
      return;
    case INF_JOB_EVENT_PROGRAM_EXITED:
      inf_job_transition_exited (transition, event);
      return;
    case INF_JOB_EVENT_HOSTS_PARTITIONED:
      step_failed (transition, host, event->type, INF_ERROR_UNREACHABLE, event->partition.message);
      return;
    default:
      if (host && event->failure.code == INF_ERROR_DECLINED)
        host_lost (transition, host, &(InfJobLoss){ INF_JOB_LOSS_STOPPED, event->failure.message });
      else
        step_failed (transition, host, event->type, event->failure.code, event->failure.message);
      return;
    }
}

/* Handles an event in STAGING, CHECKING, LAUNCHING or RUNNING, where any failure ends the
 * attempt. */
static void
in_step (InfJobTransition *transition, InfJobHost *host, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  if (job->state == INF_JOB_RUNNING && job->run.outcome != INF_JOB_OUTCOME_NONE)
    {
      inf_job_transition_in_grace (transition, host, event);
      return;
    }
  switch (event->type)
    {
    case INF_JOB_EVENT_HOST_LOST:
      host_lost (transition, host, &event->loss);
      return;
    case INF_JOB_EVENT_TRANSFER_PROGRESS:
      if (job->state == INF_JOB_STAGING)
        inf_job_transition_note_progress (transition, event, INF_JOB_STAGE_IDLE_TIMEOUT_US);
      return;
    case INF_JOB_EVENT_TICK:
      step_deadline (transition);
      return;
    default:
      if (is_reply_for_state (job->state, event->type))
        handle_reply (transition, host, event);
      return;
    }
}

static void
update_hold (InfJobTransition *transition, const InfCause *cause)
{
  transition->job->is_held = cause != NULL;
  if (!cause)
    inf_job_transition_begin_round (transition);
  else if (cause->code == INF_CAUSE_AWAITING_JOB)
    inf_job_set_cause (transition->job, INF_ERROR_BUSY, cause);
  else
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_FAILED, cause);
}

static void
in_queued (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  switch (event->type)
    {
    case INF_JOB_EVENT_SUBMITTED:
      if (job->round == 0)
        inf_job_transition_begin_round (transition);
      return;
    case INF_JOB_EVENT_DEPENDENCY:
      if (job->is_held)
        update_hold (transition, event->no_hosts.cause);
      return;
    case INF_JOB_EVENT_HOSTS_FOUND:
      if (job->round > 0)
        inf_job_transition_begin_round (transition);
      return;
    case INF_JOB_EVENT_NO_HOSTS:
      inf_job_transition_lack_hosts (transition, event->no_hosts.code, event->no_hosts.cause);
      return;
    case INF_JOB_EVENT_TICK:
      inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_NO_HOSTS,
                              &(InfCause){ INF_CAUSE_QUEUE_TIMEOUT, .first = job->cause });
      return;
    default:
      return;
    }
}

/* Resumes a job after a node restart. Only a prepaid program may still be running, and earlier
 * requests may or may not have taken effect. */
static void
restarted (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  const InfCause cause = { INF_CAUSE_RESTARTED, .phase = inf_job_state_to_text (job->state) };

  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      InfJobHost *host = job->past_hosts->pdata[i];
      if (host->lease == INF_JOB_LEASE_CLOSING)
        inf_job_transition_act_on (transition, INF_JOB_ACTION_RELEASE, host->round, host);
    }
  switch (job->state)
    {
    case INF_JOB_QUEUED:
    case INF_JOB_PLANNING:
      inf_job_transition_begin_round (transition);
      return;
    case INF_JOB_LEASING:
    case INF_JOB_STAGING:
    case INF_JOB_CHECKING:
      inf_job_transition_end (transition, INF_JOB_OUTCOME_REPLAN, INF_ERROR_FAILED, &cause);
      return;
    case INF_JOB_LAUNCHING:
    case INF_JOB_RUNNING:
      if (job->run.outcome != INF_JOB_OUTCOME_NONE)
        {
          inf_job_transition_stop_program (transition); /* SIGTERM was already sent */
          return;
        }
      if (inf_job_is_detached (job))
        {
          job->deadline_us = transition->now_us + get_run_timeout_us (job);
          inf_job_transition_act (transition, INF_JOB_ACTION_ATTACH);
          inf_job_transition_act_on_held (transition, INF_JOB_ACTION_START_METER);
          return;
        }
      inf_job_transition_fail (transition, NULL, INF_ERROR_JOB_FAILED, &cause);
      return;
    case INF_JOB_COLLECTING:
      if (job->in_state.phase == INF_JOB_PHASE_STOPPING)
        inf_job_transition_stop_program (transition);
      else
        inf_job_transition_collect (transition);
      return;
    case INF_JOB_SAVING:
      inf_job_transition_save (transition);
      return;
    default:
      inf_job_transition_settle (transition);
      return;
    }
}

/* Prepares a job for a node shutdown. A job that has not launched is planned again after the
 * restart, and a running program is terminated. Collecting, settling and saving resume later. */
static void
node_stopping (InfJobTransition *transition, const char *text)
{
  const InfCause cause = { INF_CAUSE_NODE_STOPPED, .detail = text };

  switch (transition->job->state)
    {
    case INF_JOB_LEASING:
    case INF_JOB_STAGING:
    case INF_JOB_CHECKING:
      inf_job_transition_end (transition, INF_JOB_OUTCOME_REPLAN, INF_ERROR_FAILED, &cause);
      return;
    case INF_JOB_LAUNCHING:
    case INF_JOB_RUNNING:
      inf_job_transition_interrupt (transition, &cause);
      return;
    default:
      return;
    }
}

static void
out_of_credits (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;
  /* Another job reserved the credits first. Choose hosts again, based on the remaining balance. */
  gboolean can_replan = job->state == INF_JOB_LEASING
                        && (job->spec->wait_for_hosts || job->refusals++ < MAX_FREE_ROUNDS);

  if (job->state == INF_JOB_RUNNING && job->run.outcome != INF_JOB_OUTCOME_NONE)
    inf_job_transition_stop_program (transition);
  else if (job->state >= INF_JOB_PLANNING && job->state <= INF_JOB_RUNNING)
    inf_job_transition_end (
        transition, can_replan ? INF_JOB_OUTCOME_REPLAN : INF_JOB_OUTCOME_FAILED,
        INF_ERROR_NO_CREDITS, &(InfCause){ INF_CAUSE_OUT_OF_CREDITS, .detail = event->reason });
}

/* @funded_us: untrusted; it lacks the top-ups that did not reach the host in time */
static void
paid_time_over (InfJob *job, guint64 funded_us)
{
  gboolean lacks_credits
      = job->top_up_us > 0
        && MIN (funded_us, (guint64)job->funded_us) < (guint64)inf_job_get_time_left_us (job);

  if (job->state != INF_JOB_RUNNING || job->run.outcome != INF_JOB_OUTCOME_NONE)
    return;
  job->run.outcome = lacks_credits && inf_job_pauses_for_credits (job) ? INF_JOB_OUTCOME_RETRY
                                                                       : INF_JOB_OUTCOME_FAILED;
  if (lacks_credits)
    inf_job_set_cause (job, INF_ERROR_NO_CREDITS,
                       &(InfCause){ INF_CAUSE_OUT_OF_CREDITS,
                                    .detail = "the credits reserved for the job are used up" });
  else
    inf_job_set_cause (job, INF_ERROR_TIMED_OUT,
                       &(InfCause){ INF_CAUSE_TIME_LIMIT, .limit_us = job->spec->time_limit_us });
}

static void
node_failed (InfJobTransition *transition, const char *text)
{
  /* Choosing hosts again is safe: the program has not run yet, and no new leases are requested
   * until the job can be saved to disk. */
  gboolean can_retry = inf_job_waits_for_hosts (transition->job)
                       && transition->job->state < INF_JOB_LAUNCHING
                       && transition->job->refusals++ < MAX_FREE_ROUNDS;

  if (transition->job->state == INF_JOB_RUNNING
      && transition->job->run.outcome != INF_JOB_OUTCOME_NONE)
    inf_job_transition_stop_program (transition);
  else if (transition->job->state >= INF_JOB_PLANNING && transition->job->state <= INF_JOB_RUNNING)
    inf_job_transition_end (transition, can_retry ? INF_JOB_OUTCOME_REPLAN : INF_JOB_OUTCOME_FAILED,
                            INF_ERROR_FAILED, &(InfCause){ INF_CAUSE_NODE_FAILED, .detail = text });
}

static void
record_answer (InfJob *job, const char *text)
{
  g_autofree char *line = inf_sanitize_line (text, -1, MAX_PROGRESS_BYTES);
  const char *space = strchr (line, ' ');

  g_free (job->run.answer);
  g_free (job->run.answer_label);
  job->run.answer = space ? g_strndup (line, (gsize)(space - line)) : g_strdup (line);
  job->run.answer_label = space ? g_strchug (g_strdup (space)) : NULL;
}

static void
record_status (InfJob *job, const InfJobEvent *event, gint64 now_us)
{
  InfJobHost *host = event->host ? inf_job_get_host (job, event->host) : NULL;

  if (event->type == INF_JOB_EVENT_SPENT && host && job->run.is_metered)
    {
      host->spent_ucredits = MAX (host->spent_ucredits, event->spent.ucredits);
      host->served_us = MAX (host->served_us, event->spent.served_us);
    }
  if (event->type == INF_JOB_EVENT_HOST_SILENT && host)
    {
      g_autoptr (InfCause) cause = inf_job_describe_silence (job, host);

      inf_set_string (&job->in_state.status, inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE));
      job->in_state.is_blocked = TRUE;
      job->in_state.silent_host = host;
    }
  if (event->type == INF_JOB_EVENT_USAGE && host && job->state == INF_JOB_RUNNING)
    {
      if (host->in_state.cpu_milli < 0 || event->usage.cpu_milli < 0
          || event->usage.cpu_milli >= MIN (host->slots * IDLE_MILLI_PER_SLOT, MAX_IDLE_MILLI))
        host->in_state.busy_us = now_us;
      host->in_state.is_idle = now_us - host->in_state.busy_us >= G_TIME_SPAN_MINUTE;
      host->in_state.cpu_milli = event->usage.cpu_milli;
      host->in_state.memory_used_bytes = event->usage.memory_bytes;
      host->in_state.network_bytes_s = event->usage.network_bytes_s;
    }
  if (event->type != INF_JOB_EVENT_REPORTED)
    return;
  if (event->report.answer)
    record_answer (job, event->report.answer);
  if (event->report.summary)
    inf_set_string (&job->run.summary,
                    inf_sanitize_line (event->report.summary, -1, MAX_PROGRESS_BYTES));
  if (!event->report.step)
    return;
  if ((job->state == INF_JOB_LAUNCHING || job->state == INF_JOB_RUNNING)
      && event->report.fraction >= 0 && event->report.fraction <= 1)
    job->run.progress = event->report.fraction;
  inf_set_string (&job->run.progress_text,
                  inf_sanitize_line (event->report.step, -1, MAX_PROGRESS_BYTES));
}

/* Returns whether @event should be handled now. A tick counts only once the deadline has passed.
 * A reply counts only if it belongs to the job's latest choice of hosts (the current round). */
static gboolean
is_due (const InfJob *job, gint64 now_us, const InfJobEvent *event)
{
  if (event->type == INF_JOB_EVENT_TICK)
    return now_us >= job->deadline_us;
  if (job->state == INF_JOB_QUEUED && inf_job_event_is_reply (event))
    return FALSE;
  return event->round == job->round || (event->round == 0 && !inf_job_event_is_reply (event));
}

static void
handle_in_state (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;
  InfJobHost *host = event->host ? inf_job_get_host (job, event->host) : NULL;

  switch (job->state)
    {
    case INF_JOB_QUEUED:
      in_queued (transition, event);
      return;
    case INF_JOB_PLANNING:
      inf_job_transition_in_planning (transition, event);
      return;
    case INF_JOB_LEASING:
      inf_job_transition_in_leasing (transition, host, event);
      return;
    case INF_JOB_COLLECTING:
      inf_job_transition_in_collecting (transition, host, event);
      return;
    case INF_JOB_SETTLING:
      inf_job_transition_in_settling (transition, host, event);
      return;
    case INF_JOB_SAVING:
      inf_job_transition_in_saving (transition, event);
      return;
    default:
      in_step (transition, host, event);
      return;
    }
}

static void
dispatch (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  if (inf_job_is_array (job) && inf_job_transition_in_array (transition, event))
    return;
  /* Handle BLOCKED in every state, because even a finished job can be blocked while its final
   * state is not on disk yet. */
  if (event->type == INF_JOB_EVENT_BLOCKED)
    {
      g_free (job->in_state.status);
      job->in_state.status
          = event->reason ? inf_sanitize_line (event->reason, -1, MAX_PROGRESS_BYTES) : NULL;
      job->in_state.is_blocked = TRUE;
      job->in_state.silent_host = NULL;
      return;
    }
  if (event->type == INF_JOB_EVENT_RETRY_REQUESTED)
    {
      inf_job_transition_retry (transition);
      return;
    }
  if (event->type == INF_JOB_EVENT_SAVE_REQUESTED)
    {
      if (inf_job_is_finished (job) && job->save_error)
        inf_job_transition_save (transition);
      return;
    }
  if (inf_job_is_finished (job) || !is_due (job, transition->now_us, event))
    {
      if (inf_job_event_is_reply (event))
        inf_job_transition_late_reply (transition, event);
      return;
    }
  switch (event->type)
    {
    case INF_JOB_EVENT_CANCEL_REQUESTED:
      inf_job_transition_cancel (transition, event->reason);
      return;
    case INF_JOB_EVENT_EXTENDED:
      inf_job_transition_extend (transition, event->limit_us);
      return;
    case INF_JOB_EVENT_SILENCE_EXPIRED:
      inf_job_transition_give_up_host (transition, TRUE);
      return;
    case INF_JOB_EVENT_RESTARTED:
      restarted (transition);
      return;
    case INF_JOB_EVENT_NODE_STOPPING:
      node_stopping (transition, event->reason ? event->reason : "this node was stopped");
      return;
    case INF_JOB_EVENT_PAID_TIME_OVER:
      paid_time_over (job, event->limit_us);
      return;
    case INF_JOB_EVENT_TOPPED_UP:
      if (job->state == INF_JOB_RUNNING)
        inf_job_fund (job, (gint64)event->limit_us);
      return;
    case INF_JOB_EVENT_OUT_OF_CREDITS:
      out_of_credits (transition, event);
      return;
    case INF_JOB_EVENT_NODE_FAILED:
      node_failed (transition, event->reason);
      return;
    default:
      record_status (job, event, transition->now_us);
      handle_in_state (transition, event);
      return;
    }
}

/**
 * inf_job_handle:
 * @now_us: the monotonic time
 * @unix_us: the wall-clock time, for timestamps
 *
 * Advances the state machine. The caller must store the job and then perform the actions in order.
 * The caller reports each result with the events listed in #InfJobActionType, and copies the
 * action's round number into them so that stale replies can be detected. An event that does not
 * apply to the current state is ignored.
 *
 * Returns: (transfer full) (element-type InfJobAction): the actions, possibly none
 */
GPtrArray *
inf_job_handle (InfJob *job, gint64 now_us, gint64 unix_us, const InfJobEvent *event)
{
  InfJobTransition transition = { .job = job, .now_us = now_us, .unix_us = unix_us };

  transition.actions = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free);
  dispatch (&transition, event);
  return transition.actions;
}
