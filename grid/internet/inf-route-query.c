#include "grid/internet/inf-route-query.h"

#include <errno.h>
#include <gio/gio.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define RESPONSE_BYTES 8192

typedef struct
{
  struct nlmsghdr header;
  struct rtmsg route;
  struct rtattr attribute;
  guint8 destination[16];
} Query;

static Query
make_query (const InfAddress *address)
{
  gboolean is_ipv4 = inf_address_is_ipv4 (address);
  gsize size = is_ipv4 ? 4 : 16;
  Query query = {
    .header = { .nlmsg_len = (guint32)(offsetof (Query, destination) + size),
                .nlmsg_type = RTM_GETROUTE,
                .nlmsg_flags = NLM_F_REQUEST },
    /* Request the matching routing table entry, not the resolved route. */
    .route = { .rtm_family = is_ipv4 ? AF_INET : AF_INET6,
               .rtm_dst_len = (guint8)(size * 8),
               .rtm_flags = RTM_F_FIB_MATCH },
    .attribute = { .rta_len = (unsigned short)RTA_LENGTH (size), .rta_type = RTA_DST },
  };

  memcpy (query.destination, address->ip + 16 - size, size);
  return query;
}

/* Returns 0 or an errno. */
static int
read_response (const struct nlmsghdr *response, gsize size, InfOutsideRoute *ret_route)
{
  static const guint8 mapped[12] = { [10] = 0xff, [11] = 0xff };
  const struct rtmsg *route = NLMSG_DATA (response);
  InfOutsideRoute found = { 0 };

  if (!NLMSG_OK (response, size))
    return EBADMSG;
  if (response->nlmsg_type == NLMSG_ERROR && response->nlmsg_len >= NLMSG_LENGTH (sizeof (int)))
    {
      int code = -((const struct nlmsgerr *)NLMSG_DATA (response))->error;
      return code ? code : EBADMSG;
    }
  if (response->nlmsg_type != RTM_NEWROUTE || response->nlmsg_len < NLMSG_LENGTH (sizeof *route))
    return EBADMSG;
  found.prefix_length = route->rtm_dst_len;
  found.is_unicast = route->rtm_type == RTN_UNICAST;
  int left = (int)RTM_PAYLOAD (response);
  for (const struct rtattr *each = RTM_RTA (route); RTA_OK (each, left);
       each = RTA_NEXT (each, left))
    {
      gsize length = RTA_PAYLOAD (each);

      if (each->rta_type != RTA_GATEWAY || (length != 4 && length != 16))
        continue;
      memcpy (found.gateway.ip, mapped, sizeof mapped);
      memcpy (found.gateway.ip + 16 - length, RTA_DATA (each), length);
      found.has_gateway = TRUE;
    }
  *ret_route = found;
  return 0;
}

/**
 * inf_route_query:
 * @ret_route: (out): the route that the kernel selects, considering all tables and rules
 * @error: a G_IO_ERROR, for example if there is no route
 */
gboolean
inf_route_query (const InfAddress *address, InfOutsideRoute *ret_route, GError **error)
{
  const Query query = make_query (address);
  union
  {
    struct nlmsghdr header;
    guint8 bytes[RESPONSE_BYTES];
  } response;
  int fd = socket (AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  gssize size = -1;
  int code;

  if (fd >= 0 && send (fd, &query, query.header.nlmsg_len, 0) >= 0)
    size = recv (fd, &response, sizeof response, 0);
  code = size < 0 ? errno : read_response (&response.header, (gsize)size, ret_route);
  if (fd >= 0)
    close (fd);
  if (code == 0)
    return TRUE;
  g_set_error (error, G_IO_ERROR, g_io_error_from_errno (code),
               "cannot find a route to the address: %s", g_strerror (code));
  return FALSE;
}
