#pragma once

#include "tests/sim/inf-sim-row.h"
#include "tests/sim/inf-sim.h"

#include <glib.h>

/* The length of a dissemination round. */
#define INF_SCENARIO_ROUND_US (200 * 1000)
#define INF_SCENARIO_SECOND_US G_GINT64_CONSTANT (1000000)

/**
 * InfScenarioOptions:
 * @population: must have at least @n_nodes members
 * @n_nodes: at least 3
 * @loss: the probability that a datagram is lost, from 0 to 1
 * @seed: the seed of the first run; later runs count up
 * @n_repeats: the number of measurements per run, in scenarios that support it
 * @duration_us: the length of timed scenarios, or 0 for their default
 */
typedef struct
{
  InfPopulation *population;
  guint n_nodes;
  double loss;
  InfSimDelay delay;
  guint64 seed;
  guint n_runs;
  guint n_repeats;
  gint64 duration_us;
} InfScenarioOptions;

/**
 * InfScenario:
 * @name: the value for --scenario
 * @help: a one-line description for --help
 */
typedef struct
{
  const char *name;
  const char *help;
  InfSimRow *(*run) (const InfScenarioOptions *options);
} InfScenario;

const InfScenario *inf_scenario_get_all (guint *ret_n_scenarios);
const InfScenario *inf_scenario_find (const char *name);

InfSimRow *inf_scenario_run_kill (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_lose (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_rounds (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_remove (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_join (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_join_multicast (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_deaths (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_busy (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_slow (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_asymmetric (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_churn (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_traffic (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_traffic_new (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_traffic_jumpy (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_partition (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_partition_multicast (const InfScenarioOptions *options);
InfSimRow *inf_scenario_run_memory (const InfScenarioOptions *options);

/* Helpers for the scenarios. */
InfSimRow *inf_scenario_begin (const char *metric, const char *unit, const char *name,
                               const InfScenarioOptions *options);
InfSim *inf_scenario_make_sim (const InfScenarioOptions *options, guint run);
void inf_scenario_end_run (InfSimRow *row, InfSim *sim);
guint inf_scenario_draw_running (InfSim *sim);
void inf_scenario_start_joining (InfSim *sim);
