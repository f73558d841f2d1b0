#include "daemon/api/ops/inf-ops.h"

#include "grid/detect/inf-learned-software.h"
#include "grid/host/lease/inf-tenant.h"

/* Listing and clearing the cache read the disk, so they run in a thread. */

static gboolean
list_in_thread (InfOp *op, GError **error)
{
  GArray *items = inf_file_cache_list (inf_node_get_storage (op->node)->file_cache);

  inf_op_own (op, items, (GDestroyNotify)g_array_unref);
  inf_op_set_data (op, &items, sizeof items);
  return TRUE;
}

static gboolean
clear_in_thread (InfOp *op, GError **error)
{
  const InfStorage *storage = inf_node_get_storage (op->node);
  const char *finder_dir = inf_software_finder_get_cache_dir (storage->software_finder);
  guint64 freed_bytes = inf_file_cache_trim (storage->file_cache, 0);
  g_autoptr (GArray) left = inf_file_cache_list (storage->file_cache);

  inf_learned_software_clear (finder_dir);
  return inf_op_set_value (op, g_variant_new ("(tu)", freed_bytes, left->len));
}

static int
compare_last_use (gconstpointer a, gconstpointer b)
{
  gint64 a_us = ((const InfFileCacheItem *)a)->used_unix_us;
  gint64 b_us = ((const InfFileCacheItem *)b)->used_unix_us;

  return (a_us < b_us) - (a_us > b_us);
}

/* The entries that a standby has sent are listed under their submitter. */
static char *
dup_submitter_name (InfNode *node, const InfPeerId *tenant_id)
{
  InfGossip *gossip = inf_node_get_gossip (node);
  InfPeerId id = *tenant_id;

  if (gossip)
    id = inf_tenant_find_principal (inf_gossip_get_membership (gossip), tenant_id);
  return inf_view_get_peer_name (node, &id);
}

static GVariant *
describe_entries (InfNode *node, GArray *items)
{
  static const char *const kinds[] = { "root", "layer", "inputs", "image", "kept" };
  GVariantBuilder rows = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  g_array_sort (items, compare_last_use);
  for (guint i = 0; i < items->len; i++)
    {
      const InfFileCacheItem *item = &g_array_index (items, InfFileCacheItem, i);
      g_autofree char *id = inf_sha256_to_hex (item->id);
      g_autofree char *origin = item->archive ? g_filename_display_name (item->archive)
                                              : dup_submitter_name (node, &item->submitter);
      const InfCacheEntryView view = { id,
                                       item->description,
                                       item->is_complete ? kinds[item->kind] : "partial",
                                       origin,
                                       item->n_files,
                                       item->size_bytes,
                                       item->used_unix_us,
                                       item->is_in_use };

      g_variant_builder_add_value (&rows,
                                   inf_record_to_variant (&inf_cache_entry_view_type, &view));
    }
  return g_variant_builder_end (&rows);
}

static gboolean
return_entries (InfOp *op, GError **error)
{
  inf_op_return (op, describe_entries (op->node, *(GArray **)op->data), NULL);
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
