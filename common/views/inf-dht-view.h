#pragma once

#include "common/record/inf-record.h"

/* The output of `infinity dht stats --json`. */
typedef struct
{
  guint n_nodes;
  guint n_copies;
  guint n_shards;
  guint n_current_shards;
  guint n_keys;
  guint n_under_replicated_keys;
  guint64 used_bytes;
  guint64 job_used_bytes;
  guint64 quota_bytes;
} InfDhtStatsView;

extern const InfRecordType inf_dht_stats_view_type;
