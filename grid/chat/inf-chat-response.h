#pragma once

#include "discovery/identity/inf-keypair.h"
#include "grid/chat/inf-chat-descriptor.h"
#include "grid/chat/inf-chat-frame.h"

#include <glib.h>

/**
 * InfChatResponse:
 * @room: the room id
 * @nonce: the nonce from the challenge
 * @server: the node that sent the challenge; prevents replaying the response to another server
 * @session: identifies the session across reconnects and transports
 * @after: the number of the last entry that the guest has, or 0
 *
 * A guest's response to a room's challenge. The guest signs it to prove its identity.
 */
typedef struct
{
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
  guint8 nonce[INF_CHAT_NONCE_SIZE_BYTES];
  InfPeerId server;
  guint64 session;
  guint64 after;
} InfChatResponse;

GBytes *inf_chat_response_sign (const InfChatResponse *response, const InfKeypair *guest);
gboolean inf_chat_response_verify (InfChatResponse *ret_response, GBytes *bytes,
                                   const InfPublicKey *guest, GError **error);
