#pragma once

#include "common/inf-credits.h"

char *inf_ui_format_integer (const char *text);
char *inf_ui_format_count (guint64 count);
char *inf_ui_format_credits (gint64 ucredits);
char *inf_ui_format_cost (gint64 ucredits);
char *inf_ui_format_balance (gint64 ucredits);
char *inf_ui_format_change (gint64 ucredits);
char *inf_ui_format_price (guint64 ucredits_per_second);
char *inf_ui_format_paid_price (guint64 ucredits_per_second, gint64 paid_us);
char *inf_ui_format_size (guint64 size_bytes);
char *inf_ui_format_percent (double percent);
char *inf_ui_format_duration (gint64 duration_us);
char *inf_ui_format_hours (double duration_s);
char *inf_ui_format_run_time (gint64 duration_us);
char *inf_ui_format_round_trip (gint64 rtt_us);
char *inf_ui_format_age (gint64 ago_ms);
char *inf_ui_format_time (gint64 unix_us);
char *inf_ui_format_until (gint64 until_unix_us, gint64 now_unix_us);
char *inf_ui_format_short_id (const char *peer_id);
char *inf_ui_format_minutes (guint minutes_of_day);
