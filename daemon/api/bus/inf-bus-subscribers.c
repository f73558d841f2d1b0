#include "daemon/api/bus/inf-bus-subscribers.h"

#include "daemon/api/bus/inf-bus.h"

struct _InfBusSubscribers
{
  GHashTable *connections; /* of GDBusConnection */
  GFunc changed;
  gpointer user_data;
};

static void
unsubscribe (InfBusSubscribers *subscribers, GDBusConnection *connection)
{
  g_signal_handlers_disconnect_by_data (connection, subscribers);
  if (g_hash_table_remove (subscribers->connections, connection) && subscribers->changed)
    subscribers->changed (subscribers, subscribers->user_data);
}

static void
on_closed (GDBusConnection *connection, gboolean vanished, GError *error, gpointer subscribers)
{
  unsubscribe (subscribers, connection);
}

/**
 * inf_bus_subscribers_new:
 * @changed: (nullable): called with the subscribers and @user_data after a client is added or
 *   removed
 *
 * Returns: (transfer full): an empty set
 */
InfBusSubscribers *
inf_bus_subscribers_new (GFunc changed, gpointer user_data)
{
  InfBusSubscribers *subscribers = g_new0 (InfBusSubscribers, 1);

  subscribers->connections = g_hash_table_new_full (NULL, NULL, g_object_unref, NULL);
  subscribers->changed = changed;
  subscribers->user_data = user_data;
  return subscribers;
}

void
inf_bus_subscribers_free (InfBusSubscribers *subscribers)
{
  GHashTableIter iter;
  gpointer connection;

  g_hash_table_iter_init (&iter, subscribers->connections);
  while (g_hash_table_iter_next (&iter, &connection, NULL))
    g_signal_handlers_disconnect_by_data (connection, subscribers);
  g_hash_table_unref (subscribers->connections);
  g_free (subscribers);
}

guint
inf_bus_subscribers_get_length (InfBusSubscribers *subscribers)
{
  return g_hash_table_size (subscribers->connections);
}

/* A method that subscribes its caller, at most once. `op->context` is the #InfBusSubscribers. */
void
inf_bus_handle_subscribe (InfOp *op, GError **error)
{
  InfBusSubscribers *subscribers = op->context;

  if (g_hash_table_add (subscribers->connections, g_object_ref (op->client)))
    {
      g_signal_connect (op->client, "closed", G_CALLBACK (on_closed), subscribers);
      if (subscribers->changed)
        subscribers->changed (subscribers, subscribers->user_data);
    }
  inf_op_return (op, NULL, NULL);
}

void
inf_bus_handle_unsubscribe (InfOp *op, GError **error)
{
  unsubscribe (op->context, op->client);
  inf_op_return (op, NULL, NULL);
}

/**
 * inf_bus_subscribers_emit:
 * @interface: the full D-Bus interface name
 * @arguments: a tuple; consumed if floating
 */
void
inf_bus_subscribers_emit (InfBusSubscribers *subscribers, const char *interface, const char *signal,
                          GVariant *arguments)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (arguments);
  GHashTableIter iter;
  gpointer connection;

  g_hash_table_iter_init (&iter, subscribers->connections);
  while (g_hash_table_iter_next (&iter, &connection, NULL))
    g_dbus_connection_emit_signal (connection, NULL, INF_BUS_OBJECT_PATH, interface, signal, owned,
                                   NULL);
}
