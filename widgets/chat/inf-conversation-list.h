#pragma once

#include "libinfinity/client/inf-service.h"
#include "widgets/chat/inf-conversation.h"

#define INF_TYPE_CONVERSATION_LIST (inf_conversation_list_get_type ())

G_DECLARE_FINAL_TYPE (InfConversationList, inf_conversation_list, INF, CONVERSATION_LIST, GObject)

InfConversationList *inf_conversation_list_new (InfService *service);

gboolean inf_conversation_list_is_loaded (InfConversationList *self);
const char *inf_conversation_list_get_problem (InfConversationList *self);
guint inf_conversation_list_count_unread (InfConversationList *self);
InfConversation *inf_conversation_list_find (InfConversationList *self, const char *room);

void inf_conversation_list_set_watched (InfConversationList *self, gboolean is_watched);
InfConversation *inf_conversation_list_open (InfConversationList *self, const char *room);
void inf_conversation_list_close (InfConversationList *self, InfConversation *conversation);
void inf_conversation_list_enter (InfConversationList *self, InfConversation *conversation);
void inf_conversation_list_leave (InfConversationList *self, InfConversation *conversation);
void inf_conversation_list_send (InfConversationList *self, InfConversation *conversation,
                                 const char *target, const char *text);
void inf_conversation_list_notify_typing (InfConversationList *self, InfConversation *conversation);

void inf_conversation_list_get_display_name_async (InfConversationList *self,
                                                   GAsyncReadyCallback callback,
                                                   gpointer user_data);
char *inf_conversation_list_get_display_name_finish (GAsyncResult *result);
void inf_conversation_list_set_display_name (InfConversationList *self, const char *name);
