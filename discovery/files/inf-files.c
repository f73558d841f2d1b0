#include "discovery/files/inf-files.h"

#include "common/inf-error.h"
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/inf-pack-download.h"
#include "discovery/files/swarm/inf-swarm.h"

/* A fetch (one call of inf_files_fetch_async()) is divided into parts. A part is either a pack of
 * small objects, or one large object, which an InfSwarm downloads in chunks from several peers.
 * Fetches that have the same part share its download. */

#define TICK_MS 500
/* How many parts one fetch downloads at a time. Two keep the link busy while one download starts
 * or finishes. */
#define MAX_DOWNLOADS_PER_FETCH 2
/* A busy source accepts only a few requests from each peer. */
#define MAX_PACKS_PER_SOURCE 4
/* A pack gets no further objects once it has this much content. */
#define FULL_PACK_BYTES (32 * 1024 * 1024)
/* How many received objects are remembered per peer. Beyond this limit, the peer has to resend
 * objects that it already sent for an earlier job. */
#define MAX_ARRIVED 100000

struct _InfFiles
{
  GObject parent;

  /* For an instance from inf_files_ref_for_peer(), the node's main instance; otherwise NULL. */
  InfFiles *service;
  /* The peer on whose behalf this instance downloads; see inf_files_ref_for_peer(). */
  InfPeerId peer;
  GHashTable *arrived;     /* set of InfObjectId downloaded on behalf of @peer */
  GHashTable *peers;       /* InfPeerId → per-peer InfFiles, borrowed */
  InfSwarmContext context; /* its pointers belong to the main InfFiles */
  InfFilesConfig config;
  GPtrArray *downloads; /* of Download */
  GHashTable *fetches;  /* fetch id → Fetch */
  guint last_fetch;
  guint timer;
};

G_DEFINE_FINAL_TYPE (InfFiles, inf_files, G_TYPE_OBJECT)

typedef struct
{
  InfFiles *files;
  GArray *part; /* of InfObject */
  InfPeerId first_source;
  InfPackDownload *pack; /* either this or @swarm is NULL */
  InfSwarm *swarm;
} Download;

typedef struct
{
  guint id;
  GPtrArray *parts;     /* of GArray of InfObject: those not yet started (a stack) */
  GPtrArray *downloads; /* of Download, borrowed */
  GPtrArray *seeders;   /* of InfPeerId: peers that have the objects */
  gboolean is_resumable;
  InfFetchProgress settled; /* progress of the finished downloads only */
  GError *error;
  GTask *task;
  gulong cancel_handler;
  InfFilesProgressFunc progress;
  gpointer progress_data;
} Fetch;

static void advance (InfFiles *self);
static void on_swarm_ended (InfSwarm *swarm, const GError *error, gpointer user_data);

static void
clear_service (InfFiles *self)
{
  if (self->config.destroy)
    self->config.destroy (self->config.is_alive_data);
  inf_file_server_free (self->context.server);
  g_hash_table_unref (self->context.suspects);
  inf_traffic_unref (self->context.traffic);
  inf_store_unref (self->context.store);
  g_object_unref (self->context.links);
}

static void
inf_files_finalize (GObject *object)
{
  InfFiles *self = INF_FILES (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  g_hash_table_unref (self->fetches);
  g_ptr_array_unref (self->downloads);
  g_hash_table_unref (self->arrived);
  g_hash_table_unref (self->peers);
  if (self->service)
    g_hash_table_remove (self->service->peers, &self->peer);
  else
    clear_service (self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_files_parent_class)->finalize (object);
}

static void
inf_files_class_init (InfFilesClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_files_finalize;
  g_signal_new ("upload-started", INF_TYPE_FILES, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
download_free (gpointer data)
{
  Download *download = data;

  g_clear_pointer (&download->pack, inf_pack_download_free);
  g_clear_pointer (&download->swarm, inf_swarm_free);
  g_array_unref (download->part);
  g_free (download);
}

static void
inf_files_init (InfFiles *self)
{
  self->arrived = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  self->peers = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->fetches = g_hash_table_new (NULL, NULL);
  self->downloads = g_ptr_array_new_with_free_func (download_free);
}

static gboolean
is_peer_alive (const InfPeerId *peer_id, gpointer user_data)
{
  const InfFilesConfig *config = &INF_FILES (user_data)->config;

  return config->is_alive && config->is_alive (peer_id, config->is_alive_data);
}

static void
on_upload_started (gpointer self)
{
  g_signal_emit_by_name (self, "upload-started");
}

/**
 * inf_files_new:
 * @config: (nullable): copied
 *
 * Returns: (transfer full): the service for downloads and uploads, which must outlive the last
 *   channel of @links. It emits "upload-started" when it accepts a peer's request for file data.
 */
InfFiles *
inf_files_new (InfLinks *links, InfStore *store, const InfFilesConfig *config)
{
  InfFiles *self = g_object_new (INF_TYPE_FILES, NULL);

  if (config)
    self->config = *config;
  InfTraffic *traffic
      = self->config.traffic ? inf_traffic_ref (self->config.traffic) : inf_traffic_new (NULL);
  self->context = (InfSwarmContext){
    .links = g_object_ref (links),
    .store = inf_store_ref (store),
    .traffic = traffic,
    .server = inf_file_server_new (links, store, traffic, self->config.is_shared,
                                   self->config.is_shared_data, on_upload_started, self),
    .suspects = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL),
    .is_alive = is_peer_alive,
    .ended = on_swarm_ended,
    .user_data = self,
  };
  return self;
}

/**
 * inf_files_ref_for_peer:
 * @peer: the peer that lists the objects and may later read them: a submitter for inputs, or a host
 *   for outputs
 *
 * Returns an instance that downloads on behalf of @peer. Knowing a hash must not give access to
 * another job's file. So unless @peer is allowed to download an object from this node, it has to
 * send that object, even if this node already has it or is downloading it.
 *
 * Returns: (transfer full): an instance for inf_files_fetch_async(), shared by all jobs with that
 *   peer
 */
InfFiles *
inf_files_ref_for_peer (InfFiles *files, const InfPeerId *peer)
{
  InfFiles *self = g_hash_table_lookup (files->peers, peer);

  if (self)
    return g_object_ref (self);
  self = g_object_new (INF_TYPE_FILES, NULL);
  self->service = g_object_ref (files);
  self->peer = *peer;
  self->config = files->config;
  self->context = files->context;
  self->context.user_data = self;
  g_hash_table_insert (files->peers, &self->peer, self);
  return self;
}

/* Returns: the monotonic time at which file data was last sent to the peer, or 0 if never */
gint64
inf_files_get_served_us (InfFiles *files, const InfPeerId *peer_id)
{
  return inf_file_server_get_served_us (files->context.server, peer_id);
}

/* See inf_file_server_get_sent_bytes(). */
guint64
inf_files_get_sent_bytes (InfFiles *files, const InfPeerId *peer_id, const InfObjectId *id)
{
  return inf_file_server_get_sent_bytes (files->context.server, peer_id, id);
}

InfTraffic *
inf_files_get_traffic (InfFiles *files)
{
  return files->context.traffic;
}

static void
record_arrival (InfFiles *self, const InfObjectId *id)
{
  if (self->service && g_hash_table_size (self->arrived) < MAX_ARRIVED)
    g_hash_table_add (self->arrived, g_memdup2 (id, sizeof *id));
}

/* Returns whether the store already has @object and this instance may use it without a download.
 * The size must match as well as the hash, because disk usage is accounted by the sizes that
 * peers claim. */
static gboolean
is_available (InfFiles *self, const InfObject *object)
{
  const InfObjectId *id = &object->id;
  InfStoreObject stored;

  return inf_store_owns (self->context.store, id)
         && inf_store_stat (self->context.store, id, &stored)
         && stored.size_bytes == object->size_bytes
         && (!self->service || g_hash_table_contains (self->arrived, id)
             || inf_file_server_admits (self->context.server, &self->peer, id));
}

static void
get_download_progress (const Download *download, InfFetchProgress *ret_progress)
{
  if (download->pack)
    inf_pack_download_get_progress (download->pack, ret_progress);
  else
    inf_swarm_get_progress (download->swarm, ret_progress);
}

static void
add_download_source (Download *download, const InfPeerId *source)
{
  if (download->pack)
    inf_pack_download_add_source (download->pack, source);
  else
    inf_swarm_add_seeder (download->swarm, source);
}

static void
end_download (gpointer user_data, const GError *error)
{
  Download *download = user_data;
  InfFiles *self = download->files;
  g_autoptr (GList) fetches = g_hash_table_get_values (self->fetches);
  InfFetchProgress progress;

  for (guint i = 0; !error && i < download->part->len; i++)
    record_arrival (self, &g_array_index (download->part, InfObject, i).id);
  get_download_progress (download, &progress);
  for (GList *item = fetches; item; item = item->next)
    {
      Fetch *fetch = item->data;

      if (!g_ptr_array_remove (fetch->downloads, download))
        continue;
      fetch->settled.got_bytes += progress.size_bytes;
      fetch->settled.source = progress.source;
      if (error && !fetch->error)
        fetch->error = g_error_copy (error);
    }
  g_ptr_array_remove (self->downloads, download);
  advance (self);
}

static Download *
find_download (InfFiles *self, const InfObject *objects, guint n_objects)
{
  for (guint i = 0; i < self->downloads->len; i++)
    {
      const GArray *part = ((Download *)self->downloads->pdata[i])->part;

      if (part->len == n_objects && memcmp (part->data, objects, n_objects * sizeof *objects) == 0)
        return self->downloads->pdata[i];
    }
  return NULL;
}

static void
on_swarm_ended (InfSwarm *swarm, const GError *error, gpointer self)
{
  end_download (find_download (self, inf_swarm_get_object (swarm), 1), error);
}

/* Returns: (transfer none) (nullable): a download without sources; %NULL if @part has to wait */
static Download *
add_download (InfFiles *self, GArray *part, const InfPeerId *first_source)
{
  const InfSwarmContext *context = &self->context;
  const InfObject *first = (const InfObject *)part->data;
  gboolean is_large = inf_object_is_chunked (first->size_bytes);
  guint n_packs = 0;

  for (guint i = 0; i < self->downloads->len; i++)
    {
      const Download *other = self->downloads->pdata[i];
      n_packs += other->pack && inf_peer_id_equal (&other->first_source, first_source);
    }
  if (!is_large && n_packs >= MAX_PACKS_PER_SOURCE)
    return NULL;
  Download *download = g_new (Download, 1);
  *download = (Download){ self, g_array_ref (part), *first_source };
  if (is_large)
    download->swarm = inf_swarm_new (context, first);
  else
    download->pack = inf_pack_download_new (context->links, context->store, context->traffic, part,
                                            end_download, download);
  g_ptr_array_add (self->downloads, download);
  return download;
}

/* Returns: %FALSE if @part has to wait */
static gboolean
start_part (InfFiles *self, Fetch *fetch, GArray *part)
{
  /* Other fetches may have downloaded objects meanwhile. */
  for (; part->len > 0; g_array_set_size (part, part->len - 1))
    {
      const InfObject *last = &g_array_index (part, InfObject, part->len - 1);

      if (!is_available (self, last))
        break;
      fetch->settled.got_bytes += last->size_bytes;
    }
  if (part->len == 0)
    return TRUE;
  Download *download = find_download (self, (const InfObject *)part->data, part->len)
                           ?: add_download (self, part, fetch->seeders->pdata[0]);
  if (!download)
    return FALSE;
  if (download->swarm && fetch->is_resumable)
    inf_swarm_make_resumable (download->swarm);
  for (guint i = 0; i < fetch->seeders->len; i++)
    add_download_source (download, fetch->seeders->pdata[i]);
  g_ptr_array_add (fetch->downloads, download);
  return TRUE;
}

static gboolean
has_download (gpointer id, gpointer fetch, gpointer download)
{
  return g_ptr_array_find (((Fetch *)fetch)->downloads, download, NULL);
}

static void
end_fetch (InfFiles *self, Fetch *fetch)
{
  g_autoptr (GTask) task = fetch->task;

  g_hash_table_remove (self->fetches, GUINT_TO_POINTER (fetch->id));
  for (guint i = 0; i < fetch->downloads->len; i++)
    if (!g_hash_table_find (self->fetches, has_download, fetch->downloads->pdata[i]))
      g_ptr_array_remove (self->downloads, fetch->downloads->pdata[i]);
  if (fetch->cancel_handler)
    g_cancellable_disconnect (g_task_get_cancellable (task), fetch->cancel_handler);
  if (!fetch->error && fetch->progress)
    fetch->progress (&fetch->settled, fetch->progress_data);
  if (fetch->error)
    g_task_return_error (task, fetch->error);
  else
    g_task_return_boolean (task, TRUE);
  g_ptr_array_unref (fetch->parts);
  g_ptr_array_unref (fetch->downloads);
  g_ptr_array_unref (fetch->seeders);
  g_free (fetch);
}

static void
add_progress (InfFetchProgress *sum, const InfFetchProgress *part)
{
  if (part->n_sources > sum->n_sources)
    sum->source = part->source;
  sum->n_sources = MAX (sum->n_sources, part->n_sources);
  sum->got_bytes += part->got_bytes;
  sum->rate += part->rate;
}

static void
report_progress (InfFiles *self)
{
  g_autoptr (GList) ids = g_hash_table_get_keys (self->fetches);

  for (GList *id = ids; id; id = id->next)
    {
      const Fetch *fetch = g_hash_table_lookup (self->fetches, id->data);
      if (!fetch || !fetch->progress)
        continue;
      InfFetchProgress progress = fetch->settled, part;
      for (guint i = 0; i < fetch->downloads->len; i++)
        {
          get_download_progress (fetch->downloads->pdata[i], &part);
          add_progress (&progress, &part);
        }
      fetch->progress (&progress, fetch->progress_data);
    }
}

static gboolean
on_tick (gpointer user_data)
{
  g_autoptr (InfFiles) self = g_object_ref (user_data);

  for (guint i = 0; i < self->downloads->len; i++)
    {
      const Download *download = self->downloads->pdata[i];
      if (download->pack)
        inf_pack_download_tick (download->pack, g_get_monotonic_time ());
    }
  advance (self);
  report_progress (self);
  if (g_hash_table_size (self->fetches) > 0)
    return G_SOURCE_CONTINUE;
  self->timer = 0;
  return G_SOURCE_REMOVE;
}

/* Starts the next downloads of a fetch. Returns whether the fetch has completed or failed. */
static gboolean
advance_fetch (gpointer id, gpointer value, gpointer self)
{
  Fetch *fetch = value;

  if (!fetch->error && g_cancellable_is_cancelled (g_task_get_cancellable (fetch->task)))
    fetch->error
        = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the transfer was cancelled");
  while (!fetch->error && fetch->parts->len > 0 && fetch->downloads->len < MAX_DOWNLOADS_PER_FETCH
         && start_part (self, fetch, fetch->parts->pdata[fetch->parts->len - 1]))
    g_ptr_array_remove_index (fetch->parts, fetch->parts->len - 1);
  return fetch->error || (fetch->parts->len == 0 && fetch->downloads->len == 0);
}

/* Completes finished fetches one at a time, because a callback may start another fetch. */
static void
advance (InfFiles *self)
{
  g_autoptr (InfFiles) self_ref = g_object_ref (self);
  Fetch *finished;

  while ((finished = g_hash_table_find (self->fetches, advance_fetch, self)))
    end_fetch (self, finished);
  if (self->timer == 0 && g_hash_table_size (self->fetches) > 0)
    self->timer = g_timeout_add (TICK_MS, on_tick, self);
}

static gboolean
advance_later (gpointer files)
{
  advance (files);
  return G_SOURCE_REMOVE;
}

/* Handles the cancellation in an idle callback. Completing the fetch disconnects this handler,
 * which would deadlock while the handler is running. */
static void
on_cancelled (GCancellable *cancellable, gpointer user_data)
{
  g_idle_add_full (G_PRIORITY_DEFAULT, advance_later, g_object_ref (user_data), g_object_unref);
}

static GArray *
add_part (Fetch *fetch)
{
  GArray *part = g_array_new (FALSE, FALSE, sizeof (InfObject));

  g_ptr_array_add (fetch->parts, part);
  return part;
}

/* Divides the missing objects into parts, or sets the error of @fetch. */
static void
divide_fetch (InfFiles *self, Fetch *fetch, const InfObject *objects, guint n_objects)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (inf_object_hash, inf_object_equal);
  guint64 largest_bytes = 0, pack_bytes = 0;
  GArray *pack = NULL;

  for (guint i = 0; i < n_objects; i++)
    {
      const InfObject *object = &objects[i];

      if (!g_hash_table_add (seen, (gpointer)object) || is_available (self, object))
        continue;
      fetch->settled.size_bytes += object->size_bytes;
      largest_bytes = MAX (largest_bytes, object->size_bytes);
      if (object->size_bytes >= INF_CHUNKED_MIN_BYTES)
        {
          g_array_append_vals (add_part (fetch), object, 1);
          continue;
        }
      if (!pack || pack->len == INF_FILE_REQUEST_MAX_OBJECTS || pack_bytes >= FULL_PACK_BYTES)
        {
          pack = add_part (fetch);
          pack_bytes = 0;
        }
      g_array_append_vals (pack, object, 1);
      pack_bytes += object->size_bytes;
    }
  /* Check only that the largest object is not longer than the whole disk. The space needed is
   * not known yet, because the objects may be sparse files. */
  if (inf_store_has_space (self->context.store, largest_bytes, 0, &fetch->error)
      && largest_bytes > INF_CHUNKED_MAX_BYTES)
    inf_error_set (&fetch->error, INF_ERROR_INVALID, "cannot transfer a file larger than 4 TiB");
}

/**
 * inf_files_fetch_async:
 * @source: a peer that is expected to have the objects
 * @objects: (array length=n_objects): the objects to download; the caller must hold an
 *   inf_store_pin() on each
 * @cancellable: (nullable)
 * @progress: (nullable)
 * @callback: called when all objects are verified and stored, or one has failed
 *
 * Downloads objects. There is no overall timeout as long as data keeps arriving.
 *
 * Returns: an id for inf_files_add_source() and inf_files_make_resumable()
 */
guint
inf_files_fetch_async (InfFiles *files, const InfPeerId *source, const InfObject *objects,
                       guint n_objects, GCancellable *cancellable, InfFilesProgressFunc progress,
                       gpointer progress_data, GAsyncReadyCallback callback, gpointer user_data)
{
  Fetch *fetch = g_new0 (Fetch, 1);
  guint id = fetch->id = ++files->last_fetch;

  fetch->parts = g_ptr_array_new_with_free_func ((GDestroyNotify)g_array_unref);
  fetch->downloads = g_ptr_array_new ();
  fetch->seeders = g_ptr_array_new_with_free_func (g_free);
  g_ptr_array_add (fetch->seeders, inf_peer_id_copy (source));
  fetch->progress = progress;
  fetch->progress_data = progress_data;
  fetch->task = g_task_new (files, cancellable, callback, user_data);
  g_task_set_check_cancellable (fetch->task, FALSE);
  divide_fetch (files, fetch, objects, n_objects);
  g_hash_table_insert (files->fetches, GUINT_TO_POINTER (id), fetch);
  if (cancellable)
    fetch->cancel_handler
        = g_cancellable_connect (cancellable, G_CALLBACK (on_cancelled), files, NULL);
  g_idle_add_full (G_PRIORITY_DEFAULT, advance_later, g_object_ref (files), g_object_unref);
  return id;
}

/**
 * inf_files_fetch_finish:
 * @error: #INF_ERROR_CORRUPT for a hash or size mismatch, #INF_ERROR_NOT_FOUND,
 *   #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_TIMED_OUT after a minute without data,
 *   #INF_ERROR_CANCELLED, or an error from the link or the store
 */
gboolean
inf_files_fetch_finish (InfFiles *files, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/**
 * inf_files_add_source:
 *
 * Adds another peer that is expected to have all objects of @fetch. Does nothing if the fetch has
 * ended.
 */
void
inf_files_add_source (InfFiles *files, guint fetch, const InfPeerId *source)
{
  Fetch *found = g_hash_table_lookup (files->fetches, GUINT_TO_POINTER (fetch));

  if (!found)
    return;
  g_ptr_array_add (found->seeders, inf_peer_id_copy (source));
  for (guint i = 0; i < found->downloads->len; i++)
    add_download_source (found->downloads->pdata[i], source);
  advance (files);
}

/**
 * inf_files_make_resumable:
 * @fetch: an id that inf_files_fetch_async() has just returned
 *
 * Makes the large objects of @fetch resume from an earlier partial download, even across a restart
 * of the node.
 */
void
inf_files_make_resumable (InfFiles *files, guint fetch)
{
  ((Fetch *)g_hash_table_lookup (files->fetches, GUINT_TO_POINTER (fetch)))->is_resumable = TRUE;
}
