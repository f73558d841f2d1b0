#include "cli/chat/inf-chat-screen.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-interrupt.h"

#include <glib-unix.h>
#include <histedit.h>
#include <locale.h>
#include <string.h>
#include <unistd.h>

/* libedit edits and draws the input line. It would block while it waits for the rest of a key, so
 * this file reads the terminal and passes it one complete key at a time. libedit also lacks
 * bracketed paste. */

/* The longest input line. It exceeds the message size limit, so that an oversized paste is
 * refused instead of being sent truncated. */
#define MAX_LINE_CHARACTERS (65536 + 1024)
#define MAX_HISTORY 100
#define MAX_SEQUENCE_BYTES 16
#define READ_SIZE_BYTES 4096
#define DEFAULT_WIDTH 80
/* Escape sequences for bracketed paste (xterm). */
#define PASTE_ON "\033[?2004h"
#define PASTE_OFF "\033[?2004l"
#define PASTE_START "\033[200~"
#define PASTE_END "\033[201~"
/* libedit would insert the end of any other sequence as text. */
#define KNOWN_SEQUENCES "^\033([[O][A-DFH]|\\[[134]~|[bdf])$"
#define REDRAW_KEY "\f"

static const char *const bindings[][2] = {
  { REDRAW_KEY, "ed-redisplay" },
  { "^U", "vi-kill-line-prev" },
  { "^W", "ed-delete-prev-word" },
  { "\033[1~", "ed-move-to-beg" },
  { "\033[3~", "ed-delete-next-char" },
  { "\033[4~", "ed-move-to-end" },
  /* These commands would wait for more keys. */
  { "^R", "ed-ignore" },
  { "^V", "ed-ignore" },
};

struct _InfChatScreen
{
  InfChatScreenFunc func;
  gpointer user_data;
  EditLine *editor;
  FILE *warnings; /* discards what libedit reports */
  History *history;
  GString *input;  /* bytes that are not a complete key yet */
  const char *key; /* the part of the current key that libedit has not read */
  gboolean is_pasting;
  const char *message; /* to print before the next prompt, or NULL */
  char *status;
  char *prompt;
  guint input_source;
  guint resize_source;
};

static InfChatScreen *
get_screen (EditLine *editor)
{
  InfChatScreen *screen;

  el_get (editor, EL_CLIENTDATA, &screen);
  return screen;
}

static int
on_character_needed (EditLine *editor, wchar_t *ret_character)
{
  InfChatScreen *screen = get_screen (editor);

  if (!*screen->key)
    return 0;
  *ret_character = (wchar_t)g_utf8_get_char (screen->key);
  screen->key = g_utf8_next_char (screen->key);
  return 1;
}

/* During a redraw, libedit calls this after it has erased all rows of the input line. That is the
 * only moment at which a message can take their place. */
static char *
on_prompt_needed (EditLine *editor)
{
  InfChatScreen *screen = get_screen (editor);
  gsize width = inf_terminal_get_width (STDOUT_FILENO);
  g_autofree char *safe = inf_text_make_safe (screen->status);
  /* Reserve at least half of the row for input. */
  g_autofree char *status = inf_text_fit (safe, MAX ((width ? width : DEFAULT_WIDTH) / 2, 1));

  if (screen->message)
    puts (g_steal_pointer (&screen->message));
  g_free (screen->prompt);
  screen->prompt = g_strconcat (status, "> ", NULL);
  return screen->prompt;
}

static void
send_key (InfChatScreen *screen, const char *key)
{
  int n_characters;

  screen->key = key;
  el_wgets (screen->editor, &n_characters);
}

static gsize
count_characters (InfChatScreen *screen)
{
  const LineInfoW *line = el_wline (screen->editor);

  return (gsize)(line->lastchar - line->buffer);
}

static void
clear_line (InfChatScreen *screen)
{
  el_reset (screen->editor);
  el_set (screen->editor, EL_PREP_TERM, 1);
  send_key (screen, REDRAW_KEY);
}

static void
enter_line (InfChatScreen *screen)
{
  const LineInfoW *info = el_wline (screen->editor);
  g_autofree char *line = g_ucs4_to_utf8 ((const gunichar *)info->buffer,
                                          info->lastchar - info->buffer, NULL, NULL, NULL);
  HistEvent event;

  if (!line || !*line)
    return;
  history (screen->history, &event, H_ENTER, line);
  clear_line (screen);
  screen->func (line, screen->user_data);
}

/* @key: a character, an escape sequence, or an invalid byte */
static void
handle_key (InfChatScreen *screen, const char *key)
{
  if (!*key || !g_utf8_validate (key, -1, NULL))
    return;
  gboolean is_text = !g_unichar_iscntrl (g_utf8_get_char (key));
  gboolean is_newline = *key == '\r' || *key == '\n';

  if (g_str_equal (key, PASTE_START) || g_str_equal (key, PASTE_END))
    {
      screen->is_pasting = g_str_equal (key, PASTE_START);
      send_key (screen, REDRAW_KEY);
    }
  else if ((is_text || screen->is_pasting) && count_characters (screen) >= MAX_LINE_CHARACTERS)
    return;
  else if (screen->is_pasting)
    {
      if (is_text || is_newline || *key == '\t')
        el_insertstr (screen->editor, is_newline ? "\n" : key);
    }
  else if (is_newline)
    enter_line (screen);
  else if (*key == 'C' - '@')
    {
      inf_interrupt_note_key (STDIN_FILENO);
      screen->func (NULL, screen->user_data);
    }
  else if (*key == 'D' - '@' && count_characters (screen) == 0)
    screen->func (NULL, screen->user_data);
  else if (*key != '\033' || g_regex_match_simple (KNOWN_SEQUENCES, key, 0, 0))
    send_key (screen, *key == '\t' ? " " : key);
}

/* Returns: the size of the key at the start of @bytes; 0 if it is incomplete */
static gsize
measure_key (const char *bytes, gsize size_bytes)
{
  gsize n_bytes = 1;

  if (bytes[0] == '\033' && (bytes[1] == '[' || bytes[1] == 'O'))
    n_bytes = MIN (3 + strspn (bytes + 2, "0123456789;"), MAX_SEQUENCE_BYTES);
  else if (bytes[0] == '\033')
    n_bytes = 2;
  else if (bytes[0] && g_utf8_get_char_validated (bytes, (gssize)size_bytes) != (gunichar)-1)
    n_bytes = (gsize)(g_utf8_next_char (bytes) - bytes);
  return n_bytes <= size_bytes ? n_bytes : 0;
}

static gboolean
on_input (int fd, GIOCondition condition, gpointer user_data)
{
  InfChatScreen *screen = user_data;
  GString *input = screen->input;
  char bytes[READ_SIZE_BYTES];
  gssize size = read (fd, bytes, sizeof bytes);
  gsize n_bytes;

  if (size <= 0)
    {
      screen->input_source = 0;
      screen->func (NULL, screen->user_data);
      return G_SOURCE_REMOVE;
    }
  g_string_append_len (input, bytes, size);
  while ((n_bytes = measure_key (input->str, input->len)) > 0)
    {
      g_autofree char *key = g_strndup (input->str, n_bytes);

      g_string_erase (input, 0, (gssize)n_bytes);
      handle_key (screen, key);
    }
  /* A final ESC is the Esc key, which must not swallow the next key. */
  if ((gsize)size < sizeof bytes && !screen->is_pasting && g_str_equal (input->str, "\033"))
    g_string_truncate (input, 0);
  if (count_characters (screen) > 0)
    screen->func ("", screen->user_data);
  return G_SOURCE_CONTINUE;
}

static gboolean
on_resize (gpointer user_data)
{
  InfChatScreen *screen = user_data;

  send_key (screen, REDRAW_KEY);
  el_resize (screen->editor);
  send_key (screen, REDRAW_KEY);
  return G_SOURCE_CONTINUE;
}

static void
start_editor (InfChatScreen *screen)
{
  HistEvent event;

  /* Chat is in UTF-8 even if the locale is not, and libedit follows the locale. */
  if (!g_get_charset (NULL))
    setlocale (LC_CTYPE, "C.UTF-8");
  screen->history = history_init ();
  history (screen->history, &event, H_SETSIZE, MAX_HISTORY);
  screen->warnings = fmemopen (NULL, 1, "w");
  screen->editor = el_init ("infinity", stdin, stdout, screen->warnings);
  /* Over SSH, $TERM often names a terminal that this machine has no description of. */
  if (el_set (screen->editor, EL_TERMINAL, NULL) != 0)
    el_set (screen->editor, EL_TERMINAL, "vt100");
  el_set (screen->editor, EL_CLIENTDATA, screen);
  el_set (screen->editor, EL_EDITMODE, 1);
  el_set (screen->editor, EL_EDITOR, "emacs");
  el_set (screen->editor, EL_HIST, history, screen->history);
  el_set (screen->editor, EL_PROMPT, on_prompt_needed);
  el_wset (screen->editor, EL_GETCFN, on_character_needed);
  /* Ctrl+C is a key, because pending messages are sent before the program exits. */
  el_set (screen->editor, EL_SETTY, "-d", "-isig", "-ixon", NULL);
  for (gsize i = 0; i < G_N_ELEMENTS (bindings); i++)
    el_set (screen->editor, EL_BIND, bindings[i][0], bindings[i][1], NULL);
  el_set (screen->editor, EL_UNBUFFERED, 1);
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

  screen->func = func;
  screen->user_data = user_data;
  screen->input = g_string_new (NULL);
  screen->status = g_strdup ("");
  fputs (PASTE_ON, stdout);
  start_editor (screen);
  screen->input_source
      = g_unix_fd_add (STDIN_FILENO, G_IO_IN | G_IO_HUP | G_IO_ERR, on_input, screen);
  screen->resize_source = g_unix_signal_add (SIGWINCH, on_resize, screen);
  return screen;
}

void
inf_chat_screen_free (InfChatScreen *screen)
{
  g_clear_handle_id (&screen->input_source, g_source_remove);
  g_clear_handle_id (&screen->resize_source, g_source_remove);
  clear_line (screen);
  fputs ("\r\033[K" PASTE_OFF, stdout);
  fflush (stdout);
  el_end (screen->editor);
  fclose (screen->warnings);
  history_end (screen->history);
  g_string_free (screen->input, TRUE);
  g_free (screen->status);
  g_free (screen->prompt);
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
  screen->message = text;
  send_key (screen, REDRAW_KEY);
  screen->message = NULL;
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
  send_key (screen, REDRAW_KEY);
}
