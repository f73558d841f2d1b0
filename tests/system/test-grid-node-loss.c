#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Jobs that lose a host, their submitter or their payments. They must fail promptly, name the
 * responsible node and stop their processes. Both accounts must agree once all nodes are back. */

#define JOB_FAILED 125
#define DETECTED_WITHIN_US (12 * G_USEC_PER_SEC)
#define UNPAID_WITHIN_US (10 * G_USEC_PER_SEC)
#define PRICE_UCREDITS 1000000
#define STEP_S 2

static Grid *grid;
static char *payload;
static gint64 paid_before;

/* Starts a job on elm and ash and returns its id, which the caller frees. */
static char *
start_on_elm_and_ash (void)
{
  char *job;

  grid_set_hosting (grid, "fir", FALSE);
  paid_before = grid_credits (grid, "oak", "paid");
  job = grid_submit (grid, "oak", "--no-requeue", "--nodes", "2", payload, "wait", NULL);
  grid_await_waiting (grid, job, 2);
  return job;
}

/* Like start_on_elm_and_ash(), for a job that pays as it goes. It is named @name-1. */
static InfLabProcess *
run_on_elm_and_ash (const char *name)
{
  g_autofree char *job = g_strconcat (name, "-1", NULL);

  grid_set_hosting (grid, "fir", FALSE);
  InfLabProcess *run = grid_spawn (grid, "oak", name, "run", "--name", name, "--nodes", "2",
                                   payload, "wait", NULL);
  grid_await_waiting (grid, job, 2);
  return run;
}

static void
expect_failure (const char *job, const char *codes, const char *host)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), ==, "failed");
  grid_assert_cause (grid, job, codes, host);
}

/* Waits for the job to fail, and checks that hosts were paid for at most one extra payment
 * interval. */
static void
await_failure (const char *job, gint64 start_us)
{
  int status = grid_wait (grid, "oak", job);
  gint64 elapsed_us = g_get_monotonic_time () - start_us;
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  gint64 ran_us = grid_number (shown, "finished-unix") - grid_number (shown, "started-unix");
  gint64 max_spent = 2 * PRICE_UCREDITS * (ran_us / G_USEC_PER_SEC + 1 + STEP_S);

  g_test_message ("noticed after %.3f s", (double)elapsed_us / G_USEC_PER_SEC);
  g_assert_cmpint (status, ==, JOB_FAILED);
  g_assert_cmpint (elapsed_us, <, DETECTED_WITHIN_US);
  g_assert_cmpint (grid_number (shown, "spent"), <=, max_spent);
  /* A lost host's record may already have refunded part of the last voucher. */
  g_assert_cmpint (grid_credits (grid, "oak", "paid") - paid_before, <=,
                   grid_number (shown, "spent"));
}

static void
await_nothing_runs_on (const char *first, const char *second)
{
  const char *hosts[] = { first, second, NULL };
  gint64 elapsed_us = grid_await_processes_gone_us (grid, hosts);

  g_test_message ("nothing runs on %s and %s after %.3f s", first, second,
                  (double)elapsed_us / G_USEC_PER_SEC);
}

static void
reboot_host (const char *host)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_lab_request_host (grid->lab, "boot", host, NULL, 0, &error));
  grid_must (grid, host, "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", host, "alive");
}

static void
test_a_host_is_killed (void)
{
  g_autofree char *job = start_on_elm_and_ash ();
  g_autoptr (GError) error = NULL;
  gint64 start_us = g_get_monotonic_time ();

  g_assert_true (inf_lab_request_host (grid->lab, "kill", "ash", NULL, 0, &error));
  await_failure (job, start_us);
  expect_failure (job, "host-died link-lost", "ash");
  await_nothing_runs_on ("oak", "elm");
  reboot_host ("ash");
  grid_await_clean (grid);
}

static void
test_a_host_is_cut_off (void)
{
  g_autofree char *job = start_on_elm_and_ash ();
  g_autoptr (GError) error = NULL;
  gint64 start_us = g_get_monotonic_time ();

  g_assert_true (inf_lab_request_host (grid->lab, "cut", "ash", NULL, 0, &error));
  await_failure (job, start_us);
  expect_failure (job, "host-died link-lost", "ash");
  await_nothing_runs_on ("oak", "elm");
  await_nothing_runs_on ("ash", "ash");
  g_assert_cmpint (g_get_monotonic_time () - start_us, <, DETECTED_WITHIN_US);
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "ash", NULL, 0, &error));
  grid_await_peer_state (grid, "oak", "ash", "alive");
  grid_await_clean (grid);
}

static void
test_retry_on_spare_host (void)
{
  g_autofree char *job = NULL;
  g_autoptr (GError) error = NULL;
  g_autoptr (JsonNode) shown = NULL;

  grid_set_hosting (grid, "fir", FALSE);
  job = grid_submit (grid, "oak", "--nodes", "2", "--retries", "1", payload, "sleep", "2", NULL);
  grid_await_waiting (grid, job, 2);
  grid_set_hosting (grid, "fir", TRUE);
  g_assert_true (inf_lab_request_host (grid->lab, "kill", "ash", NULL, 0, &error));
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  shown = grid_job (grid, "oak", job);
  g_assert_cmpstr (grid_text (shown, "state"), ==, "done");
  g_assert_cmpint (grid_number (shown, "attempt"), ==, 2);
  reboot_host ("ash");
  grid_await_clean (grid);
}

static void
test_host_daemon_is_killed (void)
{
  g_autofree char *job = start_on_elm_and_ash ();
  gint64 start_us = g_get_monotonic_time ();

  grid_signal_node (grid, "ash", SIGKILL);
  grid_await_node_gone (grid, "ash");
  await_failure (job, start_us);
  expect_failure (job, "host-died link-lost", "ash");
  await_nothing_runs_on ("oak", "elm");
  grid_must (grid, "ash", "daemon", "start", NULL);
  grid_await_peer_state (grid, "oak", "ash", "alive");
  grid_await_clean (grid);
}

static void
test_an_owner_stops_the_lease (void)
{
  g_autofree char *job = start_on_elm_and_ash ();
  g_autofree char *lease = grid_lease_id (grid, "ash");
  gint64 start_us = g_get_monotonic_time ();

  grid_must (grid, "ash", "host", "stop-lease", lease, NULL);
  g_assert_cmpint (grid_count_job_processes (grid, "ash"), ==, 0);
  await_failure (job, start_us);
  expect_failure (job, "host-stopped", "ash");
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_assert_nonnull (strstr (grid_text (shown, "reason"), "the owner stopped it"));
  grid_await_clean (grid);
}

static void
test_submitter_daemon_is_killed (void)
{
  const char *job = "killed-1";
  g_autoptr (InfLabProcess) run = run_on_elm_and_ash ("killed");
  gint64 start_us = g_get_monotonic_time ();

  grid_signal_node (grid, "oak", SIGKILL);
  grid_await_node_gone (grid, "oak");
  await_nothing_runs_on ("elm", "ash");
  g_assert_cmpint (g_get_monotonic_time () - start_us, <, UNPAID_WITHIN_US);
  g_assert_cmpint (grid_await_exit (run), ==, JOB_FAILED);
  /* This command restarts the daemon. */
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, JOB_FAILED);
  expect_failure (job, "restarted", NULL);
  grid_await_clean (grid);
}

static void
test_the_submitter_stops_paying (void)
{
  const char *job = "frozen-1";
  g_autoptr (InfLabProcess) run = run_on_elm_and_ash ("frozen");
  gint64 start_us = g_get_monotonic_time ();

  grid_signal_node (grid, "oak", SIGSTOP);
  await_nothing_runs_on ("elm", "ash");
  g_assert_cmpint (g_get_monotonic_time () - start_us, <, UNPAID_WITHIN_US);
  grid_signal_node (grid, "oak", SIGCONT);
  g_assert_cmpint (grid_await_exit (run), ==, JOB_FAILED);
  /* The reason is either a missed payment or a closed connection, whichever oak notices first. */
  expect_failure (job, "host-stopped host-died link-lost", NULL);
  grid_await_clean (grid);
}

/* No other node shows oak which side is offline, but the vouchers have run out either way. */
static void
test_run_ends_without_a_network (void)
{
  g_autoptr (InfLabProcess) run = run_on_elm_and_ash ("offline");

  g_assert_true (inf_lab_request_host (grid->lab, "cut", "oak", NULL, 0, NULL));
  g_assert_cmpint (grid_await_exit (run), ==, JOB_FAILED);
  expect_failure ("offline-1", "host-died link-lost", NULL);
  g_assert_cmpint (grid_credits (grid, "oak", "escrowed"), ==, 0);
  await_nothing_runs_on ("elm", "ash");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "oak", NULL, 0, NULL));
  grid_await_clean (grid);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (4);
  grid_set_hosting (grid, "oak", FALSE);
  for (guint i = 2; i <= 4; i++)
    grid_must (grid, grid_host (grid, i), "host", "set", "--submitter-timeout", "3s", NULL);
  g_test_add_func ("/node-loss/a-host-is-killed", test_a_host_is_killed);
  g_test_add_func ("/node-loss/a-host-is-cut-off", test_a_host_is_cut_off);
  g_test_add_func ("/node-loss/retry-on-spare-host", test_retry_on_spare_host);
  g_test_add_func ("/node-loss/host-daemon-is-killed", test_host_daemon_is_killed);
  g_test_add_func ("/node-loss/an-owner-stops-the-lease", test_an_owner_stops_the_lease);
  g_test_add_func ("/node-loss/submitter-daemon-is-killed", test_submitter_daemon_is_killed);
  g_test_add_func ("/node-loss/the-submitter-stops-paying", test_the_submitter_stops_paying);
  g_test_add_func ("/node-loss/run-ends-without-a-network", test_run_ends_without_a_network);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
