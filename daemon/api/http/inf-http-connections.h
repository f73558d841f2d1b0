#pragma once

#include <gio/gio.h>

#define INF_HTTP_MAX_CONNECTIONS 128

/**
 * InfHttpConnections:
 *
 * The server's connections, each with a deadline. A connection is aborted when its deadline passes.
 * If there are too many, the one with the earliest deadline is evicted.
 *
 * Use this object only in the thread that runs its context.
 */
typedef struct _InfHttpConnections InfHttpConnections;

InfHttpConnections *inf_http_connections_new (GMainContext *context);
void inf_http_connections_free (InfHttpConnections *connections);

void inf_http_connections_add (InfHttpConnections *connections, int fd, guint timeout_s);
void inf_http_connections_remove (InfHttpConnections *connections, int fd);
void inf_http_connections_set_timeout (InfHttpConnections *connections, int fd, guint timeout_s);
