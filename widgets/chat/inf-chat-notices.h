#pragma once

#include "widgets/app/inf-application.h"
#include "widgets/chat/inf-conversation-list.h"

#define INF_TYPE_CHAT_NOTICES (inf_chat_notices_get_type ())

G_DECLARE_FINAL_TYPE (InfChatNotices, inf_chat_notices, INF, CHAT_NOTICES, GObject)

InfChatNotices *inf_chat_notices_new (InfApplication *application, InfConversationList *list);
