#include "grid/submit/job/inf-job-private.h"

#include "common/inf-sanitize.h"

#include <string.h>

/* Helpers for the job state machine: entering states, emitting actions, starting a new choice of
 * hosts (a round), and handling late replies. */

#define PLAN_TIMEOUT_US (15 * G_USEC_PER_SEC)
#define MAX_QUEUED_US (7 * G_TIME_SPAN_DAY)
/* The most hosts that a job remembers although it never ran on them. A queued job may choose hosts
 * many times in a week. */
#define MAX_UNUSED_HOSTS 512
#define MAX_STEP_STATUS_BYTES 256
#define MAX_REASON_BYTES 2500

/* Records why the job is queued, has failed or was cancelled. A %NULL @cause clears the reason. */
void
inf_job_set_cause (InfJob *job, InfError code, const InfCause *cause)
{
  g_autoptr (InfCause) old = job->cause; /* @cause may refer to it */
  g_autofree char *text = NULL;

  job->cause = inf_cause_copy (cause);
  job->error_code = cause ? code : INF_ERROR_FAILED;
  text = inf_cause_explain (job->cause, INF_CAUSE_STYLE_MESSAGE);
  g_free (job->reason);
  job->reason = text ? inf_sanitize_line (text, -1, MAX_REASON_BYTES) : NULL;
}

/* Records the failure that makes the job choose new hosts. @cause may be %NULL. */
void
inf_job_set_problem (InfJob *job, InfError code, const InfCause *cause)
{
  inf_record_unref (job->problem);
  job->problem = inf_cause_copy (cause);
  job->problem_code = code;
}

/* A host that stopped the job can still send the output files, so it stays in contact. */
void
inf_job_host_note_loss (InfJobHost *host, InfJobLossKind kind)
{
  if (kind == INF_JOB_LOSS_DEAD)
    host->contact = INF_JOB_CONTACT_DEAD;
  else if (kind != INF_JOB_LOSS_STOPPED && host->contact == INF_JOB_CONTACT_OK)
    host->contact = INF_JOB_CONTACT_LOST;
}

/* Returns: a cause that borrows from the arguments */
InfCause
inf_job_describe_loss (const InfJob *job, const InfJobHost *host, const InfJobLoss *loss)
{
  InfCauseCode code = loss->kind == INF_JOB_LOSS_DEAD          ? INF_CAUSE_HOST_DIED
                      : loss->kind == INF_JOB_LOSS_UNREACHABLE ? INF_CAUSE_LINK_LOST
                      : loss->kind == INF_JOB_LOSS_FORGOTTEN   ? INF_CAUSE_HOST_FORGOT
                                                               : INF_CAUSE_HOST_STOPPED;

  return (InfCause){ code, .host = host->name, .phase = inf_job_state_to_text (job->state),
                     .detail = loss->detail };
}

static void
record_end_of_run (InfJob *job, gint64 unix_us)
{
  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];

      host->run_us = MAX (unix_us - job->steps[INF_JOB_RUNNING].began_unix_us, 0);
      /* The program may have ended long before this node learned of it. */
      if (host->served_us > 0)
        host->run_us = MIN (host->run_us, host->served_us);
    }
}

/* Enters @state and sets its deadline to @timeout_us from now. */
void
inf_job_transition_enter (InfJobTransition *transition, InfJobState state, gint64 timeout_us)
{
  InfJob *job = transition->job;

  if (job->state == INF_JOB_RUNNING)
    record_end_of_run (job, transition->unix_us);
  if (job->state < INF_JOB_N_STEPS)
    job->steps[job->state].ended_unix_us = transition->unix_us;
  job->state = state;
  if (state < INF_JOB_N_STEPS)
    job->steps[state] = (InfJobStep){ .began_unix_us = transition->unix_us };
  if (state >= INF_JOB_SAVING && job->ended_unix_us == 0)
    job->ended_unix_us = transition->unix_us;
  job->deadline_us = state < INF_JOB_SAVING ? transition->now_us + timeout_us : G_MAXINT64;
  g_free (job->in_state.status);
  job->in_state = (InfJobStateData){ INF_JOB_PHASE_MAIN };
  for (guint i = 0; i < job->hosts->len; i++)
    inf_job_host_reset_state (job->hosts->pdata[i]);
}

/* Records transfer progress and restarts the timeout of the job's current state. */
void
inf_job_transition_note_progress (InfJobTransition *transition, const InfJobEvent *event,
                                  gint64 timeout_us)
{
  InfJob *job = transition->job;

  job->deadline_us = transition->now_us + timeout_us;
  g_free (job->in_state.status);
  job->in_state.transferred = event->transfer.fraction;
  job->in_state.status = inf_sanitize_line (event->transfer.text, -1, MAX_STEP_STATUS_BYTES);
  job->in_state.is_blocked = event->transfer.is_blocked;
  job->in_state.silent_host = NULL;
}

/* Returns whether every host has replied to the request sent in the job's current state. */
gboolean
inf_job_are_hosts_ready (const InfJob *job)
{
  for (guint i = 0; i < job->hosts->len; i++)
    if (!((InfJobHost *)job->hosts->pdata[i])->in_state.has_replied)
      return FALSE;
  return TRUE;
}

/* Adds an action that concerns no particular host to the actions that inf_job_handle() returns. */
void
inf_job_transition_act (InfJobTransition *transition, InfJobActionType type)
{
  g_ptr_array_add (transition->actions, inf_job_action_new (type, transition->job->round));
}

/* Adds an action for @host to the actions that inf_job_handle() returns. If the previous action
 * has the same @type and @round, @host is added to that action instead. */
void
inf_job_transition_act_on (InfJobTransition *transition, InfJobActionType type, guint round,
                           InfJobHost *host)
{
  InfJobAction *action = NULL;

  if (transition->actions->len > 0)
    action = transition->actions->pdata[transition->actions->len - 1];
  if (!action || action->type != type || action->round != round || action->hosts->len == 0)
    {
      action = inf_job_action_new (type, round);
      g_ptr_array_add (transition->actions, action);
    }
  g_ptr_array_add (action->hosts, inf_record_ref (host));
}

/* Emits an action for every host that holds a lease and is not lost. */
void
inf_job_transition_act_on_held (InfJobTransition *transition, InfJobActionType type)
{
  InfJob *job = transition->job;

  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];
      if (host->lease == INF_JOB_LEASE_HELD && host->contact == INF_JOB_CONTACT_OK)
        inf_job_transition_act_on (transition, type, job->round, host);
    }
}

static void
prune_past_hosts (InfJob *job)
{
  guint n_unused = 0;

  for (guint i = job->past_hosts->len; i-- > 0;)
    {
      const InfJobHost *host = job->past_hosts->pdata[i];
      if (host->spent_ucredits == 0 && host->promised_ucredits == 0 && host->run_us == 0
          && ++n_unused > MAX_UNUSED_HOSTS)
        g_ptr_array_remove_index (job->past_hosts, i);
    }
}

static void
archive_hosts (InfJob *job)
{
  if (inf_job_is_array (job))
    return;
  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];

      /* Only a held lease is needed, and these would fill the record after many attempts. */
      g_clear_pointer (&host->signed_lease, g_bytes_unref);
      g_ptr_array_add (job->past_hosts, inf_record_ref (host));
    }
  g_ptr_array_set_size (job->hosts, 0);
  prune_past_hosts (job);
}

/* Starts choosing a new set of hosts. This increments the job's round counter, so that replies
 * about the previous hosts are recognized as stale. */
void
inf_job_transition_begin_round (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  archive_hosts (job);
  job->round++;
  inf_record_clear (&inf_job_run_type, &job->run);
  inf_record_init (&inf_job_run_type, &job->run);
  inf_job_set_cause (job, INF_ERROR_FAILED, NULL);
  if (job->is_held)
    {
      inf_job_transition_enter (transition, INF_JOB_QUEUED, 0);
      job->deadline_us = G_MAXINT64;
      return;
    }
  inf_job_transition_enter (transition, INF_JOB_PLANNING, PLAN_TIMEOUT_US);
  inf_job_transition_act (transition, INF_JOB_ACTION_PLAN);
}

/* Returns whether @cause names a host that is skipped because of the job's problem. */
static gboolean
hides_problem (const InfJob *job, const InfCause *cause)
{
  for (guint i = 0; job->problem && cause && cause->unusable && i < cause->unusable->len; i++)
    {
      InfCauseCode code = ((InfUnusableHost *)cause->unusable->pdata[i])->cause->code;

      if (code == INF_CAUSE_FAILED_BEFORE)
        return TRUE;
    }
  return FALSE;
}

/* Records why the job is queued, including why a host refused it while that host is skipped. */
void
inf_job_set_wait_cause (InfJob *job, InfError code, const InfCause *cause)
{
  const InfCause both
      = { INF_CAUSE_NO_OTHER_HOSTS, .first = job->problem, .then = (InfCause *)cause };

  inf_job_set_cause (job, code, hides_problem (job, cause) ? &both : cause);
}

/* Queues the job until hosts are available. Busy hosts become eligible again, and so do excluded
 * ones if the job waits for the grid to change. */
void
inf_job_transition_queue (InfJobTransition *transition, InfError code, const InfCause *cause)
{
  InfJob *job = transition->job;

  archive_hosts (job);
  g_ptr_array_set_size (job->busy_hosts, 0);
  if (inf_job_waits_for_hosts (job))
    g_ptr_array_set_size (job->excluded, 0);
  job->refusals = 0;
  job->run.outcome = INF_JOB_OUTCOME_NONE;
  inf_job_set_wait_cause (job, code, cause);
  if (job->queue_deadline_us == 0)
    job->queue_deadline_us = transition->now_us + MAX_QUEUED_US;
  inf_job_transition_enter (transition, INF_JOB_QUEUED,
                            MAX (job->queue_deadline_us - transition->now_us, 0));
}

static InfJobHost *
find_past_host (GPtrArray *hosts, const InfJobEvent *event)
{
  for (guint i = 0; i < hosts->len; i++)
    {
      InfJobHost *host = hosts->pdata[i];
      if (host->round == event->round && inf_peer_id_equal (&host->peer_id, event->host))
        return host;
    }
  return NULL;
}

static void
release_late_lease (InfJobTransition *transition, InfJobHost *found, const InfJobEvent *event)
{
  g_autoptr (InfJobHost) host
      = found ? inf_record_ref (found) : inf_job_host_new (event->host, "", 0, 0);

  if (event->lease.id)
    memcpy (host->lease_id, event->lease.id, sizeof host->lease_id);
  host->lease = INF_JOB_LEASE_CLOSING;
  inf_job_transition_act_on (transition, INF_JOB_ACTION_RELEASE, event->round, host);
}

/* Handles a reply from a host that the job no longer uses. A lease that was granted too late is
 * released, and the confirmation of that release is recorded. All other late replies are
 * ignored. */
void
inf_job_transition_late_reply (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJobHost *host;

  if (!event->host)
    return;
  host = find_past_host (transition->job->hosts, event);
  if (!host)
    host = find_past_host (transition->job->past_hosts, event);
  if (event->type == INF_JOB_EVENT_LEASED)
    release_late_lease (transition, host, event);
  if (!host || host->lease != INF_JOB_LEASE_CLOSING)
    return;
  if (event->type == INF_JOB_EVENT_SETTLED || event->type == INF_JOB_EVENT_SETTLE_FAILED)
    host->lease = INF_JOB_LEASE_CLOSED;
  if (event->type == INF_JOB_EVENT_SETTLE_FAILED)
    inf_job_transition_act_on (transition, INF_JOB_ACTION_ABANDON, event->round, host);
}
