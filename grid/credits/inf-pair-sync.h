#pragma once

#include "discovery/dht/inf-dht.h"
#include "grid/credits/inf-ledger.h"

/**
 * InfPairSync:
 *
 * Keeps this node's ledger and the DHT in agreement. As a host, the node has its payers
 * sign running totals, and publishes its records. As a payer, it signs totals and reads the records
 * of its hosts. All of that happens in the background, and failures are retried.
 */
typedef struct _InfPairSync InfPairSync;

InfPairSync *inf_pair_sync_new (InfLedger *ledger, InfMembership *membership, InfDht *dht,
                                InfLinks *links, InfGossip *gossip);
InfPairSync *inf_pair_sync_ref (InfPairSync *sync);
void inf_pair_sync_unref (InfPairSync *sync);
void inf_pair_sync_stop (InfPairSync *sync);

void inf_pair_sync_publish (InfPairSync *sync, const InfPeerId *payer);
void inf_pair_sync_refresh (InfPairSync *sync);
InfDht *inf_pair_sync_get_dht (InfPairSync *sync);
void inf_pair_sync_flush (InfPairSync *sync);

gboolean inf_pair_read_finish (GAsyncResult *result, InfPairRecord **ret_record);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPairSync, inf_pair_sync_unref)
