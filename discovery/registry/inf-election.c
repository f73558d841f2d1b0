#include "discovery/registry/inf-election.h"

/* A grid has two at least, and one for every fifty members, as each has a link to all who register
 * with it; beyond 32 a search would ask too many. */
#define MIN_SUPERNODES 2
#define MAX_SUPERNODES 32
#define MEMBERS_PER_SUPERNODE 50

/* Whoever has just started knows nobody yet, and would take itself for the oldest. */
#define RISE_AFTER_US (2 * G_USEC_PER_SEC)

/* What is registered with one that steps down has to move, so it waits whether it is needed after
 * all. */
#define STEP_DOWN_AFTER_US (30 * G_USEC_PER_SEC)

/* Another supernode is worth moving to when it is nearer by half, and by this. */
#define NEARER_US 1000

/* Who did not register this node is chosen last for so long. */
#define SHUNNED_US (60 * G_USEC_PER_SEC)

/* What counts as the distance to whoever is not measured, or shunned. */
#define UNKNOWN_RTT_US (10 * G_USEC_PER_SEC)
#define SHUNNED_RTT_US (1000 * G_USEC_PER_SEC)

struct _InfElection
{
  InfPeerId self;
  GHashTable *members; /* InfPeerId → InfPeerInfo of who is alive, this node among them */

  gboolean is_needed; /* this node, by the rule, now */
  gint64 since_us;    /* when that changed */
  gboolean is_elected;

  gboolean has_chosen; /* with whom to register */
  InfPeerId chosen;
  GHashTable *shunned; /* set of InfPeerId: who did not register this node */
  gint64 shunned_until_us;
};

/**
 * inf_election_new:
 * @self: this node
 *
 * Returns: (transfer full): a grid without members
 */
InfElection *
inf_election_new (const InfPeerId *self)
{
  InfElection *supernodes = g_new0 (InfElection, 1);

  supernodes->self = *self;
  supernodes->members = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL,
                                               (GDestroyNotify)inf_peer_info_unref);
  supernodes->shunned = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  return supernodes;
}

void
inf_election_free (InfElection *supernodes)
{
  if (!supernodes)
    return;
  g_hash_table_unref (supernodes->members);
  g_hash_table_unref (supernodes->shunned);
  g_free (supernodes);
}

/**
 * inf_election_note:
 * @member: somebody who is alive, this node too; what was known of them is replaced
 *
 * Returns: whether it may change who is a supernode
 */
gboolean
inf_election_note (InfElection *supernodes, InfPeerInfo *member)
{
  const InfPeerInfo *known = inf_election_look (supernodes, &member->id);
  gboolean is_news
      = !known || known->session != member->session || known->supernode != member->supernode;

  g_hash_table_replace (supernodes->members, &member->id, inf_peer_info_ref (member));
  return is_news;
}

/**
 * inf_election_forget:
 * @id: who is not alive any more
 *
 * Returns: whether they were
 */
gboolean
inf_election_forget (InfElection *supernodes, const InfPeerId *id)
{
  g_hash_table_remove (supernodes->shunned, id);
  return g_hash_table_remove (supernodes->members, id);
}

/* Those that their owners want to be one come first, then whoever is there for longest: a session's
 * number is the time at which it began. */
static gboolean
goes_before (const InfPeerInfo *member, const InfPeerInfo *other)
{
  if (member->supernode == INF_SUPERNODE_ALWAYS)
    return TRUE;
  if (member->supernode < INF_SUPERNODE_READY)
    return FALSE;
  if (member->session != other->session)
    return member->session < other->session;
  return inf_peer_id_compare (&member->id, &other->id) < 0;
}

static gboolean
is_needed (const InfElection *supernodes)
{
  const InfPeerInfo *self = inf_election_look (supernodes, &supernodes->self);
  guint n_members = g_hash_table_size (supernodes->members);
  guint n_wanted = CLAMP (n_members / MEMBERS_PER_SUPERNODE, MIN_SUPERNODES, MAX_SUPERNODES);
  guint n_before = 0;
  GHashTableIter iter;
  gpointer value;

  if (!self)
    return FALSE;
  g_hash_table_iter_init (&iter, supernodes->members);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    n_before += value != self && goes_before (value, self);
  return n_before < n_wanted;
}

/**
 * inf_election_decide:
 * @wish: what this node's owner wants
 * @now_us: the time
 *
 * Returns: what this node is from now on
 */
InfSupernode
inf_election_decide (InfElection *supernodes, InfSupernodeWish wish, gint64 now_us)
{
  gboolean needed = is_needed (supernodes);

  if (needed != supernodes->is_needed)
    supernodes->since_us = now_us;
  supernodes->is_needed = needed;
  if (now_us >= inf_election_get_deadline_us (supernodes))
    supernodes->is_elected = needed;
  if (wish != INF_SUPERNODE_WISH_AUTO)
    return wish == INF_SUPERNODE_WISH_YES ? INF_SUPERNODE_ALWAYS : INF_SUPERNODE_NEVER;
  return supernodes->is_elected ? INF_SUPERNODE_ELECTED : INF_SUPERNODE_READY;
}

/**
 * inf_election_get_deadline_us:
 *
 * Returns: when inf_election_decide() comes to something else though no member has changed;
 *   %G_MAXINT64 for never
 */
gint64
inf_election_get_deadline_us (const InfElection *supernodes)
{
  if (supernodes->is_needed == supernodes->is_elected)
    return G_MAXINT64;
  return supernodes->since_us + (supernodes->is_needed ? RISE_AFTER_US : STEP_DOWN_AFTER_US);
}

/**
 * inf_election_measure:
 * @ret_is_forecast: (out): whether that was not measured but foretold from the coordinates
 *
 * Returns: the round-trip time to it, in microseconds; 0 for this node, -1 while it is unknown
 */
gint64
inf_election_measure (const InfElection *supernodes, const InfPeerInfo *member,
                      gboolean *ret_is_forecast)
{
  const InfPeerInfo *self = inf_election_look (supernodes, &supernodes->self);

  *ret_is_forecast = FALSE;
  if (inf_peer_id_equal (&member->id, &supernodes->self))
    return 0;
  if (member->rtt_us > 0)
    return member->rtt_us;
  if (!self || !inf_coordinate_is_known (&self->coordinate)
      || !inf_coordinate_is_known (&member->coordinate))
    return -1;
  *ret_is_forecast = TRUE;
  return inf_coordinate_get_distance_us (&self->coordinate, &member->coordinate);
}

static gint64
get_distance_us (const InfElection *supernodes, const InfPeerInfo *member)
{
  gboolean is_forecast;
  gint64 rtt_us = inf_election_measure (supernodes, member, &is_forecast);

  if (g_hash_table_contains (supernodes->shunned, &member->id))
    return SHUNNED_RTT_US;
  return rtt_us < 0 ? UNKNOWN_RTT_US : rtt_us;
}

/**
 * inf_election_choose:
 * @supernodes: the supernodes; this node is none
 * @now_us: the time
 *
 * Returns: (nullable): with whom to register: whoever it was before, as long as that is there and
 * no other is much nearer; %NULL where there is no supernode
 */
const InfPeerId *
inf_election_choose (InfElection *supernodes, gint64 now_us)
{
  g_autoptr (GPtrArray) list = inf_election_list (supernodes, TRUE);
  const InfPeerInfo *nearest = NULL, *present = NULL;

  if (now_us >= supernodes->shunned_until_us)
    g_hash_table_remove_all (supernodes->shunned);
  for (guint i = 0; i < list->len; i++)
    {
      const InfPeerInfo *supernode = list->pdata[i];
      if (!nearest
          || get_distance_us (supernodes, supernode) < get_distance_us (supernodes, nearest))
        nearest = supernode;
      if (supernodes->has_chosen && inf_peer_id_equal (&supernode->id, &supernodes->chosen))
        present = supernode;
    }
  supernodes->has_chosen = nearest != NULL;
  if (!nearest)
    return NULL;
  if (!present
      || get_distance_us (supernodes, present) / 2
             > get_distance_us (supernodes, nearest) + NEARER_US)
    supernodes->chosen = nearest->id;
  return &supernodes->chosen;
}

/**
 * inf_election_shun:
 * @id: one that did not register this node
 * @now_us: the time
 */
void
inf_election_shun (InfElection *supernodes, const InfPeerId *id, gint64 now_us)
{
  g_hash_table_add (supernodes->shunned, inf_peer_id_copy (id));
  supernodes->shunned_until_us = now_us + SHUNNED_US;
}

/**
 * inf_election_look:
 * @id: a member
 *
 * Returns: (transfer none) (nullable): what is known of it, if it is alive
 */
InfPeerInfo *
inf_election_look (const InfElection *supernodes, const InfPeerId *id)
{
  return g_hash_table_lookup (supernodes->members, id);
}

/**
 * inf_election_list:
 * @are_supernodes: whether those are wanted, or the other members that can be asked
 *
 * Returns: (transfer full) (element-type InfPeerInfo): who they are, without this node
 */
GPtrArray *
inf_election_list (const InfElection *supernodes, gboolean are_supernodes)
{
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_peer_info_unref);
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, supernodes->members);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      InfPeerInfo *member = value;
      if ((member->supernode >= INF_SUPERNODE_ELECTED) == are_supernodes
          && !inf_peer_id_equal (&member->id, &supernodes->self))
        g_ptr_array_add (list, inf_peer_info_ref (member));
    }
  return list;
}
