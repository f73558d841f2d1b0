#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Cancels a job in each of its states. The job ends as cancelled unless its outcome was already
 * decided, and it leaves no processes, leases or reserved credits behind. */

#define INTERRUPTED 130
#define GONE_WITHIN_US (2 * G_USEC_PER_SEC)
#define LARGE_BYTES (8 << 20)
#define SLOW_MBIT 8

static Grid *grid;
static char *payload;

static gint64
cancel (const char *job)
{
  const char *hosts[] = { "oak", "elm", "ash", NULL };
  gint64 start_us = g_get_monotonic_time ();

  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_processes_gone_us (grid, hosts);
  g_test_message ("everything is gone after %.3f s",
                  (double)(g_get_monotonic_time () - start_us) / G_USEC_PER_SEC);
  return g_get_monotonic_time () - start_us;
}

static void
expect_cancelled (const char *job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), ==, "cancelled");
}

static void
set_rate (const char *host, double mbit)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_lab_request_host (grid->lab, "rate", host, NULL, mbit, &error));
  g_assert_no_error (error);
}

static void
test_queued (void)
{
  g_autofree char *job = NULL;

  grid_set_hosting (grid, "elm", FALSE);
  grid_set_hosting (grid, "ash", FALSE);
  job = grid_submit (grid, "oak", payload, "wait", NULL);
  grid_await_state (grid, "oak", job, "queued");
  cancel (job);
  expect_cancelled (job);
  grid_set_hosting (grid, "elm", TRUE);
  grid_set_hosting (grid, "ash", TRUE);
  grid_await_clean (grid);
}

/* A host that does not respond keeps the job in the leasing state. */
static void
test_leasing (void)
{
  g_autofree char *job = NULL;

  grid_signal_node (grid, "elm", SIGSTOP);
  job = grid_submit (grid, "oak", "--nodes", "2", payload, "wait", NULL);
  grid_await_state (grid, "oak", job, "leasing");
  cancel (job);
  expect_cancelled (job);
  grid_signal_node (grid, "elm", SIGCONT);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_await_clean (grid);
}

static void
test_staging (void)
{
  g_autofree char *path = grid_path (grid, "oak", "large");
  g_autofree char *large = g_strnfill (LARGE_BYTES, 'x'); /* zeros would be sent as holes */
  g_autoptr (GError) error = NULL;
  g_autofree char *job = NULL;

  g_assert_true (g_file_set_contents (path, large, LARGE_BYTES, &error));
  set_rate ("elm", SLOW_MBIT);
  job = grid_submit (grid, "oak", "--nodes", "2", "--input", "/tmp/large", payload, "wait", NULL);
  grid_await_state (grid, "oak", job, "staging");
  g_assert_cmpint (cancel (job), <, GONE_WITHIN_US);
  expect_cancelled (job);
  set_rate ("elm", 0);
  grid_await_clean (grid);
}

/* The job is named after the state, with a prefix. Its steps list each state that it has entered.
 */
static gboolean
has_entered (gpointer state)
{
  g_autofree char *name = g_strconcat ("in-", state, NULL);
  g_autofree char *quoted = g_strconcat ("\"", state, "\"", NULL);
  g_autoptr (GridResult) shown = grid_call (grid, "oak", "job", "show", "--json", name, NULL);

  return strstr (shown->out, quoted) != NULL;
}

/* Sends SIGINT as soon as the job has entered @state. The job may have moved on by then. */
static void
interrupt_at (const char *state)
{
  const char *hosts[] = { "oak", "elm", "ash", NULL };
  g_autofree char *name = g_strconcat ("in-", state, NULL);
  g_autoptr (InfLabProcess) run = grid_spawn (grid, "oak", "run", "run", "--name", name, "--nodes",
                                              "2", payload, "wait", NULL);
  g_autoptr (GError) error = NULL;
  gint64 start_us, gone_us;

  grid_poll (has_entered, (gpointer)state, GRID_TIMEOUT_MS, "the job reaches the state");
  start_us = g_get_monotonic_time ();
  g_assert_true (inf_lab_process_signal (run, SIGINT, &error));
  g_assert_cmpint (grid_await_exit (run), ==, INTERRUPTED);
  grid_await_processes_gone_us (grid, hosts);
  gone_us = g_get_monotonic_time () - start_us;
  g_test_message ("%s: everything is gone after %.3f s", state, (double)gone_us / G_USEC_PER_SEC);
  g_assert_cmpint (gone_us, <, GONE_WITHIN_US);
  grid_await_clean (grid);
}

static void
test_interrupt_leasing (void)
{
  interrupt_at ("leasing");
}

static void
test_interrupt_staging (void)
{
  interrupt_at ("staging");
}

static void
test_interrupt_checking (void)
{
  interrupt_at ("checking");
}

static void
test_interrupt_launching (void)
{
  interrupt_at ("launching");
}

static void
test_interrupt_running (void)
{
  interrupt_at ("running");
}

static void
test_running (void)
{
  g_autofree char *job = grid_submit (grid, "oak", "--nodes", "2", payload, "wait", NULL);

  grid_await_waiting (grid, job, 2);
  grid_await_state (grid, "oak", job, "running");
  g_assert_cmpint (cancel (job), <, GONE_WITHIN_US);
  expect_cancelled (job);
  grid_await_clean (grid);

  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  JsonArray *usage = json_object_get_array_member (json_node_get_object (shown), "usage");
  for (guint i = 0; i < 2; i++)
    {
      JsonNode *host = json_array_get_element (usage, i);
      double cost = grid_number (host, "run-us") / 1e6 * grid_number (host, "price");

      g_assert_cmpfloat_with_epsilon (cost, grid_number (host, "spent"), 100);
    }
}

/* A program that is cancelled or reaches its time limit can write a checkpoint, which is then
 * retrieved. */
static void
test_running_program_saves (void)
{
  g_autofree char *job
      = grid_submit (grid, "oak", "--name", "saves", "--to", "/tmp/saved", payload, "save", NULL);
  g_autofree char *cancelled = NULL, *limited = NULL;

  grid_await_waiting (grid, job, 1);
  cancel (job);
  expect_cancelled (job);
  cancelled = grid_read (grid, "oak", "saved/restart");
  g_assert_cmpstr (cancelled, ==, "so far\n");
  g_autoptr (GridResult) run = grid_call (grid, "oak", "run", "--name", "limited", "--time-limit",
                                          "5s", "--to", "/tmp/limited", payload, "save", NULL);
  g_assert_cmpint (run->status, ==, 124);
  grid_await_cause (grid, "limited-1", "time-limit", "us", 5 * G_USEC_PER_SEC);
  limited = grid_read (grid, "oak", "limited/restart");
  g_assert_cmpstr (limited, ==, "so far\n");
  g_autoptr (GridResult) log = grid_call (grid, "oak", "job", "log", "saves-1", NULL);
  g_assert_nonnull (strstr (log->out, "saved\n"));
  grid_await_clean (grid);
}

static void
test_done (void)
{
  grid_must (grid, "oak", "run", "--name", "short", payload, "sleep", "0", NULL);
  g_autoptr (GridResult) result = grid_call (grid, "oak", "job", "cancel", "short-1", NULL);
  g_assert_nonnull (strstr (result->err, "short-1 was not cancelled"));
}

static void
test_collecting (void)
{
  g_autofree char *job = NULL;

  set_rate ("elm", SLOW_MBIT);
  job = grid_submit (grid, "oak", "--host", "elm,ash", payload, "output", "8", NULL);
  grid_await_state (grid, "oak", job, "collecting");
  g_assert_cmpint (cancel (job), <, GONE_WITHIN_US);
  expect_cancelled (job);
  set_rate ("elm", 0);
  grid_await_clean (grid);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  g_test_add_func ("/cancel/queued", test_queued);
  g_test_add_func ("/cancel/interrupt-leasing", test_interrupt_leasing);
  g_test_add_func ("/cancel/interrupt-staging", test_interrupt_staging);
  g_test_add_func ("/cancel/interrupt-checking", test_interrupt_checking);
  g_test_add_func ("/cancel/interrupt-launching", test_interrupt_launching);
  g_test_add_func ("/cancel/interrupt-running", test_interrupt_running);
  g_test_add_func ("/cancel/running", test_running);
  g_test_add_func ("/cancel/running-saves", test_running_program_saves);
  g_test_add_func ("/cancel/staging", test_staging);
  g_test_add_func ("/cancel/collecting", test_collecting);
  g_test_add_func ("/cancel/done", test_done);
  g_test_add_func ("/cancel/leasing", test_leasing);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
