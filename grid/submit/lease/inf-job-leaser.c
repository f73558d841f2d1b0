#include "grid/submit/lease/inf-job-leaser.h"

#include "common/inf-base32.h"
#include "common/inf-db.h"
#include "grid/lease/inf-price.h"
#include "grid/submit/inputs/inf-job-needs.h"
#include "grid/submit/plan/inf-job-planner.h"

#include <string.h>

/* How often to retry reserving credits while the local disk is full. */
#define ESCROW_RETRY_MS 1000

G_DEFINE_FINAL_TYPE (InfJobLeaser, inf_job_leaser, G_TYPE_OBJECT)

static void
inf_job_leaser_finalize (GObject *object)
{
  InfJobLeaser *self = INF_JOB_LEASER (object);

  inf_record_unref (self->software);
  inf_plan_unref (self->plan);
  g_object_unref (self->hosts);
  g_object_unref (self->driver);
  G_OBJECT_CLASS (inf_job_leaser_parent_class)->finalize (object);
}

static void
inf_job_leaser_class_init (InfJobLeaserClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_leaser_finalize;
}

static void
inf_job_leaser_init (InfJobLeaser *self)
{
}

/* The context of an asynchronous call. Its reply may arrive after the run has ended. */
typedef struct
{
  InfJobLeaser *leaser;
  InfLeaseClient *client; /* NULL if the call concerns no host */
} Call;

static Call *
call_new (InfJobLeaser *self, InfLeaseClient *client)
{
  Call *call = g_new (Call, 1);

  *call = (Call){ g_object_ref (self), client ? g_object_ref (client) : NULL };
  return call;
}

static void
call_free (Call *call)
{
  g_clear_object (&call->client);
  g_object_unref (call->leaser);
  g_free (call);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Call, call_free)

static void
call_fail (Call *call, InfJobEventType type, const GError *error)
{
  inf_run_driver_reply (call->leaser->driver, type,
                        call->client ? inf_lease_client_get_host_id (call->client) : NULL, error);
}

static const InfPlanHost *
planned_host (InfJobLeaser *self, const InfPeerId *id)
{
  for (guint i = 0; self->plan && i < self->plan->hosts->len; i++)
    {
      const InfPlanHost *host = self->plan->hosts->pdata[i];
      if (inf_peer_id_equal (&host->id, id))
        return host;
    }
  return NULL;
}

/* Returns: (transfer full) (nullable): the id under which the ledger lists all of a guest's leases
 */
static char *
dup_guest_id (const InfJobContext *context)
{
  if (!inf_job_context_is_guest (context))
    return NULL;
  return inf_base32_encode (inf_lease_get_terms (context->standby_lease)->lease_id,
                            INF_LEASE_ID_SIZE_BYTES);
}

/* Reserves the credits for a granted lease before the job continues, so that another job cannot
 * spend them. */
static gboolean
escrow (InfJobLeaser *self, InfLeaseClient *client, GError **error)
{
  const InfJobContext *context = self->driver->context;
  InfLease *lease = inf_lease_client_get_lease (client);
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  const InfPeerId *host = inf_lease_client_get_host_id (client);
  const InfPlanHost *planned = planned_host (self, host);
  InfLedgerEscrow held = { .host = *host, .lease = inf_lease_get_bytes (lease) };

  /* A host may sign a lower price than it announced, and a free lease is never settled. */
  if (!planned || planned->escrow_ucredits == 0 || terms->price_ucredits == 0)
    return TRUE;
  memcpy (held.lease_id, terms->lease_id, sizeof held.lease_id);
  memcpy (held.job_id, terms->job_id, sizeof held.job_id);
  held.number = terms->number;
  held.price_ucredits = terms->price_ucredits;
  held.name = self->driver->job->name;
  g_autofree char *guest_id = dup_guest_id (context);
  held.array_id = guest_id ?: inf_run_get_array_id (self->driver->run);
  held.amount_ucredits = MIN (
      planned->escrow_ucredits,
      inf_price_cost (planned->price_ucredits, inf_price_served_ms (self->driver->run->funded_us)));
  if (guest_id && held.amount_ucredits > inf_job_context_get_balance (context))
    return inf_error_set (error, INF_ERROR_NO_CREDITS, "the prepaid credits are used up");
  return inf_ledger_escrow (context->ledger, &held, 1, g_get_real_time (), error);
}

/* Reserves the credits for a granted lease and reports the lease to the job. Returns
 * %G_SOURCE_CONTINUE if this must be retried because the disk is too full to write the ledger. */
static gboolean
accept_grant (gpointer user_data)
{
  Call *call = user_data;
  InfJobLeaser *self = call->leaser;
  g_autoptr (GError) error = NULL;
  InfJobEvent event = { .type = INF_JOB_EVENT_LEASED,
                        .host = inf_lease_client_get_host_id (call->client),
                        .lease = { NULL } };

  if (inf_run_driver_is_at (self->driver, INF_JOB_LEASING))
    inf_run_adopt_duration (
        self->driver->run, inf_lease_get_time_limit_us (inf_lease_client_get_lease (call->client)));
  if (!inf_run_is_active (self->driver->run) || self->driver->is_suspended
      || escrow (self, call->client, &error))
    {
      InfLease *lease = inf_lease_client_get_lease (call->client);
      InfJobHost *host = inf_run_get_host (self->driver->run, event.host);

      /* A host may sign a lower rate than it announced. */
      if (host)
        host->price_ucredits = inf_lease_get_terms (lease)->price_ucredits;
      event.lease.id = inf_lease_get_terms (lease)->lease_id;
      event.lease.signed_lease = inf_lease_get_bytes (lease);
      inf_run_driver_handle (self->driver, &event);
      return G_SOURCE_REMOVE;
    }
  if (g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE) && inf_db_is_disk_full ())
    {
      inf_run_driver_watch_disk (self->driver);
      return G_SOURCE_CONTINUE;
    }
  InfJobEvent failed = { .type = INF_JOB_EVENT_NODE_FAILED, .reason = error->message };
  inf_lease_client_decline (call->client);
  /* The host is not at fault if this node lacks the credits or cannot write its ledger. */
  if (g_error_matches (error, INF_ERROR, INF_ERROR_NO_CREDITS))
    inf_run_driver_handle (
        self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_OUT_OF_CREDITS,
                                      .because = &(InfCause){ INF_CAUSE_RESERVED_MEANWHILE } });
  else if (g_error_matches (error, INF_ERROR, INF_ERROR_FAILED)
           || g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    inf_run_driver_handle (self->driver, &failed);
  else
    call_fail (call, INF_JOB_EVENT_LEASE_REFUSED, error);
  return G_SOURCE_REMOVE;
}

/* Tries again to reserve the credits for a granted lease. If the job is no longer leasing, it
 * has already released the lease, and there is nothing to do. */
static gboolean
retry_grant (gpointer user_data)
{
  InfRunDriver *driver = ((Call *)user_data)->leaser->driver;

  return !driver->is_suspended && driver->run->state == INF_JOB_LEASING && accept_grant (user_data);
}

static void
on_leased (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_call_finish (call->client, result, &error))
    call_fail (call, INF_JOB_EVENT_LEASE_REFUSED, error);
  else if (accept_grant (call) == G_SOURCE_CONTINUE)
    g_timeout_add_full (G_PRIORITY_DEFAULT, ESCROW_RETRY_MS, retry_grant, g_steal_pointer (&call),
                        (GDestroyNotify)call_free);
}

static void
lease_one (InfJobLeaser *self, const InfJobHost *host)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->driver->context->gossip, &host->peer_id);
  g_autoptr (InfLeaseRequest) request = inf_record_new (&inf_lease_request_type);

  if (!info)
    {
      inf_run_driver_reply_later (
          self->driver, INF_JOB_EVENT_LEASE_REFUSED, &host->peer_id,
          g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND, "no longer in the grid"));
      return;
    }
  InfLeaseClient *client
      = inf_lease_client_new (self->driver->context, &info->public_key, host->name);
  inf_lease_clients_add (self->hosts, client);
  inf_job_planner_fill_request (self->driver->context, self->driver->run, host, request);
  inf_lease_client_request_async (client, request, self->driver->cancellable, on_leased,
                                  call_new (self, client));
}

static void
on_needs_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  InfJobLeaser *self = call->leaser;
  GPtrArray *hosts = self->driver->run->hosts;
  g_autoptr (GError) error = NULL;

  if (!inf_run_driver_is_at (self->driver, INF_JOB_LEASING))
    return;
  g_clear_pointer (&self->software, inf_record_unref);
  gboolean uses_mpi = FALSE;
  if (!inf_job_needs_find_finish (result, &self->needs_mpi, &uses_mpi, &self->software, &error))
    {
      call_fail (call, INF_JOB_EVENT_PROGRAM_INCOMPATIBLE, error);
      return;
    }
  inf_job_set_uses_mpi (self->driver->job, uses_mpi);
  for (guint i = 0; i < hosts->len; i++)
    lease_one (self, hosts->pdata[i]);
}

static void
request_leases (InfJobLeaser *self)
{
  GError *error = NULL;
  g_autoptr (GBytes) snapshot
      = inf_job_store_get_inputs (self->driver->job_store, self->driver->run->id_text, &error);

  if (snapshot)
    inf_job_needs_find_async (self->driver->job->spec, self->driver->job->findings,
                              self->driver->context, snapshot, on_needs_found,
                              call_new (self, NULL));
  else
    inf_run_driver_reply_later (self->driver, INF_JOB_EVENT_PROGRAM_INCOMPATIBLE, NULL, error);
}

static void
start_meter (InfJobLeaser *self, const InfJobAction *action)
{
  gint64 now_us = g_get_monotonic_time ();

  for (guint i = 0; i < action->hosts->len; i++)
    {
      InfLeaseClient *client = inf_lease_clients_need_client (self->hosts, action->hosts->pdata[i]);

      if (client)
        inf_lease_client_start_paying (client, self->driver->run->funded_us, now_us);
    }
}

static void
stop_meter (InfJobLeaser *self, const InfJobAction *action)
{
  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      InfLeaseClient *client = inf_lease_clients_get_client (self->hosts, host);
      if (client)
        inf_lease_client_stop_paying (client);
    }
  inf_lease_clients_check_outages (self->hosts);
}

static void
on_closed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GError) error = NULL;
  InfJobEvent event = { .type = INF_JOB_EVENT_SETTLED,
                        .host = inf_lease_client_get_host_id (call->client),
                        .resources = inf_lease_client_get_resource_use (call->client) };

  if (inf_lease_client_close_finish (call->client, result, &event.paid_ucredits, &error))
    inf_run_driver_handle (call->leaser->driver, &event);
  else
    call_fail (call, INF_JOB_EVENT_SETTLE_FAILED, error);
}

static gboolean
has_lease_id (const InfJobHost *host)
{
  static const guint8 none[INF_LEASE_ID_SIZE_BYTES];

  return memcmp (host->lease_id, none, sizeof none) != 0;
}

/* Returns the lease client for @host, but only if the client holds the lease that @host names.
 * The same node may also have granted an earlier lease too late, and closing that lease must not
 * close the current one. */
static InfLeaseClient *
find_holder (InfJobLeaser *self, const InfJobHost *host)
{
  InfLeaseClient *client = inf_lease_clients_need_client (self->hosts, host);
  InfLease *lease = client ? inf_lease_client_get_lease (client) : NULL;

  if (!lease)
    return NULL;
  return !has_lease_id (host)
                 || memcmp (inf_lease_get_terms (lease)->lease_id, host->lease_id,
                            sizeof host->lease_id)
                        == 0
             ? client
             : NULL;
}

static void
close_one (InfJobLeaser *self, const InfJobHost *host)
{
  InfLeaseClient *client = find_holder (self, host);

  if (client)
    {
      inf_lease_client_close_async (client, on_closed, call_new (self, client));
      return;
    }
  if (self->driver->run->is_foreign)
    g_debug ("the lease on %s is left to the node that pays it", host->name);
  else if (has_lease_id (host))
    inf_lease_client_release (self->driver->context, &host->peer_id, host->lease_id);
  else
    inf_lease_client_release_unknown (self->driver->context, &host->peer_id,
                                      self->driver->run->public_id);
  inf_run_driver_reply_later (self->driver, INF_JOB_EVENT_SETTLED, &host->peer_id, NULL);
}

/* Settling without a bill would cost the whole prepayment, so it stays reserved until
 * #InfSettlementSender reaches the host. */
static void
leave_reserved (InfLeaseClient *client, const InfJobHost *host)
{
  inf_lease_client_show_spent (client, host->spent_ucredits);
  inf_lease_client_stop_paying (client);
}

static void
abandon (InfJobLeaser *self, const InfJobAction *action)
{
  g_autoptr (GError) store_error = NULL;

  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      InfLeaseClient *client = find_holder (self, host);
      g_autoptr (GError) error = NULL;
      guint64 paid;

      if (!client)
        continue;
      if (inf_lease_client_is_prepaid (client) && !inf_lease_client_is_stopped (client))
        leave_reserved (client, host);
      else if (inf_lease_client_close_locally (client, &paid, &error))
        inf_job_host_set_paid (action->hosts->pdata[i], paid);
      else
        g_warning ("cannot close the lease with %s locally: %s", host->name, error->message);
    }
  if (!inf_run_driver_save (self->driver, &store_error))
    g_warning ("cannot write job %s to the job store: %s", self->driver->job->name,
               store_error->message);
}

static void
on_action (InfRunDriver *driver, const InfJobAction *action, InfJobLeaser *self)
{
  switch (action->type)
    {
    case INF_JOB_ACTION_LEASE:
      request_leases (self);
      break;
    case INF_JOB_ACTION_START_METER:
      start_meter (self, action);
      break;
    case INF_JOB_ACTION_STOP_METER:
      stop_meter (self, action);
      break;
    case INF_JOB_ACTION_SETTLE:
    case INF_JOB_ACTION_RELEASE:
      for (guint i = 0; i < action->hosts->len; i++)
        close_one (self, action->hosts->pdata[i]);
      break;
    case INF_JOB_ACTION_ABANDON:
      abandon (self, action);
      break;
    default:
      break;
    }
}

/* @plan: (nullable): that of a new run */
InfJobLeaser *
inf_job_leaser_new (InfLeaseClients *hosts, InfPlan *plan)
{
  InfJobLeaser *self = g_object_new (INF_TYPE_JOB_LEASER, NULL);

  self->driver = g_object_ref (hosts->driver);
  self->hosts = g_object_ref (hosts);
  self->plan = plan ? inf_plan_ref (plan) : NULL;
  g_signal_connect_object (self->driver, "action", G_CALLBACK (on_action), self, 0);
  return self;
}
