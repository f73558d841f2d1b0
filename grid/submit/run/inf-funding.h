#pragma once

#include "grid/submit/lease/inf-lease-clients.h"

/* Raises the running time that a run's credits cover. @clients has an #InfLeaseClient with a lease
 * for each host. Errors are those of inf_ledger_raise_escrows(). */

gboolean inf_funding_can_reserve (InfLedger *ledger, GPtrArray *clients, gint64 funded_us,
                                  GError **error);
gboolean inf_funding_reserve (InfLedger *ledger, GPtrArray *clients, gint64 funded_us,
                              GError **error);
void inf_funding_renew_vouchers (const InfRun *run, GPtrArray *clients);
void inf_funding_top_up (InfLeaseClients *hosts);
