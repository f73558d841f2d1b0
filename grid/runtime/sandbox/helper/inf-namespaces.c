#include "grid/runtime/sandbox/helper/inf-namespaces.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/runtime/sandbox/inf-process-usage.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define JOB_UID 1000

static gboolean
write_own (const char *name, const char *value, GError **error)
{
  if (!inf_proc_write ("/proc/self", name, value))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "/proc/self/%s", name);
  return TRUE;
}

/**
 * inf_namespaces_enter:
 * @error: #INF_ERROR_FAILED
 *
 * Enters new user, mount, network, PID and IPC namespaces, without needing privileges. The caller
 * becomes uid 1000 and has all capabilities until it drops them. Only its children are in the new
 * PID namespace.
 */
gboolean
inf_namespaces_enter (GError **error)
{
  g_autofree char *users = g_strdup_printf ("%u %u 1", JOB_UID, geteuid ());
  g_autofree char *groups = g_strdup_printf ("%u %u 1", JOB_UID, getegid ());

  if (unshare (CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWPID | CLONE_NEWIPC) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create namespaces");
  return write_own ("setgroups", "deny", error) && write_own ("uid_map", users, error)
         && write_own ("gid_map", groups, error);
}

/**
 * inf_namespaces_drop_capabilities:
 * @retained: a mask of the capabilities to retain, among the first 32
 * @error: #INF_ERROR_FAILED
 *
 * Drops all other capabilities of the calling thread and its future children, and sets
 * no_new_privs.
 */
gboolean
inf_namespaces_drop_capabilities (guint32 retained, GError **error)
{
  struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
  const struct __user_cap_data_struct left[2]
      = { { .effective = retained, .permitted = retained } };

  if (prctl (PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall (SYS_capset, &header, left) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot drop capabilities");
}

/* Makes the PID namespace of @member continue at a random id, because programs use their ids as
 * seeds. The caller enters the user namespace that owns it, and must exit afterwards. This has no
 * effect without CONFIG_CHECKPOINT_RESTORE. */
void
inf_namespaces_randomize_pids (pid_t member)
{
  g_autofree char *path = g_strdup_printf ("/proc/%d/ns/pid", member);
  g_autofree char *limit = NULL;
  inf_autofd int fd = open (path, O_RDONLY);

  if (setns (ioctl (fd, NS_GET_USERNS), CLONE_NEWUSER) < 0 || setns (fd, CLONE_NEWPID) < 0)
    return;
  /* Only a child is in the PID namespace. */
  if (fork () == 0)
    _exit (!g_file_get_contents ("/proc/sys/kernel/pid_max", &limit, NULL, NULL)
           || dprintf (open ("/proc/sys/kernel/ns_last_pid", O_WRONLY), "%u",
                       arc4random_uniform (atoi (limit)))
                  < 0);
  wait (NULL);
}
