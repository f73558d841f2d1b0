#include "cli/inf-passphrase.h"

#include "common/inf-error.h"
#include "common/inf-interrupt.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* Passphrases and other secrets are read from the terminal without echo, or from a file descriptor
 * for scripts. Other users could read them in a command line. */

#define MAX_BYTES 4096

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

/* Reads one byte at a time, so that the next line remains available to the next reader. The
 * character @interrupt aborts the input. */
static char *
read_line (int fd, int interrupt, const char *noun, GError **error)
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
      if ((guchar)line[length] == interrupt)
        {
          inf_interrupt_note_key (fd);
          break;
        }
      if (line[length] == '\n')
        {
          line[length] = '\0';
          return line;
        }
      length++;
    }
  if (n_read == 0 && length > 0)
    return line;
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "cannot read the %s: %s", noun,
               n_read < 0            ? g_strerror (errno)
               : length == MAX_BYTES ? "the line is too long"
               : n_read > 0          ? "interrupted"
                                     : "unexpected end of input");
  inf_passphrase_wipe (line);
  return NULL;
}

/* Ctrl+C ends the line instead of sending a signal, so that the echo is always restored. */
static char *
read_hidden (int terminal, int prompt_fd, const char *prompt, const char *noun, GError **error)
{
  struct termios shown, hidden;

  if (tcgetattr (terminal, &shown) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot prompt for the %s", noun);
      return NULL;
    }
  hidden = shown;
  hidden.c_lflag &= ~(tcflag_t)(ECHO | ECHONL | ISIG);
  hidden.c_cc[VEOL] = shown.c_cc[VINTR];
  tcsetattr (terminal, TCSAFLUSH, &hidden);
  dprintf (prompt_fd, "%s: ", prompt);
  char *line = read_line (terminal, shown.c_cc[VINTR], noun, error);
  tcsetattr (terminal, TCSAFLUSH, &shown);
  dprintf (prompt_fd, "\n");
  return line;
}

static char *
read_from_terminal (const char *prompt, GError **error)
{
  int terminal = open ("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);

  if (terminal < 0)
    {
      g_set_error_literal (
          error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
          "cannot prompt for the passphrase without a terminal; use --passphrase-fd");
      return NULL;
    }
  char *line = read_hidden (terminal, terminal, prompt, "passphrase", error);
  close (terminal);
  return line;
}

static char *
require_utf8 (char *line, const char *noun, GError **error)
{
  if (!line || g_utf8_validate (line, -1, NULL))
    return line;
  inf_passphrase_wipe (line);
  inf_error_set (error, INF_ERROR_INVALID, "the %s is not valid UTF-8", noun);
  return NULL;
}

/**
 * inf_passphrase_read_stdin:
 * @prompt: the name of the secret, such as "Invite code or token"
 *
 * Reads a secret from standard input, with a prompt and without echo if that is a terminal.
 *
 * Returns: (transfer full) (nullable): one line; free it with inf_passphrase_wipe()
 */
char *
inf_passphrase_read_stdin (const char *prompt, GError **error)
{
  g_autofree char *noun = g_ascii_strdown (prompt, -1);
  char *line = isatty (STDIN_FILENO)
                   ? read_hidden (STDIN_FILENO, STDERR_FILENO, prompt, noun, error)
                   : read_line (STDIN_FILENO, EOF, noun, error);

  return require_utf8 (line, noun, error);
}

/**
 * inf_passphrase_read:
 * @fd: the descriptor to read a line from, or -1 to prompt on the terminal
 *
 * Returns: (transfer full) (nullable): the passphrase; free it with inf_passphrase_wipe()
 */
char *
inf_passphrase_read (int fd, const char *prompt, GError **error)
{
  char *passphrase
      = fd >= 0 ? read_line (fd, EOF, "passphrase", error) : read_from_terminal (prompt, error);

  return require_utf8 (passphrase, "passphrase", error);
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
