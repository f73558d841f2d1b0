#pragma once

#include "common/inf-db.h"
#include "grid/chat/inf-chat-message.h"

/* The queries of chat.db, which has the rooms that this node serves and their histories. @room is a
 * room id. All fail as inf_db_fail() does. */

extern const InfDbSchema inf_chat_store_schema;

typedef void (*InfChatStoreRoomFunc) (const char *name, gint64 opened_unix_us, gpointer user_data);

gboolean inf_chat_store_add_room (InfDb *db, const InfGridId *grid, const char *name,
                                  gint64 opened_unix_us, GError **error);
gboolean inf_chat_store_remove_room (InfDb *db, const InfGridId *grid, const char *name,
                                     GError **error);
gboolean inf_chat_store_foreach_room (InfDb *db, const InfGridId *grid, InfChatStoreRoomFunc func,
                                      gpointer user_data, GError **error);

GBytes *inf_chat_store_append (InfDb *db, InfChatMessage *message, InfCertificate *author,
                               gint64 time_unix_us, GError **error);
GBytes *inf_chat_store_find (InfDb *db, const InfChatMessage *message);
GPtrArray *inf_chat_store_read (InfDb *db, const guint8 *room, guint64 after, guint max_entries,
                                gsize max_bytes, guint64 *ret_last, GError **error);
