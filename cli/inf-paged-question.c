#include "cli/inf-paged-question.h"

#include "common/inf-fd.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

/* Asks for the approval of a list that a host may have made long. A yes counts only for the items
 * that are on the screen when it is typed. */

#define DEFAULT_COLUMNS 80
#define DEFAULT_ROWS 24
#define PROMPT " [y/n] "
#define CHOICE_PROMPT " [y/l/n] "
#define CHOICE_HELP                                                                                \
  "Type l to leave out those with a " INF_PAGED_QUESTION_MARK ", and go on with the rest.\n"

/* Returns: a descriptor of the user's terminal, or -1. Some launchers, such as setsid, leave a
 *   command on a terminal that does not control it */
static int
open_terminal (void)
{
  int fd = open ("/dev/tty", O_RDWR | O_CLOEXEC);
  const char *name = fd < 0 ? ttyname (STDERR_FILENO) : NULL;

  return name ? open (name, O_RDWR | O_NOCTTY | O_CLOEXEC) : fd;
}

/* Returns: the most rows that @text can take. Terminals disagree about the width of characters
 *   outside ASCII, so all of those count as wide */
static guint
count_rows (const char *text, guint n_columns)
{
  guint n_rows = 1;
  guint column = 0;

  for (; *text; text = g_utf8_next_char (text))
    {
      guint width = g_utf8_get_char (text) < 0x80 ? 1 : 2;

      if (*text == '\n' || column + width > n_columns)
        {
          n_rows++;
          column = 0;
        }
      if (*text != '\n')
        column += width;
    }
  return n_rows;
}

static gboolean
fits_on_screen (int fd, const char *page, const char *prompt)
{
  g_autofree char *answered = g_strconcat (page, prompt, "yes ", NULL);
  struct winsize size = { 0 };

  /* A serial line has no size. */
  ioctl (fd, TIOCGWINSZ, &size);
  return count_rows (answered, size.ws_col ?: DEFAULT_COLUMNS) <= (size.ws_row ?: DEFAULT_ROWS);
}

static gboolean
has_optional (const InfItemChoice *choices, guint start, guint end)
{
  for (guint i = start; i < end; i++)
    if (choices[i] == INF_ITEM_OPTIONAL)
      return TRUE;
  return FALSE;
}

/* Returns: (transfer full): the text that asks about @items from @start up to, but without, @end */
static char *
format_page (const char *heading, char **items, guint start, guint end, const char *question,
             gboolean has_choice)
{
  GString *page = g_string_new (NULL);

  g_string_append_printf (page, "%s\n", heading);
  for (guint i = start; i < end; i++)
    g_string_append_printf (page, "%s\n", items[i]);
  if (has_choice)
    g_string_append (page, CHOICE_HELP);
  if (start > 0 || items[end])
    g_string_append_printf (page, "(%u-%u of %u) ", start + 1, end, g_strv_length (items));
  g_string_append (page, question);
  return g_string_free (page, FALSE);
}

/* Returns: (transfer full): the reply to @page in lower case, or "n" at the end of the input */
static char *
read_reply (int fd, const char *page, const char *prompt)
{
  char line[256] = "";

  dprintf (fd, "%s", page);
  /* Keys that were pressed before the page was there are no answer to it. */
  tcdrain (fd);
  tcflush (fd, TCIFLUSH);
  dprintf (fd, "%s", prompt);
  if (read (fd, line, sizeof line - 1) <= 0)
    {
      dprintf (fd, "\n");
      return g_strdup ("n");
    }
  return g_ascii_strdown (g_strstrip (line), -1);
}

/**
 * inf_paged_question_ask:
 * @heading: a safe line
 * @items: safe lines, at least one. Without a terminal, they go to standard error
 *
 * Asks a yes-or-no question that has no default, about one screenful of @items at a time. It reads
 * the terminal, because standard input may be a job's data.
 *
 * Returns: %INF_ANSWER_YES only if every page got a yes
 */
InfAnswer
inf_paged_question_ask (const char *heading, char **items, const char *question)
{
  g_autofree InfItemChoice *choices = g_new0 (InfItemChoice, g_strv_length (items));

  return inf_paged_question_choose (heading, items, question, choices);
}

/**
 * inf_paged_question_choose:
 * @choices: (inout): one for each of @items
 *
 * Like inf_paged_question_ask(). A page with optional items has a third answer, which is a yes that
 * changes those to %INF_ITEM_LEFT_OUT.
 */
InfAnswer
inf_paged_question_choose (const char *heading, char **items, const char *question,
                           InfItemChoice *choices)
{
  inf_autofd int fd = open_terminal ();
  guint start = 0;

  if (fd < 0)
    {
      g_autofree char *list = g_strjoinv ("\n", items);

      fprintf (stderr, "%s\n%s\n", heading, list);
      return INF_ANSWER_NO_TERMINAL;
    }
  /* After any other reply, the page is shown again. Repeated prompts would scroll it away. */
  while (items[start])
    {
      g_autofree char *page = NULL;
      guint end;

      for (end = start; items[end]; end++)
        {
          gboolean has_choice = has_optional (choices, start, end + 1);
          g_autofree char *longer
              = format_page (heading, items, start, end + 1, question, has_choice);

          if (!fits_on_screen (fd, longer, has_choice ? CHOICE_PROMPT : PROMPT))
            break;
          g_free (page);
          page = g_steal_pointer (&longer);
        }
      if (!page)
        return INF_ANSWER_TOO_LONG;

      gboolean has_choice = has_optional (choices, start, end);
      g_autofree char *reply = read_reply (fd, page, has_choice ? CHOICE_PROMPT : PROMPT);
      gboolean leaves_out = has_choice && g_str_equal (reply, "l");
      if (g_str_equal (reply, "n") || g_str_equal (reply, "no"))
        return INF_ANSWER_NO;
      for (guint i = start; leaves_out && i < end; i++)
        if (choices[i] == INF_ITEM_OPTIONAL)
          choices[i] = INF_ITEM_LEFT_OUT;
      if (leaves_out || g_str_equal (reply, "y") || g_str_equal (reply, "yes"))
        start = end;
    }
  return INF_ANSWER_YES;
}
