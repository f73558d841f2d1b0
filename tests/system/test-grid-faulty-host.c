#include "tests/system/fixture/grid-checks.h"

#include <glib/gstdio.h>

/* oak submits jobs to ash, whose node sends invalid replies (fixture/grid-faulty-host.c). */

static Grid *grid;

static void
test_empty_reply_fails_the_job (gconstpointer method)
{
  g_autofree char *name = g_strconcat ("empty-", method, NULL);
  g_autofree char *path = grid_path (grid, "ash", name);
  GPid submitter = grid_node_pid (grid, "oak");

  grid_write (grid, "ash", name, "");
  grid_refused (grid, 125, "ash: malformed lease", "oak", "run", "--host", "ash", "--retries", "0",
                "/bin/true", NULL);
  g_assert_cmpint (grid_node_pid (grid, "oak"), ==, submitter);
  g_assert_cmpint (g_unlink (path), ==, 0);
}

static void
test_unreachable_hosts_are_separated (void)
{
  g_autoptr (JsonNode) peers = grid_json (grid, "oak", "peers", NULL);

  grid_write (grid, "ash", "unreachable",
              json_object_get_string_member (grid_find (peers, "name", "elm"), "id"));
  /* This message appears only if the scheduler remembers the pair when it plans again. */
  grid_refused (grid, 125, "not enough hosts: 1 of 2 available", "oak", "run", "--nodes", "2",
                "--host", "elm,ash", "--retries", "0", "/bin/true", NULL);
  grid_refused (grid, 125, "router or firewall", "oak", "run", "--host", "elm,ash", "/bin/true",
                NULL);
  grid_refused (grid, 125, "ash: cannot reach elm", "oak", "run", "--host", "elm,ash", "/bin/true",
                NULL);
}

static gboolean
is_listening (gpointer host)
{
  return lab_fixture_sh (grid->lab, host, "test -S \"$INFINITY_HOME/bus\"", NULL) == 0;
}

static void
add_tests (void)
{
  g_autofree char *node = grid_built ("tests/system/grid-faulty-host");
  g_autofree char *helpers = grid_built ("grid");
  g_autofree char *start = g_strdup_printf (
      "INFINITY_LIBEXEC_DIR='%s' setsid '%s' >/tmp/node.log 2>&1 </dev/null &", helpers, node);

  grid = grid_new (3);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", start, NULL), ==, 0);
  grid_poll (is_listening, (gpointer) "ash", GRID_TIMEOUT_MS, "the node runs");
  grid_create (grid, NULL);
  grid_join (grid, "elm");
  grid_join (grid, "ash");
  grid_await_agreement (grid);
  g_test_add_data_func ("/faulty-host/empty-prepare", "prepare", test_empty_reply_fails_the_job);
  g_test_add_data_func ("/faulty-host/empty-check", "check", test_empty_reply_fails_the_job);
  g_test_add_data_func ("/faulty-host/empty-outputs", "outputs", test_empty_reply_fails_the_job);
  g_test_add_func ("/faulty-host/unreachable", test_unreachable_hosts_are_separated);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
