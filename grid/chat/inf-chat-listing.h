#pragma once

#include "discovery/rpc/inf-rpc.h"
#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

#include <gio/gio.h>

/* The number of rooms that one node can serve. */
#define INF_CHAT_MAX_ROOMS 16

/**
 * InfChatListing:
 * @opened_unix_us: by the server's clock
 * @people: (element-type InfChatAttendee): in the order in which they entered
 * @server: the node that sent the listing
 *
 * A room as its server describes it. The last two fields are not sent.
 */
typedef struct
{
  const char *name;
  gint64 opened_unix_us;
  GPtrArray *people;
  InfPeerId server;
  char *server_name;
} InfChatListing;

typedef struct
{
  GPtrArray *listings;
} InfChatRoomList;

/* Returns the #InfChatRoomList of the rooms that the peer serves. */
extern const InfRpcMethod inf_chat_rooms_method;

InfChatListing *inf_chat_listing_new (const char *name, gint64 opened_unix_us);
InfChatListing *inf_chat_listings_find (GPtrArray *listings, const char *name);

void inf_chat_find_async (InfJobContext *context, GAsyncReadyCallback callback, gpointer user_data);
GPtrArray *inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_complete);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatRoomList, inf_record_unref)
