#pragma once

#include <glib.h>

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

/**
 * InfEarningDay:
 * @begin_unix_us: the start of the day, in local time
 * @amount_ucredits: the amount earned that day
 * @n_leases: the number of leases that earned it
 */
typedef struct
{
  gint64 begin_unix_us;
  guint64 amount_ucredits;
  guint n_leases;
} InfEarningDay;

GArray *inf_earnings_by_day (const GArray *earnings, guint n_days, GDateTime *now);
gint64 inf_day_begin_unix_us (GDateTime *now, int days);
