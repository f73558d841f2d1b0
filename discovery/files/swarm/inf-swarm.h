#pragma once

#include "discovery/files/inf-fetch-plan.h"
#include "discovery/files/inf-file-server.h"

/**
 * InfSwarm:
 *
 * Fetches one chunked object from its holders and from the fellows that they name: the driver of
 * #InfSwarmPlan. Belongs to the main context.
 */
typedef struct _InfSwarm InfSwarm;

/**
 * InfSwarmContext:
 * @server: passes chunks on to fellows
 * @marked: a set of #InfPeerId: who has sent wrong bytes, and is asked only when nobody else is
 * left
 * @locate: gives (transfer full) (nullable) where a member is
 * @ended: the object is in the store, or with an error can't be had; it has to free the swarm
 * @user_data: for both
 *
 * What all swarms of a node work with; it outlives them.
 */
typedef struct
{
  InfLinks *links;
  InfStore *store;
  InfTraffic *traffic;
  InfFileServer *server;
  GHashTable *marked;
  InfEndpoint *(*locate) (const InfPeerId *peer_id, gpointer user_data);
  void (*ended) (InfSwarm *swarm, const GError *error, gpointer user_data);
  gpointer user_data;
} InfSwarmContext;

InfSwarm *inf_swarm_new (const InfSwarmContext *context, const InfObject *object);
void inf_swarm_free (InfSwarm *swarm);

const InfObject *inf_swarm_get_object (const InfSwarm *swarm);
void inf_swarm_look (const InfSwarm *swarm, InfMovement *ret_movement);

void inf_swarm_add_holder (InfSwarm *swarm, InfEndpoint *holder);
void inf_swarm_make_resumable (InfSwarm *swarm);
