#pragma once

#include "widgets/chat/inf-chat-line.h"

#include <gio/gio.h>

/**
 * InfConversationState:
 * @INF_CONVERSATION_AWAY: the room is known, and not entered
 * @INF_CONVERSATION_ENTERING: on the way in
 * @INF_CONVERSATION_IN: in the room
 * @INF_CONVERSATION_LOST: the room's server is gone and another is looked for; what is said waits
 * @INF_CONVERSATION_OVER: the room let nobody in, or ended; the problem says why
 */
typedef enum
{
  INF_CONVERSATION_AWAY,
  INF_CONVERSATION_ENTERING,
  INF_CONVERSATION_IN,
  INF_CONVERSATION_LOST,
  INF_CONVERSATION_OVER,
} InfConversationState;

#define INF_TYPE_CONVERSATION (inf_conversation_get_type ())

G_DECLARE_FINAL_TYPE (InfConversation, inf_conversation, INF, CONVERSATION, GObject)

InfConversation *inf_conversation_new (const char *room);

const char *inf_conversation_get_room (InfConversation *self);
InfConversationState inf_conversation_get_state (InfConversation *self);
gboolean inf_conversation_is_visited (InfConversation *self);
const char *inf_conversation_get_problem (InfConversation *self);
const char *inf_conversation_get_server (InfConversation *self);
const char *inf_conversation_get_typing (InfConversation *self);
GListModel *inf_conversation_get_lines (InfConversation *self);
GListModel *inf_conversation_get_people (InfConversation *self);
guint inf_conversation_count_people (InfConversation *self);
guint inf_conversation_get_n_unread (InfConversation *self);
gboolean inf_conversation_is_founder (InfConversation *self);
gboolean inf_conversation_is_muted (InfConversation *self, const char *id);

void inf_conversation_set_known (InfConversation *self, const char *server, guint n_people);
void inf_conversation_set_read (InfConversation *self, gboolean is_read);
void inf_conversation_begin (InfConversation *self);
void inf_conversation_take (InfConversation *self, GVariant *event);
void inf_conversation_wait_for (InfConversation *self, const char *text);
void inf_conversation_fail (InfConversation *self, const char *text, const char *why);
void inf_conversation_end (InfConversation *self, const char *why);
