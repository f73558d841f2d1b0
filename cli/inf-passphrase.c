#include "cli/inf-passphrase.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* A passphrase is read from the terminal without echo, or from a file descriptor for scripts. It
 * is never a command-line argument, because other users could read it there. */

#define MAX_BYTES 1024

/**
 * inf_passphrase_wipe:
 * @passphrase: (nullable): a result of inf_passphrase_read()
 *
 * Zeroes and frees @passphrase.
 */
void
inf_passphrase_wipe (char *passphrase)
{
  if (!passphrase)
    return;
  explicit_bzero (passphrase, MAX_BYTES + 1);
  g_free (passphrase);
}

/* Reads one byte at a time, so that the next line remains available to the next reader. */
static char *
read_line (int fd, GError **error)
{
  char *line = g_malloc0 (MAX_BYTES + 1);
  gssize n_read;
  gsize length = 0;

  while ((n_read = read (fd, line + length, 1)) != 0)
    {
      if (n_read < 0 && errno == EINTR)
        continue;
      if (n_read < 0 || length == MAX_BYTES)
        break;
      if (line[length] == '\n')
        {
          line[length] = '\0';
          return line;
        }
      length++;
    }
  if (n_read == 0 && length > 0)
    return line;
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "cannot read the passphrase: %s",
               n_read < 0            ? g_strerror (errno)
               : length == MAX_BYTES ? "the line is too long"
                                     : "unexpected end of input");
  inf_passphrase_wipe (line);
  return NULL;
}

static char *
read_from_terminal (const char *prompt, GError **error)
{
  int terminal = open ("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
  struct termios shown, hidden;
  char *line;

  if (terminal < 0 || tcgetattr (terminal, &shown) != 0)
    {
      g_set_error_literal (
          error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
          "cannot prompt for the passphrase without a terminal; use --passphrase-fd");
      if (terminal >= 0)
        close (terminal);
      return NULL;
    }
  hidden = shown;
  hidden.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
  hidden.c_lflag |= ECHONL;
  dprintf (terminal, "%s: ", prompt);
  tcsetattr (terminal, TCSAFLUSH, &hidden);
  line = read_line (terminal, error);
  tcsetattr (terminal, TCSAFLUSH, &shown);
  close (terminal);
  return line;
}

/**
 * inf_passphrase_read:
 * @fd: the descriptor to read a line from, or -1 to prompt on the terminal
 *
 * Reads a passphrase. Keyboard signals are disabled during the prompt so that the terminal is never
 * left without echo. Ctrl+C therefore becomes part of the passphrase; Ctrl+D aborts.
 *
 * Returns: (transfer full) (nullable): the passphrase; free it with inf_passphrase_wipe()
 */
char *
inf_passphrase_read (int fd, const char *prompt, GError **error)
{
  char *passphrase = fd >= 0 ? read_line (fd, error) : read_from_terminal (prompt, error);

  if (passphrase && !g_utf8_validate (passphrase, -1, NULL))
    {
      inf_passphrase_wipe (passphrase);
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the passphrase is not valid UTF-8");
      return NULL;
    }
  return passphrase;
}

/**
 * inf_passphrase_read_new:
 * @fd: the descriptor to read a line from, or -1 to prompt twice on the terminal
 *
 * Returns: (transfer full) (nullable): the passphrase; free it with inf_passphrase_wipe()
 */
char *
inf_passphrase_read_new (int fd, GError **error)
{
  char *passphrase = inf_passphrase_read (fd, "New passphrase", error);
  char *repeated
      = passphrase && fd < 0 ? inf_passphrase_read (fd, "Repeat passphrase", error) : NULL;
  gboolean is_same = passphrase && (fd >= 0 || (repeated && g_str_equal (passphrase, repeated)));

  if (repeated && !is_same)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "the passphrases do not match");
  inf_passphrase_wipe (repeated);
  if (is_same)
    return passphrase;
  inf_passphrase_wipe (passphrase);
  return NULL;
}
