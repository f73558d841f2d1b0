#pragma once

#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

/**
 * InfChatDirect:
 *
 * Sends and receives direct messages. They go from node to node, between members of the same room.
 */
typedef struct _InfChatDirect InfChatDirect;

/**
 * InfChatDirectFunc:
 * @message: (nullable): a verified direct message, or %NULL in a last call when this node leaves
 *   its grid
 *
 * Returns: whether this listener accepted @message
 */
typedef gboolean (*InfChatDirectFunc) (const InfChatMessage *message, gpointer user_data);

InfChatDirect *inf_chat_direct_new (InfJobContext *context);
void inf_chat_direct_free (InfChatDirect *direct);

void inf_chat_direct_add_listener (InfChatDirect *direct, InfChatDirectFunc func,
                                   gpointer user_data);
void inf_chat_direct_remove_listener (InfChatDirect *direct, gpointer user_data);

gboolean inf_chat_direct_admit (InfChatDirect *direct, const guint8 *room, const InfPeerId *peer,
                                int fd);

void inf_chat_direct_send_async (InfChatDirect *direct, const InfChatMessage *message,
                                 GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_chat_direct_send_finish (GAsyncResult *result, InfChatTransport *ret_transport,
                                      GError **error);
