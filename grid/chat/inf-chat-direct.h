#pragma once

#include "grid/chat/inf-chat-pair.h"
#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

/**
 * InfChatDirect:
 *
 * Sends and receives direct messages. Both nodes must be online, and the recipient must be in a
 * room. No third node sees a message, and none saves it.
 */
typedef struct _InfChatDirect InfChatDirect;

/**
 * InfChatDirectEvent:
 * @INF_CHAT_DIRECT_RECEIVED: a verified message has arrived
 * @INF_CHAT_DIRECT_UNCLAIMED: no listener accepted it; the listeners are called until one does
 * @INF_CHAT_DIRECT_DELIVERED: the recipient has the message; the detail is the transport
 * @INF_CHAT_DIRECT_REFUSED: it was rejected or not confirmed; the detail is the reason
 * @INF_CHAT_DIRECT_STOPPED: this node leaves its grid; the last call, without a message
 */
typedef enum
{
  INF_CHAT_DIRECT_RECEIVED,
  INF_CHAT_DIRECT_UNCLAIMED,
  INF_CHAT_DIRECT_DELIVERED,
  INF_CHAT_DIRECT_REFUSED,
  INF_CHAT_DIRECT_STOPPED,
} InfChatDirectEvent;

/* Returns whether this listener has shown @message to its client. */
typedef gboolean (*InfChatDirectFunc) (InfChatDirectEvent event, const InfChatMessage *message,
                                       const char *detail, gpointer user_data);

InfChatDirect *inf_chat_direct_new (InfJobContext *context, InfChatPairs *pairs);
void inf_chat_direct_free (InfChatDirect *direct);

void inf_chat_direct_add_listener (InfChatDirect *direct, InfChatDirectFunc func,
                                   gpointer user_data);
void inf_chat_direct_remove_listener (InfChatDirect *direct, gpointer user_data);

gboolean inf_chat_direct_admit (InfChatDirect *direct, const guint8 *room, const InfPeerId *peer,
                                int fd);

gboolean inf_chat_direct_send (InfChatDirect *direct, InfChatMessage *message, GError **error);
