#include "daemon/ops/inf-ops.h"

#include "grid/software/detect/inf-learned-software.h"
#include "grid/software/inf-image.h"

/* Listing and clearing the software cache read the disk, so they run in a thread. */

typedef struct
{
  GArray *environments; /* InfSoftwareCacheItem */
  GPtrArray *images;    /* InfUnpackedImage */
} Request;

static gboolean
list_in_thread (InfOp *op, GError **error)
{
  const InfStorage *storage = inf_node_get_storage (op->node);
  Request request
      = { inf_software_cache_list (storage->software_cache),
          inf_image_cache_list (inf_software_finder_get_cache_dir (storage->software_finder)) };

  inf_op_own (op, request.environments, (GDestroyNotify)g_array_unref);
  inf_op_own (op, request.images, (GDestroyNotify)g_ptr_array_unref);
  inf_op_set_data (op, &request, sizeof request);
  return TRUE;
}

static gboolean
clear_in_thread (InfOp *op, GError **error)
{
  const InfStorage *storage = inf_node_get_storage (op->node);
  const char *finder_dir = inf_software_finder_get_cache_dir (storage->software_finder);
  guint64 freed_bytes
      = inf_software_cache_trim (storage->software_cache, 0) + inf_image_cache_clear (finder_dir);

  inf_learned_software_clear (finder_dir);
  list_in_thread (op, error);
  const Request *left = op->data;
  return inf_op_set_value (
      op, g_variant_new ("(tu)", freed_bytes, left->environments->len + left->images->len));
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

static gboolean
return_entries (InfOp *op, GError **error)
{
  inf_op_return (op, describe_entries (op->node, op->data), NULL);
  return TRUE;
}

void
inf_ops_list_cache (InfOp *op, GError **error)
{
  inf_op_run_in_thread (op, list_in_thread, return_entries);
}

void
inf_ops_clear_cache (InfOp *op, GError **error)
{
  inf_op_run_in_thread (op, clear_in_thread, NULL);
}
