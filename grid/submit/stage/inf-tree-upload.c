#include "grid/submit/stage/inf-tree-upload.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "discovery/files/inf-store-pins.h"

#include <string.h>
#include <unistd.h>

/* Hosts are not trusted. Each may request a file only once, and no more packs than
 * inf_pack_split() can produce, so it causes at most the work of a host with an empty cache. */

#define MAX_THREADS 4
#define RETRY_MS inf_clock_scale_timeout (2000)
/* Packs that no host is downloading are kept up to this size, for hosts that start later. */
#define MAX_STORED_BYTES ((guint64)1 << 30)

/* One pack. */
typedef struct
{
  InfPackRequest request;
  GPtrArray *waiters; /* of GTask, with the host's InfPeerId as their data */
  InfStorePins *pins; /* holds the pack; only its thread may use this until @is_done */
  InfObject reply;
  gboolean can_swarm; /* the job has several hosts */
  gboolean is_done;
  guint n_holders; /* the number of hosts that have it in their window */
} Item;

typedef struct
{
  guint8 *is_requested; /* one byte per entry; NULL until the first request */
  guint n_requests;
  Item *window[INF_PACK_REQUEST_WINDOW]; /* its latest requests, as a ring */
} Host;

struct _InfTreeUpload
{
  GObject parent;

  InfPackFiles files;
  guint64 max_requests; /* for each host */
  InfCopy *copy;
  GHashTable *hosts; /* InfPeerId → Host */
  GPtrArray *items;  /* of Item, oldest first */
  GQueue pending;    /* the items that wait for a thread */
  guint n_threads;
  guint64 stored_bytes;
  GError *failure; /* once set, all requests fail */
};

G_DEFINE_FINAL_TYPE (InfTreeUpload, inf_tree_upload, G_TYPE_OBJECT)

static void
item_free (gpointer data)
{
  Item *item = data;

  g_array_unref (item->request.indexes);
  g_ptr_array_unref (item->waiters);
  inf_store_pins_free (item->pins);
  g_free (item);
}

static void
host_free (gpointer data)
{
  Host *host = data;

  g_free (host->is_requested);
  g_free (host);
}

static void
inf_tree_upload_finalize (GObject *object)
{
  InfTreeUpload *self = INF_TREE_UPLOAD (object);

  g_hash_table_unref (self->hosts);
  g_ptr_array_unref (self->items);
  g_clear_error (&self->failure);
  inf_copy_unref (self->copy);
  g_ptr_array_unref (self->files.tree);
  inf_record_unref (self->files.software);
  inf_store_unref (self->files.store);
  G_OBJECT_CLASS (inf_tree_upload_parent_class)->finalize (object);
}

static void
inf_tree_upload_class_init (InfTreeUploadClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_tree_upload_finalize;
  g_signal_new ("failed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
  /* Gets the #GError of a request, and returns whether to retry it instead of failing. */
  g_signal_new ("should-retry", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_BOOLEAN, 1, G_TYPE_POINTER);
}

static void
inf_tree_upload_init (InfTreeUpload *self)
{
  self->hosts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, host_free);
  self->items = g_ptr_array_new_with_free_func (item_free);
}

/**
 * inf_tree_upload_new:
 * @copy: advances as files are read. Cancelling it makes all unfinished requests fail
 *
 * Returns: (transfer full): an upload without hosts
 */
InfTreeUpload *
inf_tree_upload_new (const InfPackFiles *files, InfCopy *copy)
{
  InfTreeUpload *self = g_object_new (INF_TYPE_TREE_UPLOAD, NULL);

  self->files.tree = g_ptr_array_ref (files->tree);
  self->files.store = inf_store_ref (files->store);
  self->files.software = files->software ? inf_record_ref (files->software) : NULL;
  /* Each of the two divisions rounds down. */
  self->max_requests = inf_tree_count_bytes (files->tree) / INF_PACK_MIN_CONTENT_BYTES
                       + files->tree->len / INF_PACK_MAX_FILES + 2;
  self->copy = inf_copy_ref (copy);
  return self;
}

/* Accepts requests from @host. */
void
inf_tree_upload_add_host (InfTreeUpload *upload, const InfPeerId *host)
{
  if (!g_hash_table_contains (upload->hosts, host))
    g_hash_table_insert (upload->hosts, inf_peer_id_copy (host), g_new0 (Host, 1));
}

/* Returns: (transfer none) (nullable): for each entry of the tree, whether @host has requested it;
 *   %NULL if it has requested none */
const guint8 *
inf_tree_upload_get_requested (InfTreeUpload *upload, const InfPeerId *host)
{
  const Host *known = g_hash_table_lookup (upload->hosts, host);

  return known ? known->is_requested : NULL;
}

static gboolean
store_pack (InfTreeUpload *self, Item *item, GError **error)
{
  const GArray *indexes = item->request.indexes;
  guint64 content_bytes = inf_pack_count_content (self->files.tree, indexes);
  InfObjectId *id = &item->reply.id;
  char *path;

  /* Inputs are in the store already, so a host can get them in a streamed pack. Both nodes must
   * write and hash a stored one, which only pays if hosts share it. */
  if (!self->files.software
      && (!item->can_swarm
          || !inf_store_has_space (self->files.store, 0, MAX_THREADS * content_bytes, NULL)))
    return TRUE;
  if (!inf_store_has_space (self->files.store, 0, content_bytes, error))
    {
      g_prefix_error (error, "cannot pack the job's software: ");
      return FALSE;
    }
  int fd = inf_store_create_temporary (self->files.store, &path, error);
  if (fd < 0)
    return FALSE;
  gboolean is_stored = inf_pack_write (&self->files, indexes, fd, self->copy, error)
                       && inf_store_add_linked (self->files.store, fd, self->copy, id,
                                                &item->reply.size_bytes, error);
  close (fd);
  inf_store_discard (self->files.store, path);
  if (is_stored)
    inf_store_pins_take (item->pins, id);
  return is_stored;
}

static void
build_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  InfTreeUpload *self = source;
  Item *item = task_data;
  GError *error = NULL;

  if (store_pack (self, item, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/* The reason for a failure is not sent to hosts, because it describes this node's files. */
static void
reply_to_waiters (InfTreeUpload *self, Item *item)
{
  while (item->waiters->len > 0)
    {
      g_autoptr (GTask) waiter = g_ptr_array_steal_index (item->waiters, 0);

      if (self->failure)
        {
          g_task_return_new_error (waiter, INF_ERROR, INF_ERROR_FAILED,
                                   "the submitter cannot send the job's files");
          continue;
        }
      inf_store_pins_grant (item->pins, g_task_get_task_data (waiter));
      g_task_return_pointer (waiter, g_memdup2 (&item->reply, sizeof item->reply), g_free);
    }
}

static void
evict_packs (InfTreeUpload *self)
{
  for (guint i = 0; i < self->items->len && self->stored_bytes > MAX_STORED_BYTES;)
    {
      const Item *item = self->items->pdata[i];

      if (!item->is_done || item->n_holders > 0)
        {
          i++;
          continue;
        }
      self->stored_bytes -= item->reply.size_bytes;
      g_ptr_array_remove_index (self->items, i);
    }
}

static void start_threads (InfTreeUpload *self);

static void
release_thread (gpointer user_data)
{
  g_autoptr (InfTreeUpload) self = user_data;

  self->n_threads--;
  start_threads (self);
}

static void
on_built (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfTreeUpload *self = INF_TREE_UPLOAD (source);
  Item *item = user_data;
  g_autoptr (GError) error = NULL;
  gboolean should_retry = FALSE;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    g_signal_emit_by_name (self, "should-retry", error, &should_retry);
  if (should_retry)
    {
      g_queue_push_head (&self->pending, item);
      g_timeout_add_once (RETRY_MS, release_thread, g_object_ref (self));
      return;
    }
  self->n_threads--;
  if (error && !self->failure)
    {
      self->failure = g_steal_pointer (&error);
      if (!inf_error_is_cancelled (self->failure))
        g_signal_emit_by_name (self, "failed", self->failure);
    }
  reply_to_waiters (self, item);
  item->is_done = TRUE;
  self->stored_bytes += item->reply.size_bytes;
  evict_packs (self);
  start_threads (self);
}

static void
start_threads (InfTreeUpload *self)
{
  while (self->failure && self->pending.length > 0)
    reply_to_waiters (self, g_queue_pop_head (&self->pending));
  while (self->pending.length > 0 && self->n_threads < MIN (g_get_num_processors (), MAX_THREADS))
    {
      Item *item = g_queue_pop_head (&self->pending);
      g_autoptr (GTask) task = g_task_new (self, NULL, on_built, item);

      self->n_threads++;
      g_task_set_task_data (task, item, NULL);
      g_task_run_in_thread (task, build_in_thread);
    }
}

/* Records @request for @host, unless it is invalid or exceeds the host's quota. */
static gboolean
admit_request (InfTreeUpload *self, Host *host, const InfPackRequest *request)
{
  const InfTree *tree = self->files.tree;

  if (!host || host->n_requests >= self->max_requests)
    return FALSE;
  if (!host->is_requested)
    host->is_requested = g_malloc0 (tree->len);
  for (guint i = 0; i < request->indexes->len; i++)
    {
      guint32 index = g_array_index (request->indexes, guint32, i);

      if (index >= tree->len || host->is_requested[index]
          || inf_tree_get (tree, index)->kind != INF_ENTRY_FILE)
        return FALSE;
      host->is_requested[index] = TRUE;
    }
  return TRUE;
}

/* Returns: (transfer none): the item for @request. Hosts that need the same files share a pack */
static Item *
ensure_item (InfTreeUpload *self, const InfPackRequest *request)
{
  const GArray *indexes = request->indexes;

  for (guint i = 0; i < self->items->len; i++)
    {
      Item *item = self->items->pdata[i];
      const GArray *other = item->request.indexes;

      if (other->len == indexes->len
          && memcmp (other->data, indexes->data, indexes->len * sizeof (guint32)) == 0)
        return item;
    }
  Item *item = g_new0 (Item, 1);
  item->request = *request;
  g_array_ref (item->request.indexes);
  item->can_swarm = g_hash_table_size (self->hosts) > 1;
  item->waiters = g_ptr_array_new ();
  item->pins = inf_store_pins_new (self->files.store);
  g_ptr_array_add (self->items, item);
  g_queue_push_tail (&self->pending, item);
  return item;
}

/**
 * inf_tree_upload_serve_async:
 * @host: the sender of @request, as authenticated by the link
 * @request: already validated by its field table
 *
 * Builds a pack and lets @host download it.
 */
void
inf_tree_upload_serve_async (InfTreeUpload *upload, const InfPeerId *host,
                             const InfPackRequest *request, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (upload, NULL, callback, user_data);
  Host *known = g_hash_table_lookup (upload->hosts, host);

  if (!admit_request (upload, known, request))
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_DENIED,
                               "the submitter refused a request for the job's files");
      return;
    }
  Item *item = ensure_item (upload, request);
  Item **slot = &known->window[known->n_requests++ % G_N_ELEMENTS (known->window)];
  if (*slot)
    (*slot)->n_holders--;
  *slot = item;
  item->n_holders++;
  g_task_set_task_data (task, inf_peer_id_copy (host), g_free);
  g_ptr_array_add (item->waiters, g_steal_pointer (&task));
  if (item->is_done || upload->failure)
    reply_to_waiters (upload, item);
  start_threads (upload);
}

/**
 * inf_tree_upload_serve_finish:
 * @ret_reply: (out): see #InfPackRequest
 * @error: #INF_ERROR_DENIED or #INF_ERROR_FAILED, to be sent to the host
 */
gboolean
inf_tree_upload_serve_finish (GAsyncResult *result, InfObject *ret_reply, GError **error)
{
  g_autofree InfObject *reply = g_task_propagate_pointer (G_TASK (result), error);

  if (reply)
    *ret_reply = *reply;
  return reply != NULL;
}

static void
on_served (GObject *source, GAsyncResult *result, gpointer call)
{
  g_autoptr (GError) error = NULL;
  InfObject object;

  if (inf_tree_upload_serve_finish (result, &object, &error))
    inf_rpc_return (call, &object);
  else
    inf_rpc_return_error (call, error);
}

/* @call: (transfer full): a `job.pack` call from any peer */
void
inf_tree_upload_serve (InfTreeUpload *upload, InfRpcCall *call)
{
  inf_tree_upload_serve_async (upload, inf_rpc_get_peer_id (call), inf_rpc_get_request (call),
                               on_served, call);
}
