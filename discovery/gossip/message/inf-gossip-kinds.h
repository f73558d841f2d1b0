#pragma once

#include "discovery/identity/inf-peer-id.h"

#include <string.h>

/* Type codes (kinds) of messages and files. Codes 20 to 49 are reserved for gossip. */
enum
{
  INF_KIND_RECORD = 20,
  INF_KIND_HELLO = 21,
  INF_KIND_PROBE = 22,
  INF_KIND_DIGEST = 23,
  INF_KIND_WANT = 24,
  INF_KIND_INTRODUCTION = 25,
  INF_KIND_MEMBERSHIP_DIGEST = 26,
  INF_KIND_BUCKETS = 28,
  /* These belong to discovery/registry and discovery/dht. Gossip only transports them. */
  INF_KIND_SEARCH = 30,
  INF_KIND_SEARCH_RESPONSE = 31,
  INF_KIND_DHT = 32,
};

/* The first byte of a liveness item, which is either a report that a peer failed a probe
 * (accusation) or that peer's denial (heartbeat). Other values are reserved for future versions
 * and ignored. */
enum
{
  INF_LIVENESS_ACCUSATION = 1,
  INF_LIVENESS_HEARTBEAT = 2,
};

/* The datagram size limit. It fits the minimum IPv6 MTU with space for a tunnel header. */
#define INF_DATAGRAM_MAX_SIZE_BYTES 1200

/* The size limit for a datagram that is sent over a TCP link instead of UDP. */
#define INF_CARRIED_MAX_SIZE_BYTES (256u << 10)

/* The largest payload that fits in a datagram along with the encryption overhead and the
 * sender's signature; see inf_sealer_seal_first(). */
#define INF_PAYLOAD_MAX_SIZE_BYTES 1095

/* Returns a peer's short ID (hint): the first eight bytes of its ID, which identify the peer in
 * messages. An attacker needs 2^64 attempts to create a key with the same hint as a member. Such
 * a collision only makes the two nodes unreachable, because keys are compared in full. */
static inline guint64
inf_peer_hint (const InfPeerId *id)
{
  guint64 hint;

  memcpy (&hint, id->bytes, sizeof hint);
  return GUINT64_FROM_LE (hint);
}
