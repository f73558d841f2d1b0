#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "grid/chat/inf-chat-session.h"

#define INTERFACE "org.infinitygrid.Chat1"

/* A chat session belongs to the D-Bus connection that started it, and ends when that closes. */
typedef struct
{
  guint id;
  GHashTable *visits; /* the hash table of all sessions, including this one */
  GDBusConnection *connection;
  InfChatSession *session;
} Visit;

static void
visit_free (gpointer data)
{
  Visit *session = data;

  g_signal_handlers_disconnect_by_data (session->connection, session);
  g_signal_handlers_disconnect_by_data (session->session, session);
  inf_chat_session_end (session->session);
  g_object_unref (session->session);
  g_object_unref (session->connection);
  g_free (session);
}

static void
on_client_gone (GDBusConnection *connection, gboolean vanished, GError *error, gpointer user_data)
{
  Visit *session = user_data;

  g_hash_table_remove (session->visits, GUINT_TO_POINTER (session->id));
}

static void
on_event (InfChatSession *source, GVariant *event, gpointer user_data)
{
  Visit *session = user_data;

  g_dbus_connection_emit_signal (session->connection, NULL, INF_BUS_OBJECT_PATH, INTERFACE, "Event",
                                 g_variant_new ("(u@a{sv})", session->id, event), NULL);
}

static InfChatSession *
find_session (InfOp *op, guint id, GError **error)
{
  Visit *visit = g_hash_table_lookup (op->context, GUINT_TO_POINTER (id));

  if (visit && visit->connection == op->client)
    return visit->session;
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
  Visit *visit = g_new0 (Visit, 1);
  visit->id = ++last_id;
  visit->visits = op->context;
  visit->connection = g_object_ref (op->client);
  visit->session = inf_chat_session_new (chat, *room ? room : NULL);
  g_hash_table_insert (visit->visits, GUINT_TO_POINTER (visit->id), visit);
  g_signal_connect (visit->connection, "closed", G_CALLBACK (on_client_gone), visit);
  g_signal_connect (visit->session, "event", G_CALLBACK (on_event), visit);
  inf_op_return (op, g_variant_new_uint32 (visit->id), NULL);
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
handle_send (InfOp *op, guint id, const char *verb_name, const char *target, const char *text,
             GError **error)
{
  InfChatSession *session = find_session (op, id, error);
  InfChatVerb verb;

  if (!session)
    return;
  if (!inf_enum_from_name (inf_chat_verb_names, verb_name, &verb))
    inf_error_set (error, INF_ERROR_INVALID, "unknown chat message type '%s'", verb_name);
  else if (inf_chat_session_send (session, verb, target, text, error))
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

static const InfBusMethod methods[] = {
  { "List", G_CALLBACK (inf_ops_list_rooms), INF_BUS_OP },
  { "Open", G_CALLBACK (inf_ops_open_room), INF_BUS_OP },
  { "Close", G_CALLBACK (inf_ops_close_room) },
  { "Enter", G_CALLBACK (handle_enter), INF_BUS_OP },
  { "Leave", G_CALLBACK (handle_leave), INF_BUS_OP },
  { "Send", G_CALLBACK (handle_send), INF_BUS_OP },
  { "NotifyTyping", G_CALLBACK (handle_notify_typing), INF_BUS_OP },
  { "Search", G_CALLBACK (inf_ops_search_chat), INF_BUS_OP },
  { NULL },
};

GDBusInterfaceSkeleton *
inf_bus_chat_new (InfNode *node)
{
  InfDBusChat1 *skeleton = inf_dbus_chat1_skeleton_new ();
  GHashTable *visits = g_hash_table_new_full (NULL, NULL, NULL, visit_free);

  g_object_set_data_full (G_OBJECT (skeleton), "visits", visits,
                          (GDestroyNotify)g_hash_table_unref);
  inf_bus_add_methods (skeleton, methods, node, visits);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
