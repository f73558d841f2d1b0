#pragma once

#include "grid/submit/inf-job-queue.h"

#define INF_TYPE_SETTLEMENT_SENDER (inf_settlement_sender_get_type ())
G_DECLARE_FINAL_TYPE (InfSettlementSender, inf_settlement_sender, INF, SETTLEMENT_SENDER, GObject)

/**
 * InfSettlementSender:
 *
 * Resends the final payments (settlements) that are in the ledger and that their hosts have not
 * confirmed.
 */

InfSettlementSender *inf_settlement_sender_new (InfJobContext *context, InfJobQueue *jobs);
void inf_settlement_sender_settle_orphans (InfSettlementSender *self, InfJobQueue *jobs);
