#include "discovery/files/inf-file-server.h"

#include "common/inf-error.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-pack-upload.h"
#include "discovery/files/inf-store-pins.h"
#include "discovery/files/swarm/inf-chunk-upload.h"

#include <string.h>

/* Each upload has a thread, which blocks while the peer does not read. A well-behaved peer needs
 * a few uploads for packs, plus one for each large object. */
#define MAX_UPLOADS_PER_PEER 128
/* The limit once half of the threads are in use, so that a few peers cannot take all of them. */
#define MAX_UPLOADS_PER_PEER_IF_BUSY 8
/* Downloading peers (leechers) that join within this time are assigned their neighbors in one
 * batch. */
#define ASSIGN_DELAY_MS 20

struct _InfFileServer
{
  InfStore *store;
  InfTraffic *traffic;
  InfFileIsShared is_shared;
  gpointer user_data;
  InfUploadStarted started;
  gpointer started_data;
  GPtrArray *served;     /* of Served, oldest first */
  GPtrArray *offers;     /* of InfPartialOffer, borrowed */
  GHashTable *ended;     /* InfPeerId → gint64: last activity of its finished uploads */
  GHashTable *rechecked; /* set of InfObjectId rehashed after a damage report */
  GThreadPool *checker;  /* rehashes those objects, one at a time */
  guint assign_timer;
};

/* One upload channel to a peer. */
typedef struct
{
  InfFileServer *server;
  InfPeerId peer_id;
  InfPackUpload *pack; /* if set, the rest is unused */
  InfChunkUpload *chunks;
  InfObjectId id;
  const InfPartialOffer *offer; /* NULL unless this node is still downloading the object */
  gboolean has_joined;
  gboolean is_assigned;
  InfSwarmAssignment assignment;
} Served;

static gint64
get_active_us (const Served *served)
{
  return served->pack ? inf_pack_upload_get_active_us (served->pack)
                      : inf_chunk_upload_get_active_us (served->chunks);
}

static void
served_free (gpointer data)
{
  Served *served = data;
  gint64 active_us = get_active_us (served);
  const gint64 *before_us = g_hash_table_lookup (served->server->ended, &served->peer_id);

  if (!before_us || *before_us < active_us)
    g_hash_table_replace (served->server->ended, inf_peer_id_copy (&served->peer_id),
                          g_memdup2 (&active_us, sizeof active_us));
  g_clear_pointer (&served->pack, inf_pack_upload_unref);
  g_clear_pointer (&served->chunks, inf_chunk_upload_close);
  g_free (served);
}

/* Returns: (transfer full) (nullable): a new upload record, not yet in self->served; %NULL if
 *   the peer has too many uploads */
static Served *
admit_peer (InfFileServer *self, InfLinkIncoming *incoming, GError **error)
{
  const Served admitted = { self, *inf_link_incoming_get_peer_id (incoming) };
  guint n = 0;

  for (guint i = self->served->len; i > 0; i--)
    {
      const Served *served = self->served->pdata[i - 1];
      if (served->pack && inf_pack_upload_is_finished (served->pack))
        g_ptr_array_remove_index (self->served, i - 1);
      else
        n += inf_peer_id_equal (&served->peer_id, &admitted.peer_id);
    }
  gboolean is_busy = self->served->len >= INF_UPLOAD_MAX_THREADS / 2;
  if (n < (is_busy ? MAX_UPLOADS_PER_PEER_IF_BUSY : MAX_UPLOADS_PER_PEER))
    return g_memdup2 (&admitted, sizeof admitted);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED, "too many concurrent file requests");
  return NULL;
}

static gboolean
refuse_as_missing (GError **error)
{
  return inf_error_set (error, INF_ERROR_NOT_FOUND, "the file is no longer available");
}

/* Unauthorized peers get "not found", so that they cannot learn which objects exist. */
static gboolean
may_fetch (InfFileServer *self, const InfPeerId *peer_id, const InfObjectId *id, GError **error)
{
  if (inf_store_is_granted (self->store, id, peer_id))
    return TRUE;
  if (self->is_shared && !self->is_shared (id, self->user_data))
    return refuse_as_missing (error);
  return inf_traffic_check_month (self->traffic, error);
}

static gboolean
serve_pack (InfFileServer *self, InfLinkIncoming *incoming, GError **error)
{
  g_autoptr (GArray) ids = inf_file_request_decode (inf_link_incoming_get_header (incoming), error);
  g_autofree Served *served = ids ? admit_peer (self, incoming, error) : NULL;
  InfSplice splice = { .in_fd = -1, .out_fd = -1 };
  gboolean obeys_monthly_limit = FALSE;

  if (!served)
    return FALSE;
  InfObjectId *wanted = (InfObjectId *)ids->data;
  for (guint i = 0; i < ids->len; i++)
    if (!may_fetch (self, &served->peer_id, &wanted[i], error))
      return FALSE;
    else if (!inf_store_is_granted (self->store, &wanted[i], &served->peer_id))
      obeys_monthly_limit = TRUE;
  served->pack = inf_pack_upload_start (self->store, self->traffic, ids, obeys_monthly_limit,
                                        &splice.in_fd, error);
  if (!served->pack)
    return FALSE;
  g_ptr_array_add (self->served, g_steal_pointer (&served));
  g_object_unref (inf_link_incoming_accept (incoming, &splice));
  return TRUE;
}

static void
on_pack_wanted (InfLinkIncoming *incoming, gpointer user_data)
{
  InfFileServer *self = user_data;
  g_autoptr (GError) error = NULL;

  if (serve_pack (self, incoming, &error))
    self->started (self->started_data);
  else
    inf_link_incoming_reject (incoming, error);
}

/* Returns: (transfer container) (element-type Served): the uploads to the peers that have joined
 *   the swarm for object @id */
static GPtrArray *
list_leechers (InfFileServer *self, const InfObjectId *id)
{
  GPtrArray *leechers = g_ptr_array_new ();

  for (guint i = 0; i < self->served->len; i++)
    {
      Served *served = self->served->pdata[i];
      if (served->has_joined && inf_object_id_equal (&served->id, id))
        g_ptr_array_add (leechers, served);
    }
  return leechers;
}

static void
assign_leechers (GPtrArray *leechers)
{
  g_autofree InfPeerId *ids = g_new (InfPeerId, leechers->len);

  for (guint i = 0; i < leechers->len; i++)
    ids[i] = ((Served *)leechers->pdata[i])->peer_id;
  g_autofree InfSwarmAssignment *assignments = inf_tracker_assign (ids, leechers->len);
  for (guint i = 0; i < leechers->len; i++)
    {
      Served *served = leechers->pdata[i];
      if (!served->is_assigned
          || memcmp (&served->assignment, &assignments[i], sizeof assignments[i]) != 0)
        inf_chunk_upload_send_assignment (served->chunks, &assignments[i]);
      served->assignment = assignments[i];
      served->is_assigned = TRUE;
    }
}

static gboolean
assign_new_leechers (gpointer data)
{
  InfFileServer *self = data;

  self->assign_timer = 0;
  for (guint i = 0; i < self->served->len; i++)
    {
      const Served *served = self->served->pdata[i];
      if (!served->has_joined || served->is_assigned)
        continue;
      g_autoptr (GPtrArray) leechers = list_leechers (self, &served->id);
      assign_leechers (leechers);
    }
  return G_SOURCE_REMOVE;
}

/* Called when a downloading peer (leecher) joins or leaves an object's swarm. When one leaves,
 * the others move up in the upload queue. They keep their neighbors, because a peer that has
 * finished is the best source. */
static void
on_upload_changed (gboolean is_finished, gpointer user_data)
{
  Served *served = user_data;
  InfFileServer *self = served->server;

  /* Count each peer once. An earlier channel may belong to a link that failed unnoticed. */
  for (guint i = 0; i < self->served->len && !is_finished; i++)
    {
      Served *other = self->served->pdata[i];
      if (inf_peer_id_equal (&other->peer_id, &served->peer_id)
          && inf_object_id_equal (&other->id, &served->id))
        other->has_joined = FALSE;
    }
  served->has_joined = !is_finished;
  /* Keep the leechers in join order. If a new one displaced others from their upload slots, it
   * would request the same chunks as they did. */
  guint position;
  if (!is_finished && g_ptr_array_find (self->served, served, &position))
    g_ptr_array_add (self->served, g_ptr_array_steal_index (self->served, position));
  g_autoptr (GPtrArray) leechers = list_leechers (self, &served->id);
  if (!is_finished)
    {
      if (leechers->len <= INF_UPLOAD_SLOTS)
        assign_leechers (leechers);
      else if (self->assign_timer == 0)
        self->assign_timer = g_timeout_add (ASSIGN_DELAY_MS, assign_new_leechers, self);
      return;
    }
  g_ptr_array_remove (self->served, served);
  for (guint i = 0; i < MIN (leechers->len, INF_UPLOAD_SLOTS); i++)
    {
      Served *other = leechers->pdata[i];
      if (other->assignment.number != i)
        inf_chunk_upload_send_assignment (other->chunks, &(InfSwarmAssignment){ .number = i });
      other->assignment.number = i;
    }
}

/* Finds the download in progress whose chunks can serve @request. This node may be downloading
 * the same input file from two submitters at once, so prefer the download that uses the same
 * seeder as the requesting peer. */
static const InfPartialOffer *
find_offer (InfFileServer *self, const InfChunkRequest *request)
{
  const InfPartialOffer *found = NULL;

  for (guint i = 0; i < self->offers->len; i++)
    {
      const InfPartialOffer *offer = self->offers->pdata[i];
      if (inf_object_equal (&offer->object, &request->object)
          && inf_object_id_equal (&offer->ticket, &request->ticket)
          && (!found || inf_peer_id_equal (&offer->seeder, &request->seeder)))
        found = offer;
    }
  return found;
}

static gboolean
serve_chunks (InfFileServer *self, InfLinkIncoming *incoming, GError **error)
{
  g_autofree Served *served = admit_peer (self, incoming, error);
  g_autoptr (InfChunkRequest) request
      = served ? inf_message_decode (&inf_chunk_request_type,
                                     inf_link_incoming_get_header (incoming), error)
               : NULL;
  InfStoreObject stored;

  if (!request)
    return FALSE;
  served->id = request->object.id;
  if (request->is_to_leecher)
    {
      served->offer = find_offer (self, request);
      if (!served->offer)
        return refuse_as_missing (error);
    }
  else if (!may_fetch (self, &served->peer_id, &served->id, error))
    return FALSE;
  else if (!inf_store_stat (self->store, &served->id, &stored)
           || stored.size_bytes != request->object.size_bytes)
    return refuse_as_missing (error);

  const InfChunkUploadSpec spec = {
    .object = request->object,
    .store = self->store,
    .partial_fd = served->offer ? served->offer->fd : -1,
    .traffic = self->traffic,
    .obeys_monthly_limit = !inf_store_is_granted (self->store, &served->id, &served->peer_id),
    .changed = on_upload_changed,
    .user_data = served,
  };
  served->chunks = inf_chunk_upload_accept (incoming, &spec, error);
  if (!served->chunks)
    return FALSE;
  for (guint i = 0; served->offer && i < inf_chunk_count (request->object.size_bytes); i++)
    if (served->offer->is_present[i])
      inf_chunk_upload_send_have (served->chunks, i);
  g_ptr_array_add (self->served, g_steal_pointer (&served));
  return TRUE;
}

static void
on_chunks_wanted (InfLinkIncoming *incoming, gpointer user_data)
{
  InfFileServer *self = user_data;
  g_autoptr (GError) error = NULL;

  if (serve_chunks (self, incoming, &error))
    self->started (self->started_data);
  else
    inf_link_incoming_reject (incoming, error);
}

typedef struct
{
  InfStore *store;
  InfObjectId id;
} Recheck;

static void
check_in_thread (gpointer data, gpointer user_data)
{
  g_autofree Recheck *recheck = data;
  g_autoptr (GError) error = NULL;

  if (!inf_store_check (recheck->store, &recheck->id, NULL, &error))
    g_message ("%s", error->message);
  inf_store_unref (recheck->store);
}

static void
on_damage_reported (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfFileServer *self = user_data;
  const InfObjectId id = *(InfObjectId *)request;

  if (may_fetch (self, inf_rpc_get_peer_id (call), &id, NULL)
      && g_hash_table_add (self->rechecked, g_memdup2 (&id, sizeof id)))
    {
      const Recheck recheck = { inf_store_ref (self->store), id };
      g_thread_pool_push (self->checker, g_memdup2 (&recheck, sizeof recheck), NULL);
    }
  inf_rpc_return (call, NULL);
}

/**
 * inf_file_server_new:
 * @links: the peer connections; must be stopped before the server is freed
 * @store: (transfer none): must outlive the server, as must @traffic
 * @is_shared: (nullable): decides which objects every node may download; %NULL shares every object
 */
InfFileServer *
inf_file_server_new (InfLinks *links, InfStore *store, InfTraffic *traffic,
                     InfFileIsShared is_shared, gpointer user_data, InfUploadStarted started,
                     gpointer started_data)
{
  InfFileServer *self = g_new0 (InfFileServer, 1);

  self->store = store;
  self->traffic = traffic;
  self->is_shared = is_shared;
  self->user_data = user_data;
  self->started = started;
  self->started_data = started_data;
  self->served = g_ptr_array_new_with_free_func (served_free);
  self->offers = g_ptr_array_new ();
  self->ended = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  self->rechecked = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  self->checker = g_thread_pool_new (check_in_thread, NULL, 1, FALSE, NULL);
  inf_links_add_service (links, INF_SERVICE_PACK, on_pack_wanted, self, NULL);
  inf_links_add_service (links, INF_SERVICE_CHUNKS, on_chunks_wanted, self, NULL);
  inf_rpc_add_handler (links, &inf_files_damaged_method, on_damage_reported, self, NULL);
  return self;
}

void
inf_file_server_free (InfFileServer *server)
{
  g_clear_handle_id (&server->assign_timer, g_source_remove);
  g_ptr_array_unref (server->served);
  g_ptr_array_unref (server->offers);
  g_hash_table_unref (server->ended);
  g_hash_table_unref (server->rechecked);
  g_thread_pool_free (server->checker, FALSE, FALSE);
  g_free (server);
}

/* Starts serving the chunks of an unfinished download to other peers that download the same
 * object. @offer is borrowed until inf_file_server_withdraw(). */
void
inf_file_server_offer (InfFileServer *server, const InfPartialOffer *offer)
{
  g_ptr_array_add (server->offers, (gpointer)offer);
}

/* Notifies the peers that download @offer from this node that chunk @index is now available. */
void
inf_file_server_announce (InfFileServer *server, const InfPartialOffer *offer, guint index)
{
  for (guint i = 0; i < server->served->len; i++)
    {
      const Served *served = server->served->pdata[i];
      if (served->offer == offer)
        inf_chunk_upload_send_have (served->chunks, index);
    }
}

/* Stops offering an unfinished download to new peers. Peers that are already connected are
 * disconnected, unless @is_complete is set. */
void
inf_file_server_withdraw (InfFileServer *server, const InfPartialOffer *offer, gboolean is_complete)
{
  g_ptr_array_remove (server->offers, (gpointer)offer);
  for (guint i = server->served->len; i > 0; i--)
    {
      Served *served = server->served->pdata[i - 1];
      if (served->offer != offer)
        continue;
      served->offer = NULL;
      if (!is_complete)
        g_ptr_array_remove_index (server->served, i - 1);
    }
}

/* Returns: whether the peer may download the object, because it is shared with the whole grid or
 *   the peer was granted access */
gboolean
inf_file_server_admits (InfFileServer *server, const InfPeerId *peer_id, const InfObjectId *id)
{
  return inf_store_is_granted (server->store, id, peer_id) || !server->is_shared
         || server->is_shared (id, server->user_data);
}

/* Returns: the monotonic time at which data was last sent to the peer, or 0 if never */
gint64
inf_file_server_get_served_us (InfFileServer *server, const InfPeerId *peer_id)
{
  const gint64 *ended_us = g_hash_table_lookup (server->ended, peer_id);
  gint64 served_us = ended_us ? *ended_us : 0;

  for (guint i = 0; i < server->served->len; i++)
    {
      const Served *served = server->served->pdata[i];
      if (inf_peer_id_equal (&served->peer_id, peer_id))
        served_us = MAX (served_us, get_active_us (served));
    }
  return served_us;
}

/* Returns: how much of an object the open uploads have sent to the peer; always 0 for objects that
 *   are too small to be sent in chunks */
guint64
inf_file_server_get_sent_bytes (InfFileServer *server, const InfPeerId *peer_id,
                                const InfObjectId *id)
{
  guint64 sent_bytes = 0;

  for (guint i = 0; i < server->served->len; i++)
    {
      const Served *served = server->served->pdata[i];
      if (served->chunks && inf_peer_id_equal (&served->peer_id, peer_id)
          && inf_object_id_equal (&served->id, id))
        sent_bytes += inf_chunk_upload_get_sent_bytes (served->chunks);
    }
  return sent_bytes;
}
