#include "tests/sim/inf-sim-private.h"

/* Node state transitions:
 *
 *   off, killed, lost ──start──→ running ──kill──→ killed
 *                                  ↑ │ └───lose──→ lost
 *                           resume │ │ stop
 *                                  │ ↓
 *                                stopped */
#define PORT 7848

/* The same threshold for a stopped process as in inf-gossip.c. */
#define STOPPED_US (15 * G_USEC_PER_SEC)

/**
 * inf_sim_start:
 *
 * Starts a node that has no process, with a higher incarnation than its saved one.
 */
void
inf_sim_start (InfSim *sim, guint number)
{
  InfSimNode *node = &sim->nodes[number];
  guint64 seed = inf_sim_mix (inf_sim_mix (sim->config.seed, number), ++node->n_starts);
  gint64 local_us = inf_sim_get_local_us (sim, number);
  InfAddress address;

  g_assert (!node->swim);
  node->swim = inf_swim_new (inf_population_get_membership (sim->population, number),
                             &inf_swim_default_timing, seed, ++node->incarnation, PORT, local_us,
                             INF_POPULATION_UNIX_US + sim->now_us + node->skew_us);
  inf_swim_share_verify_cache (node->swim, sim->verify_cache);
  node->state = INF_SIM_RUNNING;
  node->timer_us = G_MAXINT64;
  inf_sim_make_address (number, &address);
  inf_swim_set_addresses (node->swim, &address, 1, local_us);
  inf_swim_set_session (node->swim, node->n_starts, local_us);
  inf_sim_collect (sim, number);
}

/**
 * inf_sim_add_seed:
 *
 * Gives the running node @number the address of node @seed.
 */
void
inf_sim_add_seed (InfSim *sim, guint number, guint seed)
{
  InfAddress address;

  inf_sim_make_address (seed, &address);
  inf_swim_add_seed (sim->nodes[number].swim, &address, inf_sim_get_local_us (sim, number));
  inf_sim_collect (sim, number);
}

/* A node's certificate and record. They are copied into a compact array because 10,000 nodes
 * read them 100 million times. */
typedef struct
{
  InfCertificate *certificate;
  InfPeerRecord *record;
  guint number;
} Identity;

static int
compare_hints (gconstpointer a, gconstpointer b, gpointer data)
{
  const InfSim *sim = data;
  guint64 first = inf_population_get_hint (sim->population, ((const Identity *)a)->number);
  guint64 second = inf_population_get_hint (sim->population, ((const Identity *)b)->number);

  return (first > second) - (first < second);
}

static Identity *
collect_identities (InfSim *sim)
{
  guint n_nodes = sim->config.n_nodes;
  Identity *identities = g_new (Identity, n_nodes);

  for (guint i = 0; i < n_nodes; i++)
    {
      const InfPeer *self = inf_sim_find_peer (sim, i, i);
      identities[i] = (Identity){ self->certificate, self->record, i };
    }
  /* Sort in roster order, so that every insertion is an append. */
  g_qsort_with_data (identities, (int)n_nodes, sizeof *identities, compare_hints, sim);
  return identities;
}

/**
 * inf_sim_start_converged:
 *
 * Starts all nodes with complete rosters, as in a long-running grid. No node may be running yet.
 */
void
inf_sim_start_converged (InfSim *sim)
{
  guint n_nodes = sim->config.n_nodes;

  for (guint i = 0; i < n_nodes; i++)
    {
      inf_sim_start (sim, i);
      inf_swim_tick (sim->nodes[i].swim, inf_sim_get_local_us (sim, i));
      InfSwimAction *action;
      while ((action = inf_swim_next_action (sim->nodes[i].swim)))
        inf_swim_action_free (action);
    }
  g_autofree Identity *identities = collect_identities (sim);
  for (guint i = 0; i < n_nodes; i++)
    {
      gint64 local_us = inf_sim_get_local_us (sim, i);
      for (guint j = 0; j < n_nodes; j++)
        inf_swim_add_known (sim->nodes[i].swim, identities[j].certificate, identities[j].record,
                            NULL, local_us);
      inf_sim_collect (sim, i);
    }
}

static void
end_process (InfSim *sim, guint number, InfSimState state)
{
  InfSimNode *node = &sim->nodes[number];

  g_clear_pointer (&node->swim, inf_swim_free);
  for (guint i = 0; node->inbox && i < node->inbox->len; i++)
    g_bytes_unref (g_array_index (node->inbox, InfEvent, i).data);
  g_clear_pointer (&node->inbox, g_array_unref);
  node->inbox_bytes = 0;
  node->state = state;
  inf_sim_add_to_trace (sim, (guint64)number << 8 | state);
}

/**
 * inf_sim_kill:
 *
 * Kills the node's process. Its machine stays up and refuses connections.
 */
void
inf_sim_kill (InfSim *sim, guint number)
{
  end_process (sim, number, INF_SIM_KILLED);
}

/**
 * inf_sim_lose:
 *
 * Simulates a power failure or an unplugged cable.
 */
void
inf_sim_lose (InfSim *sim, guint number)
{
  end_process (sim, number, INF_SIM_LOST);
}

/**
 * inf_sim_stop:
 *
 * Stops the process of a running node, like SIGSTOP.
 */
void
inf_sim_stop (InfSim *sim, guint number)
{
  InfSimNode *node = &sim->nodes[number];

  g_assert (node->state == INF_SIM_RUNNING);
  node->state = INF_SIM_STOPPED;
}

/**
 * inf_sim_resume:
 *
 * Resumes a stopped node. Like infinityd, it detects the pause and reads the queued datagrams
 * before running its timers.
 */
void
inf_sim_resume (InfSim *sim, guint number)
{
  InfSimNode *node = &sim->nodes[number];
  gint64 local_us = inf_sim_get_local_us (sim, number);

  g_assert (node->state == INF_SIM_STOPPED);
  node->state = INF_SIM_RUNNING;
  node->timer_us = G_MAXINT64;
  gint64 late_us = local_us - inf_swim_get_deadline_us (node->swim);
  if (late_us >= STOPPED_US)
    inf_swim_resumed (node->swim, late_us, local_us);
  inf_sim_deliver_inbox (sim, number);
}
