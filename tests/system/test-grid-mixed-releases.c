#include "tests/system/fixture/grid-chatter.h"

#include <string.h>

/* A grid that mixes Debian 12 (Open MPI 4.1) and Debian 13 (Open MPI 5.0). */

#define N_INTEGERS 3000

static char *
debian_13 (void)
{
  return g_build_filename (g_get_user_cache_dir (), "infinity", "tree-trixie", NULL);
}

/* oak and elm run Debian 12; ash and fir run Debian 13. */
static Grid *
start_mixed (void)
{
  g_autofree char *system = debian_13 ();
  Grid *grid = grid_new (4);

  grid_set_system (grid, "ash", system);
  grid_set_system (grid, "fir", system);
  grid_create (grid, NULL);
  for (guint i = 2; i <= 4; i++)
    grid_join (grid, grid_host (grid, i));
  grid_await_agreement (grid);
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
test_file_transfer (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  share (grid, "oak", "ash");
  share (grid, "fir", "elm");
}

static void
test_one_job_on_both_releases (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  grid_write_integers (grid, "oak", "numbers.txt", N_INTEGERS, 1);
  grid_must (grid, "oak", "run", "--nodes", "3", "--host", "ash,elm,fir", "--to", "/tmp/out",
             "taskadd", "--input", "/tmp/numbers.txt", NULL);
  grid_check_result (grid, "oak", "sum", "numbers.txt", "out/sum.txt");
  grid_await_no_job_processes (grid);
}

static void
test_hosts_software_must_match (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  grid_refused (grid, 125, "not enough hosts: 2 of 3 available (ash: has Open MPI 5.0.", "oak",
                "run", "--no-software", "--nodes", "3", "taskadd", "--generate", "10", NULL);
}

static gboolean
sees_earnings (Grid *grid, const char *reader, const char *host)
{
  g_autoptr (JsonNode) accounts = grid_json (grid, reader, "credits", "audit", NULL);

  return json_object_get_int_member (grid_find (accounts, "name", host), "earned") > 0;
}

static gboolean
have_records_crossed (gpointer grid)
{
  return sees_earnings (grid, "ash", "elm") && sees_earnings (grid, "oak", "fir");
}

/* Nodes of each release can read the signed payment records of the other. */
static void
test_credits (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  grid_must (grid, "oak", "run", "--host", "elm", "/usr/bin/sleep", "0.1", NULL);
  grid_must (grid, "ash", "run", "--host", "fir", "/usr/bin/sleep", "0.1", NULL);
  grid_await_settled (grid);
  g_assert_cmpint (grid_credits (grid, "fir", "earned"), >, 0);
  g_assert_cmpint (grid_credits (grid, "fir", "earned"), ==, grid_credits (grid, "ash", "paid"));
  g_assert_cmpint (grid_credits (grid, "elm", "earned"), ==, grid_credits (grid, "oak", "paid"));
  grid_poll (have_records_crossed, grid, GRID_TIMEOUT_MS, "each release sees the other's account");
}

static void
test_chat (void)
{
  g_autoptr (Grid) grid = start_mixed ();

  grid_must (grid, "ash", "chat", "serve", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autoptr (GridChatter) fir = grid_chatter_enter (grid, "fir");
  grid_chatter_await_transport (grid, "fir", "mpi");
  grid_chatter_await_transport (grid, "elm", "link");
  grid_chatter_send (elm, "from 12");
  grid_chatter_send (fir, "from 13");
  grid_chatter_await (fir, "message", "text", "from 12");
  grid_chatter_await (elm, "message", "text", "from 13");
}

static void
add_tests (void)
{
  g_test_add_func ("/mixed-releases/file-transfer", test_file_transfer);
  g_test_add_func ("/mixed-releases/chat", test_chat);
  g_test_add_func ("/mixed-releases/credits", test_credits);
  g_test_add_func ("/mixed-releases/one-job", test_one_job_on_both_releases);
  g_test_add_func ("/mixed-releases/hosts-software-must-match", test_hosts_software_must_match);
}

int
main (int argc, char **argv)
{
  g_autofree char *system = debian_13 ();
  g_autofree char *codename = g_get_os_info ("VERSION_CODENAME");

  /* Programs built on Debian 12 run on Debian 13, but not the other way around. */
  if (g_strcmp0 (codename, "bookworm") != 0 || !g_file_test (system, G_FILE_TEST_IS_DIR))
    {
      g_print ("1..0 # SKIP needs Debian 12 and 13; run './dev on trixie build' once\n");
      return 0;
    }
  return grid_fixture_main (argc, argv, add_tests);
}
