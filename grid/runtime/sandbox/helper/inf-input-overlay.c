#include "grid/runtime/sandbox/helper/inf-input-overlay.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static gboolean
write_map (int process_fd, const char *name, guint from, guint to)
{
  inf_autofd int fd = openat (process_fd, name, O_WRONLY | O_CLOEXEC);

  return fd >= 0 && dprintf (fd, "%u %u 1", from, to) > 0;
}

/* Returns: (transfer full): a user namespace that maps this process's ids to @owner's, or -1 */
static int
open_id_mapping (const struct stat *owner)
{
  pid_t pid = (pid_t)syscall (SYS_clone, CLONE_NEWUSER | SIGCHLD, NULL, NULL, NULL, NULL);

  if (pid == 0)
    _exit (prctl (PR_SET_PDEATHSIG, SIGKILL) || pause ());
  if (pid < 0)
    return -1;
  g_autofree char *path = g_strdup_printf ("/proc/%d", pid);
  inf_autofd int process_fd = open (path, O_PATH | O_CLOEXEC);
  int fd = write_map (process_fd, "uid_map", geteuid (), owner->st_uid)
                   && write_map (process_fd, "gid_map", getegid (), owner->st_gid)
               ? openat (process_fd, "ns/user", O_RDONLY | O_CLOEXEC)
               : -1;
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
  return fd;
}

/* A root node's job has its own uid. An idmapped mount makes it the owner of the files in @layer,
 * without changing them. */
static gboolean
map_owner (const char *layer, const struct stat *owner)
{
  inf_autofd int mapping_fd = open_id_mapping (owner);
  inf_autofd int fd = open_tree (AT_FDCWD, layer, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
  struct mount_attr attributes
      = { .attr_set = MOUNT_ATTR_IDMAP | MOUNT_ATTR_RDONLY, .userns_fd = (guint64)mapping_fd };

  return mapping_fd >= 0 && fd >= 0
         && mount_setattr (fd, "", AT_EMPTY_PATH, &attributes, sizeof attributes) == 0
         && move_mount (fd, "", AT_FDCWD, layer, MOVE_MOUNT_F_EMPTY_PATH) == 0;
}

/* Names @dir by a descriptor, because its path may contain the separators of mount options. */
static void
append_dir (GString *options, GArray *fds, const char *prefix, const char *dir)
{
  int fd = open (dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

  g_array_append_val (fds, fd);
  g_string_append_printf (options, "%s/proc/self/fd/%d", prefix, fd);
}

/**
 * inf_input_overlay_mount:
 * @job_dir: the upper directory, which the job's user owns. JOB_DIR.work is created beside it
 * @layers: (array zero-terminated=1): the lower directories, the highest first; at least one
 * @error: #INF_ERROR_FAILED
 *
 * Covers @job_dir with an overlay. Needs CAP_SYS_ADMIN and a private mount namespace.
 */
gboolean
inf_input_overlay_mount (const char *job_dir, char **layers, GError **error)
{
  g_autofree char *work_dir = g_strconcat (job_dir, ".work", NULL);
  /* Without "volatile", unmounting would sync the whole disk. */
  g_autoptr (GString) options = g_string_new ("userxattr,volatile");
  g_autoptr (GArray) fds = g_array_new (FALSE, FALSE, sizeof (int));
  struct stat owner;

  g_array_set_clear_func (fds, (GDestroyNotify)inf_fd_clear);
  if (stat (job_dir, &owner) != 0 || mkdir (work_dir, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", work_dir);
  append_dir (options, fds, ",upperdir=", job_dir);
  append_dir (options, fds, ",workdir=", work_dir);
  for (char **layer = layers; *layer; layer++)
    {
      if (owner.st_uid != geteuid () && !map_owner (*layer, &owner))
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create an idmapped mount");
      append_dir (options, fds, layer == layers ? ",lowerdir=" : ":", *layer);
    }
  if (mount ("inputs", job_dir, "overlay", MS_NOSUID | MS_NODEV, options->str) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount an overlay on the inputs");
  return TRUE;
}
