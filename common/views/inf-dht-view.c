#include "common/views/inf-dht-view.h"

static const InfField stats_fields[] = {
  { "nodes", INF_UINT32 (InfDhtStatsView, n_nodes),
    .help = "The nodes that can store keys now, including this one" },
  { "copies", INF_UINT32 (InfDhtStatsView, n_copies),
    .help = "The copies that each key should have: five, or one for each member" },
  { "shards", INF_UINT32 (InfDhtStatsView, n_shards),
    .help = "The shards of which this node is a replica, out of 256" },
  { "current-shards", INF_UINT32 (InfDhtStatsView, n_current_shards),
    .help = "Those of them on which it has caught up" },
  { "keys", INF_UINT32 (InfDhtStatsView, n_keys), .help = "The keys stored on this node" },
  { "under-replicated-keys", INF_UINT32 (InfDhtStatsView, n_under_replicated_keys),
    .help = "Those of them that have too few copies online" },
  { "used", INF_UINT64 (InfDhtStatsView, used_bytes), .unit = INF_UNIT_BYTES,
    .help = "An estimate of the quota that this node uses in the whole grid" },
  { "job-used", INF_UINT64 (InfDhtStatsView, job_used_bytes), .unit = INF_UNIT_BYTES,
    .help = "The same for the separate quota of its jobs" },
  { "quota", INF_UINT64 (InfDhtStatsView, quota_bytes), .unit = INF_UNIT_BYTES,
    .help = "The size of each quota" },
};
const InfRecordType inf_dht_stats_view_type
    = { "DHT statistics", INF_FIELDS (InfDhtStatsView, stats_fields), INF_RECORD_DICTIONARY };
