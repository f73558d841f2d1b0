#include "grid/host/pay/inf-host-payments.h"

#include "common/inf-error.h"

#include <string.h>

struct _InfHostPayments
{
  InfJobContext *context;
  InfLease *lease;
  InfMeterHost *meter;
  char *program; /* names the lease in the ledger; NULL until known */
  GBytes *last_voucher;
  gboolean has_claim; /* the ledger records this lease as awaiting payment */
  gboolean is_closed;
};

/* @context and @lease must outlive the result. */
InfHostPayments *
inf_host_payments_new (InfJobContext *context, InfLease *lease)
{
  InfHostPayments *self = g_new0 (InfHostPayments, 1);

  self->context = context;
  self->lease = lease;
  self->meter = inf_meter_host_new (lease);
  inf_meter_host_expect (self->meter, g_get_monotonic_time (), 0);
  return self;
}

void
inf_host_payments_free (InfHostPayments *self)
{
  inf_meter_host_free (self->meter);
  g_free (self->program);
  g_bytes_unref (self->last_voucher);
  g_free (self);
}

InfMeterHost *
inf_host_payments_get_meter (InfHostPayments *self)
{
  return self->meter;
}

void
inf_host_payments_set_program (InfHostPayments *self, const char *name)
{
  inf_set_string (&self->program, g_strdup (name));
}

/* Includes the earnings so far in the balance. Once the lease is closed, they are either in the
 * ledger or were never paid. */
void
inf_host_payments_accrue (InfHostPayments *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLedgerAccrual accrual = { .is_income = TRUE, .time_us = g_get_monotonic_time () };

  if (terms->price_ucredits == 0)
    return;
  memcpy (accrual.lease_id, terms->lease_id, sizeof accrual.lease_id);
  if (!self->is_closed)
    {
      accrual.amount_ucredits = inf_meter_host_get_earned_ucredits (self->meter, accrual.time_us);
      accrual.rate_ucredits = inf_meter_host_is_running (self->meter) ? terms->price_ucredits : 0;
      accrual.limit_ucredits = inf_meter_host_get_prepaid_ucredits (self->meter);
    }
  inf_ledger_accrue (self->context->ledger, &accrual);
}

/* Ends the billable time. */
void
inf_host_payments_stop_clock (InfHostPayments *self)
{
  inf_meter_host_stop_clock (self->meter, g_get_monotonic_time ());
  inf_host_payments_accrue (self);
}

/* Marks the lease as settled or abandoned. */
void
inf_host_payments_close (InfHostPayments *self)
{
  self->is_closed = TRUE;
}

static gboolean
record (InfHostPayments *self, gboolean is_billed, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLedgerClaim claim = {
    .prepaid_ucredits = inf_meter_host_get_prepaid_ucredits (self->meter),
    .served_ms = inf_meter_host_get_served_ms (self->meter, g_get_monotonic_time ()),
    .is_billed = is_billed,
    .voucher = self->last_voucher,
    .lease = inf_lease_get_bytes (self->lease),
    .name = self->program,
  };

  if (terms->price_ucredits == 0)
    return TRUE;
  memcpy (claim.lease_id, terms->lease_id, sizeof claim.lease_id);
  memcpy (claim.job_id, terms->job_id, sizeof claim.job_id);
  inf_peer_id_of_key (&terms->submitter, &claim.client);
  if (!inf_ledger_record_earned (self->context->ledger, &claim, error))
    return FALSE;
  self->has_claim = TRUE;
  return TRUE;
}

/* Records in the ledger that the lease awaits payment. The record is saved before the program
 * starts, because after a crash this node accepts payment only for recorded leases. */
gboolean
inf_host_payments_open_claim (InfHostPayments *self, GError **error)
{
  return record (self, FALSE, error);
}

/**
 * inf_host_payments_accept_voucher:
 * @voucher: untrusted; the submitter's signed promise to pay for the running time so far
 * @ret_paid: (out): unchanged on failure
 */
gboolean
inf_host_payments_accept_voucher (InfHostPayments *self, GBytes *voucher, InfLeasePaid *ret_paid,
                                  GError **error)
{
  gint64 now_us = g_get_monotonic_time ();
  InfVoucher paid;

  if (!inf_voucher_verify (&paid, voucher, self->lease, error)
      || !inf_meter_host_pay (self->meter, &paid, now_us, error))
    return FALSE;
  g_bytes_unref (self->last_voucher);
  self->last_voucher = g_bytes_ref (voucher);
  if (!record (self, FALSE, error))
    return FALSE;
  inf_host_payments_accrue (self);
  ret_paid->accepted_ucredits = inf_meter_host_get_prepaid_ucredits (self->meter);
  ret_paid->paid_for_us = inf_meter_host_get_paid_for_us (self->meter, now_us);
  return TRUE;
}

/**
 * inf_host_payments_make_bill:
 * @self: the payments of a stopped lease
 *
 * Returns: (transfer full) (nullable): the signed bill; %NULL if the submitter never sent a voucher
 */
GBytes *
inf_host_payments_make_bill (InfHostPayments *self)
{
  g_autoptr (GError) error = NULL;
  InfBill bill;

  if (!inf_meter_host_is_started (self->meter) || !inf_meter_host_get_bill (self->meter, &bill))
    return NULL;
  /* Skip the ledger if the lease is already closed there, which happens when the submitter
   * repeats its final payment. */
  if (!self->is_closed && !record (self, TRUE, &error))
    g_warning ("cannot record the bill of a lease: %s", error->message);
  return inf_bill_sign (&bill, self->context->keypair);
}

/* Records the untrusted settlement @bytes of a stopped lease as earned. */
gboolean
inf_host_payments_accept_settlement (InfHostPayments *self, GBytes *bytes, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfSettlement settlement;

  /* The submitter may not have asked for the bill, which must be in the ledger first. */
  g_bytes_unref (inf_host_payments_make_bill (self));
  if (!inf_settlement_verify (&settlement, bytes, self->lease, error))
    return FALSE;
  if (!inf_meter_host_accept (self->meter, &settlement, error))
    return FALSE;
  if (terms->price_ucredits == 0)
    return TRUE;
  /* The ledger may have no record of this lease, yet the submitter may pay for vouchers (partial
   * payments) that were lost in transit. Create the record in that case. */
  if (!self->has_claim && (settlement.amount_ucredits == 0 || !record (self, TRUE, error)))
    return settlement.amount_ucredits == 0;
  return inf_ledger_close_earned (self->context->ledger, terms->lease_id,
                                  settlement.amount_ucredits, bytes, g_get_real_time (), error);
}

/* Verifies and records the submitter's final payment (settlement) for a lease from before this
 * node restarted. The payment must cover at least the running time recorded before the restart. */
static gboolean
settle_claim (InfLedger *ledger, const InfLedgerClaim *claim, GBytes *bytes, GError **error)
{
  g_autoptr (InfLease) lease = inf_lease_from_bytes (claim->lease, error);
  InfSettlement settlement;
  InfVoucher last;

  if (!lease || !inf_settlement_verify (&settlement, bytes, lease, error)
      || (claim->voucher && !inf_voucher_verify (&last, claim->voucher, lease, error)))
    return FALSE;
  g_autoptr (InfMeterHost) meter
      = inf_meter_host_restore (lease, claim->voucher ? &last : NULL, claim->served_ms);
  return inf_meter_host_accept (meter, &settlement, error)
         && inf_ledger_close_earned (ledger, claim->lease_id, settlement.amount_ucredits, bytes,
                                     g_get_real_time (), error);
}

/* Accepts the final payment for a lease from before this node restarted, using the last partial
 * payment (voucher) saved in the ledger. If the lease is already closed, the earlier reply was
 * lost, so this succeeds again. */
gboolean
inf_host_payments_close_claim (InfLedger *ledger, const InfPeerId *submitter,
                               const InfLeasePayload *payload, GError **error)
{
  g_autoptr (GPtrArray) claims = inf_ledger_list_claims (ledger, error);
  guint64 earned_ucredits;

  if (inf_ledger_get_closed_earned (ledger, payload->lease_id, &earned_ucredits))
    return TRUE;
  for (guint i = 0; claims && i < claims->len; i++)
    {
      const InfLedgerClaim *claim = claims->pdata[i];
      if (memcmp (claim->lease_id, payload->lease_id, sizeof claim->lease_id) != 0
          || !inf_peer_id_equal (&claim->client, submitter) || !claim->lease)
        continue;
      return settle_claim (ledger, claim, payload->payload, error);
    }
  if (claims)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such lease");
  return FALSE;
}
