#include "daemon/http/inf-soup-leaks.h"

/* libsoup 3.2 (Debian 12) leaks:
 *
 *   - a connection, with its file descriptor, if the client closes it between requests;
 *   - a connection whose TLS handshake fails, through a reference cycle with its first message;
 *   - the GSocket of every connection.
 *
 * Every curl call would therefore leak a descriptor. The public API cannot reach these
 * connections, but the signals of private types can. Leaks are detected by reference count, so
 * this is safe with a patched libsoup. Remove this file once libsoup 3.4 is required. */

#define COLLECT_S 1

struct _InfSoupLeaks
{
  GMainContext *context;
  guint signal;
  gulong hook;
  GPtrArray *accepted; /* of Accepted: the tracked connections, newest last */
  GSource *timer;      /* checks for leaks; NULL while @accepted is empty */
};

typedef struct
{
  GObject *connection;
  GSocket *socket;          /* set when the first request starts */
  SoupServerMessage *first; /* weak; the connection's first request */
} Accepted;

static guint
count_other_references (gpointer object)
{
  return (guint)g_atomic_int_get (&G_OBJECT (object)->ref_count) - 1;
}

static void
accepted_free (Accepted *accepted)
{
  g_clear_weak_pointer (&accepted->first);
  g_object_unref (accepted->connection);
  if (accepted->socket && g_socket_is_closed (accepted->socket)
      && count_other_references (accepted->socket) == 1)
    g_object_unref (accepted->socket);
  g_clear_object (&accepted->socket);
  g_free (accepted);
}

/* Frees the connection if libsoup has leaked it. A connection that is still in use has two
 * references besides ours: the server's and a message's. */
static void
drop_if_leaked (Accepted *accepted)
{
  g_autoptr (GSocket) connected = NULL;

  if (count_other_references (accepted->connection) != 1)
    return;
  g_object_get (accepted->connection, "socket", &connected, NULL);
  if (connected)
    {
      g_socket_shutdown (connected, TRUE, TRUE, NULL); /* or TLS may block on close_notify */
      g_signal_emit_by_name (accepted->connection, "disconnected");
    }
  else if (accepted->first && !soup_server_message_get_method (accepted->first))
    g_object_unref (accepted->first);
}

/* Frees all leaked connections. Must not run while libsoup is processing a request, because
 * libsoup then holds temporary references. */
static void
collect_leaks (InfSoupLeaks *leaks)
{
  for (guint i = leaks->accepted->len; i-- > 0;)
    {
      Accepted *accepted = leaks->accepted->pdata[i];

      drop_if_leaked (accepted);
      if (count_other_references (accepted->connection) == 0)
        g_ptr_array_remove_index (leaks->accepted, i);
    }
}

static gboolean
on_collect_due (gpointer user_data)
{
  InfSoupLeaks *leaks = user_data;

  collect_leaks (leaks);
  if (leaks->accepted->len > 0)
    return G_SOURCE_CONTINUE;
  leaks->timer = NULL;
  return G_SOURCE_REMOVE;
}

static gboolean
on_new_connection (GSignalInvocationHint *hint, guint n_values, const GValue *values,
                   gpointer user_data)
{
  InfSoupLeaks *leaks = user_data;

  if (!g_main_context_is_owner (leaks->context))
    return TRUE; /* the connection belongs to another server */
  collect_leaks (leaks);
  Accepted *accepted = g_new0 (Accepted, 1);
  accepted->connection = g_value_dup_object (&values[1]);
  g_ptr_array_add (leaks->accepted, accepted);
  if (!leaks->timer)
    {
      g_autoptr (GSource) timer = leaks->timer = g_timeout_source_new_seconds (COLLECT_S);
      g_source_set_callback (timer, on_collect_due, leaks, NULL);
      g_source_attach (timer, leaks->context);
    }
  return TRUE;
}

/* Returns whether the loaded libsoup version leaks connections. */
gboolean
inf_soup_leaks_connections (void)
{
  return soup_get_minor_version () == 2;
}

/**
 * inf_soup_leaks_new:
 *
 * Call this right after a server has started listening in the thread-default context.
 *
 * Returns: (transfer full) (nullable): a collector, or %NULL if libsoup does not leak
 */
InfSoupLeaks *
inf_soup_leaks_new (void)
{
  if (!inf_soup_leaks_connections ())
    return NULL;
  InfSoupLeaks *leaks = g_new0 (InfSoupLeaks, 1);
  leaks->context = g_main_context_get_thread_default ();
  leaks->accepted = g_ptr_array_new_with_free_func ((GDestroyNotify)accepted_free);
  leaks->signal = g_signal_lookup ("new-connection", g_type_from_name ("SoupListener"));
  leaks->hook = g_signal_add_emission_hook (leaks->signal, 0, on_new_connection, leaks, NULL);
  return leaks;
}

/**
 * inf_soup_leaks_free:
 *
 * Call this after the server has been destroyed.
 */
void
inf_soup_leaks_free (InfSoupLeaks *leaks)
{
  g_signal_remove_emission_hook (leaks->signal, leaks->hook);
  g_clear_pointer (&leaks->timer, g_source_destroy);
  collect_leaks (leaks);
  g_ptr_array_unref (leaks->accepted);
  g_free (leaks);
}

/**
 * inf_soup_leaks_note_request:
 *
 * Call this from the server's "request-started" signal.
 */
void
inf_soup_leaks_note_request (InfSoupLeaks *leaks, SoupServerMessage *message)
{
  Accepted *newest = leaks->accepted->pdata[leaks->accepted->len - 1];

  if (newest->socket)
    return;
  newest->socket = g_object_ref (soup_server_message_get_socket (message));
  g_set_weak_pointer (&newest->first, message);
}
