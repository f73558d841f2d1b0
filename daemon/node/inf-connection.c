#include "daemon/node/inf-connection.h"

/* Computes the connection state (Node1.State) and its reason:
 *
 *  unregistered ─▶ no-grid ──joined──▶ connecting ──▶ connected
 *  locked ─unlock─▶ offline ──Connect──▶─┘                │ Disconnect
 *                      ◀──────────── disconnecting ◀──────┘
 *
 * A copy of another node is "cloned" instead of "offline". */

static void
compute_running_state (const InfConnectionInputs *inputs, const char **ret_state,
                       const char **ret_reason)
{
  *ret_state = "connected";
  if (inputs->n_found > 0)
    *ret_reason = "";
  else if (inputs->is_alone)
    *ret_reason = "alone";
  else if (inputs->was_found)
    *ret_reason = "no-response";
  else
    {
      *ret_state = "connecting";
      *ret_reason = !inputs->has_network                                   ? "no-network"
                    : inputs->up_for_us < INF_CONNECTION_SEARCH_TIMEOUT_US ? "searching"
                                                                           : "no-response";
    }
}

/**
 * inf_connection_compute_state:
 * @ret_state: (out) (transfer none): the value for the D-Bus property Node1.State
 * @ret_reason: (out) (transfer none): why the node is in that state, for Node1.StateDetail
 */
void
inf_connection_compute_state (const InfConnectionInputs *inputs, const char **ret_state,
                              const char **ret_reason)
{
  *ret_reason = "";
  if (inputs->is_up && inputs->disconnecting != INF_DISCONNECTING_NOT)
    {
      *ret_state = "disconnecting";
      *ret_reason = inputs->disconnecting == INF_DISCONNECTING_FINISHING ? "finishing" : "stopping";
    }
  else if (inputs->is_up)
    compute_running_state (inputs, ret_state, ret_reason);
  else if (inputs->identity != INF_IDENTITY_UNLOCKED)
    *ret_state = inf_identity_state_to_text (inputs->identity);
  else if (!inputs->is_member)
    *ret_state = "no-grid";
  else if (inputs->is_cloned)
    *ret_state = "cloned";
  else
    {
      *ret_state = "offline";
      *ret_reason = inputs->has_failed ? "failed" : "owner";
    }
}

void
inf_connection_init (InfConnection *connection)
{
  *connection = (InfConnection){ .state = "", .reason = "" };
}

void
inf_connection_clear (InfConnection *connection)
{
  g_clear_pointer (&connection->error, g_free);
}

void
inf_connection_started (InfConnection *connection, gint64 now_us)
{
  connection->up_since_us = now_us;
  connection->was_found = FALSE;
  g_clear_pointer (&connection->error, g_free);
}

/**
 * inf_connection_update:
 * @inputs: the current inputs; this function fills in `has_failed`, `up_for_us` and `was_found`
 * @now_us: the monotonic time
 */
void
inf_connection_update (InfConnection *connection, InfConnectionInputs *inputs, gint64 now_us)
{
  const char *state, *reason;

  connection->was_found = inputs->is_up && (connection->was_found || inputs->n_found > 0);
  inputs->was_found = connection->was_found;
  inputs->has_failed = connection->error != NULL;
  inputs->up_for_us = now_us - connection->up_since_us;
  inf_connection_compute_state (inputs, &state, &reason);
  if (!g_str_equal (state, connection->state) || !g_str_equal (reason, connection->reason))
    connection->since_unix_us = g_get_real_time ();
  connection->state = state;
  connection->reason = reason;
}
