#include "grid/submit/inf-lease-payer.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/submit/inf-meter-client.h"

#include <string.h>

#define OUTAGE_TICK_US G_TIME_SPAN_SECOND

struct _InfLeasePayer
{
  GObject parent;

  InfJobContext *context;
  InfEndpoint *endpoint;
  char *host_name;
  InfLease *lease;
  InfMeterClient *meter;
  GCancellable *cancellable; /* cancels the payment being sent */
  guint timer;
  InfLinkHold *hold;
  InfVoucher voucher; /* the latest signed promise to pay */
  gboolean is_unacknowledged;
  gint64 signed_us;
  gboolean must_resend;
  gboolean is_started;
  gboolean is_low; /* credits-low was emitted */
  gboolean is_finished;
};

G_DEFINE_FINAL_TYPE (InfLeasePayer, inf_lease_payer, G_TYPE_OBJECT)

enum
{
  SIGNAL_SPENT,
  SIGNAL_CREDITS_LOW,
  SIGNAL_ENDED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
inf_lease_payer_dispose (GObject *object)
{
  InfLeasePayer *self = INF_LEASE_PAYER (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  g_cancellable_cancel (self->cancellable);
  G_OBJECT_CLASS (inf_lease_payer_parent_class)->dispose (object);
}

static void
inf_lease_payer_finalize (GObject *object)
{
  InfLeasePayer *self = INF_LEASE_PAYER (object);

  g_clear_object (&self->cancellable);
  g_clear_pointer (&self->hold, inf_link_hold_release);
  g_clear_pointer (&self->meter, inf_meter_client_free);
  g_clear_pointer (&self->lease, inf_lease_unref);
  g_clear_pointer (&self->endpoint, inf_endpoint_unref);
  g_clear_pointer (&self->host_name, g_free);
  g_clear_pointer (&self->context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_lease_payer_parent_class)->finalize (object);
}

static void
inf_lease_payer_class_init (InfLeasePayerClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_lease_payer_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_lease_payer_finalize;
  signals[SIGNAL_SPENT] = g_signal_new ("spent", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0,
                                        NULL, NULL, NULL, G_TYPE_NONE, 1, G_TYPE_UINT64);
  signals[SIGNAL_CREDITS_LOW]
      = g_signal_new ("credits-low", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                      NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_ENDED]
      = g_signal_new ("ended", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                      G_TYPE_NONE, 2, G_TYPE_INT, G_TYPE_STRING);
}

static void
inf_lease_payer_init (InfLeasePayer *self)
{
  self->cancellable = g_cancellable_new ();
}

/**
 * inf_lease_payer_new:
 * @host_name: the host's name, for error messages
 * @escrowed_ucredits: the credits reserved for @lease
 * @time_limit_us: the maximum running time
 *
 * Returns: (transfer full): a payer that has not started
 */
InfLeasePayer *
inf_lease_payer_new (InfJobContext *context, InfEndpoint *endpoint, const char *host_name,
                     InfLease *lease, guint64 escrowed_ucredits, gint64 time_limit_us)
{
  InfLeasePayer *self = g_object_new (INF_TYPE_LEASE_PAYER, NULL);

  self->context = inf_job_context_ref (context);
  self->endpoint = inf_endpoint_ref (endpoint);
  self->host_name = g_strdup (host_name);
  self->lease = inf_lease_ref (lease);
  self->meter = inf_meter_client_new (lease, escrowed_ucredits, time_limit_us);
  return self;
}

static void poll_meter (InfLeasePayer *self);

/* Includes the cost so far in the balance. */
static void
accrue (InfLeasePayer *self, gint64 now_us)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLedgerAccrual accrual = {
    .amount_ucredits = inf_meter_client_get_spent_ucredits (self->meter, now_us),
    .rate_ucredits = self->is_finished ? 0 : terms->price_ucredits,
    .limit_ucredits = inf_meter_client_get_signed_ucredits (self->meter),
    .time_us = now_us,
  };

  memcpy (accrual.lease_id, terms->lease_id, sizeof accrual.lease_id);
  inf_ledger_accrue (self->context->ledger, &accrual);
}

static void
end_payments (InfLeasePayer *self, InfError code, const char *reason)
{
  inf_lease_payer_finish (self);
  g_signal_emit (self, signals[SIGNAL_ENDED], 0, (int)code, reason);
}

static void
on_paid (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeasePayer) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLeasePaid) paid = NULL;

  self->is_unacknowledged = !inf_rpc_call_finish (result, &paid, &error);
  if (self->is_finished)
    return;
  if (paid)
    inf_meter_client_acknowledged (self->meter, paid->accepted_ucredits, g_get_monotonic_time ());
  else if (inf_error_is_refused (error) || inf_error_is_not_found (error))
    {
      end_payments (self, INF_ERROR_REFUSED, error->message);
      return;
    }
  self->must_resend = !paid;
  /* Other failures need no handling here, because the lease is ended if a payment stays
   * unacknowledged. */
  poll_meter (self);
}

/* Sends the latest payment (voucher). It is recorded in the ledger first, so that a crash cannot
 * lose it. A full disk is treated like a network outage. */
static void
send_voucher (InfLeasePayer *self)
{
  g_autoptr (GError) error = NULL;
  InfLeasePayload payload;

  self->must_resend = !inf_ledger_note_signed (self->context->ledger, self->voucher.lease_id,
                                               self->voucher.cumulative_ucredits, &error);
  if (error)
    {
      if (!inf_db_is_disk_full ())
        end_payments (self, INF_ERROR_FAILED, error->message);
      return;
    }
  memcpy (payload.lease_id, self->voucher.lease_id, sizeof payload.lease_id);
  payload.payload = inf_voucher_sign (&self->voucher, self->context->keypair);
  inf_rpc_call_async (self->context->links, self->endpoint, &inf_method_lease_pay, &payload,
                      self->cancellable, on_paid, g_object_ref (self));
  g_bytes_unref (payload.payload);
}

static gboolean
on_timer (gpointer user_data)
{
  g_autoptr (InfLeasePayer) self = g_object_ref (user_data);

  self->timer = 0;
  if (self->must_resend)
    send_voucher (self);
  poll_meter (self);
  return G_SOURCE_REMOVE;
}

static void
wait_for_deadline (InfLeasePayer *self, gint64 now_us)
{
  gint64 deadline_us = inf_meter_client_get_deadline_us (self->meter);

  g_clear_handle_id (&self->timer, g_source_remove);
  if (self->is_unacknowledged && !self->is_finished)
    deadline_us = MIN (deadline_us, now_us + OUTAGE_TICK_US);
  if (!self->is_low)
    deadline_us = MIN (deadline_us, inf_meter_client_get_credits_low_us (self->meter));
  if (deadline_us == G_MAXINT64)
    return;
  gint64 wait_ms = (MAX (deadline_us - now_us, 0) + 999) / 1000;
  self->timer = g_timeout_add ((guint)MIN (wait_ms, G_MAXINT32), on_timer, self);
}

static void
poll_meter (InfLeasePayer *self)
{
  g_autoptr (InfLeasePayer) self_ref = g_object_ref (self);
  gint64 now_us = g_get_monotonic_time ();
  g_autofree char *reason = NULL;

  g_signal_emit (self, signals[SIGNAL_SPENT], 0,
                 inf_meter_client_get_spent_ucredits (self->meter, now_us));
  if (self->is_finished)
    return;
  switch (inf_meter_client_poll (self->meter, now_us, &self->voucher))
    {
    case INF_METER_CLIENT_WAIT:
      break;
    case INF_METER_CLIENT_PAY:
      self->is_unacknowledged = TRUE;
      self->signed_us = now_us;
      accrue (self, now_us);
      send_voucher (self);
      break;
    case INF_METER_CLIENT_STOP_CREDITS:
      end_payments (self, INF_ERROR_NO_CREDITS, "the credits reserved for the job are used up");
      return;
    case INF_METER_CLIENT_STOP_TIME_LIMIT:
      /* The job enforces its time limit itself, and there is nothing more to pay. */
      return;
    case INF_METER_CLIENT_STOP_UNSERVED:
      reason = g_strdup_printf ("%s stopped acknowledging payments", self->host_name);
      end_payments (self, INF_ERROR_UNREACHABLE, reason);
      return;
    }
  if (!self->is_low && now_us >= inf_meter_client_get_credits_low_us (self->meter))
    {
      self->is_low = TRUE;
      g_signal_emit (self, signals[SIGNAL_CREDITS_LOW], 0);
    }
  wait_for_deadline (self, g_get_monotonic_time ());
}

/**
 * inf_lease_payer_start:
 * @now_us: the monotonic time at which the program started
 * @error: set if the reserved credits do not cover the first voucher
 *
 * Starts paying for running time.
 */
gboolean
inf_lease_payer_start (InfLeasePayer *payer, gint64 now_us, GError **error)
{
  if (!inf_meter_client_start (payer->meter, now_us, error))
    return FALSE;
  payer->is_started = TRUE;
  /* During an outage, keep the link open for one payment interval longer than the timeout for
   * acknowledging a payment. The job then reports the unacknowledged payment, which is a more
   * specific error than a lost connection. */
  const InfLeaseTerms *terms = inf_lease_get_terms (payer->lease);
  payer->hold = inf_links_hold (payer->context->links, inf_endpoint_get_peer_id (payer->endpoint),
                                2 * terms->step_us + terms->grace_us);
  poll_meter (payer);
  return TRUE;
}

/* See inf_meter_client_extend(). */
void
inf_lease_payer_extend (InfLeasePayer *payer, guint64 escrowed_ucredits, gint64 time_limit_us)
{
  inf_meter_client_extend (payer->meter, escrowed_ucredits, time_limit_us);
  if (payer->is_started)
    poll_meter (payer);
}

/**
 * inf_lease_payer_finish:
 *
 * Stops paying the host. May be called more than once.
 */
void
inf_lease_payer_finish (InfLeasePayer *payer)
{
  if (payer->is_finished)
    return;
  payer->is_finished = TRUE;
  g_clear_pointer (&payer->hold, inf_link_hold_release);
  g_clear_handle_id (&payer->timer, g_source_remove);
  inf_meter_client_finish (payer->meter, g_get_monotonic_time ());
  accrue (payer, g_get_monotonic_time ());
}

/**
 * inf_lease_payer_get_outage_us:
 *
 * Returns: how long the host has left the latest payment unacknowledged, or 0. During that time,
 *   `spent` is emitted every second
 */
gint64
inf_lease_payer_get_outage_us (InfLeasePayer *payer)
{
  return payer->is_unacknowledged ? g_get_monotonic_time () - payer->signed_us : 0;
}

/* Returns the cost of the running time so far. */
guint64
inf_lease_payer_get_spent_ucredits (InfLeasePayer *payer)
{
  return inf_meter_client_get_spent_ucredits (payer->meter, g_get_monotonic_time ());
}

gboolean
inf_lease_payer_is_started (InfLeasePayer *payer)
{
  return payer->is_started;
}

/**
 * inf_lease_payer_settle:
 * @payer: a payer that has started
 * @bill: (nullable): the host's verified bill, or %NULL if there is none
 * @ret_settlement: (out): the final payment: the amount of @bill if that is acceptable, otherwise
 *   the amount last promised to the host
 *
 * Stops paying and determines the final amount.
 */
void
inf_lease_payer_settle (InfLeasePayer *payer, const InfBill *bill, InfSettlement *ret_settlement)
{
  g_autoptr (GError) error = NULL;

  inf_lease_payer_finish (payer);
  if (bill && inf_meter_client_settle_bill (payer->meter, bill, ret_settlement, &error))
    return;
  if (error)
    g_warning ("%s: %s", payer->host_name, error->message);
  inf_meter_client_settle_without_bill (payer->meter, ret_settlement);
}
