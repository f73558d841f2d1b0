#pragma once

#include "discovery/dht/inf-dht-key.h"
#include "discovery/identity/inf-membership.h"

#define INF_DHT_VALUE_MAX_BYTES (64 * 1024)
#define INF_DHT_HEADER_MAX_BYTES 2048
/* Versions and times stay below this, so that JSON numbers hold them exactly. */
#define INF_DHT_MAX_VERSION (G_GINT64_CONSTANT (1) << 53)
/* The expiry time of a deleted key. */
#define INF_DHT_DELETED 1

/**
 * InfDhtItem:
 * @version: a hybrid logical clock: the time of the write in microseconds, or more
 * @expires_unix_us: 0 if the item never expires
 * @serial: distinguishes two writes by one node that are otherwise equal
 * @value_hash: BLAKE2b-256
 * @certificate: the writer's. It shows that a member wrote the item, even long after it left.
 * @header: the fields above, as the writer signed them
 * @value: (nullable): %NULL in a tombstone, which is an item that was deleted or has expired
 * @rank: from the #InfDhtRankFunc of the key's namespace, or 0
 * @position: see inf-dht-shard.h
 *
 * One version of a key. The signature covers only the value's hash, so that a replica can discard
 * an expired value and keep a verifiable tombstone.
 */
typedef struct
{
  char *key;
  gint64 version;
  gint64 expires_unix_us;
  guint32 serial;
  guint8 value_hash[32];
  GBytes *certificate;

  GBytes *header;
  GBytes *value;
  InfPeerId writer;
  gint64 rank;
  guint64 position;
} InfDhtItem;

extern const InfRecordType inf_dht_item_type;

/**
 * InfDhtRankFunc:
 * @value: untrusted
 * @ret_rank: (out): not negative
 *
 * The merge function of a namespace. It validates a value and ranks it. Of two items, the one with
 * the higher rank wins, whatever their versions. Such keys cannot be deleted and do not expire.
 * The node depends on them, so it writes them even if other keys have used up its quota.
 */
typedef gboolean (*InfDhtRankFunc) (const InfGridId *grid, const char *key, const InfPeerId *writer,
                                    GBytes *value, gint64 *ret_rank, GError **error);

/* A list of namespaces ends with a zeroed one. It must be the same on all nodes. */
typedef struct
{
  const char *prefix;
  InfDhtRankFunc rank;
} InfDhtNamespace;

/* Signs this node's items, and verifies those of other nodes. */
typedef struct _InfDhtSigner InfDhtSigner;

InfDhtSigner *inf_dht_signer_new (InfMembership *membership, const InfDhtNamespace *namespaces);
void inf_dht_signer_free (InfDhtSigner *signer);
gboolean inf_dht_signer_is_ranked (InfDhtSigner *signer, const char *key);

InfDhtItem *inf_dht_item_sign (InfDhtSigner *signer, const char *key, GBytes *value, gint64 version,
                               gint64 expires_unix_us, GError **error);
InfDhtItem *inf_dht_item_decode (InfDhtSigner *signer, GBytes *header, gboolean checks_signature,
                                 GError **error);
gboolean inf_dht_item_attach_value (InfDhtItem *item, InfDhtSigner *signer, GBytes *value,
                                    gint64 now_unix_us, GError **error);

gboolean inf_dht_item_is_live (const InfDhtItem *item, gint64 now_unix_us);
gint64 inf_dht_item_get_live_version (const InfDhtItem *item, gint64 now_unix_us);
gboolean inf_dht_item_supersedes (const InfDhtItem *item, const InfDhtItem *other);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtItem, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtSigner, inf_dht_signer_free)
