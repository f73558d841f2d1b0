#pragma once

#include "grid/credits/inf-ledger.h"
#include "libinfinity/views/host/inf-host-views.h"

GArray *inf_earnings_by_day (const GArray *earnings, guint n_days, GDateTime *now);
gint64 inf_day_begin_unix_us (GDateTime *now, int days);
