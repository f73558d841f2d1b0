#include "grid/runtime/internet/inf-outside-address.h"

#include <string.h>

/* Distinguishes public internet addresses from those of this machine, its local networks and the
 * grid. It does no I/O. */

/* Treat short prefixes as default routes. A full-tunnel VPN installs two /1 routes, and all
 * global IPv6 addresses are in 2000::/3. */
#define MAX_DEFAULT_PREFIX_IPV4 1
#define MAX_DEFAULT_PREFIX_IPV6 3

typedef struct
{
  guint8 start[16];
  guint prefix_length;
} Block;

/* Ranges that are not globally reachable according to the IANA IPv4 Special-Purpose Address
 * Registry (RFC 6890), plus multicast (RFC 5771) and the deprecated 6to4 relays (RFC 7526). */
static const Block special_ipv4[] = {
  { { 0 }, 8 },                 /* "this network" (0.0.0.0/8) */
  { { 10 }, 8 },                /* private */
  { { 100, 64 }, 10 },          /* carrier-grade NAT */
  { { 127 }, 8 },               /* loopback */
  { { 168, 63, 129, 16 }, 32 }, /* Azure's platform service (not in the registry) */
  { { 169, 254 }, 16 },         /* link-local, including cloud metadata services */
  { { 172, 16 }, 12 },          /* private */
  { { 192, 0, 0 }, 24 },        /* IETF protocol assignments */
  { { 192, 0, 2 }, 24 },        /* reserved for documentation */
  { { 192, 88, 99 }, 24 },      /* 6to4 relays */
  { { 192, 168 }, 16 },         /* private */
  { { 198, 18 }, 15 },          /* reserved for benchmarking */
  { { 198, 51, 100 }, 24 },     /* reserved for documentation */
  { { 203, 0, 113 }, 24 },      /* reserved for documentation */
  { { 224 }, 3 },               /* multicast, reserved, broadcast */
};

/* The entries of the IANA IPv6 Special-Purpose Address Registry that are within 2000::/3. Teredo
 * and 6to4 addresses embed an IPv4 address. */
static const Block special_ipv6[] = {
  { { 0x20, 0x01 }, 23 },             /* IETF protocol assignments, including Teredo */
  { { 0x20, 0x01, 0x0d, 0xb8 }, 32 }, /* reserved for documentation */
  { { 0x20, 0x02 }, 16 },             /* 6to4 */
  { { 0x3f, 0xff }, 20 },             /* reserved for documentation */
};

static const Block global_ipv6 = { { 0x20 }, 3 };
/* The NAT64 prefix (RFC 6052). */
static const Block translated_ipv4 = { { 0x00, 0x64, 0xff, 0x9b }, 96 };

static gboolean
is_in (const guint8 *ip, const Block *block)
{
  guint bytes = block->prefix_length / 8, bits = block->prefix_length % 8;

  return memcmp (ip, block->start, bytes) == 0
         && (bits == 0 || (ip[bytes] ^ block->start[bytes]) >> (8 - bits) == 0);
}

static gboolean
is_in_any (const guint8 *ip, const Block *blocks, guint n_blocks)
{
  for (guint i = 0; i < n_blocks; i++)
    if (is_in (ip, &blocks[i]))
      return TRUE;
  return FALSE;
}

/**
 * inf_outside_address_is_global:
 *
 * Returns: whether @address is a public internet address; its port is ignored
 */
gboolean
inf_outside_address_is_global (const InfAddress *address)
{
  if (inf_address_is_ipv4 (address) || is_in (address->ip, &translated_ipv4))
    return !is_in_any (address->ip + 12, special_ipv4, G_N_ELEMENTS (special_ipv4));
  return is_in (address->ip, &global_ipv6)
         && !is_in_any (address->ip, special_ipv6, G_N_ELEMENTS (special_ipv6));
}

/**
 * inf_outside_address_find_translated:
 * @ret_ipv4: (out): unchanged if @address is not a NAT64 address
 *
 * Extracts the IPv4 address from a NAT64 address, so that the caller can check it too.
 *
 * Returns: whether @address is a NAT64 address
 */
gboolean
inf_outside_address_find_translated (const InfAddress *address, InfAddress *ret_ipv4)
{
  static const guint8 mapped[12] = { [10] = 0xff, [11] = 0xff };

  if (!is_in (address->ip, &translated_ipv4))
    return FALSE;
  *ret_ipv4 = (InfAddress){ .port = address->port };
  memcpy (ret_ipv4->ip, mapped, sizeof mapped);
  memcpy (ret_ipv4->ip + sizeof mapped, address->ip + sizeof mapped, 4);
  return TRUE;
}

static gboolean
is_same_host (const InfAddress *a, const InfAddress *b)
{
  return memcmp (a->ip, b->ip, sizeof a->ip) == 0;
}

/**
 * inf_outside_address_get_denial_reason:
 * @address: a resolved address; its port is ignored
 * @members: (array length=n_members): the addresses of all grid members, including this node
 *
 * Returns: (nullable): why jobs may not connect to @address, as a phrase that follows "the
 *   address", or %NULL if they may
 */
const char *
inf_outside_address_get_denial_reason (const InfAddress *address, const InfOutsideRoute *route,
                                       const InfAddress *members, guint n_members)
{
  guint max_prefix
      = inf_address_is_ipv4 (address) ? MAX_DEFAULT_PREFIX_IPV4 : MAX_DEFAULT_PREFIX_IPV6;

  if (!inf_outside_address_is_global (address))
    return "is not public";
  if (!route->is_unicast)
    return "belongs to this machine or is unreachable";
  if (route->prefix_length > max_prefix)
    return "is on a local network of this machine";
  if (route->has_gateway && is_same_host (&route->gateway, address))
    return "is this machine's router";
  for (guint i = 0; i < n_members; i++)
    if (is_same_host (&members[i], address))
      return "belongs to a grid member";
  return NULL;
}
