#include "widgets/chat/inf-conversation-list.h"

#include "common/inf-error.h"

#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"

/* Each refresh queries every node in the grid, so refresh only while the list is visible. */
#define REFRESH_S 10

/**
 * InfConversationList:
 *
 * A list model of #InfConversation with the grid's open rooms and the rooms that this app has
 * entered. Sessions end with the D-Bus connection, so the list enters its rooms again when
 * infinityd restarts.
 *
 * Signals: "changed" when the list is loaded or a conversation changes; "unread-message" with an
 * #InfConversation and an #InfChatLine; "failed" with an error message when a request fails.
 */
struct _InfConversationList
{
  GObject parent_instance;

  InfService *service;
  GCancellable *cancellable; /* cancels all pending calls; NULL while infinityd is down */
  GListStore *rooms;
  GHashTable *sessions; /* session id → InfConversation */
  char *problem;
  gboolean is_loaded;
  gboolean is_watched;
  guint refresh_id;
};

static void inf_conversation_list_model_init (GListModelInterface *interface);

G_DEFINE_FINAL_TYPE_WITH_CODE (InfConversationList, inf_conversation_list, G_TYPE_OBJECT,
                               G_IMPLEMENT_INTERFACE (G_TYPE_LIST_MODEL,
                                                      inf_conversation_list_model_init))

static GType
get_item_type (GListModel *model)
{
  return INF_TYPE_CONVERSATION;
}

static guint
get_n_items (GListModel *model)
{
  return g_list_model_get_n_items (G_LIST_MODEL (INF_CONVERSATION_LIST (model)->rooms));
}

static gpointer
get_item (GListModel *model, guint i)
{
  return g_list_model_get_item (G_LIST_MODEL (INF_CONVERSATION_LIST (model)->rooms), i);
}

static void
inf_conversation_list_model_init (GListModelInterface *interface)
{
  interface->get_item_type = get_item_type;
  interface->get_n_items = get_n_items;
  interface->get_item = get_item;
}

static void
emit_changed (InfConversationList *self)
{
  g_signal_emit_by_name (self, "changed");
}

/* Returns the room at index @i (transfer none). */
static InfConversation *
peek_room (InfConversationList *self, guint i)
{
  g_autoptr (InfConversation) room = get_item (G_LIST_MODEL (self), i);

  return room; /* the store holds a reference */
}

/* Returns the conversation for @room (transfer none), or NULL. */
InfConversation *
inf_conversation_list_find (InfConversationList *self, const char *room)
{
  for (guint i = 0; i < get_n_items (G_LIST_MODEL (self)); i++)
    if (g_str_equal (inf_conversation_get_room (peek_room (self, i)), room))
      return peek_room (self, i);
  return NULL;
}

static void
on_unread_message (InfConversation *conversation, InfChatLine *line, gpointer user_data)
{
  g_signal_emit_by_name (user_data, "unread-message", conversation, line);
}

static int
compare_names (gconstpointer a, gconstpointer b, gpointer user_data)
{
  return g_utf8_collate (inf_conversation_get_room ((gpointer)a),
                         inf_conversation_get_room ((gpointer)b));
}

/* Finds or adds the conversation for @name (transfer none). */
static InfConversation *
require_room (InfConversationList *self, const char *name)
{
  InfConversation *known = inf_conversation_list_find (self, name);

  if (known)
    return known;
  g_autoptr (InfConversation) room = inf_conversation_new (name);
  g_signal_connect_object (room, "changed", G_CALLBACK (emit_changed), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (room, "unread-message", G_CALLBACK (on_unread_message), self, 0);
  g_list_store_insert_sorted (self->rooms, room, compare_names, NULL);
  return room;
}

/* The state of a pending call. It holds references because the call can outlive the view. */
typedef struct
{
  InfConversationList *list;
  InfConversation *room;
  char *text; /* the message being sent, or NULL */
} Call;

static Call *
call_new (InfConversationList *list, InfConversation *room, const char *text)
{
  Call *call = g_new (Call, 1);

  *call = (Call){ g_object_ref (list), g_object_ref (room), g_strdup (text) };
  return call;
}

static void
call_free (Call *call)
{
  g_object_unref (call->list);
  g_object_unref (call->room);
  g_free (call->text);
  g_free (call);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Call, call_free)

/* Returns whether @error should be shown, and strips its D-Bus prefix. Cancellation only means
 * that infinityd is gone. */
static gboolean
should_report (GError *error)
{
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return FALSE;
  inf_hint_remove_from_error (error);
  return TRUE;
}

static void
report_error (InfConversationList *self, GError *error)
{
  if (should_report (error))
    g_signal_emit_by_name (self, "failed", error->message);
}

static gboolean
find_session (InfConversationList *self, InfConversation *room, guint *ret_session)
{
  GHashTableIter iter;
  gpointer session, conversation;

  g_hash_table_iter_init (&iter, self->sessions);
  while (g_hash_table_iter_next (&iter, &session, &conversation))
    if (conversation == room)
      {
        *ret_session = GPOINTER_TO_UINT (session);
        return TRUE;
      }
  return FALSE;
}

static void
on_entered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GError) error = NULL;
  guint session, other;

  if (!inf_dbus_chat1_call_enter_finish (INF_DBUS_CHAT1 (source), &session, result, &error))
    {
      if (should_report (error))
        inf_conversation_end (call->room, error->message);
      return;
    }
  /* Drop the new session if the user has left the room in the meantime, or already has a session
   * in it. */
  if (!inf_conversation_is_active (call->room) || find_session (call->list, call->room, &other))
    inf_dbus_chat1_call_leave (INF_DBUS_CHAT1 (source), session, NULL, NULL, NULL);
  else
    g_hash_table_insert (call->list->sessions, GUINT_TO_POINTER (session),
                         g_object_ref (call->room));
}

/* Enters the room of @conversation, which must belong to @self and have no session. */
void
inf_conversation_list_enter (InfConversationList *self, InfConversation *conversation)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);

  if (!chat)
    return;
  inf_conversation_begin (conversation);
  inf_dbus_chat1_call_enter (chat, inf_conversation_get_room (conversation), self->cancellable,
                             on_entered, call_new (self, conversation, NULL));
}

void
inf_conversation_list_leave (InfConversationList *self, InfConversation *conversation)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  guint session;

  if (chat && find_session (self, conversation, &session))
    {
      g_hash_table_remove (self->sessions, GUINT_TO_POINTER (session));
      inf_dbus_chat1_call_leave (chat, session, NULL, NULL, NULL);
    }
  inf_conversation_end (conversation, NULL);
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GError) error = NULL;
  gboolean is_open = inf_dbus_chat1_call_open_finish (INF_DBUS_CHAT1 (source), result, &error)
                     || g_error_matches (error, INF_ERROR, INF_ERROR_EXISTS);

  if (!is_open && should_report (error))
    inf_conversation_end (call->room, error->message);
  else if (is_open && inf_conversation_is_active (call->room))
    inf_conversation_list_enter (call->list, call->room);
}

/**
 * inf_conversation_list_open:
 *
 * Opens a room on this node and enters it. If another node already serves a room of that name,
 * enters that one.
 *
 * Returns: (transfer none) (nullable): the conversation, or %NULL if infinityd is not running
 */
InfConversation *
inf_conversation_list_open (InfConversationList *self, const char *room)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  InfConversation *conversation;

  if (!chat)
    return NULL;
  conversation = require_room (self, room);
  if (inf_conversation_is_active (conversation))
    return conversation;
  inf_conversation_begin (conversation);
  inf_dbus_chat1_call_open (chat, room, self->cancellable, on_opened,
                            call_new (self, conversation, NULL));
  return conversation;
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfConversationList) self = user_data;
  g_autoptr (GError) error = NULL;

  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &error);
  if (!reply)
    report_error (self, error);
}

/* Closes a room that this node serves, for all members. */
void
inf_conversation_list_close (InfConversationList *self, InfConversation *conversation)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);

  if (chat)
    inf_dbus_chat1_call_close (chat, inf_conversation_get_room (conversation), self->cancellable,
                               on_reply, g_object_ref (self));
}

static void
on_sent (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_chat1_call_send_finish (INF_DBUS_CHAT1 (source), result, &error)
      && should_report (error))
    inf_conversation_fail (call->room, call->text, error->message);
}

/**
 * inf_conversation_list_send:
 * @target: a peer id, or "" for a message to the room
 *
 * Sends a message. Does nothing if this app has not entered the room.
 */
void
inf_conversation_list_send (InfConversationList *self, InfConversation *conversation,
                            const char *target, const char *text)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  guint session;

  if (!chat || !find_session (self, conversation, &session))
    return;
  inf_conversation_add_pending (conversation, text);
  inf_dbus_chat1_call_send (chat, session, target, text, self->cancellable, on_sent,
                            call_new (self, conversation, text));
}

/* Notifies the other members that the user is typing. */
void
inf_conversation_list_notify_typing (InfConversationList *self, InfConversation *conversation)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  guint session;

  if (chat && find_session (self, conversation, &session))
    inf_dbus_chat1_call_notify_typing (chat, session, NULL, NULL, NULL);
}

static void
on_name_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (GError) error = NULL;
  char *name = NULL;

  if (!inf_dbus_chat1_call_get_display_name_finish (INF_DBUS_CHAT1 (source), &name, result, &error))
    report_error (g_task_get_source_object (task), error);
  g_task_return_pointer (task, name, g_free);
}

void
inf_conversation_list_get_display_name_async (InfConversationList *self,
                                              GAsyncReadyCallback callback, gpointer user_data)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);

  if (chat)
    inf_dbus_chat1_call_get_display_name (chat, self->cancellable, on_name_read,
                                          g_steal_pointer (&task));
  else
    g_task_return_pointer (task, NULL, NULL);
}

/* Returns the user's display name (transfer full), or NULL after an error that "failed" reports. */
char *
inf_conversation_list_get_display_name_finish (GAsyncResult *result)
{
  return g_task_propagate_pointer (G_TASK (result), NULL);
}

void
inf_conversation_list_set_display_name (InfConversationList *self, const char *name)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);

  if (chat)
    inf_dbus_chat1_call_set_display_name (chat, name, self->cancellable, on_reply,
                                          g_object_ref (self));
}

static void
on_event (InfDBusChat1 *chat, guint session, GVariant *event, gpointer user_data)
{
  InfConversationList *self = user_data;
  g_autoptr (InfConversation) room = NULL;

  g_set_object (&room, g_hash_table_lookup (self->sessions, GUINT_TO_POINTER (session)));
  if (!room)
    return;
  inf_conversation_handle_event (room, event);
  if (inf_conversation_get_state (room) == INF_CONVERSATION_ENDED)
    g_hash_table_remove (self->sessions, GUINT_TO_POINTER (session));
}

typedef struct
{
  const char *server;
  guint n_people;
} Known;

/* Groups the rows of Chat1.List, one per member, by room. Returns a table from room name to a
 * Known struct (transfer full). Its strings point into @rows. */
static GHashTable *
gather (const GPtrArray *rows)
{
  GHashTable *rooms = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, g_free);

  for (guint i = 0; rows && i < rows->len; i++)
    {
      const InfChatMemberView *row = rows->pdata[i];
      Known *known = g_hash_table_lookup (rooms, row->room);

      if (!known)
        {
          known = g_new0 (Known, 1);
          known->server = row->server;
          g_hash_table_insert (rooms, (gpointer)row->room, known);
        }
      /* Of several rooms with one name, the first is the one that guests enter. */
      known->n_people += *row->member && g_str_equal (row->server, known->server);
    }
  return rooms;
}

static void
update_rooms (InfConversationList *self, GVariant *rows)
{
  g_autoptr (GPtrArray) members = inf_reply_decode_list (&inf_chat_member_view_type, rows);
  g_autoptr (GHashTable) open = gather (members);
  GHashTableIter iter;
  gpointer name, known;

  for (guint i = get_n_items (G_LIST_MODEL (self)); i > 0; i--)
    {
      InfConversation *room = peek_room (self, i - 1);
      if (inf_conversation_get_state (room) == INF_CONVERSATION_AWAY
          && !g_hash_table_contains (open, inf_conversation_get_room (room)))
        g_list_store_remove (self->rooms, i - 1);
    }
  g_hash_table_iter_init (&iter, open);
  while (g_hash_table_iter_next (&iter, &name, &known))
    inf_conversation_set_known (require_room (self, name), ((Known *)known)->server,
                                ((Known *)known)->n_people);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfConversationList) self = user_data;
  g_autoptr (GVariant) rows = NULL;
  g_autoptr (GError) error = NULL;

  if (inf_dbus_chat1_call_list_finish (INF_DBUS_CHAT1 (source), &rows, result, &error))
    update_rooms (self, rows);
  else if (!should_report (error))
    return;
  self->is_loaded = TRUE;
  inf_set_string (&self->problem, error ? g_strdup (error->message) : NULL);
  emit_changed (self);
}

static gboolean
refresh (gpointer user_data)
{
  InfConversationList *self = user_data;
  InfDBusChat1 *chat = inf_service_get_chat (self->service);

  if (chat)
    inf_dbus_chat1_call_list (chat, self->cancellable, on_listed, g_object_ref (self));
  return G_SOURCE_CONTINUE;
}

/* Sets whether the list is visible. It is refreshed periodically while it is. */
void
inf_conversation_list_set_watched (InfConversationList *self, gboolean is_watched)
{
  if (self->is_watched == is_watched)
    return;
  self->is_watched = is_watched;
  g_clear_handle_id (&self->refresh_id, g_source_remove);
  if (!is_watched)
    return;
  refresh (self);
  self->refresh_id = g_timeout_add_seconds (REFRESH_S, refresh, self);
}

static void
go_up (InfConversationList *self)
{
  self->cancellable = g_cancellable_new ();
  g_signal_connect_object (inf_service_get_chat (self->service), "event", G_CALLBACK (on_event),
                           self, 0);
  for (guint i = 0; i < get_n_items (G_LIST_MODEL (self)); i++)
    if (inf_conversation_is_active (peek_room (self, i)))
      inf_conversation_list_enter (self, peek_room (self, i));
  if (self->is_watched)
    refresh (self);
}

static void
go_down (InfConversationList *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_hash_table_remove_all (self->sessions);
  self->is_loaded = FALSE;
}

static void
on_service_state (InfConversationList *self)
{
  gboolean is_up = inf_service_get_state (self->service) == INF_SERVICE_UP;

  if (is_up && !self->cancellable)
    go_up (self);
  else if (!is_up && self->cancellable)
    go_down (self);
}

static void
inf_conversation_list_dispose (GObject *object)
{
  InfConversationList *self = INF_CONVERSATION_LIST (object);

  g_clear_handle_id (&self->refresh_id, g_source_remove);
  if (self->cancellable)
    go_down (self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_conversation_list_parent_class)->dispose (object);
}

static void
inf_conversation_list_finalize (GObject *object)
{
  InfConversationList *self = INF_CONVERSATION_LIST (object);

  g_object_unref (self->rooms);
  g_hash_table_unref (self->sessions);
  g_free (self->problem);
  G_OBJECT_CLASS (inf_conversation_list_parent_class)->finalize (object);
}

static void
inf_conversation_list_class_init (InfConversationListClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_conversation_list_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_conversation_list_finalize;

  g_signal_new ("changed", INF_TYPE_CONVERSATION_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("unread-message", INF_TYPE_CONVERSATION_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                NULL, G_TYPE_NONE, 2, INF_TYPE_CONVERSATION, INF_TYPE_CHAT_LINE);
  g_signal_new ("failed", INF_TYPE_CONVERSATION_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_STRING);
}

static void
inf_conversation_list_init (InfConversationList *self)
{
  self->rooms = g_list_store_new (INF_TYPE_CONVERSATION);
  self->sessions = g_hash_table_new_full (NULL, NULL, NULL, g_object_unref);
  g_signal_connect_object (self->rooms, "items-changed", G_CALLBACK (g_list_model_items_changed),
                           self, G_CONNECT_SWAPPED);
}

/* Creates a list that stays up to date across restarts of infinityd. */
InfConversationList *
inf_conversation_list_new (InfService *service)
{
  InfConversationList *self = g_object_new (INF_TYPE_CONVERSATION_LIST, NULL);

  self->service = g_object_ref (service);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (on_service_state), self,
                           G_CONNECT_SWAPPED);
  on_service_state (self);
  return self;
}

gboolean
inf_conversation_list_is_loaded (InfConversationList *self)
{
  return self->is_loaded;
}

/* Returns why the rooms could not be listed, or NULL. */
const char *
inf_conversation_list_get_problem (InfConversationList *self)
{
  return self->problem;
}

/* Returns the number of unread messages in all rooms. */
guint
inf_conversation_list_count_unread (InfConversationList *self)
{
  guint n_unread = 0;

  for (guint i = 0; i < get_n_items (G_LIST_MODEL (self)); i++)
    n_unread += inf_conversation_get_n_unread (peek_room (self, i));
  return n_unread;
}
