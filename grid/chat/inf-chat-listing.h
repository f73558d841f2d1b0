#pragma once

#include "discovery/link/inf-endpoint.h"
#include "discovery/table/inf-dht.h"
#include "grid/chat/inf-chat-descriptor.h"
#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

#include <gio/gio.h>

#define INF_METHOD_CHAT_ROOMS                                                                      \
  "chat.rooms" /* request: the caller's rooms, or empty; reply: the peer's rooms */
/* The number of rooms that one node can serve. */
#define INF_CHAT_MAX_ROOMS 16

/**
 * InfChatListedMember:
 *
 * A member of a room, as reported by the room's server.
 */
typedef struct
{
  char *name;
  InfChatTransport transport;
  gint64 since_unix_us;
} InfChatListedMember;

/**
 * InfChatListing:
 * @people: (element-type InfChatListedMember): in the order in which they entered
 *
 * An open room, with its server and its members.
 */
typedef struct
{
  InfChatDescriptor *descriptor;
  GPtrArray *people;
  InfEndpoint *server;
  char *server_name;
} InfChatListing;

InfChatListing *inf_chat_listing_new (InfChatDescriptor *descriptor);
void inf_chat_listing_free (InfChatListing *listing);
gboolean inf_chat_listing_is_better (const InfChatListing *listing, const InfChatListing *other);
InfChatListing *inf_chat_listings_choose (GPtrArray *listings, const char *name);

GBytes *inf_chat_listings_encode (GPtrArray *listings);
GPtrArray *inf_chat_listings_decode (GBytes *bytes, const InfGridId *grid, GError **error);

void inf_chat_announce (InfDht *table, const char *name);
void inf_chat_find_async (InfJobContext *context, InfDht *table, const InfGridId *grid,
                          const char *name, GAsyncReadyCallback callback, gpointer user_data);
GPtrArray *inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_complete);

InfChatListedMember *inf_chat_listed_member_new (const char *name, InfChatTransport transport,
                                                 gint64 since_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatListing, inf_chat_listing_free)
