#include "grid/runtime/sandbox/helper/inf-lease-uid.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* systemd's range for dynamic users (systemd.exec(5), DynamicUser=). No real account uses these
 * uids. */
#define FIRST_UID 61184
#define LAST_UID 65519
#define LOCK_DIR "/run/infinity-uids"
#define MAX_DEPTH 64

/**
 * inf_lease_uid_is_needed:
 *
 * Returns whether this process is the real root user, so that a job must run under another uid.
 * Root in a single-user namespace cannot change its uid and does not need to, because it is an
 * ordinary user outside.
 */
gboolean
inf_lease_uid_is_needed (void)
{
  g_autofree char *map = NULL;
  unsigned long inside = 1, outside = 1, count = 0;

  if (geteuid () != 0 || !g_file_get_contents ("/proc/self/uid_map", &map, NULL, NULL))
    return FALSE;
  return sscanf (map, "%lu %lu %lu", &inside, &outside, &count) == 3 && count > LAST_UID;
}

/**
 * inf_lease_uid_take:
 * @ret_lease: (out): a uid for the job, which stays reserved while this process lives
 * @error: #INF_ERROR_UNSUPPORTED, or #INF_ERROR_TOO_LARGE if all uids are in use
 */
gboolean
inf_lease_uid_take (InfLeaseUid *ret_lease, GError **error)
{
  guint n = LAST_UID - FIRST_UID + 1;
  guint first = (guint)getpid () % n;

  if (mkdir (LOCK_DIR, 0700) < 0 && errno != EEXIST)
    return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot create " LOCK_DIR);
  for (guint i = 0; i < n; i++)
    {
      uid_t uid = FIRST_UID + (first + i) % n;
      g_autofree char *path = g_strdup_printf (LOCK_DIR "/%u", uid);
      int fd = open (path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

      if (fd >= 0 && flock (fd, LOCK_EX | LOCK_NB) == 0)
        {
          ret_lease->uid = uid;
          ret_lease->lock_fd = fd;
          return TRUE;
        }
      if (fd >= 0)
        close (fd);
    }
  return inf_error_set (error, INF_ERROR_TOO_LARGE, "all %u user ids for jobs are in use", n);
}

/**
 * inf_lease_uid_release:
 *
 * Unlocks the uid. The lock file stays, because removing it would race with a process that has just
 * opened it.
 */
void
inf_lease_uid_release (InfLeaseUid *lease)
{
  close (lease->lock_fd);
  lease->lock_fd = -1;
}

/**
 * inf_lease_uid_drop:
 * @error: #INF_ERROR_FAILED
 *
 * Switches permanently to the uid reserved for the job, dropping all capabilities and supplementary
 * groups.
 */
gboolean
inf_lease_uid_drop (const InfLeaseUid *lease, GError **error)
{
  uid_t uid = lease->uid;

  /* Changing the uid clears the dumpable flag, which the process needs to write its uid_map. */
  if (setgroups (0, NULL) == 0 && setresgid (uid, uid, uid) == 0 && setresuid (uid, uid, uid) == 0
      && prctl (PR_SET_DUMPABLE, 1, 0, 0, 0) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot switch to user %u", uid);
}

/* Changes the ownership of everything below the directory @name. This uses descriptors and never
 * follows symbolic links, because a job created these files. */
static gboolean
chown_below (int parent_fd, const char *name, uid_t uid, gid_t gid, guint depth)
{
  g_autoptr (DIR) dir = inf_dir_open (parent_fd, name);
  int code = 0;

  if (!dir || (depth == 0 && fchown (dirfd (dir), uid, gid) < 0))
    return FALSE;
  for (const struct dirent *each; (each = inf_dir_read (dir));)
    {
      struct stat info;

      if (fstatat (dirfd (dir), each->d_name, &info, AT_SYMLINK_NOFOLLOW) < 0
          || fchownat (dirfd (dir), each->d_name, uid, gid, AT_SYMLINK_NOFOLLOW) < 0)
        code = errno;
      else if (S_ISDIR (info.st_mode) && depth >= MAX_DEPTH)
        code = ENAMETOOLONG;
      else if (S_ISDIR (info.st_mode)
               && !chown_below (dirfd (dir), each->d_name, uid, gid, depth + 1))
        code = errno;
    }
  errno = code;
  return code == 0;
}

/**
 * inf_lease_uid_chown_tree:
 * @error: #INF_ERROR_FAILED
 *
 * Changes the ownership of @dir recursively, without following symbolic links.
 */
gboolean
inf_lease_uid_chown_tree (const char *dir, uid_t uid, gid_t gid, GError **error)
{
  if (!chown_below (AT_FDCWD, dir, uid, gid, 0))
    return inf_error_set_errno (error, INF_ERROR_FAILED,
                                "cannot change the ownership of '%s' to user %u", dir, uid);
  return TRUE;
}
