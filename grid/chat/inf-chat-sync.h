#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/chat/inf-chat-store.h"
#include "grid/inf-job-context.h"

#define INF_TYPE_CHAT_SYNC (inf_chat_sync_get_type ())
G_DECLARE_FINAL_TYPE (InfChatSync, inf_chat_sync, INF, CHAT_SYNC, GObject)

/**
 * InfChatSync:
 *
 * Merges the histories of a room. Every node that has entered the room is a replica, and pulls the
 * entries that it lacks from the other replicas.
 *
 * The first argument of both signals is the room's #InfChatDescriptor:
 * - `merged` (GPtrArray *entries): verified entries from another node were stored
 * - `delivered` (GArray *numbers): another node has these messages of this node; numbers may repeat
 *   those of earlier signals
 */

/* Lists a batch of changes, and then returns the entries of some of them. */
extern const InfRpcMethod inf_chat_changes_method, inf_chat_entries_method;

InfChatSync *inf_chat_sync_new (InfJobContext *context, InfGrid *grid, InfChatStore *store);
void inf_chat_sync_stop (InfChatSync *self);

void inf_chat_sync_pull (InfChatSync *self, InfChatDescriptor *room, const InfPeerId *peer);
void inf_chat_sync_publish (InfChatSync *self, InfChatEntry *entry);
void inf_chat_sync_notify (InfChatSync *self, const guint8 *room_id);
void inf_chat_sync_notify_peer (InfChatSync *self, InfChatDescriptor *room, const InfPeerId *peer);
void inf_chat_sync_report_delivered (InfChatSync *self, InfChatDescriptor *room);
