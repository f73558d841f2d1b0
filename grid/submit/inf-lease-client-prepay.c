#include "grid/submit/inf-lease-client-private.h"

#include "common/inf-db.h"
#include "grid/lease/inf-price.h"
#include "grid/submit/plan/inf-job-planner.h"

#include <string.h>

/* Pays for a lease in advance, with one voucher. The host measures the running time. */

static void
on_prepaid (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseClient) self = user_data;
  g_autoptr (InfLeasePaid) paid = NULL;

  /* The host's next report shows whether the voucher must be sent again. */
  inf_rpc_call_finish (result, &paid, NULL);
  self->is_prepaying = FALSE;
}

static void
send_voucher (InfLeaseClient *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  /* The sequence number must also rise across a restart of this node. */
  InfVoucher voucher = {
    .sequence = self->prepaid_ms,
    .covers_ms = self->prepaid_ms,
    .cumulative_ucredits = inf_price_cost (terms->price_ucredits, self->prepaid_ms),
  };
  g_autoptr (GError) error = NULL;
  InfLeasePayload payload;

  if (self->is_prepaying || self->has_stopped_paying)
    return;
  if (!inf_ledger_note_signed (self->context->ledger, terms->lease_id, voucher.cumulative_ucredits,
                               &error))
    {
      if (!inf_db_is_disk_full ())
        g_signal_emit_by_name (self, "ended", INF_ERROR_FAILED, error->message);
      return;
    }
  self->is_prepaying = TRUE;
  self->signed_ucredits = MAX (self->signed_ucredits, voucher.cumulative_ucredits);
  memcpy (voucher.lease_id, terms->lease_id, sizeof voucher.lease_id);
  memcpy (payload.lease_id, terms->lease_id, sizeof payload.lease_id);
  payload.payload = inf_voucher_sign (&voucher, self->context->keypair);
  inf_rpc_call_async (self->context->links, self->endpoint, &inf_method_lease_pay, &payload, NULL,
                      on_prepaid, g_object_ref (self));
  g_bytes_unref (payload.payload);
}

/**
 * inf_lease_client_prepay:
 * @client: holds a prepaid lease whose program was launched
 * @prepaid_us: the total running time to pay for, which the reserved credits must cover. A later
 *   call may raise it
 */
void
inf_lease_client_prepay (InfLeaseClient *client, gint64 prepaid_us)
{
  gboolean is_first = client->prepaid_ms == 0;

  if (is_first)
    client->followed_us = g_get_monotonic_time ();
  client->prepaid_ms = inf_price_served_ms (prepaid_us);
  /* After a restart, the host's first report shows whether it needs the voucher. */
  if (!is_first || !client->is_restored)
    send_voucher (client);
}

/* Includes the cost so far in the balance. */
void
inf_lease_client_accrue_prepaid (InfLeaseClient *self, gboolean is_running)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLedgerAccrual accrual = {
    .amount_ucredits = inf_price_cost (terms->price_ucredits, self->served_ms),
    .rate_ucredits = is_running ? terms->price_ucredits : 0,
    .limit_ucredits = self->signed_ucredits,
    .time_us = g_get_monotonic_time (),
  };

  memcpy (accrual.lease_id, terms->lease_id, sizeof accrual.lease_id);
  if (terms->price_ucredits > 0)
    inf_ledger_accrue (self->context->ledger, &accrual);
}

/* Records a host's reply to `lease.follow`. */
void
inf_lease_client_note_followed (InfLeaseClient *client, const InfLeaseFollowed *reply)
{
  client->followed_us = g_get_monotonic_time ();
  client->served_ms = MIN (reply->served_ms, client->prepaid_ms);
  if (reply->paid_ms < client->prepaid_ms && !reply->is_stopped)
    send_voucher (client);
  if (!client->has_stopped_paying)
    inf_lease_client_accrue_prepaid (client, !reply->is_stopped);
  client->has_ended = reply->is_stopped;
}

/* Returns: the running time that the host of a prepaid lease last reported, otherwise 0 */
gint64
inf_lease_client_get_served_us (InfLeaseClient *client)
{
  return (gint64)client->served_ms * 1000;
}

/* Returns whether the host may hold a voucher for much more than the time that it has served. */
gboolean
inf_lease_client_is_prepaid (InfLeaseClient *client)
{
  return client->lease && inf_lease_get_terms (client->lease)->is_prepaid
         && client->signed_ucredits > 0;
}

/* Takes the host's current addresses from gossip, which may not have known them earlier. */
void
inf_lease_client_refresh_endpoint (InfLeaseClient *client)
{
  InfEndpoint *endpoint
      = inf_job_planner_endpoint (client->context, inf_lease_client_get_host_id (client), NULL);

  if (!endpoint)
    return;
  /* Callers may still use the peer id in the first endpoint. */
  if (client->first_endpoint)
    inf_endpoint_unref (client->endpoint);
  else
    client->first_endpoint = client->endpoint;
  client->endpoint = endpoint;
}
