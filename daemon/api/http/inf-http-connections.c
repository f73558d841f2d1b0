#include "daemon/api/http/inf-http-connections.h"

#include <sys/socket.h>

/* libmicrohttpd only has a timeout for inactivity, which a client that sends one byte at a time
 * never reaches, and it refuses new connections instead of evicting old ones. */

#define SWEEP_MS 1000

typedef struct
{
  int fd;
  gint64 deadline_us;
} Connection;

struct _InfHttpConnections
{
  GMainContext *context;
  Connection open[INF_HTTP_MAX_CONNECTIONS];
  guint n_open;
  GSource *sweep; /* the timer for expired deadlines; NULL if there are no connections */
};

InfHttpConnections *
inf_http_connections_new (GMainContext *context)
{
  InfHttpConnections *connections = g_new0 (InfHttpConnections, 1);

  connections->context = context;
  return connections;
}

void
inf_http_connections_free (InfHttpConnections *connections)
{
  g_clear_pointer (&connections->sweep, g_source_destroy);
  g_free (connections);
}

static Connection *
find (InfHttpConnections *connections, int fd)
{
  for (guint i = 0; i < connections->n_open; i++)
    if (connections->open[i].fd == fd)
      return &connections->open[i];
  return NULL;
}

/* Stops tracking @fd. Call this before closing it. */
void
inf_http_connections_remove (InfHttpConnections *connections, int fd)
{
  Connection *connection = find (connections, fd);

  if (connection)
    *connection = connections->open[--connections->n_open];
}

/* Makes reads and writes fail, so that the server closes the socket. The client then gets a TCP
 * reset, because a client that only sends might not notice a normal close. */
static void
abort_connection (InfHttpConnections *connections, int fd)
{
  const struct linger at_once = { .l_onoff = 1, .l_linger = 0 };

  setsockopt (fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  shutdown (fd, SHUT_RDWR);
  inf_http_connections_remove (connections, fd);
}

static gboolean
sweep (gpointer user_data)
{
  InfHttpConnections *connections = user_data;

  for (guint i = connections->n_open; i-- > 0;)
    if (connections->open[i].deadline_us <= g_get_monotonic_time ())
      abort_connection (connections, connections->open[i].fd);
  if (connections->n_open > 0)
    return G_SOURCE_CONTINUE;
  connections->sweep = NULL;
  return G_SOURCE_REMOVE;
}

/**
 * inf_http_connections_set_timeout:
 * @fd: ignored if it was aborted, since it can still deliver buffered requests
 * @timeout_s: the time until the connection is aborted; 0 for no timeout
 */
void
inf_http_connections_set_timeout (InfHttpConnections *connections, int fd, guint timeout_s)
{
  Connection *connection = find (connections, fd);

  if (connection)
    connection->deadline_us
        = timeout_s ? g_get_monotonic_time () + (gint64)timeout_s * G_USEC_PER_SEC : G_MAXINT64;
}

/* Starts tracking the socket @fd, which the caller still owns. */
void
inf_http_connections_add (InfHttpConnections *connections, int fd, guint timeout_s)
{
  if (connections->n_open == INF_HTTP_MAX_CONNECTIONS)
    {
      const Connection *earliest = connections->open;

      for (guint i = 1; i < connections->n_open; i++)
        if (connections->open[i].deadline_us < earliest->deadline_us)
          earliest = &connections->open[i];
      abort_connection (connections, earliest->fd);
    }
  connections->open[connections->n_open++].fd = fd;
  inf_http_connections_set_timeout (connections, fd, timeout_s);
  if (!connections->sweep)
    {
      g_autoptr (GSource) timer = connections->sweep = g_timeout_source_new (SWEEP_MS);

      g_source_set_callback (timer, sweep, connections, NULL);
      g_source_attach (timer, connections->context);
    }
}
