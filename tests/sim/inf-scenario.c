#include "tests/sim/inf-scenario.h"

/* Typical values for NTP's residual offset and a quartz oscillator's drift. */
#define SKEW_US 50000
#define DRIFT_PPM 50

static const InfScenario scenarios[] = {
  { "lose", "time until 99% of nodes detect a lost machine", inf_scenario_run_lose },
  { "kill", "time until 99% of nodes detect a killed process", inf_scenario_run_kill },
  { "rounds", "rounds of 0.2 s until an update reaches all nodes", inf_scenario_run_rounds },
  { "remove", "time until a revocation reaches all nodes", inf_scenario_run_remove },
  { "join", "time to converge when all nodes join through one seed", inf_scenario_run_join },
  { "join-multicast", "time to converge when all nodes join by multicast",
    inf_scenario_run_join_multicast },
  { "deaths", "false positives caused by packet loss", inf_scenario_run_deaths },
  { "traffic", "bytes sent per node and second", inf_scenario_run_traffic },
  { "traffic-new", "traffic from 140 s to 170 s after all nodes joined",
    inf_scenario_run_traffic_new },
  { "traffic-jumpy", "traffic with noisy round-trip times", inf_scenario_run_traffic_jumpy },
  { "slow", "false positives when one node stalls for 10 s of every 30 s", inf_scenario_run_slow },
  { "busy", "false positives when all nodes stall for 0.1 to 2 s every 20 s",
    inf_scenario_run_busy },
  { "asymmetric", "false positives when 10% of pairs are blocked in one direction",
    inf_scenario_run_asymmetric },
  { "partition", "time to converge after a one-minute partition", inf_scenario_run_partition },
  { "partition-multicast", "time to converge after a one-minute partition, with multicast",
    inf_scenario_run_partition_multicast },
  { "churn", "false positives while nodes fail and rejoin", inf_scenario_run_churn },
  { "memory", "heap usage of one node that knows all others", inf_scenario_run_memory },
};

const InfScenario *
inf_scenario_get_all (guint *ret_n_scenarios)
{
  *ret_n_scenarios = G_N_ELEMENTS (scenarios);
  return scenarios;
}

/**
 * inf_scenario_find:
 *
 * Returns: (transfer none) (nullable): the scenario with this name
 */
const InfScenario *
inf_scenario_find (const char *name)
{
  for (guint i = 0; i < G_N_ELEMENTS (scenarios); i++)
    if (g_str_equal (scenarios[i].name, name))
      return &scenarios[i];
  return NULL;
}

InfSimRow *
inf_scenario_begin (const char *metric, const char *unit, const char *name,
                    const InfScenarioOptions *options)
{
  InfSimRow *row = inf_sim_row_new (name, metric, unit);

  row->n_nodes = options->n_nodes;
  row->loss = options->loss;
  row->seed = options->seed;
  row->real_us = -g_get_monotonic_time ();
  return row;
}

InfSim *
inf_scenario_make_sim (const InfScenarioOptions *options, guint run)
{
  const InfSimConfig config = {
    .n_nodes = options->n_nodes,
    .seed = options->seed + run,
    .loss = options->loss,
    .delay = options->delay,
    .skew_us = SKEW_US,
    .drift_ppm = DRIFT_PPM,
  };

  return inf_sim_new (options->population, &config);
}

/* Adds the statistics of @sim to @row and frees @sim. */
void
inf_scenario_end_run (InfSimRow *row, InfSim *sim)
{
  row->trace = inf_sim_mix (row->trace, inf_sim_get_trace (sim));
  row->n_events += inf_sim_count_events (sim);
  row->virtual_us += inf_sim_get_now_us (sim);
  inf_sim_free (sim);
}

guint
inf_scenario_draw_running (InfSim *sim)
{
  for (;;)
    {
      guint node = (guint)inf_sim_random_below (inf_sim_get_random (sim),
                                                inf_sim_get_config (sim)->n_nodes);
      if (inf_sim_get_state (sim, node) == INF_SIM_RUNNING)
        return node;
    }
}
