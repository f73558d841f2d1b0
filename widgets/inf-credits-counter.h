#pragma once

#include <glib.h>

/**
 * InfCreditsCounter:
 * @from_ucredits: the amount displayed at @from_us
 * @to_ucredits: the last reported amount
 * @from_us: the monotonic time of the last update
 * @rate: the expected change in microcredits per second
 *
 * An animated amount of credits. The displayed value eases to each new amount within
 * %INF_CREDITS_GLIDE_US and is then extrapolated at @rate, so it never jumps.
 */
typedef struct
{
  gint64 from_ucredits;
  gint64 to_ucredits;
  gint64 from_us;
  double rate;
  gboolean is_set;
} InfCreditsCounter;

#define INF_CREDITS_GLIDE_US (600 * G_TIME_SPAN_MILLISECOND)

void inf_credits_counter_update (InfCreditsCounter *counter, gint64 ucredits, double rate,
                                 gint64 now_us);
gint64 inf_credits_counter_get (const InfCreditsCounter *counter, gint64 now_us);
guint inf_credits_counter_get_wait_ms (const InfCreditsCounter *counter, gint64 now_us);
