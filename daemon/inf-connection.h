#pragma once

#include "daemon/inf-identity.h"

/**
 * InfDisconnecting:
 * @INF_DISCONNECTING_NOT: it isn't
 * @INF_DISCONNECTING_FINISHING: what runs may end by itself
 * @INF_DISCONNECTING_STOPPING: what runs was told to end
 */
typedef enum
{
  INF_DISCONNECTING_NOT,
  INF_DISCONNECTING_FINISHING,
  INF_DISCONNECTING_STOPPING,
} InfDisconnecting;

/**
 * InfConnectionFacts:
 * @identity: whether this node can speak for itself
 * @is_member: whether it is a member of a grid
 * @is_up: whether its part of the grid runs
 * @is_alone: whether nobody else has ever joined that grid, as far as this node can know
 * @has_network: whether it has an address that others can reach
 * @has_failed: whether it could not be brought up, rather than not being wanted
 * @disconnecting: how far it is from going down
 * @n_found: other members in contact
 * @up_for_us: how long it has been up
 * @was_found: whether some other member was in contact since it is up
 *
 * What the state of the connection follows from.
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
} InfConnectionFacts;

/**
 * InfConnection:
 * @state: Node1.State
 * @reason: the reason in Node1.StateDetail
 * @since_unix_us: since when it is like that
 * @error: (nullable): why the session is not up though it should be
 * @up_since_us: when it came up
 * @was_found: as in #InfConnectionFacts
 *
 * Where a node stands with its grid, as it is told.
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

/* How long the others are looked for before it is said that nobody answers. */
#define INF_CONNECTION_PATIENCE_US (20 * (gint64)G_USEC_PER_SEC)

void inf_connection_init (InfConnection *connection);
void inf_connection_clear (InfConnection *connection);
void inf_connection_came_up (InfConnection *connection, gint64 now_us);
void inf_connection_failed (InfConnection *connection, const char *error);
void inf_connection_update (InfConnection *connection, InfConnectionFacts *facts, gint64 now_us);

void inf_connection_judge (const InfConnectionFacts *facts, const char **ret_state,
                           const char **ret_reason);
