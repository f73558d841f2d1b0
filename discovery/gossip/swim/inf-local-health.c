#include "discovery/gossip/swim/inf-local-health.h"

/* The local health multiplier of Lifeguard (Dadgar, Phillips, Currey, 2018, section IV-A). */

/**
 * inf_local_health_worsen:
 *
 * Raises the score after a sign of a local problem: no relay replied, this node had to refute a
 * suspicion, or its timer fired late.
 */
void
inf_local_health_worsen (InfLocalHealth *health)
{
  health->score = MIN (health->score + 1, INF_LOCAL_HEALTH_WORST);
}

/**
 * inf_local_health_improve:
 *
 * Lowers the score after a probe was acknowledged in time.
 */
void
inf_local_health_improve (InfLocalHealth *health)
{
  if (health->score > 0)
    health->score--;
}

/**
 * inf_local_health_scale:
 *
 * Scales a timeout by the local health multiplier.
 */
gint64
inf_local_health_scale (const InfLocalHealth *health, gint64 interval_us)
{
  return interval_us * (1 + health->score);
}
