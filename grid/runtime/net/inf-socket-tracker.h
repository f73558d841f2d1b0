#pragma once

#include <glib.h>

/**
 * InfSocketTracker:
 *
 * Observes TCP sockets that belong to other processes, without keeping them open.
 */
typedef struct _InfSocketTracker InfSocketTracker;

/**
 * InfSocketTotals:
 * @n_sockets: those that are open, or still hold a port or unsent data
 * @buffer_bytes: the memory of their buffers
 * @traffic_bytes: sent and received so far; a closed socket counts as at its last update
 * @stalled_us: the longest time for which one has waited for an acknowledgment
 * @unaddressed_us: the longest time for which this machine has lacked the address of one
 */
typedef struct
{
  guint n_sockets;
  guint64 buffer_bytes;
  guint64 traffic_bytes;
  gint64 stalled_us;
  gint64 unaddressed_us;
} InfSocketTotals;

InfSocketTracker *inf_socket_tracker_new (void);
void inf_socket_tracker_free (InfSocketTracker *tracker);

gboolean inf_socket_tracker_add (InfSocketTracker *tracker, int fd);
GBytes *inf_socket_tracker_update (InfSocketTracker *tracker);
const InfSocketTotals *inf_socket_tracker_get_totals (InfSocketTracker *tracker);
