#pragma once

#include "widgets/chat/inf-chat-line.h"

#include <gio/gio.h>

/**
 * InfConversationState:
 * @INF_CONVERSATION_AWAY: the room is listed, but this app has not entered it
 * @INF_CONVERSATION_ENTERING: connecting to the room
 * @INF_CONVERSATION_IN: in the room
 * @INF_CONVERSATION_LOST: reconnecting after losing the server; outgoing messages are queued
 * @INF_CONVERSATION_ENDED: entering failed or the session ended; see inf_conversation_get_problem()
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

InfConversation *inf_conversation_new (const char *room);

const char *inf_conversation_get_room (InfConversation *self);
InfConversationState inf_conversation_get_state (InfConversation *self);
gboolean inf_conversation_is_active (InfConversation *self);
const char *inf_conversation_get_problem (InfConversation *self);
const char *inf_conversation_get_server (InfConversation *self);
const char *inf_conversation_get_typing (InfConversation *self);
GListModel *inf_conversation_get_lines (InfConversation *self);
GListModel *inf_conversation_get_people (InfConversation *self);
guint inf_conversation_count_people (InfConversation *self);
guint inf_conversation_get_n_unread (InfConversation *self);
gboolean inf_conversation_is_serving (InfConversation *self);

void inf_conversation_set_known (InfConversation *self, const char *server, guint n_people);
void inf_conversation_set_read (InfConversation *self, gboolean is_read);
void inf_conversation_begin (InfConversation *self);
void inf_conversation_handle_event (InfConversation *self, GVariant *event);
void inf_conversation_add_pending (InfConversation *self, const char *text);
void inf_conversation_fail (InfConversation *self, const char *text, const char *reason);
void inf_conversation_end (InfConversation *self, const char *reason);
