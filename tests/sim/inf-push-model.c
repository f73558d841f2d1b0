#include "tests/sim/inf-push-model.h"

#include "tests/sim/inf-sim-random.h"

/**
 * inf_push_model_run:
 * @fan_out: the number of messages that each informed node sends per round
 * @loss: the probability that a message is lost
 *
 * Simulates plain push gossip as a baseline (Demers et al., 1987; Karp, Schindelhauer, Shenker,
 * Vöcking, 2000). In each synchronous round, every informed node sends to @fan_out random nodes.
 * The model shares no code with the protocol.
 *
 * Returns: the number of rounds until all nodes are informed, or @max_rounds + 1
 */
guint
inf_push_model_run (guint n_nodes, guint fan_out, double loss, guint64 seed, guint max_rounds)
{
  InfSimRandom random = { seed };
  g_autofree guint *knowing = g_new (guint, n_nodes);
  g_autofree gboolean *knows = g_new0 (gboolean, n_nodes);
  guint n_knowing = 1;

  knows[0] = TRUE;
  knowing[0] = 0;
  for (guint round = 1; round <= max_rounds; round++)
    {
      guint n_before = n_knowing;
      for (guint i = 0; i < n_before * fan_out; i++)
        {
          guint sender = knowing[i / fan_out];
          guint other = (guint)inf_sim_random_below (&random, n_nodes - 1);
          other += other >= sender ? 1 : 0;
          if (inf_sim_random_unit (&random) < loss || knows[other])
            continue;
          knows[other] = TRUE;
          knowing[n_knowing++] = other;
        }
      if (n_knowing == n_nodes)
        return round;
    }
  return max_rounds + 1;
}
