#include "tests/lab/inf-lab-dirs.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "tests/lab/inf-lab-names.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * BASE/NAME/          one lab; it is running while the lock is held
 *   infinity-lab.lock locked by the supervisor with flock()
 *   control           the supervisor's socket
 *   etc-hosts         the hosts' /etc/hosts
 *   hosts/oak/        one host
 *     exec            the socket of its init process
 *     home/ tmp/      its /home/owner and /tmp
 */

/* The name of a lab's lock file. Only directories that contain this file are ever removed,
 * because the user may keep labs in any directory. */
#define LOCK_NAME "infinity-lab.lock"
/* How long to wait for the lock on the directory that contains all labs. Another process may
 * hold the lock for a long time while it removes a large lab. */
#define BASE_LOCK_TIMEOUT_US (60 * G_USEC_PER_SEC)

/**
 * lab_dirs_base:
 *
 * Returns the directory for this user's labs. It is not below $XDG_RUNTIME_DIR, which is too small
 * for the hosts' home directories.
 *
 * Returns: (transfer full): `$INFINITY_LAB_DIR` if set, otherwise `$TMPDIR/infinity-lab-UID`
 */
static char *
lab_dirs_base (void)
{
  const char *dir = g_getenv ("INFINITY_LAB_DIR");

  if (dir && *dir)
    return g_canonicalize_filename (dir, NULL);
  return g_strdup_printf ("%s/infinity-lab-%u", g_get_tmp_dir (), (guint)getuid ());
}

static gboolean
check_base (const char *base, GError **error)
{
  struct stat info;

  if (lstat (base, &info) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", base);
  if (S_ISDIR (info.st_mode) && info.st_uid == getuid () && (info.st_mode & 022) == 0)
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_DENIED,
      "'%s' must be a directory that only you can write to; set INFINITY_LAB_DIR to use another",
      base);
}

static gboolean
is_same_file (int fd, const char *path)
{
  struct stat opened, named;

  return fstat (fd, &opened) == 0 && lstat (path, &named) == 0 && opened.st_dev == named.st_dev
         && opened.st_ino == named.st_ino;
}

/* Locks a directory. Returns -1 with errno EAGAIN if it was replaced while waiting for the lock. */
static int
lock_dir (const char *path)
{
  gint64 deadline_us = g_get_monotonic_time () + BASE_LOCK_TIMEOUT_US;
  inf_autofd int fd = open (path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

  if (fd < 0)
    return -1;
  while (flock (fd, LOCK_EX | LOCK_NB) < 0)
    {
      if (g_get_monotonic_time () > deadline_us)
        {
          errno = ETIMEDOUT;
          return -1;
        }
      g_usleep (1000);
    }
  if (is_same_file (fd, path))
    return g_steal_fd (&fd);
  errno = EAGAIN;
  return -1;
}

/* Locks the base directory, which contains all of the user's labs. The lock is required to
 * create, inspect or remove lab directories. The base directory has a predictable name, so it
 * must belong to this user alone; otherwise another user could replace the sockets in it. */
static int
lock_base (gboolean create, GError **error)
{
  g_autofree char *base = lab_dirs_base ();
  int fd;

  do
    {
      if (create && g_mkdir_with_parents (base, 0700) < 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", base) - 1;
      if (!create && !g_file_test (base, G_FILE_TEST_EXISTS))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "'%s' does not exist", base);
          return -1;
        }
      fd = lock_dir (base);
    }
  while (fd < 0 && (errno == EAGAIN || (create && errno == ENOENT)));
  int code = errno;
  /* Check the base directory only after locking it, because another lab that stops may remove
   * the directory while it is unlocked. */
  if (!check_base (base, error))
    {
      inf_fd_clear (&fd);
      return -1;
    }
  errno = code;
  return fd >= 0 ? fd : inf_error_set_errno (error, INF_ERROR_FAILED, "%s", base) - 1;
}

/**
 * inf_lab_dirs_lab:
 *
 * Returns: (transfer full): the path of the lab's directory, which may not exist
 */
char *
inf_lab_dirs_lab (const char *name)
{
  g_autofree char *base = lab_dirs_base ();

  return g_build_filename (base, name, NULL);
}

/**
 * inf_lab_dirs_host:
 *
 * Returns: (transfer full): the path of the host's directory
 */
char *
inf_lab_dirs_host (const char *lab_dir, const char *host)
{
  return g_build_filename (lab_dir, "hosts", host, NULL);
}

static int
try_lock (const char *lab_dir, int flags)
{
  g_autofree char *path = g_build_filename (lab_dir, LOCK_NAME, NULL);
  int fd = open (path, flags | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0600);

  if (fd < 0)
    return -1;
  if (flock (fd, LOCK_EX | LOCK_NB) == 0)
    return fd;
  close (fd);
  errno = EWOULDBLOCK;
  return -1;
}

static int
claim_locked (const char *lab_dir, GError **error)
{
  g_autofree char *name = g_path_get_basename (lab_dir);
  g_autofree char *hosts = g_build_filename (lab_dir, "hosts", NULL);
  int fd;

  if (mkdir (lab_dir, 0700) < 0 && errno != EEXIST)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", lab_dir) - 1;
  fd = try_lock (lab_dir, O_CREAT);
  if (fd < 0 && errno == EWOULDBLOCK)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_EXISTS,
                   "lab '%s' is already running; stop it or choose another --name", name);
      return -1;
    }
  if (fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", lab_dir) - 1;
  if (!inf_tree_remove (hosts, error))
    {
      close (fd);
      return -1;
    }
  return fd;
}

/**
 * inf_lab_dirs_claim:
 *
 * Locks @lab_dir for this process and removes any files that a killed lab left in it.
 *
 * Returns: the lock descriptor, which marks the lab as running while it is open; or -1 with
 *   %INF_ERROR_EXISTS if a running lab uses the directory, or %INF_ERROR_DENIED if other users can
 *   write to the base directory
 */
int
inf_lab_dirs_claim (const char *lab_dir, GError **error)
{
  inf_autofd int base_fd = lock_base (TRUE, error);

  return base_fd < 0 ? -1 : claim_locked (lab_dir, error);
}

/**
 * inf_lab_dirs_release:
 * @lock_fd: the result of inf_lab_dirs_claim(); this function closes it
 *
 * Removes @lab_dir, and its parent directory if that becomes empty. The parent is derived from
 * @lab_dir, not from the UID, because the UID differs inside a user namespace. If @lab_dir was
 * already removed, a new directory with the same name belongs to another lab and is left alone.
 */
gboolean
inf_lab_dirs_release (const char *lab_dir, int lock_fd, GError **error)
{
  g_autofree char *base = g_path_get_dirname (lab_dir);
  g_autofree char *lock = g_build_filename (lab_dir, LOCK_NAME, NULL);
  g_autofree char *hosts = g_build_filename (lab_dir, "hosts", NULL);

  /* This can take minutes, so it must not hold the lock that other labs need to start. */
  if (is_same_file (lock_fd, lock))
    inf_tree_remove (hosts, NULL);
  inf_autofd int base_fd = lock_dir (base);
  gboolean removed = !is_same_file (lock_fd, lock) || inf_tree_remove (lab_dir, error);

  rmdir (base);
  close (lock_fd);
  return removed;
}

static gboolean
is_alive_locked (const char *lab_dir)
{
  int fd = try_lock (lab_dir, 0);

  if (fd < 0)
    return errno == EWOULDBLOCK;
  close (fd);
  return FALSE;
}

/* Lists the entries of the base directory that are valid lab names. */
static GPtrArray *
lab_names (void)
{
  g_autofree char *base = lab_dirs_base ();
  g_autoptr (GDir) dir = g_dir_open (base, 0, NULL);
  GPtrArray *names = g_ptr_array_new_with_free_func (g_free);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    if (inf_lab_names_is_valid_lab (name))
      g_ptr_array_add (names, g_strdup (name));
  return names;
}

/**
 * inf_lab_dirs_list:
 *
 * Returns: (transfer full) (nullable): the sorted names of this user's running labs
 */
char **
inf_lab_dirs_list (GError **error)
{
  g_autoptr (GError) local = NULL;
  g_autoptr (GPtrArray) names = NULL;
  GPtrArray *alive;
  inf_autofd int base_fd = lock_base (FALSE, &local);

  if (base_fd < 0 && !inf_error_is_not_found (local))
    {
      g_propagate_error (error, g_steal_pointer (&local));
      return NULL;
    }
  names = lab_names ();
  alive = g_ptr_array_new ();
  for (guint i = 0; i < names->len; i++)
    {
      g_autofree char *dir = inf_lab_dirs_lab (names->pdata[i]);
      if (is_alive_locked (dir))
        g_ptr_array_add (alive, g_strdup (names->pdata[i]));
    }
  g_ptr_array_sort (alive, inf_compare_strings);
  g_ptr_array_add (alive, NULL);
  return (char **)g_ptr_array_free (alive, FALSE);
}

/**
 * inf_lab_dirs_sweep:
 *
 * Removes the files of labs that were killed and could not clean up.
 */
void
inf_lab_dirs_sweep (void)
{
  g_autofree char *base = lab_dirs_base ();
  g_autoptr (GPtrArray) names = NULL;
  inf_autofd int base_fd = lock_base (FALSE, NULL);

  if (base_fd < 0)
    return;
  names = lab_names ();
  for (guint i = 0; i < names->len; i++)
    {
      g_autofree char *dir = inf_lab_dirs_lab (names->pdata[i]);
      g_autoptr (GError) error = NULL;
      int fd = try_lock (dir, 0);

      if (fd < 0)
        continue;
      if (!inf_tree_remove (dir, &error))
        g_warning ("cannot remove the files of stopped lab '%s': %s", (char *)names->pdata[i],
                   error->message);
      close (fd);
    }
  rmdir (base);
}
