#include "tests/system/fixture/grid-checks.h"

/* oak submits jobs to elm, whose disk has 64 MiB. The default limit is therefore 16 MiB. */

static Grid *grid;

static char *
submit_hog (const char *mode, const char *size_mib)
{
  g_autofree char *hog = grid_built ("tests/grid/host/disk-hog");

  return grid_submit (grid, "oak", "--no-software", "--retries", "0", "--host", "elm", hog, mode,
                      size_mib, NULL);
}

static gboolean
has_no_leases (gpointer unused)
{
  return lab_fixture_sh (grid->lab, "elm", "test -z \"$(ls \"$INFINITY_HOME/leases\")\"", NULL)
         == 0;
}

static void
assert_stopped (const char *job, const char *reason)
{
  grid_refused (grid, 125, reason, "oak", "job", "wait", job, NULL);
}

static void
await_deletion (void)
{
  grid_poll (has_no_leases, NULL, GRID_TIMEOUT_MS, "elm has deleted the jobs' files");
}

static void
test_job_is_stopped (gconstpointer mode)
{
  g_autofree char *job = submit_hog (mode, "20");

  assert_stopped (job, "disk limit of 16");
  await_deletion ();
}

static void
test_empty_input_folders_count (void)
{
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak",
                                   "seq -f /tmp/empty/%g/a/b/c/d/e/f/g/h/i 500 | xargs mkdir -p",
                                   NULL),
                   ==, 0);
  grid_refused (grid, 125, "files and folders need", "oak", "run", "--no-software", "--host", "elm",
                "--input", "/tmp/empty", "/bin/true", NULL);
  await_deletion ();
}

/* Neither the owner's files nor another job count against a job, until the disk is nearly full. */
static void
test_small_job_runs_until_the_reserve (void)
{
  g_autofree char *small = submit_hog ("unlinked", "1");

  grid_poll_log (grid, "oak", small, "holding");
  g_assert_cmpint (lab_fixture_sh (grid->lab, "elm", "fallocate -l 24M $INFINITY_HOME/own", NULL),
                   ==, 0);
  g_autofree char *large = submit_hog ("mapped", "20");
  assert_stopped (large, "disk limit");
  /* Evicting the outputs of the earlier cases would restore the reserve. */
  grid_must (grid, "elm", "cache", "clear", NULL);
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "elm",
                      "cd $INFINITY_HOME && "
                      "fallocate -l $(($(df -k --output=avail . | tail -1) - 2048))K fill",
                      NULL),
      ==, 0);
  /* This allows for a loaded machine. inf-disk-watch.c asserts that its delays are below 1 s. */
  g_assert_cmpint (grid_await_processes_gone_us (grid, (const char *[]){ "elm", NULL }), <,
                   5 * G_TIME_SPAN_SECOND);
  assert_stopped (small, "its disk is full");
}

static void
add_tests (void)
{
  const char *modes[] = { "plain",    "empty",  "deep",      "unreadable",
                          "unlinked", "thread", "in-flight", "non-dumpable" };

  grid = grid_start (2);
  grid_shrink_disk (grid, "elm");
  grid_set (grid, "elm", "--slots", "3", "slots-free", 3);
  for (guint i = 0; i < G_N_ELEMENTS (modes); i++)
    {
      g_autofree char *path = g_strconcat ("/disk-limit/", modes[i], NULL);

      g_test_add_data_func (path, modes[i], test_job_is_stopped);
    }
  g_test_add_func ("/disk-limit/input-folders", test_empty_input_folders_count);
  g_test_add_func ("/disk-limit/reserve", test_small_job_runs_until_the_reserve);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
