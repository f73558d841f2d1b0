#include "host-app/inf-host-status.h"

#define NOW G_GINT64_CONSTANT (1772463600000000)

static void
check (const InfHostSnapshot *snapshot, const char *title, const char *description)
{
  g_auto (InfHostStatus) status = { NULL };

  inf_host_status_describe (&status, snapshot, NOW);
  g_assert_cmpstr (status.title, ==, title);
  g_assert_cmpstr (status.description, ==, description);
}

static void
test_hosting (void)
{
  InfHostSnapshot one
      = { .node_state = "connected", .sharing.state = "hosting", .sharing.n_leases = 1 };

  check (&one, "Running 1 Job", "");
}

static void
test_ready (void)
{
  InfHostSnapshot alone
      = { .node_state = "connected", .node_reason = "alone", .sharing.state = "ready" };
  InfHostSnapshot one = { .node_state = "connected", .sharing.state = "ready" };

  check (&alone, "Ready for Jobs", "");
  check (&one, "Ready for Jobs", "");
}

static void
test_paused_shows_reason_and_end_time (void)
{
  InfHostSnapshot battery
      = { .node_state = "connected", .sharing.state = "paused", .sharing.reason = "on-battery" };
  InfHostSnapshot snoozed
      = { .node_state = "connected", .sharing.state = "paused", .sharing.reason = "snoozed" };
  g_autoptr (GDateTime) now = g_date_time_new_from_unix_local (NOW / G_USEC_PER_SEC);
  g_autoptr (GDateTime) later = g_date_time_add_minutes (now, 1);
  g_autofree char *expected = g_date_time_format (later, "Sharing will resume at %H:%M.");

  check (&battery, "Paused: On Battery Power", "Sharing will resume when this node is plugged in.");
  check (&snoozed, "Paused", "Press Resume to start sharing again.");
  snoozed.sharing.until_unix_us = NOW + 60 * (gint64)G_USEC_PER_SEC;
  check (&snoozed, "Paused", expected);
}

static void
test_connection_state_has_priority (void)
{
  InfHostSnapshot offline
      = { .node_state = "offline", .node_reason = "owner", .sharing.state = "unable" };
  InfHostSnapshot leaving = { .node_state = "disconnecting",
                              .node_reason = "finishing",
                              .sharing.state = "unable",
                              .leases_left = 1 };

  check (&offline, "Disconnected", "This node is not visible to the grid and cannot receive jobs.");
  check (&leaving, "Disconnecting: Waiting for Jobs to Finish", "1 job is still running.");
}

static void
test_shows_blocked_reason (void)
{
  InfHostSnapshot unable = { .node_state = "connected",
                             .sharing.state = "unable",
                             .sharing.reason = "no-sandbox",
                             .blocked_reason = "bubblewrap is not installed" };

  check (&unable, "Not Sharing: Sandbox Unavailable", "bubblewrap is not installed");
}

static void
test_unknown_codes (void)
{
  InfHostSnapshot nothing = { 0 };
  InfHostSnapshot strange
      = { .node_state = "connected", .sharing.state = "paused", .sharing.reason = "eclipse" };

  check (&nothing, "Not Sharing", "");
  check (&strange, "Paused", "");
}

static void
check_offer (const InfHostSnapshot *snapshot, const char *offer)
{
  g_auto (InfHostStatus) status = { NULL };

  inf_host_status_describe (&status, snapshot, NOW);
  g_assert_cmpstr (status.offer, ==, offer);
}

static void
test_busy_owner (void)
{
  InfHostSnapshot host
      = { .node_state = "connected", .slots = 2, .cores = 2, .memory_bytes = 1 << 30 };

  host.sharing = (InfSharingView){ "hosting", .n_leases = 1, .n_suspended = 1, .slots_withheld = 2,
                                   .is_owner_busy = TRUE };
  check (&host, "Owner Is Busy",
         "1 job is suspended. Sharing will resume when your own programs use less processor time.");
  check_offer (&host, "Sharing 0 of 2 cores and 1\u00a0GiB for free");
  host.sharing = (InfSharingView){ "ready", .slots_withheld = 2, .is_owner_busy = TRUE };
  check (&host, "Owner Is Busy",
         "Sharing will resume when your own programs use less processor time.");
  host.sharing = (InfSharingView){ "hosting", .n_leases = 2, .n_suspended = 1 };
  check (&host, "Running 1 Job", "1 job is suspended.");
}

static void
test_offer (void)
{
  InfHostSnapshot host = { .node_state = "connected",
                           .sharing.state = "ready",
                           .slots = 2,
                           .cores = 4,
                           .memory_bytes = 1 << 30,
                           .price = 1000000 };

  check_offer (&host, "Sharing 2 of 4 cores and 1\u00a0GiB at 1 credit per second");
  host.node_state = "offline";
  host.slots = 8;
  host.price = 0;
  check_offer (&host, "Set to share 8 processes on 4 cores and 1\u00a0GiB for free");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/host-status/hosting", test_hosting);
  g_test_add_func ("/host-status/ready", test_ready);
  g_test_add_func ("/host-status/paused-shows-reason-and-end-time",
                   test_paused_shows_reason_and_end_time);
  g_test_add_func ("/host-status/connection-state-has-priority",
                   test_connection_state_has_priority);
  g_test_add_func ("/host-status/shows-blocked-reason", test_shows_blocked_reason);
  g_test_add_func ("/host-status/unknown-codes", test_unknown_codes);
  g_test_add_func ("/host-status/busy-owner", test_busy_owner);
  g_test_add_func ("/host-status/offer", test_offer);
  return g_test_run ();
}
