#pragma once

#include <glib.h>

/**
 * InfHostSnapshot:
 * @node_state: the connection state, from the D-Bus property Node1.State
 * @node_reason: why the node is in that state, from Node1.StateDetail
 * @node_message: why connecting failed, from Node1.StateDetail
 * @peers: the number of connected peers
 * @leases_left: the number of leases that must end before the node disconnects
 * @host_state: the hosting state, from Host1.State: "hosting", "ready", "paused", "off" or "unable"
 * @host_reason: why hosting is paused or impossible, from Host1.State
 * @blocked_reason: why the node cannot host jobs, or "" if it can
 * @running: what happens to running jobs during a pause: "finish" or "stop"
 * @until_unix: when the pause ends automatically, or 0 if unknown
 * @leases: the number of active leases
 *
 * The input of inf_host_status_describe(). All strings are borrowed.
 */
typedef struct
{
  const char *node_state;
  const char *node_reason;
  const char *node_message;
  guint peers;
  guint leases_left;
  const char *host_state;
  const char *host_reason;
  const char *blocked_reason;
  const char *running;
  gint64 until_unix;
  guint leases;
} InfHostSnapshot;

/**
 * InfHostStatus:
 * @title: the state and its reason
 * @description: details or how to change the state; may be ""
 * @style: a CSS class: "hosting", "ready", "paused", "off", "unable" or "waiting"
 */
typedef struct
{
  char *title;
  char *description;
  const char *icon_name;
  const char *style;
} InfHostStatus;

void inf_host_status_describe (InfHostStatus *status, const InfHostSnapshot *snapshot,
                               gint64 now_unix);
void inf_host_status_clear (InfHostStatus *status);

char *inf_host_status_lease_state (const char *state);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfHostStatus, inf_host_status_clear)
