#pragma once

#include "views/inf-chat-view.h"
#include "grid/chat/inf-chat-roster.h"
#include "grid/chat/inf-chat-room.h"

/* Constructors for the events of the Chat1 D-Bus interface. Each completes @event and returns it as
 * a floating a{sv}. @own is this node's id. */

GVariant *inf_chat_event_new (InfChatEventView event);
GVariant *inf_chat_event_new_member (const InfChatMember *member, InfChatEventKind kind,
                                     const InfPeerId *own);
GVariant *inf_chat_event_new_message (const InfChatMessage *message, InfChatEventView event,
                                      const InfPeerId *own);
GVariant *inf_chat_event_new_entry (const InfChatEntry *entry, InfChatEventView event,
                                    const InfMembership *membership);
