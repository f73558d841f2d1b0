#include "discovery/gossip/swim/inf-probe-schedule.h"

/* A probe schedule that all nodes compute independently. Time is divided into ticks (SWIM's
 * protocol periods), and the live nodes form a ring ordered by ID. In each tick, every node
 * probes the node that is a certain number of positions (the stride) ahead of it, and all nodes
 * use the same stride. If their peer lists and clocks agree, every node is therefore probed
 * exactly once per tick. The time within the tick depends only on the target, so a failed node
 * is probed within one tick. (With the independent shuffles of SWIM section 4.3, a node goes
 * unprobed for one tick with probability 1/e, and for five ticks one time in 150.)
 *
 * With N nodes, a cycle of N - 1 ticks uses every stride once, so each node probes all others
 * once per cycle. The strides are derived from a grid secret, so outsiders cannot predict them.
 * If the peer lists differ, the strides are uncorrelated and the schedule degrades to that of
 * plain SWIM. */

/* SplitMix64's finalizer (Steele, Lea, Flood, 2014). */
static guint64
mix (guint64 value)
{
  value += G_GUINT64_CONSTANT (0x9e3779b97f4a7c15);
  value = (value ^ value >> 30) * G_GUINT64_CONSTANT (0xbf58476d1ce4e5b9);
  value = (value ^ value >> 27) * G_GUINT64_CONSTANT (0x94d049bb133111eb);
  return value ^ value >> 31;
}

static guint64
greatest_common_divisor (guint64 a, guint64 b)
{
  while (b != 0)
    {
      guint64 rest = a % b;
      a = b;
      b = rest;
    }
  return a;
}

/* Chooses a factor that is coprime to @n_others, so that (factor * j + offset) % n_others takes
 * every value once as j runs from 0 to n_others - 1. */
static guint64
choose_factor (guint64 hash, guint64 n_others)
{
  guint64 factor = 1 + hash % n_others;

  while (greatest_common_divisor (factor, n_others) != 1)
    factor = 1 + factor % n_others;
  return factor;
}

/**
 * inf_probe_schedule_get_target:
 * @secret: a secret that all members of the grid share
 * @tick: the number of probe intervals since the Unix epoch
 * @index: this node's position among the live nodes, ordered by short ID (hint)
 * @n_live: the number of live nodes including this one, at least 2
 *
 * Returns: the position of the node to probe in @tick
 */
guint
inf_probe_schedule_get_target (guint64 secret, guint64 tick, guint index, guint n_live)
{
  guint64 n_others = n_live - 1;
  guint64 hash = mix (secret ^ mix (tick / n_others) ^ mix (n_others << 32));
  guint64 factor = choose_factor (hash, n_others);
  guint64 offset = mix (hash) % n_others;
  guint64 stride = 1 + (factor * (tick % n_others) + offset) % n_others;

  return (guint)((index + stride) % n_live);
}

/**
 * inf_probe_schedule_get_phase_us:
 *
 * Returns when the peer with the short ID @target is probed, as an offset from the start of each
 * probe interval.
 */
gint64
inf_probe_schedule_get_phase_us (guint64 secret, guint64 target, gint64 period_us)
{
  return (gint64)(mix (secret ^ mix (target)) % (guint64)period_us);
}
