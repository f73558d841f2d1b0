#include "grid/chat/inf-chat-listing.h"

#include "discovery/identity/inf-name.h"

#define MAX_PARALLEL_QUERIES 32

static void
listing_clear (gpointer record)
{
  g_free (((InfChatListing *)record)->server_name);
}

static const InfField listing_fields[] = {
  { "name", INF_STRING (InfChatListing, name), .is_valid = inf_name_is_valid },
  { "opened", INF_INT64 (InfChatListing, opened_unix_us) },
  { "people", INF_LIST (InfChatListing, people, inf_chat_attendee_type),
    .max = INF_CHAT_MAX_GUESTS },
};
static const InfRecordType listing_type
    = { "chat listing", INF_FIELDS (InfChatListing, listing_fields), .clear = listing_clear };

static const InfField list_fields[]
    = { { "rooms", INF_LIST (InfChatRoomList, listings, listing_type),
          .max = INF_CHAT_MAX_ROOMS } };
static const InfRecordType list_type
    = { "chat room list", INF_FIELDS (InfChatRoomList, list_fields), .max_size_bytes = 1 << 20 };

const InfRpcMethod inf_chat_rooms_method = { "chat.rooms", NULL, &list_type, .timeout_ms = 3000 };

/* Returns: (transfer full): a listing with no members and no server */
InfChatListing *
inf_chat_listing_new (const char *name, gint64 opened_unix_us)
{
  return inf_record_copy (&listing_type, &(InfChatListing){ name, opened_unix_us });
}

/* Returns: (transfer none) (nullable): the first of @listings that is called @name */
InfChatListing *
inf_chat_listings_find (GPtrArray *listings, const char *name)
{
  for (guint i = 0; i < listings->len; i++)
    if (g_str_equal (((InfChatListing *)listings->pdata[i])->name, name))
      return listings->pdata[i];
  return NULL;
}

static int
compare_ages (gconstpointer a, gconstpointer b)
{
  const InfChatListing *one = *(InfChatListing *const *)a, *other = *(InfChatListing *const *)b;

  if (one->opened_unix_us != other->opened_unix_us)
    return one->opened_unix_us < other->opened_unix_us ? -1 : 1;
  return inf_peer_id_compare (&one->server, &other->server);
}

typedef struct
{
  InfJobContext *context;
  GPtrArray *peers; /* of InfPeerInfo */
  guint next_peer;
  GPtrArray *listings;
  guint n_in_flight;
  guint n_silent; /* nodes that sent no valid reply */
} Search;

typedef struct
{
  GTask *task;
  const InfPeerInfo *peer;
} Query;

static void
search_free (gpointer data)
{
  Search *search = data;

  inf_job_context_unref (search->context);
  g_ptr_array_unref (search->peers);
  g_free (search);
}

static void query_next (GTask *task);

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Query *query = user_data;
  g_autoptr (GTask) task = query->task;
  Search *search = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatRoomList) reply = NULL;

  search->n_in_flight--;
  if (!inf_rpc_call_finish (result, &reply, &error))
    {
      search->n_silent++;
      g_debug ("chat: cannot list the rooms of %s: %s", query->peer->name, error->message);
    }
  for (guint i = 0; reply && i < reply->listings->len; i++)
    {
      InfChatListing *listing = inf_record_ref (reply->listings->pdata[i]);

      listing->server = query->peer->id;
      listing->server_name = g_strdup (query->peer->name);
      g_ptr_array_add (search->listings, listing);
    }
  query_next (task);
}

static gboolean
is_reachable (const InfPeerInfo *info)
{
  return info->is_self || info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT;
}

static void
query_next (GTask *task)
{
  Search *search = g_task_get_task_data (task);

  while (search->next_peer < search->peers->len && search->n_in_flight < MAX_PARALLEL_QUERIES)
    {
      const InfPeerInfo *peer = search->peers->pdata[search->next_peer++];

      if (!is_reachable (peer) || inf_protocols_compare (&peer->protocols, INF_PROTOCOL_CHAT) != 0)
        continue;
      const Query query = { g_object_ref (task), peer };
      search->n_in_flight++;
      inf_rpc_call_async (search->context->links, &peer->id, &inf_chat_rooms_method, NULL, NULL,
                          on_reply, g_memdup2 (&query, sizeof query));
    }
  if (search->n_in_flight > 0)
    return;
  g_ptr_array_sort (search->listings, compare_ages);
  g_task_return_pointer (task, g_steal_pointer (&search->listings),
                         (GDestroyNotify)g_ptr_array_unref);
}

/* Finds the open rooms, by querying every live node, including this one. */
void
inf_chat_find_async (InfJobContext *context, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  Search *search = g_new0 (Search, 1);

  search->context = inf_job_context_ref (context);
  search->peers = inf_gossip_list (context->gossip);
  search->listings = inf_record_list_new ();
  g_task_set_task_data (task, search, search_free);
  query_next (task);
}

/**
 * inf_chat_find_finish:
 * @ret_is_complete: (out) (optional): whether every queried node replied
 *
 * Returns: (transfer full) (element-type InfChatListing): the open rooms, oldest first. The order
 *   is the same on all nodes, so they agree on one of several rooms with the same name.
 */
GPtrArray *
inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_complete)
{
  const Search *search = g_task_get_task_data (G_TASK (result));

  if (ret_is_complete)
    *ret_is_complete = search->n_silent == 0;
  return g_task_propagate_pointer (G_TASK (result), NULL);
}
