#include "tests/sim/inf-sim-net.h"

#include <math.h>

#define LAN_LEAST_US 200
#define LAN_SPREAD_US 1800
#define WAN_LEAST_US 1000
#define WAN_ACROSS_US 80000
/* A Pareto distribution with shape 1: a delay exceeds w with probability JUMPY_LEAST_US / w. */
#define JUMPY_LEAST_US 2000
#define JUMPY_MOST_US 2000000

typedef struct
{
  double x, y;
  guint side;
} Position;

struct _InfSimNet
{
  InfSimDelay delay;
  double loss;
  InfSimRandom random;
  Position *positions;
  GHashTable *blocked; /* set of (from, to), or NULL if empty */
};

/**
 * inf_sim_net_new:
 * @loss: the probability that a datagram is lost, from 0 to 1
 *
 * Returns: (transfer full): a fully connected network
 */
InfSimNet *
inf_sim_net_new (guint n_nodes, InfSimDelay delay, double loss, guint64 seed)
{
  InfSimNet *net = g_new0 (InfSimNet, 1);

  net->delay = delay;
  net->loss = loss;
  net->random.state = seed;
  net->positions = g_new0 (Position, n_nodes);
  for (guint i = 0; i < n_nodes; i++)
    {
      net->positions[i].x = inf_sim_random_unit (&net->random);
      net->positions[i].y = inf_sim_random_unit (&net->random);
    }
  return net;
}

void
inf_sim_net_free (InfSimNet *net)
{
  if (!net)
    return;
  g_clear_pointer (&net->blocked, g_hash_table_unref);
  g_free (net->positions);
  g_free (net);
}

void
inf_sim_net_set_loss (InfSimNet *net, double loss)
{
  net->loss = loss;
}

/**
 * inf_sim_net_set_side:
 *
 * Moves @node to one side of a partition. Nodes on different sides cannot communicate. All nodes
 * start on side 0.
 */
void
inf_sim_net_set_side (InfSimNet *net, guint node, guint side)
{
  net->positions[node].side = side;
}

static gint64
make_key (guint from, guint to)
{
  return (gint64)((guint64)from << 32 | to);
}

/**
 * inf_sim_net_block:
 *
 * Drops all traffic from @from to @to. The reverse direction is not affected.
 */
void
inf_sim_net_block (InfSimNet *net, guint from, guint to)
{
  gint64 key = make_key (from, to);

  if (!net->blocked)
    net->blocked = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  g_hash_table_add (net->blocked, g_memdup2 (&key, sizeof key));
}

void
inf_sim_net_unblock (InfSimNet *net, guint from, guint to)
{
  gint64 key = make_key (from, to);

  if (net->blocked)
    g_hash_table_remove (net->blocked, &key);
}

gboolean
inf_sim_net_is_open (const InfSimNet *net, guint from, guint to)
{
  gint64 key = make_key (from, to);

  return net->positions[from].side == net->positions[to].side
         && !(net->blocked && g_hash_table_contains (net->blocked, &key));
}

/**
 * inf_sim_net_draw_delay_us:
 *
 * Returns a random one-way delay for a datagram.
 */
gint64
inf_sim_net_draw_delay_us (InfSimNet *net, guint from, guint to)
{
  double chance = inf_sim_random_unit (&net->random);
  const Position *a = &net->positions[from], *b = &net->positions[to];

  if (net->delay == INF_SIM_LAN)
    return LAN_LEAST_US + (gint64)(LAN_SPREAD_US * chance * chance * chance);
  if (net->delay == INF_SIM_JUMPY)
    return LAN_LEAST_US + (gint64)MIN (JUMPY_LEAST_US / (1 - chance), JUMPY_MOST_US);
  double distance = sqrt ((a->x - b->x) * (a->x - b->x) + (a->y - b->y) * (a->y - b->y));
  return WAN_LEAST_US + (gint64)(WAN_ACROSS_US * distance * (0.9 + 0.2 * chance));
}

/**
 * inf_sim_net_transmit:
 *
 * Decides whether a datagram arrives and, if so, sets @ret_delay_us.
 */
gboolean
inf_sim_net_transmit (InfSimNet *net, guint from, guint to, gint64 *ret_delay_us)
{
  if (!inf_sim_net_is_open (net, from, to) || inf_sim_random_unit (&net->random) < net->loss)
    return FALSE;
  *ret_delay_us = inf_sim_net_draw_delay_us (net, from, to);
  return TRUE;
}
