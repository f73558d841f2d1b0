#pragma once

#include "discovery/link/session/inf-link-exchange.h"
#include "discovery/link/session/inf-link-pump.h"

#include <glib.h>

typedef struct _InfLinkPort InfLinkPort;

/**
 * InfLinkPortFuncs:
 * @opened: called once for a channel that this side opened, when the peer accepts it or opening
 *   fails
 * @closed: called once when an accepted channel closes
 *
 * The callbacks of one end of a channel (a port). Both run in the main context.
 */
typedef struct
{
  void (*opened) (InfLinkPort *port, const GError *error, gpointer user_data);
  void (*closed) (InfLinkPort *port, gpointer user_data);
} InfLinkPortFuncs;

/**
 * InfLinkPort:
 * @header: (nullable): for an incoming port, the opener's header
 * @is_accepted: the service has accepted the channel
 * @is_input_ended: local input has ended
 * @is_output_ended: the peer has sent END and all received data has been written
 * @is_draining: the peer has closed the channel, and the received data is still being written
 * @sent_bytes: bytes read from the local descriptors (atomic)
 * @received_bytes: bytes received from the peer (atomic)
 *
 * One end of a channel. It belongs to the session thread, except that the main context sets the
 * callbacks before the thread can need them.
 */
struct _InfLinkPort
{
  InfLinkEnd end;
  gatomicrefcount ref_count;
  char *service;
  GBytes *header;
  InfLinkPump pump;
  gboolean is_serving;
  gboolean is_accepted;
  gboolean is_attached;
  gboolean is_input_ended;
  gboolean is_remote_ended;
  gboolean is_output_ended;
  gboolean is_draining;
  gboolean is_finished;
  gboolean is_slow; /* see #InfSplice */
  gboolean is_widened;
  gint64 sent_bytes;
  gint64 received_bytes;
  InfLinkPortFuncs funcs;
  gpointer user_data;
};

InfLinkPort *inf_link_port_new (const char *service, gboolean is_serving);
void inf_link_port_set_funcs (InfLinkPort *port, const InfLinkPortFuncs *funcs, gpointer user_data);
InfLinkPort *inf_link_port_ref (InfLinkPort *port);
void inf_link_port_unref (InfLinkPort *port);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLinkPort, inf_link_port_unref)
