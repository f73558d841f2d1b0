#pragma once

#include "discovery/link/inf-splice.h"
#include "discovery/link/session/inf-byte-queue.h"

#include <glib.h>

typedef struct _InfLinkPump InfLinkPump;

/**
 * InfLinkDescriptor:
 * @fd: the descriptor, or -1 if it is absent or closed
 * @is_ready: whether a read or write may succeed; cleared on EAGAIN
 * @has_hung_up: the other end has closed, so read until end of file
 *
 * One of the local descriptors of a channel; see #InfLinkPump. It is watched in edge-triggered
 * mode, so after each event it must be used until it would block.
 */
typedef struct
{
  InfLinkPump *pump;
  int fd;
  gboolean is_socket;
  gboolean is_device;
  gboolean is_watched;
  gboolean is_ready;
  gboolean has_hung_up;
} InfLinkDescriptor;

typedef enum
{
  INF_LINK_READ_BYTES,
  INF_LINK_READ_AGAIN,
  INF_LINK_READ_END,
  INF_LINK_READ_BROKEN,
} InfLinkRead;

/**
 * InfLinkPump:
 * @is_socket_closed: a write to the socket that is both @in and @out failed with EPIPE. The channel
 *   must close after it has forwarded the remaining input.
 * @in: the source of the data to send; has the same fd as @out if both are one socket
 * @out: the destination of received data
 * @pending: received bytes that are not yet written
 *
 * A pump does the non-blocking reads and writes on the descriptors at one end of a channel. Only
 * one thread may use a pump at a time.
 */
struct _InfLinkPump
{
  gboolean is_socket_closed;
  int epoll_fd;
  InfLinkDescriptor in;
  InfLinkDescriptor out;
  InfByteQueue pending;
};

void inf_link_pump_init (InfLinkPump *pump);
void inf_link_pump_attach (InfLinkPump *pump, const InfSplice *splice, int epoll_fd);
void inf_link_pump_close (InfLinkPump *pump, gboolean is_abort);
void inf_splice_reset (const InfSplice *splice);

InfLinkRead inf_link_pump_read (InfLinkPump *pump, guint8 *data, gsize size_bytes,
                                gsize *ret_size_bytes);
gboolean inf_link_pump_write (InfLinkPump *pump, const guint8 *data, gsize size_bytes,
                              gsize *ret_consumed_bytes);
gboolean inf_link_pump_flush (InfLinkPump *pump, gsize *ret_consumed_bytes);
void inf_link_pump_end_output (InfLinkPump *pump);
void inf_link_pump_stop_input (InfLinkPump *pump);
gboolean inf_link_pump_has_pending (const InfLinkPump *pump);
