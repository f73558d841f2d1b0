#pragma once

#include "daemon/node/inf-identity.h"

/**
 * InfDisconnecting:
 * @INF_DISCONNECTING_NOT: the node is not disconnecting
 * @INF_DISCONNECTING_FINISHING: running jobs are allowed to finish
 * @INF_DISCONNECTING_STOPPING: running jobs are being stopped
 */
typedef enum
{
  INF_DISCONNECTING_NOT,
  INF_DISCONNECTING_FINISHING,
  INF_DISCONNECTING_STOPPING,
} InfDisconnecting;

/**
 * InfConnectionInputs:
 * @is_member: whether the node is a member of a grid
 * @is_cloned: whether the node has found that it is a copy of another node
 * @is_up: whether the node's session (the services that talk to the grid) is running
 * @is_alone: whether no other node has ever joined the grid, as far as this node knows
 * @has_network: whether the node has an address that peers can reach
 * @has_failed: whether the session failed to start, as opposed to being turned off
 * @n_found: the number of peers that the node is in contact with
 * @up_for_us: how long the session has been running
 * @was_found: whether any peer has been in contact since the session started
 *
 * The inputs from which the connection state is computed.
 */
typedef struct
{
  InfIdentityState identity;
  gboolean is_member;
  gboolean is_up;
  gboolean is_alone;
  gboolean has_network;
  gboolean has_failed;
  InfDisconnecting disconnecting;
  guint n_found;
  gint64 up_for_us;
  gboolean was_found;
  gboolean is_cloned;
} InfConnectionInputs;

/**
 * InfConnection:
 * @state: the value of the D-Bus property Node1.State, such as "connected"
 * @reason: why the node is in @state, as reported in Node1.StateDetail
 * @since_unix_us: when @state or @reason last changed
 * @error: (nullable): why the session (the services that talk to the grid) failed to start
 * @up_since_us: when the session started, in monotonic time
 * @was_found: whether any peer has been in contact since the session started
 *
 * The connection state that is reported to clients.
 */
typedef struct
{
  const char *state;
  const char *reason;
  gint64 since_unix_us;
  char *error;
  gint64 up_since_us;
  gboolean was_found;
} InfConnection;

/* How long the node searches for peers before it reports "no-response". */
#define INF_CONNECTION_SEARCH_TIMEOUT_US (20 * (gint64)G_USEC_PER_SEC)

void inf_connection_init (InfConnection *connection);
void inf_connection_clear (InfConnection *connection);
void inf_connection_started (InfConnection *connection, gint64 now_us);
void inf_connection_update (InfConnection *connection, InfConnectionInputs *inputs, gint64 now_us);

void inf_connection_compute_state (const InfConnectionInputs *inputs, const char **ret_state,
                                   const char **ret_reason);
