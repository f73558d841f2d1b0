#include "discovery/files/inf-file-server.h"

#include "common/inf-error.h"
#include "discovery/files/inf-file-request-message.h"
#include "discovery/files/inf-store-pins.h"
#include "discovery/files/inf-upload.h"
#include "discovery/files/swarm/inf-chunk-upload.h"

#include <string.h>

/* Each has a thread, which waits as long as the peer takes nothing. An honest peer has two of whole
 * objects, and one for each large object that it is fetching. */
#define MAX_UPLOADS_OF_ONE 128
/* A crowd that comes at once is seated together. */
#define SEATING_MS 20

struct _InfFileServer
{
  InfStore *store;
  InfTraffic *traffic;
  InfFileIsShared is_shared;
  gpointer user_data;
  GPtrArray *served; /* of Served, in the order of coming */
  GPtrArray *offers; /* of InfPartialOffer, borrowed */
  GHashTable *ended; /* InfPeerId → gint64: when the last of its uploads that are over had moved */
  GHashTable *doubted; /* a set of InfObjectId: hashed again on a peer's word, which happens once */
  GThreadPool *checker; /* hashes them, one at a time */
  guint seating_timer;
};

/* One channel of a peer's. */
typedef struct
{
  InfFileServer *server;
  InfPeerId peer_id;
  InfUpload *objects; /* either this, or the rest */
  InfChunkUpload *chunks;
  InfObjectId id;
  const InfPartialOffer *offer; /* NULL unless this node is still fetching it */
  gboolean has_joined;
  gboolean is_seated;
  InfSeat seat;
} Served;

static gint64
get_moved_us (const Served *served)
{
  return served->objects ? inf_upload_get_moved_us (served->objects)
                         : inf_chunk_upload_get_moved_us (served->chunks);
}

static void
served_free (gpointer data)
{
  Served *served = data;
  gint64 moved_us = get_moved_us (served);
  const gint64 *before_us = g_hash_table_lookup (served->server->ended, &served->peer_id);

  if (!before_us || *before_us < moved_us)
    g_hash_table_replace (served->server->ended, inf_peer_id_copy (&served->peer_id),
                          g_memdup2 (&moved_us, sizeof moved_us));
  g_clear_pointer (&served->objects, inf_upload_unref);
  g_clear_pointer (&served->chunks, inf_chunk_upload_close);
  g_free (served);
}

/* Returns: (transfer full) (nullable): not listed yet */
static Served *
admit_peer (InfFileServer *self, InfLinkIncoming *incoming, GError **error)
{
  const Served admitted = { self, *inf_link_incoming_get_peer_id (incoming) };
  guint n = 0;

  for (guint i = self->served->len; i > 0; i--)
    {
      const Served *served = self->served->pdata[i - 1];
      if (served->objects && inf_upload_is_over (served->objects))
        g_ptr_array_remove_index (self->served, i - 1);
      else
        n += inf_peer_id_equal (&served->peer_id, &admitted.peer_id);
    }
  if (n < MAX_UPLOADS_OF_ONE)
    return g_memdup2 (&admitted, sizeof admitted);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED, "too many files are asked for");
  return NULL;
}

static gboolean
refuse_as_missing (GError **error)
{
  g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                       "the sender does not have it any more");
  return FALSE;
}

/* A peer that may not have an object does not learn that it is here. */
static gboolean
may_fetch (InfFileServer *self, const InfPeerId *peer_id, const InfObjectId *id, GError **error)
{
  if (inf_store_is_granted (self->store, id, peer_id))
    return TRUE;
  if (self->is_shared && !self->is_shared (id, self->user_data))
    return refuse_as_missing (error);
  return inf_traffic_check_month (self->traffic, error);
}

/* Whole objects */

static gboolean
serve_objects (InfFileServer *self, InfLinkIncoming *incoming, GError **error)
{
  g_autoptr (GArray) ids = inf_file_request_decode (inf_link_incoming_get_header (incoming), error);
  g_autofree Served *served = ids ? admit_peer (self, incoming, error) : NULL;
  InfSplice splice = { .in_fd = -1, .out_fd = -1, .err_fd = -1 };
  gboolean ends_with_month = FALSE;

  if (!served)
    return FALSE;
  InfObjectId *wanted = (InfObjectId *)ids->data;
  if (ids->len == 1 && !may_fetch (self, &served->peer_id, wanted, error))
    return FALSE;
  /* one request may serve several jobs: the others shall get theirs */
  for (guint i = 0; i < ids->len; i++)
    if (!may_fetch (self, &served->peer_id, &wanted[i], NULL))
      wanted[i] = (InfObjectId){ 0 };
    else if (!inf_store_is_granted (self->store, &wanted[i], &served->peer_id))
      ends_with_month = TRUE;
  served->objects
      = inf_upload_start (self->store, self->traffic, ids, ends_with_month, &splice.in_fd, error);
  if (!served->objects)
    return FALSE;
  g_ptr_array_add (self->served, g_steal_pointer (&served));
  g_object_unref (inf_link_incoming_accept (incoming, &splice));
  return TRUE;
}

static void
on_objects_wanted (InfLinkIncoming *incoming, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if (!serve_objects (user_data, incoming, &error))
    inf_link_incoming_reject (incoming, error);
}

/* Chunks */

/* Returns: (transfer container) (element-type Served) */
static GPtrArray *
list_fetchers (InfFileServer *self, const InfObjectId *id)
{
  GPtrArray *fetchers = g_ptr_array_new ();

  for (guint i = 0; i < self->served->len; i++)
    {
      Served *served = self->served->pdata[i];
      if (served->has_joined && inf_object_id_equal (&served->id, id))
        g_ptr_array_add (fetchers, served);
    }
  return fetchers;
}

static void
seat_fetchers (GPtrArray *fetchers)
{
  g_autofree InfPeerId *ids = g_new (InfPeerId, fetchers->len);

  for (guint i = 0; i < fetchers->len; i++)
    ids[i] = ((Served *)fetchers->pdata[i])->peer_id;
  g_autofree InfSeat *seats = inf_seating_arrange (ids, fetchers->len);
  for (guint i = 0; i < fetchers->len; i++)
    {
      Served *served = fetchers->pdata[i];
      if (!served->is_seated || memcmp (&served->seat, &seats[i], sizeof seats[i]) != 0)
        inf_chunk_upload_tell_seat (served->chunks, &seats[i]);
      served->seat = seats[i];
      served->is_seated = TRUE;
    }
}

static gboolean
seat_newcomers (gpointer data)
{
  InfFileServer *self = data;

  self->seating_timer = 0;
  for (guint i = 0; i < self->served->len; i++)
    {
      const Served *served = self->served->pdata[i];
      if (!served->has_joined || served->is_seated)
        continue;
      g_autoptr (GPtrArray) fetchers = list_fetchers (self, &served->id);
      seat_fetchers (fetchers);
    }
  return G_SOURCE_REMOVE;
}

/* When one leaves, the others move up but keep their fellows: one that is done is the best of
 * sources. */
static void
on_upload_changed (gboolean is_over, gpointer user_data)
{
  Served *served = user_data;
  InfFileServer *self = served->server;

  /* one seat for a peer: an earlier channel may be of a link that has broken unnoticed */
  for (guint i = 0; i < self->served->len && !is_over; i++)
    {
      Served *other = self->served->pdata[i];
      if (inf_peer_id_equal (&other->peer_id, &served->peer_id)
          && inf_object_id_equal (&other->id, &served->id))
        other->has_joined = FALSE;
    }
  served->has_joined = !is_over;
  g_autoptr (GPtrArray) fetchers = list_fetchers (self, &served->id);
  if (!is_over)
    {
      if (fetchers->len <= INF_FRONT_SEATS)
        seat_fetchers (fetchers);
      else if (self->seating_timer == 0)
        self->seating_timer = g_timeout_add (SEATING_MS, seat_newcomers, self);
      return;
    }
  g_ptr_array_remove (self->served, served);
  for (guint i = 0; i < MIN (fetchers->len, INF_FRONT_SEATS); i++)
    {
      Served *other = fetchers->pdata[i];
      if (other->seat.number != i)
        inf_chunk_upload_tell_seat (other->chunks, &(InfSeat){ .number = i });
      other->seat.number = i;
    }
}

/* Two submitters may stage one file here at once: a fellow gets what comes from its own. */
static const InfPartialOffer *
find_offer (InfFileServer *self, const InfChunkRequest *request)
{
  const InfPartialOffer *found = NULL;

  for (guint i = 0; i < self->offers->len; i++)
    {
      const InfPartialOffer *offer = self->offers->pdata[i];
      if (inf_object_equal (&offer->object, &request->object)
          && inf_object_id_equal (&offer->ticket, &request->ticket)
          && (!found || inf_peer_id_equal (&offer->holder, &request->holder)))
        found = offer;
    }
  return found;
}

static gboolean
serve_chunks (InfFileServer *self, InfLinkIncoming *incoming, GError **error)
{
  g_autofree Served *served = admit_peer (self, incoming, error);
  InfChunkRequest request;
  InfStoreObject stored;

  if (!served
      || !inf_chunk_request_decode (&request, inf_link_incoming_get_header (incoming), error))
    return FALSE;
  served->id = request.object.id;
  if (request.is_to_fellow)
    {
      if (!(served->offer = find_offer (self, &request)))
        return refuse_as_missing (error);
    }
  else if (!may_fetch (self, &served->peer_id, &served->id, error))
    return FALSE;
  else if (!inf_store_look (self->store, &served->id, &stored)
           || stored.size_bytes != request.object.size_bytes)
    return refuse_as_missing (error);

  const InfChunkUploadSpec spec = {
    .object = request.object,
    .store = self->store,
    .partial_fd = served->offer ? served->offer->fd : -1,
    .traffic = self->traffic,
    .ends_with_month = !inf_store_is_granted (self->store, &served->id, &served->peer_id),
    .changed = on_upload_changed,
    .user_data = served,
  };
  served->chunks = inf_chunk_upload_accept (incoming, &spec, error);
  if (!served->chunks)
    return FALSE;
  for (guint i = 0; served->offer && i < inf_chunk_count (request.object.size_bytes); i++)
    if (served->offer->is_here[i])
      inf_chunk_upload_tell_have (served->chunks, i);
  g_ptr_array_add (self->served, g_steal_pointer (&served));
  return TRUE;
}

static void
on_chunks_wanted (InfLinkIncoming *incoming, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  if (!serve_chunks (user_data, incoming, &error))
    inf_link_incoming_reject (incoming, error);
}

typedef struct
{
  InfStore *store;
  InfObjectId id;
} Doubt;

static void
check_in_thread (gpointer data, gpointer user_data)
{
  g_autofree Doubt *doubt = data;
  g_autoptr (GError) error = NULL;

  if (!inf_store_check (doubt->store, &doubt->id, NULL, &error))
    g_message ("%s", error->message);
  inf_store_unref (doubt->store);
}

static void
on_damage_reported (InfLinkCall *call, gpointer user_data)
{
  InfFileServer *self = user_data;
  InfObjectId id;

  if (inf_file_id_decode (INF_KIND_FILE_DAMAGED, &id, inf_link_call_get_request (call), NULL)
      && may_fetch (self, inf_link_call_get_peer_id (call), &id, NULL)
      && g_hash_table_add (self->doubted, g_memdup2 (&id, sizeof id)))
    {
      const Doubt doubt = { inf_store_ref (self->store), id };
      g_thread_pool_push (self->checker, g_memdup2 (&doubt, sizeof doubt), NULL);
    }
  inf_link_call_return (call, NULL);
}

/**
 * inf_file_server_new:
 * @links: stopped before the server is freed
 * @store: (transfer none): outlives the server, and so does @traffic
 * @is_shared: (nullable): %NULL: everything is
 * @user_data: for @is_shared
 */
InfFileServer *
inf_file_server_new (InfLinks *links, InfStore *store, InfTraffic *traffic,
                     InfFileIsShared is_shared, gpointer user_data)
{
  InfFileServer *self = g_new0 (InfFileServer, 1);

  self->store = store;
  self->traffic = traffic;
  self->is_shared = is_shared;
  self->user_data = user_data;
  self->served = g_ptr_array_new_with_free_func (served_free);
  self->offers = g_ptr_array_new ();
  self->ended = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  self->doubted = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  self->checker = g_thread_pool_new (check_in_thread, NULL, 1, FALSE, NULL);
  inf_links_add_service (links, INF_SERVICE_OBJECTS, on_objects_wanted, self, NULL);
  inf_links_add_service (links, INF_SERVICE_CHUNKS, on_chunks_wanted, self, NULL);
  inf_links_add_method (links, INF_METHOD_FILES_DAMAGED, INF_LINK_METHOD_MEMBERS,
                        on_damage_reported, self, NULL);
  return self;
}

void
inf_file_server_free (InfFileServer *server)
{
  g_clear_handle_id (&server->seating_timer, g_source_remove);
  g_ptr_array_unref (server->served);
  g_ptr_array_unref (server->offers);
  g_hash_table_unref (server->ended);
  g_hash_table_unref (server->doubted);
  g_thread_pool_free (server->checker, FALSE, FALSE);
  g_free (server);
}

/* Lets fellows in. @offer is borrowed until inf_file_server_withdraw(). */
void
inf_file_server_offer (InfFileServer *server, const InfPartialOffer *offer)
{
  g_ptr_array_add (server->offers, (gpointer)offer);
}

/* Tells them that chunk @index is here now. */
void
inf_file_server_announce (InfFileServer *server, const InfPartialOffer *offer, guint index)
{
  for (guint i = 0; i < server->served->len; i++)
    {
      const Served *served = server->served->pdata[i];
      if (served->offer == offer)
        inf_chunk_upload_tell_have (served->chunks, index);
    }
}

/* Lets no more in. Those who are in may go on if the object @is_complete. */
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

/* Returns: whether an object is shared, or granted to that peer */
gboolean
inf_file_server_admits (InfFileServer *server, const InfPeerId *peer_id, const InfObjectId *id)
{
  return inf_store_is_granted (server->store, id, peer_id) || !server->is_shared
         || server->is_shared (id, server->user_data);
}

/* Returns: the monotonic time at which a peer last took something of what it had asked for; 0:
 * never */
gint64
inf_file_server_get_served_us (InfFileServer *server, const InfPeerId *peer_id)
{
  const gint64 *ended_us = g_hash_table_lookup (server->ended, peer_id);
  gint64 served_us = ended_us ? *ended_us : 0;

  for (guint i = 0; i < server->served->len; i++)
    {
      const Served *served = server->served->pdata[i];
      if (inf_peer_id_equal (&served->peer_id, peer_id))
        served_us = MAX (served_us, get_moved_us (served));
    }
  return served_us;
}
