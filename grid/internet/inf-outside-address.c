#include "grid/internet/inf-outside-address.h"

#include <string.h>

/* What of all addresses is the internet, and what is somebody's inside: this machine, its owner's
 * network, the grid. No I/O. */

/* A VPN that takes everything has two routes of half the internet each, rather than a default one;
 * and 2000::/3 is all that is in use of IPv6. */
#define MAX_DEFAULT_PREFIX_IPV4 1
#define MAX_DEFAULT_PREFIX_IPV6 3

typedef struct
{
  guint8 start[16];
  guint prefix_length;
} Block;

/* IANA IPv4 Special-Purpose Address Registry (RFC 6890), what isn't globally reachable there;
 * multicast (RFC 5771); and the old relays from IPv4 to IPv6 (RFC 7526). */
static const Block special_ipv4[] = {
  { { 0 }, 8 },                 /* this network */
  { { 10 }, 8 },                /* private */
  { { 100, 64 }, 10 },          /* behind a provider's NAT */
  { { 127 }, 8 },               /* loopback */
  { { 168, 63, 129, 16 }, 32 }, /* in no registry: where Azure has its machines' secrets */
  { { 169, 254 }, 16 },         /* link-local; clouds have their machines' secrets there */
  { { 172, 16 }, 12 },          /* private */
  { { 192, 0, 0 }, 24 },        /* protocols */
  { { 192, 0, 2 }, 24 },        /* documentation */
  { { 192, 88, 99 }, 24 },      /* 6to4 relays */
  { { 192, 168 }, 16 },         /* private */
  { { 198, 18 }, 15 },          /* benchmarks */
  { { 198, 51, 100 }, 24 },     /* documentation */
  { { 203, 0, 113 }, 24 },      /* documentation */
  { { 224 }, 3 },               /* multicast, reserved, broadcast */
};

/* IANA IPv6 Special-Purpose Address Registry, what lies in 2000::/3. Teredo and 6to4 lead to IPv4
 * addresses that are in them. */
static const Block special_ipv6[] = {
  { { 0x20, 0x01 }, 23 },             /* protocols, Teredo among them */
  { { 0x20, 0x01, 0x0d, 0xb8 }, 32 }, /* documentation */
  { { 0x20, 0x02 }, 16 },             /* 6to4 */
  { { 0x3f, 0xff }, 20 },             /* documentation */
};

static const Block global_ipv6 = { { 0x20 }, 3 };
/* An IPv4 address, reached over a translator (RFC 6052). */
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
 * @address: an address; its port is not looked at
 *
 * Returns: whether it can be that of somebody on the internet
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
 * @ret_ipv4: (out): what a translator makes of it; left alone where there is none
 *
 * Machines without IPv4 reach the others so.
 *
 * Returns: whether there is another address behind this one, which has to be looked at too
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
 * inf_outside_address_find_obstacle:
 * @address: what a name was resolved to; its port is not looked at
 * @route: how this machine reaches it
 * @members: (array length=n_members): addresses of the grid's members, this one among them
 * @n_members: how many
 *
 * Returns: (nullable): why no job may connect there, a clause that follows whose address it is;
 * %NULL: it may
 */
const char *
inf_outside_address_find_obstacle (const InfAddress *address, const InfOutsideRoute *route,
                                   const InfAddress *members, guint n_members)
{
  guint max_prefix
      = inf_address_is_ipv4 (address) ? MAX_DEFAULT_PREFIX_IPV4 : MAX_DEFAULT_PREFIX_IPV6;

  if (!inf_outside_address_is_global (address))
    return "is no address of the internet";
  if (!route->is_unicast)
    return "is this machine's own, or can't be reached";
  if (route->prefix_length > max_prefix)
    return "is in a network of this machine's own";
  if (route->has_gateway && is_same_host (&route->gateway, address))
    return "is this machine's router";
  for (guint i = 0; i < n_members; i++)
    if (is_same_host (&members[i], address))
      return "is a member of the grid";
  return NULL;
}
