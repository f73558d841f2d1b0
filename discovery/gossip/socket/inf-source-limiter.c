#include "discovery/gossip/socket/inf-source-limiter.h"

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
#define UNKNOWN_PER_S 400
#define UNKNOWN_BURST 400
#define TRUSTED_PER_S 4000
#define TRUSTED_BURST 2000
#define SHARED_PER_S 10000
#define SHARED_BURST 2000

/* The extra tokens charged for an invalid hello message from a new peer, because rejecting it
 * takes two signature checks. */
#define PENALTY 25

#define N_UNKNOWN 4096
#define N_TRUSTED 16384
#define N_WAYS 4
#define MILLI 1000u

/* Tokens are counted in thousandths, so a rate per second can be multiplied by milliseconds. */
typedef struct
{
  guint64 key; /* a hash of the source address, or 0 if unused */
  guint32 filled_ms;
  guint32 tokens_milli;
} Bucket;

typedef struct
{
  guint per_s;
  guint burst;
} Rate;

static const Rate unknown_rate = { UNKNOWN_PER_S, UNKNOWN_BURST };
static const Rate trusted_rate = { TRUSTED_PER_S, TRUSTED_BURST };
static const Rate shared_rate = { SHARED_PER_S, SHARED_BURST };

struct _InfSourceLimiter
{
  guint8 key[crypto_shorthash_KEYBYTES];
  Bucket shared; /* shared by all unknown sources */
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
  limiter->shared.tokens_milli = SHARED_BURST * MILLI;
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

static guint32
to_ms (gint64 now_us)
{
  return (guint32)(now_us / 1000);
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

static void
fill (Bucket *bucket, const Rate *rate, guint32 now_ms)
{
  guint32 passed_ms = now_ms - bucket->filled_ms;
  guint64 tokens_milli = bucket->tokens_milli + (guint64)passed_ms * rate->per_s;

  bucket->tokens_milli = (guint32)MIN (tokens_milli, (guint64)rate->burst * MILLI);
  bucket->filled_ms = now_ms;
}

static gboolean
take_token (Bucket *bucket)
{
  if (bucket->tokens_milli < MILLI)
    return FALSE;
  bucket->tokens_milli -= MILLI;
  return TRUE;
}

static void
refund (Bucket *bucket, const Rate *rate)
{
  bucket->tokens_milli = MIN (bucket->tokens_milli + MILLI, rate->burst * MILLI);
}

static Bucket *
find (Bucket *table, guint n_buckets, guint64 key, const Rate *rate, guint32 now_ms)
{
  Bucket *set = table + key % (n_buckets / N_WAYS) * N_WAYS;

  for (guint i = 0; i < N_WAYS; i++)
    if (set[i].key == key)
      {
        fill (&set[i], rate, now_ms);
        return &set[i];
      }
  return NULL;
}

static Bucket *
find_or_add (Bucket *table, guint n_buckets, guint64 key, const Rate *rate, guint32 now_ms)
{
  Bucket *set = table + key % (n_buckets / N_WAYS) * N_WAYS;
  Bucket *bucket = find (table, n_buckets, key, rate, now_ms);
  guint oldest = 0;

  if (bucket)
    return bucket;
  for (guint i = 0; i < N_WAYS && set[oldest].key != 0; i++)
    if (set[i].key == 0 || now_ms - set[i].filled_ms > now_ms - set[oldest].filled_ms)
      oldest = i;
  set[oldest] = (Bucket){ .key = key, .filled_ms = now_ms, .tokens_milli = rate->burst * MILLI };
  return &set[oldest];
}

static Bucket *
find_trusted (InfSourceLimiter *limiter, const InfAddress *from, guint32 now_ms)
{
  return find (limiter->trusted_sources, N_TRUSTED, trusted_key (limiter, from), &trusted_rate,
               now_ms);
}

static Bucket *
find_unknown (InfSourceLimiter *limiter, const InfAddress *from, guint32 now_ms)
{
  return find_or_add (limiter->unknown_sources, N_UNKNOWN, unknown_key (limiter, from),
                      &unknown_rate, now_ms);
}

/**
 * inf_source_limiter_admit:
 *
 * Takes a token for a datagram from @from. Returns %FALSE if the datagram must be dropped.
 */
gboolean
inf_source_limiter_admit (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us)
{
  guint32 now_ms = to_ms (now_us);
  Bucket *trusted = find_trusted (limiter, from, now_ms);

  if (trusted)
    return take_token (trusted);
  fill (&limiter->shared, &shared_rate, now_ms);
  return take_token (find_unknown (limiter, from, now_ms)) && take_token (&limiter->shared);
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
  guint32 now_ms = to_ms (now_us);
  Bucket *trusted = find_trusted (limiter, from, now_ms);

  if (trusted)
    {
      refund (trusted, &trusted_rate);
      return;
    }
  refund (find_unknown (limiter, from, now_ms), &unknown_rate);
  refund (&limiter->shared, &shared_rate);
  find_or_add (limiter->trusted_sources, N_TRUSTED, trusted_key (limiter, from), &trusted_rate,
               now_ms);
}

static void
charge (Bucket *bucket)
{
  bucket->tokens_milli -= MIN (bucket->tokens_milli, PENALTY * MILLI);
}

/**
 * inf_source_limiter_penalize:
 *
 * Charges @from extra tokens for an invalid datagram that was expensive to check.
 */
void
inf_source_limiter_penalize (InfSourceLimiter *limiter, const InfAddress *from, gint64 now_us)
{
  guint32 now_ms = to_ms (now_us);
  Bucket *trusted = find_trusted (limiter, from, now_ms);

  if (trusted)
    {
      charge (trusted);
      return;
    }
  charge (find_unknown (limiter, from, now_ms));
  charge (&limiter->shared);
}
