#include "grid/runtime/sandbox/inf-autogroup.h"

#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Without the cgroup CPU controller, Linux divides CPU time between sessions first and compares
 * nice values only within a session (sched(7), "The autogroup feature"). A job at nice 19 would
 * get as much as the owner's terminal, so its sessions need the lowest weight too. */

#define LOWEST 19

static gboolean
has_nice (int fd, int nice)
{
  g_autofree char *end = g_strdup_printf (" nice %d\n", nice);
  char text[64];
  gssize size = read (fd, text, sizeof text - 1);

  text[MAX (size, 0)] = '\0';
  return g_str_has_suffix (text, end);
}

/**
 * inf_autogroup_set_nice:
 * @pid: the name of a process directory in /proc
 * @nice: 0 to 19
 *
 * Sets the nice value of the process's autogroup, which is the scheduler's group for its session.
 * Does nothing if the kernel has no autogroups, or if `INFINITY_NORMAL_PRIORITY` is set. Tests set
 * it, because their jobs would hardly run on a busy machine.
 *
 * Returns: %FALSE if the caller must retry after %INF_AUTOGROUP_RETRY_MS
 */
gboolean
inf_autogroup_set_nice (const char *pid, int nice)
{
  g_autofree char *path = g_strconcat ("/proc/", pid, "/autogroup", NULL);
  g_autofree char *text = g_strdup_printf ("%d", nice);
  inf_autofd int fd = g_getenv ("INFINITY_NORMAL_PRIORITY") ? -1 : open (path, O_RDWR | O_CLOEXEC);

  return fd < 0 || has_nice (fd, nice) || write (fd, text, strlen (text)) >= 0 || errno != EAGAIN;
}

/**
 * inf_autogroup_lower_others:
 *
 * Gives the lowest CPU priority (autogroup nice 19) to every session in this PID namespace except
 * the caller's.
 *
 * Returns: %FALSE if the caller must retry after %INF_AUTOGROUP_RETRY_MS
 */
gboolean
inf_autogroup_lower_others (void)
{
  g_autoptr (GDir) dir = g_dir_open ("/proc", 0, NULL);
  pid_t own_session = getsid (0);
  gboolean done = TRUE;
  const char *name;

  while (dir && done && (name = g_dir_read_name (dir)))
    if (g_ascii_isdigit (*name) && getsid ((pid_t)atoi (name)) != own_session)
      done = inf_autogroup_set_nice (name, LOWEST);
  return done;
}
