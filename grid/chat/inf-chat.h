#pragma once

#include "common/inf-error.h"
#include "grid/chat/inf-chat-author.h"
#include "grid/chat/inf-chat-direct.h"
#include "grid/chat/inf-chat-listing.h"

#define INF_CHAT_DEFAULT_ROOM "lobby"

#define INF_SERVICE_CHAT "infinity-chat" /* carries a room's frames; the header is the room id */

/**
 * InfChat:
 *
 * The chat service of a node. It serves the rooms that are open on this node and handles chat
 * requests from peers. A node that enters a room is called a guest; #InfChatSession implements that
 * side.
 */
typedef struct _InfChat InfChat;

InfChat *inf_chat_new (InfJobContext *context, InfMembership *membership, GError **error);
InfChat *inf_chat_ref (InfChat *chat);
void inf_chat_unref (InfChat *chat);
void inf_chat_stop (InfChat *chat);

InfJobContext *inf_chat_get_context (InfChat *chat);
InfMembership *inf_chat_get_membership (InfChat *chat);
InfChatAuthor *inf_chat_get_author (InfChat *chat);
InfChatDirect *inf_chat_get_direct (InfChat *chat);
InfChatPairs *inf_chat_get_pairs (InfChat *chat);

void inf_chat_open_async (InfChat *chat, const char *name, GAsyncReadyCallback callback,
                          gpointer user_data);
gboolean inf_chat_close (InfChat *chat, const char *name, GError **error);
