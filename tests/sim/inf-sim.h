#pragma once

#include "discovery/gossip/swim/inf-swim.h"
#include "tests/sim/inf-population.h"
#include "tests/sim/inf-sim-net.h"

#include <glib.h>

/**
 * InfSimConfig:
 * @n_nodes: at most the size of the population
 * @seed: determines the entire run
 * @loss: the probability that a datagram is lost, from 0 to 1
 * @has_multicast: whether all nodes are on one LAN
 * @skew_us: the maximum wall-clock offset, in either direction
 * @drift_ppm: the maximum clock drift, in either direction
 */
typedef struct
{
  guint n_nodes;
  guint64 seed;
  double loss;
  InfSimDelay delay;
  gboolean has_multicast;
  gint64 skew_us;
  guint drift_ppm;
} InfSimConfig;

/**
 * InfSimState:
 * @INF_SIM_OFF: never started
 * @INF_SIM_RUNNING: running normally
 * @INF_SIM_STOPPED: the process is stopped, and the kernel queues its datagrams
 * @INF_SIM_KILLED: the process has exited, and the kernel refuses connections
 * @INF_SIM_LOST: the machine is off or disconnected
 */
typedef enum
{
  INF_SIM_OFF,
  INF_SIM_RUNNING,
  INF_SIM_STOPPED,
  INF_SIM_KILLED,
  INF_SIM_LOST,
} InfSimState;

/**
 * InfSimTraffic:
 * @n_bytes: the bytes sent, including encryption overhead but not UDP and IP headers
 */
typedef struct
{
  guint64 n_datagrams;
  guint64 n_bytes;
} InfSimTraffic;

/**
 * InfSim:
 *
 * A simulated grid. Each node runs the same #InfSwim code as infinityd, in virtual time and over a
 * virtual network.
 */
typedef struct _InfSim InfSim;

/**
 * InfSimObserver:
 * @node: the node that reports the event
 * @event: the event, from %INF_SWIM_JOINED to %INF_SWIM_LEFT
 * @subject: the node that the event is about
 */
typedef void (*InfSimObserver) (InfSim *sim, guint node, InfSwimActionType event, guint subject,
                                gpointer data);

typedef void (*InfSimCall) (InfSim *sim, guint node, gpointer data);
typedef gboolean (*InfSimPredicate) (InfSim *sim, gpointer data);

void inf_sim_make_address (guint number, InfAddress *ret_address);

InfSim *inf_sim_new (InfPopulation *population, const InfSimConfig *config);
void inf_sim_free (InfSim *sim);

const InfSimConfig *inf_sim_get_config (const InfSim *sim);
gint64 inf_sim_get_now_us (const InfSim *sim);
guint64 inf_sim_get_trace (const InfSim *sim);
InfSimNet *inf_sim_get_net (InfSim *sim);
InfSimRandom *inf_sim_get_random (InfSim *sim);
const InfSimTraffic *inf_sim_get_traffic (const InfSim *sim);
guint64 inf_sim_count_events (const InfSim *sim);
InfSwim *inf_sim_get_swim (const InfSim *sim, guint node);
InfSimState inf_sim_get_state (const InfSim *sim, guint node);
const InfPeer *inf_sim_find_peer (const InfSim *sim, guint node, guint subject);
gint64 inf_sim_get_local_us (const InfSim *sim, guint node);

void inf_sim_set_multicast (InfSim *sim, gboolean has_multicast);
void inf_sim_observe (InfSim *sim, InfSimObserver observer, gpointer data);
void inf_sim_at (InfSim *sim, gint64 at_us, InfSimCall call, guint node, gpointer data);

void inf_sim_start (InfSim *sim, guint node);
void inf_sim_start_converged (InfSim *sim);
void inf_sim_add_seed (InfSim *sim, guint node, guint seed);
void inf_sim_kill (InfSim *sim, guint node);
void inf_sim_lose (InfSim *sim, guint node);
void inf_sim_stop (InfSim *sim, guint node);
void inf_sim_resume (InfSim *sim, guint node);
void inf_sim_collect (InfSim *sim, guint node);

void inf_sim_run (InfSim *sim, gint64 for_us);
gint64 inf_sim_run_until (InfSim *sim, InfSimPredicate predicate, gpointer data, gint64 at_most_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSim, inf_sim_free)
