#pragma once

#include <glib.h>

/* Keys are divided into shards by their hash. Placement and anti-entropy work on whole shards. */
#define INF_DHT_N_SHARDS 256

/* An item's position identifies it. It consists of its key's shard, followed by this many bits of
 * its header's hash. The result fits into a signed 64-bit integer. */
#define INF_DHT_DIGEST_BITS 55
#define INF_DHT_MAX_POSITION ((guint64)G_MAXINT64)

typedef struct
{
  guint8 bits[INF_DHT_N_SHARDS / 8];
} InfDhtShardSet;

static inline guint
inf_dht_position_get_shard (guint64 position)
{
  return (position >> INF_DHT_DIGEST_BITS) % INF_DHT_N_SHARDS;
}

static inline guint64
inf_dht_shard_get_first_position (guint shard)
{
  return (guint64)shard << INF_DHT_DIGEST_BITS;
}

static inline guint64
inf_dht_shard_get_last_position (guint shard)
{
  return inf_dht_shard_get_first_position (shard + 1) - 1;
}

static inline gboolean
inf_dht_shard_set_contains (const InfDhtShardSet *set, guint shard)
{
  return set->bits[shard / 8] >> shard % 8 & 1;
}

static inline void
inf_dht_shard_set_add (InfDhtShardSet *set, guint shard)
{
  set->bits[shard / 8] |= 1 << shard % 8;
}

static inline void
inf_dht_shard_set_add_all (InfDhtShardSet *set, const InfDhtShardSet *other)
{
  for (guint i = 0; i < sizeof set->bits; i++)
    set->bits[i] |= other->bits[i];
}

static inline void
inf_dht_shard_set_remove_all (InfDhtShardSet *set, const InfDhtShardSet *other)
{
  for (guint i = 0; i < sizeof set->bits; i++)
    set->bits[i] &= ~other->bits[i];
}

static inline void
inf_dht_shard_set_intersect (InfDhtShardSet *set, const InfDhtShardSet *other)
{
  for (guint i = 0; i < sizeof set->bits; i++)
    set->bits[i] &= other->bits[i];
}

static inline gboolean
inf_dht_shard_set_equal (const InfDhtShardSet *set, const InfDhtShardSet *other)
{
  return memcmp (set, other, sizeof *set) == 0;
}

static inline gboolean
inf_dht_shard_set_is_empty (const InfDhtShardSet *set)
{
  return inf_dht_shard_set_equal (set, &(InfDhtShardSet){ 0 });
}
