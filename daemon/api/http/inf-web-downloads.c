#include "daemon/api/http/inf-web-downloads.h"

#include "common/inf-error.h"
#include "daemon/api/ops/inf-ops.h"
#include "discovery/files/inf-store-pins.h"

/* The owner does not see these downloads, so they are limited in number and end when their client
 * disconnects. A file that was requested in part is cached, because more Range requests follow. */

#define MAX_RUNNING 32
#define MAX_RUNNING_PER_CLIENT 4
#define MAX_CACHED 8
/* The time since the last request after which a file leaves the cache. */
#define CACHE_S 60
#define POLL_MS 500

struct _InfWebDownloads
{
  GPtrArray *running; /* of Download, borrowed: those that are not served from the cache */
  GPtrArray *cache;   /* of CachedFile, least recently used first */
};

typedef struct
{
  InfWebDownloads *downloads;
  InfHttpCall *call;
  InfObjectId id;
  InfOpValueFunc send;
} Download;

typedef struct
{
  InfWebDownloads *downloads; /* borrowed */
  InfObjectId id;
  InfStorePins *pins;
  guint timer;
} CachedFile;

static void
cached_file_free (gpointer data)
{
  CachedFile *file = data;

  g_clear_handle_id (&file->timer, g_source_remove);
  inf_store_pins_free (file->pins);
  g_free (file);
}

InfWebDownloads *
inf_web_downloads_new (void)
{
  InfWebDownloads *self = g_rc_box_new (InfWebDownloads);

  *self
      = (InfWebDownloads){ g_ptr_array_new (), g_ptr_array_new_with_free_func (cached_file_free) };
  return self;
}

static void
downloads_clear (gpointer data)
{
  InfWebDownloads *self = data;

  g_ptr_array_unref (self->running);
  g_ptr_array_unref (self->cache);
}

/* Each running download holds a reference. */
void
inf_web_downloads_unref (InfWebDownloads *downloads)
{
  g_rc_box_release_full (downloads, downloads_clear);
}

static CachedFile *
find_cached (InfWebDownloads *self, const InfObjectId *id)
{
  for (guint i = 0; i < self->cache->len; i++)
    if (inf_object_id_equal (&((CachedFile *)self->cache->pdata[i])->id, id))
      return self->cache->pdata[i];
  return NULL;
}

static gboolean
on_expired (gpointer data)
{
  CachedFile *file = data;

  file->timer = 0;
  g_ptr_array_remove (file->downloads->cache, file);
  return G_SOURCE_REMOVE;
}

static void
add_to_cache (InfWebDownloads *self, InfStore *store, const InfObjectId *id)
{
  CachedFile *former = find_cached (self, id), *file = g_new (CachedFile, 1);

  *file = (CachedFile){ self, *id, inf_store_pins_new (store),
                        g_timeout_add_seconds (CACHE_S, on_expired, file) };
  inf_store_pins_add (file->pins, id);
  g_ptr_array_add (self->cache, file);
  if (former)
    g_ptr_array_remove (self->cache, former);
  if (self->cache->len > MAX_CACHED)
    g_ptr_array_remove_index (self->cache, 0);
}

static void
download_free (gpointer data)
{
  Download *download = data;

  g_ptr_array_remove_fast (download->downloads->running, download);
  inf_web_downloads_unref (download->downloads);
  g_free (download);
}

static void
on_downloaded (InfOp *op, GVariant *name)
{
  Download *download = op->context;

  if (inf_http_call_get_header (download->call, "range"))
    add_to_cache (download->downloads, inf_node_get_storage (op->node)->store, &download->id);
  download->send (op, name);
}

static gboolean
on_poll (gpointer data)
{
  InfOp *op = data;

  if (!inf_http_call_is_abandoned (op->call))
    return G_SOURCE_CONTINUE;
  g_cancellable_cancel (op->cancellable);
  return G_SOURCE_REMOVE;
}

static gboolean
check_limits (InfWebDownloads *self, InfHttpCall *call, GError **error)
{
  guint n_own = 0;

  for (guint i = 0; i < self->running->len; i++)
    n_own += g_strcmp0 (inf_http_call_get_node (((Download *)self->running->pdata[i])->call),
                        inf_http_call_get_node (call))
             == 0;
  if (n_own >= MAX_RUNNING_PER_CLIENT)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "a client may run only %d downloads at a time; try again later",
                          MAX_RUNNING_PER_CLIENT);
  if (self->running->len >= MAX_RUNNING)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "too many downloads are running; try again later");
  return TRUE;
}

/**
 * inf_web_downloads_begin:
 * @send: called with the file's name once the file is in the store, where it stays until @call gets
 *   its response
 *
 * Begins the operation of @call, which downloads a file that another node shares.
 */
void
inf_web_downloads_begin (InfWebDownloads *downloads, InfHttpCall *call, InfNode *node,
                         const InfObjectId *id, InfOpValueFunc send, GError **error)
{
  gboolean is_cached
      = find_cached (downloads, id) && inf_store_has (inf_node_get_storage (node)->store, id);

  if (!is_cached && !check_limits (downloads, call, error))
    return;
  InfOp *op = inf_http_call_begin_op (call, node, on_downloaded);
  Download *download = g_new (Download, 1);

  *download = (Download){ g_rc_box_acquire (downloads), call, *id, send };
  op->context = inf_op_own (op, download, download_free);
  if (!is_cached)
    g_ptr_array_add (downloads->running, download);
  inf_op_add_timeout (op, POLL_MS, on_poll);
  inf_ops_fetch_for_client (op, id, is_cached, error);
}
