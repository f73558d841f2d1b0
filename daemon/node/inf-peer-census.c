#include "daemon/node/inf-peer-census.h"

static gboolean
has_other_arch (const InfPeerCensus *self, const InfPeerInfo *peer)
{
  return *peer->arch && !g_str_equal (peer->arch, self->own_arch);
}

/* @order: a result of inf_protocols_compare() */
static gboolean
has_protocol (const InfPeerInfo *peer, int order)
{
  for (guint kind = 0; kind < INF_N_PROTOCOLS; kind++)
    if (inf_protocols_compare (&peer->protocols, kind) == order)
      return TRUE;
  return FALSE;
}

/**
 * inf_peer_census_init:
 * @census: (out caller-allocates): one that is all zero describes a node without peers
 * @gossip: borrowed until inf_peer_census_clear(), like @own_arch
 */
void
inf_peer_census_init (InfPeerCensus *self, InfGossip *gossip, const char *own_arch)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (gossip);

  *self = (InfPeerCensus){ .gossip = gossip, .own_arch = own_arch };
  self->unusual = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  for (guint i = 0; i < peers->len; i++)
    inf_peer_census_update (self, &((const InfPeerInfo *)peers->pdata[i])->id);
}

void
inf_peer_census_clear (InfPeerCensus *self)
{
  g_clear_pointer (&self->unusual, g_hash_table_unref);
  *self = (InfPeerCensus){ 0 };
}

/* Call this when the peer @id has changed or gone. Returns whether a fact may have changed. */
gboolean
inf_peer_census_update (InfPeerCensus *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (self->gossip, id);
  guint n_found = inf_gossip_count_others (self->gossip);
  guint n_known = inf_gossip_count_known (self->gossip);
  gboolean have_counts_changed = n_found != self->n_found || n_known != self->n_known;
  gboolean was_unusual = g_hash_table_remove (self->unusual, id);
  gboolean is_unusual
      = peer && (has_other_arch (self, peer) || has_protocol (peer, 1) || has_protocol (peer, -1));

  self->n_found = n_found;
  self->n_known = n_known;
  if (is_unusual)
    g_hash_table_add (self->unusual, inf_peer_id_copy (id));
  return have_counts_changed || was_unusual || is_unusual;
}

/* Returns: (transfer full) (element-type InfPeerInfo) */
static GPtrArray *
list_unusual (const InfPeerCensus *self)
{
  GPtrArray *peers = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_peer_info_unref);
  g_autoptr (GList) ids = self->unusual ? g_hash_table_get_keys (self->unusual) : NULL;

  for (const GList *id = ids; id; id = id->next)
    {
      InfPeerInfo *peer = inf_gossip_lookup (self->gossip, id->data);

      if (peer)
        g_ptr_array_add (peers, peer);
    }
  return peers;
}

/* Returns: (transfer full) (nullable): another architecture in the grid, unless most nodes have
 *   this node's */
char *
inf_peer_census_find_other_arch (const InfPeerCensus *self)
{
  g_autoptr (GPtrArray) peers = list_unusual (self);
  const char *arch = NULL;
  guint n_others = 0;

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];

      if (peer->state == INF_PEER_LEFT || !has_other_arch (self, peer))
        continue;
      arch = peer->arch;
      n_others++;
    }
  return 2 * n_others > self->n_known ? g_strdup (arch) : NULL;
}

/* Returns: (transfer full) (nullable): the name of a live peer for which inf_protocols_compare()
 *   returns @order */
char *
inf_peer_census_find_incompatible (const InfPeerCensus *self, int order)
{
  g_autoptr (GPtrArray) peers = list_unusual (self);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];

      if (peer->state == INF_PEER_ALIVE && has_protocol (peer, order))
        return g_strdup (peer->name);
    }
  return NULL;
}
