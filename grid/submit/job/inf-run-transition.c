#include "grid/submit/job/inf-run-private.h"

#include "common/inf-sanitize.h"

#include <string.h>

/* Helpers for a run's state machine: entering states, emitting actions and handling late replies.
 */

#define MAX_STATUS_BYTES 256

void
inf_run_set_cause (InfRun *run, InfError code, const InfCause *cause)
{
  g_autoptr (InfCause) old = run->cause; /* @cause may refer to it */

  run->cause = inf_cause_copy (cause);
  run->error_code = code;
}

void
inf_run_set_refusal (InfRun *run, InfError code, const InfCause *cause)
{
  inf_record_unref (run->refusal);
  run->refusal = inf_cause_copy (cause);
  run->refusal_code = code;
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

static InfCauseCode
get_loss_code (InfJobLossKind kind)
{
  switch (kind)
    {
    case INF_JOB_LOSS_DEAD:
      return INF_CAUSE_HOST_DIED;
    case INF_JOB_LOSS_UNREACHABLE:
      return INF_CAUSE_LINK_LOST;
    case INF_JOB_LOSS_FORGOTTEN:
      return INF_CAUSE_HOST_FORGOT;
    default:
      return INF_CAUSE_HOST_STOPPED;
    }
}

/* Returns: a cause that borrows from @run */
InfCause
inf_run_describe_time_limit (const InfRun *run)
{
  return (InfCause){ INF_CAUSE_TIME_LIMIT, .limit_us = run->job->spec->time_limit_us,
                     .other = run->job->name };
}

/* Returns: a cause that borrows from the arguments */
InfCause
inf_run_describe_loss (const InfRun *run, const InfJobHost *host, const InfJobLoss *loss)
{
  if (loss->is_over_limit && inf_cause_is (loss->cause, INF_CAUSE_OVER_MEMORY_LIMIT))
    return (InfCause){ INF_CAUSE_OUT_OF_MEMORY, .host = host->name,
                       .memory_bytes = loss->cause->memory_bytes, .other = run->job->name };
  return (InfCause){ get_loss_code (loss->kind), .host = host->name,
                     .phase = inf_job_state_to_text (run->state), .detail = loss->detail,
                     .because = loss->cause };
}

static void
record_end_of_run (InfRun *run, gint64 unix_us)
{
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];

      host->run_us = MAX (unix_us - run->state_times[INF_JOB_RUNNING].began_unix_us, 0);
      /* The program may have ended long before this node learned of it. */
      if (host->served_us > 0)
        host->run_us = MIN (host->run_us, host->served_us);
      else
        host->run_us = MAX (host->run_us - run->suspension.total_us, 0);
    }
}

/* Enters @state and sets its deadline to @timeout_us from now. */
void
inf_run_transition_enter (InfRunTransition *transition, InfJobState state, gint64 timeout_us)
{
  InfRun *run = transition->run;

  g_assert (state >= INF_JOB_LEASING && state <= INF_RUN_ENDED);
  if (run->state == INF_JOB_RUNNING)
    record_end_of_run (run, transition->unix_us);
  inf_state_times_advance (run->state_times, run->state, state, transition->unix_us);
  run->state = state;
  run->deadline_us = state < INF_RUN_ENDED ? transition->now_us + timeout_us : G_MAXINT64;

  g_free (run->in_state.status);
  run->in_state = (InfJobStateData){ INF_JOB_PHASE_MAIN };
  for (guint i = 0; i < run->hosts->len; i++)
    inf_job_host_reset_state (run->hosts->pdata[i]);
}

/* Records transfer progress and restarts the timeout of the run's current state. */
void
inf_run_transition_note_progress (InfRunTransition *transition, const InfJobEvent *event,
                                  gint64 timeout_us)
{
  InfRun *run = transition->run;

  run->deadline_us = transition->now_us + timeout_us;
  g_free (run->in_state.status);
  run->in_state.transferred = event->transfer.fraction;
  run->in_state.status = inf_sanitize_line (event->transfer.text, -1, MAX_STATUS_BYTES);
  run->in_state.is_blocked = event->transfer.is_blocked;
  if (!event->transfer.is_blocked)
    run->in_state.n_advances++;
  run->in_state.silent_host = NULL;
}

/* Returns whether every host has replied to the request sent in the run's current state. */
gboolean
inf_run_are_hosts_ready (const InfRun *run)
{
  for (guint i = 0; i < run->hosts->len; i++)
    if (!((InfJobHost *)run->hosts->pdata[i])->in_state.has_replied)
      return FALSE;
  return TRUE;
}

/* Adds an action that concerns no particular host to the actions that inf_run_handle() returns. */
void
inf_run_transition_act (InfRunTransition *transition, InfJobActionType type)
{
  g_ptr_array_add (transition->actions, inf_job_action_new (type));
}

/* Adds an action for @host to the actions that inf_run_handle() returns. If the previous action
 * has the same @type, @host is added to that action instead. */
void
inf_run_transition_act_on (InfRunTransition *transition, InfJobActionType type, InfJobHost *host)
{
  InfJobAction *action = NULL;

  if (transition->actions->len > 0)
    action = transition->actions->pdata[transition->actions->len - 1];
  gboolean can_join = action && action->type == type && action->hosts->len > 0;
  if (!can_join)
    {
      action = inf_job_action_new (type);
      g_ptr_array_add (transition->actions, action);
    }
  g_ptr_array_add (action->hosts, inf_record_ref (host));
}

/* Emits an action for every host that holds a lease and is not lost. */
void
inf_run_transition_act_on_held (InfRunTransition *transition, InfJobActionType type)
{
  InfRun *run = transition->run;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (host->lease == INF_JOB_LEASE_HELD && host->contact == INF_JOB_CONTACT_OK)
        inf_run_transition_act_on (transition, type, host);
    }
}

/* Handles a reply from a host that the run no longer uses. A lease that was granted too late is
 * released, and the confirmation of that release is recorded. All other late replies are
 * ignored. */
void
inf_run_transition_late_reply (InfRunTransition *transition, const InfJobEvent *event)
{
  InfJobHost *host = event->host ? inf_run_get_host (transition->run, event->host) : NULL;

  if (host && event->type == INF_JOB_EVENT_LEASED)
    {
      if (event->lease.id)
        memcpy (host->lease_id, event->lease.id, sizeof host->lease_id);
      host->lease = INF_JOB_LEASE_CLOSING;
      inf_run_transition_act_on (transition, INF_JOB_ACTION_RELEASE, host);
    }
  if (!host || host->lease != INF_JOB_LEASE_CLOSING)
    return;
  if (event->type == INF_JOB_EVENT_SETTLED || event->type == INF_JOB_EVENT_SETTLE_FAILED)
    host->lease = INF_JOB_LEASE_CLOSED;
  if (event->type == INF_JOB_EVENT_SETTLE_FAILED)
    inf_run_transition_act_on (transition, INF_JOB_ACTION_ABANDON, host);
}
