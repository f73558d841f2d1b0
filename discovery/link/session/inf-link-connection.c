#include "discovery/link/session/inf-link-connection.h"

#include <fcntl.h>
#include <libssh/callbacks.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#define READ_SIZE_BYTES 4096 /* the size of one read in libssh */
/* TCP_CLOSE of <netinet/tcp.h>, which conflicts with <linux/tcp.h> and lacks the byte counts. */
#define TCP_STATE_CLOSE 7

struct _InfLinkConnection
{
  int fd;
  InfLinkRoute route;
  struct sockaddr_storage local_address, remote_address; /* the kernel forgets them on a reset */
  guint generation;
  InfLinkSsh ssh;
  struct ssh_channel_callbacks_struct in_callbacks;
  struct ssh_counter_struct counter;
  guint64 transferred_bytes; /* the sum of @counter, for other threads; accessed atomically */
  guint64 in_bytes_when_drained;
  gboolean is_stuck;
  InfLinkReceiveFunc receive;
  gpointer user_data;
};

/* @fd: (transfer full): a connected stream socket; TCP unless @route is relayed */
InfLinkConnection *
inf_link_connection_new (int fd, const InfLinkRoute *route)
{
  InfLinkConnection *self = g_new0 (InfLinkConnection, 1);

  self->fd = fd;
  self->route = *route;
  if (route->is_relayed)
    return self;
  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof (int));
  getsockname (fd, (struct sockaddr *)&self->local_address,
               &(socklen_t){ sizeof self->local_address });
  getpeername (fd, (struct sockaddr *)&self->remote_address,
               &(socklen_t){ sizeof self->remote_address });
  return self;
}

/* @self: (nullable) */
void
inf_link_connection_free (InfLinkConnection *self)
{
  if (!self)
    return;
  inf_link_ssh_clear (&self->ssh);
  close (self->fd);
  g_free (self);
}

/* Returns: the socket, for polling. It stays open until @self is freed. */
int
inf_link_connection_get_fd (const InfLinkConnection *self)
{
  return self->fd;
}

InfLinkRoute
inf_link_connection_get_route (const InfLinkConnection *self)
{
  return self->route;
}

/* Returns: after the handshake, the generation of the connection's #InfLinkName */
guint
inf_link_connection_get_generation (const InfLinkConnection *self)
{
  return self->generation;
}

/* Returns: (transfer full) (nullable): the address of one end, or %NULL if @self is relayed */
GSocketAddress *
inf_link_connection_dup_address (const InfLinkConnection *self, gboolean is_remote)
{
  struct sockaddr_storage address = is_remote ? self->remote_address : self->local_address;

  return g_socket_address_new_from_native (&address, sizeof address);
}

static struct tcp_info
get_tcp_info (const InfLinkConnection *self)
{
  struct tcp_info info = { 0 };

  getsockopt (self->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof info });
  return info;
}

/* Returns: the number of bytes that have arrived at either end, or are on their way to a relay */
guint64
inf_link_connection_get_transferred_bytes (const InfLinkConnection *self)
{
  if (self->route.is_relayed)
    return __atomic_load_n (&self->transferred_bytes, __ATOMIC_RELAXED);
  struct tcp_info info = get_tcp_info (self);
  return info.tcpi_bytes_acked + info.tcpi_bytes_received;
}

/* Disconnects, which also interrupts a handshake in another thread. */
void
inf_link_connection_shut_down (const InfLinkConnection *self)
{
  shutdown (self->fd, SHUT_RDWR);
}

/* Blocks; see inf_link_handshake(). */
gboolean
inf_link_connection_authenticate (InfLinkConnection *self, const InfLinkHandshakeOptions *options,
                                  InfLinkLogin *login, GError **error)
{
  if (!inf_link_handshake (self->fd, options, login, &self->ssh, error))
    return FALSE;
  self->generation = login->name.generation;
  ssh_set_blocking (self->ssh.session, FALSE);
  fcntl (self->fd, F_SETFL, fcntl (self->fd, F_GETFL) | O_NONBLOCK);
  ssh_set_counters (self->ssh.session, &self->counter, NULL);
  return TRUE;
}

static int
on_channel_data (ssh_session ssh, ssh_channel channel, void *data, guint32 size_bytes,
                 int is_stderr, void *user_data)
{
  InfLinkConnection *self = user_data;

  if (!is_stderr && self->receive)
    self->receive (data, size_bytes, self->user_data);
  return size_bytes;
}

/* Passes the data that arrived during the handshake to @receive, and later all data that arrives
 * while polling or writing. */
void
inf_link_connection_start (InfLinkConnection *self, InfLinkReceiveFunc receive, gpointer user_data)
{
  guint8 buffer[READ_SIZE_BYTES];
  int n;

  self->receive = receive;
  self->user_data = user_data;
  self->in_callbacks.userdata = self;
  self->in_callbacks.channel_data_function = on_channel_data;
  ssh_callbacks_init (&self->in_callbacks);
  ssh_set_channel_callbacks (self->ssh.in_channel, &self->in_callbacks);
  while ((n = ssh_channel_read_nonblocking (self->ssh.in_channel, buffer, sizeof buffer, 0)) > 0)
    receive (buffer, n, user_data);
}

/* Stops using the connection, without the peer noticing. Only const functions may follow. */
void
inf_link_connection_stop (InfLinkConnection *self)
{
  self->receive = NULL;
  inf_link_ssh_clear (&self->ssh);
}

/* Stops using the connection, and notifies the peer that the link has ended. */
void
inf_link_connection_close (InfLinkConnection *self)
{
  self->receive = NULL;
  if (self->route.is_relayed && self->ssh.session && inf_link_connection_is_open (self))
    ssh_channel_send_eof (self->ssh.out_channel);
  inf_link_connection_stop (self);
  inf_link_connection_shut_down (self);
}

gboolean
inf_link_connection_is_open (InfLinkConnection *self)
{
  return ssh_is_connected (self->ssh.session)
         && !(ssh_get_status (self->ssh.session) & (SSH_CLOSED | SSH_CLOSED_ERROR))
         && !ssh_channel_is_eof (self->ssh.in_channel)
         && ssh_channel_is_open (self->ssh.out_channel);
}

/* Returns whether a connection that has ended was closed by the peer. A relay can close the socket
 * too, so only a message inside SSH counts there. */
gboolean
inf_link_connection_is_closed_by_peer (InfLinkConnection *self)
{
  return self->route.is_relayed ? ssh_channel_is_eof (self->ssh.in_channel)
                                : get_tcp_info (self).tcpi_state != TCP_STATE_CLOSE;
}

static gboolean
is_write_pending (InfLinkConnection *self)
{
  return (ssh_get_status (self->ssh.session) & SSH_WRITE_PENDING) != 0;
}

static void
update_counts (InfLinkConnection *self)
{
  __atomic_store_n (&self->transferred_bytes, self->counter.in_bytes + self->counter.out_bytes,
                    __ATOMIC_RELAXED);
  if (!is_write_pending (self))
    self->in_bytes_when_drained = self->counter.in_bytes;
}

/* Runs one libssh poll, and returns whether another one could make progress. Several may be
 * needed for one edge-triggered event: libssh reads small blocks, reads end of file separately
 * from the preceding data, and delays output generated while reading (such as rekeying) to a
 * later poll. */
gboolean
inf_link_connection_poll (InfLinkConnection *self, gboolean is_hung_up)
{
  guint64 in_bytes = self->counter.in_bytes, out_bytes = self->counter.out_bytes;

  self->is_stuck = FALSE;
  if (ssh_event_dopoll (self->ssh.event, 0) == SSH_ERROR)
    return FALSE;
  update_counts (self);
  in_bytes = self->counter.in_bytes - in_bytes;
  out_bytes = self->counter.out_bytes - out_bytes;
  return in_bytes >= READ_SIZE_BYTES || (is_hung_up && in_bytes > 0)
         || (is_write_pending (self) && (in_bytes > 0 || out_bytes > 0));
}

/* Returns how many bytes can be written now. libssh accepts nothing while rekeying, and
 * retrying is pointless until more input arrives. */
gsize
inf_link_connection_get_send_capacity (InfLinkConnection *self)
{
  return self->is_stuck || is_write_pending (self)
             ? 0
             : ssh_channel_window_size (self->ssh.out_channel);
}

/* Returns: the number of bytes that were accepted; negative if the connection has ended */
int
inf_link_connection_write (InfLinkConnection *self, const guint8 *data, gsize size_bytes)
{
  int n = ssh_channel_write (self->ssh.out_channel, data, size_bytes);

  self->is_stuck = n == 0;
  update_counts (self);
  return n;
}

/* Returns: the number of bytes read from the socket since the handshake */
guint64
inf_link_connection_get_received_bytes (InfLinkConnection *self)
{
  return self->counter.in_bytes;
}

/* Returns: the number of bytes read since the socket last accepted all output */
guint64
inf_link_connection_get_backlog_bytes (InfLinkConnection *self)
{
  return self->counter.in_bytes - self->in_bytes_when_drained;
}
