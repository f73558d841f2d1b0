#include "grid/sandbox/helper/inf-netlink.h"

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
#include <unistd.h>

/* The few rtnetlink requests that a job network needs. Running `ip` for each of them would take
 * longer than the rest of the sandbox's startup. */

#define MAX_REQUEST_BYTES 512
#define REPLY_TIMEOUT_S 5
/* Use the largest MTU, because these packets never reach a physical network. */
#define VETH_MTU_BYTES 65535

struct _InfNetlink
{
  int fd;
  guint32 sequence;
};

typedef struct
{
  struct nlmsghdr header;
  char body[MAX_REQUEST_BYTES];
} Request;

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
  int fd = socket (AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

  if (fd < 0)
    {
      g_set_error (error, G_IO_ERROR, g_io_error_from_errno (errno),
                   "cannot open a netlink socket: %s", g_strerror (errno));
      return NULL;
    }
  setsockopt (fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  InfNetlink *netlink = g_new0 (InfNetlink, 1);
  netlink->fd = fd;
  return netlink;
}

void
inf_netlink_close (InfNetlink *netlink)
{
  if (!netlink)
    return;
  close (netlink->fd);
  g_free (netlink);
}

static void
request_init (Request *request, guint16 type, guint16 flags, const void *body, gsize size_bytes)
{
  memset (request, 0, sizeof *request);
  request->header.nlmsg_type = type;
  request->header.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags;
  request->header.nlmsg_len = NLMSG_LENGTH (size_bytes);
  memcpy (NLMSG_DATA (&request->header), body, size_bytes);
}

static struct rtattr *
request_append (Request *request, guint16 type, const void *data, gsize size_bytes)
{
  struct rtattr *attribute
      = (void *)((char *)&request->header + NLMSG_ALIGN (request->header.nlmsg_len));

  g_assert (NLMSG_ALIGN (request->header.nlmsg_len) + RTA_SPACE (size_bytes) <= sizeof *request);
  attribute->rta_type = type;
  attribute->rta_len = RTA_LENGTH (size_bytes);
  if (size_bytes > 0)
    memcpy (RTA_DATA (attribute), data, size_bytes);
  request->header.nlmsg_len = NLMSG_ALIGN (request->header.nlmsg_len) + RTA_SPACE (size_bytes);
  return attribute;
}

static void
request_end_nest (Request *request, struct rtattr *nest)
{
  nest->rta_len = (char *)&request->header + request->header.nlmsg_len - (char *)nest;
}

static gboolean
request_run (InfNetlink *netlink, Request *request, const char *message_prefix, GError **error)
{
  struct sockaddr_nl kernel = { .nl_family = AF_NETLINK };
  struct
  {
    struct nlmsghdr header;
    struct nlmsgerr result;
    char echo[sizeof (Request)];
  } reply;
  int code = 0;

  request->header.nlmsg_seq = ++netlink->sequence;
  if (sendto (netlink->fd, request, request->header.nlmsg_len, 0, (struct sockaddr *)&kernel,
              sizeof kernel)
      < 0)
    code = errno;
  while (code == 0)
    {
      gssize size = recv (netlink->fd, &reply, sizeof reply, 0);

      if (size < 0 && errno != EINTR)
        code = errno;
      if (size < (gssize)(sizeof reply.header + sizeof reply.result)
          || reply.header.nlmsg_seq != netlink->sequence || reply.header.nlmsg_type != NLMSG_ERROR)
        continue;
      code = -reply.result.error;
      break;
    }
  if (code == 0)
    return TRUE;
  g_set_error (error, G_IO_ERROR, g_io_error_from_errno (code), "%s: %s", message_prefix,
               g_strerror (code));
  return FALSE;
}

static void
describe_end (Request *request, const char *name)
{
  /* Both ends have the same MAC address, so that each accepts the other's frames without ARP. */
  static const guint8 address[] = { 2, 0, 0, 0, 0, 1 };
  const guint32 mtu = VETH_MTU_BYTES;

  request_append (request, IFLA_IFNAME, name, strlen (name) + 1);
  request_append (request, IFLA_ADDRESS, address, sizeof address);
  request_append (request, IFLA_MTU, &mtu, sizeof mtu);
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
  const struct ifinfomsg link = { .ifi_flags = IFF_NOARP, .ifi_change = IFF_NOARP };
  const guint32 namespace_fd = (guint32)peer_namespace_fd;
  Request request;

  request_init (&request, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &link, sizeof link);
  describe_end (&request, name);
  struct rtattr *info = request_append (&request, IFLA_LINKINFO, NULL, 0);
  request_append (&request, IFLA_INFO_KIND, "veth", strlen ("veth"));
  struct rtattr *data = request_append (&request, IFLA_INFO_DATA, NULL, 0);
  struct rtattr *other = request_append (&request, VETH_INFO_PEER, &link, sizeof link);
  describe_end (&request, peer_name);
  request_append (&request, IFLA_NET_NS_FD, &namespace_fd, sizeof namespace_fd);
  request_end_nest (&request, other);
  request_end_nest (&request, data);
  request_end_nest (&request, info);
  return request_run (netlink, &request, "cannot add a veth pair", error);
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
  Request request;

  request_init (&request, RTM_NEWLINK, 0, &link, sizeof link);
  return request_run (netlink, &request, "cannot bring up a network interface", error);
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
  guint32 wire_address = htonl (address);
  Request request;

  request_init (&request, RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof body);
  request_append (&request, IFA_LOCAL, &wire_address, sizeof wire_address);
  request_append (&request, IFA_ADDRESS, &wire_address, sizeof wire_address);
  return request_run (netlink, &request, "cannot add a network address", error);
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
  const guint32 wire_network = htonl (network), interface = if_nametoindex (name);
  Request request;

  request_init (&request, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof body);
  request_append (&request, RTA_DST, &wire_network, sizeof wire_network);
  request_append (&request, RTA_OIF, &interface, sizeof interface);
  return request_run (netlink, &request, "cannot add a route", error);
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
  Request request;

  request_init (&request, RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof body);
  request_append (&request, FRA_IP_PROTO, &protocol, sizeof protocol);
  return request_run (netlink, &request, "cannot add a routing rule", error);
}
