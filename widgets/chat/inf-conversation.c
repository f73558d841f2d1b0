#include "widgets/chat/inf-conversation.h"

#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"
#include "widgets/chat/inf-chat-format.h"
#include "widgets/chat/inf-chat-person.h"

#include <glib/gi18n.h>

/* The most messages kept per room. */
#define MAX_LINES 500
#define TYPING_SHOWN_MS 4000

/**
 * InfConversation:
 *
 * The model of one room: its messages, members and unread count. It is updated from Chat1 events
 * and makes no D-Bus calls.
 *
 * Signals: "changed" when anything other than the list models changes; "unread-message" with an
 * #InfChatLine when another member's message arrives while the room is not being read; "refused"
 * with the text of a refused message.
 */
struct _InfConversation
{
  GObject parent_instance;

  char *room;
  InfConversationState state;
  char *problem;
  char *server;
  guint n_known;      /* member count from the room list, until we enter */
  GListStore *lines;  /* of InfChatLine; unconfirmed messages come last */
  GListStore *people; /* of InfChatPerson: the other members that are in the room */
  char *typing;       /* name of the member that is typing */
  guint typing_id;
  guint n_unread;
  gboolean is_read; /* the user is viewing the room */
  gboolean is_serving;
};

G_DEFINE_FINAL_TYPE (InfConversation, inf_conversation, G_TYPE_OBJECT)

static void
inf_conversation_finalize (GObject *object)
{
  InfConversation *self = INF_CONVERSATION (object);

  g_clear_handle_id (&self->typing_id, g_source_remove);
  g_object_unref (self->lines);
  g_object_unref (self->people);
  g_free (self->room);
  g_free (self->problem);
  g_free (self->server);
  g_free (self->typing);
  G_OBJECT_CLASS (inf_conversation_parent_class)->finalize (object);
}

static void
inf_conversation_class_init (InfConversationClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_conversation_finalize;

  g_signal_new ("changed", INF_TYPE_CONVERSATION, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("unread-message", INF_TYPE_CONVERSATION, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, INF_TYPE_CHAT_LINE);
  g_signal_new ("refused", INF_TYPE_CONVERSATION, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_STRING);
}

static void
inf_conversation_init (InfConversation *self)
{
  self->lines = g_list_store_new (INF_TYPE_CHAT_LINE);
  self->people = g_list_store_new (INF_TYPE_CHAT_PERSON);
}

InfConversation *
inf_conversation_new (const char *room)
{
  InfConversation *self = g_object_new (INF_TYPE_CONVERSATION, NULL);

  self->room = g_strdup (room);
  return self;
}

const char *
inf_conversation_get_room (InfConversation *self)
{
  return self->room;
}

InfConversationState
inf_conversation_get_state (InfConversation *self)
{
  return self->state;
}

/* Returns whether this app is in the room or is connecting to it. */
gboolean
inf_conversation_is_active (InfConversation *self)
{
  return self->state != INF_CONVERSATION_AWAY && self->state != INF_CONVERSATION_ENDED;
}

/* Returns why the connection was lost or the session ended, or NULL. */
const char *
inf_conversation_get_problem (InfConversation *self)
{
  return self->problem;
}

/* Returns the name of the node that serves the room, or NULL. */
const char *
inf_conversation_get_server (InfConversation *self)
{
  return self->server;
}

/* Returns the name of the member that is typing, or NULL. */
const char *
inf_conversation_get_typing (InfConversation *self)
{
  return self->typing;
}

/* Returns a model of InfChatLine (transfer none). */
GListModel *
inf_conversation_get_lines (InfConversation *self)
{
  return G_LIST_MODEL (self->lines);
}

/* Returns the other members as a model of InfChatPerson (transfer none). */
GListModel *
inf_conversation_get_people (InfConversation *self)
{
  return G_LIST_MODEL (self->people);
}

static gboolean
find_person (GListStore *people, const char *id, guint *ret_index)
{
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (people)); i++)
    {
      g_autoptr (InfChatPerson) person = g_list_model_get_item (G_LIST_MODEL (people), i);
      if (!g_str_equal (inf_chat_person_get_id (person), id))
        continue;
      *ret_index = i;
      return TRUE;
    }
  return FALSE;
}

/* Returns the number of members in the room, including this node. */
guint
inf_conversation_count_people (InfConversation *self)
{
  if (!inf_conversation_is_active (self))
    return self->n_known;
  return g_list_model_get_n_items (G_LIST_MODEL (self->people)) + 1;
}

guint
inf_conversation_get_n_unread (InfConversation *self)
{
  return self->n_unread;
}

/* Returns whether this node serves the room, and so can close it. */
gboolean
inf_conversation_is_serving (InfConversation *self)
{
  return self->is_serving;
}

/* Updates the server, which may be NULL, and the member count from the room list. */
void
inf_conversation_set_known (InfConversation *self, const char *server, guint n_people)
{
  if (g_strcmp0 (server, self->server) == 0 && n_people == self->n_known)
    return;
  inf_set_string (&self->server, g_strdup (server));
  self->n_known = n_people;
  g_signal_emit_by_name (self, "changed");
}

/* Sets whether the user is viewing the room. Viewing it clears the unread count. */
void
inf_conversation_set_read (InfConversation *self, gboolean is_read)
{
  self->is_read = is_read;
  if (!is_read || !self->n_unread)
    return;
  self->n_unread = 0;
  g_signal_emit_by_name (self, "changed");
}

static void
set_state (InfConversation *self, InfConversationState state, const char *problem)
{
  self->state = state;
  g_free (self->problem);
  self->problem = problem ? inf_chat_format_clean (problem) : NULL;
  g_signal_emit_by_name (self, "changed");
}

/* Resets the state before entering the room. The messages are cleared because the room sends its
 * history again. */
void
inf_conversation_begin (InfConversation *self)
{
  g_list_store_remove_all (self->lines);
  g_list_store_remove_all (self->people);
  set_state (self, INF_CONVERSATION_ENTERING, NULL);
}

/* Ends the session. @reason is NULL if the user left. */
void
inf_conversation_end (InfConversation *self, const char *reason)
{
  g_autofree char *plain = inf_hint_remove (reason);

  g_list_store_remove_all (self->people);
  set_state (self, reason ? INF_CONVERSATION_ENDED : INF_CONVERSATION_AWAY, plain);
}

static InfChatLine *
peek_line (InfConversation *self, guint i)
{
  g_autoptr (InfChatLine) line = g_list_model_get_item (G_LIST_MODEL (self->lines), i);

  return line; /* the list holds a reference */
}

/* Returns the index of the first sent message that the room has not confirmed yet, or the number
 * of lines if there is none. */
static guint
find_waiting (InfConversation *self)
{
  guint i = g_list_model_get_n_items (G_LIST_MODEL (self->lines));

  while (i > 0 && inf_chat_line_get_info (peek_line (self, i - 1))->is_pending)
    i--;
  return i;
}

/* Inserts @line (transfer full) before the sent messages that the room has not confirmed yet. */
static void
add_line (InfConversation *self, InfChatLine *line)
{
  guint n_lines = g_list_model_get_n_items (G_LIST_MODEL (self->lines));

  g_list_store_insert (self->lines, find_waiting (self), line);
  g_object_unref (line);
  if (n_lines >= MAX_LINES)
    g_list_store_remove (self->lines, 0);
}

/* Shows @text as a pending message until the room accepts or refuses it. */
void
inf_conversation_add_pending (InfConversation *self, const char *text)
{
  g_autoptr (InfChatLine) line = inf_chat_line_new_pending (text);

  g_list_store_append (self->lines, line);
  g_signal_emit_by_name (self, "changed");
}

/* Removes the unconfirmed message @text from the transcript. It is not there if another client
 * on this node sent it. */
static void
stop_waiting_for (InfConversation *self, const char *text)
{
  guint n_lines = g_list_model_get_n_items (G_LIST_MODEL (self->lines));
  g_autofree char *clean = inf_chat_format_clean (text);

  for (guint i = find_waiting (self); i < n_lines; i++)
    if (g_str_equal (inf_chat_line_get_info (peek_line (self, i))->text, clean))
      {
        g_list_store_remove (self->lines, i);
        return;
      }
}

static void
add_status (InfConversation *self, const char *text)
{
  add_line (self, inf_chat_line_new_status (text));
  g_signal_emit_by_name (self, "changed");
}

/* Reports that the message @text was refused, and emits "refused" so that the view can restore
 * it. */
void
inf_conversation_fail (InfConversation *self, const char *text, const char *reason)
{
  /* Translators: %s is the reason why a chat message could not be sent */
  g_autofree char *status = g_strdup_printf (_ ("Not sent: %s"), reason);

  stop_waiting_for (self, text);
  add_status (self, status);
  g_signal_emit_by_name (self, "refused", text);
}

static void
handle_presence (InfConversation *self, const char *id, const char *name, gboolean is_here)
{
  g_autoptr (InfChatPerson) person = inf_chat_person_new (id, name);
  guint i;

  if (find_person (self->people, id, &i))
    g_list_store_remove (self->people, i);
  if (is_here)
    g_list_store_append (self->people, person);
  g_signal_emit_by_name (self, "changed");
}

static void
handle_message (InfConversation *self, const InfChatEventView *event)
{
  g_autoptr (InfChatLine) line = inf_chat_line_new (event);
  const InfChatLineInfo *info = inf_chat_line_get_info (line);

  if (info->is_own && !event->is_history)
    stop_waiting_for (self, info->text);
  if (g_strcmp0 (self->typing, info->author) == 0)
    g_clear_pointer (&self->typing, g_free);
  add_line (self, g_object_ref (line));
  if (!info->is_own && !event->is_history && !self->is_read)
    {
      self->n_unread++;
      g_signal_emit_by_name (self, "unread-message", line);
    }
  g_signal_emit_by_name (self, "changed");
}

static gboolean
on_typing_over (gpointer user_data)
{
  InfConversation *self = user_data;

  self->typing_id = 0;
  g_clear_pointer (&self->typing, g_free);
  g_signal_emit_by_name (self, "changed");
  return G_SOURCE_REMOVE;
}

static void
show_typing (InfConversation *self, const char *name)
{
  g_clear_handle_id (&self->typing_id, g_source_remove);
  g_free (self->typing);
  self->typing = inf_chat_format_clean (name);
  self->typing_id = g_timeout_add (TYPING_SHOWN_MS, on_typing_over, self);
  g_signal_emit_by_name (self, "changed");
}

/* Applies a Chat1 event from this room's session. */
void
inf_conversation_handle_event (InfConversation *self, GVariant *value)
{
  g_autoptr (InfChatEventView) event = inf_reply_decode (&inf_chat_event_view_type, value);

  if (!event)
    return;
  g_autofree char *label = inf_chat_label_new (event->display_name, event->name);

  if (event->kind == INF_CHAT_EVENT_MESSAGE || event->kind == INF_CHAT_EVENT_DIRECT_MESSAGE)
    handle_message (self, event);
  else if (event->kind == INF_CHAT_EVENT_ENTERED)
    {
      self->is_serving = event->is_serving;
      inf_set_string (&self->server, inf_chat_format_clean (event->server));
      set_state (self, INF_CONVERSATION_IN, NULL);
    }
  else if (event->kind == INF_CHAT_EVENT_PRESENT || event->kind == INF_CHAT_EVENT_LEFT)
    {
      if (!event->is_own)
        handle_presence (self, event->id, label, event->kind == INF_CHAT_EVENT_PRESENT);
    }
  else if (event->kind == INF_CHAT_EVENT_TYPING)
    {
      if (!event->is_own)
        show_typing (self, label);
    }
  else if (event->kind == INF_CHAT_EVENT_NOTICE)
    add_status (self, event->text);
  else if (event->kind == INF_CHAT_EVENT_REFUSED)
    inf_conversation_fail (self, event->text, event->reason);
  else if (event->kind == INF_CHAT_EVENT_LOST)
    set_state (self, INF_CONVERSATION_LOST, event->text);
  else if (event->kind == INF_CHAT_EVENT_CLOSED)
    inf_conversation_end (self, event->text);
}
