#include "grid/runtime/sandbox/helper/inf-netlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>

/* The few rtnetlink requests that a job network needs. Running `ip` for each of them would take
 * longer than the rest of the sandbox's startup. */

/* Fits the largest request, or an error reply that repeats it. */
#define MESSAGE_BYTES 1024
#define REPLY_TIMEOUT_S 5
/* Above the tunnel interfaces that some kernels put into every new namespace. */
#define VETH_INDEX 32
/* Use the largest MTU, because these packets never reach a physical network. */
#define VETH_MTU_BYTES 65535

typedef union
{
  struct nlmsghdr header;
  char bytes[MESSAGE_BYTES];
} Message;

/**
 * inf_netlink_open:
 * @error: a G_IO_ERROR
 *
 * Returns: (transfer full) (nullable): an rtnetlink(7) connection for this thread's network
 *   namespace
 */
InfNetlink *
inf_netlink_open (GError **error)
{
  struct timeval timeout = { .tv_sec = REPLY_TIMEOUT_S };
  InfNetlink *netlink = mnl_socket_open2 (NETLINK_ROUTE, SOCK_CLOEXEC);

  if (!netlink)
    {
      g_set_error (error, G_IO_ERROR, g_io_error_from_errno (errno),
                   "cannot open a netlink socket: %s", g_strerror (errno));
      return NULL;
    }
  setsockopt (mnl_socket_get_fd (netlink), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  return netlink;
}

static struct nlmsghdr *
begin_request (Message *buffer, guint16 type, guint16 flags, const void *body, gsize size_bytes)
{
  struct nlmsghdr *request = mnl_nlmsg_put_header (memset (buffer, 0, sizeof *buffer));

  request->nlmsg_type = type;
  request->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags;
  memcpy (mnl_nlmsg_put_extra_header (request, size_bytes), body, size_bytes);
  return request;
}

/* The kernel handles a request while it is being sent, so the next message is its reply. */
static gboolean
run_request (InfNetlink *netlink, const struct nlmsghdr *request, const char *message_prefix,
             GError **error)
{
  Message reply;
  gssize size;

  if (mnl_socket_sendto (netlink, request, request->nlmsg_len) >= 0)
    {
      size = mnl_socket_recvfrom (netlink, &reply, sizeof reply);
      if (size >= 0 && mnl_cb_run (&reply, (gsize)size, 0, 0, NULL, NULL) == MNL_CB_STOP)
        return TRUE;
    }
  int code = errno;
  g_set_error (error, G_IO_ERROR, g_io_error_from_errno (code), "%s: %s", message_prefix,
               g_strerror (code));
  return FALSE;
}

static void
describe_end (struct nlmsghdr *request, const char *name)
{
  /* Both ends have the same MAC address, so that each accepts the other's frames without ARP. */
  static const guint8 address[] = { 2, 0, 0, 0, 0, 1 };

  mnl_attr_put_strz (request, IFLA_IFNAME, name);
  mnl_attr_put (request, IFLA_ADDRESS, sizeof address, address);
  mnl_attr_put_u32 (request, IFLA_MTU, VETH_MTU_BYTES);
}

/**
 * inf_netlink_add_veth:
 * @peer_namespace_fd: the network namespace in which to create @peer_name
 * @error: a G_IO_ERROR
 *
 * Creates a veth pair. ARP is disabled, because hundreds of entries would fill the neighbor table
 * that the whole machine shares.
 */
gboolean
inf_netlink_add_veth (InfNetlink *netlink, const char *name, const char *peer_name,
                      int peer_namespace_fd, GError **error)
{
  /* If both ends have the same index, the kernel reports them as running up to a second late, and
   * UCX ignores an interface that is not running. */
  const struct ifinfomsg link
      = { .ifi_index = VETH_INDEX, .ifi_flags = IFF_NOARP, .ifi_change = IFF_NOARP };
  const struct ifinfomsg peer
      = { .ifi_index = VETH_INDEX + 1, .ifi_flags = IFF_NOARP, .ifi_change = IFF_NOARP };
  Message buffer;
  struct nlmsghdr *request
      = begin_request (&buffer, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &link, sizeof link);

  describe_end (request, name);
  struct nlattr *info = mnl_attr_nest_start (request, IFLA_LINKINFO);
  mnl_attr_put_str (request, IFLA_INFO_KIND, "veth");
  struct nlattr *data = mnl_attr_nest_start (request, IFLA_INFO_DATA);
  struct nlattr *other = mnl_attr_nest_start (request, VETH_INFO_PEER);
  memcpy (mnl_nlmsg_put_extra_header (request, sizeof peer), &peer, sizeof peer);
  describe_end (request, peer_name);
  mnl_attr_put_u32 (request, IFLA_NET_NS_FD, (guint32)peer_namespace_fd);
  mnl_attr_nest_end (request, other);
  mnl_attr_nest_end (request, data);
  mnl_attr_nest_end (request, info);
  return run_request (netlink, request, "cannot add a veth pair", error);
}

/**
 * inf_netlink_set_up:
 *
 * Brings up the interface @name.
 */
gboolean
inf_netlink_set_up (InfNetlink *netlink, const char *name, GError **error)
{
  struct ifinfomsg link = { .ifi_family = AF_UNSPEC,
                            .ifi_index = (int)if_nametoindex (name),
                            .ifi_flags = IFF_UP,
                            .ifi_change = IFF_UP };
  Message buffer;
  struct nlmsghdr *request = begin_request (&buffer, RTM_NEWLINK, 0, &link, sizeof link);

  return run_request (netlink, request, "cannot bring up a network interface", error);
}

/**
 * inf_netlink_add_address:
 *
 * Adds an IPv4 @address, in host byte order, to the interface @name.
 */
gboolean
inf_netlink_add_address (InfNetlink *netlink, const char *name, guint32 address,
                         guint prefix_length, GError **error)
{
  struct ifaddrmsg body = { .ifa_family = AF_INET,
                            .ifa_prefixlen = (guint8)prefix_length,
                            .ifa_scope = RT_SCOPE_UNIVERSE,
                            .ifa_index = if_nametoindex (name) };
  Message buffer;
  struct nlmsghdr *request
      = begin_request (&buffer, RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof body);

  mnl_attr_put_u32 (request, IFA_LOCAL, htonl (address));
  mnl_attr_put_u32 (request, IFA_ADDRESS, htonl (address));
  return run_request (netlink, request, "cannot add a network address", error);
}

/**
 * inf_netlink_add_route:
 * @network: an IPv4 network in host byte order
 * @type: %RTN_UNICAST routes @network through the interface; %RTN_BROADCAST delivers packets for
 *   @network locally, unless another route matches
 *
 * Adds a route for the interface @name.
 */
gboolean
inf_netlink_add_route (InfNetlink *netlink, const char *name, guint32 network, guint prefix_length,
                       guint8 type, GError **error)
{
  const struct rtmsg body = { .rtm_family = AF_INET,
                              .rtm_dst_len = (guint8)prefix_length,
                              .rtm_table = type == RTN_UNICAST ? RT_TABLE_MAIN : RT_TABLE_DEFAULT,
                              .rtm_protocol = RTPROT_BOOT,
                              .rtm_scope = RT_SCOPE_LINK,
                              .rtm_type = type };
  Message buffer;
  struct nlmsghdr *request
      = begin_request (&buffer, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof body);

  mnl_attr_put_u32 (request, RTA_DST, htonl (network));
  mnl_attr_put_u32 (request, RTA_OIF, if_nametoindex (name));
  return run_request (netlink, request, "cannot add a route", error);
}

/**
 * inf_netlink_add_unreachable:
 *
 * Adds a rule that makes sending @protocol, such as %IPPROTO_UDP, to a non-local address fail with
 * ENETUNREACH.
 */
gboolean
inf_netlink_add_unreachable (InfNetlink *netlink, guint8 protocol, GError **error)
{
  const struct fib_rule_hdr body = { .family = AF_INET, .action = FR_ACT_UNREACHABLE };
  Message buffer;
  struct nlmsghdr *request
      = begin_request (&buffer, RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof body);

  mnl_attr_put_u8 (request, FRA_IP_PROTO, protocol);
  return run_request (netlink, request, "cannot add a routing rule", error);
}
