#include "tests/system/fixture/grid-fixture.h"

/* enough for chunks, which the earlier release does not know */
#define N_INTEGERS 200000

/* A grid is updated one machine at a time: here elm has an earlier release. */
static Grid *
start_mixed (void)
{
  Grid *grid = grid_new (3);

  grid_set_programs (grid, "elm", g_getenv ("INFINITY_EARLIER_ROOT"));
  grid_found (grid, NULL);
  grid_join (grid, "elm");
  grid_join (grid, "ash");
  grid_await_peers (grid);
  return grid;
}

static void
share (Grid *grid, const char *from, const char *to)
{
  g_autofree char *sent = NULL, *got = NULL, *sha256 = NULL;
  g_autoptr (GridResult) added = NULL;

  grid_write_integers (grid, from, "shared.txt", N_INTEGERS, 7);
  added = grid_call (grid, from, "files", "add", "/tmp/shared.txt", NULL);
  g_assert_cmpint (added->status, ==, 0);
  sha256 = g_strndup (added->out, 64);
  grid_must (grid, to, "files", "get", "--to", "/tmp/got.txt", sha256, NULL);
  sent = grid_read (grid, from, "shared.txt");
  got = grid_read (grid, to, "got.txt");
  g_assert_cmpstr (got, ==, sent);
}

static void
compute (Grid *grid, const char *submitter, const char *n_nodes)
{
  grid_write_integers (grid, submitter, "numbers.txt", N_INTEGERS, 1);
  grid_must (grid, submitter, "run", "--nodes", n_nodes, "--to", "/tmp/out", "taskadd", "--input",
             "/tmp/numbers.txt", NULL);
  grid_check_result (grid, submitter, "sum", "numbers.txt", "out/sum.txt");
}

static void
test_files_go_both_ways (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  share (grid, "oak", "elm");
  share (grid, "elm", "ash");
}

/* Both have a version of the protocol for jobs in common. */
static void
test_a_job_runs_where_releases_agree (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  compute (grid, "oak", "3");
  compute (grid, "elm", "3");
  grid_await_no_strangers (grid);
}

/* Rank 0 gets it from mpiexec there. */
static void
test_standard_input_arrives (void)
{
  g_autoptr (Grid) grid = start_mixed ();
  g_autofree char *infinity = grid_built ("cli/infinity");
  g_autofree char *script = g_strdup_printf (
      "test \"$(seq 9999 | '%s' run -q --host elm /usr/bin/tail -1)\" = 9999", infinity);

  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", script, NULL), ==, 0);
}

static void
test_an_earlier_release_shares_no_folder (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  grid_must (grid, "oak", "run", "-N", "3", "--separate-folders", "/bin/true", NULL);
  grid_must (grid, "elm", "run", "--wait", "--nodes", "3", "/bin/true", NULL);
  if (lab_fixture_sh (grid->lab, "oak", "test -z \"$INFINITY_SEPARATE_FOLDERS\"", NULL) != 0)
    g_test_skip ("no host can share a folder on this machine");
  else
    grid_refused (grid, 125, "elm: can't share a job's folder", "oak", "run", "-N", "3",
                  "/bin/true", NULL);
}

static void
add_tests (void)
{
  g_test_add_func ("/releases/files-go-both-ways", test_files_go_both_ways);
  g_test_add_func ("/releases/a-job-runs-where-releases-agree",
                   test_a_job_runs_where_releases_agree);
  g_test_add_func ("/releases/standard-input-arrives", test_standard_input_arrives);
  g_test_add_func ("/releases/an-earlier-release-shares-no-folder",
                   test_an_earlier_release_shares_no_folder);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
