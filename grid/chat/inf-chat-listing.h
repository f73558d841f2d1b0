#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "discovery/dht/inf-dht.h"
#include "grid/chat/inf-chat-descriptor.h"
#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

#include <gio/gio.h>

/* The number of rooms that one node can serve. */
#define INF_CHAT_MAX_ROOMS 16

/**
 * InfChatListing:
 * @people: (element-type InfChatAttendee): in the order in which they entered
 *
 * An open room, with its server and its members. Only @descriptor_bytes and @people are sent.
 */
typedef struct
{
  GBytes *descriptor_bytes;
  GPtrArray *people;
  InfChatDescriptor *descriptor;
  InfEndpoint *server;
  char *server_name;
} InfChatListing;

typedef struct
{
  GPtrArray *listings;
} InfChatRoomList;

/* Exchanges an #InfChatRoomList. A caller that only wants the peer's rooms sends an empty one. */
extern const InfRpcMethod inf_chat_rooms_method;

InfChatListing *inf_chat_listing_new (InfChatDescriptor *descriptor);
gboolean inf_chat_listing_is_better (const InfChatListing *listing, const InfChatListing *other);
InfChatListing *inf_chat_listings_choose (GPtrArray *listings, const char *name);

gboolean inf_chat_listings_verify (GPtrArray *listings, const InfGridId *grid, GError **error);

void inf_chat_announce (InfDht *table, const char *name);
void inf_chat_find_async (InfJobContext *context, InfDht *table, const InfGridId *grid,
                          const char *name, GAsyncReadyCallback callback, gpointer user_data);
GPtrArray *inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_complete);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatListing, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRoomList, inf_record_unref)
