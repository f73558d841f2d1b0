#pragma once

#include "grid/submit/inf-job-queue.h"

#define INF_TYPE_SETTLEMENT_SENDER (inf_settlement_sender_get_type ())
G_DECLARE_FINAL_TYPE (InfSettlementSender, inf_settlement_sender, INF, SETTLEMENT_SENDER, GObject)

/**
 * InfSettlementSender:
 *
 * Repeats `lease.close` for the leases that are settled in the ledger, until their hosts confirm
 * it.
 */

InfSettlementSender *inf_settlement_sender_new (InfJobContext *context, InfJobStore *job_store,
                                                InfJobQueue *jobs);
void inf_settlement_sender_watch (InfSettlementSender *self, InfJobQueue *jobs);
void inf_settlement_sender_settle_guest (InfSettlementSender *self, InfLease *standby_lease);
void inf_settlement_sender_settle_orphans (InfSettlementSender *self, InfJobQueue *jobs);
