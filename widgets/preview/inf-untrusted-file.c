#include "widgets/preview/inf-untrusted-file.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gi18n.h>
#include <sys/stat.h>
#include <unistd.h>

/* Safe read access to an untrusted file, such as a job's output. The name cannot escape its
 * directory, symbolic links are not followed, and only regular files are accepted. The file is
 * not memory-mapped, because it may shrink. */

struct _InfUntrustedFile
{
  int fd;
  struct stat opened;
};

static gboolean
is_plain (const char *component)
{
  return *component && !g_str_equal (component, ".") && !g_str_equal (component, "..");
}

static gboolean
fail_to_open (GError **error, int code, const char *name)
{
  g_set_error (error, G_IO_ERROR, g_io_error_from_errno (code), "%s: %s", name, g_strerror (code));
  return FALSE;
}

/* Opens @name one component at a time, rejecting "..". Returns -1 and sets errno on failure. */
static int
open_beneath (const char *directory, const char *name)
{
  g_auto (GStrv) components = g_strsplit (name, "/", -1);
  int fd = open (directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  for (guint i = 0; fd >= 0 && components[i]; i++)
    {
      int kind = components[i + 1] ? O_DIRECTORY : O_NONBLOCK | O_NOCTTY;
      int next = -1;
      int problem = EINVAL;

      if (is_plain (components[i]))
        {
          next = openat (fd, components[i], O_RDONLY | O_CLOEXEC | O_NOFOLLOW | kind);
          problem = errno;
        }
      close (fd);
      errno = problem;
      fd = next;
    }
  return fd;
}

/**
 * inf_untrusted_file_open:
 * @directory: (type filename): a trusted directory
 * @name: an untrusted path relative to @directory
 * @error: a #GIOErrorEnum
 *
 * Returns: (transfer full) (nullable): the open file
 */
InfUntrustedFile *
inf_untrusted_file_open (const char *directory, const char *name, GError **error)
{
  g_autofree char *shown = g_utf8_make_valid (name, -1);
  int fd = *directory && *name ? open_beneath (directory, name) : -1;

  if (fd < 0)
    {
      fail_to_open (error, *directory && *name ? errno : EINVAL, shown);
      return NULL;
    }
  return inf_untrusted_file_new_take (fd, shown, error);
}

/* Like inf_untrusted_file_open(), but takes the open @fd. @name is for the error message. */
InfUntrustedFile *
inf_untrusted_file_new_take (int fd, const char *name, GError **error)
{
  InfUntrustedFile *file;
  struct stat opened;

  if (fstat (fd, &opened) != 0 || !S_ISREG (opened.st_mode))
    {
      close (fd);
      /* Translators: %s is a file name */
      g_set_error (error, G_IO_ERROR, G_IO_ERROR_NOT_REGULAR_FILE, _ ("%s is not a regular file"),
                   name);
      return NULL;
    }
  file = g_new0 (InfUntrustedFile, 1);
  file->fd = fd;
  file->opened = opened;
  return file;
}

void
inf_untrusted_file_free (InfUntrustedFile *file)
{
  if (!file)
    return;
  close (file->fd);
  g_free (file);
}

/* Returns the size in bytes at the time the file was opened. */
guint64
inf_untrusted_file_get_size (const InfUntrustedFile *file)
{
  return (guint64)file->opened.st_size;
}

/**
 * inf_untrusted_file_read:
 *
 * Reads up to @n_bytes at @offset. This function is thread-safe.
 *
 * Returns: the number of bytes read, which is less than @n_bytes at the end of the file or on error
 */
gsize
inf_untrusted_file_read (const InfUntrustedFile *file, guint64 offset, gpointer buffer,
                         gsize n_bytes)
{
  gsize n_read = 0;

  while (n_read < n_bytes)
    {
      ssize_t n
          = pread (file->fd, (char *)buffer + n_read, n_bytes - n_read, (off_t)(offset + n_read));
      if (n < 0 && errno == EINTR)
        continue;
      if (n <= 0)
        break;
      n_read += (gsize)n;
    }
  return n_read;
}
