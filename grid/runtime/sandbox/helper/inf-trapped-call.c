#include "grid/runtime/sandbox/helper/inf-trapped-call.h"

#include "common/inf-fd.h"
#include "grid/runtime/sandbox/inf-process-usage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef PIDFD_THREAD /* Linux 6.9 */
#define PIDFD_THREAD O_EXCL
#endif

static int
get_fd_number (InfTrappedCall *call)
{
  return (int)call->notification.data.args[0];
}

static int
open_in_proc (InfTrappedCall *call, const char *name, int flags)
{
  g_autofree char *path = g_strconcat (call->proc_dir, "/", name, NULL);

  return open (path, flags | O_CLOEXEC);
}

/* Returns the number that follows @label in the caller's file @name, or 0. */
static int
read_field (InfTrappedCall *call, const char *name, const char *label, int base)
{
  g_autofree char *text = inf_proc_read (call->proc_dir, name);
  const char *found = text ? strstr (text, label) : NULL;

  return found ? (int)strtol (found + strlen (label), NULL, base) : 0;
}

/**
 * inf_trapped_call_receive:
 * @call: (out): on success, pass it to inf_trapped_call_finish()
 * @listener_fd: a readable seccomp listener, which must outlive @call
 *
 * Returns: %FALSE if the caller has gone, or has been told that its descriptor is invalid
 */
gboolean
inf_trapped_call_receive (InfTrappedCall *call, int listener_fd)
{
  *call = (InfTrappedCall){ .listener_fd = listener_fd, .fd = -1 };
  if (ioctl (listener_fd, SECCOMP_IOCTL_NOTIF_RECV, &call->notification) < 0)
    return FALSE;
  g_snprintf (call->proc_dir, sizeof call->proc_dir, "/proc/%u", call->notification.pid);
  call->pid_fd = syscall (SYS_pidfd_open, call->notification.pid, PIDFD_THREAD);
  if (call->pid_fd < 0)
    call->pid_fd = syscall (SYS_pidfd_open, read_field (call, "status", "\nTgid:", 10), 0);
  call->memory_fd = open_in_proc (call, "mem", O_RDWR);
  if (call->memory_fd >= 0 && inf_trapped_call_is_pending (call))
    call->fd = syscall (SYS_pidfd_getfd, call->pid_fd, get_fd_number (call), 0);
  if (call->fd < 0)
    inf_trapped_call_finish (call, -errno);
  return call->fd >= 0;
}

/* @result: a value, a negated errno, %INF_TRAPPED_CONTINUE or %INF_TRAPPED_RESTART */
void
inf_trapped_call_finish (InfTrappedCall *call, int result)
{
  struct seccomp_notif_resp response = { .id = call->notification.id };

  if (result == INF_TRAPPED_CONTINUE)
    response.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  else if (result < 0)
    response.error = result;
  else
    response.val = result;
  /* The caller may close the socket at once, and expect its port to be free. */
  inf_fd_clear (&call->fd);
  ioctl (call->listener_fd, SECCOMP_IOCTL_NOTIF_SEND, &response);
  inf_fd_clear (&call->pid_fd);
  inf_fd_clear (&call->memory_fd);
}

/* Returns whether the caller still waits. That proves that files opened earlier by its pid are its
 * own, and not those of a process that has reused the pid. */
gboolean
inf_trapped_call_is_pending (InfTrappedCall *call)
{
  return ioctl (call->listener_fd, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->notification.id) == 0;
}

/* Returns whether the caller has a signal to handle. Its pending signals would not show which
 * thread the kernel has chosen, but the chosen one continues to wait in uninterruptible sleep. */
gboolean
inf_trapped_call_is_interrupted (InfTrappedCall *call)
{
  g_autofree char *status = inf_proc_read (call->proc_dir, "status");

  return status && strstr (status, "\nState:\tD");
}

/* Returns whether the caller has duplicated its socket or added it to an epoll set. Neither would
 * follow inf_trapped_call_replace_fd(). */
gboolean
inf_trapped_call_is_fd_shared (InfTrappedCall *call)
{
  g_autofree char *fds_dir = g_strconcat (call->proc_dir, "/fd", NULL);
  g_autofree char *infos_dir = g_strconcat (call->proc_dir, "/fdinfo", NULL);
  g_autoptr (GDir) dir = g_dir_open (fds_dir, 0, NULL);
  inf_autofd int dir_fd = open_in_proc (call, "fd", O_PATH);
  struct stat info;
  guint n_uses = 0;

  if (!dir || dir_fd < 0 || fstat (call->fd, &info) < 0)
    return TRUE;
  g_autofree char *socket = g_strdup_printf ("socket:[%lu]", (gulong)info.st_ino);
  g_autofree char *watch = g_strdup_printf ("tfd: %8d events:", get_fd_number (call));
  for (const char *name; (name = g_dir_read_name (dir));)
    {
      char target[32] = "";

      if (readlinkat (dir_fd, name, target, sizeof target - 1) < 0)
        continue;
      g_autofree char *watches = g_strcmp0 (target, "anon_inode:[eventpoll]") == 0
                                     ? inf_proc_read (infos_dir, name)
                                     : NULL;

      n_uses += g_strcmp0 (target, socket) == 0 || (watches && strstr (watches, watch));
    }
  return n_uses > 1;
}

gboolean
inf_trapped_call_read (InfTrappedCall *call, guint64 address, void *data, gsize n_bytes)
{
  return pread (call->memory_fd, data, n_bytes, address) == (gssize)n_bytes;
}

gboolean
inf_trapped_call_write (InfTrappedCall *call, guint64 address, const void *data, gsize n_bytes)
{
  return pwrite (call->memory_fd, data, n_bytes, address) == (gssize)n_bytes;
}

/* Gives this thread the caller's root, working directory and umask, in part even on failure. Needs
 * CAP_SYS_CHROOT and an earlier unshare (CLONE_FS). */
int
inf_trapped_call_enter_root (InfTrappedCall *call)
{
  inf_autofd int root_fd = open_in_proc (call, "root", O_PATH);
  inf_autofd int cwd_fd = open_in_proc (call, "cwd", O_PATH);

  umask (read_field (call, "status", "\nUmask:", 8));
  if (!inf_trapped_call_is_pending (call) || fchdir (root_fd) < 0 || chroot (".") < 0
      || fchdir (cwd_fd) < 0)
    return -errno;
  return 0;
}

static int
add_fd (InfTrappedCall *call, guint32 mode, int fd, int number, int flags)
{
  struct seccomp_notif_addfd request
      = { call->notification.id, mode, fd, number, flags & O_CLOEXEC };
  int added = ioctl (call->listener_fd, SECCOMP_IOCTL_NOTIF_ADDFD, &request);

  return added < 0 ? -errno : added;
}

/* Ensures that the caller gets the result. Older kernels discard it and restart the call if a
 * signal has woken the caller, but the caller has not run yet. This invalid request waits until it
 * has. */
void
inf_trapped_call_commit (InfTrappedCall *call)
{
  add_fd (call, SECCOMP_ADDFD_FLAG_SETFD, call->fd, G_MAXINT, 0);
}

/* Puts a copy of @fd in the place of the caller's descriptor, with the same flags. */
int
inf_trapped_call_replace_fd (InfTrappedCall *call, int fd)
{
  g_autofree char *name = g_strdup_printf ("fdinfo/%d", get_fd_number (call));
  int flags = read_field (call, name, "flags:", 8);
  struct stat original;

  /* Another thread may have closed the descriptor, and opened a file under its number. */
  if (fstat (call->fd, &original) < 0
      || read_field (call, name, "\nino:", 10) != (int)original.st_ino)
    return -EBADF;
  int added = inf_trapped_call_set_fd (call, get_fd_number (call), fd, flags);
  return MIN (added, 0);
}

/* Returns the number of a new descriptor of the caller, for inf_trapped_call_set_fd(). */
int
inf_trapped_call_reserve_fd (InfTrappedCall *call)
{
  return add_fd (call, 0, call->fd, 0, O_CLOEXEC);
}

/* Gives the caller a copy of @fd with @flags, O_CLOEXEC and O_NONBLOCK. Returns @number. */
int
inf_trapped_call_set_fd (InfTrappedCall *call, int number, int fd, int flags)
{
  fcntl (fd, F_SETFL, flags & O_NONBLOCK);
  return add_fd (call, SECCOMP_ADDFD_FLAG_SETFD, fd, number, flags);
}
