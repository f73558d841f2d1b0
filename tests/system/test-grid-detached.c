#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* A submitted job keeps running while its submitter is away. Afterwards the submitter gets the
 * whole log, the result and a bill for the running time. */

#define EXIT_TIME_LIMIT 124
#define EXIT_INFINITY_FAILED 125
#define PRICE_UCREDITS_PER_US 1
#define N_LINES 100000
/* Longer than a payment step and the hosts' grace period. */
#define ABSENCE_US (4 * G_USEC_PER_SEC)

/* Rank 0 goes on when the test removes the file "gate". */
static const char script[] = "[ ${OMPI_COMM_WORLD_RANK:-0} = 0 ] || exit 0; "
                             "touch gate; echo waiting; "
                             "while [ -e gate ]; do sleep 0.1; done; "
                             "seq " G_STRINGIFY (N_LINES) "; echo 42 >answer";

static Grid *grid;
static gint64 submitted_us;
static gint64 paid_before;

static gboolean
has_voucher (gpointer host)
{
  g_autoptr (JsonNode) leases = grid_json (grid, host, "host", "leases", NULL);

  return grid_number (json_array_get_element (json_node_get_array (leases), 0), "earned") > 0;
}

static char *
start_job (const char *time_limit)
{
  paid_before = grid_credits (grid, "oak", "paid");
  submitted_us = g_get_monotonic_time ();
  char *job = grid_submit (grid, "oak", "--host", "elm,ash", "--time-limit", time_limit, "--to",
                           "/tmp/out", "--force", "--no-requeue", "/bin/sh", "-c", script, NULL);
  grid_await_waiting (grid, job, 1);
  grid_poll (has_voucher, (gpointer) "elm", GRID_TIMEOUT_MS, "elm is paid");
  grid_poll (has_voucher, (gpointer) "ash", GRID_TIMEOUT_MS, "ash is paid");
  return job;
}

static void
kill_node (const char *host)
{
  grid_signal_node (grid, host, SIGKILL);
  grid_await_node_gone (grid, host);
}

/* Returns: an upper bound for the running time */
static gint64
finish_program (void)
{
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "elm", "rm $(find $INFINITY_HOME/leases -name gate)", NULL), ==,
      0);
  grid_await_processes_gone_us (grid, (const char *[]){ "elm", "ash", NULL });
  return g_get_monotonic_time () - submitted_us;
}

static void
expect_complete (const char *job, gint64 max_run_us)
{
  g_autoptr (GString) expected = g_string_new ("waiting\n");

  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  g_autoptr (GridResult) log = grid_call (grid, "oak", "job", "log", job, NULL);
  for (guint i = 1; i <= N_LINES; i++)
    g_string_append_printf (expected, "%u\n", i);
  g_assert_cmpmem (log->out, strlen (log->out), expected->str, expected->len);
  g_assert_cmpint (
      lab_fixture_sh (grid->lab, "oak", "grep -qx 42 /tmp/out/answer && rm /tmp/out/answer", NULL),
      ==, 0);

  grid_await_clean (grid);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  gint64 spent = grid_number (shown, "spent");
  g_assert_cmpint (grid_number (shown, "attempt"), ==, 1);
  g_assert_cmpint (spent, >, 0);
  g_assert_cmpint (spent, <=, 2 * PRICE_UCREDITS_PER_US * max_run_us);
  g_assert_cmpint (grid_credits (grid, "oak", "paid") - paid_before, ==, spent);
}

static void
test_killed_for_the_whole_run (void)
{
  g_autofree char *job = start_job ("1h");

  kill_node ("oak");
  gint64 max_run_us = finish_program ();
  g_usleep (ABSENCE_US); /* This time must not be billed. */
  expect_complete (job, max_run_us);
}

static void
test_restarted_and_frozen (void)
{
  g_autofree char *job = start_job ("1h");

  g_autoptr (GridResult) stop = grid_call (grid, "oak", "daemon", "stop", NULL);
  g_assert_true (g_str_has_prefix (stop->err, "These jobs keep running"));
  grid_await_state (grid, "oak", job, "running");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_signal_node (grid, "oak", SIGSTOP);
  g_usleep (ABSENCE_US);
  grid_signal_node (grid, "oak", SIGCONT);
  expect_complete (job, finish_program ());
}

static void
test_hosts_enforce_the_time_limit (void)
{
  g_autofree char *job = start_job ("10s");

  kill_node ("oak");
  grid_await_processes_gone_us (grid, (const char *[]){ "elm", "ash", NULL });
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, EXIT_TIME_LIMIT);
  grid_await_clean (grid);
  g_assert_cmpint (grid_credits (grid, "oak", "paid") - paid_before, <=,
                   2 * PRICE_UCREDITS_PER_US * 10 * G_USEC_PER_SEC);
}

static gboolean
has_waited_for_elm (gpointer job)
{
  static gint64 heard_us;
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), ==, "running");
  if (!g_str_has_prefix (grid_text (shown, "reason"), "waiting for elm, not seen since "))
    heard_us = g_get_monotonic_time ();
  return g_get_monotonic_time () - heard_us > 10 * G_USEC_PER_SEC;
}

static void
test_result_on_unreachable_host (void)
{
  g_autofree char *job = start_job ("1h");

  kill_node ("oak");
  gint64 max_run_us = finish_program ();
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "elm", NULL, 0, NULL));
  grid_poll (has_waited_for_elm, job, GRID_TIMEOUT_MS, "the job waits for elm");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "elm", NULL, 0, NULL));
  expect_complete (job, max_run_us);
}

static gboolean
has_synced (gpointer host)
{
  return lab_fixture_sh (grid->lab, host, "test -e $INFINITY_HOME/leases/*/synced", NULL) == 0;
}

/* Both hosts are switched off after the job, and only the first returns. */
static void
test_result_needs_only_the_first_host (void)
{
  if (grid_skip_without_shared_folder ())
    return;
  g_autofree char *job = start_job ("1h");

  kill_node ("oak");
  gint64 max_run_us = finish_program ();
  grid_poll (has_synced, (gpointer) "elm", GRID_TIMEOUT_MS, "elm has saved the result");
  kill_node ("ash");
  kill_node ("elm");
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_state (grid, "oak", job, "done");
  grid_must (grid, "ash", "daemon", "start", NULL);
  expect_complete (job, max_run_us);
}

static gboolean
is_waiting_for_ash (gpointer job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), !=, "done");
  return g_str_has_prefix (grid_text (shown, "progress-text"), "waiting for ash");
}

/* The script exits with status 0 before the first host has noticed that ash is gone. */
static void
test_unconfirmed_end_is_no_success (void)
{
  if (grid_skip_without_shared_folder ())
    return;
  grid_must (grid, "elm", "host", "set", "--submitter-timeout", "60s", NULL);
  grid_write_script (grid, "gated",
                     "#SBATCH -N 2 --no-requeue\n"
                     "touch gate; while [ -e gate ]; do sleep 0.1; done");
  grid_assert_prints (grid, "infinity submit -q --host elm,ash ./gated >/dev/null", "");
  grid_await_state (grid, "oak", "gated-1", "running");
  grid_poll (has_voucher, (gpointer) "elm", GRID_TIMEOUT_MS, "elm is paid");
  grid_poll (has_voucher, (gpointer) "ash", GRID_TIMEOUT_MS, "ash is paid");
  kill_node ("oak");
  grid_signal_node (grid, "ash", SIGSTOP);
  grid_assert_prints_on (grid, "elm",
                         "await 'rm $(find $INFINITY_HOME/leases -name gate) 2>/dev/null'", "");
  grid_poll (has_synced, (gpointer) "elm", GRID_TIMEOUT_MS, "elm has saved the result");
  kill_node ("ash");
  grid_poll (is_waiting_for_ash, (gpointer) "gated-1", GRID_TIMEOUT_MS, "the job waits for ash");
  /* Every job waits until it has the first host's outputs, so let the collector retry. */
  g_usleep (ABSENCE_US);
  grid_poll (is_waiting_for_ash, (gpointer) "gated-1", GRID_TIMEOUT_MS, "the job still waits");
  grid_must (grid, "ash", "daemon", "start", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", "gated-1"), ==, EXIT_INFINITY_FAILED);
  grid_await_clean (grid);
  grid_must (grid, "elm", "host", "set", "--submitter-timeout", "3s", NULL);
}

static void
test_cancel_warns_of_a_lost_result (void)
{
  g_autofree char *job = start_job ("1h");

  kill_node ("oak");
  finish_program ();
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "elm", NULL, 0, NULL));
  grid_poll (has_waited_for_elm, job, GRID_TIMEOUT_MS, "the job waits for elm");
  g_autofree char *decline
      = g_strdup_printf ("echo n | script -qec 'infinity job cancel %s' /dev/null", job);
  grid_assert_prints (grid, decline, "*Cancel the job anyway?*was not cancelled*");
  g_autoptr (GridResult) cancel = grid_call (grid, "oak", "job", "cancel", job, NULL);
  g_assert_nonnull (strstr (cancel->err, "is blocked: waiting for elm"));
  g_assert_nonnull (strstr (cancel->err, "the output files on elm were not downloaded"));
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "elm", NULL, 0, NULL));
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_await_clean (grid);
}

static gboolean
has_no_notice (gpointer job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  return !strstr (grid_text (shown, "notice"), "stay reserved");
}

static void
test_lost_host_does_not_keep_the_prepayment (void)
{
  g_autofree char *job = start_job ("1h");

  kill_node ("elm");
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, EXIT_INFINITY_FAILED);
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);
  g_assert_nonnull (strstr (grid_text (shown, "notice"), "stay reserved"));
  g_assert_cmpint (grid_credits (grid, "oak", "escrowed"), >, 0);
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_clean (grid);
  grid_poll (has_no_notice, job, GRID_TIMEOUT_MS, "the warning is gone");
  g_assert_cmpint (grid_credits (grid, "oak", "paid") - paid_before, <=,
                   2 * PRICE_UCREDITS_PER_US * (g_get_monotonic_time () - submitted_us));
}

static gboolean
has_no_reserved_credits (gpointer host)
{
  return grid_credits (grid, host, "escrowed") == 0;
}

/* This test is last, because elm stays off and oak's clock stays wrong. */
static void
test_host_never_returns (void)
{
  g_autofree char *job = start_job ("1h");
  g_autofree char *next_week = g_strdup_printf ("GRID_CLOCK_AHEAD_S=%d", 8 * 24 * 3600);

  kill_node ("elm");
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, EXIT_INFINITY_FAILED);
  g_assert_false (has_no_reserved_credits ((gpointer) "oak"));
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_start_node_with (grid, "oak", "grid-clock.so", next_week);
  grid_poll (has_no_reserved_credits, (gpointer) "oak", GRID_TIMEOUT_MS, "oak gets its refund");
  g_assert_cmpint (grid_credits (grid, "oak", "paid") - paid_before, <=,
                   2 * PRICE_UCREDITS_PER_US * (g_get_monotonic_time () - submitted_us));
}

static void
add_tests (void)
{
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  grid_must (grid, "elm", "host", "set", "--submitter-timeout", g_test_slow () ? "3s" : "1s", NULL);
  grid_must (grid, "ash", "host", "set", "--submitter-timeout", g_test_slow () ? "3s" : "1s", NULL);
  g_test_add_func ("/detached/killed-for-the-whole-run", test_killed_for_the_whole_run);
  g_test_add_func ("/detached/restarted-and-frozen", test_restarted_and_frozen);
  g_test_add_func ("/detached/result-needs-only-the-first-host",
                   test_result_needs_only_the_first_host);
  if (!g_test_slow ())
    return;
  g_test_add_func ("/detached/hosts-enforce-the-time-limit", test_hosts_enforce_the_time_limit);
  g_test_add_func ("/detached/result-on-unreachable-host", test_result_on_unreachable_host);
  g_test_add_func ("/detached/unconfirmed-end-is-no-success", test_unconfirmed_end_is_no_success);
  g_test_add_func ("/detached/cancel-warns-of-a-lost-result", test_cancel_warns_of_a_lost_result);
  g_test_add_func ("/detached/lost-host-does-not-keep-the-prepayment",
                   test_lost_host_does_not_keep_the_prepayment);
  g_test_add_func ("/detached/host-never-returns", test_host_never_returns);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
