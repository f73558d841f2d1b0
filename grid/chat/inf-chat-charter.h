#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_CHAT_ROOM_ID_SIZE_BYTES 32
#define INF_CHAT_CHARTER_MAX_BYTES 512

/**
 * InfChatCharter:
 * @bytes: as the founder signed it
 * @id: SHA-256 of @bytes: the room's name for programs
 * @name: what people call the room, as inf_name_is_valid() has it
 * @founder: who may mute and remove
 * @founder_id: the same one's peer id
 * @founded_unix_us: when, by the founder's clock
 *
 * What makes a room: whoever has its charter may serve it, and no one can change who moderates.
 * Reference counted, never changes.
 */
typedef struct
{
  GBytes *bytes;
  guint8 id[INF_CHAT_ROOM_ID_SIZE_BYTES];
  char *name;
  InfPublicKey founder;
  InfPeerId founder_id;
  gint64 founded_unix_us;

  /*< private >*/
  gatomicrefcount ref_count;
} InfChatCharter;

InfChatCharter *inf_chat_charter_new (const InfKeypair *founder, const InfGridId *grid,
                                      const char *name, gint64 now_unix_us, GError **error);
InfChatCharter *inf_chat_charter_from_bytes (GBytes *bytes, const InfGridId *grid, GError **error);
InfChatCharter *inf_chat_charter_ref (InfChatCharter *charter);
void inf_chat_charter_unref (InfChatCharter *charter);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatCharter, inf_chat_charter_unref)
