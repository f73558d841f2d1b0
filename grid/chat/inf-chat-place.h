#pragma once

#include "discovery/link/inf-endpoint.h"
#include "discovery/table/inf-dht.h"
#include "grid/chat/inf-chat-charter.h"
#include "grid/chat/inf-chat-room.h"
#include "grid/inf-job-context.h"

#include <gio/gio.h>

#define INF_METHOD_CHAT_ROOMS                                                                      \
  "chat.rooms" /* empty, or the rooms that one serves oneself → those that the peer serves */
/* Of one node */
#define INF_CHAT_MAX_ROOMS 16

/**
 * InfChatSeen:
 * @name: a member who is there
 * @way: how it came
 * @since_unix_us: since when
 */
typedef struct
{
  char *name;
  InfChatWay way;
  gint64 since_unix_us;
} InfChatSeen;

/**
 * InfChatPlace:
 * @charter: a room that is open
 * @people: (element-type InfChatSeen): who is there, in the order in which they came
 * @server: who serves it
 * @server_name: what that is called
 */
typedef struct
{
  InfChatCharter *charter;
  GPtrArray *people;
  InfEndpoint *server;
  char *server_name;
} InfChatPlace;

InfChatPlace *inf_chat_place_new (InfChatCharter *charter);
void inf_chat_place_free (InfChatPlace *place);
gboolean inf_chat_place_is_better (const InfChatPlace *place, const InfChatPlace *other);
InfChatPlace *inf_chat_places_choose (GPtrArray *places, const char *name);

GBytes *inf_chat_places_encode (GPtrArray *places);
GPtrArray *inf_chat_places_decode (GBytes *bytes, const InfGridId *grid, GError **error);

void inf_chat_announce (InfDht *table, const char *name);
void inf_chat_find_async (InfJobContext *context, InfDht *table, const InfGridId *grid,
                          const char *name, GAsyncReadyCallback callback, gpointer user_data);
GPtrArray *inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_sure);

InfChatSeen *inf_chat_seen_new (const char *name, InfChatWay way, gint64 since_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatPlace, inf_chat_place_free)
