#include "discovery/registry/inf-election.h"

/* A supernode indexes other nodes' shared files and has a TCP link to each of those nodes, so
 * larger grids need more supernodes. The maximum limits the cost of a search, which queries all
 * supernodes. */
#define MIN_SUPERNODES 2
#define MAX_SUPERNODES 32
#define MEMBERS_PER_SUPERNODE 50

/* The delay before this node becomes a supernode (an index server for shared files). A node that
 * has just started knows no peers yet and would otherwise elect itself. */
#define PROMOTION_DELAY_US (2 * G_USEC_PER_SEC)
#define MAX_RELAY_DELAY_US (8 * G_USEC_PER_SEC)

/* The delay before this node stops being a supernode (an index server for shared files).
 * Stopping forces other nodes to register their files elsewhere, so wait in case this node is
 * needed again. */
#define DEMOTION_DELAY_US (30 * G_USEC_PER_SEC)

/* A node registers its files with a different supernode only if the round-trip time to that
 * supernode plus this margin is less than half the round-trip time to the current one. */
#define SWITCH_MARGIN_US 1000

/* After registering files with a supernode (index server) fails, that supernode is the last
 * choice for this long. */
#define PENALTY_DURATION_US (60 * G_USEC_PER_SEC)

/* When choosing the nearest supernode, these round-trip times are assumed for a supernode that
 * was never measured and for one where registration recently failed. */
#define UNKNOWN_RTT_US (10 * G_USEC_PER_SEC)
#define PENALTY_RTT_US (1000 * G_USEC_PER_SEC)

struct _InfElection
{
  InfPeerId self;
  GHashTable *members; /* InfPeerId → InfPeerInfo of all live nodes, including this one */

  gboolean can_relay;
  gboolean is_needed; /* whether this node should be a supernode now */
  gint64 since_us;    /* when is_needed last changed */
  gboolean is_elected;

  gboolean has_chosen; /* whether @chosen holds the supernode in use */
  InfPeerId chosen;
  GHashTable *penalized; /* set of InfPeerId: supernodes where registration failed */
  gint64 penalty_until_us;
};

/**
 * inf_election_new:
 *
 * Returns: (transfer full): an election that knows no members yet
 */
InfElection *
inf_election_new (const InfPeerId *self)
{
  InfElection *election = g_new0 (InfElection, 1);

  election->self = *self;
  election->members = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL,
                                             (GDestroyNotify)inf_peer_info_unref);
  election->penalized = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  return election;
}

void
inf_election_free (InfElection *election)
{
  if (!election)
    return;
  g_hash_table_unref (election->members);
  g_hash_table_unref (election->penalized);
  g_free (election);
}

/**
 * inf_election_update_member:
 *
 * Adds a live node to the candidates, or updates its data. @member may be this node.
 *
 * Returns: whether the change can affect which nodes are elected
 */
gboolean
inf_election_update_member (InfElection *election, InfPeerInfo *member)
{
  const InfPeerInfo *known = inf_election_lookup (election, &member->id);
  gboolean is_changed = !known || known->session != member->session
                        || known->supernode != member->supernode
                        || known->is_relay != member->is_relay;

  g_hash_table_replace (election->members, &member->id, inf_peer_info_ref (member));
  return is_changed;
}

/**
 * inf_election_remove_member:
 *
 * Removes a node that is no longer alive.
 *
 * Returns: whether the node was known
 */
gboolean
inf_election_remove_member (InfElection *election, const InfPeerId *id)
{
  g_hash_table_remove (election->penalized, id);
  return g_hash_table_remove (election->members, id);
}

/* Sets whether other networks can dial this node, and its owner lets it relay. */
void
inf_election_set_can_relay (InfElection *election, gboolean can_relay)
{
  election->can_relay = can_relay;
}

/* Returns whether @member takes precedence over this node, @other. Nodes that relay come first,
 * then those that are configured as supernodes, then the longest-running nodes. The session number
 * is the time at which a node started. */
static gboolean
ranks_before (const InfElection *election, const InfPeerInfo *member, const InfPeerInfo *other)
{
  if (member->is_relay != election->can_relay)
    return member->is_relay && member->supernode >= INF_SUPERNODE_ELECTED;
  if (member->supernode == INF_SUPERNODE_ALWAYS)
    return TRUE;
  if (member->supernode < INF_SUPERNODE_READY)
    return FALSE;
  if (member->session != other->session)
    return member->session < other->session;
  return inf_peer_id_compare (&member->id, &other->id) < 0;
}

static gboolean
is_needed (const InfElection *election)
{
  const InfPeerInfo *self = inf_election_lookup (election, &election->self);
  guint n_members = g_hash_table_size (election->members);
  guint n_wanted = CLAMP (n_members / MEMBERS_PER_SUPERNODE, MIN_SUPERNODES, MAX_SUPERNODES);
  guint n_before = 0;
  GHashTableIter iter;
  gpointer value;

  if (!self)
    return FALSE;
  g_hash_table_iter_init (&iter, election->members);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    n_before += value != self && ranks_before (election, value, self);
  return n_before < n_wanted;
}

/**
 * inf_election_decide:
 * @mode: the owner's setting
 *
 * Decides whether this node acts as a supernode, which indexes other nodes' shared files.
 *
 * Returns: this node's new role
 */
InfSupernode
inf_election_decide (InfElection *election, InfSupernodeMode mode, gint64 now_us)
{
  gboolean needed = is_needed (election);

  if (needed != election->is_needed)
    election->since_us = now_us;
  election->is_needed = needed;
  if (now_us >= inf_election_get_deadline_us (election))
    election->is_elected = needed;
  if (mode != INF_SUPERNODE_MODE_AUTO)
    return mode == INF_SUPERNODE_MODE_YES ? INF_SUPERNODE_ALWAYS : INF_SUPERNODE_NEVER;
  return election->is_elected ? INF_SUPERNODE_ELECTED : INF_SUPERNODE_READY;
}

/* Peers may be waiting for the first relay. For a further one, older nodes go first: on a routed
 * campus, all nodes can relay, and they see the vacancy at the same moment. */
static gint64
get_relay_delay_us (const InfElection *election)
{
  const InfPeerInfo *self = inf_election_lookup (election, &election->self), *member;
  gboolean has_relay = FALSE;
  guint n_older = 0;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, election->members);
  while (self && g_hash_table_iter_next (&iter, NULL, (gpointer *)&member))
    {
      has_relay |= member->is_relay;
      n_older += !member->is_relay && member->session < self->session;
    }
  return has_relay ? MIN (n_older * G_TIME_SPAN_SECOND, MAX_RELAY_DELAY_US) : 0;
}

/**
 * inf_election_get_deadline_us:
 *
 * Returns: the time at which the result of inf_election_decide() changes if the membership stays
 *   the same, or %G_MAXINT64 for never
 */
gint64
inf_election_get_deadline_us (const InfElection *election)
{
  if (election->is_needed == election->is_elected)
    return G_MAXINT64;
  if (election->is_needed && election->can_relay)
    return election->since_us + get_relay_delay_us (election);
  return election->since_us + (election->is_needed ? PROMOTION_DELAY_US : DEMOTION_DELAY_US);
}

/**
 * inf_election_get_rtt_us:
 * @ret_is_estimate: (out): whether the value is estimated from network coordinates instead of
 *   measured
 *
 * Returns: the round-trip time to @member in microseconds, 0 for this node, or -1 if it is unknown
 */
gint64
inf_election_get_rtt_us (const InfElection *election, const InfPeerInfo *member,
                         gboolean *ret_is_estimate)
{
  const InfPeerInfo *self = inf_election_lookup (election, &election->self);

  *ret_is_estimate = FALSE;
  if (inf_peer_id_equal (&member->id, &election->self))
    return 0;
  if (member->rtt_us > 0)
    return member->rtt_us;
  if (!self || !inf_coordinate_is_known (&self->coordinate)
      || !inf_coordinate_is_known (&member->coordinate))
    return -1;
  *ret_is_estimate = TRUE;
  return inf_coordinate_get_distance_us (&self->coordinate, &member->coordinate);
}

static gint64
get_distance_us (const InfElection *election, const InfPeerInfo *member)
{
  gboolean is_estimate;
  gint64 rtt_us = inf_election_get_rtt_us (election, member, &is_estimate);

  if (g_hash_table_contains (election->penalized, &member->id))
    return PENALTY_RTT_US;
  return rtt_us < 0 ? UNKNOWN_RTT_US : rtt_us;
}

/**
 * inf_election_choose:
 *
 * Chooses the supernode (index server) that this node registers its shared files with. The previous
 * choice stays unless that node is gone or another supernode is much nearer. Call this only if this
 * node is not a supernode.
 *
 * Returns: (nullable): the supernode, or %NULL if there is none
 */
const InfPeerId *
inf_election_choose (InfElection *election, gint64 now_us)
{
  g_autoptr (GPtrArray) list = inf_election_list (election, TRUE);
  const InfPeerInfo *nearest = NULL, *current = NULL;

  if (now_us >= election->penalty_until_us)
    g_hash_table_remove_all (election->penalized);
  for (guint i = 0; i < list->len; i++)
    {
      const InfPeerInfo *supernode = list->pdata[i];
      if (!nearest || get_distance_us (election, supernode) < get_distance_us (election, nearest))
        nearest = supernode;
      if (election->has_chosen && inf_peer_id_equal (&supernode->id, &election->chosen))
        current = supernode;
    }
  election->has_chosen = nearest != NULL;
  if (!nearest)
    return NULL;
  if (!current
      || get_distance_us (election, current) / 2
             > get_distance_us (election, nearest) + SWITCH_MARGIN_US)
    election->chosen = nearest->id;
  return &election->chosen;
}

/**
 * inf_election_penalize:
 *
 * Makes inf_election_choose() avoid the supernode @id for a while. Call this after registering
 * files with it failed.
 */
void
inf_election_penalize (InfElection *election, const InfPeerId *id, gint64 now_us)
{
  g_hash_table_add (election->penalized, inf_peer_id_copy (id));
  election->penalty_until_us = now_us + PENALTY_DURATION_US;
}

/**
 * inf_election_lookup:
 *
 * Returns: (transfer none) (nullable): the description of the node @id, or %NULL if it is not alive
 */
InfPeerInfo *
inf_election_lookup (const InfElection *election, const InfPeerId *id)
{
  return g_hash_table_lookup (election->members, id);
}

/**
 * inf_election_list:
 * @are_supernodes: %TRUE to list the supernodes, which index shared files; %FALSE to list all other
 *   live nodes
 *
 * Returns: (transfer full) (element-type InfPeerInfo): the nodes, excluding this one
 */
GPtrArray *
inf_election_list (const InfElection *election, gboolean are_supernodes)
{
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_peer_info_unref);
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, election->members);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      InfPeerInfo *member = value;
      if ((member->supernode >= INF_SUPERNODE_ELECTED) == are_supernodes
          && !inf_peer_id_equal (&member->id, &election->self))
        g_ptr_array_add (list, inf_peer_info_ref (member));
    }
  return list;
}
