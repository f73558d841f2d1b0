#pragma once

#include "widgets/app/inf-application.h"
#include "widgets/chat/inf-conversation-list.h"

#define INF_TYPE_CHAT_NOTIFICATIONS (inf_chat_notifications_get_type ())

G_DECLARE_FINAL_TYPE (InfChatNotifications, inf_chat_notifications, INF, CHAT_NOTIFICATIONS,
                      GObject)

InfChatNotifications *inf_chat_notifications_new (InfApplication *application,
                                                  InfConversationList *list);
