#pragma once

#include "widgets/app/inf-application.h"
#include "widgets/chat/inf-conversation-list.h"

void inf_chat_notifications_start (InfApplication *application, InfConversationList *list);
