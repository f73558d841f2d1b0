#pragma once

#include "widgets/chat/inf-conversation-list.h"

#include <adwaita.h>

#define INF_TYPE_CHAT_VIEW (inf_chat_view_get_type ())

G_DECLARE_FINAL_TYPE (InfChatView, inf_chat_view, INF, CHAT_VIEW, AdwBin)

InfConversation *inf_chat_view_get_conversation (InfChatView *self);

void inf_chat_view_set_conversation (InfChatView *self, InfConversationList *list,
                                     InfConversation *conversation);
void inf_chat_view_focus_entry (InfChatView *self);
