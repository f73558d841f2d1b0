#pragma once

#include "grid/chat/inf-chat-event.h"
#include "grid/chat/inf-chat.h"

/**
 * InfChatFeed:
 *
 * What one session has reported to its client: the messages, their delivery and the room's members.
 * Messages come from the local history, the room's server, other replicas and the mailbox. The feed
 * reports each once, and sorts those that arrive before inf_chat_feed_start().
 */
typedef struct _InfChatFeed InfChatFeed;

/* @event is an a{sv} of the Chat1 interface, and may be floating. */
typedef void (*InfChatFeedFunc) (gpointer user_data, GVariant *event);

InfChatFeed *inf_chat_feed_new (InfChat *chat, InfChatDescriptor *room, InfChatFeedFunc func,
                                gpointer user_data);
void inf_chat_feed_free (InfChatFeed *feed);
void inf_chat_feed_start (InfChatFeed *feed);

gboolean inf_chat_feed_has_message (const InfChatFeed *feed, const InfChatMessage *message);
void inf_chat_feed_add_entry (InfChatFeed *feed, const InfChatEntry *entry);
void inf_chat_feed_add_merged (InfChatFeed *feed, GPtrArray *entries);
void inf_chat_feed_add_mail (InfChatFeed *feed, const InfChatMail *mail);
void inf_chat_feed_mark_delivered (InfChatFeed *feed, guint64 number, const char *transport);

const InfChatRoster *inf_chat_feed_get_members (const InfChatFeed *feed);
void inf_chat_feed_add_member (InfChatFeed *feed, const InfChatMember *member);
void inf_chat_feed_remove_member (InfChatFeed *feed, const InfPeerId *id);
char *inf_chat_feed_find_node (const InfChatFeed *feed, const char *text, InfPeerId *ret_id,
                               GError **error);
