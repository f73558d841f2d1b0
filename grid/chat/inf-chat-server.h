#pragma once

#include "common/inf-error.h"
#include "grid/chat/inf-chat-listing.h"
#include "grid/chat/inf-chat-sync.h"

/**
 * InfChatServer:
 *
 * Runs an #InfChatRoom that this node serves. It supplies the room's state machine with
 * connections, clocks and storage.
 */
typedef struct _InfChatServer InfChatServer;

InfChatServer *inf_chat_server_new (InfChatDescriptor *descriptor, InfMembership *membership,
                                    InfChatSync *sync, GPtrArray *history);
void inf_chat_server_close (InfChatServer *server, InfError code, const char *reason);

InfChatDescriptor *inf_chat_server_get_descriptor (InfChatServer *server);
const InfChatRoom *inf_chat_server_get_room (InfChatServer *server);
InfChatListing *inf_chat_server_describe (InfChatServer *server);
void inf_chat_server_admit (InfChatServer *server, int fd, const InfPeerId *peer,
                            InfChatTransport transport);
void inf_chat_server_merge (InfChatServer *server, GPtrArray *entries);
