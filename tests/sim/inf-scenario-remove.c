#include "tests/sim/inf-scenario.h"

#define WARM_UP_US (15 * INF_SCENARIO_SECOND_US)
#define BETWEEN_US (3 * INF_SCENARIO_SECOND_US)
#define TIMEOUT_US (60 * INF_SCENARIO_SECOND_US)

/* The founder, node 0, removes the other nodes in descending order. */
typedef struct
{
  InfPopulation *population;
  guint n_members; /* not removed yet */
  guint n_knowing; /* nodes below this number have the removal */
  const InfCertificate *removed;
} Watch;

static gboolean
has_everyone (InfSim *sim, gpointer data)
{
  Watch *watched = data;

  while (watched->n_knowing < watched->n_members
         && inf_membership_is_revoked (
             inf_population_get_membership (watched->population, watched->n_knowing),
             watched->removed))
    watched->n_knowing++;
  return watched->n_knowing == watched->n_members;
}

static void
remove_one (InfSim *sim, Watch *watched, InfSimRow *row)
{
  InfMembership *founder = inf_population_get_membership (watched->population, 0);

  watched->n_members--;
  watched->n_knowing = 0;
  watched->removed = inf_membership_get_certificate (
      inf_population_get_membership (watched->population, watched->n_members));
  const InfStatement draft
      = { INF_STATEMENT_REMOVAL, .subject = watched->removed->terms.subject, .generation = 1 };
  g_autoptr (InfStatement) removal = inf_statement_sign (&draft, inf_membership_get_grid (founder),
                                                         inf_membership_get_keypair (founder));
  g_assert_true (inf_membership_add (founder, &removal, 1, INF_POPULATION_UNIX_US, NULL));
  inf_swim_membership_changed (inf_sim_get_swim (sim, 0), removal->bytes,
                               inf_sim_get_local_us (sim, 0));
  inf_sim_collect (sim, 0);
  gint64 elapsed_us = inf_sim_run_until (sim, has_everyone, watched, TIMEOUT_US);
  if (elapsed_us < 0)
    inf_sim_row_add_incomplete (row);
  else
    inf_sim_row_add (row, (double)elapsed_us / 1e6);
}

InfSimRow *
inf_scenario_run_remove (const InfScenarioOptions *options)
{
  /* At least one other node must remain to receive the removal. */
  guint n_repeats = MIN (options->n_repeats, options->n_nodes - 2);
  InfSimRow *row = inf_scenario_begin ("revocation reaches all nodes", "s", "remove", options);

  for (guint i = 0; i < options->n_runs; i++)
    {
      /* Revocations are permanent, so each run needs its own population. */
      InfScenarioOptions own = *options;
      own.population = inf_population_new (options->n_nodes);
      Watch watched = { .population = own.population, .n_members = options->n_nodes };
      InfSim *sim = inf_scenario_make_sim (&own, i);
      inf_sim_start_converged (sim);
      inf_sim_run (sim, WARM_UP_US);
      for (guint j = 0; j < n_repeats; j++)
        {
          inf_sim_run (sim, BETWEEN_US);
          remove_one (sim, &watched, row);
        }
      inf_scenario_end_run (row, sim);
      inf_population_free (own.population);
    }
  row->real_us += g_get_monotonic_time ();
  return row;
}
