#pragma once

#include "views/inf-dht-bench-view.h"
#include "discovery/dht/inf-dht.h"
#include "discovery/rpc/inf-rpc.h"

/**
 * InfDhtBench:
 *
 * Serves `inf_dht_bench_method`, which times a series of DHT operations on this node. They use the
 * keys `peer/ID/bench/N`, with values of 100 bytes that expire after an hour.
 */
typedef struct _InfDhtBench InfDhtBench;

extern const InfRpcMethod inf_dht_bench_method;

InfDhtBench *inf_dht_bench_new (InfDht *dht, InfLinks *links, const InfPeerId *own_id);
void inf_dht_bench_stop (InfDhtBench *bench);
