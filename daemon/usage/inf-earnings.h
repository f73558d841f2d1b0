#pragma once

#include "common/host/inf-host-views.h"

/**
 * InfEarning:
 *
 * An amount that was earned, and the time of its ledger entry.
 */
typedef struct
{
  gint64 time_unix_us;
  guint64 amount_ucredits;
} InfEarning;

GArray *inf_earnings_by_day (const GArray *earnings, guint n_days, GDateTime *now);
gint64 inf_day_begin_unix_us (GDateTime *now, int days);
