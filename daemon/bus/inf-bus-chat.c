#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "grid/chat/inf-chat-event.h"
#include "grid/chat/inf-chat-session.h"
#include "inf-dbus.h"

#include <string.h>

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

static GHashTable *
get_visits (gpointer skeleton)
{
  return g_object_get_data (skeleton, "visits");
}

/* Completes @invocation with an error if the caller has no session with this id. */
static Visit *
find_visit (gpointer skeleton, GDBusMethodInvocation *invocation, guint id)
{
  Visit *session = g_hash_table_lookup (get_visits (skeleton), GUINT_TO_POINTER (id));

  if (session && session->connection == g_dbus_method_invocation_get_connection (invocation))
    return session;
  g_dbus_method_invocation_return_error (invocation, INF_ERROR, INF_ERROR_NOT_FOUND,
                                         "no chat session %u on this connection", id);
  return NULL;
}

/* Completes @invocation with an error if chat is unavailable. */
static InfChat *
require_chat (InfNode *node, GDBusMethodInvocation *invocation)
{
  if (!inf_bus_require_grid (node, invocation))
    return NULL;
  InfChat *chat = inf_node_get_chat (node);
  if (!chat)
    g_dbus_method_invocation_return_error (
        invocation, INF_ERROR, INF_ERROR_FAILED,
        "chat is unavailable: cannot open chat.db; see daemon.log in the state directory");
  return chat;
}

static gboolean
handle_enter (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, const char *room,
              InfNode *node)
{
  static guint last_id;
  InfChat *chat = require_chat (node, invocation);

  if (!chat)
    return TRUE;
  Visit *session = g_new0 (Visit, 1);
  session->id = ++last_id;
  session->visits = get_visits (skeleton);
  session->connection = g_object_ref (g_dbus_method_invocation_get_connection (invocation));
  session->session = inf_chat_session_new (chat, *room ? room : NULL);
  g_hash_table_insert (session->visits, GUINT_TO_POINTER (session->id), session);
  g_signal_connect (session->connection, "closed", G_CALLBACK (on_client_gone), session);
  g_signal_connect (session->session, "event", G_CALLBACK (on_event), session);
  inf_dbus_chat1_complete_enter (skeleton, invocation, session->id);
  return TRUE;
}

static gboolean
handle_leave (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, guint id, InfNode *node)
{
  if (!find_visit (skeleton, invocation, id))
    return TRUE;
  g_hash_table_remove (get_visits (skeleton), GUINT_TO_POINTER (id));
  inf_dbus_chat1_complete_leave (skeleton, invocation);
  return TRUE;
}

static gboolean
parse_verb (const char *text, InfChatVerb *ret_verb, GError **error)
{
  if (inf_enum_from_name (inf_chat_verb_names, text, ret_verb))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unknown chat message type '%s'", text);
  return FALSE;
}

static gboolean
handle_send (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, guint id, const char *verb,
             const char *target, const char *text, InfNode *node)
{
  Visit *session = find_visit (skeleton, invocation, id);
  GError *error = NULL;
  InfChatVerb parsed;

  if (!session)
    return TRUE;
  if (parse_verb (verb, &parsed, &error)
      && inf_chat_session_send (session->session, parsed, target, text, &error))
    inf_dbus_chat1_complete_send (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_type (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, guint id, InfNode *node)
{
  Visit *session = find_visit (skeleton, invocation, id);

  if (!session)
    return TRUE;
  inf_chat_session_notify_typing (session->session);
  inf_dbus_chat1_complete_notify_typing (skeleton, invocation);
  return TRUE;
}

/* A method call that is completed asynchronously. */
typedef struct
{
  InfDBusChat1 *skeleton;
  GDBusMethodInvocation *invocation;
  InfChat *chat;
} Call;

static Call *
call_new (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, InfChat *chat)
{
  Call *call = g_new (Call, 1);

  *call = (Call){ g_object_ref (skeleton), invocation, inf_chat_ref (chat) };
  return call;
}

static void
call_free (Call *call)
{
  g_object_unref (call->skeleton);
  inf_chat_unref (call->chat);
  g_free (call);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Call, call_free)

static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  GError *error = NULL;

  if (inf_chat_open_finish (call->chat, result, &error))
    inf_dbus_chat1_complete_open (call->skeleton, call->invocation);
  else
    g_dbus_method_invocation_take_error (call->invocation, error);
}

static gboolean
handle_open (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, const char *room,
             InfNode *node)
{
  InfChat *chat = require_chat (node, invocation);

  if (chat)
    inf_chat_open_async (chat, room, on_opened, call_new (skeleton, invocation, chat));
  return TRUE;
}

static gboolean
handle_close (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, const char *room,
              InfNode *node)
{
  InfChat *chat = require_chat (node, invocation);
  GError *error = NULL;

  if (!chat)
    return TRUE;
  if (inf_chat_close (chat, room, &error))
    inf_dbus_chat1_complete_close (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static void
add_row (GVariantBuilder *rows, const InfChatListing *place, const InfChatAttendee *seen)
{
  g_autofree char *moderator = inf_peer_id_to_short (&place->descriptor->moderator_id);
  g_auto (GVariantDict) row = G_VARIANT_DICT_INIT (NULL);

  g_variant_dict_insert (&row, "room", "s", place->descriptor->name);
  g_variant_dict_insert (&row, "server", "s", place->server_name);
  g_variant_dict_insert (&row, "moderator", "s", moderator);
  g_variant_dict_insert (&row, "member", "s", seen ? seen->name : "");
  g_variant_dict_insert (&row, "transport", "s",
                         seen ? inf_chat_transport_names[seen->transport] : "");
  g_variant_dict_insert (&row, "since-unix", "x", seen ? seen->since_unix_us : 0);
  g_variant_builder_add_value (rows, g_variant_dict_end (&row));
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GPtrArray) places = inf_chat_find_finish (result, NULL);
  GVariantBuilder rows;

  g_variant_builder_init (&rows, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < places->len; i++)
    {
      const InfChatListing *place = places->pdata[i];
      if (place->people->len == 0)
        add_row (&rows, place, NULL);
      for (guint k = 0; k < place->people->len; k++)
        add_row (&rows, place, place->people->pdata[k]);
    }
  inf_dbus_chat1_complete_list (call->skeleton, call->invocation, g_variant_builder_end (&rows));
}

static gboolean
handle_list (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  InfChat *chat = require_chat (node, invocation);

  if (chat)
    inf_chat_find_async (
        inf_node_get_context (node), NULL,
        inf_grid_get_id (inf_membership_get_grid (inf_node_get_account (node)->membership)), NULL,
        on_listed, call_new (skeleton, invocation, chat));
  return TRUE;
}

static void
on_search_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  const InfPeerId *own = inf_keypair_get_peer_id (inf_chat_get_context (call->chat)->keypair);
  GError *error = NULL;
  g_autoptr (GPtrArray) entries = inf_chat_store_read_finish (result, &error);
  GVariantBuilder events;

  if (!entries)
    {
      g_dbus_method_invocation_take_error (call->invocation, error);
      return;
    }
  g_variant_builder_init (&events, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < entries->len; i++)
    g_variant_builder_add_value (&events, inf_chat_event_new_found (entries->pdata[i], own));
  inf_dbus_chat1_complete_search (call->skeleton, call->invocation,
                                  g_variant_builder_end (&events));
}

static gboolean
handle_search (InfDBusChat1 *skeleton, GDBusMethodInvocation *invocation, const char *room,
               const char *text, gint64 before_unix_us, guint limit, InfNode *node)
{
  InfChat *chat = require_chat (node, invocation);

  if (!chat)
    return TRUE;
  InfChatStore *store = inf_chat_get_store (chat);
  InfChatDescriptor *descriptor = inf_chat_store_find_room (store, *room ? room : NULL);
  if (!descriptor)
    g_dbus_method_invocation_return_error (
        invocation, INF_ERROR, INF_ERROR_NOT_FOUND,
        *room ? "no chat history for room '%s'" : "no chat history yet%s", room);
  else
    inf_chat_store_search_async (store, descriptor, text,
                                 before_unix_us ? before_unix_us : G_MAXINT64, limit,
                                 on_search_done, call_new (skeleton, invocation, chat));
  return TRUE;
}

GDBusInterfaceSkeleton *
inf_bus_chat_new (InfNode *node)
{
  InfDBusChat1 *skeleton = inf_dbus_chat1_skeleton_new ();
  GHashTable *visits = g_hash_table_new_full (NULL, NULL, NULL, visit_free);

  g_object_set_data_full (G_OBJECT (skeleton), "visits", visits,
                          (GDestroyNotify)g_hash_table_unref);
  g_signal_connect (skeleton, "handle-list", G_CALLBACK (handle_list), node);
  g_signal_connect (skeleton, "handle-open", G_CALLBACK (handle_open), node);
  g_signal_connect (skeleton, "handle-close", G_CALLBACK (handle_close), node);
  g_signal_connect (skeleton, "handle-enter", G_CALLBACK (handle_enter), node);
  g_signal_connect (skeleton, "handle-leave", G_CALLBACK (handle_leave), node);
  g_signal_connect (skeleton, "handle-send", G_CALLBACK (handle_send), node);
  g_signal_connect (skeleton, "handle-notify-typing", G_CALLBACK (handle_type), node);
  g_signal_connect (skeleton, "handle-search", G_CALLBACK (handle_search), node);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
