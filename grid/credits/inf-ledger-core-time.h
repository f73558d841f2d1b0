#pragma once

#include "grid/credits/inf-ledger.h"
#include "libinfinity/views/inf-core-time-view.h"

void inf_ledger_count_used_time (InfLedger *ledger, const InfLeaseTerms *terms, guint64 served_ms,
                                 gint64 now_unix_us);
void inf_ledger_count_given_time (InfLedger *ledger, const InfLeaseTerms *terms,
                                  const char *submitter_name, const char *job_name,
                                  guint64 served_ms, gint64 now_unix_us);
InfCoreTimeView *inf_ledger_sum_core_time (InfLedger *ledger, gint64 since_unix_us, GError **error);
