#include "grid/runtime/sandbox/inf-delegated-cgroup.h"
#include "grid/runtime/sandbox/inf-process-usage.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

/* A systemd unit with Delegate= may manage the groups below its own. With cgroup v2, a group whose
 * children have limits cannot contain processes, so the daemon moves into a child:
 *
 *   infinity.service
 *     ├─ infinityd               the daemon and the sandboxes' supervisors
 *     └─ infinity-sandbox-…      one for each sandbox
 *
 * See https://systemd.io/CGROUP_DELEGATION. DelegateSubgroup= would need systemd 254. */

#define DAEMON_GROUP "/infinityd"

/**
 * inf_cgroup_find_own_dir:
 * @controller: a cgroup v1 controller, or "" for cgroup v2
 *
 * Returns: (transfer full) (nullable): the directory of this process's group
 */
char *
inf_cgroup_find_own_dir (const char *controller)
{
  g_autofree char *text = NULL;

  if (!g_file_get_contents ("/proc/self/cgroup", &text, NULL, NULL))
    return NULL;
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  for (char **line = lines; *line; line++)
    {
      g_auto (GStrv) fields = g_strsplit (*line, ":", 3);
      if (g_strv_length (fields) != 3)
        continue;
      g_auto (GStrv) names = g_strsplit (fields[1], ",", -1);
      if (*controller ? g_strv_contains ((const char *const *)names, controller)
                      : g_str_equal (fields[0], "0"))
        return g_build_filename (INF_CGROUP_ROOT, controller, fields[2], NULL);
    }
  return NULL;
}

/* Prepares this process's group for sandboxes, if systemd has delegated it and it contains no other
 * process. inf_sandbox_probe() reports the outcome. */
void
inf_delegated_cgroup_claim (void)
{
  g_autofree char *dir = inf_cgroup_find_own_dir ("");

  if (!dir || getxattr (dir, "user.delegate", NULL, 0) <= 0)
    return;
  g_autofree char *child = g_strconcat (dir, DAEMON_GROUP, NULL);
  mkdir (child, 0755);
  if (inf_proc_write (child, "cgroup.procs", "0")
      && inf_proc_write (dir, "cgroup.subtree_control", "+memory"))
    {
      inf_proc_write (dir, "cgroup.subtree_control", "+pids");
      inf_proc_write (dir, "cgroup.subtree_control", "+cpu");
      return;
    }
  inf_proc_write (dir, "cgroup.procs", "0");
  rmdir (child);
}

/* Returns: (transfer full) (nullable): the directory of the group that the daemon has claimed */
char *
inf_delegated_cgroup_find (void)
{
  g_autofree char *dir = inf_cgroup_find_own_dir ("");

  return dir && g_str_has_suffix (dir, DAEMON_GROUP) ? g_path_get_dirname (dir) : NULL;
}
