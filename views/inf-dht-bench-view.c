#include "views/inf-dht-bench-view.h"

const char *const inf_dht_bench_operation_names[] = { "put", "get", "del", NULL };

static const InfField request_fields[] = {
  { "operation", INF_ENUM (InfDhtBenchRequest, operation, inf_dht_bench_operation_names) },
  { "count", INF_UINT32 (InfDhtBenchRequest, n_keys), .min = 1, .max = INF_DHT_BENCH_MAX_KEYS,
    .initial = 1000, .option = "count", .short_option = 'n',
    .help = "Put, get and delete N keys on each node" },
  { "concurrency", INF_UINT32 (InfDhtBenchRequest, concurrency), .min = 1,
    .max = INF_DHT_BENCH_MAX_CONCURRENCY, .initial = 1, .option = "concurrency",
    .short_option = 'c', .help = "Keep N requests in flight on each node" },
};
const InfRecordType inf_dht_bench_request_type
    = { "DHT benchmark request", INF_FIELDS (InfDhtBenchRequest, request_fields),
        INF_RECORD_STRICT_DICTIONARY };

static const InfField view_fields[] = {
  { "node", INF_STRING (InfDhtBenchView, node), .help = "The node that sent the requests" },
  { "operation", INF_ENUM (InfDhtBenchView, operation, inf_dht_bench_operation_names) },
  { "count", INF_UINT32 (InfDhtBenchView, n_keys), .help = "The number of requests" },
  { "median-us", INF_UINT64 (InfDhtBenchView, median_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The median latency" },
  { "p99-us", INF_UINT64 (InfDhtBenchView, p99_us), .unit = INF_UNIT_MICROSECONDS,
    .help = "The 99th percentile of the latency" },
  { "per-second", INF_UINT64 (InfDhtBenchView, operations_per_s), .help = "The throughput" },
};
const InfRecordType inf_dht_bench_view_type
    = { "DHT benchmark result", INF_FIELDS (InfDhtBenchView, view_fields), INF_RECORD_DICTIONARY };
