#include "tasks/inf-input-file.h"

#include "tasks/inf-builtin-memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/**
 * inf_input_file_read:
 * @path: a file or pipe, or "-" for standard input
 * @error: %INF_BUILTIN_IO, or %INF_BUILTIN_BAD_DATA if there are more than @max_bytes
 *
 * Returns: (transfer full) (nullable): the contents, followed by a NUL byte
 */
char *
inf_input_file_read (const char *path, size_t max_bytes, size_t *ret_size_bytes,
                     InfBuiltinError *error)
{
  int fd = strcmp (path, "-") == 0 ? dup (STDIN_FILENO) : open (path, O_RDONLY | O_CLOEXEC);
  size_t size_bytes = 0, capacity = 1 << 16;
  char *text = inf_builtin_alloc (capacity, 1);
  ssize_t n = fd < 0 ? -1 : 1;

  while (size_bytes <= max_bytes && (n > 0 || (n < 0 && fd >= 0 && errno == EINTR)))
    {
      if (size_bytes + 1 == capacity)
        text = inf_builtin_realloc (text, capacity *= 2, 1);
      n = read (fd, text + size_bytes, capacity - 1 - size_bytes);
      size_bytes += n > 0 ? (size_t)n : 0;
    }
  if (n < 0)
    inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot read input '%.380s': %s", path,
                           strerror (errno));
  else if (n > 0)
    inf_builtin_error_set (error, INF_BUILTIN_BAD_DATA, "input '%.380s' is larger than %zu bytes",
                           path, max_bytes);
  if (fd >= 0)
    close (fd);
  if (n != 0)
    {
      free (text);
      return NULL;
    }
  text[size_bytes] = '\0';
  *ret_size_bytes = size_bytes;
  return text;
}
