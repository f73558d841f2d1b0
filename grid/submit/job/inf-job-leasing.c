#include "grid/submit/job/inf-job-private.h"

#include <string.h>

/* The part of the state machine that plans a job and acquires its leases, either all or none.
 * See the diagram in inf-job.c. */

#define LEASE_TIMEOUT_US (20 * G_USEC_PER_SEC)
#define MAX_REFUSED_ROUNDS 3

/* Lets a job that gets no hosts wait in the queue, or fails it. */
void
inf_job_transition_lack_hosts (InfJobTransition *transition, InfError code, const InfCause *cause)
{
  InfJob *job = transition->job;
  gboolean can_wait = inf_job_is_requeued (job)
                      || (code == INF_ERROR_BUSY ? !job->spec->no_wait : job->spec->wait_for_hosts);
  InfCause adapted;

  /* The remedy names the job, but equal jobs share a plan. */
  if (inf_cause_is (cause, INF_CAUSE_ABOVE_MAX_COST))
    {
      adapted = *cause;
      adapted.other = job->name;
      cause = &adapted;
    }
  /* The planner knows only that a host has failed, and would suggest a smaller job. */
  if (code == INF_ERROR_NO_HOSTS && cause && inf_cause_is (job->problem, INF_CAUSE_HOST_REFUSED)
      && job->problem_code == INF_ERROR_UNREACHABLE && job->excluded->len > 0)
    {
      adapted = *cause;
      adapted.remedy = INF_REMEDY_NETWORK;
      adapted.value = 0;
      cause = &adapted;
    }
  if (can_wait && job->state == INF_JOB_QUEUED)
    inf_job_set_wait_cause (job, code, cause);
  else if (can_wait)
    inf_job_transition_queue (transition, code, cause);
  else if (job->problem)
    inf_job_transition_end (
        transition, INF_JOB_OUTCOME_FAILED, job->problem_code,
        &(InfCause){ INF_CAUSE_NO_OTHER_HOSTS, .first = job->problem, .then = (InfCause *)cause });
  else
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, code, cause);
}

static void
add_planned_host (InfJob *job, const InfJobHost *planned)
{
  InfJobHost *host = inf_job_host_new (&planned->peer_id, planned->name, planned->slots,
                                       planned->price_ucredits);

  host->address = g_strdup (planned->address);
  host->cores = planned->cores;
  host->index = job->hosts->len + 2;
  host->attempt = job->attempt;
  host->round = job->round;
  host->lease = INF_JOB_LEASE_REQUESTED;
  g_ptr_array_add (job->hosts, host);
}

static void
planned (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  for (guint i = 0; event->plan.hosts && i < event->plan.hosts->len; i++)
    {
      const InfJobHost *host = event->plan.hosts->pdata[i];
      if (!inf_job_get_host (job, &host->peer_id))
        add_planned_host (job, host);
    }
  if (job->hosts->len == 0 || (job->spec->nodes > 0 && job->hosts->len != job->spec->nodes))
    {
      g_ptr_array_set_size (job->hosts, 0);
      inf_job_transition_lack_hosts (
          transition, INF_ERROR_NO_HOSTS,
          &(InfCause){ INF_CAUSE_PLANNING_FAILED, .detail = "wrong number of hosts" });
      return;
    }
  const InfCause excess
      = { INF_CAUSE_ABOVE_MAX_COST, .free_ucredits = inf_job_get_budget_ucredits (job),
          .needed_ucredits = inf_job_get_attempt_cost_ucredits (job) };
  if (excess.needed_ucredits > excess.free_ucredits)
    {
      g_ptr_array_set_size (job->hosts, 0);
      inf_job_transition_lack_hosts (transition, INF_ERROR_BUSY, &excess);
      return;
    }
  job->funded_us = event->plan.funded_us;
  job->top_up_us = job->funded_us < inf_job_get_time_left_us (job) ? job->funded_us : 0;
  inf_job_transition_enter (transition, INF_JOB_LEASING, LEASE_TIMEOUT_US);
  for (guint i = 0; i < job->hosts->len; i++)
    inf_job_transition_act_on (transition, INF_JOB_ACTION_LEASE, job->round, job->hosts->pdata[i]);
}

void
inf_job_transition_in_planning (InfJobTransition *transition, const InfJobEvent *event)
{
  switch (event->type)
    {
    case INF_JOB_EVENT_PLANNED:
      planned (transition, event);
      return;
    case INF_JOB_EVENT_NO_HOSTS:
      inf_job_transition_lack_hosts (transition, event->no_hosts.code, event->no_hosts.cause);
      return;
    case INF_JOB_EVENT_TICK:
      inf_job_transition_lack_hosts (
          transition, INF_ERROR_TIMED_OUT,
          &(InfCause){ INF_CAUSE_PLANNING_FAILED, .detail = "timed out" });
      return;
    default:
      return;
    }
}

/* Moves on once every host has replied to its lease request. If even one host refused, all
 * leases are released. */
static void
finish_leasing (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  gboolean all_held = TRUE, has_problem = FALSE;

  for (guint i = 0; i < job->hosts->len; i++)
    {
      const InfJobHost *host = job->hosts->pdata[i];
      all_held
          = all_held && host->lease == INF_JOB_LEASE_HELD && host->contact == INF_JOB_CONTACT_OK;
      has_problem = has_problem || inf_job_is_excluded (job, &host->peer_id);
    }
  if (all_held)
    {
      g_ptr_array_set_size (job->busy_hosts, 0);
      inf_job_transition_enter (transition, INF_JOB_STAGING, INF_JOB_STAGE_IDLE_TIMEOUT_US);
      inf_job_transition_act_on_held (transition, INF_JOB_ACTION_STAGE);
    }
  else if (!has_problem)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_REPLAN, INF_ERROR_BUSY,
                            &(InfCause){ INF_CAUSE_HOSTS_BUSY });
  else if (job->refusals++ < MAX_REFUSED_ROUNDS)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_REPLAN, job->problem_code, job->problem);
  else if (inf_job_waits_for_hosts (job))
    inf_job_transition_end (transition, INF_JOB_OUTCOME_QUEUE, job->problem_code, job->problem);
  else
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, job->problem_code, job->problem);
}

/* Returns whether @code proves that the host refused the lease. With other errors, the host may
 * have granted the lease and its reply may have been lost. */
static gboolean
is_clear_refusal (InfError code)
{
  return code != INF_ERROR_UNREACHABLE && code != INF_ERROR_TIMED_OUT && code != INF_ERROR_CANCELLED
         && code != INF_ERROR_FAILED;
}

static void
refused (InfJobTransition *transition, InfJobHost *host, InfError code, const char *text)
{
  InfJob *job = transition->job;
  const InfCause cause = { INF_CAUSE_HOST_REFUSED, .host = host->name, .detail = text };
  gboolean is_first = TRUE;

  if (is_clear_refusal (code))
    host->lease = INF_JOB_LEASE_NONE;
  else
    inf_job_host_note_loss (host, INF_JOB_LOSS_UNREACHABLE);
  host->in_state.has_replied = TRUE;
  if (code == INF_ERROR_BUSY)
    {
      g_ptr_array_add (job->busy_hosts, inf_peer_id_copy (&host->peer_id));
      return;
    }
  for (guint i = 0; i < job->hosts->len; i++)
    is_first
        = is_first && !inf_job_is_excluded (job, &((InfJobHost *)job->hosts->pdata[i])->peer_id);
  if (is_first || !job->problem)
    inf_job_set_problem (job, code, &cause);
  inf_job_exclude (job, &host->peer_id);
}

static void
leasing_deadline (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];
      if (!host->in_state.has_replied)
        refused (transition, host, INF_ERROR_TIMED_OUT, "timed out waiting for a lease");
    }
}

void
inf_job_transition_in_leasing (InfJobTransition *transition, InfJobHost *host,
                               const InfJobEvent *event)
{
  switch (event->type)
    {
    case INF_JOB_EVENT_PROGRAM_INCOMPATIBLE:
      g_ptr_array_set_size (transition->job->hosts, 0);
      inf_job_transition_end (
          transition, INF_JOB_OUTCOME_FAILED, event->failure.code,
          &(InfCause){ INF_CAUSE_INCOMPATIBLE_PROGRAM, .detail = event->failure.message });
      return;
    case INF_JOB_EVENT_LEASED:
      if (!host || host->in_state.has_replied || !event->lease.id)
        return;
      memcpy (host->lease_id, event->lease.id, sizeof host->lease_id);
      host->signed_lease
          = event->lease.signed_lease ? g_bytes_ref (event->lease.signed_lease) : NULL;
      host->lease = INF_JOB_LEASE_HELD;
      host->in_state.has_replied = TRUE;
      break;
    case INF_JOB_EVENT_LEASE_REFUSED:
      if (!host || host->in_state.has_replied)
        return;
      refused (transition, host, event->failure.code, event->failure.message);
      break;
    case INF_JOB_EVENT_HOST_LOST:
      {
        if (!host || host->contact != INF_JOB_CONTACT_OK)
          return;
        const InfCause loss = inf_job_describe_loss (transition->job, host, &event->loss);
        g_autoptr (InfCause) copy = inf_cause_copy (&loss);
        g_autofree char *text = inf_cause_explain (copy, INF_CAUSE_STYLE_MESSAGE);
        inf_job_host_note_loss (host, event->loss.kind);
        refused (transition, host, INF_ERROR_UNREACHABLE, text);
        break;
      }
    case INF_JOB_EVENT_TICK:
      leasing_deadline (transition);
      break;
    default:
      return;
    }
  if (!inf_job_are_hosts_ready (transition->job))
    return;
  inf_job_set_cause (transition->job, INF_ERROR_FAILED, NULL);
  finish_leasing (transition);
}
