#include "grid/submit/job/inf-run-private.h"

#include <string.h>

/* The part of the state machine that acquires a run's leases, either all or none.
 * See the diagram in inf-run.c. */

#define LEASE_TIMEOUT_US (20 * G_USEC_PER_SEC)

static void
add_planned_host (InfRun *run, const InfJobHost *planned)
{
  InfJobHost *host = inf_job_host_new (&planned->peer_id, planned->name, planned->slots,
                                       planned->price_ucredits);

  host->address = g_strdup (planned->address);
  host->cores = planned->cores;
  host->gpu_model = g_strdup (planned->gpu_model);
  host->index = run->hosts->len + 2;
  host->attempt = run->attempt;
  host->run_number = run->number;
  host->lease = INF_JOB_LEASE_REQUESTED;
  g_ptr_array_add (run->hosts, host);
}

/**
 * inf_run_set_plan:
 * @run: a new run
 * @hosts: (element-type InfJobHost): starting with that of rank 0; the run copies them
 * @funded_us: the running time that the credits cover
 */
void
inf_run_set_plan (InfRun *run, const GPtrArray *hosts, gint64 funded_us)
{
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];

      if (!inf_run_get_host (run, &host->peer_id))
        add_planned_host (run, host);
    }
  run->funded_us = funded_us;
  run->top_up_us = funded_us < run->limit_us ? funded_us : 0;
}

/* Makes a planned run active, so that it can be stored. Its first event requests the leases. */
void
inf_run_begin (InfRun *run, gint64 now_us, gint64 unix_us)
{
  InfRunTransition transition = { .run = run, .now_us = now_us, .unix_us = unix_us };

  inf_run_transition_enter (&transition, INF_JOB_LEASING, LEASE_TIMEOUT_US);
}

static void
request_leases (InfRunTransition *transition)
{
  const GPtrArray *hosts = transition->run->hosts;

  for (guint i = 0; i < hosts->len; i++)
    inf_run_transition_act_on (transition, INF_JOB_ACTION_LEASE, hosts->pdata[i]);
}

/* Moves on once every host has replied to its lease request. If even one host refused, all
 * leases are released. */
static void
finish_leasing (InfRunTransition *transition)
{
  InfRun *run = transition->run;
  gboolean all_held = TRUE;

  g_assert (inf_run_are_hosts_ready (run));
  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];

      if (host->lease != INF_JOB_LEASE_HELD || host->contact != INF_JOB_CONTACT_OK)
        all_held = FALSE;
    }
  if (all_held)
    {
      inf_run_transition_enter (transition, INF_JOB_STAGING, INF_JOB_STAGE_IDLE_TIMEOUT_US);
      inf_run_transition_act_on_held (transition, INF_JOB_ACTION_STAGE);
    }
  else if (!run->refusal)
    inf_run_transition_end (transition, INF_JOB_OUTCOME_REPLAN, INF_ERROR_BUSY,
                            &(InfCause){ INF_CAUSE_HOSTS_BUSY });
  else
    {
      run->is_refused = TRUE;
      inf_run_transition_end (transition, inf_retry_policy_judge_refusal (run), run->refusal_code,
                              run->refusal);
    }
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
refused (InfRunTransition *transition, InfJobHost *host, InfError code, const char *text)
{
  InfRun *run = transition->run;
  const InfCause cause
      = { INF_CAUSE_HOST_REFUSED, .host = host->name, .detail = text,
          .remedy = code == INF_ERROR_NO_CREDITS ? INF_REMEDY_CREDITS : INF_REMEDY_NONE };

  if (is_clear_refusal (code))
    host->lease = INF_JOB_LEASE_NONE;
  else
    inf_job_host_note_loss (host, INF_JOB_LOSS_UNREACHABLE);
  host->in_state.has_replied = TRUE;
  host->fault = code == INF_ERROR_BUSY ? INF_JOB_FAULT_BUSY : INF_JOB_FAULT_FAILED;
  if (code != INF_ERROR_BUSY && !run->refusal)
    inf_run_set_refusal (run, code, &cause);
}

static void
leasing_deadline (InfRunTransition *transition)
{
  InfRun *run = transition->run;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (!host->in_state.has_replied)
        refused (transition, host, INF_ERROR_TIMED_OUT, "timed out waiting for a lease");
    }
}

void
inf_run_transition_in_leasing (InfRunTransition *transition, InfJobHost *host,
                               const InfJobEvent *event)
{
  g_assert (transition->run->state == INF_JOB_LEASING);
  switch (event->type)
    {
    case INF_JOB_EVENT_SUBMITTED:
      request_leases (transition);
      return;
    case INF_JOB_EVENT_PROGRAM_INCOMPATIBLE:
      g_ptr_array_set_size (transition->run->hosts, 0);
      inf_run_transition_end (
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
        const InfCause loss = inf_run_describe_loss (transition->run, host, &event->loss);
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
  if (!inf_run_are_hosts_ready (transition->run))
    return;
  inf_run_set_cause (transition->run, INF_ERROR_FAILED, NULL);
  finish_leasing (transition);
}
