#include "grid/runtime/sandbox/helper/inf-socket-guard.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/runtime/folder/inf-folder-mount.h"
#include "grid/runtime/sandbox/helper/inf-cgroup.h"
#include "grid/runtime/sandbox/helper/inf-namespaces.h"
#include "grid/runtime/sandbox/helper/inf-socket-filter.h"
#include "grid/runtime/sandbox/helper/inf-trapped-call.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/capability.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A direct socket belongs to the host's network namespace, so the job must never aim it elsewhere.
 * connect(), bind() and listen() therefore never run in the job. The guard copies the descriptor
 * and the address once, refuses any socket of another namespace, and makes the call itself. It must
 * not let these calls continue in the job, where dup2() could swap the socket after the check.
 *
 * A direct socket with keys goes only to a registered call (inf-seal-protocol.h). That protects an
 * honest job from sending plaintext. The host does not rely on it.
 *
 * A call that would block waits in a list, and is tried again when its socket is ready. A job can
 * still stall the guard, but that delays only its own calls. */

/* A handler's result, besides those of inf_trapped_call_finish(). */
#define WAIT G_MAXINT
/* How often waiting calls are checked for signals and timeouts, plus 1 ms for each of them. */
#define CHECK_MS 50
#define N_PORTS 65536
/* The source ports that direct sockets appear to have. The kernel's ephemeral ports end below. */
#define FIRST_SOURCE_PORT 61000
#define MAX_INTERFACES 8

G_STATIC_ASSERT (N_PORTS - FIRST_SOURCE_PORT > INF_SANDBOX_MAX_DIRECT_SOCKETS);

typedef struct
{
  union
  {
    struct sockaddr any;
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
    struct sockaddr_storage storage;
  };
  socklen_t size;
} Address;

/* A direct socket, with the addresses in the job's network that it appears to have. */
typedef struct
{
  guint64 cookie;
  Address own, peer;
} Names;

/* A direct socket that the job has not accepted yet. */
typedef struct
{
  InfSandboxConnect request;
  int fd;
} Arrival;

typedef struct
{
  InfTrappedCall trapped;
  Address address; /* the argument of connect() or bind() */
  Address source;  /* of a requested direct socket */
  int reply_fd;    /* receives that socket; otherwise -1 */
  gint64 start_us;
  struct pollfd awaited; /* has no events until the call first waits */
} Call;

typedef enum
{
  LISTENER_NONE,
  LISTENER_RANK,
  LISTENER_REGISTERED_RANK,
  LISTENER_LAUNCHER,
} Listener;

struct _InfSocketGuard
{
  const InfSandboxConfig *config;
  int control_fd;
  int commands_fds[2]; /* carries each command's seccomp listener from [1] to [0] */
  int job_socket;      /* any socket in the job's network namespace */
  int root_fd;
  GArray *listeners;  /* of struct pollfd; the first is for commands_fds[0] */
  GPtrArray *waiting; /* of Call */
  guint n_source_ports;
  gboolean has_reported_damage;

  GMutex lock;                      /* for the fields below */
  GHashTable *names;                /* set of Names, by cookie */
  GArray *arrivals;                 /* of Arrival */
  guint8 listener_at_port[N_PORTS]; /* the latest Listener */
  guint n_names_at_port[N_PORTS];
};

static int
result_of (int returned)
{
  return returned < 0 ? -errno : 0;
}

static guint64
get_argument (Call *call, guint i)
{
  return call->trapped.notification.data.args[i];
}

static gboolean
is_registered (Call *call)
{
  return get_argument (call, 0) >> 32 == INF_SEAL_REGISTERED;
}

/* Returns whether the caller may have a direct socket with these keys. */
static gboolean
pass_keys (Call *call, const InfSealKeys *keys)
{
  if (!keys->are_set)
    return TRUE;
  return is_registered (call)
         && inf_trapped_call_write (&call->trapped, get_argument (call, INF_SEAL_KEYS_ARGUMENT),
                                    keys, sizeof *keys);
}

static guint64
get_cookie (int fd, int name)
{
  guint64 value = 0;

  getsockopt (fd, SOL_SOCKET, name, &value, &(socklen_t){ sizeof value });
  return value;
}

/* Returns the TCP state of @fd, or 0 if it is not a TCP socket. */
static int
get_tcp_state (int fd)
{
  struct tcp_info info = { 0 };

  getsockopt (fd, SOL_TCP, TCP_INFO, &info, &(socklen_t){ sizeof info });
  return info.tcpi_state;
}

static Address
get_own_address (int fd)
{
  Address address = { .storage = { 0 }, .size = sizeof address.storage };

  getsockname (fd, &address.any, &address.size);
  return address;
}

static guint
get_port (const Address *address)
{
  return g_ntohs (address->ipv4.sin_port); /* at the same offset for IPv6 */
}

static guint32 *
locate_ipv4 (Address *address)
{
  if (address->any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED (&address->ipv6.sin6_addr))
    return &address->ipv6.sin6_addr.s6_addr32[3];
  return address->any.sa_family == AF_INET ? &address->ipv4.sin_addr.s_addr : NULL;
}

/* Returns the participant that has @address, or 0. */
static guint
get_index (Address *address)
{
  const guint32 *ipv4 = locate_ipv4 (address);
  guint index;

  return ipv4 && inf_sandbox_index_from_address (g_ntohl (*ipv4), &index) ? index : 0;
}

/* Returns whether the caller is one of Infinity's helpers or part of an MPI launcher. Their
 * connections carry commands, and so stay on the authenticated link. */
static gboolean
is_launcher (Call *call)
{
  static const char *const patterns[] = {
    "/infinity/step", "/infinity/tee",   "*/mpiexec",   "*/mpiexec.*", "*/mpirun",
    "*/orted",        "*/orterun",       "*/orte-*",    "*/prte",      "*/prted",
    "*/prterun",      "*/hydra_*_proxy", "*/pmi_proxy",
  };
  g_autofree char *link = g_strconcat (call->trapped.proc_dir, "/exe", NULL);
  g_autofree char *program = g_file_read_link (link, NULL);

  /* An upgrade may have replaced the file. */
  if (program && g_str_has_suffix (program, " (deleted)"))
    *strrchr (program, ' ') = '\0';
  for (guint i = 0; i < G_N_ELEMENTS (patterns); i++)
    if (!program || fnmatch (patterns[i], program, 0) == 0)
      return TRUE;
  return FALSE;
}

/* Makes @direct_fd look like @local_fd, which it is about to replace. */
static void
disguise (InfSocketGuard *self, int direct_fd, int local_fd, Address own, Address peer)
{
  static const int options[][2] = {
    { SOL_SOCKET, SO_KEEPALIVE }, { SOL_SOCKET, SO_LINGER },   { SOL_SOCKET, SO_OOBINLINE },
    { SOL_SOCKET, SO_RCVLOWAT },  { SOL_SOCKET, SO_RCVTIMEO }, { SOL_SOCKET, SO_SNDTIMEO },
    { SOL_TCP, TCP_NODELAY },
  };
  const Names names = { get_cookie (direct_fd, SO_COOKIE), own, peer };

  for (guint i = 0; i < G_N_ELEMENTS (options); i++)
    {
      struct timeval value; /* the largest type */
      socklen_t size = sizeof value;

      if (getsockopt (local_fd, options[i][0], options[i][1], &value, &size) == 0)
        setsockopt (direct_fd, options[i][0], options[i][1], &value, size);
    }
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_hash_table_add (self->names, g_memdup2 (&names, sizeof names));
  self->n_names_at_port[get_port (&own)]++;
}

/* Waits as the kernel would: until a signal arrives, or for the time in @timeout_option. */
static int
await_socket (Call *call, struct pollfd awaited, int timeout_option, int timeout_result)
{
  struct timeval timeout = { 0 };

  getsockopt (call->trapped.fd, SOL_SOCKET, timeout_option, &timeout,
              &(socklen_t){ sizeof timeout });
  gint64 timeout_us = MIN (timeout.tv_sec, G_MAXINT) * G_USEC_PER_SEC + timeout.tv_usec;
  if (timeout_us > 0 && g_get_monotonic_time () >= call->start_us + timeout_us)
    return timeout_result;
  if (call->awaited.events && inf_trapped_call_is_interrupted (&call->trapped))
    return timeout_us > 0 ? -EINTR : INF_TRAPPED_RESTART;
  call->awaited = awaited;
  return WAIT;
}

/* Calls bind() or connect(). The path of a Unix socket means what it does in the job. */
static int
apply_address (InfSocketGuard *self, Call *call)
{
  gboolean is_unix = call->address.any.sa_family == AF_UNIX;
  int result = is_unix ? inf_trapped_call_enter_root (&call->trapped) : 0;

  if (result == 0)
    result = result_of (syscall (call->trapped.notification.data.nr, call->trapped.fd,
                                 &call->address.any, call->address.size));
  if (is_unix && (fchdir (self->root_fd) < 0 || chroot (".") < 0))
    _exit (1); /* The job would control what the guard takes for /proc. */
  return result;
}

/* Connects within the job's network. The daemons forward connections to other participants. */
static int
connect_locally (InfSocketGuard *self, Call *call)
{
  int fd = call->trapped.fd, flags = fcntl (fd, F_GETFL);

  if (flags & O_NONBLOCK)
    return apply_address (self, call);
  fcntl (fd, F_SETFL, flags | O_NONBLOCK);
  int result = apply_address (self, call);
  fcntl (fd, F_SETFL, flags);
  if (result == -EINPROGRESS || result == -EALREADY)
    return await_socket (call, (struct pollfd){ fd, POLLOUT }, SO_SNDTIMEO, -EINPROGRESS);
  if (result == -EAGAIN) /* No event shows when a Unix listener's backlog has space. */
    return await_socket (call, (struct pollfd){ -1, POLLOUT }, SO_SNDTIMEO, -EAGAIN);
  return result;
}

static guint
choose_source_port (InfSocketGuard *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  guint port, n_left = N_PORTS - FIRST_SOURCE_PORT;

  do
    port = FIRST_SOURCE_PORT + self->n_source_ports++ % (N_PORTS - FIRST_SOURCE_PORT);
  while (self->n_names_at_port[port] > 0 && --n_left > 0);
  return port;
}

/* Returns whether @call is a rank's connection to another host, and now waits for the daemon. */
static gboolean
request_direct (InfSocketGuard *self, Call *call)
{
  InfSandboxDial dial = { get_index (&call->address), get_port (&call->address) };
  Address bound = get_own_address (call->trapped.fd);
  struct pollfd failed = { call->trapped.fd };
  int ends[2];

  /* A program may repeat connect() to learn why an earlier one failed. */
  if (dial.peer_index < INF_SANDBOX_FIRST_HOST_INDEX || dial.peer_index == self->config->own_index
      || dial.peer_port == 0 || bound.any.sa_family != call->address.any.sa_family
      || get_tcp_state (call->trapped.fd) != TCP_CLOSE || poll (&failed, 1, 0) < 0
      || (failed.revents & POLLERR) || is_launcher (call)
      || socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0)
    return FALSE;
  dial.own_port = get_port (&bound) ? get_port (&bound) : choose_source_port (self);
  dial.is_shared = inf_trapped_call_is_fd_shared (&call->trapped);
  dial.is_registered = is_registered (call);
  call->address.size = bound.size;
  call->source = call->address;
  call->source.ipv4.sin_port = g_htons (dial.own_port);
  *locate_ipv4 (&call->source) = g_htonl (inf_sandbox_address (self->config->own_index));
  call->reply_fd = ends[0];
  call->awaited = (struct pollfd){ call->reply_fd, POLLIN };

  /* If this fails, the reply socket closes, as it does when the daemon declines. */
  g_autoptr (InfSocketMessage) message = inf_socket_message_new (&inf_sandbox_dial_type, &dial);
  inf_socket_message_add_fd (message, ends[1]);
  inf_socket_message_send (message, self->control_fd, NULL);
  return TRUE;
}

/* Returns: (transfer full): the descriptor, -ECONNREFUSED for a message without one, or -EPIPE */
static int
receive_fd (int socket_fd, InfSealKeys *ret_keys)
{
  static const InfRecordType *const types[]
      = { &inf_sandbox_descriptor_type, &inf_sandbox_keys_type, NULL };
  g_autoptr (InfSocketMessage) message = inf_socket_message_receive (socket_fd, types, NULL);

  if (!message)
    return -EPIPE;
  if (ret_keys && message->type == &inf_sandbox_keys_type)
    *ret_keys = *(const InfSealKeys *)message->record;
  return message->n_fds == 1 ? inf_socket_message_steal_fd (message) : -ECONNREFUSED;
}

static int
handle_connect (InfSocketGuard *self, Call *call)
{
  if (!call->awaited.events && request_direct (self, call))
    return WAIT;
  if (call->reply_fd < 0)
    return connect_locally (self, call);
  if (poll (&call->awaited, 1, 0) < 1)
    return WAIT;
  InfSealKeys keys = { 0 };
  inf_autofd int direct_fd = receive_fd (call->reply_fd, &keys);
  inf_fd_clear (&call->reply_fd);
  if (direct_fd == -ECONNREFUSED)
    {
      /* Nothing can listen on port 0, so the kernel reports the refusal in its usual way. */
      call->address = call->source;
      call->address.ipv4.sin_port = 0;
    }
  if (direct_fd < 0)
    {
      call->start_us = g_get_monotonic_time ();
      return connect_locally (self, call);
    }
  if (!pass_keys (call, &keys))
    return -EFAULT;
  disguise (self, direct_fd, call->trapped.fd, call->source, call->address);
  return inf_trapped_call_replace_fd (&call->trapped, direct_fd);
}

static int
handle_listen (InfSocketGuard *self, Call *call)
{
  Listener listener = is_launcher (call)     ? LISTENER_LAUNCHER
                      : is_registered (call) ? LISTENER_REGISTERED_RANK
                                             : LISTENER_RANK;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  int result = result_of (listen (call->trapped.fd, (int)get_argument (call, 1)));
  Address own = get_own_address (call->trapped.fd);

  if (result == 0 && get_tcp_state (call->trapped.fd) == TCP_LISTEN)
    self->listener_at_port[get_port (&own)] = listener;
  return result;
}

/* Handles the calls that could aim a socket: connect(), bind() and listen(). */
static int
handle_aim (InfSocketGuard *self, Call *call)
{
  int number = call->trapped.notification.data.nr;
  guint64 namespace = get_cookie (call->trapped.fd, SO_NETNS_COOKIE);

  if (namespace == 0)
    return -ENOTSOCK;
  if (namespace != get_cookie (self->job_socket, SO_NETNS_COOKIE))
    return number == SYS_connect ? -EISCONN : -EINVAL;
  if (number == SYS_listen)
    return handle_listen (self, call);
  if (!call->awaited.events)
    {
      call->address.size = (socklen_t)get_argument (call, 2);
      if (call->address.size > sizeof call->address.storage)
        return -EINVAL;
      if (!inf_trapped_call_read (&call->trapped, get_argument (call, 1), &call->address.storage,
                                  call->address.size))
        return -EFAULT;
    }
  int result = number == SYS_bind ? apply_address (self, call) : handle_connect (self, call);
  if (result != WAIT)
    inf_trapped_call_commit (&call->trapped);
  return result;
}

/* @buffer and @size are pointers of the caller, as for accept(). */
static int
write_address (Call *call, const Address *address, guint64 buffer, guint64 size)
{
  socklen_t space;

  if (!buffer
      || (inf_trapped_call_read (&call->trapped, size, &space, sizeof space)
          && inf_trapped_call_write (&call->trapped, buffer, &address->storage,
                                     MIN (space, address->size))
          && inf_trapped_call_write (&call->trapped, size, &address->size, sizeof space)))
    return 0;
  return -EFAULT;
}

/* Returns: (transfer full): the direct socket that a connection stands for, or -1. A caller that
 *   may not have it gets the stand-in, which is at its end */
static int
take_arrival (InfSocketGuard *self, Call *call, Address *own, Address *peer)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  for (guint i = 0; i < self->arrivals->len; i++)
    {
      Arrival *each = &g_array_index (self->arrivals, Arrival, i);

      if (each->fd >= 0 && each->request.src_index == get_index (peer)
          && each->request.src_port == get_port (peer) && each->request.dst_port == get_port (own))
        return pass_keys (call, &each->request.keys) ? g_steal_fd (&each->fd) : -1;
    }
  return -1;
}

/* Continuing is safe here, because a direct socket never listens. */
static int
handle_accept (InfSocketGuard *self, Call *call)
{
  int flags = call->trapped.notification.data.nr == SYS_accept4 ? (int)get_argument (call, 3) : 0;
  struct pollfd listener = { call->trapped.fd, POLLIN };
  Address peer = { .size = sizeof peer.storage };

  if (get_tcp_state (listener.fd) != TCP_LISTEN || (flags & ~(SOCK_CLOEXEC | SOCK_NONBLOCK)))
    return INF_TRAPPED_CONTINUE;
  if (poll (&listener, 1, 0) < 1)
    return fcntl (listener.fd, F_GETFL) & O_NONBLOCK
               ? -EAGAIN
               : await_socket (call, listener, SO_RCVTIMEO, -EAGAIN);
  /* After EMFILE, the connection must still be queued. */
  int number = inf_trapped_call_reserve_fd (&call->trapped);
  if (number < 0)
    return number;
  inf_autofd int local_fd = accept4 (listener.fd, &peer.any, &peer.size, SOCK_CLOEXEC);
  if (local_fd < 0)
    return -errno;
  Address own = get_own_address (local_fd);
  inf_autofd int direct_fd = take_arrival (self, call, &own, &peer);
  if (direct_fd >= 0)
    disguise (self, direct_fd, local_fd, own, peer);
  if (write_address (call, &peer, get_argument (call, 1), get_argument (call, 2)) < 0)
    return -EFAULT;
  return inf_trapped_call_set_fd (&call->trapped, number, direct_fd >= 0 ? direct_fd : local_fd,
                                  flags);
}

/* By a race, the job can learn a direct socket's real addresses, as it can with SO_PEERNAME. */
static int
handle_name (InfSocketGuard *self, Call *call, gboolean is_peer)
{
  Names names = { get_cookie (call->trapped.fd, SO_COOKIE) };

  g_mutex_lock (&self->lock);
  const Names *found = g_hash_table_lookup (self->names, &names);
  if (found)
    names = *found;
  g_mutex_unlock (&self->lock);
  return found ? write_address (call, is_peer ? &names.peer : &names.own, get_argument (call, 1),
                                get_argument (call, 2))
               : INF_TRAPPED_CONTINUE;
}

static int
list_interfaces (InfSocketGuard *self, Call *call)
{
  struct ifreq items[MAX_INTERFACES] = { 0 };
  struct ifconf asked, list = { .ifc_len = sizeof items, .ifc_req = items };

  if (!inf_trapped_call_read (&call->trapped, get_argument (call, 2), &asked, sizeof asked))
    return -EFAULT;
  if (asked.ifc_req)
    list.ifc_len = CLAMP (asked.ifc_len, 0, list.ifc_len);
  if (ioctl (self->job_socket, SIOCGIFCONF, &list) < 0)
    return -errno;
  asked.ifc_len = list.ifc_len;
  if ((!asked.ifc_req
       || inf_trapped_call_write (&call->trapped, (gsize)asked.ifc_req, items, list.ifc_len))
      && inf_trapped_call_write (&call->trapped, get_argument (call, 2), &asked, sizeof asked))
    return 0;
  return -EFAULT;
}

/* Only a direct socket is a TCP socket of another namespace. */
static int
report_damage (InfSocketGuard *self, int fd)
{
  g_autoptr (InfSocketMessage) message = inf_socket_message_new (&inf_sandbox_damage_type, NULL);

  if (get_tcp_state (fd) == 0
      || get_cookie (fd, SO_NETNS_COOKIE) == get_cookie (self->job_socket, SO_NETNS_COOKIE))
    return -EOPNOTSUPP;
  if (!self->has_reported_damage)
    self->has_reported_damage = inf_socket_message_send (message, self->control_fd, NULL);
  return self->has_reported_damage ? 0 : -EIO;
}

/* Describes the job's own interfaces, whichever socket it names. */
static int
handle_ioctl (InfSocketGuard *self, Call *call)
{
  /* Their arguments contain no pointers. */
  static const guint32 queries[] = { SIOCGIFADDR,   SIOCGIFBRDADDR, SIOCGIFDSTADDR, SIOCGIFFLAGS,
                                     SIOCGIFHWADDR, SIOCGIFINDEX,   SIOCGIFMETRIC,  SIOCGIFMTU,
                                     SIOCGIFNAME,   SIOCGIFNETMASK, SIOCGIFTXQLEN };
  guint32 request = (guint32)get_argument (call, 1);
  guint64 address = get_argument (call, 2);
  struct ifreq item;

  for (guint i = 0; i < G_N_ELEMENTS (queries); i++)
    {
      if (request != queries[i])
        continue;
      if (!inf_trapped_call_read (&call->trapped, address, &item, sizeof item))
        return -EFAULT;
      if (ioctl (self->job_socket, request, &item) < 0)
        return -errno;
      return inf_trapped_call_write (&call->trapped, address, &item, sizeof item) ? 0 : -EFAULT;
    }
  return request == SIOCGIFCONF ? list_interfaces (self, call) : -EOPNOTSUPP;
}

static int
handle_call (InfSocketGuard *self, Call *call)
{
  switch (call->trapped.notification.data.nr)
    {
    case SYS_connect:
    case SYS_bind:
    case SYS_listen:
      return handle_aim (self, call);
    case SYS_getsockname:
      return handle_name (self, call, FALSE);
    case SYS_getpeername:
      return handle_name (self, call, TRUE);
    case SYS_ioctl:
      if ((guint32)get_argument (call, 1) == INF_SEAL_REPORT_DAMAGE)
        return report_damage (self, call->trapped.fd);
      return handle_ioctl (self, call);
    default:
      return handle_accept (self, call);
    }
}

/* Answers and frees @call, or adds it to the waiting calls. */
static void
try_call (InfSocketGuard *self, Call *call)
{
  int result = inf_trapped_call_is_pending (&call->trapped) ? handle_call (self, call) : -ESRCH;

  if (result == WAIT)
    {
      g_ptr_array_add (self->waiting, call);
      return;
    }
  inf_trapped_call_finish (&call->trapped, result);
  inf_fd_clear (&call->reply_fd);
  g_free (call);
}

static void
add_poll (GArray *polls, int fd, short events)
{
  g_array_append_vals (polls, &(struct pollfd){ fd, events }, 1);
}

static void
serve_once (InfSocketGuard *self, gint64 *check_us)
{
  g_autoptr (GPtrArray) waiting = g_steal_pointer (&self->waiting);
  g_autoptr (GArray) polls = g_array_copy (self->listeners);
  int interval_ms = CHECK_MS + waiting->len;

  for (guint i = 0; i < waiting->len; i++)
    {
      Call *call = waiting->pdata[i];

      add_poll (polls, call->awaited.fd, call->awaited.events);
      add_poll (polls, call->trapped.pid_fd, POLLIN);
    }
  struct pollfd *ready = (gpointer)polls->data, *pair = ready + self->listeners->len;
  poll (ready, polls->len, waiting->len > 0 ? interval_ms : -1);
  gboolean is_due = g_get_monotonic_time () >= *check_us;
  if (is_due)
    *check_us = g_get_monotonic_time () + interval_ms * 1000;

  self->waiting = g_ptr_array_new ();
  for (guint i = 0; i < waiting->len; i++, pair += 2)
    if (is_due || pair[0].revents || pair[1].revents)
      try_call (self, waiting->pdata[i]);
    else
      g_ptr_array_add (self->waiting, waiting->pdata[i]);
  for (guint i = 1; i < self->listeners->len; i++)
    {
      Call call = { .reply_fd = -1, .start_us = g_get_monotonic_time () };

      /* The listener of an ended command stays open, because a waiting call may refer to it. */
      if (ready[i].revents & POLLHUP)
        g_array_index (self->listeners, struct pollfd, i).fd = -1;
      else if ((ready[i].revents & POLLIN) && inf_trapped_call_receive (&call.trapped, ready[i].fd))
        try_call (self, g_memdup2 (&call, sizeof call));
    }
  if (ready[0].revents)
    add_poll (self->listeners, receive_fd (ready[0].fd, NULL), POLLIN);
}

static gpointer
serve (gpointer data)
{
  InfSocketGuard *self = data;
  gint64 check_us = 0;

  if (unshare (CLONE_FS) < 0 || !inf_cgroup_take_job_priority (self->config)
      || !inf_namespaces_drop_capabilities (CAP_TO_MASK (CAP_SYS_CHROOT), NULL))
    _exit (1);
  for (;;)
    serve_once (self, &check_us);
}

/**
 * inf_socket_guard_new:
 * @control_fd: the socket to the daemon, which gets an #InfSandboxDial for each connection
 * @error: #INF_ERROR_FAILED or a #G_THREAD_ERROR
 *
 * Starts the guard. The caller must be in the job's network namespace and have CAP_SYS_CHROOT.
 *
 * Returns: (transfer none) (nullable): the guard
 */
InfSocketGuard *
inf_socket_guard_new (const InfSandboxConfig *config, int control_fd, GError **error)
{
  g_autofree InfSocketGuard *self = g_new0 (InfSocketGuard, 1);
  sigset_t all, original;

  self->config = config;
  self->control_fd = control_fd;
  self->listener_at_port[INF_FOLDER_PORT] = LISTENER_LAUNCHER; /* listens outside the guard */
  self->job_socket = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  self->root_fd = open ("/", O_PATH | O_CLOEXEC);
  if (self->job_socket < 0 || self->root_fd < 0
      || socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, self->commands_fds) < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot set up direct sockets");
      return NULL;
    }
  self->listeners = g_array_new (FALSE, FALSE, sizeof (struct pollfd));
  add_poll (self->listeners, self->commands_fds[0], POLLIN);
  self->waiting = g_ptr_array_new ();
  g_mutex_init (&self->lock);
  self->names = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  self->arrivals = g_array_new (FALSE, FALSE, sizeof (Arrival));

  sigfillset (&all); /* Signals are for the main thread. */
  pthread_sigmask (SIG_SETMASK, &all, &original);
  g_autoptr (GThread) thread = g_thread_try_new ("guard", serve, self, error);
  pthread_sigmask (SIG_SETMASK, &original, NULL);
  return thread ? g_steal_pointer (&self) : NULL;
}

/**
 * inf_socket_guard_enter:
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Puts the calling process, a child of the helper, under the guard with all its descendants.
 */
gboolean
inf_socket_guard_enter (InfSocketGuard *self, GError **error)
{
  int listener_fd = inf_socket_filter_install ();

  if (listener_fd >= 0 && inf_sandbox_send_descriptor (self->commands_fds[1], listener_fd))
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED,
                              "cannot trap socket calls, which needs Linux 5.19");
}

/**
 * inf_socket_guard_expect:
 * @request: a connection that the caller is about to make to the job
 * @fd: (transfer full): the direct socket that accept() returns in its place
 * @error: #INF_ERROR_REFUSED if nothing has listened on the port; #INF_ERROR_DENIED for a launcher;
 *   #INF_ERROR_UNSUPPORTED if @request has keys, but the listener is not registered
 *
 * That connection makes the listener ready, so poll(), backlogs and refusals need no emulation.
 * Call inf_socket_guard_withdraw() when it has ended or failed.
 */
gboolean
inf_socket_guard_expect (InfSocketGuard *self, const InfSandboxConnect *request, int fd,
                         GError **error)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  Listener listener
      = request->dst_port < N_PORTS ? self->listener_at_port[request->dst_port] : LISTENER_NONE;
  inf_autofd int owned_fd = fd;

  if (listener == LISTENER_NONE || listener == LISTENER_LAUNCHER)
    return inf_error_set (error, listener == LISTENER_NONE ? INF_ERROR_REFUSED : INF_ERROR_DENIED,
                          "no rank listens on that port");
  if (request->keys.are_set && listener != LISTENER_REGISTERED_RANK)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED, "the listener cannot encrypt");
  g_array_append_vals (self->arrivals, &(Arrival){ *request, g_steal_fd (&owned_fd) }, 1);
  return TRUE;
}

/* Resets the direct socket of a request, unless the job has accepted it. */
void
inf_socket_guard_withdraw (InfSocketGuard *self, guint request_id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  for (guint i = self->arrivals->len; i-- > 0;)
    if (g_array_index (self->arrivals, Arrival, i).request.id == request_id)
      {
        inf_autofd int fd = g_array_index (self->arrivals, Arrival, i).fd;

        if (fd >= 0)
          setsockopt (fd, SOL_SOCKET, SO_LINGER, &(struct linger){ 1 }, sizeof (struct linger));
        g_array_remove_index (self->arrivals, i);
      }
}

/* @cookies: a guint64, the SO_COOKIE, for each direct socket that the job has closed */
void
inf_socket_guard_forget (InfSocketGuard *self, GBytes *cookies)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  gsize size_bytes;
  const char *data = g_bytes_get_data (cookies, &size_bytes);
  guint64 cookie;

  for (gsize i = 0; i + sizeof cookie <= size_bytes; i += sizeof cookie)
    {
      const Names *names
          = g_hash_table_lookup (self->names, memcpy (&cookie, data + i, sizeof cookie));

      if (!names)
        continue;
      self->n_names_at_port[get_port (&names->own)]--;
      g_hash_table_remove (self->names, &cookie);
    }
}
