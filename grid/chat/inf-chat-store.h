#pragma once

#include "grid/chat/inf-chat-message.h"

#include <gio/gio.h>

#define INF_CHAT_STORE_MAX_FOUND 200

/**
 * InfChatStore:
 *
 * What this node was shown of rooms, as it was signed: the history of those that it serves, and
 * what it needs to go on with the others. A thread works with the database, and does one thing
 * after the other: what is read has all that was added before.
 */
typedef struct _InfChatStore InfChatStore;

InfChatStore *inf_chat_store_open (const char *path, InfGrid *grid, GError **error);
void inf_chat_store_close (InfChatStore *store);

InfChatCharter *inf_chat_store_find_room (InfChatStore *store, const char *name);
GPtrArray *inf_chat_store_list_served (InfChatStore *store);
void inf_chat_store_put_room (InfChatStore *store, InfChatCharter *charter, gboolean is_served);

void inf_chat_store_add (InfChatStore *store, InfChatEntry *entry);
void inf_chat_store_load_async (InfChatStore *store, InfChatCharter *charter, guint n_latest,
                                GAsyncReadyCallback callback, gpointer user_data);
void inf_chat_store_search_async (InfChatStore *store, InfChatCharter *charter, const char *text,
                                  gint64 before_unix_us, guint limit, GAsyncReadyCallback callback,
                                  gpointer user_data);
GPtrArray *inf_chat_store_read_finish (GAsyncResult *result, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatStore, inf_chat_store_close)
