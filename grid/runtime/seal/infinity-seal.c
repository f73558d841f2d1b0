/* infinity-seal.so is preloaded into the programs of a job that may get encrypted direct sockets.
 * This file has the calls with which MPI's transports make and use those. */

#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/seal/inf-seal-calls.h"
#include "grid/runtime/seal/inf-seal-table.h"
#include "grid/runtime/seal/inf-seal-transport.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A rank that crashes can leave a record incomplete. Its launcher gets this long to stop the other
 * ranks, so that the job fails with the real cause. */
#define CRASH_GRACE_S 10
/* How long the host gets to end the attempt. */
#define REPORT_TIMEOUT_S 30

#define CALLER __builtin_return_address (0)
#define ONE_BUFFER(data, size_bytes) (&(struct iovec){ (void *)(data), (size_bytes) }), 1

static_assert (INF_SEAL_KEYS_ARGUMENT == 4);

static int
call_registered (long number, int fd, long second, long third, long fourth, InfSealKeys *keys)
{
  unsigned long marked_fd = (unsigned long)INF_SEAL_REGISTERED << 32 | (unsigned)fd;

  return (int)INF_NEXT (syscall) (number, marked_fd, second, third, fourth, keys);
}

/* The C library writes to the standard streams without calling the functions of this library. */
static bool
is_standard_stream (int fd)
{
  return fd <= STDERR_FILENO;
}

static bool
is_remote (const struct sockaddr *address, socklen_t size)
{
  const struct sockaddr_in *ipv4 = (const void *)address;

  return address && size >= sizeof *ipv4 && address->sa_family == AF_INET
         && ipv4->sin_addr.s_addr != htonl (INADDR_LOOPBACK);
}

INF_INTERCEPT (int, connect, (int fd, __CONST_SOCKADDR_ARG address, socklen_t size))
{
  bool is_candidate = is_remote (address.__sockaddr__, size) && !is_standard_stream (fd)
                      && fd < INF_SEAL_TABLE_SIZE;
  const InfAead *aead = is_candidate ? inf_seal_transport_admit (CALLER) : NULL;
  InfSealKeys keys = { 0 };

  if (!aead)
    return INF_NEXT (connect) (fd, address, size);
  /* A new program would not know that it must not write to the socket. */
  INF_NEXT (fcntl) (fd, F_SETFD, FD_CLOEXEC);
  int result = call_registered (SYS_connect, fd, (long)address.__sockaddr__, size, 0, &keys);
  if (!keys.are_set || inf_seal_table_add (fd, aead, &keys))
    return result;
  shutdown (fd, SHUT_RDWR);
  errno = ENOMEM;
  return -1;
}

INF_INTERCEPT (int, listen, (int fd, int backlog))
{
  if (!inf_seal_transport_admit (CALLER))
    return INF_NEXT (listen) (fd, backlog);
  return call_registered (SYS_listen, fd, backlog, 0, 0, NULL);
}

static int
accept_for (const void *caller, int listener_fd, struct sockaddr *address, socklen_t *size,
            int flags)
{
  const InfAead *aead = inf_seal_transport_is_in_use () ? inf_seal_transport_admit (caller) : NULL;
  InfSealKeys keys = { 0 };

  if (!aead)
    return INF_NEXT (accept4) (listener_fd, address, size, flags);
  int fd = call_registered (SYS_accept4, listener_fd, (long)address, (long)size,
                            flags | SOCK_CLOEXEC, &keys);
  if (fd < 0 || !keys.are_set)
    return fd;
  if (is_standard_stream (fd))
    {
      int stream_fd = fd;

      fd = INF_NEXT (fcntl) (stream_fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
      close (stream_fd);
    }
  if (fd < 0 || inf_seal_table_add (fd, aead, &keys))
    return fd;
  close (fd);
  errno = ENOMEM;
  return -1;
}

INF_INTERCEPT (int, accept, (int fd, __SOCKADDR_ARG address, socklen_t *size))
{
  return accept_for (CALLER, fd, address.__sockaddr__, size, 0);
}

INF_INTERCEPT (int, accept4, (int fd, __SOCKADDR_ARG address, socklen_t *size, int flags))
{
  return accept_for (CALLER, fd, address.__sockaddr__, size, flags);
}

static void
wait_for (unsigned duration_s)
{
  while (duration_s > 0)
    duration_s = sleep (duration_s);
}

[[noreturn]] static void
end_rank (const char *message)
{
  INF_NEXT (write) (STDERR_FILENO, message, strlen (message));
  abort ();
}

/* Returns @result to the program, unless it is one of the fatal results of @socket. A fault of the
 * network is reported to the host, which ends the attempt, so that the job can be retried. */
static ssize_t
check_result (InfSealedSocket *socket, ssize_t result)
{
  if (result >= -1)
    return result;
  if (result == INF_SEALED_BYTE_CHANGED)
    end_rank (
        "infinity: the MPI library did not finish a message; run the job with --unencrypted\n");
  if (result == INF_SEALED_INCOMPLETE)
    wait_for (CRASH_GRACE_S);
  int status = INF_NEXT (ioctl) (socket->fd, INF_SEAL_REPORT_DAMAGE);
  if (status == 0)
    wait_for (REPORT_TIMEOUT_S);
  end_rank ("infinity: data from another rank was damaged on the network\n");
}

static ssize_t
transfer (typeof (inf_sealed_socket_send) *function, InfSealedSocket *socket,
          const struct iovec *buffers, size_t n_buffers, int flags)
{
  if (n_buffers > UIO_MAXIOV)
    {
      errno = EINVAL;
      return -1;
    }
  return check_result (socket, function (socket, inf_seal_cursor_of (buffers, n_buffers), flags));
}

INF_INTERCEPT (ssize_t, send, (int fd, const void *data, size_t size_bytes, int flags))
{
  InfSealedSocket *socket = inf_seal_table_find (fd);

  if (socket)
    return transfer (inf_sealed_socket_send, socket, ONE_BUFFER (data, size_bytes), flags);
  return INF_NEXT (send) (fd, data, size_bytes, flags);
}

INF_INTERCEPT (ssize_t, writev, (int fd, const struct iovec *buffers, int n_buffers))
{
  InfSealedSocket *socket = inf_seal_table_find (fd);

  if (socket)
    return transfer (inf_sealed_socket_send, socket, buffers, n_buffers, 0);
  return INF_NEXT (writev) (fd, buffers, n_buffers);
}

INF_INTERCEPT (ssize_t, sendmsg, (int fd, const struct msghdr *message, int flags))
{
  InfSealedSocket *socket = inf_seal_table_find (fd);

  if (socket && message->msg_controllen == 0)
    return transfer (inf_sealed_socket_send, socket, message->msg_iov, message->msg_iovlen, flags);
  return inf_seal_refuse_message (fd, message) ? -1 : INF_NEXT (sendmsg) (fd, message, flags);
}

INF_INTERCEPT (ssize_t, recv, (int fd, void *space, size_t size_bytes, int flags))
{
  InfSealedSocket *socket = inf_seal_table_find (fd);

  if (socket)
    return transfer (inf_sealed_socket_receive, socket, ONE_BUFFER (space, size_bytes), flags);
  return INF_NEXT (recv) (fd, space, size_bytes, flags);
}

/* What _FORTIFY_SOURCE makes of recv(). The C library's function reports an overflow. */
INF_INTERCEPT (ssize_t, __recv_chk,
               (int fd, void *space, size_t size_bytes, size_t space_bytes, int flags))
{
  if (size_bytes > space_bytes)
    return INF_NEXT (__recv_chk) (fd, space, size_bytes, space_bytes, flags);
  return recv (fd, space, size_bytes, flags);
}

INF_INTERCEPT (ssize_t, readv, (int fd, const struct iovec *buffers, int n_buffers))
{
  InfSealedSocket *socket = inf_seal_table_find (fd);

  if (socket)
    return transfer (inf_sealed_socket_receive, socket, buffers, n_buffers, 0);
  return INF_NEXT (readv) (fd, buffers, n_buffers);
}
