#include "cli/inf-terminal.h"

#include "cli/inf-text.h"
#include "common/inf-log-sanitizer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define CONTINUATION "  "

/* Data goes to standard output, and messages go to standard error. Both may contain bytes from
 * peers and jobs, so both are sanitized here before they reach a terminal. */

static InfLogSanitizer stdout_sanitizer;

gboolean
inf_terminal_is_stdout (void)
{
  return isatty (STDOUT_FILENO);
}

gboolean
inf_terminal_is_stderr (void)
{
  const char *term = g_getenv ("TERM");

  return isatty (STDERR_FILENO) && g_strcmp0 (term, "dumb") != 0;
}

/**
 * inf_terminal_get_width:
 *
 * Returns: the width of the terminal on @fd in columns, or 0 if it is unknown or @fd is not a
 *   terminal
 */
gsize
inf_terminal_get_width (int fd)
{
  struct winsize size = { 0 };

  if (!isatty (fd) || ioctl (fd, TIOCGWINSZ, &size) != 0)
    return 0;
  return size.ws_col;
}

/**
 * inf_terminal_wants_color:
 *
 * Returns: whether standard error is a terminal and `NO_COLOR` is unset or empty
 *   (https://no-color.org)
 */
gboolean
inf_terminal_wants_color (void)
{
  const char *no_color = g_getenv ("NO_COLOR");

  return inf_terminal_is_stderr () && !(no_color && *no_color);
}

/**
 * inf_terminal_write:
 *
 * Writes untrusted bytes to standard output: sanitized to a terminal, and unchanged to a file or
 * pipe. A character may be split across calls.
 *
 * Returns: %FALSE with errno set if the write failed
 */
gboolean
inf_terminal_write (const void *data, gsize size_bytes)
{
  if (!inf_terminal_is_stdout ())
    return size_bytes == 0 || fwrite (data, 1, size_bytes, stdout) == size_bytes;
  g_autoptr (GString) safe = g_string_new (NULL);
  /* Escape sequences stay visible, so that a file cannot hide text in them. */
  for (const guint8 *at = data; size_bytes-- > 0; at++)
    if (*at == '\033')
      inf_log_sanitizer_feed (&stdout_sanitizer, (const guint8 *)"\\x1b", 4, safe, NULL);
    else
      inf_log_sanitizer_feed (&stdout_sanitizer, at, 1, safe, NULL);
  /* Unlike a progress bar, data must not overwrite its line. */
  return fputs (g_strdelimit (safe->str, "\r", '\n'), stdout) >= 0;
}

/* Writes @text as inf_terminal_write() does. inf_terminal_flush() reports errors. */
void
inf_terminal_print (const char *text)
{
  inf_terminal_write (text, strlen (text));
}

/* Returns whether all of standard output has been written. */
gboolean
inf_terminal_flush (void)
{
  g_autoptr (GString) rest = g_string_new (NULL);

  inf_log_sanitizer_finish (&stdout_sanitizer, rest);
  fputs (rest->str, stdout);
  return fflush (stdout) == 0 && !ferror (stdout);
}

/**
 * inf_terminal_message:
 *
 * Writes a message and a final newline to standard error. Each line is escaped for a terminal.
 */
void
inf_terminal_message (const char *format, ...)
{
  g_autofree char *text = NULL;
  g_auto (GStrv) lines = NULL;
  va_list args;

  va_start (args, format);
  text = g_strdup_vprintf (format, args);
  va_end (args);

  lines = g_strsplit (text, "\n", -1);
  for (guint i = 0; lines[i]; i++)
    {
      g_autofree char *line = inf_text_make_safe (lines[i]);
      fprintf (stderr, "%s\n", line);
    }
}

/* Like inf_terminal_message(), but on a terminal, lines that are too long break between words. The
 * rest is indented, so that a host's words cannot start a line and pass for a hint. */
void
inf_terminal_message_wrapped (const char *text)
{
  gsize width = inf_terminal_get_width (STDERR_FILENO);
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  for (guint i = 0; lines[i]; i++)
    {
      g_autofree char *line = inf_text_make_safe (lines[i]);
      g_autoptr (GString) out = g_string_new (NULL);

      if (width > strlen (CONTINUATION) && inf_text_get_width (line) > width)
        {
          inf_text_append_wrapped (out, line, 0, width - strlen (CONTINUATION));
          g_string_truncate (out, out->len - 1);
          g_string_replace (out, "\n", "\n" CONTINUATION, 0);
        }
      else
        g_string_assign (out, line);
      fprintf (stderr, "%s\n", out->str);
    }
}

/**
 * inf_terminal_confirm:
 *
 * Asks a yes-or-no question whose default answer is no.
 *
 * Returns: %TRUE only if there is a terminal and the user answered yes
 */
gboolean
inf_terminal_confirm (const char *question)
{
  char answer[64];

  if (!isatty (STDIN_FILENO) || !inf_terminal_is_stderr ())
    return FALSE;
  g_printerr ("%s [y/N] ", question);
  return read (STDIN_FILENO, answer, sizeof answer) > 0 && g_ascii_tolower (answer[0]) == 'y';
}
