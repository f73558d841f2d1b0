#pragma once

#include "tests/sim/inf-sim-random.h"

#include <glib.h>

/**
 * InfSimDelay:
 * @INF_SIM_LAN: 0.2 to 2 ms one way, usually at the low end
 * @INF_SIM_WAN: the distance between random points on a plane about 80 ms wide, ± 10%
 * @INF_SIM_JUMPY: a LAN of overloaded machines: half of the delays are below 4 ms, 10% are above 20
 *   ms, and 1% are above 200 ms
 */
typedef enum
{
  INF_SIM_LAN,
  INF_SIM_WAN,
  INF_SIM_JUMPY,
} InfSimDelay;

/**
 * InfSimNet:
 *
 * The network model, which decides whether and when a datagram arrives.
 */
typedef struct _InfSimNet InfSimNet;

InfSimNet *inf_sim_net_new (guint n_nodes, InfSimDelay delay, double loss, guint64 seed);
void inf_sim_net_free (InfSimNet *net);

void inf_sim_net_set_loss (InfSimNet *net, double loss);
void inf_sim_net_set_side (InfSimNet *net, guint node, guint side);
void inf_sim_net_block (InfSimNet *net, guint from, guint to);
void inf_sim_net_unblock (InfSimNet *net, guint from, guint to);

gboolean inf_sim_net_is_open (const InfSimNet *net, guint from, guint to);
gint64 inf_sim_net_draw_delay_us (InfSimNet *net, guint from, guint to);
gboolean inf_sim_net_transmit (InfSimNet *net, guint from, guint to, gint64 *ret_delay_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSimNet, inf_sim_net_free)
