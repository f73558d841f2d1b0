#include "discovery/files/swarm/inf-tracker.h"

#include <stdlib.h>

typedef struct
{
  guint64 position;
  guint leecher;
} RingEntry;

/* Returns a peer's pseudo-random position on ring number @ring; see inf_tracker_assign(). Peer
 * ids are already hashes, so they only need to be mixed differently for each ring. */
static guint64
get_position (const InfPeerId *peer_id, guint ring)
{
  guint64 position = ring;

  for (guint i = 0; i < sizeof peer_id->bytes; i++)
    position = ((position ^ (position >> 31)) + peer_id->bytes[i]) * 0x9e3779b97f4a7c15 + ring;
  return position;
}

static int
compare_entries (const void *a, const void *b)
{
  const RingEntry *one = a, *other = b;

  return (one->position > other->position) - (one->position < other->position);
}

gboolean
inf_swarm_assignment_has_neighbor (const InfSwarmAssignment *assignment, const InfPeerId *peer_id)
{
  for (guint i = 0; i < assignment->n_neighbors; i++)
    if (inf_peer_id_equal (&assignment->neighbors[i], peer_id))
      return TRUE;
  return FALSE;
}

/**
 * inf_tracker_assign:
 * @leechers: (array length=n_leechers): the peers that download one object, in join order
 *
 * Arranges the leechers in seven differently ordered rings, in which each downloads from its
 * successor (Law and Siu 2003, "Distributed construction of random expander networks"). Every
 * leecher uploads about as much as it downloads, a chunk reaches a thousand peers in four or five
 * hops, and a new leecher changes few assignments.
 *
 * Returns: (transfer full) (array length=n_leechers): their assignments
 */
InfSwarmAssignment *
inf_tracker_assign (const InfPeerId *leechers, guint n_leechers)
{
  InfSwarmAssignment *assignments = g_new0 (InfSwarmAssignment, n_leechers);
  g_autofree RingEntry *entries = g_new (RingEntry, n_leechers);

  for (guint i = 0; i < n_leechers; i++)
    assignments[i].number = i;
  for (guint ring = 0; ring < INF_MAX_NEIGHBORS && ring + 1 < n_leechers; ring++)
    {
      for (guint i = 0; i < n_leechers; i++)
        entries[i] = (RingEntry){ get_position (&leechers[i], ring), i };
      qsort (entries, n_leechers, sizeof *entries, compare_entries);
      for (guint i = 0; i < n_leechers; i++)
        for (guint ahead = 1; ahead < n_leechers; ahead++)
          {
            InfSwarmAssignment *assignment = &assignments[entries[i].leecher];
            const InfPeerId *next = &leechers[entries[(i + ahead) % n_leechers].leecher];
            if (inf_swarm_assignment_has_neighbor (assignment, next))
              continue;
            assignment->neighbors[assignment->n_neighbors++] = *next;
            break;
          }
    }
  return assignments;
}
