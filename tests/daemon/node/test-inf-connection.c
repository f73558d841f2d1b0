#include "common/record/inf-field.h"
#include "daemon/node/inf-connection.h"

static const InfConnectionInputs up
    = { .identity = INF_IDENTITY_UNLOCKED, .is_member = TRUE, .is_up = TRUE, .has_network = TRUE };

static void
assert_state (InfConnectionInputs inputs, const char *state, const char *reason)
{
  const char *found_state, *found_reason;

  inf_connection_compute_state (&inputs, &found_state, &found_reason);
  g_assert_cmpstr (found_state, ==, state);
  g_assert_cmpstr (found_reason, ==, reason);
}

static void
test_down (void)
{
  InfConnectionInputs inputs = { 0 };

  assert_state (inputs, "unregistered", "");
  inputs.identity = INF_IDENTITY_LOCKED;
  assert_state (inputs, "locked", "");
  inputs.identity = INF_IDENTITY_MOVED;
  assert_state (inputs, "moved", "");
  inputs.identity = INF_IDENTITY_UNLOCKED;
  assert_state (inputs, "no-grid", "");
  inputs.is_member = TRUE;
  assert_state (inputs, "offline", "owner");
  inputs.has_failed = TRUE;
  assert_state (inputs, "offline", "failed");
}

static void
test_searching_for_peers (void)
{
  InfConnectionInputs inputs = up;

  assert_state (inputs, "connecting", "searching");
  inputs.up_for_us = INF_CONNECTION_SEARCH_TIMEOUT_US;
  assert_state (inputs, "connecting", "no-response");
  inputs.has_network = FALSE;
  assert_state (inputs, "connecting", "no-network");
}

static void
test_connected (void)
{
  InfConnectionInputs inputs = up;

  inputs.n_found = 1;
  assert_state (inputs, "connected", "");
  inputs.was_found = TRUE;
  inputs.n_found = 0;
  assert_state (inputs, "connected", "no-response");
}

/* A node that has just created a grid is connected without waiting for peers. */
static void
test_alone (void)
{
  InfConnectionInputs inputs = up;

  inputs.is_alone = TRUE;
  assert_state (inputs, "connected", "alone");
  inputs.has_network = FALSE;
  assert_state (inputs, "connected", "alone");
}

static void
test_disconnecting (void)
{
  InfConnectionInputs inputs = up;

  inputs.n_found = 3;
  inputs.disconnecting = INF_DISCONNECTING_FINISHING;
  assert_state (inputs, "disconnecting", "finishing");
  inputs.disconnecting = INF_DISCONNECTING_STOPPING;
  assert_state (inputs, "disconnecting", "stopping");
}

/* The connection remembers whether a peer was ever found, and why the session failed. */
static void
test_remembers (void)
{
  InfConnectionInputs inputs = up;
  InfConnection connection;

  inf_connection_init (&connection);
  inf_set_string (&connection.error, g_strdup ("no port"));
  inputs.is_up = FALSE;
  inf_connection_update (&connection, &inputs, 0);
  g_assert_cmpstr (connection.reason, ==, "failed");
  inf_connection_started (&connection, 0);
  inputs.is_up = TRUE;
  inputs.n_found = 1;
  inf_connection_update (&connection, &inputs, 1);
  g_assert_cmpstr (connection.reason, ==, "");
  inputs.n_found = 0;
  inf_connection_update (&connection, &inputs, 2);
  g_assert_cmpstr (connection.state, ==, "connected");
  g_assert_cmpstr (connection.reason, ==, "no-response");
  inf_connection_started (&connection, 3);
  inf_connection_update (&connection, &inputs, 4);
  g_assert_cmpstr (connection.reason, ==, "searching");
  inf_connection_clear (&connection);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/connection/down", test_down);
  g_test_add_func ("/connection/searching-for-peers", test_searching_for_peers);
  g_test_add_func ("/connection/connected", test_connected);
  g_test_add_func ("/connection/alone", test_alone);
  g_test_add_func ("/connection/disconnecting", test_disconnecting);
  g_test_add_func ("/connection/remembers", test_remembers);
  return g_test_run ();
}
