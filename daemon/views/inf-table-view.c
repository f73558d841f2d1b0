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
inf_view_describe_table (InfDht *table)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfDhtStats stats;

  inf_dht_get_stats (table, &stats);
  g_variant_dict_insert (&dict, "members", "u", stats.n_nodes);
  g_variant_dict_insert (&dict, "shards", "u", stats.n_shards);
  g_variant_dict_insert (&dict, "ready", "u", stats.n_current_shards);
  g_variant_dict_insert (&dict, "keys", "u", stats.n_keys);
  g_variant_dict_insert (&dict, "used", "t", stats.used_bytes);
  return g_variant_dict_end (&dict);
}
