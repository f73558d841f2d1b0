#pragma once

#include <glib.h>

#define INF_SIM_ROW_MAX_EXTRAS 10

/**
 * InfSimExtra:
 *
 * An additional result of a scenario. @key is its JSON key, which includes the unit.
 */
typedef struct
{
  const char *key;
  double value;
} InfSimExtra;

/**
 * InfSimRow:
 * @metric: a description of the metric
 * @seed: the seed of the first run
 * @n_runs: the number of measurements attempted
 * @n_complete: the number that finished in time
 * @values: (element-type double): the results of the complete measurements
 * @references: (element-type double): the results of the baseline model, if there is one
 * @limit: the largest acceptable value, or NAN if there is no limit
 * @trace: a hash of all events in all runs
 *
 * One row of the result table.
 */
typedef struct
{
  const char *scenario;
  const char *metric;
  const char *unit;
  guint n_nodes;
  double loss;
  guint64 seed;
  guint n_runs;
  guint n_complete;
  GArray *values;
  GArray *references;
  double limit;
  guint64 trace;
  guint64 n_events;
  gint64 virtual_us;
  gint64 real_us;
  InfSimExtra extras[INF_SIM_ROW_MAX_EXTRAS];
  guint n_extras;
} InfSimRow;

InfSimRow *inf_sim_row_new (const char *scenario, const char *metric, const char *unit);
void inf_sim_row_free (InfSimRow *row);

void inf_sim_row_add (InfSimRow *row, double value);
void inf_sim_row_add_incomplete (InfSimRow *row);
void inf_sim_row_add_reference (InfSimRow *row, double value);
void inf_sim_row_set_extra (InfSimRow *row, const char *key, double value);
double inf_sim_row_get_extra (const InfSimRow *row, const char *key);

double inf_sim_quantile (GArray *values, double quantile);
gboolean inf_sim_row_passed (const InfSimRow *row);
char *inf_sim_row_to_json (const InfSimRow *row);
char *inf_sim_row_to_text (const InfSimRow *row);
const char *inf_sim_row_get_heading (void);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSimRow, inf_sim_row_free)
