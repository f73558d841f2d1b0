#pragma once

#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

/**
 * InfChatDirect:
 *
 * Direct messages: what this node and another say to each other once a room has introduced them.
 */
typedef struct _InfChatDirect InfChatDirect;

/**
 * InfChatToldFunc:
 * @message: (nullable): what somebody told this node alone, verified; %NULL once, when the node
 *   leaves its grid
 *
 * Returns: whether @message was for this one
 */
typedef gboolean (*InfChatToldFunc) (const InfChatMessage *message, gpointer user_data);

InfChatDirect *inf_chat_direct_new (InfJobContext *context);
void inf_chat_direct_free (InfChatDirect *direct);

void inf_chat_direct_add_listener (InfChatDirect *direct, InfChatToldFunc func, gpointer user_data);
void inf_chat_direct_remove_listener (InfChatDirect *direct, gpointer user_data);

gboolean inf_chat_direct_admit (InfChatDirect *direct, const guint8 *room, const InfPeerId *peer,
                                int fd);

void inf_chat_direct_send_async (InfChatDirect *direct, const InfChatMessage *message,
                                 GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_chat_direct_send_finish (GAsyncResult *result, InfChatWay *ret_way, GError **error);
