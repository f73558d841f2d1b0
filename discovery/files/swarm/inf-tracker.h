#pragma once

#include "discovery/identity/inf-peer-id.h"

/* A peer with the whole file (a seeder) uploads to this many downloading peers (leechers).
 * Further leechers download from each other. */
#define INF_UPLOAD_SLOTS 8
#define INF_MAX_NEIGHBORS 7

/**
 * InfSwarmAssignment:
 * @number: the leecher's position in join order, from 0
 * @neighbors: other leechers to download from
 *
 * A leecher's place in the swarm. The seeder assigns it, in the role of a BitTorrent tracker.
 */
typedef struct
{
  guint number;
  InfPeerId neighbors[INF_MAX_NEIGHBORS];
  guint n_neighbors;
} InfSwarmAssignment;

InfSwarmAssignment *inf_tracker_assign (const InfPeerId *leechers, guint n_leechers);
gboolean inf_swarm_assignment_has_neighbor (const InfSwarmAssignment *assignment,
                                            const InfPeerId *peer_id);
