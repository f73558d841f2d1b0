#include "common/inf-tree.h"
#include "grid/submit/run/inf-job-runner.h"
#include "tests/grid/submit/job/job-fixture.h"

/* Performs an action that had to wait for the job store until the job had chosen other hosts. The
 * context has no services, so a runner that acts on it crashes. */
static void
test_stale_action_is_skipped (gconstpointer type)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-test-XXXXXX", NULL);
  InfJobContext context = { .state_dir = dir };
  InfJobContext *shared = g_atomic_rc_box_dup (sizeof context, &context);
  g_autofree char *path = g_build_filename (dir, "jobs.db", NULL);
  InfJobStore *store = inf_job_store_open (path, NULL);
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 1, FALSE);
  job_fixture_advance (&f, INF_JOB_CHECKING);
  InfJobAction *action = inf_job_action_new (GPOINTER_TO_INT (type));
  g_autoptr (InfRun) run = inf_record_ref (f.run);
  job_fixture_emit (&f, INF_JOB_EVENT_CHECK_FAILED, "oak");
  assert_actions (job_fixture_expire (&f), "abandon oak ash, plan");
  job_fixture_plan (&f, "ash elm");

  InfJobDriver *driver = inf_job_driver_new (shared, store, NULL, f.job);
  InfJobStreams *streams = inf_job_streams_new (driver, NULL);
  InfJobRunner *runner = inf_job_runner_new (inf_run_driver_new (driver, run), streams, NULL);
  g_signal_emit_by_name (runner->driver, "action", action);
  assert_state (&f, "leasing");
  g_object_unref (runner);
  g_object_unref (streams);
  g_object_unref (driver);
  inf_job_store_unref (store);
  inf_job_action_free (action);
  g_atomic_rc_box_release (shared);
  g_assert_true (inf_tree_remove (dir, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_data_func ("/job-runner/stale-check", GINT_TO_POINTER (INF_JOB_ACTION_CHECK),
                        test_stale_action_is_skipped);
  g_test_add_data_func ("/job-runner/stale-launch", GINT_TO_POINTER (INF_JOB_ACTION_LAUNCH),
                        test_stale_action_is_skipped);
  g_test_add_data_func ("/job-runner/stale-search", GINT_TO_POINTER (INF_JOB_ACTION_FIND_SOFTWARE),
                        test_stale_action_is_skipped);
  return g_test_run ();
}
