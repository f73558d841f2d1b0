/* Host1.ListCache and Host1.ClearCache. Both read the disk, so they run in a thread. */

#include "daemon/bus/inf-bus-views.h"

#include "grid/software/detect/inf-learned-software.h"
#include "grid/software/inf-image.h"
#include "inf-dbus.h"

typedef struct
{
  InfSoftwareCache *cache;
  char *finder_dir;
  GArray *environments; /* InfSoftwareCacheItem */
  GPtrArray *images;    /* InfUnpackedImage */
  guint64 freed_bytes;
} Request;

static void
request_free (gpointer data)
{
  Request *request = data;

  inf_software_cache_unref (request->cache);
  g_free (request->finder_dir);
  g_clear_pointer (&request->environments, g_array_unref);
  g_clear_pointer (&request->images, g_ptr_array_unref);
  g_free (request);
}

static void
list_in_thread (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  Request *request = data;

  request->environments = inf_software_cache_list (request->cache);
  request->images = inf_image_cache_list (request->finder_dir);
  g_task_return_boolean (task, TRUE);
}

static void
clear_in_thread (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  Request *request = data;

  request->freed_bytes
      = inf_software_cache_trim (request->cache, 0) + inf_image_cache_clear (request->finder_dir);
  inf_learned_software_clear (request->finder_dir);
  list_in_thread (task, source, data, cancellable);
}

static int
compare_last_use (gconstpointer a, gconstpointer b)
{
  gint64 a_us = ((const InfSoftwareCacheItem *)a)->used_unix_us;
  gint64 b_us = ((const InfSoftwareCacheItem *)b)->used_unix_us;

  return (a_us < b_us) - (a_us > b_us);
}

static GVariant *
describe_entries (InfNode *node, Request *request)
{
  GVariantBuilder rows = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  g_array_sort (request->environments, compare_last_use);
  for (guint i = 0; i < request->environments->len; i++)
    {
      const InfSoftwareCacheItem *item
          = &g_array_index (request->environments, InfSoftwareCacheItem, i);
      g_autofree char *id = inf_sha256_to_hex (item->id);
      g_autofree char *submitter = inf_view_get_peer_name (node, &item->submitter);
      const char *kind = item->is_layer ? "layer" : "root";
      const InfCacheEntryView view = { id,
                                       item->description,
                                       item->is_complete ? kind : "partial",
                                       submitter,
                                       item->n_files,
                                       item->size_bytes,
                                       item->used_unix_us,
                                       item->is_in_use };

      g_variant_builder_add_value (&rows,
                                   inf_record_to_variant (&inf_cache_entry_view_type, &view));
    }
  for (guint i = 0; i < request->images->len; i++)
    {
      const InfUnpackedImage *image = request->images->pdata[i];
      g_autofree char *path = g_filename_display_name (image->path);
      g_autofree char *name = g_path_get_basename (path);
      const InfCacheEntryView view = { image->key,
                                       name,
                                       "image",
                                       path,
                                       image->n_files,
                                       image->size_bytes,
                                       image->used_unix_us,
                                       image->is_in_use };

      g_variant_builder_add_value (&rows,
                                   inf_record_to_variant (&inf_cache_entry_view_type, &view));
    }
  return g_variant_builder_end (&rows);
}

static void
on_listed (GObject *node, GAsyncResult *result, gpointer invocation)
{
  Request *request = g_task_get_task_data (G_TASK (result));

  g_dbus_method_invocation_return_value (
      invocation, g_variant_new ("(@aa{sv})", describe_entries (INF_NODE (node), request)));
}

static void
on_cleared (GObject *node, GAsyncResult *result, gpointer invocation)
{
  Request *request = g_task_get_task_data (G_TASK (result));

  g_dbus_method_invocation_return_value (
      invocation, g_variant_new ("(tu)", request->freed_bytes,
                                 request->environments->len + request->images->len));
}

static gboolean
serve_in_thread (InfNode *node, GDBusMethodInvocation *invocation, GTaskThreadFunc func,
                 GAsyncReadyCallback callback)
{
  g_autoptr (GTask) task = g_task_new (node, NULL, callback, invocation);
  Request *request = g_new0 (Request, 1);

  request->cache = inf_software_cache_ref (inf_node_get_storage (node)->software_cache);
  request->finder_dir
      = g_strdup (inf_software_finder_get_cache_dir (inf_node_get_storage (node)->software_finder));
  g_task_set_task_data (task, request, request_free);
  g_task_run_in_thread (task, func);
  return TRUE;
}

static gboolean
handle_list_cache (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  return serve_in_thread (node, invocation, list_in_thread, on_listed);
}

static gboolean
handle_clear_cache (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  return serve_in_thread (node, invocation, clear_in_thread, on_cleared);
}

void
inf_bus_cache_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton)
{
  g_signal_connect (skeleton, "handle-list-cache", G_CALLBACK (handle_list_cache), node);
  g_signal_connect (skeleton, "handle-clear-cache", G_CALLBACK (handle_clear_cache), node);
}
