#pragma once

#include "discovery/link/session/inf-link-handshake.h"
#include "discovery/link/session/inf-link-route.h"

#include <gio/gio.h>

/**
 * InfLinkConnection:
 *
 * An authenticated, encrypted byte stream on a connected socket. One thread at a time may use it,
 * but any thread may call the functions that take a const pointer.
 */
typedef struct _InfLinkConnection InfLinkConnection;

typedef void (*InfLinkReceiveFunc) (const guint8 *data, gsize size_bytes, gpointer user_data);

InfLinkConnection *inf_link_connection_new (int fd, const InfLinkRoute *route);
void inf_link_connection_free (InfLinkConnection *self);
int inf_link_connection_get_fd (const InfLinkConnection *self);
InfLinkRoute inf_link_connection_get_route (const InfLinkConnection *self);
guint inf_link_connection_get_generation (const InfLinkConnection *self);
GSocketAddress *inf_link_connection_dup_address (const InfLinkConnection *self, gboolean is_remote);
guint64 inf_link_connection_get_transferred_bytes (const InfLinkConnection *self);
void inf_link_connection_shut_down (const InfLinkConnection *self);
gboolean inf_link_connection_authenticate (InfLinkConnection *self,
                                           const InfLinkHandshakeOptions *options,
                                           InfLinkLogin *login, GError **error);
void inf_link_connection_start (InfLinkConnection *self, InfLinkReceiveFunc receive,
                                gpointer user_data);
void inf_link_connection_stop (InfLinkConnection *self);
void inf_link_connection_close (InfLinkConnection *self);
gboolean inf_link_connection_is_open (InfLinkConnection *self);
gboolean inf_link_connection_is_closed_by_peer (InfLinkConnection *self);
gboolean inf_link_connection_poll (InfLinkConnection *self, gboolean is_hung_up);
gsize inf_link_connection_get_send_capacity (InfLinkConnection *self);
int inf_link_connection_write (InfLinkConnection *self, const guint8 *data, gsize size_bytes);
guint64 inf_link_connection_get_received_bytes (InfLinkConnection *self);
guint64 inf_link_connection_get_backlog_bytes (InfLinkConnection *self);
