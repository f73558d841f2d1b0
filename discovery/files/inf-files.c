#include "discovery/files/inf-files.h"

#include "common/inf-error.h"
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/inf-download.h"
#include "discovery/files/swarm/inf-swarm.h"

/* A fetch (one call of inf_files_fetch_async()) has two parts. Its small objects go to
 * InfFetchPlan as one set, and this file opens a channel and a download for each request that
 * the plan makes. Each large object is downloaded in chunks from several peers, by an InfSwarm. */

#define TICK_MS 500
/* How many large objects one fetch downloads at a time. Two keep the link busy while one
 * download starts or finishes. */
#define MAX_SWARMS 2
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
  InfFetchPlan *plan;
  GHashTable *requests; /* request id → Request */
  GHashTable *swarms;   /* InfObject → InfSwarm */
  GHashTable *fetches;  /* fetch id → Fetch */
  guint last_fetch;
  guint timer;
};

G_DEFINE_FINAL_TYPE (InfFiles, inf_files, G_TYPE_OBJECT)

typedef struct
{
  InfFiles *files;
  guint id;
  InfPeerId source;
  GArray *objects; /* of InfObject */
  InfDownload *download;
  GCancellable *cancellable; /* cancels opening the channel */
  InfLinkChannel *channel;   /* NULL until the channel is open */
  GError *failure;           /* set if the channel failed to open */
  guint n_pending;           /* steps still running, of two: open and download */
} Request;

typedef struct
{
  guint id;
  /* The id under which InfFetchPlan tracks this fetch's small objects; 0 if none are pending. */
  guint want;
  guint64 small_bytes;
  GArray *large;      /* of InfObject: large objects not yet started (a stack) */
  GPtrArray *swarms;  /* of InfSwarm, borrowed: running large downloads */
  GPtrArray *seeders; /* of InfPeerId: peers that have the objects */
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
  g_hash_table_unref (self->requests);
  g_hash_table_unref (self->fetches);
  g_hash_table_unref (self->swarms);
  inf_fetch_plan_free (self->plan);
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

static char *
dup_source_name (const InfPeerId *source, gpointer user_data)
{
  return inf_links_dup_peer_name (INF_FILES (user_data)->context.links, source);
}

static void
inf_files_init (InfFiles *self)
{
  self->plan = inf_fetch_plan_new (dup_source_name, self);
  self->arrived = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  self->peers = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->requests = g_hash_table_new (NULL, NULL);
  self->fetches = g_hash_table_new (NULL, NULL);
  self->swarms = g_hash_table_new_full (inf_object_hash, inf_object_equal, NULL,
                                        (GDestroyNotify)inf_swarm_free);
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

static void
close_channel (Request *request)
{
  if (request->channel)
    inf_link_channel_close (request->channel);
  else if (!request->failure)
    g_cancellable_cancel (request->cancellable);
}

/* Tells the download plan that object @index of @request did not arrive. Errors caused by the
 * sending peer are prefixed with the peer's name. */
static void
report_missed (InfFiles *self, const Request *request, guint index, const GError *failure)
{
  g_autofree char *source = inf_links_dup_peer_name (self->context.links, &request->source);
  g_autoptr (GError) error = g_error_copy (failure);

  if (!g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
      && !g_error_matches (error, INF_ERROR, INF_ERROR_FAILED))
    g_prefix_error (&error, "%s: ", source);
  inf_fetch_plan_missed (self->plan, request->id, index, error);
}

/* Cleans up once both the channel opening and the download have finished. */
static void
finish_request (Request *request)
{
  if (--request->n_pending > 0)
    return;
  g_autoptr (InfFiles) self = request->files;
  for (guint i = 0; i < request->objects->len; i++)
    {
      const InfObject *object = &g_array_index (request->objects, InfObject, i);
      const GError *failure = inf_download_get_error (request->download, i);
      if (failure)
        report_missed (self, request, i, failure);
      else if (inf_fetch_plan_arrived (self->plan, request->id, i))
        record_arrival (self, &object->id);
      else
        inf_store_remove_unneeded (self->context.store, &object->id, NULL);
    }
  /* If this node cancelled the request, the per-object errors already give the reason. */
  inf_fetch_plan_ended (self->plan, request->id,
                        g_cancellable_is_cancelled (request->cancellable) ? NULL
                                                                          : request->failure);
  close_channel (request);
  g_hash_table_remove (self->requests, GUINT_TO_POINTER (request->id));
  g_clear_object (&request->channel);
  g_object_unref (request->cancellable);
  g_clear_error (&request->failure);
  g_array_unref (request->objects);
  inf_download_unref (request->download);
  g_free (request);
  advance (self);
}

/* If the channel fails to open, the download's descriptor is closed, which ends the download. */
static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Request *request = user_data;

  request->channel = inf_file_request_open_finish (INF_LINKS (source), result, &request->failure);
  if (request->channel && g_cancellable_is_cancelled (request->cancellable))
    inf_link_channel_close (request->channel);
  finish_request (request);
}

/* Closes the channel, which is no longer needed. A pending open is left to finish, because its
 * error may explain why no data arrived. */
static void
on_download_ended (InfDownload *download, gpointer user_data)
{
  Request *request = user_data;

  if (request->channel)
    inf_link_channel_close (request->channel);
  finish_request (request);
}

static void
begin_request (InfFiles *self, const InfFetchAction *action)
{
  Request *request = g_new0 (Request, 1);
  InfSplice splice = { .in_fd = -1, .out_fd = -1 };
  g_autoptr (GError) error = NULL;

  request->download
      = inf_download_start (self->context.store, self->context.traffic, action->objects,
                            on_download_ended, request, &splice.out_fd, &error);
  if (!request->download)
    {
      inf_fetch_plan_ended (self->plan, action->request, error);
      g_free (request);
      return;
    }
  request->files = g_object_ref (self);
  request->id = action->request;
  request->source = action->source;
  request->objects = g_array_ref (action->objects);
  request->cancellable = g_cancellable_new ();
  request->n_pending = 2;
  g_hash_table_insert (self->requests, GUINT_TO_POINTER (request->id), request);
  g_autoptr (GBytes) header
      = inf_file_request_encode ((const InfObject *)action->objects->data, action->objects->len);
  inf_links_open_channel_async (self->context.links, &action->source, INF_SERVICE_OBJECTS, header,
                                &splice, request->cancellable, on_opened, request);
}

static void
stop_request (InfFiles *self, guint id)
{
  Request *request = g_hash_table_lookup (self->requests, GUINT_TO_POINTER (id));

  if (!request)
    return;
  inf_download_stop (request->download);
  close_channel (request);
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

/* Starts downloading the next large objects of @fetch. If another fetch is already downloading
 * one of them, the two share that download. */
static void
join_swarms (InfFiles *self, Fetch *fetch)
{
  while (fetch->large->len > 0 && fetch->swarms->len < MAX_SWARMS)
    {
      const InfObject object = g_array_index (fetch->large, InfObject, fetch->large->len - 1);
      InfSwarm *swarm = g_hash_table_lookup (self->swarms, &object);

      g_array_set_size (fetch->large, fetch->large->len - 1);
      if (is_available (self, &object))
        {
          fetch->settled.got_bytes += object.size_bytes;
          continue;
        }
      if (!swarm)
        {
          swarm = inf_swarm_new (&self->context, &object);
          g_hash_table_insert (self->swarms, (gpointer)inf_swarm_get_object (swarm), swarm);
        }
      if (fetch->is_resumable)
        inf_swarm_make_resumable (swarm);
      for (guint i = 0; i < fetch->seeders->len; i++)
        inf_swarm_add_seeder (swarm, fetch->seeders->pdata[i]);
      g_ptr_array_add (fetch->swarms, swarm);
    }
}

static void
settle_part (Fetch *fetch, guint64 size_bytes, const InfPeerId *source, const GError *error)
{
  fetch->settled.got_bytes += size_bytes;
  fetch->settled.source = *source;
  if (error && !fetch->error)
    fetch->error = g_error_copy (error);
}

static void
on_swarm_ended (InfSwarm *swarm, const GError *error, gpointer user_data)
{
  InfFiles *self = user_data;
  g_autoptr (GList) fetches = g_hash_table_get_values (self->fetches);
  InfFetchProgress progress;

  if (!error)
    record_arrival (self, &inf_swarm_get_object (swarm)->id);
  inf_swarm_get_progress (swarm, &progress);
  for (GList *fetch = fetches; fetch; fetch = fetch->next)
    if (g_ptr_array_remove (((Fetch *)fetch->data)->swarms, swarm))
      settle_part (fetch->data, progress.size_bytes, &progress.source, error);
  g_hash_table_remove (self->swarms, inf_swarm_get_object (swarm));
  advance (self);
}

static gboolean
has_want (gpointer id, gpointer fetch, gpointer want)
{
  return ((Fetch *)fetch)->want == GPOINTER_TO_UINT (want);
}

static gboolean
has_swarm (gpointer id, gpointer fetch, gpointer swarm)
{
  return g_ptr_array_find (((Fetch *)fetch)->swarms, swarm, NULL);
}

static void
end_want (InfFiles *self, const InfFetchAction *action)
{
  Fetch *fetch = g_hash_table_find (self->fetches, has_want, GUINT_TO_POINTER (action->want));

  fetch->want = 0;
  settle_part (fetch, fetch->small_bytes, &action->source, action->error);
}

static void
end_fetch (InfFiles *self, Fetch *fetch)
{
  g_autoptr (GTask) task = fetch->task;

  g_hash_table_remove (self->fetches, GUINT_TO_POINTER (fetch->id));
  inf_fetch_plan_drop (self->plan, fetch->want);
  for (guint i = 0; i < fetch->swarms->len; i++)
    if (!g_hash_table_find (self->fetches, has_swarm, fetch->swarms->pdata[i]))
      g_hash_table_remove (self->swarms, inf_swarm_get_object (fetch->swarms->pdata[i]));
  if (fetch->cancel_handler)
    g_cancellable_disconnect (g_task_get_cancellable (task), fetch->cancel_handler);
  if (!fetch->error && fetch->progress)
    fetch->progress (&fetch->settled, fetch->progress_data);
  if (fetch->error)
    g_task_return_error (task, fetch->error);
  else
    g_task_return_boolean (task, TRUE);
  g_array_unref (fetch->large);
  g_ptr_array_unref (fetch->swarms);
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
      if (inf_fetch_plan_get_progress (self->plan, fetch->want, &part))
        add_progress (&progress, &part);
      for (guint i = 0; i < fetch->swarms->len; i++)
        {
          inf_swarm_get_progress (fetch->swarms->pdata[i], &part);
          add_progress (&progress, &part);
        }
      fetch->progress (&progress, fetch->progress_data);
    }
}

static gboolean
on_tick (gpointer user_data)
{
  g_autoptr (InfFiles) self = g_object_ref (user_data);
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, self->requests);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      const Request *request = value;
      inf_fetch_plan_set_position (self->plan, request->id,
                                   inf_download_get_position (request->download),
                                   g_get_monotonic_time ());
    }
  advance (self);
  report_progress (self);
  if (g_hash_table_size (self->fetches) > 0)
    return G_SOURCE_CONTINUE;
  self->timer = 0;
  return G_SOURCE_REMOVE;
}

/* Starts the next large downloads of a fetch. Returns whether the fetch has completed or failed. */
static gboolean
advance_fetch (gpointer id, gpointer value, gpointer self)
{
  Fetch *fetch = value;

  if (!fetch->error && g_cancellable_is_cancelled (g_task_get_cancellable (fetch->task)))
    fetch->error
        = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the transfer was cancelled");
  if (!fetch->error)
    join_swarms (self, fetch);
  return fetch->error || (fetch->want == 0 && fetch->swarms->len == 0);
}

/* Performs the plan's actions and completes finished fetches. It loops because a callback may
 * start another fetch. */
static void
advance (InfFiles *self)
{
  g_autoptr (InfFiles) self_ref = g_object_ref (self);
  Fetch *finished;

  for (;;)
    {
      g_autoptr (InfFetchAction) action = inf_fetch_plan_next (self->plan, g_get_monotonic_time ());

      if (action && action->type == INF_FETCH_REQUEST)
        begin_request (self, action);
      else if (action && action->type == INF_FETCH_STOP)
        stop_request (self, action->request);
      else if (action)
        end_want (self, action);
      else if ((finished = g_hash_table_find (self->fetches, advance_fetch, self)))
        end_fetch (self, finished);
      else
        break;
    }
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

/**
 * inf_files_fetch_async:
 * @source: a peer that is expected to have the objects
 * @objects: (array length=n_objects): the objects to download; the caller must hold an
 *   inf_store_pin() on each
 * @cancellable: (nullable)
 * @progress: (nullable)
 * @callback: called when all objects are verified and stored, or one has failed
 *
 * Downloads objects. There is no overall timeout as long as data keeps arriving. Concurrent fetches
 * of the same object share one download.
 *
 * Returns: an id for inf_files_add_source() and inf_files_make_resumable()
 */
guint
inf_files_fetch_async (InfFiles *files, const InfPeerId *source, const InfObject *objects,
                       guint n_objects, GCancellable *cancellable, InfFilesProgressFunc progress,
                       gpointer progress_data, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (inf_object_hash, inf_object_equal);
  g_autoptr (GArray) small = g_array_new (FALSE, FALSE, sizeof (InfObject));
  Fetch *fetch = g_new0 (Fetch, 1);
  guint id = fetch->id = ++files->last_fetch;
  guint64 largest_bytes = 0;

  fetch->large = g_array_new (FALSE, FALSE, sizeof (InfObject));
  fetch->swarms = g_ptr_array_new ();
  fetch->seeders = g_ptr_array_new_with_free_func (g_free);
  g_ptr_array_add (fetch->seeders, inf_peer_id_copy (source));
  fetch->progress = progress;
  fetch->progress_data = progress_data;
  fetch->task = g_task_new (files, cancellable, callback, user_data);
  g_task_set_check_cancellable (fetch->task, FALSE);
  for (guint i = 0; i < n_objects; i++)
    {
      const InfObject *object = &objects[i];
      gboolean is_large = inf_object_is_chunked (object->size_bytes);

      if (!g_hash_table_add (seen, (gpointer)object) || is_available (files, object))
        continue;
      g_array_append_vals (is_large ? fetch->large : small, object, 1);
      fetch->settled.size_bytes += object->size_bytes;
      fetch->small_bytes += is_large ? 0 : object->size_bytes;
      largest_bytes = MAX (largest_bytes, object->size_bytes);
    }
  /* Check only that the largest object is not longer than the whole disk. The space needed is
   * not known yet, because the objects may be sparse files. */
  if (inf_store_has_space (files->context.store, largest_bytes, 0, &fetch->error) && small->len > 0)
    fetch->want
        = inf_fetch_plan_want (files->plan, (const InfObject *)small->data, small->len, source);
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
  inf_fetch_plan_add_source (files->plan, found->want, source);
  g_ptr_array_add (found->seeders, inf_peer_id_copy (source));
  for (guint i = 0; i < found->swarms->len; i++)
    inf_swarm_add_seeder (found->swarms->pdata[i], source);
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
