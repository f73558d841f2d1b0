#include "tests/lab/host/inf-lab-link.h"

#include "common/inf-error.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <net/route.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

static int
open_socket (GError **error)
{
  int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

  if (fd < 0)
    inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "socket");
  return fd;
}

static void
set_address (struct sockaddr *where, const char *text)
{
  struct sockaddr_in address = { .sin_family = AF_INET };

  inet_pton (AF_INET, text, &address.sin_addr);
  memcpy (where, &address, sizeof address);
}

static gboolean
finish_change (int fd, gboolean done, const char *interface, GError **error)
{
  if (!done)
    inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot configure interface '%s'",
                         interface);
  close (fd);
  return done;
}

static gboolean
set_up_flag (int fd, const char *interface)
{
  struct ifreq request = { 0 };

  g_strlcpy (request.ifr_name, interface, sizeof request.ifr_name);
  if (ioctl (fd, SIOCGIFFLAGS, &request) < 0)
    return FALSE;
  request.ifr_flags |= IFF_UP;
  return ioctl (fd, SIOCSIFFLAGS, &request) == 0;
}

/**
 * inf_lab_link_up:
 *
 * Brings up a network interface in the current namespace.
 */
gboolean
inf_lab_link_up (const char *interface, GError **error)
{
  int fd = open_socket (error);

  return fd >= 0 && finish_change (fd, set_up_flag (fd, interface), interface, error);
}

/* Disables IPv6 duplicate address detection, which makes an address unusable for a second or
 * two. Lab addresses are unique. The file is missing on kernels without IPv6. */
static void
skip_duplicate_detection (const char *interface)
{
  g_autofree char *path = g_strdup_printf ("/proc/sys/net/ipv6/conf/%s/accept_dad", interface);
  int fd = open (path, O_WRONLY | O_CLOEXEC);

  if (fd < 0 || write (fd, "0", 1) < 0)
    g_debug ("%s: %s", path, g_strerror (errno));
  if (fd >= 0)
    close (fd);
}

static gboolean
set_ifreq_address (int fd, unsigned long request, const char *interface, const char *text)
{
  struct ifreq data = { 0 };

  g_strlcpy (data.ifr_name, interface, sizeof data.ifr_name);
  set_address (&data.ifr_addr, text);
  return ioctl (fd, request, &data) == 0;
}

/* Multicast needs an explicit route, because most labs have no default route. */
static gboolean
add_multicast_route (int fd, const char *interface)
{
  g_autofree char *device = g_strdup (interface);
  struct rtentry route = { .rt_flags = RTF_UP, .rt_dev = device };

  set_address (&route.rt_dst, "224.0.0.0");
  set_address (&route.rt_genmask, "240.0.0.0");
  return ioctl (fd, SIOCADDRT, &route) == 0;
}

/**
 * inf_lab_link_configure:
 * @address: an IPv4 address in 10.99.0.0/16
 *
 * Sets the address, brings the interface up, and adds routes for the lab's network and multicast.
 */
gboolean
inf_lab_link_configure (const char *interface, const char *address, GError **error)
{
  int fd = open_socket (error);

  if (fd < 0)
    return FALSE;
  skip_duplicate_detection (interface);
  return finish_change (fd,
                        set_ifreq_address (fd, SIOCSIFADDR, interface, address)
                            && set_ifreq_address (fd, SIOCSIFNETMASK, interface, "255.255.0.0")
                            && set_up_flag (fd, interface) && add_multicast_route (fd, interface),
                        interface, error);
}

/**
 * inf_lab_link_add_address:
 * @number: the alias number, starting at 1 and unique for each address
 *
 * Adds an IPv4 /32 address to a configured interface.
 */
gboolean
inf_lab_link_add_address (const char *interface, guint number, const char *address, GError **error)
{
  g_autofree char *label = g_strdup_printf ("%s:%u", interface, number);
  int fd = open_socket (error);

  return fd >= 0
         && finish_change (fd,
                           set_ifreq_address (fd, SIOCSIFADDR, label, address)
                               && set_ifreq_address (fd, SIOCSIFNETMASK, label, "255.255.255.255"),
                           label, error);
}

/**
 * inf_lab_link_add_gateway:
 *
 * Adds a default route through @address.
 */
gboolean
inf_lab_link_add_gateway (const char *interface, const char *address, GError **error)
{
  g_autofree char *device = g_strdup (interface);
  struct rtentry route = { .rt_flags = RTF_UP | RTF_GATEWAY, .rt_dev = device };
  int fd = open_socket (error);

  set_address (&route.rt_dst, "0.0.0.0");
  set_address (&route.rt_genmask, "0.0.0.0");
  set_address (&route.rt_gateway, address);
  return fd >= 0 && finish_change (fd, ioctl (fd, SIOCADDRT, &route) == 0, interface, error);
}
