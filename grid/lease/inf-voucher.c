#include "grid/lease/inf-voucher.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-price.h"

#include <string.h>

static const InfField voucher_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfVoucher, lease_id) },
  { "covers-ms", INF_UINT64 (InfVoucher, covers_ms), .min = 1, .max = INF_SERVED_MS_MAX },
  { "cumulative-ucredits", INF_UINT64 (InfVoucher, cumulative_ucredits) },
};
static const InfRecordType voucher_type
    = { "voucher", INF_FIELDS (InfVoucher, voucher_fields), .max_size_bytes = 256 };

static const InfField bill_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfBill, lease_id) },
  { "served-ms", INF_UINT64 (InfBill, served_ms), .max = INF_SERVED_MS_MAX },
  { "amount-ucredits", INF_UINT64 (InfBill, amount_ucredits) },
};
static const InfRecordType bill_type
    = { "bill", INF_FIELDS (InfBill, bill_fields), .max_size_bytes = 256 };

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfVoucher, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfBill, inf_record_unref)

/* Checks a decoded voucher or bill against its lease. */
static gboolean
check_statement (const InfRecordType *type, GBytes *bytes, const InfLease *lease,
                 const guint8 *lease_id, guint64 time_ms, guint64 amount_ucredits, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  gboolean is_from_host = type == &bill_type;

  if (memcmp (lease_id, terms->lease_id, sizeof terms->lease_id) != 0)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "%s is for a different lease", type->name);
  else if (!inf_signed_is_from (type, bytes, is_from_host ? &terms->host : &terms->submitter))
    g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT, "%s is not signed by the lease's %s",
                 type->name, is_from_host ? "host" : "submitter");
  /* A standby lease repays expenses, which no time explains. */
  else if (terms->slots > 0 && amount_ucredits != inf_price_cost (terms->price_ucredits, time_ms))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "%s of %" G_GUINT64_FORMAT " micro-credits for %" G_GUINT64_FORMAT
                 " ms does not match the lease's price",
                 type->name, amount_ucredits, time_ms);
  else
    return TRUE;
  return FALSE;
}

/* Returns: the monotonic time at which half an advance remains, or %G_MAXINT64 if no voucher is
 * due. Only one is in flight at a time, so a lost host is overpaid by at most one advance */
gint64
inf_voucher_schedule_get_due_us (const InfVoucherSchedule *schedule)
{
  if (schedule->is_unacknowledged || schedule->covers_ms >= schedule->funded_ms)
    return G_MAXINT64;
  return schedule->start_us
         + MAX ((gint64)schedule->covers_ms * 1000 - schedule->advance_us / 2, 0);
}

/**
 * inf_voucher_schedule_renew:
 *
 * A voucher covers the running time so far, rounded down to half an advance, plus one advance. All
 * hosts of a job are therefore paid at the same moments, and their vouchers are written to disk
 * together.
 *
 * Returns: whether a voucher was due, so that `covers_ms` has grown
 */
gboolean
inf_voucher_schedule_renew (InfVoucherSchedule *schedule, gint64 now_us)
{
  gint64 half_advance_us = schedule->advance_us / 2;

  if (now_us < inf_voucher_schedule_get_due_us (schedule))
    return FALSE;
  /* Time that was not paid for is an outage, which the host does not count either. */
  if (schedule->covers_ms > 0)
    schedule->start_us = MAX (schedule->start_us, now_us - (gint64)schedule->covers_ms * 1000);
  gint64 ran_us = (now_us - schedule->start_us) / half_advance_us * half_advance_us;
  schedule->covers_ms
      = MIN (inf_price_served_ms (ran_us + schedule->advance_us), schedule->funded_ms);
  schedule->is_unacknowledged = TRUE;
  return TRUE;
}

InfVoucher
inf_voucher_make (const InfLease *lease, guint64 covers_ms)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  InfVoucher voucher = { .covers_ms = covers_ms,
                         .cumulative_ucredits = inf_price_cost (terms->price_ucredits, covers_ms) };

  memcpy (voucher.lease_id, terms->lease_id, sizeof voucher.lease_id);
  return voucher;
}

GBytes *
inf_voucher_sign (const InfVoucher *voucher, const InfKeypair *submitter)
{
  return inf_signed_encode (&voucher_type, voucher, submitter);
}

/**
 * inf_voucher_verify:
 * @voucher: (out): the verified contents; unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, or #INF_ERROR_CORRUPT if the lease's submitter
 *   did not sign it
 */
gboolean
inf_voucher_verify (InfVoucher *voucher, GBytes *bytes, const InfLease *lease, GError **error)
{
  g_autoptr (InfVoucher) read = inf_signed_decode (&voucher_type, bytes, error);

  if (!read
      || !check_statement (&voucher_type, bytes, lease, read->lease_id, read->covers_ms,
                           read->cumulative_ucredits, error))
    return FALSE;
  *voucher = *read;
  return TRUE;
}

/* Returns: whether the untrusted @bytes are a voucher of @submitter for this lease and amount */
gboolean
inf_voucher_proves (GBytes *bytes, const InfPublicKey *submitter, const guint8 *lease_id,
                    guint64 amount_ucredits)
{
  g_autoptr (InfVoucher) read = inf_signed_decode (&voucher_type, bytes, NULL);

  return read && memcmp (read->lease_id, lease_id, sizeof read->lease_id) == 0
         && read->cumulative_ucredits == amount_ucredits
         && inf_signed_is_from (&voucher_type, bytes, submitter);
}

GBytes *
inf_bill_sign (const InfBill *bill, const InfKeypair *host)
{
  return inf_signed_encode (&bill_type, bill, host);
}

/* Like inf_voucher_verify(), but the lease's host must have signed it. */
gboolean
inf_bill_verify (InfBill *bill, GBytes *bytes, const InfLease *lease, GError **error)
{
  g_autoptr (InfBill) read = inf_signed_decode (&bill_type, bytes, error);

  if (!read
      || !check_statement (&bill_type, bytes, lease, read->lease_id, read->served_ms,
                           read->amount_ucredits, error))
    return FALSE;
  *bill = *read;
  return TRUE;
}

/**
 * inf_bill_get_payable_ucredits:
 * @bill: (nullable): the host's verified bill
 * @signed_ucredits: the amount of the highest voucher
 *
 * Returns: the final payment. Without a bill it is @signed_ucredits, because the host may hold that
 *   voucher, and would otherwise earn credits that were never paid
 */
guint64
inf_bill_get_payable_ucredits (const InfBill *bill, guint64 signed_ucredits)
{
  return bill ? MIN (bill->amount_ucredits, signed_ucredits) : signed_ucredits;
}
