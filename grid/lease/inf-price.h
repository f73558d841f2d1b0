#pragma once

#include "common/inf-credits.h"

/* Every amount fits in a signed 64-bit integer, the type that SQLite and D-Bus use for it. */
#define INF_UCREDITS_MAX ((guint64)G_MAXINT64)

/* The longest billable time: 100 years. */
#define INF_SERVED_MS_MAX G_GUINT64_CONSTANT (3155760000000)

guint64 inf_price_rate (guint64 price_ucredits, guint slots, guint slots_total,
                        guint64 memory_bytes, guint64 memory_total_bytes);
guint64 inf_price_add_gpus (guint64 rate_ucredits, guint64 price_ucredits, guint gpus,
                            guint gpus_total);
guint64 inf_price_served_ms (gint64 elapsed_us);
guint64 inf_price_cost (guint64 price_ucredits, guint64 served_ms);
guint64 inf_price_affordable_ms (guint64 price_ucredits, guint64 budget_ucredits);
guint64 inf_ucredits_add (guint64 a, guint64 b);
gint64 inf_balance_add (gint64 a, gint64 b);
