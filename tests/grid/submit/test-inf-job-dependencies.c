#include "grid/submit/inf-job-dependencies.h"

#include <string.h>

/* Returns how many dependencies @after stands for, or 0 if they exceed the limit. */
static guint
count_dependencies (InfJobStore *store, const char *after)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/bin/true");
  g_autoptr (GError) error = NULL;

  inf_set_strv (&spec->after, g_strsplit (after, " ", -1));
  if (inf_job_dependencies_resolve (store, spec, &error))
    return g_strv_length (spec->after);
  g_assert_nonnull (strstr (error->message, "at most 1000"));
  return 0;
}

static void
test_matches_count_toward_the_limit (void)
{
  g_autofree char *path = g_build_filename (g_get_home_dir (), "jobs.db", NULL);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/bin/true");

  g_assert_cmpint (g_mkdir_with_parents (g_get_home_dir (), 0700), ==, 0);
  g_autoptr (InfJobStore) store = inf_job_store_open (path, NULL);
  for (guint i = 0; i <= INF_JOB_SPEC_MAX_DEPENDENCIES; i++)
    {
      const guint8 id[INF_JOB_ID_SIZE_BYTES] = { 0xaa, (guint8)(i >> 8U), (guint8)i };
      g_autofree char *name = g_strdup_printf ("%s-%u", i > 0 ? "night" : "noon", i);
      g_autoptr (InfJob) job = inf_job_new (id, name, spec, i + 1);

      g_assert_true (inf_job_store_put (store, job, NULL));
    }
  g_assert_cmpuint (count_dependencies (store, "night-? night-1"), ==, 9);
  g_assert_cmpuint (count_dependencies (store, "night-*"), ==, INF_JOB_SPEC_MAX_DEPENDENCIES);
  g_assert_cmpuint (count_dependencies (store, "n*"), ==, 0);
  g_assert_cmpuint (count_dependencies (store, "night-* noon-*"), ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  g_test_add_func ("/job-dependencies/limit", test_matches_count_toward_the_limit);
  return g_test_run ();
}
