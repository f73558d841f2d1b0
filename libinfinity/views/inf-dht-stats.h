#pragma once

#include <glib.h>

/**
 * InfDhtStats:
 * @n_nodes: the nodes that can store keys now, including this one
 * @n_copies: the copies that each key should have: five, or one for each known member
 * @n_shards: the shards of which this node is a replica, out of 256
 * @n_current_shards: those of them on which it has caught up
 * @n_keys: the keys stored on this node
 * @n_under_replicated_keys: those of them that are not known to have @n_copies copies online
 * @used_bytes: an estimate of the quota that this node uses in the whole grid
 * @job_used_bytes: the same for the separate quota of its jobs
 */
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
} InfDhtStats;
