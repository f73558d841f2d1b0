#pragma once

#include "discovery/identity/inf-keypair.h"
#include "grid/chat/inf-chat-charter.h"
#include "grid/chat/inf-chat-frame.h"

#include <glib.h>

/**
 * InfChatAnswer:
 * @room: the room that is entered
 * @nonce: what it has asked with
 * @server: whose room process it is, so that no other can use the answer to enter elsewhere
 * @visit: a number that stays the same when a guest comes back, by whatever way
 * @after: the last entry that the guest has; 0 for none
 *
 * What a guest signs to show who it is.
 */
typedef struct
{
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
  guint8 nonce[INF_CHAT_NONCE_SIZE_BYTES];
  InfPeerId server;
  guint64 visit;
  guint64 after;
} InfChatAnswer;

GBytes *inf_chat_answer_sign (const InfChatAnswer *answer, const InfKeypair *guest);
gboolean inf_chat_answer_verify (InfChatAnswer *ret_answer, GBytes *bytes,
                                 const InfPublicKey *guest, GError **error);
