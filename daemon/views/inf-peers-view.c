#include "daemon/views/inf-views.h"

static GVariant *
describe_neighbors (const InfPeerInfo *info)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(sxi)"));
  for (guint i = 0; i < info->neighbors->len; i++)
    {
      const InfNeighbor *neighbor = &g_array_index (info->neighbors, InfNeighbor, i);
      g_autofree char *id = inf_peer_id_to_text (&neighbor->id);
      int loss = neighbor->loss_permille == INF_LOSS_UNKNOWN ? -1 : neighbor->loss_permille;
      g_variant_builder_add (&builder, "(sxi)", id, (gint64)neighbor->rtt_us, loss);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_coordinate (const InfCoordinate *coordinate)
{
  const double values[]
      = { coordinate->x_us, coordinate->y_us, coordinate->height_us, coordinate->error };

  return g_variant_new_fixed_array (
      G_VARIANT_TYPE_DOUBLE, values,
      inf_coordinate_is_known (coordinate) ? G_N_ELEMENTS (values) : 0, sizeof *values);
}

static gint64
last_seen_ms (const InfPeerInfo *info)
{
  if (info->is_self)
    return 0;
  return info->last_seen_us ? (g_get_monotonic_time () - info->last_seen_us) / 1000 : -1;
}

static const char *
state_of (const InfPeerInfo *info)
{
  if (info->is_self)
    return "self";
  if (info->state == INF_PEER_ALIVE && info->is_reclaimed)
    return "reclaimed";
  return inf_peer_state_to_text (info->state);
}

static void
describe_contact (const InfPeerInfo *info, GVariantDict *dict)
{
  const char *address = info->addresses && info->addresses[0] ? info->addresses[0] : "";

  g_variant_dict_insert (dict, "state", "s", state_of (info));
  g_variant_dict_insert (dict, "address", "s", address);
  g_variant_dict_insert (dict, "observed-address", "s", info->observed_address);
  g_variant_dict_insert (dict, "away-until-unix", "x", info->away_until_unix_us);
  g_variant_dict_insert (dict, "expires-unix", "x", info->expires_unix_us);
  g_variant_dict_insert (dict, "rtt-us", "x", info->rtt_us ? (gint64)info->rtt_us : -1);
  g_variant_dict_insert (dict, "loss-permille", "i",
                         info->loss_permille == INF_LOSS_UNKNOWN ? -1 : info->loss_permille);
  g_variant_dict_insert (dict, "last-seen-ms", "x", last_seen_ms (info));
  g_variant_dict_insert_value (dict, "coordinate", describe_coordinate (&info->coordinate));
  g_variant_dict_insert_value (dict, "neighbors", describe_neighbors (info));
}

GVariant *
inf_view_describe_peer (const InfPeerInfo *info)
{
  g_autofree char *id = inf_peer_id_to_text (&info->id);
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);

  g_variant_dict_insert (&dict, "id", "s", id);
  g_variant_dict_insert (&dict, "name", "s", info->name);
  g_variant_dict_insert (&dict, "cores", "u", info->cores);
  g_variant_dict_insert (&dict, "memory-bytes", "t", info->memory_bytes);
  g_variant_dict_insert (&dict, "slots-total", "u", info->slots_total);
  g_variant_dict_insert (&dict, "slots-free", "u", info->slots_free);
  g_variant_dict_insert (&dict, "load-milli", "u", info->load_milli);
  g_variant_dict_insert (&dict, "price", "t", info->price_ucredits);
  g_variant_dict_insert (&dict, "hosting", "b", info->hosting);
  g_variant_dict_insert (&dict, "supernode", "b", info->supernode >= INF_SUPERNODE_ELECTED);
  g_variant_dict_insert (&dict, "version", "s", info->version);
  g_variant_dict_insert (&dict, "open-mpi", "s", info->open_mpi_version);
  g_variant_dict_insert (&dict, "arch", "s", info->arch);
  g_variant_dict_insert (&dict, "os", "s", info->os);
  g_variant_dict_insert (&dict, "offers", "^as", info->offers);
  describe_contact (info, &dict);
  return g_variant_dict_end (&dict);
}

/**
 * inf_view_get_peer_name:
 *
 * Returns: (transfer full): the peer's name, or its short id if the name is unknown
 */
char *
inf_view_get_peer_name (InfNode *node, const InfPeerId *id)
{
  InfGossip *gossip = inf_node_get_gossip (node);
  g_autoptr (InfPeerInfo) info = gossip ? inf_gossip_lookup (gossip, id) : NULL;

  return info ? g_strdup (info->name) : inf_peer_id_to_short (id);
}

/**
 * inf_view_require_grid:
 * @error: as inf_connector_require_session()
 *
 * Like inf_connector_require_session(), but also succeeds while the node is disconnecting.
 */
gboolean
inf_view_require_grid (InfNode *node, GError **error)
{
  return inf_node_get_gossip (node)
         || inf_connector_require_session (inf_node_get_connector (node), error);
}

/**
 * inf_view_list_peers:
 * @error: as inf_view_require_grid()
 *
 * Returns: (transfer floating) (nullable): all known peers, as `aa{sv}`
 */
GVariant *
inf_view_list_peers (InfNode *node, GError **error)
{
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!inf_view_require_grid (node, error))
    return NULL;
  g_autoptr (GPtrArray) peers = inf_gossip_list (inf_node_get_gossip (node));
  for (guint i = 0; i < peers->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_peer (peers->pdata[i]));
  return g_variant_builder_end (&builder);
}
