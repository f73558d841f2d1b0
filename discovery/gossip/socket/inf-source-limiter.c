#include "discovery/gossip/socket/inf-source-limiter.h"

#include "common/inf-rate-limiter.h"

#include <sodium.h>
#include <string.h>

/* The limiter uses token buckets. An unknown source gets a small bucket for its network (IPv4
 * address or IPv6 /64). All unknown sources also share one bucket, because addresses can be
 * spoofed. After an authenticated datagram, that exact address and port becomes trusted and gets
 * a large bucket of its own, which other hosts behind the same NAT cannot drain. Tokens for
 * authenticated datagrams are refunded, so legitimate traffic never empties a bucket.
 *
 * The buckets are stored in set-associative tables, like a CPU cache: a new source evicts the
 * least recently used entry of its set. An evicted source returns with a full bucket, but the
 * shared bucket still limits it. The hash is keyed, so an attacker cannot target a particular
 * entry. */
static const InfRate unknown_rate = { .per_s = 400, .burst = 400 };
static const InfRate trusted_rate = { .per_s = 4000, .burst = 2000 };
static const InfRate shared_rate = { .per_s = 10000, .burst = 2000 };

/* The extra tokens charged for an invalid hello message from a new peer, because rejecting it
 * takes two signature checks. */
#define PENALTY 25

#define N_UNKNOWN 4096
#define N_TRUSTED 16384
#define N_WAYS 4

typedef struct
{
  guint64 key; /* a hash of the source address, or 0 if unused */
  gint64 used_us;
  InfRateLimiter tokens;
} Bucket;

struct _InfSourceLimiter
{
  guint8 key[crypto_shorthash_KEYBYTES];
  InfRateLimiter shared; /* shared by all unknown sources */
  Bucket *unknown_sources;
  Bucket *trusted_sources;
};

/**
 * inf_source_limiter_new:
 * @seed: a random secret that keys the hash
 *
 * Returns: (transfer full): a new limiter
 */
InfSourceLimiter *
inf_source_limiter_new (guint64 seed)
{
  InfSourceLimiter *limiter = g_new0 (InfSourceLimiter, 1);

  memcpy (limiter->key, &seed, sizeof seed);
  limiter->unknown_sources = g_new0 (Bucket, N_UNKNOWN);
  limiter->trusted_sources = g_new0 (Bucket, N_TRUSTED);
  return limiter;
}

void
inf_source_limiter_free (InfSourceLimiter *limiter)
{
  if (!limiter)
    return;
  g_free (limiter->unknown_sources);
  g_free (limiter->trusted_sources);
  g_free (limiter);
}

static guint64
hash (const InfSourceLimiter *limiter, const guint8 *data, gsize size)
{
  guint64 value;

  crypto_shorthash ((guint8 *)&value, data, size, limiter->key);
  return value ? value : 1;
}

static guint64
unknown_key (const InfSourceLimiter *limiter, const InfAddress *from)
{
  return hash (limiter, from->ip, inf_address_is_ipv4 (from) ? 16 : 8);
}

static guint64
trusted_key (const InfSourceLimiter *limiter, const InfAddress *from)
{
  guint8 data[18];

  memcpy (data, from->ip, 16);
  memcpy (data + 16, &from->port, 2);
  return hash (limiter, data, sizeof data);
}

static Bucket *
find (Bucket *table, guint n_buckets, guint64 key, gint64 now_us)
{
  Bucket *set = table + key % (n_buckets / N_WAYS) * N_WAYS;

  for (guint i = 0; i < N_WAYS; i++)
    if (set[i].key == key)
      {
        set[i].used_us = now_us;
        return &set[i];
      }
  return NULL;
}

static Bucket *
find_or_add (Bucket *table, guint n_buckets, guint64 key, gint64 now_us)
{
  Bucket *set = table + key % (n_buckets / N_WAYS) * N_WAYS;
  Bucket *bucket = find (table, n_buckets, key, now_us);
  guint oldest = 0;

  if (bucket)
    return bucket;
  for (guint i = 0; i < N_WAYS && set[oldest].key != 0; i++)
    if (set[i].key == 0 || set[i].used_us < set[oldest].used_us)
      oldest = i;
  set[oldest] = (Bucket){ .key = key, .used_us = now_us };
  return &set[oldest];
}

static Bucket *
find_trusted (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us)
{
  return find (limiter->trusted_sources, N_TRUSTED, trusted_key (limiter, from), now_us);
}

static Bucket *
find_unknown (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us)
{
  return find_or_add (limiter->unknown_sources, N_UNKNOWN, unknown_key (limiter, from), now_us);
}

/**
 * inf_source_limiter_admit:
 *
 * Takes a token for a datagram from @from. Returns %FALSE if the datagram must be dropped.
 */
gboolean
inf_source_limiter_admit (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us)
{
  Bucket *trusted = find_trusted (limiter, from, now_us);

  if (trusted)
    return inf_rate_limiter_take (&trusted->tokens, trusted_rate, 1, now_us);
  Bucket *unknown = find_unknown (limiter, from, now_us);
  return inf_rate_limiter_take (&unknown->tokens, unknown_rate, 1, now_us)
         && inf_rate_limiter_take (&limiter->shared, shared_rate, 1, now_us);
}

/**
 * inf_source_limiter_trust:
 *
 * Call this when a datagram from @from proved authentic and not a replay. It refunds the datagram's
 * token and gives @from the higher rate limit of a trusted source.
 */
void
inf_source_limiter_trust (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us)
{
  Bucket *trusted = find_trusted (limiter, from, now_us);

  if (trusted)
    {
      inf_rate_limiter_refund (&trusted->tokens, trusted_rate, 1);
      return;
    }
  inf_rate_limiter_refund (&find_unknown (limiter, from, now_us)->tokens, unknown_rate, 1);
  inf_rate_limiter_refund (&limiter->shared, shared_rate, 1);
  find_or_add (limiter->trusted_sources, N_TRUSTED, trusted_key (limiter, from), now_us);
}

/* A penalty empties a bucket at most, so that it cannot lock a source out for long. */
static void
charge (InfRateLimiter *tokens, InfRate rate, gint64 now_us)
{
  for (guint i = 0; i < PENALTY; i++)
    inf_rate_limiter_take (tokens, rate, 1, now_us);
}

/**
 * inf_source_limiter_penalize:
 *
 * Charges @from extra tokens for an invalid datagram that was expensive to check.
 */
void
inf_source_limiter_penalize (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us)
{
  Bucket *trusted = find_trusted (limiter, from, now_us);

  if (trusted)
    {
      charge (&trusted->tokens, trusted_rate, now_us);
      return;
    }
  charge (&find_unknown (limiter, from, now_us)->tokens, unknown_rate, now_us);
  charge (&limiter->shared, shared_rate, now_us);
}
