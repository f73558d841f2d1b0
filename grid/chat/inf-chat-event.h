#pragma once

#include "grid/chat/inf-chat-people.h"
#include "grid/chat/inf-chat-room.h"

/* What happens in a room, as the node tells its own people: each function returns a floating a{sv},
 * an event of Chat1 in the D-Bus contract. @own is this node. */

GVariant *inf_chat_event_new_entered (const InfChatCharter *charter, const char *server_name,
                                      InfChatWay way, gboolean is_muted, const InfPeerId *own);
GVariant *inf_chat_event_new_way (InfChatWay way);
GVariant *inf_chat_event_new_lost (void);
GVariant *inf_chat_event_new_closed (const char *why);

GVariant *inf_chat_event_new_here (const InfChatMember *member, const InfPeerId *own);
GVariant *inf_chat_event_new_gone (const InfChatMember *member, const InfPeerId *own);
GVariant *inf_chat_event_new_typing (const InfChatMember *member, const InfPeerId *own);

GVariant *inf_chat_event_new_entry (const InfChatEntry *entry, const char *subject_name,
                                    gboolean is_history, const InfPeerId *own);
GVariant *inf_chat_event_new_found (const InfChatEntry *entry, const InfPeerId *own);
GVariant *inf_chat_event_new_reached (guint64 number);
GVariant *inf_chat_event_new_refused (const InfChatMessage *message, const char *why);

GVariant *inf_chat_event_new_told_by (const InfChatMessage *message, const char *name,
                                      const InfPeerId *own);
GVariant *inf_chat_event_new_told_to (const InfChatMessage *message, const char *name,
                                      InfChatWay way);
