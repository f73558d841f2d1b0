#include "tests/system/fixture/grid-checks.h"

/* The submitter oak is away for weeks, and later removes its old results. elm is the host.
 * Each test continues from the one before. */

#define DAY_S (24 * 3600)

static Grid *grid;

/* Starts a job that writes @size to a file, and waits for finish_jobs(). Each job has its own file,
 * because an earlier job's would become its input. */
static void
start_job (const char *name, const char *submitter, const char *size)
{
  g_autofree char *job = grid_submit (grid, submitter, "--name", name, "--host", "elm",
                                      "--no-software", "--retries", "0", "/bin/sh", "-c",
                                      "head -c $0 /dev/urandom >$1.out; touch gate; echo waiting; "
                                      "while test -e gate; do sleep 0.1; done",
                                      size, name, NULL);

  grid_poll_log (grid, submitter, job, "waiting\n");
  grid_assert_prints_on (
      grid, "elm", "for dir in $INFINITY_HOME/leases/*; do await 'test -s $dir/started'; done", "");
}

static void
finish_jobs (void)
{
  grid_assert_prints_on (grid, "elm",
                         "find $INFINITY_HOME/leases -name gate -delete; "
                         "await '! infinity host leases | grep -q running'",
                         "");
}

static void
test_switched_off_for_a_month (void)
{
  start_job ("old", "oak", "4M");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  finish_jobs ();
  grid_shift_clocks (grid, NULL, GRID_CLOCK_MONOTONIC, 30 * DAY_S);
  grid_restart_with_clocks (grid, "elm");
  grid_restart_with_clocks (grid, "oak");
  g_assert_cmpint (grid_wait (grid, "oak", "old-1"), ==, 0);
  grid_await_clean (grid);
}

/* The node keeps running without a network, so its timers fire. */
static void
test_offline_for_nine_days (void)
{
  start_job ("offline", "oak", "4M");
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "oak", NULL, 0, NULL));
  finish_jobs ();
  grid_assert_prints (
      grid, "await 'infinity job show --json offline-1 | grep -q \"blocked. *: *true\"'", "");
  grid_shift_clocks (grid, NULL, GRID_CLOCK_MONOTONIC, 9 * DAY_S);
  grid_await_state (grid, "oak", "offline-1", "running");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "oak", NULL, 0, NULL));
  g_assert_cmpint (grid_wait (grid, "oak", "offline-1"), ==, 0);
  grid_await_clean (grid);
}

/* The host needs the space of one result, and deletes the older one although it is smaller. */
static void
test_host_needs_the_space (void)
{
  gint64 before_ucredits = grid_credits (grid, "elm", "earned");

  start_job ("deleted", "oak", "4M");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  finish_jobs ();
  gint64 bill_ucredits = grid_credits (grid, "elm", "earned") - before_ucredits;
  grid_shift_clocks (grid, NULL, GRID_CLOCK_MONOTONIC, 9 * DAY_S);
  start_job ("recent", "ash", "6M");
  grid_must (grid, "ash", "daemon", "stop", NULL);
  finish_jobs ();
  grid_shift_clocks (grid, NULL, GRID_CLOCK_MONOTONIC, DAY_S);
  grid_assert_prints_on (
      grid, "elm",
      "await 'infinity host leases | grep -q \" 6.* MiB  *stopped\"'; "
      "infinity host set --disk 9M >/dev/null 2>&1; await '! infinity host leases | grep -q oak'",
      "");
  grid_restart_with_clocks (grid, "elm");
  grid_restart_with_clocks (grid, "oak");
  grid_restart_with_clocks (grid, "ash");
  g_assert_cmpint (grid_wait (grid, "ash", "recent-1"), ==, 0);
  grid_refused (
      grid, 125,
      "host elm no longer has the job: the files were deleted after 10d00h to free disk space",
      "oak", "job", "wait", "deleted-1", NULL);
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "deleted-1");
  g_assert_cmpint (grid_number (job, "spent"), ==, bill_ucredits);
  grid_await_clean (grid);
}

/* The results are 19, 10 and 0 days old, and the disk has 64 MiB. */
static void
test_old_results_are_removed (void)
{
  grid_shrink_disk (grid, "oak");
  grid_restart_with_clocks (grid, "oak");
  g_free (grid_submit (grid, "oak", "--name", "queued", "--nodes", "9", "--no-software",
                       "/bin/true", NULL));
  grid_assert_prints (grid, "infinity results", "*4 MiB*Total: 3 results, 8 MiB.\n");
  grid_assert_prints (grid, "infinity status",
                      "*Results use 8 MiB of the 64*results rm --older-than*");
  grid_refused (grid, 2, "either names or", "oak", "results", "rm", NULL);
  grid_refused (grid, 2, "either names or", "oak", "job", "rm", "--older-than", "1d", "old-1",
                NULL);
  grid_assert_prints (grid,
                      GRID_WITH_CLOCKS "infinity results rm --older-than 15d; infinity results -q; "
                                       "infinity status 2>&1 | grep Results",
                      "Deleted 1 result, 4 MiB.\ndeleted-1\noffline-1\n");
  grid_assert_prints (
      grid,
      GRID_WITH_CLOCKS
      "infinity job rm --older-than 5d; infinity jobs --all --columns name 2>/dev/null",
      "Removed 2 jobs.\nNAME\nqueued-1\ndeleted-1\n");
}

/* The disk has space for only one of these jobs, and the waiting result is within its share. */
static void
test_recent_result_is_kept (void)
{
  start_job ("kept", "ash", "4M");
  grid_must (grid, "ash", "daemon", "stop", NULL);
  finish_jobs ();
  grid_shift_clocks (grid, NULL, GRID_CLOCK_MONOTONIC, 10 * 3600);
  g_autofree char *job
      = grid_submit (grid, "oak", "--host", "elm", "--no-software", "--retries", "0", "/bin/sh",
                     "-c", "head -c 6M /dev/urandom >large; sleep 20", NULL);
  grid_refused (grid, 125, "disk", "oak", "job", "wait", job, NULL);
  grid_restart_with_clocks (grid, "ash");
  g_assert_cmpint (grid_wait (grid, "ash", "kept-1"), ==, 0);
}

static void
add_tests (void)
{
  grid = grid_new (3);
  for (guint i = 1; i <= 3; i++)
    grid_restart_with_clocks (grid, grid_host (grid, i));
  /* With an explicit grant, there is no allowance that would change the sum of the balances. */
  grid_create (grid, "1000000");
  grid_join (grid, "elm");
  grid_join (grid, "ash");
  grid_await_agreement (grid);
  g_test_add_func ("/old-results/switched-off", test_switched_off_for_a_month);
  g_test_add_func ("/old-results/offline", test_offline_for_nine_days);
  g_test_add_func ("/old-results/host-needs-the-space", test_host_needs_the_space);
  g_test_add_func ("/old-results/removed", test_old_results_are_removed);
  g_test_add_func ("/old-results/recent-result-is-kept", test_recent_result_is_kept);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
