#include "discovery/link/inf-link-host.h"

#include <ifaddrs.h>
#include <string.h>

/* @address: a #GInetSocketAddress */
struct in6_addr
inf_link_host_from_address (GSocketAddress *address)
{
  GInetAddress *ip = g_inet_socket_address_get_address (G_INET_SOCKET_ADDRESS (address));
  gsize size = g_inet_address_get_native_size (ip);
  struct in6_addr host = { .s6_addr = { [10] = 0xff, 0xff } };

  memcpy (host.s6_addr + sizeof host - size, g_inet_address_to_bytes (ip), size);
  return host;
}

/* @native: an IPv4 or IPv6 address */
struct in6_addr
inf_link_host_from_native (const struct sockaddr *native)
{
  g_autoptr (GSocketAddress) address
      = g_socket_address_new_from_native ((gpointer)native, sizeof (struct sockaddr_in6));

  return inf_link_host_from_address (address);
}

/* Returns whether this machine has the address @own, on a subnet that includes @other. */
gboolean
inf_link_host_is_in_subnet (const struct in6_addr *own, const struct in6_addr *other)
{
  struct ifaddrs *all = NULL;
  gboolean is_found = FALSE;

  getifaddrs (&all);
  for (struct ifaddrs *each = all; each && !is_found; each = each->ifa_next)
    {
      if (!each->ifa_addr || !each->ifa_netmask
          || (each->ifa_addr->sa_family != AF_INET && each->ifa_addr->sa_family != AF_INET6))
        continue;
      struct in6_addr host = inf_link_host_from_native (each->ifa_addr);
      struct in6_addr mask = inf_link_host_from_native (each->ifa_netmask);
      is_found = IN6_ARE_ADDR_EQUAL (&host, own);
      for (guint i = 0; i < sizeof mask; i++)
        is_found &= ((own->s6_addr[i] ^ other->s6_addr[i]) & mask.s6_addr[i]) == 0;
    }
  g_clear_pointer (&all, freeifaddrs);
  return is_found;
}
