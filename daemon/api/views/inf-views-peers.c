#include "daemon/api/views/inf-views.h"

#include "discovery/gossip/message/inf-address.h"
#include "libinfinity/views/host/inf-host-text.h"

#include <string.h>

static gint64
last_seen_ms (const InfPeerInfo *info)
{
  if (info->is_self)
    return 0;
  return info->last_seen_us ? (g_get_monotonic_time () - info->last_seen_us) / 1000 : -1;
}

static InfPeerStatus
get_status (const InfPeerInfo *info)
{
  guint status = INF_PEER_STATUS_DEAD;

  if (info->is_self)
    return INF_PEER_STATUS_SELF;
  if (info->state == INF_PEER_ALIVE && info->is_reclaimed)
    return INF_PEER_STATUS_RECLAIMED;
  inf_enum_from_name (inf_peer_status_names, inf_peer_state_to_text (info->state), &status);
  return status;
}

static GPtrArray *
list_neighbors (const InfPeerInfo *info)
{
  GPtrArray *list = inf_record_list_new ();

  for (guint i = 0; i < info->neighbors->len; i++)
    {
      const InfNeighbor *neighbor = &g_array_index (info->neighbors, InfNeighbor, i);
      InfNeighborView *view = inf_record_new (&inf_neighbor_view_type);

      inf_set_string ((char **)&view->id, inf_peer_id_to_text (&neighbor->id));
      view->rtt_us = neighbor->rtt_us;
      view->loss_permille
          = neighbor->loss_permille == INF_LOSS_UNKNOWN ? -1 : neighbor->loss_permille;
      g_ptr_array_add (list, view);
    }
  return list;
}

/* Gossip may reach a peer at its IPv6 link-local address, depending on which multicast arrived
 * last. Users don't recognize that address and cannot use it on other nodes, so prefer another. */
static const char *
choose_address (const InfPeerInfo *info)
{
  InfAddress address;

  for (char **text = info->addresses; text && *text; text++)
    if (inf_address_from_text (*text, 0, &address) && address.scope == 0)
      return *text;
  return info->addresses ? info->addresses[0] : NULL;
}

/* @node: (nullable): knows the route to the peer */
GVariant *
inf_view_describe_peer (InfNode *node, const InfPeerInfo *info)
{
  g_autofree char *id = inf_peer_id_to_text (&info->id);
  g_autoptr (GPtrArray) neighbors = list_neighbors (info);
  const InfCoordinate *at = &info->coordinate;
  const InfJobContext *context = node ? inf_node_get_context (node) : NULL;
  InfPeerId relay;
  g_autofree char *via = context && inf_links_get_relay (context->links, &info->id, &relay)
                             ? inf_view_get_peer_name (node, &relay)
                             : NULL;
  g_autofree char *level
      = info->processor.level ? g_strdup_printf ("x86-64-v%u", info->processor.level) : NULL;
  gboolean is_taken = info->slots_withheld > 0 || inf_peer_info_is_owner_using_all (info);
  g_autofree char *gpu_model = inf_gpu_offer_describe_model (&info->gpus);
  InfPeerView view = {
    .id = id,
    .name = info->name,
    .state = get_status (info),
    .away_until_unix = info->away_until_unix_us,
    .expires_unix = info->expires_unix_us,
    .address = choose_address (info),
    .observed_address = info->observed_address,
    .via = via,
    .cores = info->cores,
    .physical_cores = info->processor.physical_cores,
    .speed = info->processor.speed,
    .level = level,
    .memory_bytes = info->memory_bytes,
    .gpus_total = info->gpus.n_cards,
    .gpus_free = info->hosting ? inf_gpu_offer_count_free (&info->gpus, 0) : 0,
    .gpu_model = gpu_model,
    .gpu_memory_bytes = inf_gpu_offer_get_max_memory_bytes (&info->gpus),
    .slots_total = info->slots_total,
    .slots_free = info->hosting ? info->slots_free : 0,
    .owner_cores = info->owner_cores,
    .load_milli = info->load_milli,
    .price = info->price_ucredits,
    .is_hosting = info->hosting,
    .is_paused = info->is_reclaimed,
    .is_owner_busy = info->hosting && info->slots_free == 0 && is_taken,
    .open_mpi = info->open_mpi_version,
    .arch = info->arch,
    .os = info->os,
    .version = info->version,
    .offers = info->offers,
    .is_supernode = info->supernode >= INF_SUPERNODE_ELECTED,
    .rtt_us = info->rtt_us ? (gint64)info->rtt_us : -1,
    .loss_permille = info->loss_permille == INF_LOSS_UNKNOWN ? -1 : info->loss_permille,
    .last_seen_ms = last_seen_ms (info),
    .neighbors = neighbors,
    .coordinate = { at->x_us, at->y_us, at->height_us, at->error },
  };

  view.title = inf_host_text_get_peer_title (&view);
  return inf_record_to_variant (&inf_peer_view_type, &view);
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

/* Numbers in names count as numbers, so lab9 comes before lab10. */
static int
compare_peers (gconstpointer a, gconstpointer b)
{
  const InfPeerInfo *one = *(InfPeerInfo *const *)a, *other = *(InfPeerInfo *const *)b;

  if (one->is_self != other->is_self)
    return one->is_self ? -1 : 1;
  return strverscmp (one->name, other->name);
}

/**
 * inf_view_list_peers:
 * @error: as inf_view_require_grid()
 *
 * Returns: (transfer floating) (nullable): this node, then all known peers by name, as `aa{sv}`
 */
GVariant *
inf_view_list_peers (InfNode *node, GError **error)
{
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!inf_view_require_grid (node, error))
    return NULL;
  g_autoptr (GPtrArray) peers = inf_gossip_list (inf_node_get_gossip (node));
  g_ptr_array_sort (peers, compare_peers);
  for (guint i = 0; i < peers->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_peer (node, peers->pdata[i]));
  return g_variant_builder_end (&builder);
}
