#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* Writes all of @data to the blocking descriptor @fd. Sets errno on failure, after which a part may
 * have been written. */
gboolean
inf_fd_write_all (int fd, const void *data, gsize size_bytes)
{
  for (gsize done = 0; done < size_bytes;)
    {
      gssize n = write (fd, (const char *)data + done, size_bytes - done);
      if (n < 0 && errno != EINTR)
        return FALSE;
      done += (gsize)MAX (n, 0);
    }
  return TRUE;
}

/* Like inf_fd_write_all(), but at @offset bytes from the start of a file. */
gboolean
inf_fd_pwrite_all (int fd, const void *data, gsize size_bytes, guint64 offset)
{
  for (gsize done = 0; done < size_bytes;)
    {
      gssize n = pwrite (fd, (const char *)data + done, size_bytes - done, (off_t)(offset + done));
      if (n < 0 && errno != EINTR)
        return FALSE;
      done += (gsize)MAX (n, 0);
    }
  return TRUE;
}

/* Closes *@fd unless it is negative, and sets it to -1. Preserves errno. */
void
inf_fd_clear (int *fd)
{
  int saved = errno;

  if (*fd >= 0)
    close (g_steal_fd (fd));
  errno = saved;
}

/* Blocks until the file or directory at @path is on disk. Sets errno on failure. */
gboolean
inf_fd_sync_path (const char *path)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);

  /* Some network file systems cannot sync a directory. */
  return fd >= 0 && (fsync (fd) == 0 || errno == EINVAL);
}
