#include "grid/chat/inf-chat-listing.h"

#include "common/inf-error.h"

#define MAX_PARALLEL_QUERIES 32
/* After the room is found, wait this long for other nodes that also serve it. */
#define GRACE_MS 200
/* The DHT key of a room is this prefix plus the room's name. The node that last wrote the key is
 * the room's current or most recent server. */
#define KEY_PREFIX "service/chat/"
#define KEY_TTL_S (365 * 24 * 3600)
/* How long to wait for the DHT lookup, and for a reply from the server found there, before
 * querying all nodes. */
#define HEAD_START_MS 1000

static void
listing_clear (gpointer record)
{
  InfChatListing *listing = record;

  inf_record_unref (listing->descriptor);
  g_free (listing->server_name);
}

static const char *const state_names[] = { "served", "stored", "closed", NULL };

static const InfField listing_fields[] = {
  { "descriptor", INF_BYTES (InfChatListing, descriptor_bytes) },
  { "people", INF_LIST (InfChatListing, people, inf_chat_attendee_type),
    .max = INF_CHAT_MAX_GUESTS },
  { "state", INF_ENUM (InfChatListing, state, state_names) },
  { "changed", INF_INT64 (InfChatListing, changed_unix_us) },
  { "closure", INF_BYTES (InfChatListing, closure), .flags = INF_FIELD_NULLABLE },
};
static const InfRecordType listing_type
    = { "chat listing", INF_FIELDS (InfChatListing, listing_fields), .clear = listing_clear };

static const InfField list_fields[]
    = { { "rooms", INF_LIST (InfChatRoomList, listings, listing_type),
          .max = INF_CHAT_MAX_LISTINGS } };
static const InfRecordType list_type
    = { "chat room list", INF_FIELDS (InfChatRoomList, list_fields), .max_size_bytes = 1 << 20 };

const InfRpcMethod inf_chat_rooms_method
    = { "chat.rooms", &list_type, &list_type, .timeout_ms = 3000 };

/**
 * inf_chat_listing_new:
 *
 * Returns: (transfer full): a listing with no members and no server
 */
InfChatListing *
inf_chat_listing_new (InfChatDescriptor *descriptor)
{
  InfChatListing *listing = inf_record_copy (&listing_type, &(InfChatListing){ descriptor->bytes });

  listing->descriptor = inf_record_ref (descriptor);
  return listing;
}

static gboolean
is_from_creator (const InfChatListing *listing)
{
  return inf_peer_id_equal (&listing->server, &listing->descriptor->moderator_id);
}

/* Returns whether @listing is preferred to @other. Two rooms can have the same name, and one
 * room can have two servers after a partition. */
gboolean
inf_chat_listing_is_better (const InfChatListing *listing, const InfChatListing *other)
{
  int order = inf_chat_descriptor_compare (listing->descriptor, other->descriptor);

  if (listing->state != other->state)
    return listing->state < other->state;
  if (order != 0)
    return order < 0;
  if (is_from_creator (listing) != is_from_creator (other))
    return is_from_creator (listing);
  if (listing->people->len != other->people->len)
    return listing->people->len > other->people->len;
  return inf_peer_id_compare (&listing->server, &other->server) < 0;
}

/**
 * inf_chat_listings_choose:
 * @listings: (element-type InfChatListing): the candidates
 * @name: (nullable): a room name, or %NULL for any
 *
 * Chooses the oldest room that has a server, or else the oldest room. Among its servers, it prefers
 * the creator and then the one with the most members. All nodes make the same choice.
 *
 * Returns: (transfer none) (nullable): the chosen listing
 */
InfChatListing *
inf_chat_listings_choose (GPtrArray *listings, const char *name)
{
  InfChatListing *best = NULL;

  for (guint i = 0; i < listings->len; i++)
    {
      InfChatListing *listing = listings->pdata[i];
      if ((!name || g_str_equal (listing->descriptor->name, name))
          && (!best || inf_chat_listing_is_better (listing, best)))
        best = listing;
    }
  return best;
}

/**
 * inf_chat_listings_verify:
 * @listings: (element-type InfChatListing): as received
 * @grid: the grid that the rooms must belong to
 * @error: as for inf_chat_descriptor_from_bytes()
 *
 * Sets the descriptor of each listing, and checks that the creators closed the closed rooms.
 */
gboolean
inf_chat_listings_verify (GPtrArray *listings, const InfGridId *grid, GError **error)
{
  for (guint i = 0; i < listings->len; i++)
    {
      InfChatListing *listing = listings->pdata[i];

      listing->descriptor = inf_chat_descriptor_from_bytes (listing->descriptor_bytes, grid, error);
      if (!listing->descriptor)
        return FALSE;
      if (listing->closure
              ? listing->state != INF_CHAT_ROOM_CLOSED
                    || !inf_chat_descriptor_verify_closure (listing->descriptor, listing->closure,
                                                            listing->changed_unix_us)
              : listing->state == INF_CHAT_ROOM_CLOSED)
        return inf_error_set (error, INF_ERROR_CORRUPT, "invalid closure of a chat room");
    }
  return TRUE;
}

/* Finding rooms: query the node that the DHT names, and fall back to all live nodes. */

typedef struct
{
  InfJobContext *context;
  InfGridId grid;
  char *name;         /* the room to find, or NULL for all rooms */
  GPtrArray *waiting; /* of InfPeerInfo: the nodes still to query */
  GPtrArray *listings;
  GCancellable *cancellable; /* for the requests in flight */
  guint n_in_flight;
  guint n_silent; /* nodes that sent no valid reply */
  guint timer;
  guint head_start; /* timer that falls back to querying all nodes, or 0 */
  gboolean is_done;
} Search;

typedef struct
{
  GTask *task;
  InfPeerId server;
  char *name;
} Query;

static void
search_free (gpointer data)
{
  Search *search = data;

  inf_job_context_unref (search->context);
  g_free (search->name);
  g_ptr_array_unref (search->waiting);
  g_clear_pointer (&search->listings, g_ptr_array_unref);
  g_object_unref (search->cancellable);
  g_free (search);
}

static gboolean
has_found_server (const Search *search)
{
  const InfChatListing *best = inf_chat_listings_choose (search->listings, search->name);

  return best && best->state == INF_CHAT_ROOM_SERVED;
}

/* Returns whether @listing of a room without a server is outdated, or repeats @other. */
static gboolean
is_superseded (const InfChatListing *listing, const InfChatListing *other)
{
  if (other == listing || !g_bytes_equal (listing->descriptor_bytes, other->descriptor_bytes))
    return FALSE;
  return other->state == INF_CHAT_ROOM_SERVED || other->changed_unix_us >= listing->changed_unix_us;
}

/* Leaves the servers, and one listing for each open room that has none. */
static void
drop_superseded (GPtrArray *listings)
{
  for (guint i = listings->len; i-- > 0;)
    {
      const InfChatListing *listing = listings->pdata[i];

      for (guint k = 0; listing->state != INF_CHAT_ROOM_SERVED && k < listings->len; k++)
        if (is_superseded (listing, listings->pdata[k]))
          {
            g_ptr_array_remove_index_fast (listings, i);
            break;
          }
    }
  for (guint i = listings->len; i-- > 0;)
    if (((InfChatListing *)listings->pdata[i])->state == INF_CHAT_ROOM_CLOSED)
      g_ptr_array_remove_index_fast (listings, i);
}

static void
finish_search (GTask *task)
{
  Search *search = g_task_get_task_data (task);

  if (search->is_done)
    return;
  search->is_done = TRUE;
  drop_superseded (search->listings);
  g_clear_handle_id (&search->timer, g_source_remove);
  g_clear_handle_id (&search->head_start, g_source_remove);
  g_task_return_pointer (task, g_steal_pointer (&search->listings),
                         (GDestroyNotify)g_ptr_array_unref);
  g_cancellable_cancel (search->cancellable);
}

static gboolean
on_grace_period_end (gpointer user_data)
{
  Search *search = g_task_get_task_data (user_data);

  search->timer = 0;
  finish_search (user_data);
  return G_SOURCE_REMOVE;
}

static void query_next (GTask *task);

static gboolean
is_reachable (const InfPeerInfo *info)
{
  return info->is_self || info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT;
}

static gboolean
query_all (gpointer user_data)
{
  Search *search = g_task_get_task_data (user_data);
  g_autoptr (GPtrArray) peers = inf_gossip_list (search->context->gossip);

  g_clear_handle_id (&search->head_start, g_source_remove);
  for (guint i = 0; i < peers->len; i++)
    if (is_reachable (peers->pdata[i]))
      g_ptr_array_add (search->waiting, inf_peer_info_ref (peers->pdata[i]));
  query_next (user_data);
  return G_SOURCE_REMOVE;
}

static void
add_listings (Search *search, Query *query, GPtrArray *listings)
{
  while (listings->len > 0)
    {
      InfChatListing *listing = g_ptr_array_steal_index (listings, 0);
      listing->server = query->server;
      listing->server_name = g_strdup (query->name);
      g_ptr_array_add (search->listings, listing);
    }
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Query *query = user_data;
  g_autoptr (GTask) task = query->task;
  Search *search = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatRoomList) reply = NULL;
  gboolean is_valid = inf_rpc_call_finish (result, &reply, &error)
                      && inf_chat_listings_verify (reply->listings, &search->grid, &error);

  search->n_in_flight--;
  if (is_valid && !search->is_done)
    add_listings (search, query, reply->listings);
  else if (!search->is_done)
    {
      search->n_silent++;
      g_debug ("chat: cannot list the rooms of %s: %s", query->name, error->message);
    }
  g_free (query->name);
  if (search->is_done)
    return;
  if (search->name && !search->timer && has_found_server (search))
    search->timer = g_timeout_add_full (G_PRIORITY_DEFAULT, GRACE_MS, on_grace_period_end,
                                        g_object_ref (task), g_object_unref);
  query_next (task);
}

static void
query_next (GTask *task)
{
  Search *search = g_task_get_task_data (task);

  while (search->waiting->len > 0 && search->n_in_flight < MAX_PARALLEL_QUERIES)
    {
      g_autoptr (InfPeerInfo) info = g_ptr_array_steal_index_fast (search->waiting, 0);
      Query *query = g_new (Query, 1);
      *query = (Query){ g_object_ref (task), info->id, g_strdup (info->name) };
      search->n_in_flight++;
      inf_rpc_call_async (search->context->links, &query->server, &inf_chat_rooms_method,
                          &(InfChatRoomList){ 0 }, search->cancellable, on_reply, query);
    }
  if (search->n_in_flight > 0)
    return;
  if (search->head_start && !has_found_server (search))
    query_all (task);
  else
    finish_search (task);
}

static void
on_dht_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Search *search = g_task_get_task_data (task);
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (InfPeerInfo) server = NULL;

  if (inf_dht_finish (result, &entry, NULL) && entry.value)
    server = inf_gossip_lookup (search->context->gossip, &entry.writer);
  if (!search->head_start)
    return;
  if (server && is_reachable (server))
    g_ptr_array_add (search->waiting, g_steal_pointer (&server));
  query_next (task);
}

/**
 * inf_chat_announce:
 *
 * Records in the DHT that this node serves the room @name. Failures are ignored, because guests can
 * also find the room by querying all nodes.
 */
void
inf_chat_announce (InfDht *dht, const char *name)
{
  g_autofree char *key = g_strconcat (KEY_PREFIX, name, NULL);
  g_autoptr (GBytes) nothing = g_bytes_new (NULL, 0);

  inf_dht_write_async (dht, &(InfDhtWrite){ key, nothing, KEY_TTL_S }, NULL, NULL);
}

/**
 * inf_chat_find_async:
 * @dht: (nullable): the DHT to consult first; requires @name
 * @name: (nullable): stop soon after finding this room; %NULL finds all rooms
 *
 * Finds open rooms. Unless the DHT leads to the room, this queries every live node, including this
 * one.
 */
void
inf_chat_find_async (InfJobContext *context, InfDht *dht, const InfGridId *grid, const char *name,
                     GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  Search *search = g_new0 (Search, 1);

  search->context = inf_job_context_ref (context);
  search->grid = *grid;
  search->name = g_strdup (name);
  search->waiting = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_peer_info_unref);
  search->listings = inf_record_list_new ();
  search->cancellable = g_cancellable_new ();
  g_task_set_task_data (task, search, search_free);
  if (!dht)
    {
      query_all (task);
      return;
    }
  g_autofree char *key = g_strconcat (KEY_PREFIX, name, NULL);
  search->head_start = g_timeout_add_full (G_PRIORITY_DEFAULT, HEAD_START_MS, query_all,
                                           g_object_ref (task), g_object_unref);
  inf_dht_get_async (dht, key, on_dht_reply, g_object_ref (task));
}

/**
 * inf_chat_find_finish:
 * @ret_is_complete: (out) (optional): whether every queried node replied
 *
 * Returns: (transfer full) (element-type InfChatListing): the open rooms, of which some
 *   may have no server
 */
GPtrArray *
inf_chat_find_finish (GAsyncResult *result, gboolean *ret_is_complete)
{
  const Search *search = g_task_get_task_data (G_TASK (result));

  if (ret_is_complete)
    *ret_is_complete = search->n_silent == 0;
  return g_task_propagate_pointer (G_TASK (result), NULL);
}
