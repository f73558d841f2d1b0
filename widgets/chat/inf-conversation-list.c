#include "widgets/chat/inf-conversation-list.h"

#include "common/inf-error.h"

#include "widgets/chat/inf-chat-words.h"

#include <glib/gi18n.h>

/* Every member of the grid is asked, so only while somebody looks. */
#define REFRESH_S 10
#define MAX_FOUND 200

/**
 * InfConversationList:
 *
 * The rooms of the grid, as #InfConversation: those that are open, and those that this app was in.
 * Visits are infinityd's and end with the connection; where infinityd is started anew, the rooms
 * are entered again.
 *
 * Signals: "changed" when the list was loaded, or something of a conversation changed; "spoken"
 * with an #InfConversation and an #InfChatLine when somebody else writes what is not being read;
 * "failed" with a sentence when something that was asked for did not happen.
 */
struct _InfConversationList
{
  GObject parent_instance;

  InfService *service;
  GCancellable *cancellable; /* of all calls to this infinityd; NULL while it is away */
  GListStore *rooms;
  GHashTable *visits; /* their number to the conversation */
  char *problem;
  gboolean is_loaded;
  gboolean is_watched;
  guint refresh_id;
};

enum
{
  CHANGED,
  SPOKEN,
  FAILED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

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
  g_signal_emit (self, signals[CHANGED], 0);
}

/* Returns: (transfer none) */
static InfConversation *
peek_room (InfConversationList *self, guint i)
{
  g_autoptr (InfConversation) room = get_item (G_LIST_MODEL (self), i);

  return room; /* the store keeps it */
}

/* Returns: (transfer none) (nullable) */
InfConversation *
inf_conversation_list_find (InfConversationList *self, const char *room)
{
  for (guint i = 0; i < get_n_items (G_LIST_MODEL (self)); i++)
    if (g_str_equal (inf_conversation_get_room (peek_room (self, i)), room))
      return peek_room (self, i);
  return NULL;
}

static void
on_spoken (InfConversation *conversation, InfChatLine *line, gpointer user_data)
{
  g_signal_emit (user_data, signals[SPOKEN], 0, conversation, line);
}

static int
compare_names (gconstpointer a, gconstpointer b, gpointer user_data)
{
  return g_utf8_collate (inf_conversation_get_room ((gpointer)a),
                         inf_conversation_get_room ((gpointer)b));
}

/* Returns: (transfer none): the room of that name, which may be new */
static InfConversation *
require_room (InfConversationList *self, const char *name)
{
  InfConversation *known = inf_conversation_list_find (self, name);

  if (known)
    return known;
  g_autoptr (InfConversation) room = inf_conversation_new (name);
  g_signal_connect_object (room, "changed", G_CALLBACK (emit_changed), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (room, "spoken", G_CALLBACK (on_spoken), self, 0);
  g_list_store_insert_sorted (self->rooms, room, compare_names, NULL);
  return room;
}

/* Calls */

/* A call about a room, as far as it outlives the caller's attention */
typedef struct
{
  InfConversationList *list;
  InfConversation *room;
  char *text; /* of one that says something to all */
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

/* Returns: whether there is something to tell: infinityd is still there, and has refused */
static gboolean
has_refused (GError *error)
{
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return FALSE;
  g_dbus_error_strip_remote_error (error);
  return TRUE;
}

static void
report_error (InfConversationList *self, GError *error)
{
  if (has_refused (error))
    g_signal_emit (self, signals[FAILED], 0, error->message);
}

/* Returns: whether @room's visit was found */
static gboolean
find_visit (InfConversationList *self, InfConversation *room, guint *ret_visit)
{
  GHashTableIter iter;
  gpointer visit, visited;

  g_hash_table_iter_init (&iter, self->visits);
  while (g_hash_table_iter_next (&iter, &visit, &visited))
    if (visited == room)
      {
        *ret_visit = GPOINTER_TO_UINT (visit);
        return TRUE;
      }
  return FALSE;
}

static void
on_entered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GError) error = NULL;
  guint visit, other;

  if (!inf_dbus_chat1_call_enter_finish (INF_DBUS_CHAT1 (source), &visit, result, &error))
    {
      if (has_refused (error))
        inf_conversation_end (call->room, error->message);
      return;
    }
  /* who has left meanwhile, or entered twice */
  if (!inf_conversation_is_visited (call->room) || find_visit (call->list, call->room, &other))
    inf_dbus_chat1_call_leave (INF_DBUS_CHAT1 (source), visit, NULL, NULL, NULL);
  else
    g_hash_table_insert (call->list->visits, GUINT_TO_POINTER (visit), g_object_ref (call->room));
}

/* @conversation: one of @self's that is not visited */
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
  guint visit;

  if (chat && find_visit (self, conversation, &visit))
    {
      g_hash_table_remove (self->visits, GUINT_TO_POINTER (visit));
      inf_dbus_chat1_call_leave (chat, visit, NULL, NULL, NULL);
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

  if (!is_open && has_refused (error))
    inf_conversation_end (call->room, error->message);
  else if (is_open && inf_conversation_is_visited (call->room))
    inf_conversation_list_enter (call->list, call->room);
}

/**
 * inf_conversation_list_open:
 * @room: a name
 *
 * Opens a room on this computer, and enters it. Where somebody has one of that name open, that is
 * entered.
 *
 * Returns: (transfer none) (nullable): the room, %NULL while infinityd is away
 */
InfConversation *
inf_conversation_list_open (InfConversationList *self, const char *room)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  InfConversation *conversation;

  if (!chat)
    return NULL;
  conversation = require_room (self, room);
  if (inf_conversation_is_visited (conversation))
    return conversation;
  inf_conversation_begin (conversation);
  inf_dbus_chat1_call_open (chat, room, self->cancellable, on_opened,
                            call_new (self, conversation, NULL));
  return conversation;
}

static void
on_closed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfConversationList) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_chat1_call_close_finish (INF_DBUS_CHAT1 (source), result, &error))
    report_error (self, error);
}

/* Ends a room of this computer, for everybody. */
void
inf_conversation_list_close (InfConversationList *self, InfConversation *conversation)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);

  if (chat)
    inf_dbus_chat1_call_close (chat, inf_conversation_get_room (conversation), self->cancellable,
                               on_closed, g_object_ref (self));
}

static void
on_said (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Call) call = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_dbus_chat1_call_say_finish (INF_DBUS_CHAT1 (source), result, &error)
      || !has_refused (error))
    return;
  if (call->text)
    inf_conversation_fail (call->room, call->text, error->message);
  else
    g_signal_emit (call->list, signals[FAILED], 0, error->message);
}

/**
 * inf_conversation_list_say:
 * @conversation: one that is visited
 * @verb: as in Chat1.Say: said, told, muted, unmuted, removed, readmitted
 * @whom: a peer's id, "" for all
 * @text: what
 */
void
inf_conversation_list_say (InfConversationList *self, InfConversation *conversation,
                           const char *verb, const char *whom, const char *text)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  gboolean is_said = g_str_equal (verb, "said");
  gboolean is_text = is_said || g_str_equal (verb, "told");
  guint visit;

  if (!chat || !find_visit (self, conversation, &visit))
    return;
  if (is_said)
    inf_conversation_wait_for (conversation, text);
  inf_dbus_chat1_call_say (chat, visit, verb, whom, text, self->cancellable, on_said,
                           call_new (self, conversation, is_text ? text : NULL));
}

/* Lets the others know that something is being written. */
void
inf_conversation_list_type (InfConversationList *self, InfConversation *conversation)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  guint visit;

  if (chat && find_visit (self, conversation, &visit))
    inf_dbus_chat1_call_type (chat, visit, NULL, NULL, NULL);
}

/* Searching */

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (GVariant) events = NULL;
  GError *error = NULL;

  if (!inf_dbus_chat1_call_search_finish (INF_DBUS_CHAT1 (source), &events, result, &error))
    {
      g_dbus_error_strip_remote_error (error);
      g_task_return_error (task, error);
      return;
    }
  GListStore *found = g_list_store_new (INF_TYPE_CHAT_LINE);
  for (gsize i = 0; i < g_variant_n_children (events); i++)
    {
      g_autoptr (GVariant) event = g_variant_get_child_value (events, i);
      g_autoptr (InfChatLine) line = inf_chat_line_new (event);
      if (g_str_equal (inf_chat_line_get_facts (line)->kind, "said"))
        g_list_store_append (found, line);
    }
  g_task_return_pointer (task, found, g_object_unref);
}

/**
 * inf_conversation_list_search_async:
 * @conversation: the room
 * @text: what is looked for, in whatever case
 *
 * Searches all that this computer was ever shown in the room, back to a year ago.
 */
void
inf_conversation_list_search_async (InfConversationList *self, InfConversation *conversation,
                                    const char *text, GCancellable *cancellable,
                                    GAsyncReadyCallback callback, gpointer user_data)
{
  InfDBusChat1 *chat = inf_service_get_chat (self->service);
  GTask *task = g_task_new (self, cancellable, callback, user_data);

  if (chat)
    inf_dbus_chat1_call_search (chat, inf_conversation_get_room (conversation), text, 0, MAX_FOUND,
                                cancellable, on_found, task);
  else
    {
      g_task_return_new_error (task, G_IO_ERROR, G_IO_ERROR_CANCELLED, "infinityd is away");
      g_object_unref (task);
    }
}

/* Returns: (transfer full) (nullable): #InfChatLine, the latest last */
GListModel *
inf_conversation_list_search_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

static void
on_event (InfDBusChat1 *chat, guint visit, GVariant *event, gpointer user_data)
{
  InfConversationList *self = user_data;
  g_autoptr (InfConversation) room = NULL;

  g_set_object (&room, g_hash_table_lookup (self->visits, GUINT_TO_POINTER (visit)));
  if (!room)
    return;
  inf_conversation_take (room, event);
  if (inf_conversation_get_state (room) == INF_CONVERSATION_OVER)
    g_hash_table_remove (self->visits, GUINT_TO_POINTER (visit));
}

/* The list of those that are open */

typedef struct
{
  const char *server;
  guint n_people;
} Known;

/* @rows: as Chat1.List has them, a member each
 * Returns: (transfer full): name to Known, both @rows' */
static GHashTable *
gather (GVariant *rows)
{
  GHashTable *rooms = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, g_free);

  for (gsize i = 0; i < g_variant_n_children (rows); i++)
    {
      g_autoptr (GVariant) row = g_variant_get_child_value (rows, i);
      const char *name = "", *member = "", *server = "";

      g_variant_lookup (row, "room", "&s", &name);
      g_variant_lookup (row, "member", "&s", &member);
      g_variant_lookup (row, "server", "&s", &server);
      Known *known = g_hash_table_lookup (rooms, name);
      if (!known)
        {
          known = g_new0 (Known, 1);
          known->server = server;
          g_hash_table_insert (rooms, (gpointer)name, known);
        }
      known->n_people += *member != '\0';
    }
  return rooms;
}

static void
take_rows (InfConversationList *self, GVariant *rows)
{
  g_autoptr (GHashTable) open = gather (rows);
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
    take_rows (self, rows);
  else if (!has_refused (error))
    return;
  self->is_loaded = TRUE;
  g_free (self->problem);
  self->problem = error ? g_strdup (error->message) : NULL;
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

/* @is_watched: whether somebody looks for rooms, so that it has to be current */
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

/* infinityd comes and goes */

static void
go_up (InfConversationList *self)
{
  self->cancellable = g_cancellable_new ();
  g_signal_connect_object (inf_service_get_chat (self->service), "event", G_CALLBACK (on_event),
                           self, 0);
  for (guint i = 0; i < get_n_items (G_LIST_MODEL (self)); i++)
    if (inf_conversation_is_visited (peek_room (self, i)))
      inf_conversation_list_enter (self, peek_room (self, i));
  if (self->is_watched)
    refresh (self);
}

static void
go_down (InfConversationList *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_hash_table_remove_all (self->visits);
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
  g_hash_table_unref (self->visits);
  g_free (self->problem);
  G_OBJECT_CLASS (inf_conversation_list_parent_class)->finalize (object);
}

static void
inf_conversation_list_class_init (InfConversationListClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_conversation_list_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_conversation_list_finalize;

  signals[CHANGED] = g_signal_new ("changed", INF_TYPE_CONVERSATION_LIST, G_SIGNAL_RUN_LAST, 0,
                                   NULL, NULL, NULL, G_TYPE_NONE, 0);
  signals[SPOKEN]
      = g_signal_new ("spoken", INF_TYPE_CONVERSATION_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                      G_TYPE_NONE, 2, INF_TYPE_CONVERSATION, INF_TYPE_CHAT_LINE);
  signals[FAILED] = g_signal_new ("failed", INF_TYPE_CONVERSATION_LIST, G_SIGNAL_RUN_LAST, 0, NULL,
                                  NULL, NULL, G_TYPE_NONE, 1, G_TYPE_STRING);
}

static void
on_items_changed (InfConversationList *self, guint position, guint n_removed, guint n_added)
{
  g_list_model_items_changed (G_LIST_MODEL (self), position, n_removed, n_added);
}

static void
inf_conversation_list_init (InfConversationList *self)
{
  self->rooms = g_list_store_new (INF_TYPE_CONVERSATION);
  self->visits = g_hash_table_new_full (NULL, NULL, NULL, g_object_unref);
  g_signal_connect_object (self->rooms, "items-changed", G_CALLBACK (on_items_changed), self,
                           G_CONNECT_SWAPPED);
}

/* @service: the connection to infinityd
 * Returns: (transfer full): a list that follows it */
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

/* Returns: (nullable): why the rooms are not known */
const char *
inf_conversation_list_get_problem (InfConversationList *self)
{
  return self->problem;
}

/* Returns: how many messages of all rooms nobody has looked at */
guint
inf_conversation_list_count_unread (InfConversationList *self)
{
  guint n_unread = 0;

  for (guint i = 0; i < get_n_items (G_LIST_MODEL (self)); i++)
    n_unread += inf_conversation_get_n_unread (peek_room (self, i));
  return n_unread;
}
