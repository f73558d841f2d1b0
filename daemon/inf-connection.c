#include "daemon/inf-connection.h"

/* Where a node stands with its grid, in the contract's words (Node1.State and its reason):
 *
 *  unregistered ─▶ no-grid ──joined──▶ connecting ──▶ connected
 *  locked ─unlock─▶ offline ──Connect──▶─┘                │ Disconnect
 *                      ◀──────────── disconnecting ◀──────┘
 */

static void
judge_up (const InfConnectionFacts *facts, const char **ret_state, const char **ret_reason)
{
  *ret_state = "connected";
  if (facts->n_found > 0)
    *ret_reason = "";
  else if (facts->is_alone)
    *ret_reason = "alone";
  else if (facts->was_found)
    *ret_reason = "nobody-answers";
  else
    {
      *ret_state = "connecting";
      *ret_reason = !facts->has_network                             ? "no-network"
                    : facts->up_for_us < INF_CONNECTION_PATIENCE_US ? "searching"
                                                                    : "nobody-answers";
    }
}

/**
 * inf_connection_judge:
 * @facts: how things are
 * @ret_state: (out) (transfer none): Node1.State
 * @ret_reason: (out) (transfer none): the reason in Node1.StateDetail
 */
void
inf_connection_judge (const InfConnectionFacts *facts, const char **ret_state,
                      const char **ret_reason)
{
  *ret_reason = "";
  if (facts->is_up && facts->disconnecting != INF_DISCONNECTING_NOT)
    {
      *ret_state = "disconnecting";
      *ret_reason = facts->disconnecting == INF_DISCONNECTING_FINISHING ? "finishing" : "stopping";
    }
  else if (facts->is_up)
    judge_up (facts, ret_state, ret_reason);
  else if (facts->identity != INF_IDENTITY_UNLOCKED)
    *ret_state = inf_identity_state_to_text (facts->identity);
  else if (!facts->is_member)
    *ret_state = "no-grid";
  else
    {
      *ret_state = "offline";
      *ret_reason = facts->has_failed ? "failed" : "owner";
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
inf_connection_came_up (InfConnection *connection, gint64 now_us)
{
  connection->up_since_us = now_us;
  connection->was_found = FALSE;
  g_clear_pointer (&connection->error, g_free);
}

void
inf_connection_failed (InfConnection *connection, const char *error)
{
  g_free (connection->error);
  connection->error = g_strdup (error);
}

/**
 * inf_connection_update:
 * @facts: how things are; what the connection remembers is filled in: @has_failed, @up_for_us and
 *   @was_found
 * @now_us: the monotonic time
 */
void
inf_connection_update (InfConnection *connection, InfConnectionFacts *facts, gint64 now_us)
{
  const char *state, *reason;

  connection->was_found = facts->is_up && (connection->was_found || facts->n_found > 0);
  facts->was_found = connection->was_found;
  facts->has_failed = connection->error != NULL;
  facts->up_for_us = now_us - connection->up_since_us;
  inf_connection_judge (facts, &state, &reason);
  if (!g_str_equal (state, connection->state) || !g_str_equal (reason, connection->reason))
    connection->since_unix_us = g_get_real_time ();
  connection->state = state;
  connection->reason = reason;
}
