#include "tests/system/fixture/grid-checks.h"

/* elm hosts the jobs of oak and ash. oak and elm can cheat (fixture/grid-lease-cheat.c). */

static gboolean
is_script_true (gpointer data)
{
  gconstpointer *args = data;

  return lab_fixture_sh (((const Grid *)args[0])->lab, args[1], args[2], NULL) == 0;
}

static void
await_script (Grid *grid, const char *host, const char *script)
{
  grid_poll (is_script_true, (gconstpointer[]){ grid, host, script }, GRID_TIMEOUT_MS, script);
}

/* @names: the cheats to enable, separated by spaces; all others are disabled */
static void
set_cheats (Grid *grid, const char *host, const char *names)
{
  g_autofree char *script
      = g_strdup_printf ("mkdir -p /tmp/cheat && cd /tmp/cheat && rm -f ./* && touch . %s", names);

  g_assert_cmpint (lab_fixture_sh (grid->lab, host, script, NULL), ==, 0);
}

static Grid *
start_grid (void)
{
  g_autofree char *node = grid_built ("tests/system/grid-lease-cheat");
  g_autofree char *helpers = grid_built ("grid");
  g_autofree char *start = g_strdup_printf (
      "INFINITY_LIBEXEC_DIR='%s' setsid '%s' >/tmp/node.log 2>&1 </dev/null &", helpers, node);
  Grid *grid = grid_new (3);

  for (guint i = 1; i <= 2; i++)
    {
      g_assert_cmpint (lab_fixture_sh (grid->lab, grid_host (grid, i), start, NULL), ==, 0);
      await_script (grid, grid_host (grid, i), "test -S \"$INFINITY_HOME/bus\"");
    }
  grid_create (grid, NULL);
  grid_join (grid, "elm");
  grid_must (grid, "elm", "host", "set", "--slots", "1", NULL);
  grid_join (grid, "ash");
  grid_await_agreement (grid);
  return grid;
}

static void
run_honest_job (Grid *grid)
{
  grid_must (grid, "ash", "run", "--wait", "--no-software", "--host", "elm", "/bin/true", NULL);
}

static gboolean
has_free_slot (gpointer grid)
{
  g_autoptr (JsonNode) peers = grid_json (grid, "oak", "peers", NULL);

  return json_object_get_int_member (grid_find (peers, "name", "elm"), "slots-free") == 1;
}

static void
assert_oak_is_refused (Grid *grid, const char *message)
{
  grid_poll (has_free_slot, grid, GRID_TIMEOUT_MS, "oak sees elm's free slot");
  grid_refused (grid, 125, message, "oak", "run", "--no-software", "--host", "elm", "/bin/true",
                NULL);
}

static char *
submit (Grid *grid, const char *script)
{
  grid_poll (has_free_slot, grid, GRID_TIMEOUT_MS, "oak sees elm's free slot");
  return grid_submit (grid, "oak", "--no-software", "--retries", "0", "--host", "elm", "/bin/sh",
                      "-c", script, NULL);
}

static void
test_inflated_term_is_refused (gconstpointer term)
{
  g_autoptr (Grid) grid = start_grid ();
  gint64 balance = grid_credits (grid, "oak", "balance");

  if (g_str_equal (term, "price"))
    grid_set (grid, "elm", "--price", "0", "price", 0);
  set_cheats (grid, "elm", term);
  assert_oak_is_refused (grid, term);
  g_assert_cmpint (grid_credits (grid, "oak", "balance"), ==, balance);
}

static void
test_foreign_lease_id_is_refused (void)
{
  g_autoptr (Grid) grid = start_grid ();

  grid_set (grid, "elm", "--price", "0", "price", 0);
  set_cheats (grid, "elm", "id");
  assert_oak_is_refused (grid, "id belongs to another node");
}

static void
test_only_the_submitter_runs_commands (void)
{
  g_autoptr (Grid) grid = start_grid ();

  grid_set (grid, "elm", "--slots", "2", "slots-total", 2);
  g_autofree char *honest
      = grid_submit (grid, "ash", "--no-software", "--host", "elm", "/bin/sleep", "600", NULL);
  grid_await_state (grid, "ash", honest, "running");
  g_autoptr (JsonNode) shown = grid_job (grid, "ash", honest);
  const char *victim = json_object_get_string_member (json_node_get_object (shown), "id");
  g_autofree char *job = submit (grid, "sleep 600");
  g_autofree char *aim
      = g_strdup_printf ("mkdir -p /tmp/cheat; echo %s >/tmp/cheat/victim", victim);
  grid_await_state (grid, "oak", job, "running");
  grid_must (grid, "oak", "job", "exec", job, "true", NULL);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", aim, NULL), ==, 0);
  grid_refused (grid, 125, "not a participant", "oak", "job", "exec", job, "true", NULL);
}

static void
test_nothing_outlasts_the_meter (void)
{
  g_autoptr (Grid) grid = start_grid ();

  grid_must (grid, "elm", "host", "set", "--submitter-timeout", "1s", NULL);
  set_cheats (grid, "oak", "prepay lease.stop lease.outputs lease.close");
  g_autofree char *job = submit (grid, "setsid sleep 600 >/dev/null 2>&1 & sleep 0.3");
  grid_await_state (grid, "oak", job, "collecting");
  await_script (grid, "elm", "! pidof sleep infinity-sandbox");
  run_honest_job (grid);
}

static void
test_unpaid_running_is_remembered (void)
{
  g_autoptr (Grid) grid = start_grid ();

  set_cheats (grid, "elm", "hurry");
  set_cheats (grid, "oak", "lease.pay");
  g_autofree char *job = submit (grid, "sleep 2");
  grid_wait (grid, "oak", job);
  set_cheats (grid, "elm", "");
  assert_oak_is_refused (grid, "ran unpaid");
  run_honest_job (grid);
}

static void
test_unused_slots_are_preempted (void)
{
  g_autoptr (Grid) grid = start_grid ();

  set_cheats (grid, "elm", "hurry");
  /* The second lease gets no new quota. */
  for (guint i = 0; i < 2; i++)
    {
      set_cheats (grid, "oak", "lease.check");
      g_autofree char *job = submit (grid, "true");
      grid_await_state (grid, "oak", job, "checking");
      await_script (grid, "elm", "test -e /tmp/yields");
      set_cheats (grid, "elm", "");
      run_honest_job (grid);
      set_cheats (grid, "oak", "");
      grid_refused (grid, 125, "another job needs the host", "oak", "job", "wait", job, NULL);
    }
  g_autofree char *undisturbed = submit (grid, "true");
  g_assert_cmpint (grid_wait (grid, "oak", undisturbed), ==, 0);
}

static void
test_unpaid_files_are_deleted (void)
{
  g_autoptr (Grid) grid = start_grid ();

  set_cheats (grid, "oak", "lease.pay lease.close");
  g_autofree char *job = submit (grid, "echo >kept");
  grid_await_state (grid, "oak", job, "settling");
  await_script (grid, "elm", "test -z \"$(ls \"$INFINITY_HOME/leases\")\"");
}

static Grid *
start_grid_with_disk_limit (const char *limit)
{
  Grid *grid = start_grid ();

  grid_shrink_disk (grid, "elm");
  grid_must (grid, "elm", "host", "set", "--disk", limit, NULL);
  set_cheats (grid, "oak", "lease.outputs lease.close");
  return grid;
}

/* oak's job ends before it is measured, and takes the total over the limit. */
static void
test_leftovers_stop_no_other_job (void)
{
  g_autoptr (Grid) grid = start_grid_with_disk_limit ("16M");

  grid_set (grid, "elm", "--slots", "2", "slots-free", 2);
  g_autofree char *honest = grid_submit (
      grid, "ash", "--no-software", "--retries", "0", "--host", "elm", "/bin/sh", "-c",
      "fallocate -l 4M small; echo ready; until rm go 2>/dev/null; do sleep 0.1; done; sleep 4",
      NULL);
  grid_poll_log (grid, "ash", honest, "ready");
  g_autofree char *job = submit (grid, "fallocate -l 14M large");
  await_script (grid, "elm",
                "cd $INFINITY_HOME/leases && find . -name large | grep -q . && "
                "for f in $(find . -name small); do touch ${f%small}go; done");
  g_assert_cmpint (grid_wait (grid, "ash", honest), ==, 0);
}

static void
test_leftovers_cannot_fill_the_disk (void)
{
  g_autoptr (Grid) grid = start_grid_with_disk_limit ("1G");
  g_autofree char *job = submit (
      grid, "echo ready; sleep 1; fallocate -l $(($(stat -fc '%a * %S' .) - 500000)) large");

  grid_poll_log (grid, "oak", job, "ready");
  await_script (grid, "elm", "test -z \"$(ls \"$INFINITY_HOME/leases\")\"");
}

static void
add_tests (void)
{
  g_test_add_data_func ("/lease-cheats/step", "step", test_inflated_term_is_refused);
  g_test_add_data_func ("/lease-cheats/grace", "grace", test_inflated_term_is_refused);
  g_test_add_data_func ("/lease-cheats/duration", "duration", test_inflated_term_is_refused);
  g_test_add_data_func ("/lease-cheats/price", "price", test_inflated_term_is_refused);
  g_test_add_func ("/lease-cheats/id", test_foreign_lease_id_is_refused);
  g_test_add_func ("/lease-cheats/exec", test_only_the_submitter_runs_commands);
  g_test_add_func ("/lease-cheats/stopped-meter", test_nothing_outlasts_the_meter);
  g_test_add_func ("/lease-cheats/unpaid-running", test_unpaid_running_is_remembered);
  g_test_add_func ("/lease-cheats/unused-slots", test_unused_slots_are_preempted);
  g_test_add_func ("/lease-cheats/unpaid-files", test_unpaid_files_are_deleted);
  g_test_add_func ("/lease-cheats/leftovers/limit", test_leftovers_stop_no_other_job);
  g_test_add_func ("/lease-cheats/leftovers/reserve", test_leftovers_cannot_fill_the_disk);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
