/* The other functions of the C library that move data on a socket, duplicate it, or leave it to
 * another program. On an encrypted socket, they fail with EPERM. Those that may close one
 * notify the table. */

#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/seal/inf-seal-calls.h"

#include "grid/runtime/seal/inf-seal-table.h"
#include "grid/runtime/seal/inf-seal-transport.h"

#include <aio.h>
#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <unistd.h>

#define N_SYSCALL_ARGUMENTS 6

/* Defines a function that returns @failure if @is_refused. An old C library may lack it. */
#define GUARD(type, name, parameters, arguments, is_refused, failure)                              \
  INF_INTERCEPT (type, name, parameters)                                                           \
  {                                                                                                \
    if (is_refused)                                                                                \
      return failure;                                                                              \
    typeof (&name) next = INF_NEXT (name);                                                         \
    if (next)                                                                                      \
      return next arguments;                                                                       \
    errno = ENOSYS;                                                                                \
    return failure;                                                                                \
  }

/* The usual case: the function must not use its parameter `fd`. */
#define GUARD_FD(type, name, parameters, arguments)                                                \
  GUARD (type, name, parameters, arguments, inf_seal_table_refuse (fd), -1)

static bool
refuse_either (int fd, int other_fd)
{
  return inf_seal_table_refuse (fd) || inf_seal_table_refuse (other_fd);
}

/* Refuses an encrypted socket as the carrier of @message, or among its descriptors. */
bool
inf_seal_refuse_message (int fd, const struct msghdr *message)
{
  if (!inf_seal_transport_is_in_use () || !message)
    return false;
  for (struct cmsghdr *control = CMSG_FIRSTHDR (message); control;
       control = CMSG_NXTHDR ((struct msghdr *)message, control))
    {
      const int *fds = (const void *)CMSG_DATA (control);

      if (control->cmsg_level != SOL_SOCKET || control->cmsg_type != SCM_RIGHTS)
        continue;
      for (size_t i = 0; CMSG_LEN ((i + 1) * sizeof *fds) <= control->cmsg_len; i++)
        if (inf_seal_table_refuse (fds[i]))
          return true;
    }
  return inf_seal_table_refuse (fd);
}

static bool
refuse_messages (int fd, const struct mmsghdr *messages, unsigned n_messages)
{
  for (unsigned i = 0; messages && i < n_messages; i++)
    if (inf_seal_refuse_message (fd, &messages[i].msg_hdr))
      return true;
  return false;
}

static bool
refuse_requests (struct aiocb *const *requests, int n_requests)
{
  for (int i = 0; i < n_requests; i++)
    if (requests[i] && inf_seal_table_refuse (requests[i]->aio_fildes))
      return true;
  return false;
}

/* clang-format off */
GUARD_FD (ssize_t, write, (int fd, const void *data, size_t size), (fd, data, size))
GUARD_FD (ssize_t, sendto,
          (int fd, const void *data, size_t size, int flags, __CONST_SOCKADDR_ARG to, socklen_t n),
          (fd, data, size, flags, to, n))
GUARD_FD (ssize_t, pwritev2, (int fd, const struct iovec *buffers, int n, off_t at, int flags),
          (fd, buffers, n, at, flags))
GUARD_FD (ssize_t, pwritev64v2, (int fd, const struct iovec *buffers, int n, off64_t at, int flags),
          (fd, buffers, n, at, flags))
GUARD_FD (int, eventfd_write, (int fd, eventfd_t value), (fd, value))
GUARD_FD (int, vdprintf, (int fd, const char *format, va_list list), (fd, format, list))
GUARD_FD (int, __vdprintf_chk, (int fd, int level, const char *format, va_list list),
          (fd, level, format, list))
GUARD (int, sendmmsg, (int fd, struct mmsghdr *messages, unsigned n, int flags),
       (fd, messages, n, flags), refuse_messages (fd, messages, n), -1)

GUARD_FD (ssize_t, read, (int fd, void *space, size_t size), (fd, space, size))
GUARD_FD (ssize_t, __read_chk, (int fd, void *space, size_t size, size_t limit),
          (fd, space, size, limit))
GUARD_FD (ssize_t, recvfrom,
          (int fd, void *space, size_t size, int flags, __SOCKADDR_ARG from, socklen_t *n),
          (fd, space, size, flags, from, n))
GUARD_FD (ssize_t, __recvfrom_chk,
          (int fd, void *space, size_t size, size_t limit, int flags, void *from, socklen_t *n),
          (fd, space, size, limit, flags, from, n))
GUARD_FD (ssize_t, recvmsg, (int fd, struct msghdr *message, int flags), (fd, message, flags))
GUARD_FD (int, recvmmsg,
          (int fd, struct mmsghdr *messages, unsigned n, int flags, struct timespec *timeout),
          (fd, messages, n, flags, timeout))
GUARD_FD (ssize_t, preadv2, (int fd, const struct iovec *buffers, int n, off_t at, int flags),
          (fd, buffers, n, at, flags))
GUARD_FD (ssize_t, preadv64v2, (int fd, const struct iovec *buffers, int n, off64_t at, int flags),
          (fd, buffers, n, at, flags))
GUARD_FD (int, eventfd_read, (int fd, eventfd_t *value), (fd, value))

GUARD (ssize_t, sendfile, (int to, int from, off_t *at, size_t size), (to, from, at, size),
       refuse_either (to, from), -1)
GUARD (ssize_t, sendfile64, (int to, int from, off64_t *at, size_t size), (to, from, at, size),
       refuse_either (to, from), -1)
GUARD (ssize_t, splice,
       (int from, off64_t *from_at, int to, off64_t *to_at, size_t size, unsigned flags),
       (from, from_at, to, to_at, size, flags), refuse_either (to, from), -1)

GUARD (int, aio_write, (struct aiocb *request), (request),
       inf_seal_table_refuse (request->aio_fildes), -1)
GUARD (int, aio_write64, (struct aiocb64 *request), (request),
       inf_seal_table_refuse (request->aio_fildes), -1)
GUARD (int, aio_read, (struct aiocb *request), (request),
       inf_seal_table_refuse (request->aio_fildes), -1)
GUARD (int, aio_read64, (struct aiocb64 *request), (request),
       inf_seal_table_refuse (request->aio_fildes), -1)
GUARD (int, lio_listio, (int mode, struct aiocb *const requests[], int n, struct sigevent *event),
       (mode, requests, n, event), refuse_requests (requests, n), -1)
GUARD (int, lio_listio64,
       (int mode, struct aiocb64 *const requests[], int n, struct sigevent *event),
       (mode, requests, n, event), refuse_requests ((struct aiocb *const *)requests, n), -1)

GUARD_FD (int, dup, (int fd), (fd))
GUARD (FILE *, fdopen, (int fd, const char *mode), (fd, mode), inf_seal_table_refuse (fd), NULL)
GUARD (int, posix_spawn_file_actions_adddup2,
       (posix_spawn_file_actions_t *actions, int fd, int copy), (actions, fd, copy),
       inf_seal_table_has (fd), EPERM)
/* clang-format on */

INF_INTERCEPT (int, dprintf, (int fd, const char *format, ...))
{
  va_list list;

  va_start (list, format);
  int result = vdprintf (fd, format, list);
  va_end (list);
  return result;
}

INF_INTERCEPT (int, __dprintf_chk, (int fd, int level, const char *format, ...))
{
  va_list list;

  va_start (list, format);
  int result = __vdprintf_chk (fd, level, format, list);
  va_end (list);
  return result;
}

INF_INTERCEPT (void, backtrace_symbols_fd, (void *const *frames, int n_frames, int fd))
{
  if (!inf_seal_table_has (fd))
    INF_NEXT (backtrace_symbols_fd) (frames, n_frames, fd);
}

/* Evaluates a @call that may close descriptors. */
#define CLOSING(call) (inf_seal_table_doubt (), end_closing (call))

static long
end_closing (long result)
{
  inf_seal_table_doubt ();
  return result;
}

INF_INTERCEPT (int, close, (int fd))
{
  return CLOSING (INF_NEXT (close) (fd));
}

INF_INTERCEPT (int, close_range, (unsigned first_fd, unsigned last_fd, int flags))
{
  return syscall (SYS_close_range, first_fd, last_fd, flags);
}

INF_INTERCEPT (int, dup2, (int fd, int copy))
{
  return inf_seal_table_refuse (fd) ? -1 : CLOSING (INF_NEXT (dup2) (fd, copy));
}

INF_INTERCEPT (int, dup3, (int fd, int copy, int flags))
{
  return inf_seal_table_refuse (fd) ? -1 : CLOSING (INF_NEXT (dup3) (fd, copy, flags));
}

INF_INTERCEPT (void, closefrom, (int first_fd))
{
  typeof (&closefrom) next = INF_NEXT (closefrom);

  inf_seal_table_doubt ();
  if (next)
    next (first_fd);
  else
    close_range (first_fd, ~0U, 0);
  inf_seal_table_doubt ();
}

static bool
refuse_fcntl (int fd, int command, long argument)
{
  bool is_copy = command == F_DUPFD || command == F_DUPFD_CLOEXEC;
  bool survives_exec = command == F_SETFD && !(argument & FD_CLOEXEC);

  return (is_copy || survives_exec) && inf_seal_table_refuse (fd);
}

static bool
refuse_ioctl (int fd, unsigned request)
{
  return request == FIONCLEX && inf_seal_table_refuse (fd);
}

INF_INTERCEPT (int, fcntl, (int fd, int command, ...))
{
  va_list list;

  va_start (list, command);
  long argument = va_arg (list, long);
  va_end (list);
  return refuse_fcntl (fd, command, argument) ? -1 : INF_NEXT (fcntl) (fd, command, argument);
}

/* They are the same function on a 64-bit system. */
[[gnu::visibility ("default"), gnu::alias ("fcntl")]] int fcntl64 (int fd, int command, ...);

INF_INTERCEPT (int, ioctl, (int fd, unsigned long request, ...))
{
  va_list list;

  va_start (list, request);
  long argument = va_arg (list, long);
  va_end (list);
  return refuse_ioctl (fd, request) ? -1 : INF_NEXT (ioctl) (fd, request, argument);
}

static bool
refuse_syscall (long number, const long *arguments)
{
  int fd = (int)arguments[0];

  switch (number)
    {
    case SYS_write:
    case SYS_writev:
    case SYS_pwritev2:
    case SYS_sendto:
    case SYS_read:
    case SYS_readv:
    case SYS_preadv2:
    case SYS_recvfrom:
    case SYS_recvmsg:
    case SYS_recvmmsg:
    case SYS_dup:
    case SYS_dup2:
    case SYS_dup3:
      return inf_seal_table_refuse (fd);
    case SYS_sendmsg:
      return inf_seal_refuse_message (fd, (const void *)arguments[1]);
    case SYS_sendmmsg:
      return refuse_messages (fd, (const void *)arguments[1], (unsigned)arguments[2]);
    case SYS_sendfile:
      return refuse_either (fd, (int)arguments[1]);
    case SYS_splice:
      return refuse_either (fd, (int)arguments[2]);
    case SYS_fcntl:
      return refuse_fcntl (fd, (int)arguments[1], arguments[2]);
    case SYS_ioctl:
      return refuse_ioctl (fd, (unsigned)arguments[1]);
    default:
      return false;
    }
}

static long
call_next (long number, const long *arguments)
{
  return INF_NEXT (syscall) (number, arguments[0], arguments[1], arguments[2], arguments[3],
                             arguments[4], arguments[5]);
}

INF_INTERCEPT (long, syscall, (long number, ...))
{
  long arguments[N_SYSCALL_ARGUMENTS];
  va_list list;

  va_start (list, number);
  for (int i = 0; i < N_SYSCALL_ARGUMENTS; i++)
    arguments[i] = va_arg (list, long);
  va_end (list);
  if (refuse_syscall (number, arguments))
    return -1;
  bool may_close = number == SYS_close || number == SYS_close_range || number == SYS_dup2
                   || number == SYS_dup3;
  return may_close ? CLOSING (call_next (number, arguments)) : call_next (number, arguments);
}
