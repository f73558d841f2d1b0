#include "grid/submit/inf-settlement-sender.h"

#include "common/inf-backoff.h"
#include "common/inf-error.h"
#include "grid/submit/inf-lease-client.h"
#include "grid/submit/plan/inf-job-planner.h"

#include <string.h>

static const InfBackoff backoff
    = { .first_us = 2 * G_TIME_SPAN_SECOND, .factor = 2, .max_us = 30 * G_TIME_SPAN_SECOND };

struct _InfSettlementSender
{
  GObject parent;

  InfJobContext *context;
  guint retry_timer;
  guint n_retries;
};

G_DEFINE_FINAL_TYPE (InfSettlementSender, inf_settlement_sender, G_TYPE_OBJECT)

static void
inf_settlement_sender_finalize (GObject *object)
{
  InfSettlementSender *self = INF_SETTLEMENT_SENDER (object);

  g_clear_handle_id (&self->retry_timer, g_source_remove);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_settlement_sender_parent_class)->finalize (object);
}

static void
inf_settlement_sender_class_init (InfSettlementSenderClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_settlement_sender_finalize;
}

static void
inf_settlement_sender_init (InfSettlementSender *self)
{
}

static void deliver_all_to (InfSettlementSender *self, const InfPeerId *peer_id);

static gboolean
on_retry_timer (gpointer user_data)
{
  InfSettlementSender *self = user_data;

  self->retry_timer = 0;
  deliver_all_to (self, NULL);
  return G_SOURCE_REMOVE;
}

/* A timer is needed because a host may restart without gossip noticing, or be unreachable just
 * after it rejoins. */
static void
deliver_later (InfSettlementSender *self)
{
  if (self->retry_timer > 0)
    return;
  self->retry_timer = inf_backoff_add_timeout (&backoff, &self->n_retries, on_retry_timer, self);
}

/* A settlement that is being resent. */
typedef struct
{
  InfSettlementSender *sender;
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
} Delivery;

static void
on_delivered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Delivery *delivery = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_rpc_call_finish (result, NULL, &error)
      || !inf_ledger_settlement_delivered (delivery->sender->context->ledger, delivery->lease_id,
                                           &error))
    {
      g_debug ("cannot deliver a settlement: %s", error->message);
      /* If the host refused for a reason other than a full disk, retry only when it reconnects. */
      if (inf_error_is_unreachable (error)
          || g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT)
          || g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
        deliver_later (delivery->sender);
    }
  g_object_unref (delivery->sender);
  g_free (delivery);
}

static void
deliver (InfSettlementSender *self, const InfLedgerSettlement *settlement)
{
  g_autoptr (InfEndpoint) endpoint
      = inf_job_planner_endpoint (self->context, &settlement->host, NULL);
  Delivery *delivery;

  if (!endpoint)
    return;
  delivery = g_new0 (Delivery, 1);
  delivery->sender = g_object_ref (self);
  memcpy (delivery->lease_id, settlement->lease_id, sizeof delivery->lease_id);
  inf_rpc_call_async (self->context->links, endpoint, &inf_method_lease_close, settlement->lease_id,
                      NULL, on_delivered, delivery);
}

static gboolean
is_peer_alive (InfSettlementSender *self, const InfPeerId *peer_id)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, peer_id);

  return info && (info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT);
}

/* Resends unconfirmed `lease.close` calls to @peer_id, or to all live hosts if @peer_id is NULL. */
static void
deliver_all_to (InfSettlementSender *self, const InfPeerId *peer_id)
{
  g_autoptr (GPtrArray) settlements = inf_ledger_list_settlements (self->context->ledger, NULL);

  for (guint i = 0; settlements && i < settlements->len; i++)
    {
      const InfLedgerSettlement *settlement = settlements->pdata[i];
      if (peer_id ? inf_peer_id_equal (&settlement->host, peer_id)
                  : is_peer_alive (self, &settlement->host))
        deliver (self, settlement);
    }
}

/* Resends unconfirmed `lease.close` calls when a host connects. A host that restarts within seconds
 * is never declared dead, so the new connection is the only sign of the restart. */
static void
on_link_up (InfLinks *links, const InfPeerId *peer_id, gpointer user_data)
{
  deliver_all_to (user_data, peer_id);
}

static void
on_peer_joined (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  InfSettlementSender *self = user_data;

  self->n_retries = 0;
  deliver_all_to (self, peer_id);
}

static void
on_job_changed (InfJobQueue *jobs, InfJob *job, InfSettlementSender *self)
{
  g_autoptr (GPtrArray) settlements
      = inf_job_is_finished (job) ? inf_ledger_list_settlements (self->context->ledger, NULL)
                                  : NULL;

  if (settlements && settlements->len > 0)
    deliver_later (self);
}

/**
 * inf_settlement_sender_new:
 * @jobs: the jobs whose leases may leave settlements unconfirmed
 */
InfSettlementSender *
inf_settlement_sender_new (InfJobContext *context, InfJobQueue *jobs)
{
  InfSettlementSender *self = g_object_new (INF_TYPE_SETTLEMENT_SENDER, NULL);

  self->context = inf_job_context_ref (context);
  g_signal_connect_object (context->gossip, "peer-joined", G_CALLBACK (on_peer_joined), self, 0);
  g_signal_connect_object (context->links, "link-up", G_CALLBACK (on_link_up), self, 0);
  g_signal_connect_object (jobs, "job-changed", G_CALLBACK (on_job_changed), self, 0);
  return self;
}

/**
 * inf_settlement_sender_settle_orphans:
 * @jobs: must have resumed its jobs
 *
 * Closes credit reservations (escrows) that belong to a finished or unknown job. They can remain
 * after a power failure or file damage, because the ledger and the job store are separate files.
 */
void
inf_settlement_sender_settle_orphans (InfSettlementSender *self, InfJobQueue *jobs)
{
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (self->context->ledger, NULL);

  for (guint i = 0; escrows && i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];
      g_autoptr (InfLease) lease = held->lease ? inf_lease_from_bytes (held->lease, NULL) : NULL;
      g_autoptr (GError) error = NULL;
      guint64 paid_ucredits;

      if (!lease || inf_job_queue_find_active (jobs, held->job_id))
        continue;
      g_autoptr (InfEndpoint) endpoint = inf_endpoint_new (&held->host, (const char *[]){ NULL });
      g_autoptr (InfLeaseClient) client
          = inf_lease_client_new_held (self->context, endpoint, &inf_lease_get_terms (lease)->host,
                                       "a host", lease, held->signed_ucredits);
      if (inf_lease_client_close_locally (client, &paid_ucredits, &error))
        deliver_later (self);
      else
        g_warning ("cannot refund the credits reserved for a lost job: %s", error->message);
    }
}
