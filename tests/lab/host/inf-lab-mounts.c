#include "tests/lab/host/inf-lab-mounts.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* The directories that are private to each host. */
static const char *const private_dirs[] = { "/tmp", "/var/tmp", "/run", "/dev/shm", INF_LAB_HOME };

static gboolean
mount_tmpfs (const char *path, const char *options, GError **error)
{
  if (mount ("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, options) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount %s", path);
}

static gboolean
bind (const char *from, const char *to, GError **error)
{
  if (mount (from, to, NULL, MS_BIND | MS_REC, NULL) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount %s", to);
}

/* Bind-mounts the entries of /home into @stage. Entries that cannot be mounted, such as
 * automounts, are skipped. */
static void
copy_home_entries (const char *stage)
{
  g_autoptr (GDir) dir = g_dir_open ("/home", 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *from = g_build_filename ("/home", name, NULL);
      g_autofree char *to = g_build_filename (stage, name, NULL);
      g_autofree char *link = g_file_read_link (from, NULL);

      if (link)
        {
          if (symlink (link, to) < 0)
            g_debug ("%s: %s", to, g_strerror (errno));
        }
      else if (mkdir (to, 0755) < 0 || mount (from, to, NULL, MS_BIND | MS_REC, NULL) < 0)
        {
          rmdir (to);
        }
    }
}

/* Adds /home/owner without changing the real /home. A tmpfs is filled with the existing entries
 * and the new one, and then moved over /home. */
static gboolean
mount_home (const char *host_dir, GError **error)
{
  g_autofree char *stage = g_build_filename (host_dir, "stage", NULL);
  g_autofree char *owner = g_build_filename (stage, "owner", NULL);
  g_autofree char *home = g_build_filename (host_dir, "home", NULL);

  if (!mount_tmpfs (stage, "mode=0755", error))
    return FALSE;
  copy_home_entries (stage);
  umount2 (owner, MNT_DETACH);
  if ((mkdir (owner, 0700) < 0 && errno != EEXIST) || !bind (home, owner, error))
    return error && *error
               ? FALSE
               : inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount %s", owner);
  if (mount (stage, "/home", NULL, MS_MOVE, NULL) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount /home");
}

static gboolean
mount_run (GError **error)
{
  if (!mount_tmpfs ("/run", "mode=0755", error))
    return FALSE;
  if (mkdir ("/run/lock", 01777) < 0 || mkdir ("/run/user", 0755) < 0
      || mkdir (INF_LAB_RUNTIME_DIR, 0700) < 0)
    return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount /run");
  /* A sandbox can mount a sysfs for a device only if some sysfs has nothing mounted over it. */
  if (mkdir ("/run/sysfs", 0755) < 0
      || mount ("sysfs", "/run/sysfs", "sysfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
    g_debug ("cannot mount /run/sysfs: %s", g_strerror (errno));
  return TRUE;
}

/* Mounts a new sysfs, which shows the host's own network interfaces. If that fails, /sys still
 * works but lists the real machine's interfaces. */
static void
mount_sys (const char *host_dir)
{
  g_autofree char *stage = g_build_filename (host_dir, "stage", NULL);
  gboolean saved = mount ("/sys/fs/cgroup", stage, NULL, MS_BIND | MS_REC, NULL) == 0;

  if (mount ("sysfs", "/sys", "sysfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
    g_debug ("cannot mount a private /sys: %s", g_strerror (errno));
  else if (saved && mount (stage, "/sys/fs/cgroup", NULL, MS_BIND | MS_REC, NULL) < 0)
    g_debug ("cannot mount /sys/fs/cgroup: %s", g_strerror (errno));
  if (saved)
    umount2 (stage, MNT_DETACH);
  /* Otherwise, a lab's hosts would pause when the real machine runs on its battery. */
  mount_tmpfs ("/sys/class/power_supply", "mode=0755", NULL);
}

/* Mounts the host's own /etc/hosts and /etc/hostname. Errors are ignored, because a machine may
 * lack these files. */
static void
mount_etc (const char *host_dir, const char *etc_hosts)
{
  g_autofree char *hostname = g_build_filename (host_dir, "hostname", NULL);

  if (mount (etc_hosts, "/etc/hosts", NULL, MS_BIND, NULL) < 0)
    g_debug ("/etc/hosts: %s", g_strerror (errno));
  if (mount (hostname, "/etc/hostname", NULL, MS_BIND, NULL) < 0)
    g_debug ("/etc/hostname: %s", g_strerror (errno));
}

/* Creates a private /dev/fuse if only root can open the real one. Jobs never run as root and
 * need the device for their shared folder. This works only if root started the lab. */
static void
mount_fuse (const char *host_dir)
{
  g_autofree char *stage = g_build_filename (host_dir, "stage", NULL);
  g_autofree char *node = g_build_filename (stage, "fuse", NULL);
  struct stat info;

  if (stat ("/dev/fuse", &info) < 0 || !S_ISCHR (info.st_mode) || (info.st_mode & S_IWOTH)
      || mount ("tmpfs", stage, "tmpfs", MS_NOSUID, "mode=0700") < 0)
    return;
  if (mknod (node, S_IFCHR, info.st_rdev) < 0 || chmod (node, 0666) < 0
      || mount (node, "/dev/fuse", NULL, MS_BIND, NULL) < 0)
    g_debug ("cannot create a private /dev/fuse: %s", g_strerror (errno));
  umount2 (stage, MNT_DETACH);
}

static gboolean
mount_bare_system (const char *bare_dir, GError **error)
{
  static const char *const paths[] = { "/usr", "/etc", "/var/lib/dpkg" };

  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    {
      g_autofree char *from = g_strconcat (bare_dir, paths[i], NULL);

      if (!bind (from, paths[i], error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
is_private_dir (const char *path)
{
  for (guint i = 0; i < G_N_ELEMENTS (private_dirs); i++)
    if (g_str_equal (path, private_dirs[i]))
      return TRUE;
  return FALSE;
}

/* Creates an empty directory or file to mount on. */
static gboolean
make_mount_point (const char *path, gboolean is_directory)
{
  g_autofree char *parent = g_path_get_dirname (path);

  if (is_directory)
    return g_mkdir_with_parents (path, 0755) == 0;
  return g_mkdir_with_parents (parent, 0755) == 0
         && (mknod (path, S_IFREG | 0600, 0) == 0 || errno == EEXIST);
}

/* Makes @path visible again, using @fd, which was opened before the other mounts hid it. The
 * host's private directories are never replaced. */
static gboolean
mount_share (const char *path, int fd, GError **error)
{
  struct stat wanted, found;
  char from[64];

  /* Sharing the prefix of an installed Infinity would give a bare host this machine's software. */
  if (g_str_equal (path, "/usr") || g_str_equal (path, "/usr/local") || is_private_dir (path)
      || fstat (fd, &wanted) < 0 || !(S_ISDIR (wanted.st_mode) || S_ISSOCK (wanted.st_mode)))
    return TRUE;
  if (stat (path, &found) == 0 && found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino)
    return TRUE;
  if (!make_mount_point (path, S_ISDIR (wanted.st_mode)))
    return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount %s", path);
  snprintf (from, sizeof from, "/proc/self/fd/%d", fd);
  return bind (from, path, error);
}

static gboolean
mount_shares (const char *const *share, const int *fds, GError **error)
{
  for (guint i = 0; share[i]; i++)
    if (fds[i] >= 0 && !mount_share (share[i], fds[i], error))
      return FALSE;
  return TRUE;
}

/* Mounts a host's private directories. @host_dir is opened first, because any of the mounts may
 * hide it. */
static gboolean
mount_all (const char *host_dir, const char *etc_hosts, GError **error)
{
  inf_autofd int dir_fd = open (host_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
  g_autofree char *tmp = g_strdup_printf ("/proc/self/fd/%d/tmp", dir_fd);
  g_autofree char *var_tmp = g_strdup_printf ("/proc/self/fd/%d/var-tmp", dir_fd);

  if (mount ("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
    return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount /proc");
  mount_sys (host_dir);
  mount_fuse (host_dir);
  mount_etc (host_dir, etc_hosts);
  return mount_home (host_dir, error) && mount_tmpfs ("/dev/shm", "mode=1777", error)
         && bind (var_tmp, "/var/tmp", error) && mount_run (error) && bind (tmp, "/tmp", error);
}

/**
 * inf_lab_mounts_set_up:
 * @host_dir: contains `home`, `tmp`, `var-tmp`, `stage` and `hostname`
 * @etc_hosts: the file to mount at /etc/hosts
 * @bare_dir: (nullable): holds a minimal Debian to mount over this machine's software
 * @share: (array zero-terminated=1): absolute paths of directories and sockets that stay visible
 *
 * Mounts a private /proc, /sys, /tmp, /var/tmp, /run, /dev/shm and /home/owner in the calling
 * process's mount namespace. Everything else is shared with the real machine.
 */
gboolean
inf_lab_mounts_set_up (const char *host_dir, const char *etc_hosts, const char *bare_dir,
                       const char *const *share, GError **error)
{
  g_autofree int *fds = g_new (int, g_strv_length ((char **)share) + 1);
  gboolean mounted;

  if (mount (NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
    return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot mount / as private");
  for (guint i = 0; share[i]; i++)
    fds[i] = open (share[i], O_PATH | O_CLOEXEC);
  mounted = (!bare_dir || mount_bare_system (bare_dir, error))
            && mount_all (host_dir, etc_hosts, error) && mount_shares (share, fds, error);
  for (guint i = 0; share[i]; i++)
    if (fds[i] >= 0)
      close (fds[i]);
  return mounted;
}
