#pragma once

#include "grid/chat/inf-chat-history.h"
#include "grid/chat/inf-chat-moderation.h"

#include <gio/gio.h>

#define INF_CHAT_STORE_MAX_FOUND 200

/**
 * InfChatStore:
 *
 * The chat database, chat.db. It holds the signed entries of every room that this node has served
 * or entered, so that the node can search them and take over a room. One worker thread runs all
 * operations in order, so a read sees every earlier write.
 */
typedef struct _InfChatStore InfChatStore;

/**
 * InfChatKnownRoom:
 * @is_served: whether this node reopens the room after a restart
 * @closure: (nullable): from inf_chat_descriptor_sign_closure(); %NULL while the room is open
 * @changed_unix_us: when the room was last closed or opened by a user; the latest change wins
 * @moderation: the stored mutes and removals; inf_chat_store_put_room() ignores this field
 */
typedef struct
{
  InfChatDescriptor *descriptor;
  gboolean is_served;
  GBytes *closure;
  gint64 changed_unix_us;
  InfChatModeration *moderation;
} InfChatKnownRoom;

/* Runs in the store's thread. */
typedef gboolean (*InfChatStoreFunc) (InfDb *db, gpointer data, GError **error);

InfChatStore *inf_chat_store_open (const char *path, InfGrid *grid, GError **error);
void inf_chat_store_close (InfChatStore *store);

InfChatDescriptor *inf_chat_store_find_room (InfChatStore *store, const char *name);
const InfChatKnownRoom *inf_chat_store_get_room (InfChatStore *store, const guint8 *id);
const GPtrArray *inf_chat_store_get_rooms (InfChatStore *store);
InfChatKnownRoom inf_chat_store_copy_room (InfChatStore *store, InfChatDescriptor *descriptor);
gboolean inf_chat_store_is_current (InfChatStore *store, const InfChatDescriptor *descriptor);
gboolean inf_chat_store_accepts (InfChatStore *store, const InfChatDescriptor *descriptor,
                                 const InfPeerId *sender);
gboolean inf_chat_store_is_removed (InfChatStore *store, const guint8 *room_id,
                                    const InfPeerId *peer);
void inf_chat_store_put_room (InfChatStore *store, const InfChatKnownRoom *room);

void inf_chat_store_add (InfChatStore *store, InfChatEntry *entry, gboolean is_delivered);
void inf_chat_store_track_moderation (InfChatStore *store, InfChatEntry *entry);
void inf_chat_store_run_async (InfChatStore *store, InfChatStoreFunc func,
                               GAsyncReadyCallback callback, gpointer data);
gboolean inf_chat_store_run_finish (GAsyncResult *result, GError **error);
void inf_chat_store_load_async (InfChatStore *store, InfChatDescriptor *descriptor, guint n_latest,
                                GAsyncReadyCallback callback, gpointer user_data);
void inf_chat_store_search_async (InfChatStore *store, InfChatDescriptor *descriptor,
                                  const char *text, gint64 before_unix_us, guint limit,
                                  GAsyncReadyCallback callback, gpointer user_data);
GPtrArray *inf_chat_store_read_finish (GAsyncResult *result, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatStore, inf_chat_store_close)
