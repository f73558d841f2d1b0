#include "grid/runtime/internet/inf-outside-address.h"

#include <gio/gio.h>
#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* The input is an address, the prefix length of its route, and a gateway. Any address that GLib
 * considers local or private must be refused, in every IPv4 notation. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static const guint8 translated[12] = { 0x00, 0x64, 0xff, 0x9b };
  InfAddress address = { .port = 80 };
  InfOutsideRoute route = { .is_unicast = TRUE, .has_gateway = TRUE };

  if (size < 33)
    return 0;
  memcpy (address.ip, data, 16);
  route.prefix_length = data[16];
  memcpy (route.gateway.ip, data + 17, 16);

  gboolean is_ipv4 = inf_address_is_ipv4 (&address);
  g_autoptr (GInetAddress) same
      = is_ipv4 ? g_inet_address_new_from_bytes (address.ip + 12, G_SOCKET_FAMILY_IPV4)
                : g_inet_address_new_from_bytes (address.ip, G_SOCKET_FAMILY_IPV6);
  gboolean is_global = inf_outside_address_is_global (&address);
  if (g_inet_address_get_is_any (same) || g_inet_address_get_is_loopback (same)
      || g_inet_address_get_is_link_local (same) || g_inet_address_get_is_site_local (same)
      || g_inet_address_get_is_multicast (same))
    g_assert_false (is_global);
  const char *reason = inf_outside_address_get_denial_reason (&address, &route, &route.gateway, 1);
  if (!is_global || route.prefix_length > 3 || memcmp (address.ip, route.gateway.ip, 16) == 0)
    g_assert_nonnull (reason);
  if (is_ipv4)
    {
      memcpy (address.ip, translated, sizeof translated);
      g_assert_cmpint (inf_outside_address_is_global (&address), ==, is_global);
    }
  return 0;
}
