#pragma once

#include <glib.h>

#define INF_RTT_N_RECENT 4

/**
 * InfRtt:
 * @smoothed_us: the smoothed round-trip time, or 0 if unknown
 * @deviation_us: the smoothed deviation
 * @recent_us: a ring buffer of the latest samples, with 0 in unused slots
 * @next: the index of the oldest sample
 *
 * A round-trip time estimator for one peer. Initialize it to zero; it needs no cleanup.
 */
typedef struct
{
  guint smoothed_us;
  guint deviation_us;
  guint recent_us[INF_RTT_N_RECENT];
  guint8 next;
} InfRtt;

void inf_rtt_add (InfRtt *rtt, guint sample_us);

gboolean inf_rtt_is_known (const InfRtt *rtt);
guint inf_rtt_get_min_us (const InfRtt *rtt);
gint64 inf_rtt_get_timeout_us (const InfRtt *rtt);
