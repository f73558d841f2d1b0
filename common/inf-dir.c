#include "common/inf-dir.h"

#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>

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
