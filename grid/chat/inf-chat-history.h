#pragma once

#include "common/inf-db.h"
#include "grid/chat/inf-chat-message.h"

/* The queries that add to the entries table of chat.db and copy it between nodes. They block, so
 * they run in the thread of an #InfChatStore. All fail as inf_db_fail() does. */

#define INF_CHAT_BATCH_ENTRIES 256
/* A batch ends with the entry that reaches this size. */
#define INF_CHAT_BATCH_BYTES (256 * 1024)

/**
 * InfChatChange:
 * @sequence: the order in which one node stored its entries
 * @number: the message's number, which identifies it together with @author
 * @frame: (nullable): the entry itself
 */
typedef struct
{
  guint64 sequence;
  InfPeerId author;
  guint64 number;
  GBytes *frame;
} InfChatChange;

extern const InfRecordType inf_chat_change_type;

gboolean inf_chat_history_add (InfDb *db, const InfChatEntry *entry, gboolean is_delivered,
                               GError **error);
gboolean inf_chat_history_is_removed (InfDb *db, const InfChatDescriptor *room,
                                      const InfPeerId *peer);

gboolean inf_chat_history_list_changes (InfDb *db, const InfChatDescriptor *room,
                                        const InfPeerId *reader, guint64 after, GPtrArray *changes,
                                        GError **error);
gboolean inf_chat_history_drop_known (InfDb *db, const InfChatDescriptor *room, GPtrArray *changes,
                                      gboolean *ret_has_confirmed, GError **error);
gboolean inf_chat_history_read_frames (InfDb *db, const InfChatDescriptor *room,
                                       const InfPeerId *reader, GPtrArray *changes, GError **error);
gboolean inf_chat_history_merge (InfDb *db, const InfChatDescriptor *room, const InfGrid *grid,
                                 const InfPeerId *sender, GPtrArray *changes, GPtrArray *merged,
                                 guint *ret_n_rejected, GError **error);
gboolean inf_chat_history_confirm (InfDb *db, const InfChatDescriptor *room, const InfPeerId *own,
                                   guint64 sequence, GArray *delivered, GError **error);
