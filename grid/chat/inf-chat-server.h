#pragma once

#include "common/inf-error.h"
#include "grid/chat/inf-chat-listing.h"

/**
 * InfChatServer:
 *
 * Runs an #InfChatRoom that this node serves. It supplies the room's state machine with
 * connections and clocks.
 */
typedef struct _InfChatServer InfChatServer;

InfChatServer *inf_chat_server_new (const char *name, gint64 opened_unix_us,
                                    InfMembership *membership, InfDb *db);
void inf_chat_server_close (InfChatServer *server, InfError code, const char *reason);

const guint8 *inf_chat_server_get_room_id (InfChatServer *server);
const InfChatRoom *inf_chat_server_get_room (InfChatServer *server);
InfChatListing *inf_chat_server_describe (InfChatServer *server);
void inf_chat_server_admit (InfChatServer *server, int fd, const InfPeerId *peer,
                            InfChatTransport transport);
