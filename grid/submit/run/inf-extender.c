#include "grid/submit/run/inf-extender.h"

#include "common/inf-sanitize.h"
#include "grid/lease/inf-price.h"
#include "grid/submit/plan/inf-plan-maker.h"
#include "libinfinity/spec/inf-time-limit.h"

#include <string.h>

/* An extension applies on all hosts or on none:
 *
 *   wait for the leases ──▶ ask each host ──all signed──▶ reserve credits ──▶ raise the limit
 *                                │ one refused                 │ failed
 *                                └──────▶ restore the leases ◀─┘
 *
 * A longer lease costs nothing until the job's limit is raised. A crash in between is therefore
 * harmless, and so is a lease that cannot be restored.
 *
 * A top-up only reserves credits and renews the vouchers, because the leases already last until
 * the time limit. */

#define POLL_MS 100
#define MAX_REFUSAL_BYTES 512

struct _InfJobExtender
{
  GObject parent;

  InfJobHosts *hosts;
  InfJobDriver *driver; /* owned by @hosts */
  InfJobProgram *program;
  gboolean is_extending;
  guint warned_run_number; /* the run and the limit of the last warning */
  guint64 warned_limit_us;
};

G_DEFINE_FINAL_TYPE (InfJobExtender, inf_job_extender, G_TYPE_OBJECT)

typedef struct
{
  InfJobExtender *extender;
  guint64 limit_us;
  guint run_number;
  GPtrArray *clients; /* of InfLeaseClient; NULL until the hosts are asked */
  guint n_pending;
  GCancellable *cancellable; /* withdraws the requests */
  guint timer;
  GError *error; /* the first failure */
} Extension;

static void
extension_free (gpointer data)
{
  Extension *extension = data;

  g_clear_pointer (&extension->clients, g_ptr_array_unref);
  g_object_unref (extension->cancellable);
  g_free (extension);
}

static void
complete (GTask *task)
{
  Extension *extension = g_task_get_task_data (task);

  g_clear_handle_id (&extension->timer, g_source_remove);
  extension->extender->is_extending = FALSE;
  if (extension->error)
    g_task_return_error (task, g_steal_pointer (&extension->error));
  else
    g_task_return_boolean (task, TRUE);
  g_object_unref (task);
}

static gboolean
check_wanted (GTask *task, GError **error)
{
  const Extension *extension = g_task_get_task_data (task);
  InfJobDriver *driver = extension->extender->driver;

  if (g_cancellable_is_cancelled (g_task_get_cancellable (task)))
    return inf_error_set (error, INF_ERROR_CANCELLED, "the request was withdrawn");
  if (driver->is_suspended)
    return inf_error_set (error, INF_ERROR_REFUSED, "this node is shutting down");
  if (!inf_job_can_extend (driver->job))
    return inf_error_set (error, INF_ERROR_INVALID, "the job is already ending");
  if (extension->clients
      && (driver->run->number != extension->run_number || !inf_run_uses_leases (driver->run)))
    return inf_error_set (error, INF_ERROR_FAILED, "the job is moving to other hosts; try again");
  return TRUE;
}

static const InfLeaseTerms *
get_terms (InfLeaseClient *client)
{
  return inf_lease_get_terms (inf_lease_client_get_lease (client));
}

/* Returns: how long the current attempt may run with the new limit */
static gint64
get_duration_us (const Extension *extension)
{
  return (gint64)extension->limit_us - extension->extender->driver->job->kept_us;
}

/* A job that depends on top-ups needs no credits for an extension. */
static gint64
get_extended_funding_us (const Extension *extension)
{
  const InfRun *run = extension->extender->driver->run;

  if (run->funded_us < run->limit_us)
    return run->funded_us;
  return get_duration_us (extension);
}

/* Returns: (transfer full) (element-type InfLedgerEscrow): the credits that the paid leases need */
static GArray *
list_escrows (GPtrArray *clients, gint64 funded_us)
{
  GArray *escrows = g_array_new (FALSE, FALSE, sizeof (InfLedgerEscrow));

  for (guint i = 0; i < clients->len; i++)
    {
      InfLeaseClient *client = clients->pdata[i];
      InfLedgerEscrow escrow = {
        .amount_ucredits
        = inf_price_cost (get_terms (client)->price_ucredits, inf_price_served_ms (funded_us)),
        .lease = inf_lease_get_bytes (inf_lease_client_get_lease (client)),
      };

      memcpy (escrow.lease_id, get_terms (client)->lease_id, sizeof escrow.lease_id);
      if (escrow.amount_ucredits > 0)
        g_array_append_val (escrows, escrow);
    }
  return escrows;
}

static void
raise_limit (const Extension *extension)
{
  InfJobDriver *driver = extension->extender->driver;

  inf_job_driver_handle (
      driver, &(InfJobEvent){ .type = INF_JOB_EVENT_EXTENDED, .limit_us = extension->limit_us });
  /* The queue is planned with the jobs' time limits. */
  inf_job_driver_notify_slots (driver);
}

static gboolean
reserve (InfJobExtender *self, GPtrArray *clients, gint64 funded_us, GError **error)
{
  g_autoptr (GArray) escrows = list_escrows (clients, funded_us);

  return inf_ledger_raise_escrows (self->driver->context->ledger,
                                   (InfLedgerEscrow *)(gpointer)escrows->data, escrows->len,
                                   g_get_real_time (), error);
}

static void
renew_vouchers (InfJobExtender *self, GPtrArray *clients)
{
  for (guint i = 0; i < clients->len; i++)
    inf_lease_client_extend_payment (clients->pdata[i], self->driver->run->funded_us);
}

static gboolean
commit (const Extension *extension, GError **error)
{
  if (!reserve (extension->extender, extension->clients, get_extended_funding_us (extension),
                error))
    return FALSE;
  raise_limit (extension);
  renew_vouchers (extension->extender, extension->clients);
  return TRUE;
}

static void
on_restored (GObject *source, GAsyncResult *result, gpointer task)
{
  Extension *extension = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_call_finish (INF_LEASE_CLIENT (source), result, &error))
    g_debug ("cannot restore the duration of a lease: %s", error->message);
  if (--extension->n_pending == 0)
    complete (task);
}

static void
ask_hosts (GTask *task, gint64 duration_us, GCancellable *cancellable, GAsyncReadyCallback callback)
{
  Extension *extension = g_task_get_task_data (task);

  extension->n_pending = extension->clients->len;
  for (guint i = 0; i < extension->clients->len; i++)
    inf_lease_client_set_duration_async (extension->clients->pdata[i], duration_us, cancellable,
                                         callback, task);
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer task)
{
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  Extension *extension = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_call_finish (client, result, &error) && !extension->error)
    {
      g_autofree char *reason = inf_sanitize_line (error->message, -1, MAX_REFUSAL_BYTES);
      gboolean is_silent = g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT)
                           || g_error_matches (error, INF_ERROR, INF_ERROR_UNREACHABLE);

      inf_error_set (&extension->error, INF_ERROR_REFUSED, "%s %s: %s",
                     inf_lease_client_get_host_name (client),
                     is_silent ? "did not respond" : "refused", reason);
      g_cancellable_cancel (extension->cancellable);
    }
  if (--extension->n_pending > 0)
    return;
  g_clear_handle_id (&extension->timer, g_source_remove);
  if (!extension->error && check_wanted (task, &extension->error)
      && commit (extension, &extension->error))
    complete (task);
  else
    ask_hosts (task, extension->extender->driver->run->limit_us, NULL, on_restored);
}

/* Finds the job's leases and checks the balance, so that no host is asked in vain. */
static gboolean
prepare (Extension *extension, GError **error)
{
  InfJobExtender *self = extension->extender;
  const InfRun *run = self->driver->run;

  extension->run_number = run->number;
  extension->clients = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];
      InfLeaseClient *client = inf_job_hosts_need_client (self->hosts, host);

      if (!client || !inf_lease_client_get_lease (client))
        return inf_error_set (error, INF_ERROR_FAILED, "the lease with %s is lost", host->name);
      g_ptr_array_add (extension->clients, g_object_ref (client));
    }
  g_autoptr (GArray) escrows
      = list_escrows (extension->clients, get_extended_funding_us (extension));
  g_autoptr (GError) shortage = NULL;
  if (inf_ledger_can_raise_escrows (self->driver->context->ledger,
                                    (InfLedgerEscrow *)(gpointer)escrows->data, escrows->len,
                                    &shortage))
    return TRUE;
  g_autoptr (InfCause) forecast = inf_job_planner_forecast_credits (self->driver->context);
  g_autofree char *outlook = forecast && shortage->code == INF_ERROR_NO_CREDITS
                                 ? inf_cause_explain (forecast, INF_CAUSE_STYLE_DETAILED)
                                 : NULL;
  return inf_error_set (error, shortage->code, "%s%s%s", shortage->message, outlook ? "; " : "",
                        outlook ?: "");
}

/* Runs until the hosts have replied, and withdraws the requests if they are no longer wanted. */
static gboolean
advance (gpointer task)
{
  Extension *extension = g_task_get_task_data (task);
  InfJobDriver *driver = extension->extender->driver;
  InfJobState state = driver->run->state;

  if (extension->n_pending > 0)
    {
      if (!extension->error && !check_wanted (task, &extension->error))
        g_cancellable_cancel (extension->cancellable);
      return G_SOURCE_CONTINUE;
    }
  if (!check_wanted (task, &extension->error))
    complete (task);
  /* The leases are being requested with the old limit, or restored after a restart. */
  else if (state == INF_JOB_LEASING
           || (state > INF_JOB_LEASING && inf_job_driver_is_waiting (driver)))
    return G_SOURCE_CONTINUE;
  else if (!inf_run_uses_leases (driver->run))
    {
      raise_limit (extension);
      complete (task);
    }
  else if (prepare (extension, &extension->error))
    ask_hosts (task, get_duration_us (extension), extension->cancellable, on_reply);
  else
    complete (task);
  return G_SOURCE_CONTINUE; /* complete() removes the timer */
}

/**
 * inf_job_extender_extend_async:
 * @extra_us: the time to add to the limit; untrusted
 * @cancellable: (nullable)
 *
 * Raises the job's time limit. A job that has hosts needs a longer lease
 * from each, and credits for the whole new limit unless it depends on top-ups.
 */
void
inf_job_extender_extend_async (InfJobExtender *self, guint64 extra_us, GCancellable *cancellable,
                               GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, cancellable, callback, user_data);
  guint64 limit_us = self->driver->job->spec->time_limit_us;

  g_task_set_check_cancellable (task, FALSE);
  if (extra_us < G_USEC_PER_SEC)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID,
                             "the extra time must be at least 1 second");
  else if (extra_us > INF_JOB_SPEC_MAX_TIME_US - limit_us)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID,
                             "the time limit cannot exceed %d days",
                             (int)(INF_JOB_SPEC_MAX_TIME_US / G_TIME_SPAN_DAY));
  else if (self->is_extending)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_EXISTS,
                             "an earlier request is still waiting for the hosts");
  else
    {
      Extension *extension = g_new (Extension, 1);

      *extension = (Extension){ self, limit_us + extra_us, .cancellable = g_cancellable_new () };
      g_task_set_task_data (task, extension, extension_free);
      self->is_extending = TRUE;
      extension->timer = g_timeout_add (POLL_MS, advance, task);
      advance (g_object_ref (task));
    }
}

/**
 * inf_job_extender_extend_finish:
 * @error: #INF_ERROR_REFUSED, which names the host; #INF_ERROR_NO_CREDITS; #INF_ERROR_INVALID if
 *   the time is out of range or the job is ending; #INF_ERROR_EXISTS during another extension
 *
 * Returns: whether the limit was raised; otherwise it is unchanged
 */
gboolean
inf_job_extender_extend_finish (GAsyncResult *result, GError **error)
{
  InfJobExtender *self = g_task_get_source_object (G_TASK (result));

  if (g_task_propagate_boolean (G_TASK (result), error))
    return TRUE;
  g_prefix_error (error, "cannot extend job %s: ", self->driver->job->name);
  return FALSE;
}

static void
top_up (InfJobExtender *self)
{
  const InfRun *run = self->driver->run;
  gint64 funded_us
      = inf_run_find_top_up_us (run, inf_ledger_get_balance (self->driver->context->ledger));
  g_autoptr (GError) error = NULL;

  if (funded_us == 0)
    return;
  g_autoptr (GPtrArray) clients = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfLeaseClient *client = inf_job_hosts_get_client (self->hosts, run->hosts->pdata[i]);

      /* A voucher for a lost host would only lock up more credits. */
      if (!client || inf_lease_client_get_outage_us (client) > 0)
        return;
      g_ptr_array_add (clients, g_object_ref (client));
    }
  if (!reserve (self, clients, funded_us, &error))
    {
      g_debug ("cannot top up job %s yet: %s", run->job->name, error->message);
      return;
    }
  inf_job_driver_handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_TOPPED_UP,
                                                       .limit_us = (guint64)funded_us });
  renew_vouchers (self, clients);
}

/* A running job handles an event at least once a second, so this needs no timer. */
static void
on_handled (InfJobDriver *driver, const InfJobEvent *event, InfJobExtender *self)
{
  const InfRun *run = driver->run;

  if (event->type == INF_JOB_EVENT_SPENT)
    top_up (self);
  if ((self->warned_run_number == run->number
       && self->warned_limit_us == run->job->spec->time_limit_us)
      || !inf_job_is_near_time_limit (run->job))
    return;
  self->warned_run_number = run->number;
  self->warned_limit_us = run->job->spec->time_limit_us;
  g_autofree char *warning = inf_time_limit_format_warning (
      run->job->name, run->job->spec->time_limit_us,
      run->job->kept_us + inf_run_get_running_us (run, g_get_real_time ()));
  inf_job_program_announce (self->program, warning);
}

static void
inf_job_extender_finalize (GObject *object)
{
  InfJobExtender *self = INF_JOB_EXTENDER (object);

  g_object_unref (self->program);
  g_object_unref (self->hosts);
  G_OBJECT_CLASS (inf_job_extender_parent_class)->finalize (object);
}

static void
inf_job_extender_class_init (InfJobExtenderClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_extender_finalize;
}

static void
inf_job_extender_init (InfJobExtender *self)
{
}

InfJobExtender *
inf_job_extender_new (InfJobHosts *hosts, InfJobProgram *program)
{
  InfJobExtender *self = g_object_new (INF_TYPE_JOB_EXTENDER, NULL);

  self->hosts = g_object_ref (hosts);
  self->driver = hosts->driver;
  self->program = g_object_ref (program);
  g_signal_connect_object (self->driver, "handled", G_CALLBACK (on_handled), self, 0);
  return self;
}
