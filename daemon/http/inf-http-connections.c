#include "daemon/http/inf-http-connections.h"

#include <sys/socket.h>

#define SWEEP_MS 1000
#define IS_CUT "inf-is-cut"

struct _InfHttpConnections
{
  GHashTable *deadlines_us; /* by GSocket, which is watched, not held */
  GSource *sweep;           /* NULL while there is nobody */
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
 * inf_http_connections_cut:
 * @socket: a connection
 *
 * Ends it now. Whoever reads or writes there finds it closed, and does the rest; the client is told
 * by a reset, as one that sends without end may never look for anything else.
 */
void
inf_http_connections_cut (GSocket *socket)
{
  const struct linger at_once = { .l_onoff = 1, .l_linger = 0 };

  g_object_set_data (G_OBJECT (socket), IS_CUT, socket);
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
      inf_http_connections_cut (socket);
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
cut_most_urgent (InfHttpConnections *connections)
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
  inf_http_connections_cut (earliest);
  /* it counts no more, though its end takes a moment */
  g_object_weak_unref (earliest, on_closed, connections);
  g_hash_table_remove (connections->deadlines_us, earliest);
}

/**
 * inf_http_connections_give:
 * @socket: one of them, or a new one
 * @seconds: how long it may go on without another call of this; 0 for as long as it likes
 */
void
inf_http_connections_give (InfHttpConnections *connections, GSocket *socket, guint seconds)
{
  gint64 *deadline_us = g_hash_table_lookup (connections->deadlines_us, socket);

  if (!deadline_us)
    {
      /* one that has made room must not take the place back with its last words */
      if (g_object_get_data (G_OBJECT (socket), IS_CUT))
        return;
      if (g_hash_table_size (connections->deadlines_us) == INF_HTTP_MAX_CONNECTIONS)
        cut_most_urgent (connections);
      deadline_us = g_new (gint64, 1);
      g_hash_table_insert (connections->deadlines_us, socket, deadline_us);
      g_object_weak_ref (G_OBJECT (socket), on_closed, connections);
    }
  *deadline_us = seconds ? g_get_monotonic_time () + (gint64)seconds * G_USEC_PER_SEC : G_MAXINT64;
  if (!connections->sweep)
    start_sweeping (connections);
}
