#pragma once

#include "grid/chat/inf-chat-message.h"

/**
 * InfChatOrders:
 *
 * Whom a room's founder has muted or removed: of each member the latest order of either kind. They
 * are entries of the history, so they hold over restarts and on whatever node serves the room.
 */
typedef struct _InfChatOrders InfChatOrders;

InfChatOrders *inf_chat_orders_new (void);
void inf_chat_orders_free (InfChatOrders *orders);

gboolean inf_chat_orders_is_news (const InfChatOrders *orders, const InfChatMessage *message);
void inf_chat_orders_take (InfChatOrders *orders, InfChatEntry *entry);

GList *inf_chat_orders_list (const InfChatOrders *orders);
gboolean inf_chat_orders_is_muted (const InfChatOrders *orders, const InfPeerId *peer);
gboolean inf_chat_orders_is_removed (const InfChatOrders *orders, const InfPeerId *peer);
gboolean inf_chat_orders_is_in_good_standing (const InfChatOrders *orders, const InfPeerId *peer);
