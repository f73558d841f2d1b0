#include "discovery/gossip/swim/inf-local-health.h"

/* A node that is overloaded or badly connected lengthens its timeouts, so that it does not
 * report healthy peers as failed. This is the local health multiplier of Lifeguard (Dadgar,
 * Phillips, Currey, 2018, section IV-A). */

/**
 * inf_local_health_worsen:
 *
 * Raises the score, which lengthens timeouts. Call this after a sign of a local problem: none of
 * the peers that were asked to repeat a probe replied, other nodes suspected that this node had
 * failed, or a timer fired late.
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
 * Returns @interval_us multiplied by 1 + the score, so that a node with local problems waits
 * longer.
 */
gint64
inf_local_health_scale (const InfLocalHealth *health, gint64 interval_us)
{
  return interval_us * (1 + health->score);
}
