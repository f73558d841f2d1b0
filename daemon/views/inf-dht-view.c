#include "daemon/views/inf-views.h"

GVariant *
inf_view_describe_entry (InfNode *node, const InfDhtEntry *entry)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autofree char *writer = entry->value ? inf_peer_id_to_text (&entry->writer) : g_strdup ("");
  g_autofree char *name
      = entry->value ? inf_view_get_peer_name (node, &entry->writer) : g_strdup ("");

  g_variant_dict_insert (&dict, "version", "t", entry->version);
  g_variant_dict_insert (&dict, "writer", "s", writer);
  g_variant_dict_insert (&dict, "writer-name", "s", name);
  g_variant_dict_insert (&dict, "expires-unix", "x", entry->expires_unix_us);
  g_variant_dict_insert (&dict, "stale", "b", entry->is_stale);
  return g_variant_dict_end (&dict);
}

GVariant *
inf_view_list_keys (const InfDhtPage *page)
{
  GVariantBuilder keys = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; i < page->keys->len; i++)
    {
      const InfDhtListedKey *listed = &g_array_index (page->keys, InfDhtListedKey, i);
      g_variant_builder_add_parsed (&keys, "{'key': <%s>, 'version': <%t>}", listed->key,
                                    listed->version);
    }
  return g_variant_builder_end (&keys);
}

GVariant *
inf_view_describe_dht (InfDht *dht)
{
  InfDhtStats stats;

  inf_dht_get_stats (dht, &stats);
  const InfDhtStatsView view = {
    .n_nodes = stats.n_nodes,
    .n_copies = stats.n_copies,
    .n_shards = stats.n_shards,
    .n_current_shards = stats.n_current_shards,
    .n_keys = stats.n_keys,
    .n_under_replicated_keys = stats.n_under_replicated_keys,
    .used_bytes = stats.used_bytes,
    .job_used_bytes = stats.job_used_bytes,
    .quota_bytes = stats.quota_bytes,
  };
  return inf_record_to_variant (&inf_dht_stats_view_type, &view);
}
