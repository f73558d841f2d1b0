#pragma once

#include "widgets/chat/inf-chat-line.h"

#include <gio/gio.h>

/**
 * InfConversationState:
 * @INF_CONVERSATION_AWAY: the room is listed, but this app has not entered it
 * @INF_CONVERSATION_ENTERING: connecting to the room
 * @INF_CONVERSATION_IN: in the room
 * @INF_CONVERSATION_LOST: reconnecting after losing the server; outgoing messages are queued
 * @INF_CONVERSATION_ENDED: entering failed or the session ended; see InfConversation.problem
 */
typedef enum
{
  INF_CONVERSATION_AWAY,
  INF_CONVERSATION_ENTERING,
  INF_CONVERSATION_IN,
  INF_CONVERSATION_LOST,
  INF_CONVERSATION_ENDED,
} InfConversationState;

#define INF_TYPE_CONVERSATION (inf_conversation_get_type ())

G_DECLARE_FINAL_TYPE (InfConversation, inf_conversation, INF, CONVERSATION, GObject)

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

InfConversation *inf_conversation_new (const char *room);

gboolean inf_conversation_is_active (InfConversation *self);
guint inf_conversation_count_people (InfConversation *self);

void inf_conversation_set_known (InfConversation *self, const char *server, guint n_people);
void inf_conversation_set_read (InfConversation *self, gboolean is_read);
void inf_conversation_begin (InfConversation *self);
void inf_conversation_handle_event (InfConversation *self, GVariant *event);
void inf_conversation_add_pending (InfConversation *self, const char *text);
void inf_conversation_fail (InfConversation *self, const char *text, const char *reason);
void inf_conversation_end (InfConversation *self, const char *reason);
