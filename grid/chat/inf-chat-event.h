#pragma once

#include "grid/chat/inf-chat-message.h"
#include "libinfinity/views/inf-chat-view.h"

/* Constructors for the events of the Chat1 D-Bus interface. Each completes @event and returns it as
 * a floating a{sv}. @own is this node's id. */

GVariant *inf_chat_event_new (InfChatEventView event);
GVariant *inf_chat_event_new_member (const InfPeerId *person, InfChatEventView event,
                                     const InfPeerId *own);
GVariant *inf_chat_event_new_message (const InfChatMessage *message, InfChatEventView event,
                                      const InfPeerId *own);
