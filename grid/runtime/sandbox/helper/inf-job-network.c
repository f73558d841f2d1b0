#include "grid/runtime/sandbox/helper/inf-job-network.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/runtime/sandbox/helper/inf-namespaces.h"
#include "grid/runtime/sandbox/helper/inf-netlink.h"
#include "grid/runtime/sandbox/inf-process-usage.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Two network namespaces, joined by a veth pair:
 *
 *   inside: the job                                        outside: the helper's sockets
 *   job0, 10.77.0.INDEX/16, and nothing else  ═══════════  job1, the rest of 10.77.0.0/16
 *
 * A process that connects to another participant sends a SYN. The helper reads it but does not
 * reply, so the process waits while infinityd contacts that participant. If the port is open
 * there, an outside socket connects back to the process from the requested address and port. TCP
 * merges the two attempts into one connection (RFC 9293, 3.5, "simultaneous open"). The same
 * call thus creates both ends of a connection, and no listening sockets are needed for remote
 * ports.
 *
 * In the outside namespace, the other participants' addresses are routed as broadcast addresses.
 * TCP accepts packets for them that belong to a connection and ignores the rest. If they were
 * local addresses, the kernel would reset every SYN. */

#define INSIDE INF_JOB_NETWORK_INTERFACE
#define OUTSIDE "job1"
#define PREFIX_LENGTH 16
/* The maximum size of the IP and TCP headers, including options. */
#define MAX_HEADER_BYTES 120
/* The number of SYN retries when connecting to a process of the job. A listener with a full
 * backlog does not reply, and the kernel then gives up after 1 + 2 + 4 s. */
#define SYN_RETRIES 2

/* Opens a raw socket that receives SYNs from the job. AF_PACKET is avoided, because closing such
 * a socket waits about 10 ms for RCU at the end of every job. */
static int
open_packet_socket (GError **error)
{
  struct sock_filter only_syns[] = {
    BPF_STMT (BPF_LDX | BPF_B | BPF_MSH, 0), /* load the length of the IP header */
    BPF_STMT (BPF_LD | BPF_B | BPF_IND, 13), /* load the TCP flags */
    BPF_STMT (BPF_ALU | BPF_AND | BPF_K, TH_SYN | TH_ACK),
    BPF_JUMP (BPF_JMP | BPF_JEQ | BPF_K, TH_SYN, 0, 1),
    BPF_STMT (BPF_RET | BPF_K, MAX_HEADER_BYTES),
    BPF_STMT (BPF_RET | BPF_K, 0),
  };
  const struct sock_fprog filter = { G_N_ELEMENTS (only_syns), only_syns };
  const int one = 1;
  inf_autofd int fd = socket (AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP);

  if (fd >= 0 && setsockopt (fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0
      && setsockopt (fd, IPPROTO_IP, IP_HDRINCL, &one, sizeof one) == 0)
    return g_steal_fd (&fd);
  inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open a raw socket");
  return -1;
}

/* The thread that creates the sockets for connections to the job. A socket belongs to the
 * network namespace of the thread that creates it. The main thread must be in the job's
 * namespace (inside) to start commands, so this thread stays in the other one (outside). It
 * retains only the capability needed to bind to a foreign address (IP_TRANSPARENT). */
static gpointer
make_sockets (gpointer data)
{
  int main_fd = GPOINTER_TO_INT (data);
  const int one = 1;
  sigset_t all;
  char token;

  /* Block all signals, so that the kernel delivers them to the main thread. */
  sigfillset (&all);
  pthread_sigmask (SIG_SETMASK, &all, NULL);
  if (inf_namespaces_drop_capabilities (CAP_TO_MASK (CAP_NET_RAW), NULL))
    while (recv (main_fd, &token, sizeof token, 0) == sizeof token)
      {
        int made = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

        if (made < 0 || setsockopt (made, IPPROTO_IP, IP_TRANSPARENT, &one, sizeof one) < 0)
          made = -errno;
        if (send (main_fd, &made, sizeof made, MSG_NOSIGNAL) != sizeof made)
          break;
      }
  close (main_fd);
  return NULL;
}

static int
request_socket (InfJobNetwork *network, GError **error)
{
  const char token = 0;
  int made = -EPIPE; /* the result if the socket thread has exited */

  if (send (network->socket_maker_fd, &token, sizeof token, MSG_NOSIGNAL) == sizeof token
      && recv (network->socket_maker_fd, &made, sizeof made, 0) != sizeof made)
    made = -EPIPE;
  if (made >= 0)
    return made;
  errno = -made;
  inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a socket");
  return -1;
}

static gboolean
start_making_sockets (InfJobNetwork *network, GError **error)
{
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a socket pair");
  GThread *thread = g_thread_try_new ("sockets", make_sockets, GINT_TO_POINTER (fds[1]), error);
  if (!thread)
    return FALSE;
  g_thread_unref (thread);
  network->socket_maker_fd = fds[0];
  int first = request_socket (network, error);
  if (first >= 0)
    close (first);
  return first >= 0;
}

/* Selects Reno congestion control in this thread's network namespace. The veth pair is never
 * congested, and the system default (BBR, for example) may pace packets with a timer. A failure
 * only costs speed. */
static void
use_reno (void)
{
  inf_proc_write ("/proc/sys/net", "ipv4/tcp_congestion_control", "reno");
}

static gboolean
set_up_outside (InfJobNetwork *network, int inside_fd, GError **error)
{
  guint32 own = inf_sandbox_address (network->own_index);
  guint32 all = inf_sandbox_address (0);
  g_autoptr (InfNetlink) netlink = inf_netlink_open (error);

  /* Bring up lo: without a local address, the kernel treats every address as broadcast and
   * rejects it as a source. */
  if (!netlink || !inf_netlink_set_up (netlink, "lo", error)
      || !inf_netlink_add_veth (netlink, OUTSIDE, INSIDE, inside_fd, error)
      || !inf_netlink_set_up (netlink, OUTSIDE, error)
      || !inf_netlink_add_route (netlink, OUTSIDE, own, 32, RTN_UNICAST, error)
      || !inf_netlink_add_route (netlink, OUTSIDE, all, PREFIX_LENGTH, RTN_BROADCAST, error))
    return FALSE;
  use_reno ();
  network->packet_fd = open_packet_socket (error);
  return network->packet_fd >= 0 && start_making_sockets (network, error);
}

/**
 * inf_job_network_set_up:
 * @network: (out): must stay valid until the process exits
 * @error: #INF_ERROR_FAILED
 *
 * Creates the job network in this thread's network namespace, which must be new. The process must
 * not have other threads yet.
 */
gboolean
inf_job_network_set_up (InfJobNetwork *network, guint own_index, GError **error)
{
  g_autoptr (InfNetlink) netlink = inf_netlink_open (error);
  inf_autofd int inside_fd = open ("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
  gboolean ok = FALSE;

  *network = (InfJobNetwork){ own_index, -1, -1 };
  if (!netlink || !inf_netlink_set_up (netlink, "lo", error))
    ok = FALSE;
  else if (inside_fd < 0 || unshare (CLONE_NEWNET) < 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot switch network namespace");
  else if (set_up_outside (network, inside_fd, error))
    {
      ok = setns (inside_fd, CLONE_NEWNET) == 0;
      if (!ok)
        inf_error_set_errno (error, INF_ERROR_FAILED, "cannot switch network namespace");
    }
  if (ok)
    use_reno ();
  return ok && inf_netlink_set_up (netlink, INSIDE, error)
         && inf_netlink_add_address (netlink, INSIDE, inf_sandbox_address (own_index),
                                     PREFIX_LENGTH, error)
         && inf_netlink_add_unreachable (netlink, IPPROTO_UDP, error);
}

/**
 * inf_job_network_receive:
 * @ret_syn: (out): the next SYN; TCP resends it after 1, 3, 7, … s until it gets a reply
 *
 * Returns: %FALSE if no more SYNs are queued
 */
gboolean
inf_job_network_receive (InfJobNetwork *network, InfTcpSyn *ret_syn)
{
  guint8 packet[MAX_HEADER_BYTES];
  gssize size;

  while ((size = recv (network->packet_fd, packet, sizeof packet, 0)) >= 0 || errno == EINTR)
    if (size > 0 && inf_tcp_syn_decode (ret_syn, network->own_index, packet, (gsize)size))
      return TRUE;
  return FALSE;
}

static struct sockaddr_in
address_of (guint index, guint port)
{
  return (struct sockaddr_in){ .sin_family = AF_INET,
                               .sin_addr.s_addr = htonl (inf_sandbox_address (index)),
                               .sin_port = htons ((guint16)port) };
}

/**
 * inf_job_network_refuse:
 *
 * Makes the connect() call that sent @syn fail with ECONNREFUSED.
 */
void
inf_job_network_refuse (InfJobNetwork *network, const InfTcpSyn *syn)
{
  const struct sockaddr_in inside = address_of (network->own_index, 0);
  guint8 packet[INF_TCP_RESET_BYTES];

  inf_tcp_syn_refuse (syn, network->own_index, packet);
  /* If the reset is lost, TCP resends the SYN. */
  (void)!sendto (network->packet_fd, packet, sizeof packet, 0, (const struct sockaddr *)&inside,
                 sizeof inside);
}

/**
 * inf_job_network_connect:
 * @src_index: the number of the job's sandbox whose address is used as the source
 * @dst_port: a local port on which a process is listening or waiting in connect()
 * @error: #INF_ERROR_INVALID if @src_index is not another sandbox's number, or #INF_ERROR_FAILED
 *
 * Starts a connection into the sandbox. The socket becomes writable within 7 s; then call
 * inf_job_network_connected().
 *
 * Returns: (transfer full): a non-blocking socket, or -1 on failure
 */
int
inf_job_network_connect (InfJobNetwork *network, guint src_index, guint src_port, guint dst_port,
                         GError **error)
{
  const struct sockaddr_in from = address_of (src_index, src_port),
                           to = address_of (network->own_index, dst_port);
  const int one = 1, retries = SYN_RETRIES;

  if (!inf_sandbox_index_is_valid (src_index) || src_index == network->own_index)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid source participant %u", src_index);
      return -1;
    }
  int fd = request_socket (network, error);
  if (fd < 0)
    return -1;
  setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  setsockopt (fd, IPPROTO_TCP, TCP_SYNCNT, &retries, sizeof retries);
  if (bind (fd, (const struct sockaddr *)&from, sizeof from) == 0
      && (connect (fd, (const struct sockaddr *)&to, sizeof to) == 0 || errno == EINPROGRESS))
    return fd;
  inf_error_set_errno (error, errno == ECONNREFUSED ? INF_ERROR_REFUSED : INF_ERROR_FAILED,
                       "cannot connect to the job's port");
  close (fd);
  return -1;
}

/**
 * inf_job_network_connected:
 * @fd: a socket from inf_job_network_connect() that is writable or has an error
 * @error: %INF_ERROR_REFUSED if no process is listening or waiting
 *
 * Returns: whether the connection succeeded
 */
gboolean
inf_job_network_connected (int fd, GError **error)
{
  socklen_t length = sizeof errno;

  if (getsockopt (fd, SOL_SOCKET, SO_ERROR, &errno, &length) == 0 && errno == 0)
    return TRUE;
  return inf_error_set_errno (error, errno == ECONNREFUSED ? INF_ERROR_REFUSED : INF_ERROR_FAILED,
                              "cannot connect to the job's port");
}
