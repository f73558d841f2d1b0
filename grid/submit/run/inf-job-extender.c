#include "grid/submit/run/inf-job-extender.h"

#include "common/inf-sanitize.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "grid/submit/run/inf-funding.h"

/* An extension applies on all hosts or on none:
 *
 *   wait for the leases ──▶ ask each host ──all signed──▶ reserve credits ──▶ raise the limit
 *                                │ one refused                 │ failed
 *                                └──────▶ restore the leases ◀─┘
 *
 * A longer lease costs nothing until the job's limit is raised. A crash in between is therefore
 * harmless, and so is a lease that cannot be restored. */

#define POLL_MS 100
#define MAX_REFUSAL_BYTES 512

struct _InfJobExtender
{
  GObject parent;

  InfJobDriver *driver;
  InfLeaseClients *hosts; /* of the job's run, or NULL */
  gboolean is_extending;
};

G_DEFINE_FINAL_TYPE (InfJobExtender, inf_job_extender, G_TYPE_OBJECT)

typedef struct
{
  InfJobExtender *extender;
  guint64 limit_us;
  InfRun *run;        /* NULL until its hosts are asked */
  GPtrArray *clients; /* of InfLeaseClient; likewise */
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
  inf_record_unref (extension->run);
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
  if (extension->run && !inf_run_uses_leases (extension->run))
    return inf_error_set (error, INF_ERROR_FAILED, "the job is moving to other hosts; try again");
  return TRUE;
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
  const InfRun *run = extension->run;

  if (run->funded_us < run->limit_us)
    return run->funded_us;
  return get_duration_us (extension);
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
commit (const Extension *extension, GError **error)
{
  InfLedger *ledger = extension->extender->driver->context->ledger;

  /* The standby has paid for a foreign run. */
  if (!extension->run->is_foreign
      && !inf_funding_reserve (ledger, extension->clients, get_extended_funding_us (extension),
                               error))
    return FALSE;
  raise_limit (extension);
  inf_funding_renew_vouchers (extension->run, extension->clients);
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
    ask_hosts (task, extension->run->limit_us, NULL, on_restored);
}

/* Finds the job's leases and checks the balance, so that no host is asked in vain. */
static gboolean
prepare (Extension *extension, GError **error)
{
  InfJobExtender *self = extension->extender;
  InfRun *run = self->hosts->driver->run;

  extension->run = inf_record_ref (run);
  extension->clients = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];
      InfLeaseClient *client = inf_lease_clients_need_client (self->hosts, host);

      if (!client || !inf_lease_client_get_lease (client))
        return inf_error_set (error, INF_ERROR_FAILED, "the lease with %s is lost", host->name);
      g_ptr_array_add (extension->clients, g_object_ref (client));
    }
  g_autoptr (GError) shortage = NULL;
  if (run->is_foreign
      || inf_funding_can_reserve (self->driver->context->ledger, extension->clients,
                                  get_extended_funding_us (extension), &shortage))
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
  InfRunDriver *driver = extension->extender->hosts ? extension->extender->hosts->driver : NULL;

  if (extension->n_pending > 0)
    {
      if (!extension->error && !check_wanted (task, &extension->error))
        g_cancellable_cancel (extension->cancellable);
      return G_SOURCE_CONTINUE;
    }
  if (!check_wanted (task, &extension->error))
    complete (task);
  /* The leases are being requested with the old limit, or restored after a restart. */
  else if (driver && (driver->run->state == INF_JOB_LEASING || inf_run_driver_is_resuming (driver)))
    return G_SOURCE_CONTINUE;
  else if (!driver || !inf_run_uses_leases (driver->run))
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
inf_job_extender_finalize (GObject *object)
{
  InfJobExtender *self = INF_JOB_EXTENDER (object);

  g_clear_object (&self->hosts);
  g_object_unref (self->driver);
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
inf_job_extender_new (InfJobDriver *driver)
{
  InfJobExtender *self = g_object_new (INF_TYPE_JOB_EXTENDER, NULL);

  self->driver = g_object_ref (driver);
  return self;
}

/* @hosts: (nullable): those of the job's run, or %NULL once that has ended */
void
inf_job_extender_set_hosts (InfJobExtender *self, InfLeaseClients *hosts)
{
  g_set_object (&self->hosts, hosts);
}
