#pragma once

#include "discovery/identity/inf-peer-id.h"

#include <glib.h>

#define INF_DHT_N_SHARDS 256
#define INF_DHT_MAX_MEMBERS 31
#ifndef INF_DHT_MAX_OWNERS /* the benchmark also builds a node with fewer */
#define INF_DHT_MAX_OWNERS 3
#endif
/* An epoch that the founder forces has the next multiple of this as its number, and so comes after
 * all that those who are missing may have agreed on meanwhile. */
#define INF_DHT_FORCED_EPOCH_STEP 1000000
/* All members own the keys in which they agree on who comes after them: epoch/NUMBER. */
#define INF_DHT_EPOCH_PREFIX "epoch/"

/**
 * InfDhtMember:
 * @id: the node
 * @store: the number that its store got when it was made. A node that lost its disk comes back with
 *   another, and is not taken for the one that has voted before
 */
typedef struct
{
  InfPeerId id;
  guint64 store;
} InfDhtMember;

/**
 * InfDhtEpoch:
 * @number: 1, 2, 3, …
 * @members: who keeps the table
 * @former: who kept it in the epoch before: the new ones take over from them
 *
 * Who keeps the table for the time being. Everybody else asks them.
 */
typedef struct
{
  guint64 number;
  guint n_members;
  guint n_former;
  InfDhtMember members[INF_DHT_MAX_MEMBERS];
  InfDhtMember former[INF_DHT_MAX_MEMBERS];
} InfDhtEpoch;

void inf_dht_epoch_init_first (InfDhtEpoch *epoch, const InfPeerId *founder);
gboolean inf_dht_epoch_is_valid (const InfDhtEpoch *epoch);
void inf_dht_epoch_succeed (InfDhtEpoch *epoch, const InfDhtMember *members, guint n_members);

gboolean inf_dht_epoch_is_forced (const InfDhtEpoch *epoch);
gboolean inf_dht_epoch_had (const InfDhtEpoch *epoch, const InfPeerId *id);
gboolean inf_dht_epoch_has (const InfDhtEpoch *epoch, const InfPeerId *id);
char *inf_dht_epoch_key (const InfDhtEpoch *epoch);

guint inf_dht_shard_of (const char *key);
guint inf_dht_owners_of (const InfDhtMember *members, guint n_members, guint shard,
                         InfDhtMember ret_owners[INF_DHT_MAX_OWNERS]);
guint inf_dht_owners_of_key (const InfDhtEpoch *epoch, const char *key,
                             InfDhtMember ret_owners[INF_DHT_MAX_MEMBERS]);
gboolean inf_dht_member_equal (const InfDhtMember *a, const InfDhtMember *b);
