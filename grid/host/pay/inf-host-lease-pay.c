#include "grid/host/inf-host-lease-private.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"

#include <string.h>

/* Handles a lease's payments and deadlines on the host. */

/* A disconnected submitter has one day to retrieve its output files. */
#define OUTPUT_RETENTION_US (24 * 3600 * (gint64)G_USEC_PER_SEC)
/* A submitter counts as active for this long after it last downloaded a file. */
#define FETCHING_US (60 * (gint64)G_USEC_PER_SEC)
/* How long a stopped lease that has no files or payments is retained. It is needed only to
 * answer late requests. */
#define EMPTY_RETENTION_US (15 * (gint64)G_USEC_PER_SEC)

static void
on_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
}

/* Returns the time until the lease expires. The time spent downloading input files does not
 * count toward the lease's duration. A stalled download has its own timeout. */
static gint64
count_left_us (InfHostLease *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  gint64 elapsed_us = inf_clock_get_boottime_us () - self->granted_boottime_us;

  if (self->state == INF_HOST_LEASE_STAGING)
    return FETCHING_US;
  return terms->expires_unix_us - terms->signed_unix_us + self->staged_us - elapsed_us;
}

static gboolean
is_being_fetched (InfHostLease *self)
{
  gint64 served_us
      = inf_files_get_served_us (self->context->files, inf_endpoint_get_peer_id (self->submitter));

  return self->collected && served_us > 0 && g_get_monotonic_time () - served_us < FETCHING_US;
}

/* Returns whether the job is running or about to run, or the submitter has worked on retrieving
 * the outputs within the last minute. */
gboolean
inf_host_lease_is_in_use (InfHostLease *lease)
{
  if (lease->state != INF_HOST_LEASE_STOPPED)
    return lease->state < INF_HOST_LEASE_STOPPED;
  return lease->n_collecting > 0 || is_being_fetched (lease)
         || (lease->sandbox && g_get_monotonic_time () - lease->offered_us < FETCHING_US);
}

static gint64
expiry_us (InfHostLease *self)
{
  gint64 left_us = count_left_us (self);

  if (self->state == INF_HOST_LEASE_STOPPED && !self->dir
      && !inf_meter_host_is_started (self->meter))
    left_us = EMPTY_RETENTION_US;
  else if (self->state == INF_HOST_LEASE_STOPPED)
    left_us = MAX (left_us, 0) + OUTPUT_RETENTION_US;
  return g_get_monotonic_time () + MAX (left_us, 0);
}

/* Resets the lease's idle timeout if the download or copy of its input files has made progress
 * since the last call. */
void
inf_host_lease_note_progress (InfHostLease *lease)
{
  InfFetchProgress software;

  /* The submitter may pack software for long, so only the total wait limits this step. */
  if (lease->state == INF_HOST_LEASE_STAGING && lease->download
      && inf_software_download_is_running (lease->download))
    inf_meter_host_expect (lease->meter, g_get_monotonic_time (),
                           lease->disk_bytes
                               + inf_software_download_get_progress (lease->download, &software));
  if (lease->state == INF_HOST_LEASE_STAGING
      && (lease->copying || lease->progress.got_bytes != lease->reported_bytes))
    inf_meter_host_note_progress (lease->meter, g_get_monotonic_time ());
  lease->reported_bytes = lease->progress.got_bytes;
}

static gboolean
on_timer (gpointer user_data)
{
  g_autoptr (InfHostLease) self = g_object_ref (user_data);
  gint64 now_us = g_get_monotonic_time ();

  self->timer = 0;
  inf_host_lease_note_progress (self);
  /* Ignore deadlines while the lease is stopping. That can take seconds on a busy machine, and
   * the submitter no longer pays meanwhile. */
  if (self->is_stopping)
    return G_SOURCE_REMOVE;
  if (self->state == INF_HOST_LEASE_STOPPED && is_being_fetched (self))
    inf_host_lease_arm_timer (self);
  else if (self->state == INF_HOST_LEASE_STOPPED)
    inf_host_lease_set_state (self, INF_HOST_LEASE_CLOSED);
  else if (count_left_us (self) <= 0)
    inf_host_lease_end_async (self, "the lease expired", on_ended, NULL);
  else if (inf_meter_host_poll (self->meter, now_us) == INF_METER_HOST_STOP_UNPAID)
    inf_host_lease_end_async (self,
                              self->state < INF_HOST_LEASE_RUNNING
                                  ? "the submitter did not start the program in time"
                                  : "the lease was not paid",
                              on_ended, NULL);
  else
    inf_host_lease_arm_timer (self);
  return G_SOURCE_REMOVE;
}

/**
 * inf_host_lease_arm_timer:
 *
 * Schedules the timer for the lease's next deadline.
 */
void
inf_host_lease_arm_timer (InfHostLease *lease)
{
  gint64 deadline_us = expiry_us (lease);

  g_clear_handle_id (&lease->timer, g_source_remove);
  if (lease->state == INF_HOST_LEASE_CLOSED)
    return;
  if (lease->state < INF_HOST_LEASE_STOPPED)
    deadline_us = MIN (deadline_us, inf_meter_host_get_deadline_us (lease->meter));
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_ms = (MAX (left_us, 0) + 999) / 1000;
  lease->timer = g_timeout_add ((guint)MIN (wait_ms, G_MAXINT32), on_timer, lease);
}

/* Includes the earnings so far in the balance. Once the lease is closed, they are either in the
 * ledger or were never paid. */
void
inf_host_lease_accrue (InfHostLease *lease)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease->lease);
  InfLedgerAccrual accrual = { .is_income = TRUE, .time_us = g_get_monotonic_time () };

  if (terms->price_ucredits == 0)
    return;
  memcpy (accrual.lease_id, terms->lease_id, sizeof accrual.lease_id);
  if (lease->state != INF_HOST_LEASE_CLOSED)
    {
      accrual.amount_ucredits = inf_meter_host_get_earned_ucredits (lease->meter, accrual.time_us);
      accrual.rate_ucredits = inf_meter_host_is_running (lease->meter) ? terms->price_ucredits : 0;
      accrual.limit_ucredits = inf_meter_host_get_prepaid_ucredits (lease->meter);
    }
  inf_ledger_accrue (lease->context->ledger, &accrual);
}

static gboolean
record (InfHostLease *self, gboolean is_billed, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLedgerClaim claim = {
    .prepaid_ucredits = inf_meter_host_get_prepaid_ucredits (self->meter),
    .served_ms = inf_meter_host_get_served_ms (self->meter, g_get_monotonic_time ()),
    .is_billed = is_billed,
    .voucher = self->last_voucher,
    .lease = inf_lease_get_bytes (self->lease),
    .name = self->prepare->program_name,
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
inf_host_lease_open_claim (InfHostLease *lease, GError **error)
{
  return record (lease, FALSE, error);
}

/**
 * inf_host_lease_pay:
 * @call: (transfer full): the `lease.pay` request, which is answered with an #InfLeasePaid
 * @voucher: the submitter's signed promise to pay for the running time so far; not verified yet
 */
void
inf_host_lease_pay (InfHostLease *lease, InfRpcCall *call, GBytes *voucher)
{
  gint64 now_us = g_get_monotonic_time ();
  g_autoptr (GError) error = NULL;
  InfVoucher paid;

  if (lease->state >= INF_HOST_LEASE_STOPPED || (lease->end_reason && lease->is_stopping))
    {
      inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "the lease has ended: %s",
                                lease->end_reason ? lease->end_reason : "it was stopped");
      return;
    }
  if (!inf_voucher_verify (&paid, voucher, lease->lease, &error)
      || !inf_meter_host_pay (lease->meter, &paid, now_us, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  g_clear_pointer (&lease->last_voucher, g_bytes_unref);
  lease->last_voucher = g_bytes_ref (voucher);
  if (!record (lease, FALSE, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  inf_host_lease_accrue (lease);
  inf_host_lease_arm_timer (lease);
  InfLeasePaid status = {
    .accepted_ucredits = inf_meter_host_get_prepaid_ucredits (lease->meter),
    .paid_for_us = inf_meter_host_get_paid_for_us (lease->meter, now_us),
  };
  inf_rpc_return (call, &status);
}

/**
 * inf_host_lease_make_bill:
 * @lease: a stopped lease
 *
 * Returns: (transfer full): the signed bill; empty if the submitter never sent a payment (voucher)
 */
GBytes *
inf_host_lease_make_bill (InfHostLease *lease)
{
  g_autoptr (GError) error = NULL;
  InfBill bill;

  if (!inf_meter_host_is_started (lease->meter) || !inf_meter_host_get_bill (lease->meter, &bill))
    return g_bytes_new (NULL, 0);
  /* Skip the ledger if the lease is already closed there, which happens when the submitter
   * repeats its final payment. */
  if (lease->state != INF_HOST_LEASE_CLOSED && !record (lease, TRUE, &error))
    g_warning ("cannot record the bill of a lease: %s", error->message);
  return inf_bill_sign (&bill, lease->context->keypair);
}

typedef struct
{
  InfRpcCall *call;
  GBytes *settlement;
} Close;

static gboolean
accept_settlement (InfHostLease *self, GBytes *bytes, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfSettlement settlement;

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

static void
on_stopped_to_close (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfHostLease *self = INF_HOST_LEASE (source);
  Close *closing = user_data;
  g_autoptr (GBytes) bill = inf_host_lease_make_bill (self);
  g_autoptr (GError) error = NULL;

  if (accept_settlement (self, closing->settlement, &error))
    {
      inf_rpc_return (closing->call, NULL);
      inf_host_lease_set_state (self, INF_HOST_LEASE_CLOSED);
    }
  else
    inf_rpc_return_error (closing->call, error);
  g_bytes_unref (closing->settlement);
  g_free (closing);
}

/**
 * inf_host_lease_close:
 * @call: (transfer full): the `lease.close` request, answered after the amount is recorded as
 *   earned
 * @settlement: the submitter's signed final payment; not verified yet
 */
void
inf_host_lease_close (InfHostLease *lease, InfRpcCall *call, GBytes *settlement)
{
  Close *closing = g_new0 (Close, 1);

  closing->call = call;
  closing->settlement = g_bytes_ref (settlement);
  inf_host_lease_end_async (lease, NULL, on_stopped_to_close, closing);
}
