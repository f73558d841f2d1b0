#pragma once

#include "grid/inf-job-context.h"
#include "grid/lease/inf-voucher.h"

#include <gio/gio.h>

#define INF_TYPE_LEASE_PAYER (inf_lease_payer_get_type ())
G_DECLARE_FINAL_TYPE (InfLeasePayer, inf_lease_payer, INF, LEASE_PAYER, GObject)

/**
 * InfLeasePayer:
 *
 * Pays for one lease at regular intervals while the program is running. Each payment is a voucher,
 * a signed promise to pay for the running time so far. The payer records the voucher in the ledger,
 * sends it, and passes the host's acknowledgement to #InfMeterClient.
 *
 * Signals:
 *
 * `spent` (guint64 ucredits): the cost of the running time so far
 *
 * `credits-low`: the reserved credits only cover the program's grace period; emitted once
 *
 * `ended` (int code, char *reason): no more vouchers will be signed; emitted once
 */

InfLeasePayer *inf_lease_payer_new (InfJobContext *context, InfEndpoint *endpoint,
                                    const char *host_name, InfLease *lease,
                                    guint64 escrowed_ucredits, gint64 time_limit_us);

gboolean inf_lease_payer_start (InfLeasePayer *payer, gint64 now_us, GError **error);
void inf_lease_payer_extend (InfLeasePayer *payer, guint64 escrowed_ucredits, gint64 time_limit_us);
void inf_lease_payer_finish (InfLeasePayer *payer);
guint64 inf_lease_payer_get_spent_ucredits (InfLeasePayer *payer);
gint64 inf_lease_payer_get_outage_us (InfLeasePayer *payer);
gboolean inf_lease_payer_is_started (InfLeasePayer *payer);

void inf_lease_payer_settle (InfLeasePayer *payer, const InfBill *bill,
                             InfSettlement *ret_settlement);
