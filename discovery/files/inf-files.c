#include "discovery/files/inf-files.h"

#include "common/inf-error.h"
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/inf-download.h"
#include "discovery/files/swarm/inf-swarm.h"

/* A fetch has two parts. Its small objects are one want of InfFetchPlan, whose driver this is: a
 * channel and a download for each of the plan's requests. Each large one has a swarm. */

#define TICK_MS 500
/* Of one fetch at a time: the link stays busy while one of them begins or ends. */
#define MAX_SWARMS 2
/* Beyond that, a peer sends again what it has sent for another job. */
#define MAX_ARRIVED 100000

struct _InfFiles
{
  GObject parent;

  InfFiles *service;       /* NULL in the service itself; else this fetches for one peer */
  InfPeerId peer;          /* that one */
  GHashTable *arrived;     /* a set of InfObjectId: what that one has sent */
  GHashTable *peers;       /* InfPeerId → InfFiles, borrowed */
  InfSwarmContext context; /* what it points to is the service's */
  InfFilesOwner owner;
  InfFetchPlan *plan;
  GHashTable *requests; /* the plan's number → Request */
  GHashTable *sources;  /* InfPeerId → InfEndpoint: where it was last */
  GHashTable *swarms;   /* InfObject → InfSwarm */
  GHashTable *fetches;  /* its id → Fetch */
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
  GCancellable *cancellable; /* of opening the channel */
  InfLinkChannel *channel;   /* NULL before */
  GError *problem;           /* why there is no channel */
  guint n_pending;           /* the opening and the download, as far as they are not over */
} Request;

typedef struct
{
  guint id;
  guint want; /* 0 once the small objects are here */
  guint64 small_bytes;
  GArray *large;      /* of InfObject: those that wait for their turn, the next one last */
  GPtrArray *swarms;  /* borrowed */
  GPtrArray *holders; /* of InfEndpoint */
  gboolean is_resumable;
  InfMovement settled; /* without what is under way */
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
  if (self->owner.destroy)
    self->owner.destroy (self->owner.locate_data);
  inf_file_server_free (self->context.server);
  g_hash_table_unref (self->context.marked);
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
  g_hash_table_unref (self->sources);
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
}

static void
inf_files_init (InfFiles *self)
{
  self->plan = inf_fetch_plan_new ();
  self->arrived = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  self->peers = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->requests = g_hash_table_new (NULL, NULL);
  self->fetches = g_hash_table_new (NULL, NULL);
  self->sources = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free,
                                         (GDestroyNotify)inf_endpoint_unref);
  self->swarms = g_hash_table_new_full (inf_object_id_hash, inf_object_equal, NULL,
                                        (GDestroyNotify)inf_swarm_free);
}

static InfEndpoint *
locate_peer (const InfPeerId *peer_id, gpointer user_data)
{
  const InfFilesOwner *owner = &INF_FILES (user_data)->owner;

  return owner->locate ? owner->locate (peer_id, owner->locate_data) : NULL;
}

/**
 * inf_files_new:
 * @links: how peers are reached
 * @store: where objects are
 * @owner: (nullable): what the node around it knows; copied
 *
 * Returns: (transfer full): the service, for both directions; outlives the links' last channel
 */
InfFiles *
inf_files_new (InfLinks *links, InfStore *store, const InfFilesOwner *owner)
{
  InfFiles *self = g_object_new (INF_TYPE_FILES, NULL);

  if (owner)
    self->owner = *owner;
  InfTraffic *traffic
      = self->owner.traffic ? inf_traffic_ref (self->owner.traffic) : inf_traffic_new (NULL);
  self->context = (InfSwarmContext){
    .links = g_object_ref (links),
    .store = inf_store_ref (store),
    .traffic = traffic,
    .server = inf_file_server_new (links, store, traffic, self->owner.is_shared,
                                   self->owner.is_shared_data),
    .marked = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL),
    .locate = locate_peer,
    .ended = on_swarm_ended,
    .user_data = self,
  };
  return self;
}

/**
 * inf_files_ref_for_peer:
 * @files: the service
 * @peer: who names what is fetched, and may get to read it: a client its inputs, a host its outputs
 *
 * To know a hash must not be enough to get another job's file. So what that peer could not fetch
 * from this node, it has to send, also when that is here or on its way for somebody else.
 *
 * Returns: (transfer full): for inf_files_fetch_async(); shared by all jobs with that peer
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
  self->owner = files->owner;
  self->context = files->context;
  self->context.user_data = self;
  g_hash_table_insert (files->peers, &self->peer, self);
  return self;
}

/* See inf_file_server_get_served_us(). */
gint64
inf_files_get_served_us (InfFiles *files, const InfPeerId *peer_id)
{
  return inf_file_server_get_served_us (files->context.server, peer_id);
}

InfTraffic *
inf_files_get_traffic (InfFiles *files)
{
  return files->context.traffic;
}

static void
note_arrival (InfFiles *self, const InfObjectId *id)
{
  if (self->service && g_hash_table_size (self->arrived) < MAX_ARRIVED)
    g_hash_table_add (self->arrived, g_memdup2 (id, sizeof *id));
}

/* Requests: what the plan asks for */

static void
close_channel (Request *request)
{
  if (request->channel)
    inf_link_channel_close (request->channel);
  else if (!request->problem)
    g_cancellable_cancel (request->cancellable);
}

/* What is the sender's fault bears its name. */
static void
tell_missed (InfFiles *self, const Request *request, guint index, const GError *problem)
{
  g_autofree char *source = inf_peer_id_to_short (&request->source);
  g_autoptr (GError) error = g_error_copy (problem);

  if (!g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
      && !g_error_matches (error, INF_ERROR, INF_ERROR_FAILED))
    g_prefix_error (&error, "%s: ", source);
  inf_fetch_plan_missed (self->plan, request->id, index, error);
}

/* Once the channel was opened, or not, and the download has ended, whichever comes last. */
static void
finish_request (Request *request)
{
  if (--request->n_pending > 0)
    return;
  g_autoptr (InfFiles) self = request->files;
  for (guint i = 0; i < request->objects->len; i++)
    {
      const InfObject *object = &g_array_index (request->objects, InfObject, i);
      const GError *problem = inf_download_get_problem (request->download, i);
      if (problem)
        tell_missed (self, request, i, problem);
      else if (inf_fetch_plan_arrived (self->plan, request->id, i))
        note_arrival (self, &object->id);
      else
        inf_store_remove_unneeded (self->context.store, &object->id, NULL);
    }
  /* what this end gave up has its reason in the objects' problems */
  inf_fetch_plan_ended (self->plan, request->id,
                        g_cancellable_is_cancelled (request->cancellable) ? NULL
                                                                          : request->problem);
  close_channel (request);
  g_hash_table_remove (self->requests, GUINT_TO_POINTER (request->id));
  g_clear_object (&request->channel);
  g_object_unref (request->cancellable);
  g_clear_error (&request->problem);
  g_array_unref (request->objects);
  inf_download_unref (request->download);
  g_free (request);
  advance (self);
}

/* Where it can't be opened, the download's descriptor is closed, and it ends. */
static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Request *request = user_data;

  request->channel = inf_links_open_channel_finish (INF_LINKS (source), result, &request->problem);
  if (request->channel && g_cancellable_is_cancelled (request->cancellable))
    inf_link_channel_close (request->channel);
  finish_request (request);
}

/* What is left of the channel holds up nobody any more. An opening that is not over will be at
 * once, and may have the reason why nothing came. */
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
  InfSplice splice = { .in_fd = -1, .out_fd = -1, .err_fd = -1 };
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
  inf_links_open_channel_async (
      self->context.links, g_hash_table_lookup (self->sources, &action->source),
      INF_SERVICE_OBJECTS, header, &splice, request->cancellable, on_opened, request);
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

/* Fetches: what others here want */

/* Room is counted by the lengths that peers state, so the length has to be right too. */
static gboolean
is_at_hand (InfFiles *self, const InfObject *object)
{
  const InfObjectId *id = &object->id;
  InfStoreObject stored;

  return inf_store_owns (self->context.store, id)
         && inf_store_look (self->context.store, id, &stored)
         && stored.size_bytes == object->size_bytes
         && (!self->service || g_hash_table_contains (self->arrived, id)
             || inf_file_server_admits (self->context.server, &self->peer, id));
}

/* Gives the next large objects their turn, in a swarm of their own or in that of another fetch. */
static void
join_swarms (InfFiles *self, Fetch *fetch)
{
  while (fetch->large->len > 0 && fetch->swarms->len < MAX_SWARMS)
    {
      const InfObject object = g_array_index (fetch->large, InfObject, fetch->large->len - 1);
      InfSwarm *swarm = g_hash_table_lookup (self->swarms, &object);

      g_array_set_size (fetch->large, fetch->large->len - 1);
      if (is_at_hand (self, &object))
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
      for (guint i = 0; i < fetch->holders->len; i++)
        inf_swarm_add_holder (swarm, fetch->holders->pdata[i]);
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
  InfMovement movement;

  if (!error)
    note_arrival (self, &inf_swarm_get_object (swarm)->id);
  inf_swarm_look (swarm, &movement);
  for (GList *fetch = fetches; fetch; fetch = fetch->next)
    if (g_ptr_array_remove (((Fetch *)fetch->data)->swarms, swarm))
      settle_part (fetch->data, movement.size_bytes, &movement.source, error);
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
  g_ptr_array_unref (fetch->holders);
  g_free (fetch);
}

static void
add_movement (InfMovement *sum, const InfMovement *part)
{
  if (part->n_sources > sum->n_sources)
    sum->source = part->source;
  sum->n_sources = MAX (sum->n_sources, part->n_sources);
  sum->got_bytes += part->got_bytes;
  sum->rate += part->rate;
}

static void
tell_movement (InfFiles *self)
{
  g_autoptr (GList) ids = g_hash_table_get_keys (self->fetches);

  for (GList *id = ids; id; id = id->next)
    {
      const Fetch *fetch = g_hash_table_lookup (self->fetches, id->data);
      if (!fetch || !fetch->progress)
        continue;
      InfMovement movement = fetch->settled, part;
      if (inf_fetch_plan_look (self->plan, fetch->want, &part))
        add_movement (&movement, &part);
      for (guint i = 0; i < fetch->swarms->len; i++)
        {
          inf_swarm_look (fetch->swarms->pdata[i], &part);
          add_movement (&movement, &part);
        }
      fetch->progress (&movement, fetch->progress_data);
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
      inf_fetch_plan_moved (self->plan, request->id, inf_download_get_position (request->download),
                            g_get_monotonic_time ());
    }
  advance (self);
  tell_movement (self);
  if (g_hash_table_size (self->fetches) > 0)
    return G_SOURCE_CONTINUE;
  self->timer = 0;
  return G_SOURCE_REMOVE;
}

/* Returns whether the fetch is over. */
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

/* Does what the plan says, and ends the fetches that are over; who gets something may want more at
 * once. */
static void
advance (InfFiles *self)
{
  g_autoptr (InfFiles) keep = g_object_ref (self);
  Fetch *over;

  for (;;)
    {
      g_autoptr (InfFetchAction) action = inf_fetch_plan_next (self->plan, g_get_monotonic_time ());

      if (action && action->type == INF_FETCH_ASK)
        begin_request (self, action);
      else if (action && action->type == INF_FETCH_STOP)
        stop_request (self, action->request);
      else if (action)
        end_want (self, action);
      else if ((over = g_hash_table_find (self->fetches, advance_fetch, self)))
        end_fetch (self, over);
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

/* Not at once: disconnecting a handler inside its emission would wait for itself. */
static void
on_cancelled (GCancellable *cancellable, gpointer user_data)
{
  g_idle_add_full (G_PRIORITY_DEFAULT, advance_later, g_object_ref (user_data), g_object_unref);
}

static void
remember_source (InfFiles *self, InfEndpoint *source)
{
  const InfPeerId *peer_id = inf_endpoint_get_peer_id (source);

  g_hash_table_replace (self->sources, inf_peer_id_copy (peer_id), inf_endpoint_ref (source));
}

/**
 * inf_files_fetch_async:
 * @files: the service
 * @source: who has the objects, as far as is known
 * @objects: (array length=n_objects): what is wanted; pinned by the caller
 * @n_objects: how many
 * @cancellable: (nullable): gives up
 * @progress: (nullable): told how far it is
 * @progress_data: for @progress
 * @callback: when all of them are in the store, verified, or one can't be had
 * @user_data: for @callback
 *
 * Takes as long as something moves. Several who want one object share what comes.
 *
 * Returns: for inf_files_add_source() and inf_files_make_resumable()
 */
guint
inf_files_fetch_async (InfFiles *files, InfEndpoint *source, const InfObject *objects,
                       guint n_objects, GCancellable *cancellable, InfFilesProgressFunc progress,
                       gpointer progress_data, GAsyncReadyCallback callback, gpointer user_data)
{
  const InfPeerId *peer_id = inf_endpoint_get_peer_id (source);
  g_autoptr (GHashTable) seen = g_hash_table_new (inf_object_id_hash, inf_object_equal);
  g_autoptr (GArray) small = g_array_new (FALSE, FALSE, sizeof (InfObject));
  Fetch *fetch = g_new0 (Fetch, 1);
  guint id = fetch->id = ++files->last_fetch;
  guint64 largest_bytes = 0;

  fetch->large = g_array_new (FALSE, FALSE, sizeof (InfObject));
  fetch->swarms = g_ptr_array_new ();
  fetch->holders = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_endpoint_unref);
  g_ptr_array_add (fetch->holders, inf_endpoint_ref (source));
  fetch->progress = progress;
  fetch->progress_data = progress_data;
  fetch->task = g_task_new (files, cancellable, callback, user_data);
  g_task_set_check_cancellable (fetch->task, FALSE);
  for (guint i = 0; i < n_objects; i++)
    {
      const InfObject *object = &objects[i];
      gboolean is_large = inf_object_is_chunked (object->size_bytes);

      if (!g_hash_table_add (seen, (gpointer)object) || is_at_hand (files, object))
        continue;
      g_array_append_vals (is_large ? fetch->large : small, object, 1);
      fetch->settled.size_bytes += object->size_bytes;
      fetch->small_bytes += is_large ? 0 : object->size_bytes;
      largest_bytes = MAX (largest_bytes, object->size_bytes);
    }
  remember_source (files, source);
  /* how much of it is holes is not known before it comes */
  if (inf_store_has_room (files->context.store, largest_bytes, 0, &fetch->error) && small->len > 0)
    fetch->want
        = inf_fetch_plan_want (files->plan, (const InfObject *)small->data, small->len, peer_id);
  g_hash_table_insert (files->fetches, GUINT_TO_POINTER (id), fetch);
  if (cancellable)
    fetch->cancel_handler
        = g_cancellable_connect (cancellable, G_CALLBACK (on_cancelled), files, NULL);
  g_idle_add_full (G_PRIORITY_DEFAULT, advance_later, g_object_ref (files), g_object_unref);
  return id;
}

/**
 * inf_files_fetch_finish:
 * @files: the service
 * @error: #INF_ERROR_CORRUPT when what came is another object, #INF_ERROR_NOT_FOUND,
 *   #INF_ERROR_TOO_LARGE when the disk has no room for it, #INF_ERROR_TIMED_OUT when nothing came
 *   for a minute, #INF_ERROR_CANCELLED, or what link and store say
 */
gboolean
inf_files_fetch_finish (InfFiles *files, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/**
 * inf_files_add_source:
 * @files: the service
 * @fetch: what inf_files_fetch_async() gave; nothing happens when it is over
 * @source: another peer that has all of it, as far as is known
 */
void
inf_files_add_source (InfFiles *files, guint fetch, InfEndpoint *source)
{
  Fetch *found = g_hash_table_lookup (files->fetches, GUINT_TO_POINTER (fetch));

  if (!found)
    return;
  remember_source (files, source);
  inf_fetch_plan_offer (files->plan, found->want, inf_endpoint_get_peer_id (source));
  g_ptr_array_add (found->holders, inf_endpoint_ref (source));
  for (guint i = 0; i < found->swarms->len; i++)
    inf_swarm_add_holder (found->swarms->pdata[i], source);
  advance (files);
}

/**
 * inf_files_make_resumable:
 * @files: the service
 * @fetch: what inf_files_fetch_async() has just given
 *
 * Its large objects go on from where such a fetch ended before, in this run of the node or an
 * earlier one.
 */
void
inf_files_make_resumable (InfFiles *files, guint fetch)
{
  ((Fetch *)g_hash_table_lookup (files->fetches, GUINT_TO_POINTER (fetch)))->is_resumable = TRUE;
}
