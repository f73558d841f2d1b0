#pragma once

#include "common/record/inf-record.h"

#define INF_DHT_BENCH_MAX_KEYS 100000
#define INF_DHT_BENCH_MAX_CONCURRENCY 1024
#define INF_DHT_BENCH_TIMEOUT_MS (15 * 60 * 1000)

typedef enum
{
  INF_DHT_BENCH_PUT,
  INF_DHT_BENCH_GET,
  INF_DHT_BENCH_DELETE,
} InfDhtBenchOperation;

extern const char *const inf_dht_bench_operation_names[];

/* One phase of `infinity dht bench` on one node. */
typedef struct
{
  InfDhtBenchOperation operation;
  guint n_keys;
  guint concurrency;
} InfDhtBenchRequest;

typedef struct
{
  const char *node;
  InfDhtBenchOperation operation;
  guint n_keys;
  guint64 median_us;
  guint64 p99_us;
  guint64 operations_per_s;
} InfDhtBenchView;

extern const InfRecordType inf_dht_bench_request_type, inf_dht_bench_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtBenchRequest, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtBenchView, inf_record_unref)
