#pragma once

#include "grid/lease/inf-lease.h"

#include <glib.h>

/**
 * InfVoucher:
 * @sequence: 1 for the first voucher of a lease, then incremented for each
 * @covers_ms: the total running time paid so far
 * @cumulative_ucredits: the cost of @covers_ms at the lease's price
 *
 * The submitter's signed promise to pay up to @cumulative_ucredits. It replaces all earlier
 * vouchers of the lease.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint64 sequence;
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
 * InfSettlement:
 * @served_ms: the running time that is paid
 * @amount_ucredits: the cost of @served_ms
 *
 * The amount that a submitter records as paid when it closes a lease.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint64 served_ms;
  guint64 amount_ucredits;
} InfSettlement;

GBytes *inf_voucher_sign (const InfVoucher *voucher, const InfKeypair *submitter);
gboolean inf_voucher_verify (InfVoucher *voucher, GBytes *bytes, const InfLease *lease,
                             GError **error);
gboolean inf_voucher_proves (GBytes *bytes, const InfPublicKey *submitter, const guint8 *lease_id,
                             guint64 amount_ucredits);

GBytes *inf_bill_sign (const InfBill *bill, const InfKeypair *host);
gboolean inf_bill_verify (InfBill *bill, GBytes *bytes, const InfLease *lease, GError **error);
