#pragma once

#include "discovery/files/inf-fetch-progress.h"
#include "discovery/files/inf-file-server.h"

/**
 * InfSwarm:
 *
 * Downloads one large object in chunks, much like BitTorrent. Chunks come from peers that have the
 * whole object (seeders), and from other downloading peers (leechers) that the seeders name. It
 * performs the I/O for #InfSwarmPlan. Use it only from the main context.
 */
typedef struct _InfSwarm InfSwarm;

/**
 * InfSwarmContext:
 * @server: serves this node's chunks to other downloading peers
 * @suspects: a set of #InfPeerId that sent corrupt data and are used only as a last resort
 * @is_alive: returns whether an id belongs to another node that is online
 * @ended: called when the object is in the store or the download has failed; must free the swarm
 *
 * State shared by all chunked downloads (swarms) of a node. It must outlive them.
 */
typedef struct
{
  InfLinks *links;
  InfStore *store;
  InfTraffic *traffic;
  InfFileServer *server;
  GHashTable *suspects;
  gboolean (*is_alive) (const InfPeerId *peer_id, gpointer user_data);
  void (*ended) (InfSwarm *swarm, const GError *error, gpointer user_data);
  gpointer user_data;
} InfSwarmContext;

InfSwarm *inf_swarm_new (const InfSwarmContext *context, const InfObject *object);
void inf_swarm_free (InfSwarm *swarm);

const InfObject *inf_swarm_get_object (const InfSwarm *swarm);
void inf_swarm_get_progress (const InfSwarm *swarm, InfFetchProgress *ret_progress);

void inf_swarm_add_seeder (InfSwarm *swarm, const InfPeerId *seeder);
void inf_swarm_make_resumable (InfSwarm *swarm);
