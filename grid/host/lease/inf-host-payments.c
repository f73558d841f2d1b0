#include "grid/host/lease/inf-host-payments.h"

#include "common/inf-error.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* The balance checker caches, so frequent checks are cheap. They use a timer, because a submitter
 * that pays far ahead sends no further vouchers. */
#define CHECK_INTERVAL_S 2
#define CHECKS_PER_PUBLICATION 15

struct _InfHostPayments
{
  InfJobContext *context;
  InfLease *lease;
  InfMeterHost *meter;
  char *program;        /* names the lease in the ledger; NULL until known */
  InfLedgerClaim claim; /* owns the highest voucher */
  InfPeerId payer;
  InfOverdrawnFunc on_overdrawn;
  gpointer user_data;
  guint check_timer; /* runs from the first voucher until the bill is collected */
  guint n_checks;
  gboolean is_covered; /* a lookup showed that the submitter can pay the highest voucher */
  gboolean is_collected;
};

/* @context and @lease must outlive the result. A paid lease needs inf_ledger_open_claim() first. */
InfHostPayments *
inf_host_payments_new (InfJobContext *context, InfLease *lease, InfOverdrawnFunc on_overdrawn,
                       gpointer user_data)
{
  InfHostPayments *self = g_new0 (InfHostPayments, 1);

  self->context = context;
  self->lease = lease;
  self->on_overdrawn = on_overdrawn;
  self->user_data = user_data;
  inf_peer_id_of_key (&inf_lease_get_terms (lease)->submitter, &self->payer);
  self->meter = inf_meter_host_new (lease);
  inf_meter_host_expect (self->meter, g_get_monotonic_time (), 0);
  return self;
}

void
inf_host_payments_free (InfHostPayments *self)
{
  inf_meter_host_free (self->meter);
  g_free (self->program);
  g_bytes_unref (self->claim.voucher);
  g_clear_handle_id (&self->check_timer, g_source_remove);
  g_free (self);
}

/**
 * inf_host_payments_restore:
 * @self: new payments, for a lease from before a restart
 * @served_ms: the billed time, if it was saved
 * @age_us: the time since the lease stopped
 *
 * The bill is the amount in the ledger, which has already added it to the balance.
 */
void
inf_host_payments_restore (InfHostPayments *self, guint64 served_ms, gint64 age_us)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  guint64 served_ucredits;

  if (inf_ledger_get_served (self->context->ledger, terms->lease_id, &served_ucredits)
      && served_ucredits != inf_price_cost (terms->price_ucredits, served_ms))
    served_ms = inf_price_affordable_ms (terms->price_ucredits, served_ucredits);
  inf_meter_host_restore (self->meter, MIN (served_ms, INF_SERVED_MS_MAX), age_us,
                          g_get_monotonic_time ());
  self->is_collected = TRUE;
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

/* Includes the earnings so far in the balance, until they are collected. */
void
inf_host_payments_accrue (InfHostPayments *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLedgerAccrual accrual = { .is_income = TRUE, .time_us = g_get_monotonic_time () };

  if (terms->price_ucredits == 0)
    return;
  memcpy (accrual.lease_id, terms->lease_id, sizeof accrual.lease_id);
  if (!self->is_collected)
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

static gboolean
is_free (InfHostPayments *self)
{
  return inf_lease_get_terms (self->lease)->price_ucredits == 0;
}

static gboolean
update_claim (InfHostPayments *self, GError **error)
{
  self->claim.served_ucredits
      = inf_meter_host_get_earned_ucredits (self->meter, g_get_monotonic_time ());
  self->claim.name = self->program;
  self->claim.expires_unix_us = inf_lease_get_terms (self->lease)->expires_unix_us;
  return is_free (self)
         || inf_ledger_update_claim (self->context->ledger,
                                     inf_lease_get_terms (self->lease)->lease_id, &self->claim,
                                     error);
}

static gboolean
on_check_timer (gpointer user_data)
{
  InfHostPayments *self = user_data;
  guint64 price_ucredits = inf_lease_get_terms (self->lease)->price_ucredits;
  g_autoptr (GError) error = NULL;
  InfBill bill;

  /* Errors here mean a full disk, so they are retried. */
  if (inf_meter_host_get_bill (self->meter, &bill))
    {
      inf_host_payments_collect (self, NULL);
      return G_SOURCE_CONTINUE;
    }
  /* If this node crashes, it bills the time that was recorded last. */
  if (update_claim (self, NULL) && self->n_checks++ % CHECKS_PER_PUBLICATION == 0)
    inf_pair_sync_publish (self->context->pair_sync, &self->payer);
  /* A standby that pays itself cannot be overdrawn by that. */
  if (inf_peer_id_equal (&self->payer, inf_keypair_get_peer_id (self->context->keypair)))
    return G_SOURCE_CONTINUE;
  InfBalanceVerdict verdict = inf_balance_checker_poll (self->context->balances, &self->payer,
                                                        price_ucredits, FALSE, &error);
  if (verdict == INF_BALANCE_ACCEPTED)
    self->is_covered |= inf_balance_checker_has_answer (self->context->balances, &self->payer);
  /* Lookups may fail while the submitter is away. That must not end a job that is paid for. */
  if (verdict == INF_BALANCE_REFUSED
      && (!self->is_covered || g_error_matches (error, INF_ERROR, INF_ERROR_NO_CREDITS)))
    self->on_overdrawn (error->message, self->user_data);
  return G_SOURCE_CONTINUE;
}

/* @payment: untrusted */
gboolean
inf_host_payments_accept_voucher (InfHostPayments *self, const InfLeasePayload *payment,
                                  GError **error)
{
  gint64 now_us = g_get_monotonic_time ();
  InfVoucher paid;

  if (!inf_voucher_verify (&paid, payment->payload, self->lease, error)
      || !inf_meter_host_pay (self->meter, &paid, now_us, error))
    return FALSE;
  inf_meter_host_fund (self->meter, payment->funded_ms);
  if (paid.cumulative_ucredits > self->claim.prepaid_ucredits)
    {
      self->is_covered = FALSE;
      g_bytes_unref (self->claim.voucher);
      self->claim.voucher = g_bytes_ref (payment->payload);
      self->claim.prepaid_ucredits = paid.cumulative_ucredits;
    }
  if (!self->check_timer && !is_free (self))
    self->check_timer = g_timeout_add_seconds (CHECK_INTERVAL_S, on_check_timer, self);
  if (!update_claim (self, error))
    return FALSE;
  inf_host_payments_accrue (self);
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
  InfBill bill;

  if (!inf_meter_host_is_started (self->meter) || !inf_meter_host_get_bill (self->meter, &bill))
    return NULL;
  return inf_bill_sign (&bill, self->context->keypair);
}

/**
 * inf_host_payments_collect:
 * @self: the payments of a stopped lease
 *
 * Adds the bill to this node's balance, once, and publishes it. The vouchers prove the debt, so the
 * submitter need not be online.
 */
gboolean
inf_host_payments_collect (InfHostPayments *self, GError **error)
{
  if (self->is_collected || is_free (self))
    return TRUE;
  if (!update_claim (self, error)
      || !inf_ledger_end_claim (self->context->ledger, inf_lease_get_terms (self->lease)->lease_id,
                                g_get_real_time (), error))
    return FALSE;
  self->is_collected = TRUE;
  g_clear_handle_id (&self->check_timer, g_source_remove);
  inf_pair_sync_publish (self->context->pair_sync, &self->payer);
  return TRUE;
}
