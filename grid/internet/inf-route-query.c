#include "grid/internet/inf-route-query.h"

#include <errno.h>
#include <gio/gio.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <string.h>

#define MESSAGE_BYTES 8192

static int
read_gateway (const struct nlattr *attribute, void *user_data)
{
  InfOutsideRoute *found = user_data;
  gsize size = mnl_attr_get_payload_len (attribute);

  if (mnl_attr_get_type (attribute) == RTA_GATEWAY && (size == 4 || size == 16))
    {
      found->gateway = (InfAddress){ .ip = { [10] = 0xff, [11] = 0xff } }; /* IPv4-mapped */
      memcpy (found->gateway.ip + 16 - size, mnl_attr_get_payload (attribute), size);
      found->has_gateway = TRUE;
    }
  return MNL_CB_OK;
}

static int
read_route (const struct nlmsghdr *response, void *user_data)
{
  const struct rtmsg *route = mnl_nlmsg_get_payload (response);
  InfOutsideRoute *found = user_data;

  errno = EBADMSG;
  if (response->nlmsg_type != RTM_NEWROUTE || mnl_nlmsg_get_payload_len (response) < sizeof *route)
    return MNL_CB_ERROR;
  *found = (InfOutsideRoute){ .prefix_length = route->rtm_dst_len,
                              .is_unicast = route->rtm_type == RTN_UNICAST };
  return mnl_attr_parse (response, sizeof *route, read_gateway, found);
}

/**
 * inf_route_query:
 * @ret_route: (out): the route that the kernel selects, considering all tables and rules
 * @error: a G_IO_ERROR, for example if there is no route
 */
gboolean
inf_route_query (const InfAddress *address, InfOutsideRoute *ret_route, GError **error)
{
  _Alignas(struct nlmsghdr) char buffer[MESSAGE_BYTES] = { 0 };
  struct nlmsghdr *request = mnl_nlmsg_put_header (buffer);
  struct rtmsg *route = mnl_nlmsg_put_extra_header (request, sizeof *route);
  gsize ip_bytes = inf_address_is_ipv4 (address) ? 4 : 16;
  gssize size;

  request->nlmsg_type = RTM_GETROUTE;
  request->nlmsg_flags = NLM_F_REQUEST;
  route->rtm_family = ip_bytes == 4 ? AF_INET : AF_INET6;
  route->rtm_dst_len = (guint8)(ip_bytes * 8);
  /* Request the matching routing table entry, not the resolved route. */
  route->rtm_flags = RTM_F_FIB_MATCH;
  mnl_attr_put (request, RTA_DST, ip_bytes, address->ip + 16 - ip_bytes);

  struct mnl_socket *netlink = mnl_socket_open2 (NETLINK_ROUTE, SOCK_CLOEXEC);
  gboolean is_found = netlink && mnl_socket_sendto (netlink, request, request->nlmsg_len) >= 0
                      && (size = mnl_socket_recvfrom (netlink, buffer, sizeof buffer)) > 0
                      && mnl_cb_run (buffer, (gsize)size, 0, 0, read_route, ret_route) == MNL_CB_OK;
  int code = errno;
  g_clear_pointer (&netlink, mnl_socket_close);
  if (is_found)
    return TRUE;
  g_set_error (error, G_IO_ERROR, g_io_error_from_errno (code),
               "cannot find a route to the address: %s", g_strerror (code));
  return FALSE;
}
