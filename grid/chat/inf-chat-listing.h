#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "discovery/dht/inf-dht.h"
#include "grid/chat/inf-chat-descriptor.h"
#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

#include <gio/gio.h>

/* The number of rooms that one node can serve. */
#define INF_CHAT_MAX_ROOMS 16
/* The number of rooms that one node lists, including those that it does not serve. */
#define INF_CHAT_MAX_LISTINGS 64

/**
 * InfChatRoomState:
 * @INF_CHAT_ROOM_SERVED: the node serves the room
 * @INF_CHAT_ROOM_STORED: the node has the history of an open room, which any node may serve
 * @INF_CHAT_ROOM_CLOSED: the room's creator has closed it
 */
typedef enum
{
  INF_CHAT_ROOM_SERVED,
  INF_CHAT_ROOM_STORED,
  INF_CHAT_ROOM_CLOSED,
} InfChatRoomState;

/**
 * InfChatListing:
 * @people: (element-type InfChatAttendee): in the order in which they entered
 * @changed_unix_us: see #InfChatKnownRoom
 * @closure: (nullable): see #InfChatKnownRoom
 * @server: the node that sent the listing
 *
 * A room as one node knows it. The last three fields are not sent.
 */
typedef struct
{
  GBytes *descriptor_bytes;
  GPtrArray *people;
  InfChatRoomState state;
  gint64 changed_unix_us;
  GBytes *closure;
  InfChatDescriptor *descriptor;
  InfPeerId server;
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

void inf_chat_announce (InfDht *dht, const char *name);
void inf_chat_find_async (InfJobContext *context, InfDht *dht, const InfGridId *grid,
                          const char *name, GAsyncReadyCallback callback, gpointer user_data);
GPtrArray *inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_complete);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatListing, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRoomList, inf_record_unref)
