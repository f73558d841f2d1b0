#pragma once

#include "discovery/dht/inf-dht-context.h"

/**
 * InfDhtReplica:
 *
 * Serves the requests of peers and of this node from the local store. The functions that serve a
 * call return a reply record, or %NULL if the store cannot be read.
 */
typedef struct _InfDhtReplica InfDhtReplica;

InfDhtReplica *inf_dht_replica_new (InfDhtContext *context, GSourceOnceFunc on_stray,
                                    gpointer user_data);
void inf_dht_replica_free (InfDhtReplica *replica);

InfDhtBatchReply *inf_dht_replica_serve_batch (InfDhtReplica *replica, InfDhtPeer *caller,
                                               const InfDhtBatch *batch);
InfDhtHashes *inf_dht_replica_serve_hello (InfDhtReplica *replica, InfDhtPeer *caller,
                                           const InfDhtHello *hello, GError **error);
InfDhtExchangeReply *inf_dht_replica_serve_exchange (InfDhtReplica *replica,
                                                     const InfDhtExchange *exchange,
                                                     GError **error);
InfDhtListReply *inf_dht_replica_serve_list (InfDhtReplica *replica,
                                             const InfDhtListRequest *request, GError **error);

InfDhtHello inf_dht_replica_make_hello (InfDhtReplica *replica);
gboolean inf_dht_replica_receive_hello (InfDhtReplica *replica, InfDhtPeer *peer,
                                        const InfDhtHello *hello);
gboolean inf_dht_replica_store_copies (InfDhtReplica *replica, const GPtrArray *copies);
void inf_dht_replica_expire_subscriptions (InfDhtReplica *replica);

InfDhtUsage inf_dht_estimate_usage (InfDhtContext *context, const InfDhtPeer *writer);
