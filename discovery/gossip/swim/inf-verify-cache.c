#include "discovery/gossip/swim/inf-verify-cache.h"

#include <string.h>

/* Unused entries are removed whenever the cache has doubled in size since the last such sweep,
 * which keeps the amortized cost per insertion constant. */
#define MIN_SWEEP 256

typedef struct
{
  GHashTable *by_bytes; /* GBytes (owned by the value) → verified item */
  guint sweep_at;
} Pool;

/* A verified failure report (InfAccusation) or proof of life (InfHeartbeat). For a heartbeat,
 * the accuser is 0. */
typedef struct
{
  guint64 subject;
  guint64 accuser;
  guint64 incarnation;
  InfPublicKey key;
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];
} Claim;

struct _InfVerifyCache
{
  gatomicrefcount ref_count;
  InfGrid *grid;
  Pool records;
  Pool certificates;
  Claim *claims; /* a direct-mapped cache, indexed by signature */
  guint n_claims;
  guint n_verified;
};

/* Certificates and records end with a signature, which is effectively random, so hashing a few
 * of its bytes is enough. */
static guint
hash_signed (gconstpointer key)
{
  gsize size;
  const guint8 *data = g_bytes_get_data ((GBytes *)key, &size);
  guint hash = 0;

  if (size >= 16)
    memcpy (&hash, data + size - 16, sizeof hash);
  return hash;
}

InfVerifyCache *
inf_verify_cache_new (InfGrid *grid)
{
  InfVerifyCache *cache = g_new0 (InfVerifyCache, 1);

  g_atomic_ref_count_init (&cache->ref_count);
  cache->grid = inf_record_ref (grid);
  cache->records.by_bytes = g_hash_table_new_full (hash_signed, g_bytes_equal, NULL,
                                                   (GDestroyNotify)inf_peer_record_unref);
  cache->certificates.by_bytes
      = g_hash_table_new_full (hash_signed, g_bytes_equal, NULL, inf_record_unref);
  cache->records.sweep_at = MIN_SWEEP;
  cache->certificates.sweep_at = MIN_SWEEP;
  return cache;
}

InfVerifyCache *
inf_verify_cache_ref (InfVerifyCache *cache)
{
  g_atomic_ref_count_inc (&cache->ref_count);
  return cache;
}

void
inf_verify_cache_unref (InfVerifyCache *cache)
{
  if (!cache || !g_atomic_ref_count_dec (&cache->ref_count))
    return;
  g_hash_table_unref (cache->records.by_bytes);
  g_hash_table_unref (cache->certificates.by_bytes);
  g_free (cache->claims);
  inf_record_unref (cache->grid);
  g_free (cache);
}

/**
 * inf_verify_cache_count_verified:
 *
 * Returns the number of signature checks so far, including failed ones.
 */
guint
inf_verify_cache_count_verified (const InfVerifyCache *cache)
{
  return cache->n_verified;
}

static gboolean
record_is_unused (gpointer key, gpointer value, gpointer data)
{
  return inf_peer_record_is_unshared (value);
}

static gboolean
certificate_is_unused (gpointer key, gpointer value, gpointer data)
{
  return inf_record_is_unshared (value);
}

/* Takes ownership of @value. */
static void
pool_add (Pool *pool, GBytes *bytes, gpointer value, GHRFunc is_unused)
{
  if (g_hash_table_size (pool->by_bytes) >= pool->sweep_at)
    {
      g_hash_table_foreach_remove (pool->by_bytes, is_unused, NULL);
      pool->sweep_at = MAX (MIN_SWEEP, 2 * g_hash_table_size (pool->by_bytes));
    }
  g_hash_table_insert (pool->by_bytes, bytes, value);
}

/**
 * inf_verify_cache_read_record:
 *
 * Parses an untrusted record, or finds it in the cache. Use inf_verify_cache_check_record() to
 * verify it.
 *
 * Returns: (transfer full) (nullable): the record, or %NULL if it is malformed
 */
InfPeerRecord *
inf_verify_cache_read_record (InfVerifyCache *cache, GBytes *bytes)
{
  InfPeerRecord *known = g_hash_table_lookup (cache->records.by_bytes, bytes);

  return known ? inf_peer_record_ref (known)
               : inf_peer_record_from_bytes (bytes, cache->grid, NULL);
}

/**
 * inf_verify_cache_check_record:
 * @record: (transfer none): from inf_verify_cache_read_record()
 *
 * Returns: (transfer full) (nullable): the cached instance, or %NULL if the signature is invalid
 */
InfPeerRecord *
inf_verify_cache_check_record (InfVerifyCache *cache, InfPeerRecord *record)
{
  GBytes *bytes = inf_peer_record_get_bytes (record);
  InfPeerRecord *known = g_hash_table_lookup (cache->records.by_bytes, bytes);

  if (known)
    return inf_peer_record_ref (known);
  cache->n_verified++;
  if (!inf_peer_record_verify (record))
    return NULL;
  pool_add (&cache->records, bytes, inf_peer_record_ref (record), record_is_unused);
  return inf_peer_record_ref (record);
}

/**
 * inf_verify_cache_check_certificate:
 *
 * Parses an untrusted certificate and verifies the issuer's signature. Revocation is not checked.
 *
 * Returns: (transfer full) (nullable): the cached instance, or %NULL if the certificate is invalid
 */
InfCertificate *
inf_verify_cache_check_certificate (InfVerifyCache *cache, GBytes *bytes)
{
  InfCertificate *known = g_hash_table_lookup (cache->certificates.by_bytes, bytes);

  if (known)
    return inf_record_ref (known);
  g_autoptr (InfCertificate) certificate = inf_certificate_from_bytes (bytes, NULL);
  if (!certificate)
    return NULL;
  cache->n_verified++;
  if (!inf_certificate_verify (certificate, cache->grid, NULL))
    return NULL;
  pool_add (&cache->certificates, certificate->bytes, inf_record_ref (certificate),
            certificate_is_unused);
  return g_steal_pointer (&certificate);
}

/**
 * inf_verify_cache_enable_liveness:
 *
 * Enables caching of up to @n_claims verified #InfAccusation and #InfHeartbeat messages. A single
 * node rarely verifies such a message twice, but in a simulation thousands of nodes verify the same
 * messages.
 */
void
inf_verify_cache_enable_liveness (InfVerifyCache *cache, guint n_claims)
{
  cache->claims = g_renew (Claim, cache->claims, n_claims);
  memset (cache->claims, 0, n_claims * sizeof (Claim));
  cache->n_claims = n_claims;
}

/* Returns the cache slot for @claim, or NULL if the cache is disabled. */
static Claim *
find_slot (const InfVerifyCache *cache, const Claim *claim)
{
  guint hash;

  if (cache->n_claims == 0)
    return NULL;
  memcpy (&hash, claim->signature, sizeof hash);
  return &cache->claims[hash % cache->n_claims];
}

static gboolean
is_same_claim (const Claim *a, const Claim *b)
{
  return a->subject == b->subject && a->accuser == b->accuser && a->incarnation == b->incarnation
         && memcmp (&a->key, &b->key, sizeof a->key) == 0
         && memcmp (a->signature, b->signature, sizeof a->signature) == 0;
}

/**
 * inf_verify_cache_check_heartbeat:
 *
 * Works like inf_heartbeat_verify(), but uses the cache.
 */
gboolean
inf_verify_cache_check_heartbeat (InfVerifyCache *cache, const InfHeartbeat *heartbeat,
                                  const InfPublicKey *subject)
{
  Claim claim
      = { .subject = heartbeat->subject, .incarnation = heartbeat->incarnation, .key = *subject };
  memcpy (claim.signature, heartbeat->signature, sizeof claim.signature);
  Claim *slot = find_slot (cache, &claim);

  if (slot && is_same_claim (slot, &claim))
    return TRUE;
  cache->n_verified++;
  if (!inf_heartbeat_verify (heartbeat, cache->grid, subject))
    return FALSE;
  if (slot)
    *slot = claim;
  return TRUE;
}

/**
 * inf_verify_cache_check_accusation:
 *
 * Works like inf_accusation_verify(), but uses the cache.
 */
gboolean
inf_verify_cache_check_accusation (InfVerifyCache *cache, const InfAccusation *accusation,
                                   const InfPublicKey *accuser)
{
  Claim claim = {
    .subject = accusation->subject,
    .accuser = accusation->accuser,
    .incarnation = accusation->incarnation,
    .key = *accuser,
  };
  memcpy (claim.signature, accusation->signature, sizeof claim.signature);
  Claim *slot = find_slot (cache, &claim);

  if (slot && is_same_claim (slot, &claim))
    return TRUE;
  cache->n_verified++;
  if (!inf_accusation_verify (accusation, cache->grid, accuser))
    return FALSE;
  if (slot)
    *slot = claim;
  return TRUE;
}
