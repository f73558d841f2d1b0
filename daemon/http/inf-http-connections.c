#include "daemon/http/inf-http-connections.h"

#include <sys/socket.h>

#define SWEEP_MS 1000
#define IS_ABORTED "inf-is-cut"

struct _InfHttpConnections
{
  GHashTable *deadlines_us; /* GSocket (weak) → deadline */
  GSource *sweep;           /* timer for expired deadlines; NULL if no connections */
};

static void
on_closed (gpointer user_data, GObject *socket)
{
  InfHttpConnections *connections = user_data;

  g_hash_table_remove (connections->deadlines_us, socket);
}

InfHttpConnections *
inf_http_connections_new (void)
{
  InfHttpConnections *connections = g_new0 (InfHttpConnections, 1);

  connections->deadlines_us = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  return connections;
}

static void
stop_sweeping (InfHttpConnections *connections)
{
  if (connections->sweep)
    g_source_destroy (connections->sweep);
  g_clear_pointer (&connections->sweep, g_source_unref);
}

void
inf_http_connections_free (InfHttpConnections *connections)
{
  GHashTableIter iter;
  gpointer socket;

  if (!connections)
    return;
  g_hash_table_iter_init (&iter, connections->deadlines_us);
  while (g_hash_table_iter_next (&iter, &socket, NULL))
    g_object_weak_unref (socket, on_closed, connections);
  stop_sweeping (connections);
  g_hash_table_unref (connections->deadlines_us);
  g_free (connections);
}

/**
 * inf_http_connections_abort:
 *
 * Aborts the connection. Pending reads and writes fail, which makes libsoup clean up. The client
 * gets a TCP reset, because a client that only sends might not notice a normal close.
 */
void
inf_http_connections_abort (GSocket *socket)
{
  const struct linger at_once = { .l_onoff = 1, .l_linger = 0 };

  g_object_set_data (G_OBJECT (socket), IS_ABORTED, socket);
  setsockopt (g_socket_get_fd (socket), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  g_socket_shutdown (socket, TRUE, TRUE, NULL);
}

static gboolean
sweep (gpointer user_data)
{
  InfHttpConnections *connections = user_data;
  gint64 now_us = g_get_monotonic_time ();
  GHashTableIter iter;
  gpointer socket, deadline_us;

  g_hash_table_iter_init (&iter, connections->deadlines_us);
  while (g_hash_table_iter_next (&iter, &socket, &deadline_us))
    if (*(gint64 *)deadline_us <= now_us)
      inf_http_connections_abort (socket);
  if (g_hash_table_size (connections->deadlines_us) > 0)
    return G_SOURCE_CONTINUE;
  stop_sweeping (connections);
  return G_SOURCE_REMOVE;
}

static void
start_sweeping (InfHttpConnections *connections)
{
  connections->sweep = g_timeout_source_new (SWEEP_MS);
  g_source_set_callback (connections->sweep, sweep, connections, NULL);
  g_source_attach (connections->sweep, g_main_context_get_thread_default ());
}

static void
evict_earliest (InfHttpConnections *connections)
{
  gint64 earliest_us = G_MAXINT64;
  gpointer earliest = NULL, socket, deadline_us;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, connections->deadlines_us);
  while (g_hash_table_iter_next (&iter, &socket, &deadline_us))
    if (*(gint64 *)deadline_us <= earliest_us)
      {
        earliest_us = *(gint64 *)deadline_us;
        earliest = socket;
      }
  inf_http_connections_abort (earliest);
  /* Remove the evicted connection from the table now, although closing it takes a moment. */
  g_object_weak_unref (earliest, on_closed, connections);
  g_hash_table_remove (connections->deadlines_us, earliest);
}

/**
 * inf_http_connections_set_timeout:
 * @socket: a tracked or new connection
 * @seconds: the time until the connection is closed, unless this function is called again; 0 for no
 *   timeout
 */
void
inf_http_connections_set_timeout (InfHttpConnections *connections, GSocket *socket, guint seconds)
{
  gint64 *deadline_us = g_hash_table_lookup (connections->deadlines_us, socket);

  if (!deadline_us)
    {
      /* An evicted connection can still deliver buffered requests. Do not track it again. */
      if (g_object_get_data (G_OBJECT (socket), IS_ABORTED))
        return;
      if (g_hash_table_size (connections->deadlines_us) == INF_HTTP_MAX_CONNECTIONS)
        evict_earliest (connections);
      deadline_us = g_new (gint64, 1);
      g_hash_table_insert (connections->deadlines_us, socket, deadline_us);
      g_object_weak_ref (G_OBJECT (socket), on_closed, connections);
    }
  *deadline_us = seconds ? g_get_monotonic_time () + (gint64)seconds * G_USEC_PER_SEC : G_MAXINT64;
  if (!connections->sweep)
    start_sweeping (connections);
}
