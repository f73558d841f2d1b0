#include "discovery/gossip/swim/inf-rtt.h"

/* G in RFC 6298. Without it, a slightly late ack on a steady link would count as lost. */
#define GRANULARITY_US (10 * G_TIME_SPAN_MILLISECOND)

/**
 * inf_rtt_add:
 *
 * Adds a sample, which must be at least 1. The gains are 1/8 for the mean and 1/4 for the deviation
 * (RFC 6298, section 2).
 */
void
inf_rtt_add (InfRtt *rtt, guint sample_us)
{
  rtt->recent_us[rtt->next] = sample_us;
  rtt->next = (guint8)((rtt->next + 1) % INF_RTT_N_RECENT);
  if (!inf_rtt_is_known (rtt))
    {
      rtt->smoothed_us = sample_us;
      rtt->deviation_us = sample_us / 2;
      return;
    }
  guint deviation_us = MAX (rtt->smoothed_us, sample_us) - MIN (rtt->smoothed_us, sample_us);
  rtt->deviation_us = rtt->deviation_us - rtt->deviation_us / 4 + deviation_us / 4;
  rtt->smoothed_us = rtt->smoothed_us - rtt->smoothed_us / 8 + (sample_us + 7) / 8;
}

gboolean
inf_rtt_is_known (const InfRtt *rtt)
{
  return rtt->smoothed_us > 0;
}

/**
 * inf_rtt_get_min_us:
 *
 * Returns the minimum of the last four samples, or 0 if there are none. The minimum filters out
 * scheduling delays on busy machines and predicts the next sample well (Ledlie, Gardner, Seltzer:
 * "Network Coordinates in the Wild", NSDI 2007, section 3.2).
 */
guint
inf_rtt_get_min_us (const InfRtt *rtt)
{
  guint min_us = 0;

  for (guint i = 0; i < INF_RTT_N_RECENT; i++)
    if (rtt->recent_us[i] > 0 && (min_us == 0 || rtt->recent_us[i] < min_us))
      min_us = rtt->recent_us[i];
  return min_us;
}

/**
 * inf_rtt_get_timeout_us:
 *
 * Returns the retransmission timeout of RFC 6298, section 2, without its lower and upper bounds.
 */
gint64
inf_rtt_get_timeout_us (const InfRtt *rtt)
{
  return (gint64)rtt->smoothed_us + MAX (GRANULARITY_US, 4 * (gint64)rtt->deviation_us);
}
