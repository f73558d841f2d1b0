#include "daemon/api/views/inf-views.h"

G_STATIC_ASSERT (INF_DHT_VIEW_MAX_KEY_BYTES == INF_DHT_KEY_MAX_BYTES);
G_STATIC_ASSERT (INF_DHT_VIEW_MAX_VALUE_BYTES == INF_DHT_VALUE_MAX_BYTES);

/* Returns: (transfer floating): an #InfDhtEntryView without the value */
GVariant *
inf_view_describe_entry (InfNode *node, const InfDhtEntry *entry)
{
  g_autofree char *writer = entry->value ? inf_peer_id_to_text (&entry->writer) : NULL;
  g_autofree char *name = entry->value ? inf_view_get_peer_name (node, &entry->writer) : NULL;
  const InfDhtEntryView view = {
    .version = entry->version,
    .writer = writer,
    .writer_name = name,
    .expires_unix = entry->expires_unix_us,
    .is_stale = entry->is_stale,
  };

  return inf_record_to_variant (&inf_dht_entry_view_type, &view);
}

/* Returns: (transfer floating): an #InfDhtPageView */
GVariant *
inf_view_list_keys (const InfDhtPage *page)
{
  g_autoptr (GPtrArray) keys = inf_record_list_new ();
  const InfDhtPageView view = { keys, page->next, page->is_incomplete };

  for (guint i = 0; i < page->keys->len; i++)
    {
      const InfDhtListedKey *listed = &g_array_index (page->keys, InfDhtListedKey, i);

      inf_record_list_add (keys, &inf_dht_key_view_type,
                           &(InfDhtKeyView){ listed->key, listed->version });
    }
  return inf_record_to_variant (&inf_dht_page_view_type, &view);
}

/* Returns: (transfer floating): an array of #InfDhtReplicaView for the valid @key */
GVariant *
inf_view_list_replicas (InfNode *node, const char *key)
{
  g_autoptr (GArray) ids = inf_dht_list_replicas (inf_node_get_dht (node), key);
  g_autoptr (GPtrArray) replicas = inf_record_list_new ();

  for (guint i = 0; i < ids->len; i++)
    {
      const InfPeerId *id = &g_array_index (ids, InfPeerId, i);
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (inf_node_get_gossip (node), id);
      g_autofree char *text = inf_peer_id_to_text (id);
      const InfDhtReplicaView view = {
        .name = info ? info->name : "",
        .id = text,
        .is_alive = info && (info->is_self || info->state == INF_PEER_ALIVE),
      };

      inf_record_list_add (replicas, &inf_dht_replica_view_type, &view);
    }
  return inf_record_list_to_variant (&inf_dht_replica_view_type, replicas);
}

/* Returns: the statistics; all 0 while the node is not connected */
InfDhtStats
inf_view_get_dht_stats (InfNode *node)
{
  InfDhtStats stats = { 0 };

  if (inf_node_get_dht (node))
    inf_dht_get_stats (inf_node_get_dht (node), &stats);
  return stats;
}

/* Returns: (transfer floating): an #InfDhtStats */
GVariant *
inf_view_describe_dht (InfNode *node)
{
  const InfDhtStats stats = inf_view_get_dht_stats (node);

  return inf_record_to_variant (&inf_dht_stats_view_type, &stats);
}
