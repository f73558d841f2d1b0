#include "grid/runtime/sandbox/helper/inf-socket-filter.h"

#include <errno.h>
#include <glib.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The second seccomp filter of a job that may get direct sockets. It relies on the first
 * (inf-seccomp.c) to deny io_uring and other ABIs. It is written in BPF because libseccomp 2.5 can
 * neither deny all values outside a list nor set WAIT_KILLABLE_RECV. */

/* The range from SIOCADDRT covers routes, interfaces, neighbors and wireless extensions. */
#define LAST_NETWORK_IOCTL 0x8bff

#define ALLOW BPF_STMT (BPF_RET, SECCOMP_RET_ALLOW)
#define TRAP BPF_STMT (BPF_RET, SECCOMP_RET_USER_NOTIF)
#define DENY(error) BPF_STMT (BPF_RET, SECCOMP_RET_ERRNO | (error))
#define IGNORE DENY (0)
/* Of an argument, this loads the lower half. The kernel ignores the upper half of an int. */
#define LOAD(field) BPF_STMT (BPF_LD | BPF_W | BPF_ABS, offsetof (struct seccomp_data, field))
#define IF(test, value, n_guarded) BPF_JUMP (BPF_JMP | BPF_##test, value, 0, n_guarded)
#define WHEN(value, action) IF (JEQ, value, 1), action
#define WHEN_FLAG(call, argument, flag, action)                                                    \
  IF (JEQ, call, 4), LOAD (args[argument]), IF (JSET, flag, 1), action, ALLOW
#define OPTION(level, name, action)                                                                \
  LOAD (args[1]), IF (JEQ, level, 3), LOAD (args[2]), IF (JEQ, name, 1), action

/**
 * inf_socket_filter_install:
 *
 * Installs the filter in the calling thread, which must have set no_new_privs. Needs Linux 5.19.
 *
 * Returns: (transfer full): the descriptor that receives the trapped calls, or -1 with errno set
 */
int
inf_socket_filter_install (void)
{
#if defined(SYS_socketcall) || G_BYTE_ORDER != G_LITTLE_ENDIAN
  errno = ENOSYS; /* socketcall() hides its arguments from a filter */
  return -1;
#else
  struct sock_filter code[] = {
    LOAD (nr),
    WHEN (SYS_connect, TRAP),
    WHEN (SYS_bind, TRAP),
    WHEN (SYS_listen, TRAP),
    WHEN (SYS_accept, TRAP),
    WHEN (SYS_accept4, TRAP),
    WHEN (SYS_getsockname, TRAP),
    WHEN (SYS_getpeername, TRAP),
    /* A newer listener would answer in place of the guard. */
    WHEN_FLAG (SYS_seccomp, 1, SECCOMP_FILTER_FLAG_NEW_LISTENER, DENY (EPERM)),
    /* TCP Fast Open connects without connect(). */
    WHEN_FLAG (SYS_sendto, 3, MSG_FASTOPEN, DENY (EOPNOTSUPP)),
    WHEN_FLAG (SYS_sendmsg, 2, MSG_FASTOPEN, DENY (EOPNOTSUPP)),
    WHEN_FLAG (SYS_sendmmsg, 3, MSG_FASTOPEN, DENY (EOPNOTSUPP)),

    IF (JEQ, SYS_ioctl, 8),
    LOAD (args[1]),
    WHEN (SIOCOUTQNSD, ALLOW),
    IF (JGT, LAST_NETWORK_IOCTL, 1),
    ALLOW,
    IF (JGE, SIOCADDRT, 1),
    TRAP,
    ALLOW,

    BPF_JUMP (BPF_JMP | BPF_JEQ, SYS_setsockopt, 1, 0),
    ALLOW,
    /* These levels do not apply to TCP. */
    LOAD (args[1]),
    WHEN (SOL_NETLINK, ALLOW),
    WHEN (SOL_UDP, ALLOW),
    OPTION (SOL_SOCKET, SO_BROADCAST, ALLOW),
    OPTION (SOL_SOCKET, SO_KEEPALIVE, ALLOW),
    OPTION (SOL_SOCKET, SO_LINGER, ALLOW),
    OPTION (SOL_SOCKET, SO_OOBINLINE, ALLOW),
    OPTION (SOL_SOCKET, SO_PASSCRED, ALLOW),
    OPTION (SOL_SOCKET, SO_RCVBUF, ALLOW),
    OPTION (SOL_SOCKET, SO_RCVLOWAT, ALLOW),
    OPTION (SOL_SOCKET, SO_RCVTIMEO, ALLOW),
    OPTION (SOL_SOCKET, SO_REUSEADDR, ALLOW),
    OPTION (SOL_SOCKET, SO_REUSEPORT, ALLOW),
    OPTION (SOL_SOCKET, SO_SNDBUF, ALLOW),
    OPTION (SOL_SOCKET, SO_SNDTIMEO, ALLOW),
    OPTION (SOL_SOCKET, SO_TIMESTAMP, ALLOW),
    OPTION (SOL_IP, IP_BIND_ADDRESS_NO_PORT, ALLOW),
    OPTION (SOL_IP, IP_PKTINFO, ALLOW),
    OPTION (SOL_IP, IP_RECVERR, ALLOW),
    OPTION (SOL_IPV6, IPV6_RECVERR, ALLOW),
    OPTION (SOL_IPV6, IPV6_RECVPKTINFO, ALLOW),
    OPTION (SOL_IPV6, IPV6_V6ONLY, ALLOW),
    OPTION (SOL_TCP, TCP_CORK, ALLOW),
    OPTION (SOL_TCP, TCP_NODELAY, ALLOW),
    OPTION (SOL_TCP, TCP_QUICKACK, ALLOW),
    OPTION (SOL_TCP, TCP_SYNCNT, ALLOW),
    /* A job may not tune these on the owner's network, but some programs exit if they fail. */
    OPTION (SOL_SOCKET, SO_PRIORITY, IGNORE),
    OPTION (SOL_IP, IP_MTU_DISCOVER, IGNORE),
    OPTION (SOL_IP, IP_MULTICAST_ALL, IGNORE),
    OPTION (SOL_IP, IP_MULTICAST_LOOP, IGNORE),
    OPTION (SOL_IP, IP_MULTICAST_TTL, IGNORE),
    OPTION (SOL_IP, IP_TOS, IGNORE),
    OPTION (SOL_IP, IP_TTL, IGNORE),
    OPTION (SOL_IPV6, IPV6_MULTICAST_HOPS, IGNORE),
    OPTION (SOL_IPV6, IPV6_TCLASS, IGNORE),
    OPTION (SOL_TCP, TCP_CONGESTION, IGNORE),
    OPTION (SOL_TCP, TCP_DEFER_ACCEPT, IGNORE),
    OPTION (SOL_TCP, TCP_FASTOPEN, IGNORE),
    OPTION (SOL_TCP, TCP_MAXSEG, IGNORE),
    OPTION (SOL_TCP, TCP_NOTSENT_LOWAT, IGNORE),
    /* The daemons decide when an outage ends a job, as they do for forwarded connections. */
    OPTION (SOL_TCP, TCP_KEEPCNT, IGNORE),
    OPTION (SOL_TCP, TCP_KEEPIDLE, IGNORE),
    OPTION (SOL_TCP, TCP_KEEPINTVL, IGNORE),
    OPTION (SOL_TCP, TCP_USER_TIMEOUT, IGNORE),
    DENY (ENOPROTOOPT),
  };

  /* Without WAIT_KILLABLE_RECV, a signal could restart a call that the guard has already made. */
  return syscall (SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                  SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV,
                  &(struct sock_fprog){ G_N_ELEMENTS (code), code });
#endif
}
