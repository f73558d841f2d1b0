#include "common/inf-limited-file.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <fcntl.h>
#include <unistd.h>

#define BLOCK_BYTES 65536

/**
 * inf_limited_file_read:
 * @path: may be a pipe or a device, which has no size to check first
 * @error: %INF_ERROR_INVALID, which names the file and the limit
 *
 * Reads a whole file that the user has named. Blocks.
 *
 * Returns: (transfer full) (nullable): the content, followed by a NUL
 */
char *
inf_limited_file_read (const char *path, guint max_mib, gsize *ret_size_bytes, GError **error)
{
  /* A socket cannot be opened through /dev/stdin, and a file would start again. */
  inf_autofd int fd = g_str_equal (path, "/dev/stdin") ? fcntl (STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                                       : open (path, O_RDONLY | O_CLOEXEC);
  g_autoptr (GString) data = g_string_new (nullptr);
  gssize n_read = fd < 0 ? -1 : 1;

  while (n_read > 0)
    {
      char block[BLOCK_BYTES];

      n_read = TEMP_FAILURE_RETRY (read (fd, block, sizeof block));
      if (n_read > 0 && data->len + (gsize)n_read > (gsize)max_mib << 20)
        {
          inf_error_set (error, INF_ERROR_INVALID,
                         "cannot read '%s': it is larger than the limit of %u MiB", path, max_mib);
          return nullptr;
        }
      if (n_read > 0)
        g_string_append_len (data, block, n_read);
    }
  if (n_read < 0)
    {
      inf_error_set_errno (error, INF_ERROR_INVALID, "cannot read '%s'", path);
      return nullptr;
    }
  *ret_size_bytes = data->len;
  return g_string_free (g_steal_pointer (&data), FALSE);
}
