#pragma once

#include "widgets/chat/inf-conversation-list.h"

#include <adwaita.h>

#define INF_TYPE_CONVERSATION_VIEW (inf_conversation_view_get_type ())

G_DECLARE_FINAL_TYPE (InfConversationView, inf_conversation_view, INF, CONVERSATION_VIEW, AdwBin)

InfConversation *inf_conversation_view_get_conversation (InfConversationView *self);

void inf_conversation_view_set_conversation (InfConversationView *self, InfConversationList *list,
                                             InfConversation *conversation);
void inf_conversation_view_focus_entry (InfConversationView *self);
