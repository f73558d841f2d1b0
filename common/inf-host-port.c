#include "common/inf-host-port.h"

#include <gio/gio.h>
#include <string.h>

/* The last label starts with a letter, so that a mistyped IP address is not taken for a name. */
#define NAME_PATTERN "^([a-z0-9][a-z0-9-]{0,62}\\.)*[a-z][a-z0-9-]{0,62}\\.?$"

/**
 * inf_host_port_is_valid:
 * @text: untrusted "HOST[:PORT]"; an IPv6 address needs brackets if a port follows
 *
 * Returns: whether HOST is a DNS name, or an IP address that other machines could dial
 */
gboolean
inf_host_port_is_valid (const char *text)
{
  if (text[strspn (text, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS ".:[]-")])
    return FALSE;
  g_autoptr (GSocketConnectable) parsed = g_network_address_parse (text, 1, NULL);
  if (!parsed || g_network_address_get_port (G_NETWORK_ADDRESS (parsed)) == 0)
    return FALSE;
  const char *host = g_network_address_get_hostname (G_NETWORK_ADDRESS (parsed));
  g_autoptr (GInetAddress) ip = g_inet_address_new_from_string (host);
  if (!ip)
    return g_regex_match_simple (NAME_PATTERN, host, G_REGEX_CASELESS, 0);
  return !g_inet_address_get_is_any (ip) && !g_inet_address_get_is_multicast (ip)
         && !g_inet_address_get_is_loopback (ip) && !g_inet_address_get_is_link_local (ip);
}

/**
 * inf_host_port_complete:
 * @text: a valid "HOST[:PORT]"
 *
 * Returns: (transfer full): "HOST:PORT", or "[HOST]:PORT" for an IPv6 address
 */
char *
inf_host_port_complete (const char *text, guint16 default_port)
{
  g_autoptr (GSocketConnectable) parsed = g_network_address_parse (text, default_port, NULL);
  const char *host = g_network_address_get_hostname (G_NETWORK_ADDRESS (parsed));

  return g_strdup_printf (strchr (host, ':') ? "[%s]:%u" : "%s:%u", host,
                          g_network_address_get_port (G_NETWORK_ADDRESS (parsed)));
}
