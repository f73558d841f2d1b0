#pragma once

#include "tests/sim/inf-scenario.h"

double inf_sim_table_get_limit (const char *scenario, guint n_nodes, double loss);
gboolean inf_sim_table_run (InfPopulation *population, guint64 seed, guint max_nodes,
                            guint max_runs, void (*print) (const InfSimRow *row));
