#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_CHAT_ROOM_ID_SIZE_BYTES 32

/**
 * InfChatDescriptor:
 * @bytes: the signed encoding
 * @id: SHA-256 of the grid's id and @name
 * @name: satisfies inf_name_is_valid()
 * @moderator: the key of the node that created the room, which alone may mute and remove members
 * @created_unix_us: by the moderator's clock
 *
 * The signed identity of a room. Any node that has the descriptor may serve the room. Nodes that
 * create a room independently get different descriptors with the same id, so that their histories
 * can merge. Immutable and reference counted.
 */
typedef struct
{
  GBytes *bytes;
  guint8 id[INF_CHAT_ROOM_ID_SIZE_BYTES];
  InfGridId grid;
  const char *name;
  InfPublicKey moderator;
  InfPeerId moderator_id;
  gint64 created_unix_us;
} InfChatDescriptor;

InfChatDescriptor *inf_chat_descriptor_new (const InfKeypair *moderator, const InfGridId *grid,
                                            const char *name, gint64 now_unix_us, GError **error);
InfChatDescriptor *inf_chat_descriptor_from_bytes (GBytes *bytes, const InfGridId *grid,
                                                   GError **error);

int inf_chat_descriptor_compare (const InfChatDescriptor *descriptor,
                                 const InfChatDescriptor *other);

GBytes *inf_chat_descriptor_sign_closure (const InfChatDescriptor *descriptor,
                                          const InfKeypair *moderator, gint64 closed_unix_us);
gboolean inf_chat_descriptor_verify_closure (const InfChatDescriptor *descriptor, GBytes *closure,
                                             gint64 closed_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatDescriptor, inf_record_unref)
