#pragma once

#include "libinfinity/views/host/inf-host-views.h"

/**
 * InfHostSnapshot:
 * @node_state: the connection state, from the D-Bus property Node1.State
 * @node_reason: why the node is in that state, from Node1.StateDetail
 * @node_message: why connecting failed, from Node1.StateDetail
 * @leases_left: the number of leases that must end before the node disconnects
 * @sharing: the value of Host1.State
 * @blocked_reason: why the node cannot host jobs, or "" if it can
 * @slots: the number of shared cores
 * @cores: the number of cores that the node has
 * @memory_bytes: the shared memory
 * @price: microcredits per second
 *
 * The input of inf_host_status_describe(). All strings are borrowed.
 */
typedef struct
{
  const char *node_state;
  const char *node_reason;
  const char *node_message;
  guint leases_left;
  InfSharingView sharing;
  const char *blocked_reason;
  guint slots;
  guint cores;
  guint64 memory_bytes;
  guint64 price;
} InfHostSnapshot;

/**
 * InfHostStatus:
 * @title: the state and its reason
 * @description: details or how to change the state; may be ""
 * @offer: the shared resources and their price
 */
typedef struct
{
  char *title;
  char *description;
  char *offer;
} InfHostStatus;

void inf_host_status_describe (InfHostStatus *status, const InfHostSnapshot *snapshot,
                               gint64 now_unix);
void inf_host_status_clear (InfHostStatus *status);

char *inf_host_status_format_cores (guint slots, guint cores);
char *inf_host_status_format_share (guint64 part_bytes, guint64 total_bytes);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfHostStatus, inf_host_status_clear)
