#pragma once

#include "grid/lease/inf-lease.h"

#include <glib.h>

/**
 * InfVoucher:
 * @covers_ms: the total running time paid so far
 * @cumulative_ucredits: the cost of @covers_ms at the lease's price
 *
 * The submitter's signed promise to pay up to @cumulative_ucredits. It replaces all earlier
 * vouchers of the lease.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint64 covers_ms;
  guint64 cumulative_ucredits;
} InfVoucher;

/**
 * InfBill:
 * @served_ms: the running time by the host's clock, rounded up and capped at the time that vouchers
 *   cover
 * @amount_ucredits: the cost of @served_ms at the lease's price
 *
 * The host's signed statement of what a finished lease cost.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint64 served_ms;
  guint64 amount_ucredits;
} InfBill;

/**
 * InfVoucherSchedule:
 * @advance_us: how far in advance to pay
 * @funded_ms: the most running time to pay for; may be raised
 * @start_us: the monotonic time of the launch, plus the length of all outages
 * @covers_ms: the running time that the latest voucher covers
 * @is_unacknowledged: set for each new voucher; the caller clears it when the host has replied
 *
 * Decides when and how much a submitter pays for one lease.
 */
typedef struct
{
  gint64 advance_us;
  guint64 funded_ms;
  gint64 start_us;
  guint64 covers_ms;
  gboolean is_unacknowledged;
} InfVoucherSchedule;

gint64 inf_voucher_schedule_get_due_us (const InfVoucherSchedule *schedule);
gboolean inf_voucher_schedule_renew (InfVoucherSchedule *schedule, gint64 now_us);

InfVoucher inf_voucher_make (const InfLease *lease, guint64 covers_ms);
GBytes *inf_voucher_sign (const InfVoucher *voucher, const InfKeypair *submitter);
gboolean inf_voucher_verify (InfVoucher *voucher, GBytes *bytes, const InfLease *lease,
                             GError **error);
gboolean inf_voucher_proves (GBytes *bytes, const InfPublicKey *submitter, const guint8 *lease_id,
                             guint64 amount_ucredits);

GBytes *inf_bill_sign (const InfBill *bill, const InfKeypair *host);
gboolean inf_bill_verify (InfBill *bill, GBytes *bytes, const InfLease *lease, GError **error);
guint64 inf_bill_get_payable_ucredits (const InfBill *bill, guint64 signed_ucredits);
