#include "grid/runtime/sandbox/helper/inf-socket-memory.h"

#include "grid/runtime/sandbox/inf-process-usage.h"

#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

/* sock_diag(7) reports the buffers of most sockets, but omits some that still hold data: a closed
 * Unix socket whose messages are unread, or a TCP socket that was reset. /proc/net/sockstat counts
 * those too. Every socket that is counted but not reported is assumed to be full. The seccomp
 * filter keeps jobs from enlarging the buffers. */

/* The kernel's structures for an empty socket. */
#define SOCKET_BYTES 3072
/* Linux's default, for kernels that hide net.core settings from other network namespaces. */
#define DEFAULT_BUFFER_BYTES 212992

typedef struct
{
  guint64 n_all;
  guint64 n_unix;
  guint64 n_netlink;
  guint64 machine_ip_bytes; /* TCP and UDP, in all network namespaces */
} Counts;

typedef struct
{
  guint64 n_sockets;
  guint64 size_bytes;
} Reported;

static guint64
excess (guint64 value, guint64 base)
{
  return value - MIN (value, base);
}

static Counts
count_sockets (void)
{
  g_autofree char *protocols = inf_proc_read ("/proc/thread-self", "net/protocols");
  g_autofree char *totals = inf_proc_read ("/proc/thread-self", "net/sockstat");
  Counts counts = { .n_all = inf_proc_field (totals, "sockets: used") };

  for (const char *line = protocols; line; line = strchr (line + 1, '\n'))
    {
      char name[32];
      long n_sockets, n_pages;

      if (sscanf (line, "%31s %*u %ld %ld", name, &n_sockets, &n_pages) != 3)
        continue;
      if (g_str_has_prefix (name, "UNIX"))
        counts.n_unix += MAX (n_sockets, 0);
      else if (g_str_equal (name, "NETLINK"))
        counts.n_netlink = MAX (n_sockets, 0);
      else if (g_str_equal (name, "TCP") || g_str_equal (name, "UDP"))
        counts.machine_ip_bytes += (guint64)MAX (n_pages, 0) * getpagesize ();
    }
  return counts;
}

/* Returns the last number of a network setting, or 0. */
static guint64
read_setting (const char *name)
{
  g_autofree char *text = inf_proc_read ("/proc/sys/net", name);

  return text ? g_ascii_strtoull (strrchr (text, '\t') ?: text, NULL, 10) : 0;
}

/* Limits TCP's receive buffers to 2 MiB, so that an unreported socket counts for less. That is
 * enough for a virtual network. Needs CAP_NET_ADMIN. */
void
inf_socket_memory_limit_tcp (void)
{
  inf_proc_write ("/proc/sys/net", "ipv4/tcp_rmem", "4096 131072 2097152");
}

/* Call this before the job starts. */
void
inf_socket_memory_init (InfSocketMemory *self)
{
  guint64 send_bytes = read_setting ("core/wmem_default");
  guint64 receive_bytes = read_setting ("core/rmem_default");

  /* A buffer that is almost full accepts one more message of its own size. */
  self->max_bytes = 2 * MAX (MAX (send_bytes, receive_bytes), DEFAULT_BUFFER_BYTES);
  self->max_tcp_bytes = read_setting ("ipv4/tcp_rmem");
  self->diag = mnl_socket_open2 (NETLINK_SOCK_DIAG, SOCK_CLOEXEC | SOCK_NONBLOCK);
  self->n_kernel_netlink = count_sockets ().n_netlink;
}

static int
add_socket (const struct nlmsghdr *reply, void *user_data)
{
  Reported *reported = user_data;
  gboolean is_unix = *(const guint8 *)mnl_nlmsg_get_payload (reply) == AF_UNIX;
  gsize header_bytes = is_unix ? sizeof (struct unix_diag_msg) : sizeof (struct inet_diag_msg);
  int wanted = is_unix ? UNIX_DIAG_MEMINFO : INET_DIAG_SKMEMINFO;
  const struct nlattr *attribute;

  mnl_attr_for_each (attribute, reply, header_bytes)
  {
    const guint32 *sizes = mnl_attr_get_payload (attribute);

    if (mnl_attr_get_type (attribute) != wanted)
      continue;
    reported->n_sockets++;
    reported->size_bytes += (guint64)sizes[SK_MEMINFO_RMEM_ALLOC] + sizes[SK_MEMINFO_OPTMEM]
                            + MAX (sizes[SK_MEMINFO_WMEM_ALLOC], sizes[SK_MEMINFO_WMEM_QUEUED]);
  }
  return MNL_CB_OK;
}

/* After an error, the remaining sockets stay unreported and so count as full. */
static void
dump (InfNetlink *netlink, const void *body, gsize size_bytes, Reported *reported)
{
  guint32 buffer[8192];
  struct nlmsghdr *request = mnl_nlmsg_put_header (buffer);
  gssize size;

  request->nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  memcpy (mnl_nlmsg_put_extra_header (request, size_bytes), body, size_bytes);
  if (!netlink || mnl_socket_sendto (netlink, request, request->nlmsg_len) < 0)
    return;
  do
    size = mnl_socket_recvfrom (netlink, buffer, sizeof buffer);
  while (size > 0 && mnl_cb_run (buffer, size, 0, 0, add_socket, reported) == MNL_CB_OK);
}

static void
dump_ip (InfNetlink *netlink, guint8 protocol, Reported *reported)
{
  struct inet_diag_req_v2 request = { .sdiag_family = AF_INET,
                                      .sdiag_protocol = protocol,
                                      .idiag_ext = 1 << (INET_DIAG_SKMEMINFO - 1),
                                      .idiag_states = G_MAXUINT32 };

  dump (netlink, &request, sizeof request, reported);
  request.sdiag_family = AF_INET6;
  dump (netlink, &request, sizeof request, reported);
}

/* Returns the memory of everything except IP buffers. */
static guint64
add_up_local (const InfSocketMemory *self, Counts counts, Reported local)
{
  guint64 n_unreported
      = excess (counts.n_unix, local.n_sockets) + excess (counts.n_netlink, self->n_kernel_netlink);

  return counts.n_all * SOCKET_BYTES + local.size_bytes + n_unreported * self->max_bytes;
}

/* Returns an upper bound for inf_socket_memory_measure(), which is much faster to compute. */
guint64
inf_socket_memory_get_bound (const InfSocketMemory *self)
{
  Counts counts = count_sockets ();

  return add_up_local (self, counts, (Reported){ 0 }) + counts.machine_ip_bytes;
}

/* Returns the memory that the sockets use, in bytes. This takes a few milliseconds, and is not
 * thread-safe. */
guint64
inf_socket_memory_measure (const InfSocketMemory *self)
{
  const struct unix_diag_req request
      = { .sdiag_family = AF_UNIX, .udiag_states = G_MAXUINT32, .udiag_show = UDIAG_SHOW_MEMINFO };
  Reported local = { 0 }, ip = { 0 };
  Counts before = count_sockets ();

  dump (self->diag, &request, sizeof request, &local);
  dump_ip (self->diag, IPPROTO_UDP, &ip);
  dump_ip (self->diag, IPPROTO_TCP, &ip);
  /* Sockets that were opened or closed in the meantime must not count as full. */
  Counts counts = count_sockets ();
  counts.n_all = MIN (counts.n_all, before.n_all);
  counts.n_unix = MIN (counts.n_unix, before.n_unix);
  /* Most unreported IP sockets are new or closed, and so empty. The machine's total bounds them. */
  guint64 n_unreported = excess (counts.n_all, counts.n_unix + ip.n_sockets + (self->diag != NULL));
  return add_up_local (self, counts, local) + ip.size_bytes
         + MIN (n_unreported * self->max_tcp_bytes,
                excess (counts.machine_ip_bytes, ip.size_bytes));
}
