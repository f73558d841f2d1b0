#include "daemon/api/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "grid/chat/inf-chat-session.h"

#define INTERFACE "org.infinitygrid.Chat1"

/* A chat session belongs to the D-Bus connection that started it, and ends when that closes. */
typedef struct
{
  guint id;
  GHashTable *sessions; /* the hash table of all sessions, including this one */
  GDBusConnection *connection;
  InfChatSession *session;
} ClientSession;

static void
client_session_free (gpointer data)
{
  ClientSession *entry = data;

  g_signal_handlers_disconnect_by_data (entry->connection, entry);
  g_signal_handlers_disconnect_by_data (entry->session, entry);
  inf_chat_session_end (entry->session);
  g_object_unref (entry->session);
  g_object_unref (entry->connection);
  g_free (entry);
}

static void
on_client_gone (GDBusConnection *connection, gboolean vanished, GError *error, gpointer user_data)
{
  ClientSession *entry = user_data;

  g_hash_table_remove (entry->sessions, GUINT_TO_POINTER (entry->id));
}

static void
on_event (InfChatSession *source, GVariant *event, gpointer user_data)
{
  ClientSession *entry = user_data;

  g_dbus_connection_emit_signal (entry->connection, NULL, INF_BUS_OBJECT_PATH, INTERFACE, "Event",
                                 g_variant_new ("(u@a{sv})", entry->id, event), NULL);
}

static InfChatSession *
find_session (InfOp *op, guint id, GError **error)
{
  ClientSession *entry = g_hash_table_lookup (op->context, GUINT_TO_POINTER (id));

  if (entry && entry->connection == op->client)
    return entry->session;
  inf_error_set (error, INF_ERROR_NOT_FOUND, "no chat session %u on this connection", id);
  return NULL;
}

static void
handle_enter (InfOp *op, const char *room, GError **error)
{
  static guint last_id;
  InfChat *chat = inf_ops_require_chat (op->node, error);

  if (!chat)
    return;
  ClientSession *entry = g_new0 (ClientSession, 1);
  entry->id = ++last_id;
  entry->sessions = op->context;
  entry->connection = g_object_ref (op->client);
  entry->session = inf_chat_session_new (chat, *room ? room : NULL);
  g_hash_table_insert (entry->sessions, GUINT_TO_POINTER (entry->id), entry);
  g_signal_connect (entry->connection, "closed", G_CALLBACK (on_client_gone), entry);
  g_signal_connect (entry->session, "event", G_CALLBACK (on_event), entry);
  inf_op_return (op, g_variant_new_uint32 (entry->id), NULL);
}

static void
handle_leave (InfOp *op, guint id, GError **error)
{
  if (!find_session (op, id, error))
    return;
  g_hash_table_remove (op->context, GUINT_TO_POINTER (id));
  inf_op_return (op, NULL, NULL);
}

static void
handle_send (InfOp *op, guint id, const char *target, const char *text, GError **error)
{
  InfChatSession *session = find_session (op, id, error);

  if (session && inf_chat_session_send (session, *target ? target : NULL, text, error))
    inf_op_return (op, NULL, NULL);
}

static void
handle_notify_typing (InfOp *op, guint id, GError **error)
{
  InfChatSession *session = find_session (op, id, error);

  if (!session)
    return;
  inf_chat_session_notify_typing (session);
  inf_op_return (op, NULL, NULL);
}

static GVariant *
handle_list_ranks (InfNode *node)
{
  g_auto (GStrv) names = inf_view_list_chat_ranks (node);

  return g_variant_new_strv ((const char *const *)names, -1);
}

static const InfBusMethod methods[] = {
  { "List", G_CALLBACK (inf_ops_list_rooms), INF_BUS_OP },
  { "ListRanks", G_CALLBACK (handle_list_ranks) },
  { "Open", G_CALLBACK (inf_ops_open_room), INF_BUS_OP },
  { "Close", G_CALLBACK (inf_ops_close_room) },
  { "Enter", G_CALLBACK (handle_enter), INF_BUS_OP },
  { "Leave", G_CALLBACK (handle_leave), INF_BUS_OP },
  { "Send", G_CALLBACK (handle_send), INF_BUS_OP },
  { "NotifyTyping", G_CALLBACK (handle_notify_typing), INF_BUS_OP },
  { "GetDisplayName", G_CALLBACK (inf_ops_get_display_name), INF_BUS_OP },
  { "SetDisplayName", G_CALLBACK (inf_ops_set_display_name) },
  { NULL },
};

GDBusInterfaceSkeleton *
inf_bus_chat_new (InfNode *node)
{
  InfDBusChat1 *skeleton = inf_dbus_chat1_skeleton_new ();
  GHashTable *sessions = g_hash_table_new_full (NULL, NULL, NULL, client_session_free);

  g_object_set_data_full (G_OBJECT (skeleton), "sessions", sessions,
                          (GDestroyNotify)g_hash_table_unref);
  inf_bus_add_methods (skeleton, methods, node, sessions);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
