#pragma once

#include <glib.h>

#define INF_UCREDITS_PER_CREDIT G_GINT64_CONSTANT (1000000)
/* The price per second of a node whose owner has not set one. */
#define INF_DEFAULT_PRICE_UCREDITS INF_UCREDITS_PER_CREDIT

char *inf_credits_format (gint64 ucredits);
guint64 inf_credits_round_up (guint64 ucredits);
char *inf_credits_format_exact (gint64 ucredits);
char *inf_credits_format_rate (gint64 ucredits, gint64 paid_us);
const char *inf_credits_get_unit (const char *amount);
gint64 inf_credits_get_paid_us (guint64 ucredits, guint64 rate_ucredits);
char *inf_ucredits_to_text (gint64 ucredits);
char *inf_localize_number (char *number);
