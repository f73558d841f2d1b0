#include "tests/system/fixture/grid-checks.h"

#include <stdio.h>

/* A job survives a temporary network outage of one host. */

#define PRICE_UCREDITS 1000000

static Grid *grid;
static char *payload;
static gint64 cut_at_us;

static char *
start_and_cut (const char *program, const char *verb)
{
  char *job = grid_submit (grid, "oak", "--no-requeue", "--host", "elm,ash", program, verb, NULL);

  grid_await_waiting (grid, job, 2);
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "ash", NULL, 0, NULL));
  cut_at_us = g_get_monotonic_time ();
  grid_await_peer_state (grid, "oak", "ash", "dead");
  return job;
}

static gint64 cut_s;

static gboolean
has_been_silent (gpointer job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  g_assert_cmpstr (grid_text (shown, "state"), ==, "running");
  return g_str_has_prefix (grid_text (shown, "reason"), "waiting for ash, not seen since ")
         && g_get_monotonic_time () - cut_at_us >= cut_s * G_USEC_PER_SEC;
}

static void
test_job_survives (void)
{
  g_autofree char *program = grid_built ("tests/system/system-mpi");
  g_autofree char *job = start_and_cut (program, "outlast");

  /* This is longer than the gossip and ping timeouts. */
  cut_s = g_test_slow () ? 30 : 10;
  grid_poll (has_been_silent, job, GRID_TIMEOUT_MS, "the job names the unresponsive host");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "ash", NULL, 0, NULL));
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_await_clean (grid);
  gint64 unpaid = grid_credits (grid, "elm", "balance") - grid_credits (grid, "ash", "balance");
  /* The job is prepaid, so ash is also paid for the time in which it was cut off. */
  g_assert_cmpint (unpaid, <, (cut_s - 4) * PRICE_UCREDITS);
}

/* Lets ash send nothing but its side of the TCP connections that oak dials. */
static void
set_ash_muted (gboolean is_muted)
{
  g_autofree char *script
      = g_strdup_printf ("for tool in iptables ip6tables; do for match in udp 'tcp --syn'; do"
                         "  $tool %s OUTPUT -p $match -j DROP || exit; done; done",
                         is_muted ? "-A" : "-D");

  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", script, NULL), ==, 0);
  g_assert_true (
      inf_lab_request_host (grid->lab, is_muted ? "block" : "unblock", "ash", "elm", 0, NULL));
}

static gboolean
has_stopped_waiting (gpointer job)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  return !g_str_has_prefix (grid_text (shown, "reason"), "waiting for ash");
}

/* ash has closed its link to oak by then, and oak learns that before gossip revives ash. */
static void
test_closed_link_is_dialed_again (void)
{
  g_autofree char *program = grid_built ("tests/system/system-mpi");
  g_autofree char *job = start_and_cut (program, "outlast");

  cut_s = 15;
  grid_poll (has_been_silent, job, GRID_TIMEOUT_MS, "the job names the unresponsive host");
  set_ash_muted (TRUE);
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "ash", NULL, 0, NULL));
  grid_poll (has_stopped_waiting, job, GRID_TIMEOUT_MS, "oak stops waiting for ash");
  set_ash_muted (FALSE);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_await_peer_state (grid, "oak", "ash", "alive");
  grid_await_clean (grid);
}

/* The hosts reach each other again, and finish the job, before the submitter reaches ash. */
static void
test_download_waits_for_the_link (void)
{
  g_autofree char *program = grid_built ("tests/system/system-mpi");
  g_autofree char *job = start_and_cut (program, "outlast");

  cut_s = 9;
  grid_poll (has_been_silent, job, GRID_TIMEOUT_MS, "the job names the unresponsive host");
  g_assert_true (inf_lab_request_host (grid->lab, "block", "ash", "oak", 0, NULL));
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "ash", NULL, 0, NULL));
  grid_await_state (grid, "oak", job, "collecting");
  g_assert_true (inf_lab_request_host (grid->lab, "unblock", "ash", "oak", 0, NULL));
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_await_clean (grid);
}

/* In this test and the next, all waits time out sooner than the lease would. */
static void
test_a_cancel_does_not_wait (void)
{
  g_autofree char *job = start_and_cut (payload, "wait");

  grid_must (grid, "oak", "job", "cancel", job, NULL);
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "ash", NULL, 0, NULL));
  grid_await_clean (grid);
}

static void
test_a_restarted_host_is_not_waited_for (void)
{
  g_autofree char *job = start_and_cut (payload, "wait");

  g_assert_true (inf_lab_request_host (grid->lab, "kill", "ash", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (grid->lab, "boot", "ash", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "ash", NULL, 0, NULL));
  grid_must (grid, "ash", "daemon", "start", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 125);
  grid_assert_cause (grid, job, "host-stopped host-died link-lost", "ash");
  grid_await_clean (grid);
}

/* elm receives its input at once, and then waits more than a minute for ash. */
static void
test_host_waits_for_slow_staging (void)
{
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", "head -c 9M /dev/urandom >/tmp/large", NULL),
                   ==, 0);
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "ash", NULL, 1, NULL));
  g_autofree char *job = grid_submit (grid, "oak", "--nodes", "2", "--input", "/tmp/large", payload,
                                      "sleep", "0", NULL);
  grid_await_jobs_finished (grid, "oak", 4 * GRID_TIMEOUT_MS);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  g_test_add_func ("/outage/job-survives", test_job_survives);
  if (!g_test_slow ())
    return;
  g_test_add_func ("/outage/closed-link-is-dialed-again", test_closed_link_is_dialed_again);
  g_test_add_func ("/outage/download-waits-for-the-link", test_download_waits_for_the_link);
  g_test_add_func ("/outage/cancelled", test_a_cancel_does_not_wait);
  g_test_add_func ("/outage/restarted", test_a_restarted_host_is_not_waited_for);
  g_test_add_func ("/outage/host-waits-for-slow-staging", test_host_waits_for_slow_staging);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
