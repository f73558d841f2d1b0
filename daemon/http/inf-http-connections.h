#pragma once

#include <gio/gio.h>

#define INF_HTTP_MAX_CONNECTIONS 128

/**
 * InfHttpConnections:
 *
 * The clients of a server, each with the time by which it must have done something. Who has not is
 * cut off; when there are too many, whoever has least time left. Belongs to the context of the
 * thread that makes it.
 */
typedef struct _InfHttpConnections InfHttpConnections;

InfHttpConnections *inf_http_connections_new (void);
void inf_http_connections_free (InfHttpConnections *connections);

void inf_http_connections_give (InfHttpConnections *connections, GSocket *socket, guint seconds);
void inf_http_connections_cut (GSocket *socket);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHttpConnections, inf_http_connections_free)
