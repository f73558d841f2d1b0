#include "grid/runtime/preload/inf-directory-move.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* An overlay cannot rename a directory of its layers. Programs may hide that error, or meet it
 * after hours, so infinity-opens.so moves the entries instead. Unlike rename(), that is not atomic.
 */

#define DIRECTORY_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

static bool
try_rename (int from_dir, const char *from, int to_dir, const char *to)
{
  return syscall (SYS_renameat2, from_dir, from, to_dir, to, 0) == 0;
}

/* Moves the entries, mode and time of @from to the directory @to, and removes @from. */
static bool
move_entries (int from_dir, const char *from, int to_dir, const char *to)
{
  int from_fd = openat (from_dir, from, DIRECTORY_FLAGS),
      to_fd = openat (to_dir, to, DIRECTORY_FLAGS);
  DIR *stream = fdopendir (from_fd);
  struct statx info = { 0 };
  bool is_moved
      = stream && syscall (SYS_statx, from_fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS, &info) == 0;

  for (const struct dirent *entry; is_moved && (entry = readdir (stream));)
    {
      const char *name = entry->d_name;

      if (strcmp (name, ".") == 0 || strcmp (name, "..") == 0
          || try_rename (from_fd, name, to_fd, name))
        continue;
      /* The directory exists already if a failed move is being undone. */
      is_moved
          = (errno == ENOTEMPTY || (errno == EXDEV && mkdirat (to_fd, name, info.stx_mode) == 0))
            && move_entries (from_fd, name, to_fd, name);
    }
  const struct timespec times[]
      = { { 0, UTIME_OMIT }, { info.stx_mtime.tv_sec, info.stx_mtime.tv_nsec } };
  is_moved = is_moved && fchmod (to_fd, info.stx_mode) == 0 && futimens (to_fd, times) == 0;
  if (stream)
    closedir (stream);
  close (to_fd);
  return is_moved && unlinkat (from_dir, from, AT_REMOVEDIR) == 0;
}

/* Continues a renameat() that has failed with EXDEV, and returns as that does. The error remains if
 * the paths really are on different mounts. */
int
inf_directory_move (int from_dir, const char *from, int to_dir, const char *to)
{
  int fd = openat (from_dir, from, DIRECTORY_FLAGS), code = EXDEV;
  char empty[64];

  /* Renaming an empty directory in its place lets the kernel check the destination. */
  snprintf (empty, sizeof empty, "../.infinity-move-%ld", syscall (SYS_gettid));
  if (fd >= 0 && mkdirat (fd, empty, 0755) == 0)
    {
      if (!try_rename (fd, empty, to_dir, to))
        {
          code = errno;
          unlinkat (fd, empty, AT_REMOVEDIR);
        }
      else if (move_entries (from_dir, from, to_dir, to))
        code = 0;
      else
        move_entries (to_dir, to, from_dir, from);
    }
  close (fd);
  errno = code;
  return code == 0 ? 0 : -1;
}
