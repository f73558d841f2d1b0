#include "discovery/link/transport/inf-link-circuits.h"

#include "common/inf-error.h"

#include <errno.h>
#include <gio/gio.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

/* Each member has one source for all circuits that it opened. The source copies one portion and
 * then waits for its turn, so more circuits gain a member no bandwidth. */

#define MAX_CIRCUITS 1024
#define MAX_PER_MEMBER 128
/* Fewer than the handshakes that a target allows this relay, so one member cannot block them. */
#define MAX_PER_PAIR 8
#define PORTION_BYTES (64 * 1024)
#define SAVE_EVERY_BYTES (8 * 1024 * 1024)

typedef struct
{
  GSource source;
  InfLinkCircuits *owner;
  InfPeerId id;
  int epoll_fd;
  gpointer tag;
  guint n_circuits;
} Member;

typedef enum
{
  FLOW_READING,
  FLOW_BLOCKED,
  FLOW_ENDED,
} Flow;

typedef struct
{
  Member *member;
  InfPeerId target;
  int fds[2];
  Flow flows[2]; /* from the descriptor with the same index to the other one */
} Circuit;

struct _InfLinkCircuits
{
  GMainContext *context;
  InfTraffic *traffic; /* NULL while relaying is off */
  GPtrArray *circuits;
  gsize unsaved_bytes;
  guint month;
  GHashTable *month_bytes; /* InfPeerId → guint64 */
};

static void
circuit_free (gpointer data)
{
  Circuit *circuit = data;
  Member *member = circuit->member;

  for (guint i = 0; i < 2 && circuit->fds[i] >= 0; i++)
    {
      /* A forked child may still have the descriptor, which would keep it in the set. */
      epoll_ctl (member->epoll_fd, EPOLL_CTL_DEL, circuit->fds[i], NULL);
      close (circuit->fds[i]);
    }
  g_free (circuit);
  if (--member->n_circuits > 0)
    return;
  g_source_destroy (&member->source);
  if (member->epoll_fd >= 0)
    close (member->epoll_fd);
  g_source_unref (&member->source);
}

/* Events are one-shot, because epoll would report a hangup even while nothing can be done. */
static gboolean
watch_socket (Circuit *circuit, guint side, int operation)
{
  guint32 events = (circuit->flows[side] == FLOW_READING ? EPOLLIN : 0)
                   | (circuit->flows[!side] == FLOW_BLOCKED ? EPOLLOUT : 0);
  struct epoll_event event = { events | EPOLLONESHOT, { circuit } };

  return !events
         || epoll_ctl (circuit->member->epoll_fd, operation, circuit->fds[side], &event) == 0;
}

/* Bytes that cannot be sent yet stay in their socket, so a circuit needs no buffer.
 *
 * Returns: the number of bytes copied */
static gsize
copy_portion (Circuit *circuit, guint side, gsize max_bytes)
{
  guint8 buffer[PORTION_BYTES];
  Flow *flow = &circuit->flows[side];

  if (*flow == FLOW_ENDED)
    return 0;
  gssize n = recv (circuit->fds[side], buffer, MIN (max_bytes, sizeof buffer), MSG_PEEK);
  *flow = n > 0 ? FLOW_BLOCKED : FLOW_READING;
  if (n > 0)
    n = send (circuit->fds[!side], buffer, n, MSG_NOSIGNAL);
  if (n < 0 && errno == EAGAIN)
    return 0;
  *flow = n > 0 && recv (circuit->fds[side], buffer, n, 0) == n ? FLOW_READING : FLOW_ENDED;
  if (*flow == FLOW_ENDED)
    shutdown (circuit->fds[!side], SHUT_WR);
  return MAX (n, 0);
}

static void
save_in_thread (GTask *task, gpointer source, gpointer traffic, GCancellable *cancellable)
{
  inf_traffic_save (traffic);
  g_task_return_boolean (task, TRUE);
}

/* Counts @n_bytes as both downloaded and uploaded, and pauses @member if a rate limit requires it.
 */
static void
charge_member (InfLinkCircuits *self, Member *member, gsize n_bytes)
{
  gint64 now_us = g_get_monotonic_time ();
  gint64 down_us = inf_traffic_record (self->traffic, INF_TRAFFIC_DOWN, n_bytes, now_us);
  gint64 up_us = inf_traffic_record (self->traffic, INF_TRAFFIC_UP, n_bytes, now_us);

  if (down_us > 0 || up_us > 0)
    {
      g_source_modify_unix_fd (&member->source, member->tag, 0);
      g_source_set_ready_time (&member->source, now_us + MAX (down_us, up_us));
    }
  self->unsaved_bytes += n_bytes;
  if (self->unsaved_bytes < SAVE_EVERY_BYTES)
    return;
  self->unsaved_bytes = 0;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);
  g_task_set_task_data (task, inf_traffic_ref (self->traffic), (GDestroyNotify)inf_traffic_unref);
  g_task_run_in_thread (task, save_in_thread);
}

/* Counts @n_bytes, as downloaded and uploaded, toward the monthly share of @peer_id. Both ends of a
 * circuit pay, because either can cause its traffic, and either redials when it ends.
 *
 * Returns: whether the peer has used less than half of the monthly limit */
static gboolean
use_share (InfLinkCircuits *self, const InfPeerId *peer_id, gsize n_bytes)
{
  guint earlier_month = self->month;
  guint64 limit = inf_traffic_get_month_limit (self->traffic, &self->month);

  if (self->month != earlier_month)
    g_hash_table_remove_all (self->month_bytes);
  guint64 *used = g_hash_table_lookup (self->month_bytes, peer_id);
  if (!used && (limit == 0 || n_bytes == 0))
    return TRUE;
  if (!used)
    {
      used = g_new0 (guint64, 1);
      g_hash_table_insert (self->month_bytes, g_memdup2 (peer_id, sizeof *peer_id), used);
    }
  *used += 2 * n_bytes;
  return limit == 0 || *used < limit / 2;
}

static gboolean
dispatch_member (GSource *source, GSourceFunc callback, gpointer data)
{
  Member *member = (Member *)source;
  InfLinkCircuits *self = member->owner;
  gsize down_bytes = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_DOWN);
  gsize up_bytes = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_UP);
  gsize n_bytes = 0;
  struct epoll_event event;

  if (g_source_get_ready_time (source) >= 0)
    {
      g_source_set_ready_time (source, -1);
      g_source_modify_unix_fd (source, member->tag, G_IO_IN);
    }
  if (epoll_wait (member->epoll_fd, &event, 1, 0) != 1)
    return G_SOURCE_CONTINUE;
  Circuit *circuit = event.data.ptr;
  for (guint side = 0; side < 2; side++)
    n_bytes += copy_portion (circuit, side, MIN (down_bytes, up_bytes));
  if (n_bytes > 0)
    charge_member (self, member, n_bytes);
  const InfPeerId from = member->id, to = circuit->target;
  gboolean from_has_share = use_share (self, &from, n_bytes);
  gboolean to_has_share = use_share (self, &to, n_bytes);
  if (!inf_traffic_check_month (self->traffic, NULL))
    g_ptr_array_set_size (self->circuits, 0);
  else if (!from_has_share || !to_has_share)
    inf_link_circuits_close_peer (self, from_has_share ? &to : &from);
  else if ((circuit->flows[0] == FLOW_ENDED && circuit->flows[1] == FLOW_ENDED)
           || !watch_socket (circuit, 0, EPOLL_CTL_MOD)
           || !watch_socket (circuit, 1, EPOLL_CTL_MOD))
    g_ptr_array_remove_fast (self->circuits, circuit);
  return G_SOURCE_CONTINUE;
}

static Member *
member_new (InfLinkCircuits *self, const InfPeerId *id)
{
  static GSourceFuncs funcs = { .dispatch = dispatch_member };
  Member *member = (Member *)g_source_new (&funcs, sizeof *member);

  member->owner = self;
  member->id = *id;
  member->epoll_fd = epoll_create1 (EPOLL_CLOEXEC);
  member->tag = g_source_add_unix_fd (&member->source, member->epoll_fd, G_IO_IN);
  g_source_attach (&member->source, self->context);
  return member;
}

/* Returns: (transfer full): a relay that is switched off */
InfLinkCircuits *
inf_link_circuits_new (GMainContext *context)
{
  InfLinkCircuits *self = g_new0 (InfLinkCircuits, 1);

  self->context = context;
  self->circuits = g_ptr_array_new_with_free_func (circuit_free);
  self->month_bytes = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  return self;
}

void
inf_link_circuits_free (InfLinkCircuits *self)
{
  g_ptr_array_unref (self->circuits);
  g_hash_table_unref (self->month_bytes);
  inf_traffic_unref (self->traffic);
  g_free (self);
}

/* See inf_links_set_relay_policy(). */
void
inf_link_circuits_set_traffic (InfLinkCircuits *self, InfTraffic *traffic)
{
  if (traffic)
    inf_traffic_ref (traffic);
  else
    g_ptr_array_set_size (self->circuits, 0);
  inf_traffic_unref (self->traffic);
  self->traffic = traffic;
}

/* Returns: the outer end of a new socket pair, or -1 with `errno` set */
static int
open_side (Circuit *circuit, guint side)
{
  int pair[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0)
    return -1;
  setsockopt (pair[1], SOL_SOCKET, SO_SNDBUF, &(int){ INF_LINK_CIRCUIT_BUFFER_BYTES },
              sizeof (int));
  circuit->fds[side] = pair[0];
  if (watch_socket (circuit, side, EPOLL_CTL_ADD))
    return pair[1];
  close (pair[1]);
  return -1;
}

/**
 * inf_link_circuits_open:
 * @from: the member whose share the circuit uses
 * @ret_fds: (out) (transfer full): the circuit's two ends; it lasts until both are closed
 * @error: #INF_ERROR_REFUSED if relaying is off or a limit has been reached
 */
gboolean
inf_link_circuits_open (InfLinkCircuits *self, const InfPeerId *from, const InfPeerId *to,
                        int ret_fds[2], GError **error)
{
  Member *member = NULL;
  guint n_to_target = 0;

  if (!self->traffic)
    return inf_error_set (error, INF_ERROR_REFUSED, "relaying is switched off");
  if (!inf_traffic_check_month (self->traffic, error))
    return FALSE;
  if (!use_share (self, from, 0) || !use_share (self, to, 0))
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "one of the two nodes has used its share of the relay's monthly limit");
  for (guint i = 0; i < self->circuits->len; i++)
    {
      Circuit *other = self->circuits->pdata[i];

      if (!inf_peer_id_equal (&other->member->id, from))
        continue;
      member = other->member;
      n_to_target += inf_peer_id_equal (&other->target, to);
    }
  if (self->circuits->len >= MAX_CIRCUITS || n_to_target >= MAX_PER_PAIR
      || (member && member->n_circuits >= MAX_PER_MEMBER))
    return inf_error_set (error, INF_ERROR_REFUSED, "too many relayed connections");

  Circuit *circuit = g_new (Circuit, 1);
  *circuit = (Circuit){ member ? member : member_new (self, from), *to, { -1, -1 } };
  circuit->member->n_circuits++;
  int first_fd = open_side (circuit, 0);
  int second_fd = first_fd < 0 ? -1 : open_side (circuit, 1);
  if (second_fd < 0)
    {
      inf_error_set (error, INF_ERROR_FAILED, "cannot create a socket: %s", g_strerror (errno));
      if (first_fd >= 0)
        close (first_fd);
      circuit_free (circuit);
      return FALSE;
    }
  g_ptr_array_add (self->circuits, circuit);
  ret_fds[0] = first_fd;
  ret_fds[1] = second_fd;
  return TRUE;
}

/* Ends the circuits from and to @peer_id. */
void
inf_link_circuits_close_peer (InfLinkCircuits *self, const InfPeerId *peer_id)
{
  for (guint i = self->circuits->len; i-- > 0;)
    {
      Circuit *circuit = self->circuits->pdata[i];

      if (inf_peer_id_equal (&circuit->member->id, peer_id)
          || inf_peer_id_equal (&circuit->target, peer_id))
        g_ptr_array_remove_index_fast (self->circuits, i);
    }
}

/* Returns whether the owner's rate limit needs a good part of a second for a channel's window. */
gboolean
inf_link_circuits_are_slow (InfLinkCircuits *self)
{
  return self->traffic
         && MIN (inf_traffic_get_portion (self->traffic, INF_TRAFFIC_UP),
                 inf_traffic_get_portion (self->traffic, INF_TRAFFIC_DOWN))
                < INF_LINK_CIRCUIT_BUFFER_BYTES;
}
