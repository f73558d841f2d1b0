#include "cli/job/inf-log-output.h"

#include "common/inf-error.h"
#include "common/inf-log-sanitizer.h"
#include "libinfinity/views/inf-report-filter.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Writes a job's log: unchanged to a file or pipe, and sanitized to a terminal. Programs report
 * progress in lines that start with "@infinity". Those lines are removed on a terminal, and from
 * outputs created with inf_log_output_new_for_data(). */

struct _InfLogOutput
{
  int fd;
  InfLogSanitizer sanitizer; /* used only on a terminal */
  gboolean drops_reports;
  InfReportFilter reports;
  gboolean is_inside_line;
  gboolean has_written;
  gboolean is_pipe;
  gboolean shares_stderr; /* @fd and stderr are the same file or terminal */
};

/**
 * inf_log_output_new:
 * @fd: standard output or standard error; it is never closed
 */
InfLogOutput *
inf_log_output_new (int fd)
{
  InfLogOutput *output = g_new0 (InfLogOutput, 1);
  struct stat own, errors;

  if (fstat (fd, &own) == 0 && fstat (STDERR_FILENO, &errors) == 0)
    {
      output->is_pipe = S_ISFIFO (own.st_mode) || S_ISSOCK (own.st_mode);
      /* Also accept any two terminals, because /dev/tty is the same terminal under another
       * inode. */
      output->shares_stderr = (own.st_dev == errors.st_dev && own.st_ino == errors.st_ino)
                              || (isatty (fd) && isatty (STDERR_FILENO));
    }
  output->fd = fd;
  output->drops_reports = isatty (fd);
  output->sanitizer.is_for_terminal = isatty (fd);
  return output;
}

/**
 * inf_log_output_new_for_data:
 *
 * Like inf_log_output_new(), but removes progress lines even if @fd is not a terminal.
 */
InfLogOutput *
inf_log_output_new_for_data (int fd)
{
  InfLogOutput *output = inf_log_output_new (fd);

  output->drops_reports = TRUE;
  return output;
}

/* Has the same effect, for a workflow, whose reports are not the program's. */
void
inf_log_output_drop_reports (InfLogOutput *output)
{
  output->drops_reports |= !output->has_written;
}

static gboolean
write_all (InfLogOutput *output, const char *data, gsize size_bytes, GError **error)
{
  if (size_bytes)
    {
      output->is_inside_line = output->sanitizer.is_for_terminal ? output->sanitizer.is_inside_line
                                                                 : data[size_bytes - 1] != '\n';
      output->has_written = TRUE;
    }
  while (size_bytes)
    {
      gssize written = write (output->fd, data, size_bytes);
      if (written >= 0)
        {
          data += written;
          size_bytes -= (gsize)written;
        }
      else if (errno == EAGAIN)
        {
          struct pollfd wait = { .fd = output->fd, .events = POLLOUT };
          poll (&wait, 1, 1000);
        }
      /* The terminal was closed. Ignore the write error; the SIGHUP handler decides whether to
       * cancel the job. */
      else if (errno == EIO && output->sanitizer.is_for_terminal)
        return TRUE;
      else if (errno != EINTR)
        {
          int saved = errno;
          g_set_error (error, saved == EPIPE ? G_FILE_ERROR : INF_ERROR,
                       saved == EPIPE ? G_FILE_ERROR_PIPE : INF_ERROR_FAILED,
                       "cannot write the job's output: %s", g_strerror (saved));
          return FALSE;
        }
    }
  return TRUE;
}

static void
reset_colors (InfLogOutput *output)
{
  static const char reset[] = "\033[0m";

  if (!inf_log_style_is_plain (&output->sanitizer.style))
    write_all (output, reset, sizeof reset - 1, NULL);
  output->sanitizer.style = (InfLogStyle){ 0 };
}

void
inf_log_output_free (InfLogOutput *output)
{
  if (output)
    reset_colors (output);
  g_free (output);
}

/**
 * inf_log_output_write:
 * @bytes: the next part of the log
 * @error: %G_FILE_ERROR_PIPE if the reader closed the pipe, otherwise %INF_ERROR_FAILED
 */
gboolean
inf_log_output_write (InfLogOutput *output, GBytes *bytes, GError **error)
{
  g_autoptr (GByteArray) plain = NULL;
  g_autoptr (GString) safe = NULL;
  gsize size_bytes;
  const char *data = g_bytes_get_data (bytes, &size_bytes);

  /* Flush stdio first to keep the output in order. */
  fflush (output->fd == STDOUT_FILENO ? stdout : stderr);
  if (!output->drops_reports)
    return write_all (output, data, size_bytes, error);
  plain = g_byte_array_new ();
  safe = g_string_new (NULL);
  /* Binary data, such as an archive of logs, can contain lines that look like reports. */
  gsize n_text
      = output->sanitizer.is_for_terminal || !data ? size_bytes : strnlen (data, size_bytes);
  inf_report_filter_feed (&output->reports, (const guint8 *)data, n_text, plain);
  if (n_text < size_bytes)
    {
      inf_report_filter_finish (&output->reports, plain);
      g_byte_array_append (plain, (const guint8 *)data + n_text, (guint)(size_bytes - n_text));
      output->drops_reports = FALSE;
    }
  if (!output->sanitizer.is_for_terminal)
    return write_all (output, (const char *)plain->data, plain->len, error);
  inf_log_sanitizer_feed (&output->sanitizer, plain->data, plain->len, safe, NULL);
  return write_all (output, safe->str, safe->len, error);
}

/**
 * inf_log_output_finish:
 *
 * Writes any buffered bytes at the end of the log. On a terminal, also resets the colors and ends
 * the last line.
 */
gboolean
inf_log_output_finish (InfLogOutput *output, GError **error)
{
  g_autoptr (GByteArray) plain = NULL;
  g_autoptr (GString) rest = NULL;

  if (!output->drops_reports)
    return TRUE;
  plain = g_byte_array_new ();
  rest = g_string_new (NULL);
  inf_report_filter_finish (&output->reports, plain);
  if (!output->sanitizer.is_for_terminal)
    return write_all (output, (const char *)plain->data, plain->len, error);
  reset_colors (output);
  inf_log_sanitizer_feed (&output->sanitizer, plain->data, plain->len, rest, NULL);
  inf_log_sanitizer_finish (&output->sanitizer, rest);
  if (output->sanitizer.is_inside_line)
    g_string_append_c (rest, '\n');
  output->sanitizer.is_inside_line = FALSE;
  return write_all (output, rest->str, rest->len, error);
}

/**
 * inf_log_output_allows_status_line:
 *
 * Returns: whether the terminal's last line can be overwritten without erasing any of the output.
 *   The reader of a pipe, such as tee, may print the output on the terminal at any time
 */
gboolean
inf_log_output_allows_status_line (InfLogOutput *output)
{
  if (output->is_pipe)
    return !output->has_written;
  /* The status line would take on the program's colors, and then reset them. */
  return !output->shares_stderr
         || (!output->is_inside_line && inf_log_style_is_plain (&output->sanitizer.style));
}

/* Resets the colors and ends an incomplete line, so that a message can follow on standard error. */
void
inf_log_output_end_line (InfLogOutput *output)
{
  reset_colors (output);
  output->sanitizer.is_inside_line &= !output->shares_stderr;
  if (output->shares_stderr && output->is_inside_line)
    write_all (output, "\n", 1, NULL);
}
