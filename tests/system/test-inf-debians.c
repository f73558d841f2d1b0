#include "tests/system/fixture/grid-talker.h"

#include <string.h>

/* A grid of machines with Debian 12, whose Open MPI is 4.1, and others with 13, whose is 5.0. */

#define N_INTEGERS 3000

static char *
debian_13 (void)
{
  return g_build_filename (g_get_user_cache_dir (), "infinity", "tree-trixie", NULL);
}

/* oak and elm have 12, ash and fir 13 */
static Grid *
start_mixed (void)
{
  g_autofree char *system = debian_13 ();
  Grid *grid = grid_new (4);

  grid_set_system (grid, "ash", system);
  grid_set_system (grid, "fir", system);
  grid_found (grid, NULL);
  for (guint i = 2; i <= 4; i++)
    grid_join (grid, grid_host (grid, i));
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
test_files_go_both_ways (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  share (grid, "oak", "ash");
  share (grid, "fir", "elm");
}

static void
compute (Grid *grid, const char *submitter)
{
  grid_write_integers (grid, submitter, "numbers.txt", N_INTEGERS, 1);
  grid_must (grid, submitter, "run", "--nodes", "2", "--to", "/tmp/out", "taskadd", "--input",
             "/tmp/numbers.txt", NULL);
  grid_check_result (grid, submitter, "sum", "numbers.txt", "out/sum.txt");
}

static void
test_a_job_runs_where_open_mpi_is_the_submitters (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  compute (grid, "oak");
  compute (grid, "ash");
  grid_refused (grid, 125, "2 of 3 hosts found (ash: Open MPI 5.0.", "oak", "run", "--nodes", "3",
                "taskadd", "--generate", "10", NULL);
  grid_refused (grid, 125, "2 of 3 hosts found (elm: Open MPI 4.1.", "fir", "run", "--nodes", "3",
                "taskadd", "--generate", "10", NULL);
  grid_await_no_strangers (grid);
}

static gboolean
has_head (Grid *grid, const char *reader, const char *host)
{
  g_autoptr (JsonNode) status = grid_json (grid, host, "status", NULL);
  g_autofree char *key = g_strconcat ("account/", grid_text (status, "id"), NULL);
  g_autoptr (GridResult) result = grid_call (grid, reader, "get", "--file", "/tmp/head", key, NULL);

  return result->status == 0;
}

static gboolean
have_heads_crossed (gpointer grid)
{
  return has_head (grid, "ash", "elm") && has_head (grid, "oak", "fir");
}

/* Jobs, and so payments, stay within a release; what an account has signed is there for all. */
static void
test_credits_are_one_grids (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  grid_must (grid, "oak", "run", "--host", "elm", "/usr/bin/sleep", "0.1", NULL);
  grid_must (grid, "ash", "run", "--host", "fir", "/usr/bin/sleep", "0.1", NULL);
  grid_await_settled (grid);
  g_assert_cmpint (grid_credits (grid, "fir", "earned"), >, 0);
  g_assert_cmpint (grid_credits (grid, "fir", "earned"), ==, grid_credits (grid, "ash", "paid"));
  g_assert_cmpint (grid_credits (grid, "elm", "earned"), ==, grid_credits (grid, "oak", "paid"));
  grid_poll (have_heads_crossed, grid, GRID_TIMEOUT_MS, "each release sees the other's account");
}

static void
test_both_chat_in_one_room (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  grid_must (grid, "ash", "chat", "serve", NULL);
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) fir = grid_talker_enter (grid, "fir");
  grid_talker_await_way (grid, "fir", "mpi");
  grid_talker_await_way (grid, "elm", "link");
  grid_talker_say (elm, "from 12");
  grid_talker_say (fir, "from 13");
  grid_talker_await (fir, "said", "text", "from 12");
  grid_talker_await (elm, "said", "text", "from 13");
}

static void
add_tests (void)
{
  g_test_add_func ("/debians/files-go-both-ways", test_files_go_both_ways);
  g_test_add_func ("/debians/both-chat-in-one-room", test_both_chat_in_one_room);
  g_test_add_func ("/debians/credits-are-one-grids", test_credits_are_one_grids);
  g_test_add_func ("/debians/a-job-runs-where-open-mpi-is-the-submitters",
                   test_a_job_runs_where_open_mpi_is_the_submitters);
}

int
main (int argc, char **argv)
{
  g_autofree char *system = debian_13 ();
  g_autofree char *codename = g_get_os_info ("VERSION_CODENAME");

  /* What is built on Debian 12 runs on 13 too, not the other way. */
  if (g_strcmp0 (codename, "bookworm") != 0 || !g_file_test (system, G_FILE_TEST_IS_DIR))
    {
      g_print ("1..0 # SKIP it takes Debian 12, and once: ./dev on trixie build\n");
      return 0;
    }
  return grid_fixture_main (argc, argv, add_tests);
}
