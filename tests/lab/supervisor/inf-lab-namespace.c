#include "tests/lab/supervisor/inf-lab-namespace.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-namespaces-remedy.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

static gboolean
write_proc (const char *path, const char *text, GError **error)
{
  inf_autofd int fd = open (path, O_WRONLY | O_CLOEXEC);
  gboolean written = fd >= 0 && write (fd, text, strlen (text)) == (gssize)strlen (text);

  if (!written)
    inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "%s", path);
  return written;
}

/* Maps root in the new user namespace to this user. The kernel lets an unprivileged process map
 * its group only after setgroups() is disabled. */
static gboolean
map_user (uid_t uid, gid_t gid, GError **error)
{
  g_autofree char *uid_map = g_strdup_printf ("0 %u 1\n", (guint)uid);
  g_autofree char *gid_map = g_strdup_printf ("0 %u 1\n", (guint)gid);

  return write_proc ("/proc/self/setgroups", "deny", error)
         && write_proc ("/proc/self/uid_map", uid_map, error)
         && write_proc ("/proc/self/gid_map", gid_map, error);
}

static gboolean
enter (GError **error)
{
  uid_t uid = getuid ();
  gid_t gid = getgid ();

  if (geteuid () != 0 || unshare (CLONE_NEWNET | CLONE_NEWNS) < 0)
    {
      if (unshare (CLONE_NEWUSER | CLONE_NEWNET | CLONE_NEWNS) < 0)
        {
          g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED, g_strerror (errno));
          return FALSE;
        }
      if (!map_user (uid, gid, error))
        return FALSE;
    }
  if (mount (NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot make the mounts private");
}

/**
 * inf_lab_namespace_enter:
 *
 * Moves this process, which must be single-threaded, into new network and mount namespaces. An
 * unprivileged process also enters a user namespace, in which it is root.
 *
 * Returns: %FALSE with %INF_ERROR_UNSUPPORTED, whose message names the fix if one is known
 */
gboolean
inf_lab_namespace_enter (GError **error)
{
  g_autoptr (GError) cause = NULL;
  g_autofree char *remedy = NULL;

  /* Any step can fail: AppArmor allows creating a namespace and then denies its use. */
  if (enter (&cause))
    return TRUE;
  remedy = inf_namespaces_remedy ();
  return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                        "this machine does not allow unprivileged user namespaces (%s)%s%s",
                        cause->message, *remedy ? "; to allow them: " : "", remedy);
}

/**
 * inf_lab_namespace_fork_host:
 *
 * Forks a child as the first process of new PID, network, mount and UTS namespaces. The caller must
 * be single-threaded. The IPC namespace stays shared, because X11 clients pass the ids of shared
 * memory segments to the display server.
 *
 * Returns: the child's process ID, 0 in the child, or -1 with errno set
 */
GPid
inf_lab_namespace_fork_host (void)
{
  unsigned long flags = CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWUTS | SIGCHLD;

  return (GPid)syscall (SYS_clone, flags, NULL, NULL, NULL, NULL);
}

/**
 * inf_lab_namespace_new_network:
 *
 * Returns: a descriptor that keeps a new, empty network namespace alive, or -1
 */
int
inf_lab_namespace_new_network (GError **error)
{
  inf_autofd int own_fd = open ("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
  int fd = -1;

  if (own_fd >= 0 && unshare (CLONE_NEWNET) == 0)
    {
      fd = open ("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
      if (setns (own_fd, CLONE_NEWNET) < 0)
        g_error ("cannot return to the lab's network: %s", g_strerror (errno));
    }
  if (fd < 0)
    inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot create a network namespace");
  return fd;
}
