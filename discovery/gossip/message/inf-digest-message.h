#pragma once

#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-peer-info.h"

#include <glib.h>

#define INF_BUCKETS_MAX_BITS 8
#define INF_BUCKETS_MAX (1 << INF_BUCKETS_MAX_BITS)

/* The number of bytes available for bucket numbers and peer entries in one InfDigest message. */
#define INF_DIGEST_CAPACITY_BYTES 1060
#define INF_DIGEST_ENTRY_SIZE_BYTES 17

/**
 * InfBuckets:
 * @n_bits: the number of leading bits of a peer's short ID (hint) that select its bucket, at most
 *   %INF_BUCKETS_MAX_BITS
 * @hashes: a hash of the peers in each of the (1 << n_bits) buckets
 *
 * The first message that two nodes exchange to synchronize their peer lists (anti-entropy). The
 * peers are grouped into buckets, and comparing the buckets' hashes locates the differences. The
 * message takes about a kilobyte, whatever the size of the grid.
 */
typedef struct
{
  guint n_bits;
  guint32 hashes[INF_BUCKETS_MAX];
} InfBuckets;

GBytes *inf_membership_digest_encode (guint64 digest);
gboolean inf_membership_digest_decode (GBytes *bytes, guint64 *ret_digest);

GBytes *inf_buckets_encode (const InfBuckets *buckets);
gboolean inf_buckets_decode (GBytes *bytes, InfBuckets *ret_buckets);

/**
 * InfDigestEntry:
 *
 * The state of one peer, and the version (@incarnation, @sequence) of the newest signed description
 * (record) of that peer that the sender has.
 */
typedef struct
{
  guint64 hint;
  guint32 incarnation;
  guint32 sequence;
  InfPeerState state;
} InfDigestEntry;

/**
 * InfDigest:
 * @n_bits: the number of leading bits of a peer's short ID that select its bucket; see #InfBuckets
 * @covered: (array length=n_covered): the buckets that are listed completely; a peer that falls in
 *   one of them but has no entry is unknown to the sender
 * @entries: (element-type InfDigestEntry): the peers that the sender knows
 *
 * Lists the sender's version of the data about some peers, so that the recipient can tell which
 * side is out of date.
 */
typedef struct
{
  guint n_bits;
  guint n_covered;
  guint8 covered[INF_BUCKETS_MAX];
  GArray *entries;
} InfDigest;

void inf_digest_init (InfDigest *digest, guint n_bits);
void inf_digest_clear (InfDigest *digest);
gsize inf_digest_count_bytes (const InfDigest *digest);

GBytes *inf_digest_encode (const InfDigest *digest);
gboolean inf_digest_decode (GBytes *bytes, InfDigest *ret_digest);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDigest, inf_digest_clear)
