#include "tests/system/fixture/grid-checks.h"

/* fir and elm choose names that imitate the name or the id of ash. */

static char *
get_status (Grid *grid, const char *host, const char *key)
{
  g_autoptr (JsonNode) status = grid_json (grid, host, "status", NULL);

  return g_strdup (grid_text (status, key));
}

static void
join_as (Grid *grid, const char *host, const char *wanted, const char *expected)
{
  g_autofree char *token = grid_invite (grid);

  grid_must (grid, host, "grid", "join", token, "--node-name", wanted, NULL);
  g_autofree char *name = get_status (grid, host, "name");
  g_assert_cmpstr (name, ==, expected);
  grid_await_peer_state (grid, "oak", expected, "alive");
}

static void
assert_runs_on (Grid *grid, const char *hosts, const char *excluded, const char *expected)
{
  g_autofree char *job = grid_submit (grid, "oak", "-N1", "--host", hosts, "--exclude", excluded,
                                      "--no-software", "/bin/uname", "-n", NULL);

  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  g_autoptr (GridResult) log = grid_call (grid, "oak", "job", "log", job, NULL);
  g_assert_cmpstr (g_strchomp (log->out), ==, expected);
}

static void
test_name_stays_bound (void)
{
  g_autoptr (Grid) grid = grid_new (4);

  grid_create (grid, NULL);
  join_as (grid, "ash", "ash", "ash");
  grid_must (grid, "ash", "daemon", "stop", NULL);
  /* After a restart, gossip no longer lists ash. */
  grid_must (grid, "oak", "daemon", "stop", NULL);
  join_as (grid, "fir", "ash", "ash-2");
  join_as (grid, "elm", "\u0410sh", "\u0410sh-3");

  grid_assert_prints_on (grid, "oak", "infinity grid members | grep '^ash '", "* no  *2*-*-* *:*");

  grid_write (grid, "oak", "secret", "for ash");
  grid_refused (grid, 125, "ash: offline", "oak", "run", "--host", "ash", "--no-software",
                "/bin/true", NULL);
  grid_refused (grid, 3, "ash is offline", "oak", "files", "send", "/tmp/secret", "ash", NULL);
  grid_must (grid, "ash", "daemon", "start", NULL);
  assert_runs_on (grid, "ash", "oak", "ash");

  /* fir replaces ash, but does not inherit its permissions or its queued jobs. */
  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_await_peer_state (grid, "oak", "ash", "left");
  g_autofree char *queued
      = grid_submit (grid, "oak", "--host", "ash", "--no-software", "/bin/true", NULL);
  grid_must (grid, "oak", "host", "set", "--allow", "ash", NULL);
  grid_must (grid, "oak", "grid", "remove", "ash", NULL);
  grid_must (grid, "fir", "grid", "leave", "--force", NULL);
  join_as (grid, "fir", "ash", "ash");
  g_autofree char *id = get_status (grid, "fir", "id");
  g_autoptr (GridResult) shown = grid_call (grid, "oak", "host", "show", "--json", NULL);
  g_assert_null (strstr (shown->out, id));
  assert_runs_on (grid, "ash", "oak", "ash");
  grid_await_state (grid, "oak", queued, "queued");
}

static void
test_ids (void)
{
  g_autoptr (Grid) grid = grid_new (4);

  grid_create (grid, NULL);
  join_as (grid, "ash", "ash", "ash");
  g_autofree char *id = get_status (grid, "ash", "id");
  g_autofree char *dashed = g_strdup_printf ("%.4s-%.4s", id, id + 4);
  g_autofree char *imitated = g_strndup (id, 10);
  g_autofree char *with_slots = g_strconcat (dashed, ":1", NULL);
  g_autofree char *twice = g_strconcat ("ash,", dashed, NULL);
  join_as (grid, "fir", id, id);
  join_as (grid, "elm", imitated, imitated);

  assert_runs_on (grid, with_slots, "oak", "ash");
  assert_runs_on (grid, "ash,oak", dashed, "oak");
  grid_refused (grid, 125, "several nodes", "oak", "run", "--host", imitated, "/bin/true", NULL);
  grid_refused (grid, 125, "several nodes", "oak", "run", "--exclude", imitated, "/bin/true", NULL);
  grid_refused (grid, 125, "listed twice", "oak", "run", "--host", twice, "/bin/true", NULL);
  grid_refused (grid, 1, "several nodes", "oak", "grid", "remove", imitated, NULL);
  grid_refused (grid, 1, "several nodes", "oak", "host", "set", "--allow", imitated, NULL);
  grid_must (grid, "oak", "host", "set", "--allow", twice, NULL);
  g_autoptr (GridResult) shown = grid_call (grid, "oak", "host", "show", "--json", NULL);
  g_assert_nonnull (strstr (shown->out, id));

  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_await_peer_state (grid, "oak", "ash", "left");
  grid_refused (grid, 125, "ash: offline", "oak", "run", "--host", id, "--no-software", "/bin/true",
                NULL);
  grid_must (grid, "oak", "grid", "remove", dashed, NULL);
  grid_await_peer_state (grid, "oak", "ash", "unknown");
}

static void
add_tests (void)
{
  g_test_add_func ("/names/name-stays-bound", test_name_stays_bound);
  g_test_add_func ("/names/ids", test_ids);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
