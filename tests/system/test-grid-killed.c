#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Kills or stops a node during a job. The job continues when the submitter is back, its result
 * is complete, all accounts balance, and nothing is left behind. */

#define LARGE_BYTES (8 << 20)
#define SLOW_MBIT 8

static Grid *grid;
static char *payload;

static void
set_rate (const char *host, double mbit)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_lab_request_host (grid->lab, "rate", host, NULL, mbit, &error));
  g_assert_no_error (error);
}

/* The next command on oak restarts the daemon. */
static void
kill_submitter (void)
{
  grid_signal_node (grid, "oak", SIGKILL);
  grid_await_node_gone (grid, "oak");
}

static void
expect_state (const char *job, const char *state)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), ==, state);
}

static void
expect_result (const char *job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), ==, "done");
  g_assert_cmpstr (grid_text (shown, "save-error"), ==, "");
  grid_must (grid, "oak", "results", "--verify", grid_text (shown, "name"), NULL);
}

static void
test_staging (void)
{
  g_autofree char *path = grid_path (grid, "oak", "large");
  g_autofree char *large = g_strnfill (LARGE_BYTES, 'x'); /* zeros would be sent as holes */
  g_autofree char *job = NULL;

  g_assert_true (g_file_set_contents (path, large, LARGE_BYTES, NULL));
  set_rate ("elm", SLOW_MBIT);
  job = grid_submit (grid, "oak", "--nodes", "2", "--input", "/tmp/large", payload, "output", "1",
                     NULL);
  grid_await_state (grid, "oak", job, "staging");
  kill_submitter ();
  set_rate ("elm", 0);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  expect_result (job);
  grid_await_clean (grid);
}

static void
test_collecting (void)
{
  g_autofree char *job = NULL;

  set_rate ("elm", SLOW_MBIT);
  job = grid_submit (grid, "oak", "--host", "elm,ash", "--to", "/tmp/collecting", payload, "output",
                     "8", NULL);
  grid_await_state (grid, "oak", job, "collecting");
  kill_submitter ();
  set_rate ("elm", 0);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  expect_result (job);
  grid_await_clean (grid);
}

/* A queued job survives a restart of the node and runs once hosts are available. */
static void
test_stopped_while_queued (void)
{
  g_autofree char *job = NULL;

  grid_set_hosting (grid, "elm", FALSE);
  grid_set_hosting (grid, "ash", FALSE);
  job = grid_submit (grid, "oak", "--to", "/tmp/queued", payload, "output", "1", NULL);
  grid_await_state (grid, "oak", job, "queued");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_await_state (grid, "oak", job, "queued");
  grid_set_hosting (grid, "elm", TRUE);
  grid_set_hosting (grid, "ash", TRUE);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  expect_result (job);
  grid_await_clean (grid);
}

/* Unlike a submitted job, a job of 'infinity run' needs its submitter. */
static void
test_stopped_while_running (void)
{
  const char *job = "attached-1";
  g_autoptr (InfLabProcess) run = grid_spawn (grid, "oak", "run", "run", "--name", "attached",
                                              "--nodes", "2", payload, "wait", NULL);

  grid_await_waiting (grid, job, 2);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  g_assert_cmpint (grid_await_exit (run), !=, 0);
  expect_state (job, "failed");
  grid_assert_cause (grid, job, "node-stopped", NULL);
  grid_await_clean (grid);
}

static void
restart_host (const char *host)
{
  grid_must (grid, host, "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", host, "alive");
  grid_set_hosting (grid, host, TRUE);
  grid_await_clean (grid);
}

static gboolean
is_lease_stopped (gpointer unused)
{
  g_autoptr (GridResult) leases
      = grid_call (grid, "elm", "host", "leases", "--columns", "state", NULL);

  return strstr (leases->out, "stopped") != NULL;
}

static void
test_host_stopped_while_collecting (void)
{
  g_autofree char *job = NULL;

  set_rate ("elm", SLOW_MBIT);
  job = grid_submit (grid, "oak", "--host", "elm", payload, "output", "3", NULL);
  grid_await_state (grid, "oak", job, "collecting");
  /* The job changes state before the host learns that the program has ended. */
  grid_poll (is_lease_stopped, NULL, GRID_TIMEOUT_MS, "the host stops the lease");
  grid_must (grid, "elm", "daemon", "stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  expect_result (job);
  set_rate ("elm", 0);
  restart_host ("elm");
}

static gboolean
has_program (gpointer unused)
{
  return lab_fixture_sh (grid->lab, "elm", "pgrep -x sleep", NULL) == 0;
}

static gboolean
has_no_program (gpointer unused)
{
  return lab_fixture_sh (grid->lab, "elm", "pgrep -x bwrap", NULL) != 0;
}

/* The owner reclaims the host after the program has exited, but before the submitter has
 * collected the outputs. */
static void
test_host_reclaimed_after_exit (void)
{
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "/usr/bin/sleep", "2", NULL);

  grid_await_state (grid, "oak", job, "running");
  grid_poll (has_program, NULL, GRID_TIMEOUT_MS, "the program starts");
  grid_signal_node (grid, "oak", SIGSTOP);
  grid_poll (has_no_program, NULL, GRID_TIMEOUT_MS, "the program ends");
  grid_must (grid, "elm", "host", "pause", "--stop", NULL);
  grid_signal_node (grid, "oak", SIGCONT);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_must (grid, "elm", "host", "resume", NULL);
  grid_await_clean (grid);
}

/* The submitter sees a shutdown rather than a failure, and retrieves the program's checkpoint. */
static void
test_host_stopped_while_running (void)
{
  g_autofree char *job = grid_submit (grid, "oak", "--no-requeue", "--host", "elm", "--to",
                                      "/tmp/saved", payload, "save", NULL);

  grid_await_waiting (grid, job, 1);
  grid_must (grid, "elm", "daemon", "stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), !=, 0);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_autofree char *saved = grid_read (grid, "oak", "saved/restart");
  g_assert_nonnull (strstr (grid_text (shown, "reason"), "is shutting down"));
  g_assert_cmpstr (saved, ==, "so far\n");
  restart_host ("elm");
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  g_test_add_func ("/killed/staging", test_staging);
  g_test_add_func ("/killed/collecting", test_collecting);
  g_test_add_func ("/killed/stopped-while-queued", test_stopped_while_queued);
  g_test_add_func ("/killed/stopped-while-running", test_stopped_while_running);
  g_test_add_func ("/killed/host-reclaimed-after-exit", test_host_reclaimed_after_exit);
  g_test_add_func ("/killed/host-stopped-while-collecting", test_host_stopped_while_collecting);
  g_test_add_func ("/killed/host-stopped-while-running", test_host_stopped_while_running);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
