#pragma once

#include "grid/chat/inf-chat-roster.h"
#include "grid/chat/inf-chat-room.h"

/* Constructors for the events of the Chat1 D-Bus interface. Each returns a floating a{sv}. @own
 * is this node's id. */

GVariant *inf_chat_event_new_entered (const InfChatDescriptor *descriptor, const char *server_name,
                                      InfChatTransport transport, gboolean is_muted,
                                      const InfPeerId *own);
GVariant *inf_chat_event_new_transport (InfChatTransport transport);
GVariant *inf_chat_event_new_lost (void);
GVariant *inf_chat_event_new_closed (const char *reason);

GVariant *inf_chat_event_new_present (const InfChatMember *member, const InfPeerId *own);
GVariant *inf_chat_event_new_left (const InfChatMember *member, const InfPeerId *own);
GVariant *inf_chat_event_new_typing (const InfChatMember *member, const InfPeerId *own);

GVariant *inf_chat_event_new_entry (const InfChatEntry *entry, const char *subject_name,
                                    gboolean is_history, const InfPeerId *own);
GVariant *inf_chat_event_new_found (const InfChatEntry *entry, const InfPeerId *own);
GVariant *inf_chat_event_new_delivered (guint64 number);
GVariant *inf_chat_event_new_refused (const InfChatMessage *message, const char *reason);

GVariant *inf_chat_event_new_direct_received (const InfChatMessage *message, const char *name,
                                              const InfPeerId *own);
GVariant *inf_chat_event_new_direct_sent (const InfChatMessage *message, const char *name,
                                          InfChatTransport transport);
