#pragma once

#include "discovery/gossip/message/inf-address.h"

#include <glib-unix.h>

/**
 * InfGossipSocket:
 *
 * A node's UDP sockets: IPv4 and IPv6 on its own port, plus the multicast groups. Sending never
 * blocks; a datagram that cannot be sent immediately is dropped.
 */
typedef struct _InfGossipSocket InfGossipSocket;

/**
 * InfGossipReceiveFunc:
 * @data: (array length=size_bytes): an untrusted datagram
 */
typedef void (*InfGossipReceiveFunc) (const guint8 *data, gsize size_bytes, const InfAddress *from,
                                      gpointer user_data);

InfGossipSocket *inf_gossip_socket_new (guint16 port, gboolean uses_multicast, GError **error);
void inf_gossip_socket_free (InfGossipSocket *socket);

guint16 inf_gossip_socket_get_port (const InfGossipSocket *socket);
guint64 inf_gossip_socket_get_sent_bytes (const InfGossipSocket *socket);

void inf_gossip_socket_watch (InfGossipSocket *socket, GMainContext *context,
                              GUnixFDSourceFunc callback, gpointer data);
void inf_gossip_socket_refresh (InfGossipSocket *socket);
void inf_gossip_socket_send (InfGossipSocket *socket, const InfAddress *address, GBytes *datagram);
void inf_gossip_socket_multicast (InfGossipSocket *socket, GBytes *datagram);
void inf_gossip_socket_multicast_once (InfGossipSocket *socket, GBytes *datagram);
void inf_gossip_socket_receive_from (int fd, InfGossipReceiveFunc func, gpointer data);
void inf_gossip_socket_receive (InfGossipSocket *socket, InfGossipReceiveFunc func, gpointer data);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGossipSocket, inf_gossip_socket_free)
