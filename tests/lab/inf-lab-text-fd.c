#include "tests/lab/inf-lab-text-fd.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* In-memory files for a program's input and output. Unlike a pipe, such a file cannot fill up,
 * so it need not be read while the program runs. */

/**
 * inf_lab_text_fd_new:
 *
 * Returns: a descriptor of an in-memory file that contains @text, at offset 0
 */
int
inf_lab_text_fd_new (const char *text)
{
  int fd = memfd_create ("infinity-lab", MFD_CLOEXEC);
  gsize length = strlen (text);

  if (fd >= 0 && (pwrite (fd, text, length, 0) != (gssize)length))
    {
      close (fd);
      return -1;
    }
  return fd;
}

/**
 * inf_lab_text_fd_take:
 *
 * Reads and closes a descriptor from inf_lab_text_fd_new().
 *
 * Returns: (transfer full): the contents, up to the first NUL
 */
char *
inf_lab_text_fd_take (int fd)
{
  GString *text = g_string_new (NULL);
  char buffer[4096];
  gssize n;

  while (fd >= 0 && (n = pread (fd, buffer, sizeof buffer, (off_t)text->len)) > 0)
    g_string_append_len (text, buffer, n);
  if (fd >= 0)
    close (fd);
  return g_string_free (text, FALSE);
}
