#include "discovery/gossip/socket/inf-interfaces.h"

#include "common/inf-little-endian.h"

#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <sys/ioctl.h>
#include <unistd.h>

static gboolean
is_usable (const struct ifaddrs *entry)
{
  return entry->ifa_addr && (entry->ifa_flags & IFF_UP) && (entry->ifa_flags & IFF_RUNNING);
}

static guint
collect (const struct ifaddrs *list, int family, gboolean wants_loopback, guint16 port,
         InfAddress *ret_addresses, guint n, guint max_addresses)
{
  for (const struct ifaddrs *entry = list; entry && n < max_addresses; entry = entry->ifa_next)
    {
      InfAddress address;
      if (!is_usable (entry) || entry->ifa_addr->sa_family != family
          || !inf_address_from_sockaddr (entry->ifa_addr, &address)
          || inf_address_is_loopback (&address) != wants_loopback
          || inf_address_is_link_local (&address))
        continue;
      address.port = port;
      ret_addresses[n++] = address;
    }
  return n;
}

/**
 * inf_interfaces_list_addresses:
 *
 * Lists up to @max_addresses of this machine's addresses with @port, IPv4 first, and returns their
 * number. Loopback is included only if there is no other address.
 */
guint
inf_interfaces_list_addresses (guint16 port, InfAddress *ret_addresses, guint max_addresses)
{
  struct ifaddrs *list;
  guint n = 0;

  if (getifaddrs (&list) != 0)
    return 0;
  n = collect (list, AF_INET, FALSE, port, ret_addresses, n, max_addresses);
  n = collect (list, AF_INET6, FALSE, port, ret_addresses, n, max_addresses);
  if (n == 0)
    n = collect (list, AF_INET, TRUE, port, ret_addresses, n, max_addresses);
  freeifaddrs (list);
  return n;
}

/**
 * inf_interfaces_list_multicast:
 * @family: AF_INET or AF_INET6
 *
 * Returns: (transfer full) (element-type int): the unique indexes of the multicast-capable
 *   interfaces, excluding loopback
 */
GArray *
inf_interfaces_list_multicast (int family)
{
  GArray *indexes = g_array_new (FALSE, FALSE, sizeof (int));
  struct ifaddrs *list;

  if (getifaddrs (&list) != 0)
    return indexes;
  for (const struct ifaddrs *entry = list; entry; entry = entry->ifa_next)
    {
      gboolean is_known = FALSE;
      if (!is_usable (entry) || entry->ifa_addr->sa_family != family
          || (entry->ifa_flags & IFF_LOOPBACK) || !(entry->ifa_flags & IFF_MULTICAST))
        continue;
      int index = (int)if_nametoindex (entry->ifa_name);
      for (guint i = 0; i < indexes->len; i++)
        is_known = is_known || g_array_index (indexes, int, i) == index;
      if (index > 0 && !is_known)
        g_array_append_val (indexes, index);
    }
  freeifaddrs (list);
  return indexes;
}

/* Returns the factory address of @interface, or 0 if it is virtual. The address in use can be
 * random, especially on Wi-Fi. */
static guint64
read_permanent_mac (const char *interface)
{
  g_autofree struct ethtool_perm_addr *permanent = g_malloc0 (sizeof *permanent + ETH_ALEN);
  struct ifreq request = { .ifr_data = (void *)permanent };
  int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

  if (fd < 0)
    return 0;
  permanent->cmd = ETHTOOL_GPERMADDR;
  permanent->size = ETH_ALEN;
  g_strlcpy (request.ifr_name, interface, sizeof request.ifr_name);
  gboolean is_read = ioctl (fd, SIOCETHTOOL, &request) == 0;
  close (fd);
  return is_read ? inf_le_read (permanent->data, ETH_ALEN) : 0;
}

/**
 * inf_interfaces_choose_mac:
 *
 * Chooses a MAC address that identifies this machine. Unlike /etc/machine-id, it is not on the
 * disk.
 *
 * Returns: @preferred if the machine has that address, or else another one, or 0 if it has none
 */
guint64
inf_interfaces_choose_mac (guint64 preferred)
{
  guint64 chosen = 0, fallback = 0;
  struct ifaddrs *list;

  if (getifaddrs (&list) != 0)
    return 0;
  for (const struct ifaddrs *entry = list; entry; entry = entry->ifa_next)
    {
      const struct sockaddr_ll *link = (const void *)entry->ifa_addr;
      if (!link || link->sll_family != AF_PACKET || link->sll_halen != ETH_ALEN)
        continue;
      guint64 permanent = read_permanent_mac (entry->ifa_name);
      guint64 mac = permanent ?: inf_le_read (link->sll_addr, ETH_ALEN);
      if (mac != 0 && (mac == preferred || (permanent && !chosen)))
        chosen = mac;
      fallback = fallback ?: mac;
    }
  freeifaddrs (list);
  return chosen ?: fallback;
}
