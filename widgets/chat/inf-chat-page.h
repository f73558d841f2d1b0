#pragma once

#include "widgets/chat/inf-conversation-list.h"

#include <adwaita.h>

#define INF_TYPE_CHAT_PAGE (inf_chat_page_get_type ())

G_DECLARE_FINAL_TYPE (InfChatPage, inf_chat_page, INF, CHAT_PAGE, AdwBin)

void inf_chat_page_set_list (InfChatPage *self, InfConversationList *list);
void inf_chat_page_show_room (InfChatPage *self, const char *room);
