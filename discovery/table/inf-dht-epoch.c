#include "discovery/table/inf-dht-epoch.h"

#include "common/inf-sha256.h"

#include <string.h>

/* Keys are spread over 256 shards, shards over the members: each member draws a weight for each
 * shard, and the three heaviest own it (rendezvous hashing; Thaler, Ravishankar 1996). Who comes or
 * goes takes or leaves its own share, and nothing else moves. All releases must draw the same. */

/**
 * inf_dht_epoch_init_first:
 * @epoch: (out): the epoch that every grid begins with: its founder keeps the table alone
 * @founder: the grid's founder
 */
void
inf_dht_epoch_init_first (InfDhtEpoch *epoch, const InfPeerId *founder)
{
  memset (epoch, 0, sizeof *epoch);
  epoch->number = 1;
  epoch->n_members = 1;
  epoch->members[0].id = *founder;
}

static gboolean
are_members_valid (const InfDhtMember *members, guint n_members)
{
  for (guint i = 0; i < n_members; i++)
    for (guint j = 0; j < i; j++)
      if (inf_peer_id_equal (&members[i].id, &members[j].id))
        return FALSE;
  return n_members <= INF_DHT_MAX_MEMBERS;
}

/**
 * inf_dht_epoch_is_valid:
 * @epoch: an epoch, from anyone
 *
 * Returns: whether there can be such an epoch
 */
gboolean
inf_dht_epoch_is_valid (const InfDhtEpoch *epoch)
{
  return epoch->number > 0 && epoch->n_members > 0
         && are_members_valid (epoch->members, epoch->n_members)
         && are_members_valid (epoch->former, epoch->n_former);
}

/**
 * inf_dht_epoch_succeed:
 * @epoch: (inout): an epoch; becomes the one after it
 * @members: (array length=n_members): who keeps the table from then on
 * @n_members: 1 to %INF_DHT_MAX_MEMBERS
 */
void
inf_dht_epoch_succeed (InfDhtEpoch *epoch, const InfDhtMember *members, guint n_members)
{
  g_return_if_fail (n_members > 0 && n_members <= INF_DHT_MAX_MEMBERS);
  memcpy (epoch->former, epoch->members, sizeof epoch->former);
  epoch->n_former = epoch->n_members;
  memset (epoch->members, 0, sizeof epoch->members);
  memcpy (epoch->members, members, n_members * sizeof *members);
  epoch->n_members = n_members;
  epoch->number++;
}

/* Returns: whether @id is one of the epoch's members, with whatever store */
gboolean
inf_dht_epoch_has (const InfDhtEpoch *epoch, const InfPeerId *id)
{
  for (guint i = 0; i < epoch->n_members; i++)
    if (inf_peer_id_equal (&epoch->members[i].id, id))
      return TRUE;
  return FALSE;
}

/* Returns: whether @id is one of its former members */
gboolean
inf_dht_epoch_had (const InfDhtEpoch *epoch, const InfPeerId *id)
{
  for (guint i = 0; i < epoch->n_former; i++)
    if (inf_peer_id_equal (&epoch->former[i].id, id))
      return TRUE;
  return FALSE;
}

/* Returns: whether the founder began it by hand; its former members are then those who were left */
gboolean
inf_dht_epoch_is_forced (const InfDhtEpoch *epoch)
{
  return epoch->number % INF_DHT_FORCED_EPOCH_STEP == 0;
}

/* Returns: (transfer full): the key in which its members agree on who comes after them */
char *
inf_dht_epoch_key (const InfDhtEpoch *epoch)
{
  return g_strdup_printf (INF_DHT_EPOCH_PREFIX "%" G_GUINT64_FORMAT, epoch->number);
}

gboolean
inf_dht_member_equal (const InfDhtMember *a, const InfDhtMember *b)
{
  return a->store == b->store && inf_peer_id_equal (&a->id, &b->id);
}

/**
 * inf_dht_shard_of:
 *
 * Returns: its shard; %INF_DHT_N_SHARDS for those about epochs, which are in none
 */
guint
inf_dht_shard_of (const char *key)
{
  guint8 digest[INF_SHA256_SIZE_BYTES];

  if (g_str_has_prefix (key, INF_DHT_EPOCH_PREFIX))
    return INF_DHT_N_SHARDS;
  inf_sha256_of_data (key, strlen (key), digest);
  return digest[0];
}

/* A peer id is a hash already; this mixes it with the shard's number (the finalizer of SplitMix64;
 * Steele, Lea, Flood 2014). */
static guint64
weigh (const InfPeerId *id, guint shard)
{
  guint64 x;

  memcpy (&x, id->bytes, sizeof x);
  x = GUINT64_FROM_LE (x) ^ (shard + 1) * G_GUINT64_CONSTANT (0x9e3779b97f4a7c15);
  x = (x ^ (x >> 30)) * G_GUINT64_CONSTANT (0xbf58476d1ce4e5b9);
  x = (x ^ (x >> 27)) * G_GUINT64_CONSTANT (0x94d049bb133111eb);
  return x ^ (x >> 31);
}

/**
 * inf_dht_owners_of:
 * @members: (array length=n_members): an epoch's members, or those of the one before
 * @n_members: their number
 * @ret_owners: (out): who has its keys; the first of them that is there takes care of what happens
 *   to them
 *
 * Returns: how many owners that are
 */
guint
inf_dht_owners_of (const InfDhtMember *members, guint n_members, guint shard,
                   InfDhtMember ret_owners[INF_DHT_MAX_OWNERS])
{
  guint64 weights[INF_DHT_MAX_OWNERS + 1];
  guint n = 0;

  for (guint i = 0; i < n_members; i++)
    {
      guint64 weight = weigh (&members[i].id, shard);
      guint place = n;

      for (; place > 0 && weights[place - 1] < weight; place--)
        if (place < INF_DHT_MAX_OWNERS)
          {
            weights[place] = weights[place - 1];
            ret_owners[place] = ret_owners[place - 1];
          }
      if (place == INF_DHT_MAX_OWNERS)
        continue;
      weights[place] = weight;
      ret_owners[place] = members[i];
      n = MIN (n + 1, INF_DHT_MAX_OWNERS);
    }
  return n;
}

/**
 * inf_dht_owners_of_key:
 * @ret_owners: (out): who votes about it
 *
 * Returns: how many that are; none for another epoch's successor
 */
guint
inf_dht_owners_of_key (const InfDhtEpoch *epoch, const char *key,
                       InfDhtMember ret_owners[INF_DHT_MAX_MEMBERS])
{
  guint shard = inf_dht_shard_of (key);

  if (shard < INF_DHT_N_SHARDS)
    return inf_dht_owners_of (epoch->members, epoch->n_members, shard, ret_owners);
  g_autofree char *own = inf_dht_epoch_key (epoch);
  if (!g_str_equal (key, own))
    return 0;
  memcpy (ret_owners, epoch->members, sizeof epoch->members);
  return epoch->n_members;
}
