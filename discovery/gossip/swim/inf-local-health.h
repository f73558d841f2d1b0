#pragma once

#include <glib.h>

#define INF_LOCAL_HEALTH_WORST 8

/**
 * InfLocalHealth:
 * @score: from 0 (healthy) to %INF_LOCAL_HEALTH_WORST
 *
 * Estimates how likely it is that failed probes are this node's own fault. Initialize it to zero.
 */
typedef struct
{
  guint score;
} InfLocalHealth;

void inf_local_health_worsen (InfLocalHealth *health);
void inf_local_health_improve (InfLocalHealth *health);
gint64 inf_local_health_scale (const InfLocalHealth *health, gint64 interval_us);
