#pragma once

#include <gio/gio.h>

#define INF_HTTP_MAX_CONNECTIONS 128

/**
 * InfHttpConnections:
 *
 * The server's connections, each with a deadline. A connection is closed when its deadline passes.
 * If there are too many, the one with the earliest deadline is evicted.
 *
 * Use this object only in the thread that created it.
 */
typedef struct _InfHttpConnections InfHttpConnections;

InfHttpConnections *inf_http_connections_new (void);
void inf_http_connections_free (InfHttpConnections *connections);

void inf_http_connections_set_timeout (InfHttpConnections *connections, GSocket *socket,
                                       guint seconds);
void inf_http_connections_abort (GSocket *socket);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHttpConnections, inf_http_connections_free)
