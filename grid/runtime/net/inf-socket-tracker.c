#include "grid/runtime/net/inf-socket-tracker.h"

#include "common/inf-fd.h"
#include "discovery/link/inf-link-host.h"
#include "grid/runtime/sandbox/inf-process-usage.h"

#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>

/* sock_diag(7) describes a socket while it is connected, even after its last descriptor has closed.
 * An epoll set lists it while any process has it open, even after a reset. */

typedef struct
{
  guint64 cookie;
  struct inet_diag_req_v2 query;
  struct in6_addr own_host;
  guint64 traffic_bytes;
  gint64 flowing_us;   /* when it last awaited no acknowledgment */
  gint64 addressed_us; /* when its address last existed */
  gboolean is_open;
} Socket;

typedef struct
{
  guint64 buffer_bytes;
  struct tcp_info info; /* zero in TIME-WAIT */
} Sample;

struct _InfSocketTracker
{
  int diag_fd;
  int epoll_fd;
  GHashTable *sockets; /* set of Socket, by cookie */
  InfSocketTotals totals;
};

InfSocketTracker *
inf_socket_tracker_new (void)
{
  InfSocketTracker *self = g_new0 (InfSocketTracker, 1);

  self->diag_fd = socket (AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
  self->epoll_fd = epoll_create1 (EPOLL_CLOEXEC);
  self->sockets = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  return self;
}

void
inf_socket_tracker_free (InfSocketTracker *self)
{
  inf_fd_clear (&self->diag_fd);
  inf_fd_clear (&self->epoll_fd);
  g_hash_table_unref (self->sockets);
  g_free (self);
}

static int
read_attribute (const struct nlattr *attribute, void *data)
{
  Sample *sample = data;
  const guint32 *payload = mnl_attr_get_payload (attribute);

  if (mnl_attr_get_type (attribute) == INET_DIAG_SKMEMINFO)
    sample->buffer_bytes
        = (guint64)payload[SK_MEMINFO_RMEM_ALLOC] + payload[SK_MEMINFO_WMEM_QUEUED];
  else if (mnl_attr_get_type (attribute) == INET_DIAG_INFO)
    memcpy (&sample->info, payload,
            MIN (sizeof sample->info, mnl_attr_get_payload_len (attribute)));
  return MNL_CB_OK;
}

static gboolean
take_sample (InfSocketTracker *self, const Socket *tracked, Sample *ret_sample)
{
  guint32 buffer[1024];
  struct nlmsghdr *message = mnl_nlmsg_put_header (buffer);

  message->nlmsg_type = SOCK_DIAG_BY_FAMILY;
  message->nlmsg_flags = NLM_F_REQUEST;
  memcpy (mnl_nlmsg_put_extra_header (message, sizeof tracked->query), &tracked->query,
          sizeof tracked->query);
  return send (self->diag_fd, message, message->nlmsg_len, 0) > 0
         && mnl_nlmsg_ok (message, recv (self->diag_fd, buffer, sizeof buffer, 0))
         && message->nlmsg_type == SOCK_DIAG_BY_FAMILY
         && mnl_attr_parse (message, sizeof (struct inet_diag_msg), read_attribute, ret_sample) > 0;
}

/* Returns: %FALSE if @fd is not connected, or the kernel cannot report on it */
gboolean
inf_socket_tracker_add (InfSocketTracker *self, int fd)
{
  struct sockaddr_in6 own = { 0 }, peer = { 0 };
  g_autofree Socket *tracked = g_new0 (Socket, 1);

  if (getsockname (fd, (struct sockaddr *)&own, &(socklen_t){ sizeof own }) < 0
      || getpeername (fd, (struct sockaddr *)&peer, &(socklen_t){ sizeof peer }) < 0
      || getsockopt (fd, SOL_SOCKET, SO_COOKIE, &tracked->cookie, &(socklen_t){ sizeof (guint64) })
             < 0)
    return FALSE;
  struct in6_addr peer_host = inf_link_host_from_native ((struct sockaddr *)&peer);
  tracked->own_host = inf_link_host_from_native ((struct sockaddr *)&own);
  tracked->addressed_us = g_get_monotonic_time ();
  tracked->flowing_us = tracked->addressed_us;
  tracked->query = (struct inet_diag_req_v2){
    .sdiag_family = own.sin6_family,
    .sdiag_protocol = IPPROTO_TCP,
    .idiag_ext = 1 << (INET_DIAG_SKMEMINFO - 1) | 1 << (INET_DIAG_INFO - 1),
    .id = { .idiag_sport = own.sin6_port,
            .idiag_dport = peer.sin6_port,
            .idiag_if = own.sin6_scope_id,
            .idiag_cookie = { (guint32)tracked->cookie, tracked->cookie >> 32 } },
  };
  gsize size = own.sin6_family == AF_INET ? sizeof (struct in_addr) : sizeof peer_host;
  memcpy (tracked->query.id.idiag_src, tracked->own_host.s6_addr + sizeof peer_host - size, size);
  memcpy (tracked->query.id.idiag_dst, peer_host.s6_addr + sizeof peer_host - size, size);

  struct epoll_event no_events = { .data.u64 = tracked->cookie };
  if (!take_sample (self, tracked, &(Sample){ 0 })
      || epoll_ctl (self->epoll_fd, EPOLL_CTL_ADD, fd, &no_events) < 0)
    return FALSE;
  g_hash_table_add (self->sockets, g_steal_pointer (&tracked));
  self->totals.n_sockets++;
  return TRUE;
}

static gboolean
mark_open_sockets (InfSocketTracker *self)
{
  g_autofree char *name = g_strdup_printf ("%d", self->epoll_fd);
  g_autofree char *list = inf_proc_read ("/proc/self/fdinfo", name);

  for (char *at = list; at && (at = strstr (at, "data:"));)
    {
      guint64 cookie = g_ascii_strtoull (at + strlen ("data:"), &at, 16);
      Socket *tracked = g_hash_table_lookup (self->sockets, &cookie);

      if (tracked)
        tracked->is_open = TRUE;
    }
  return list != NULL;
}

/* A disconnected socket may still hold unread data, which nothing reports. It counts as full, as
 * far as the machine's total for TCP allows. */
static guint64
estimate_unreported (guint n_sockets, guint64 reported_bytes)
{
  g_autofree char *sizes = inf_proc_read ("/proc/sys/net/ipv4", "tcp_rmem");
  g_autofree char *totals = inf_proc_read ("/proc/net", "sockstat");
  guint64 full_bytes = inf_proc_field (sizes ? strrchr (sizes, '\t') : NULL, "");
  guint64 machine_bytes = inf_proc_field (totals, " mem ") * getpagesize ();

  return MIN (n_sockets * full_bytes, machine_bytes - MIN (machine_bytes, reported_bytes));
}

static void
add_sample (InfSocketTotals *totals, Socket *tracked, const Sample *sample, gboolean has_address)
{
  const struct tcp_info *info = &sample->info;
  guint64 traffic_bytes = info->tcpi_bytes_acked + info->tcpi_bytes_received;
  gboolean is_in_use = info->tcpi_state != 0 && (tracked->is_open || sample->buffer_bytes > 0);
  gint64 now_us = g_get_monotonic_time ();

  /* A peer that does not read still answers each window probe. */
  if (!is_in_use || traffic_bytes > tracked->traffic_bytes
      || (info->tcpi_retransmits == 0 && info->tcpi_probes == 0))
    tracked->flowing_us = now_us;
  if (!is_in_use || has_address)
    tracked->addressed_us = now_us;
  gint64 silent_us = info->tcpi_last_ack_recv * G_TIME_SPAN_MILLISECOND;
  totals->stalled_us = MAX (totals->stalled_us, MIN (now_us - tracked->flowing_us, silent_us));
  totals->unaddressed_us = MAX (totals->unaddressed_us, now_us - tracked->addressed_us);
  totals->buffer_bytes += sample->buffer_bytes;
  totals->traffic_bytes += traffic_bytes - MIN (traffic_bytes, tracked->traffic_bytes);
  tracked->traffic_bytes = MAX (traffic_bytes, tracked->traffic_bytes);
}

/**
 * inf_socket_tracker_update:
 *
 * Recomputes the totals, which takes a few microseconds for each socket.
 *
 * Returns: (transfer full): a guint64, the SO_COOKIE, for each socket that no longer exists
 */
GBytes *
inf_socket_tracker_update (InfSocketTracker *self)
{
  GByteArray *gone = g_byte_array_new ();
  gboolean knows_open = mark_open_sockets (self), has_address = FALSE;
  struct in6_addr checked = in6addr_any;
  guint n_unreported = 0;
  GHashTableIter iter;
  Socket *tracked;

  self->totals = (InfSocketTotals){ .traffic_bytes = self->totals.traffic_bytes };
  g_hash_table_iter_init (&iter, self->sockets);
  while (g_hash_table_iter_next (&iter, (gpointer *)&tracked, NULL))
    {
      gboolean is_open = tracked->is_open || !knows_open;
      Sample sample = { 0 };

      if (!take_sample (self, tracked, &sample) && !is_open)
        {
          g_byte_array_append (gone, (guint8 *)&tracked->cookie, sizeof tracked->cookie);
          g_hash_table_iter_remove (&iter);
          continue;
        }
      if (!IN6_ARE_ADDR_EQUAL (&checked, &tracked->own_host))
        has_address = inf_link_host_is_in_subnet (&tracked->own_host, &tracked->own_host);
      checked = tracked->own_host;
      add_sample (&self->totals, tracked, &sample, has_address);
      n_unreported += is_open && sample.info.tcpi_state == 0;
      tracked->is_open = FALSE;
    }
  self->totals.n_sockets = g_hash_table_size (self->sockets);
  if (n_unreported > 0)
    self->totals.buffer_bytes += estimate_unreported (n_unreported, self->totals.buffer_bytes);
  return g_byte_array_free_to_bytes (gone);
}

/* Returns: (transfer none): the totals as of the last update; the number of sockets is current */
const InfSocketTotals *
inf_socket_tracker_get_totals (InfSocketTracker *self)
{
  return &self->totals;
}
