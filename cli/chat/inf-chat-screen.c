#include "cli/chat/inf-chat-screen.h"

#include "cli/chat/inf-line-editor.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"

#include <glib-unix.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* The longest input line. It exceeds the message size limit, so that an oversized paste is
 * refused instead of being sent truncated. */
#define MAX_LINE_BYTES (65536 + 1024)
#define READ_SIZE_BYTES 4096
#define DEFAULT_WIDTH 80
/* Escape sequences to clear the line and to switch bracketed paste on and off (ECMA-48, xterm). */
#define CLEAR "\r\033[K"
#define PASTE_ON "\033[?2004h"
#define PASTE_OFF "\033[?2004l"

struct _InfChatScreen
{
  InfChatScreenFunc func;
  gpointer user_data;
  InfLineEditor *editor;
  char *status;
  struct termios saved_mode;
  guint source;
};

static void
draw_input_line (InfChatScreen *screen)
{
  gsize width = inf_terminal_get_width (STDOUT_FILENO);
  g_autofree char *safe = inf_text_make_safe (screen->status);
  gsize cursor;

  if (width == 0)
    width = DEFAULT_WIDTH;
  /* Reserve at least half of the line for input. */
  g_autofree char *status = inf_text_fit (safe, MAX (width / 2, 1));
  gsize taken = inf_text_get_width (status) + 2;
  gsize left = width > taken + 3 ? width - taken - 1 : 2;
  g_autofree char *line = inf_line_editor_render (screen->editor, left, &cursor);
  printf (CLEAR "%s> %s\r\033[%zuC", status, line, taken + cursor);
  fflush (stdout);
}

static gboolean
on_input (int fd, GIOCondition condition, gpointer user_data)
{
  InfChatScreen *screen = user_data;
  guint8 bytes[READ_SIZE_BYTES];
  gssize size = read (fd, bytes, sizeof bytes);
  gboolean is_changed = FALSE;

  if (size <= 0)
    {
      screen->source = 0;
      screen->func (NULL, screen->user_data);
      return G_SOURCE_REMOVE;
    }
  for (gssize i = 0; i < size; i++)
    {
      InfLineKey key = inf_line_editor_feed (screen->editor, bytes[i]);
      is_changed |= key != INF_LINE_NOTHING;
      if (key == INF_LINE_QUIT)
        screen->func (NULL, screen->user_data);
      else if (key == INF_LINE_ENTERED)
        {
          g_autofree char *line = inf_line_editor_take (screen->editor);
          screen->func (line, screen->user_data);
        }
    }
  if ((gsize)size < sizeof bytes)
    inf_line_editor_pause (screen->editor);
  if (is_changed && *inf_line_editor_get_text (screen->editor))
    screen->func ("", screen->user_data);
  if (is_changed)
    draw_input_line (screen);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_chat_screen_new:
 * @func: called for input; must not free the screen
 *
 * Puts the terminal into raw mode until the screen is freed.
 */
InfChatScreen *
inf_chat_screen_new (InfChatScreenFunc func, gpointer user_data)
{
  InfChatScreen *screen = g_new0 (InfChatScreen, 1);
  struct termios raw;

  screen->func = func;
  screen->user_data = user_data;
  screen->editor = inf_line_editor_new (MAX_LINE_BYTES);
  screen->status = g_strdup ("");
  tcgetattr (STDIN_FILENO, &screen->saved_mode);
  raw = screen->saved_mode;
  raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ISIG | IEXTEN);
  raw.c_iflag &= ~(tcflag_t)(IXON | ICRNL);
  tcsetattr (STDIN_FILENO, TCSADRAIN, &raw);
  fputs (PASTE_ON, stdout);
  screen->source = g_unix_fd_add (STDIN_FILENO, G_IO_IN | G_IO_HUP | G_IO_ERR, on_input, screen);
  draw_input_line (screen);
  return screen;
}

void
inf_chat_screen_free (InfChatScreen *screen)
{
  if (!screen)
    return;
  g_clear_handle_id (&screen->source, g_source_remove);
  fputs (CLEAR PASTE_OFF, stdout);
  fflush (stdout);
  tcsetattr (STDIN_FILENO, TCSADRAIN, &screen->saved_mode);
  inf_line_editor_free (screen->editor);
  g_free (screen->status);
  g_free (screen);
}

/**
 * inf_chat_screen_print:
 *
 * Prints @text above the input line. It must be escaped already and have no final newline.
 */
void
inf_chat_screen_print (InfChatScreen *screen, const char *text)
{
  printf (CLEAR "%s\n", text);
  draw_input_line (screen);
}

/**
 * inf_chat_screen_set_status:
 *
 * Sets the prompt in front of the input line.
 */
void
inf_chat_screen_set_status (InfChatScreen *screen, const char *status)
{
  if (g_str_equal (screen->status, status))
    return;
  g_free (screen->status);
  screen->status = g_strdup (status);
  draw_input_line (screen);
}
