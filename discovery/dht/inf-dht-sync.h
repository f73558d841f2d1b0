#pragma once

#include "discovery/dht/inf-dht-replica.h"

/**
 * InfDhtSync:
 *
 * Anti-entropy. It pulls the shards of which this node is a replica, pushes its items to the other
 * replicas, drops the shards that have moved elsewhere, and retries unreachable peers.
 */
typedef struct _InfDhtSync InfDhtSync;

/* @n_unsaved_keys: the keys that no other node is known to have */
typedef void (*InfDhtHandoverFunc) (guint n_unsaved_keys, gpointer user_data);

InfDhtSync *inf_dht_sync_new (InfDhtContext *context, InfDhtReplica *replica);
void inf_dht_sync_free (InfDhtSync *sync);

void inf_dht_sync_schedule (InfDhtSync *sync, gint64 delay_us);
void inf_dht_sync_retry_peer (InfDhtSync *sync, InfDhtPeer *peer);
void inf_dht_sync_hand_over (InfDhtSync *sync, InfDhtDeparture departure, InfDhtHandoverFunc func,
                             gpointer user_data);
