#include "common/inf-dir.h"

#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

/* Does not follow @name if it is a link. Sets errno on failure. */
DIR *
inf_dir_open (int parent_fd, const char *name)
{
  int fd = openat (parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  DIR *dir = fd >= 0 ? fdopendir (fd) : NULL;

  if (!dir)
    inf_fd_clear (&fd);
  return dir;
}

/* Like readdir(), but skips "." and "..", and sets errno to 0 at the end. @dir may be %NULL. */
struct dirent *
inf_dir_read (DIR *dir)
{
  for (struct dirent *entry; errno = 0, dir && (entry = readdir (dir));)
    if (!g_str_equal (entry->d_name, ".") && !g_str_equal (entry->d_name, ".."))
      return entry;
  return NULL;
}

gboolean
inf_dir_has_entry (const char *dir, const char *name)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);

  return g_file_test (path, G_FILE_TEST_EXISTS);
}

/**
 * inf_dir_has_marker:
 * @marker: a name that gives @dir a role, such as "Makefile". That of a folder ends with "/"
 *
 * An entry of another kind is no marker, and neither is a dangling link. A host can return those
 * under names that it could not give to a file.
 */
gboolean
inf_dir_has_marker (const char *dir, const char *marker)
{
  g_autofree char *path = g_build_filename (dir, marker, NULL);

  return inf_dir_has_marker_at (AT_FDCWD, path);
}

/* Like inf_dir_has_marker(), for a path that is relative to @dir_fd. */
gboolean
inf_dir_has_marker_at (int dir_fd, const char *marker)
{
  struct stat info;

  if (fstatat (dir_fd, marker, &info, 0) != 0)
    return FALSE;
  return g_str_has_suffix (marker, "/") ? S_ISDIR (info.st_mode) : S_ISREG (info.st_mode);
}

static gboolean
is_on_overlay (int dir_fd, const char *path)
{
  inf_autofd int fd = openat (dir_fd, *path ? path : ".", O_PATH | O_CLOEXEC);
  struct statfs info;

  return fd >= 0 && fstatfs (fd, &info) == 0 && info.f_type == OVERLAYFS_SUPER_MAGIC;
}

/**
 * inf_dir_identify:
 * @dir_fd: where a relative @path starts, or `AT_FDCWD`
 * @path: links are followed; "" is @dir_fd itself
 *
 * Tells a directory from a later one at the same path, by its inode and its birth time. The device
 * is left out, because its number can change after a restart. Without birth times, inode numbers
 * may not be stable either, as on FAT and many FUSE file systems, so all directories look alike.
 *
 * Returns: (transfer full) (nullable): a text to compare, or %NULL if @path is not a directory
 */
char *
inf_dir_identify (int dir_fd, const char *path)
{
  struct statx info;

  if (statx (dir_fd, path, AT_EMPTY_PATH, STATX_TYPE | STATX_INO | STATX_BTIME, &info) != 0
      || !S_ISDIR (info.stx_mode))
    return NULL;
  if (!(info.stx_mask & STATX_BTIME))
    return g_strdup ("unknown");
  /* In a container, the first write to a directory of the image gives it a new birth time. */
  if (is_on_overlay (dir_fd, path))
    return g_strdup_printf ("%llu", (unsigned long long)info.stx_ino);
  return g_strdup_printf ("%llu-%lld.%09u", (unsigned long long)info.stx_ino,
                          (long long)info.stx_btime.tv_sec, info.stx_btime.tv_nsec);
}
