#pragma once

#include "common/inf-error.h"
#include "grid/chat/inf-chat-place.h"
#include "grid/chat/inf-chat-store.h"

/**
 * InfChatServer:
 *
 * A room that this node serves: an #InfChatRoom with its connections, its clock and its history.
 */
typedef struct _InfChatServer InfChatServer;

InfChatServer *inf_chat_server_new (InfChatCharter *charter, InfMembership *membership,
                                    InfChatStore *store, GPtrArray *history);
void inf_chat_server_close (InfChatServer *server, InfError code, const char *why);

InfChatCharter *inf_chat_server_get_charter (InfChatServer *server);
const InfChatRoom *inf_chat_server_get_room (InfChatServer *server);
InfChatPlace *inf_chat_server_describe (InfChatServer *server);
void inf_chat_server_admit (InfChatServer *server, int fd, const InfPeerId *peer, InfChatWay way);
gboolean inf_chat_server_take_order (InfChatServer *server, const InfChatEntry *order);
