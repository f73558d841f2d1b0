#include "common/inf-slurm-query.h"
#include "common/inf-slurm-variables.h"

#include <glib.h>

static bool
lists (const char *command, const char *arguments, const InfSlurmRow *row)
{
  g_auto (GStrv) args = g_strsplit (arguments, " ", -1);
  InfSlurmQuery query;

  g_assert_true (inf_slurm_query_read (&query, command, args));
  bool is_listed = inf_slurm_query_matches (&query, row);
  inf_slurm_query_clear (&query);
  return is_listed;
}

static void
test_squeue_forgets_old_jobs (void)
{
  const InfSlurmRow recent = { .name = "a", .state = INF_SLURM_COMPLETED, .age_s = 299 };
  const InfSlurmRow old = { .name = "a", .state = INF_SLURM_COMPLETED, .age_s = 300 };

  g_assert_true (lists ("squeue", "-t all", &recent));
  g_assert_false (lists ("squeue", "-t all", &old));
  g_assert_true (lists ("sacct", "", &old));
}

static void
test_squeue_lists_jobs_until_delivery (void)
{
  g_assert_true (lists ("squeue", "", &(InfSlurmRow){ .state = INF_SLURM_COMPLETING }));
  g_assert_false (lists ("squeue", "", &(InfSlurmRow){ .state = INF_SLURM_COMPLETED }));
}

static void
test_variables_become_options (void)
{
  g_auto (GStrv) env = g_strsplit (
      "SBATCH_WAIT=0,SBATCH_EXCLUSIVE=,SBATCH_OUTPUT=,SBATCH_JOB_NAME=a --b,SBATCH_ACCOUNT=c", ",",
      -1);
  InfSlurmReader reader = { .context = INF_SLURM_IN_STEP };
  g_autofree char **words = inf_slurm_variables_read (&reader, env);
  const char *expected[] = { "--exclusive", "--job-name=a --b", nullptr };

  g_assert_cmpstrv (words, expected);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, nullptr);
  g_test_add_func ("/slurm-query/squeue-forgets-old-jobs", test_squeue_forgets_old_jobs);
  g_test_add_func ("/slurm-query/squeue-lists-jobs-until-delivery",
                   test_squeue_lists_jobs_until_delivery);
  g_test_add_func ("/slurm-query/variables-become-options", test_variables_become_options);
  return g_test_run ();
}
