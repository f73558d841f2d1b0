#include "cli/inf-text.h"

#include <string.h>

/* Names and messages come from other nodes and are untrusted. Characters that could move
 * the cursor, set the terminal's title or reorder text are shown as escapes. */

static void
append_character (GString *out, gunichar c)
{
  /* g_unichar_isprint() rejects control characters (C0, C1, DEL), format characters such as
   * bidirectional overrides, and unassigned code points. */
  if (g_unichar_isprint (c))
    g_string_append_unichar (out, c);
  else if (c < 0x80)
    g_string_append_printf (out, "\\x%02x", c);
  else
    g_string_append_printf (out, "\\u%04x", c);
}

/**
 * inf_text_make_safe:
 * @text: a NUL-terminated string in any encoding
 *
 * Returns: (transfer full): one line of valid UTF-8 in which control characters, format characters
 *   and invalid bytes are escaped
 */
char *
inf_text_make_safe (const char *text)
{
  GString *out = g_string_new (NULL);

  while (*text)
    {
      gunichar c = g_utf8_get_char_validated (text, -1);
      if (c == (gunichar)-1 || c == (gunichar)-2)
        {
          g_string_append_printf (out, "\\x%02x", (guchar)*text++);
          continue;
        }
      append_character (out, c);
      text = g_utf8_next_char (text);
    }
  return g_string_free (out, FALSE);
}

static gsize
character_width (gunichar c)
{
  if (g_unichar_iszerowidth (c))
    return 0;
  return g_unichar_iswide (c) ? 2 : 1;
}

/**
 * inf_text_get_width:
 * @text: valid UTF-8
 *
 * Returns: the width of @text in terminal columns
 */
gsize
inf_text_get_width (const char *text)
{
  gsize width = 0;

  for (; *text; text = g_utf8_next_char (text))
    width += character_width (g_utf8_get_char (text));
  return width;
}

/**
 * inf_text_fit:
 * @text: valid UTF-8
 * @width: at least 1
 *
 * Returns: (transfer full): @text, truncated with "…" if it is wider than @width columns
 */
char *
inf_text_fit (const char *text, gsize width)
{
  gsize used = 0;
  const char *p = text;

  if (inf_text_get_width (text) <= width)
    return g_strdup (text);
  for (; *p; p = g_utf8_next_char (p))
    {
      gsize next = character_width (g_utf8_get_char (p));
      if (used + next + 1 > width)
        break;
      used += next;
    }
  return g_strdup_printf ("%.*s…", (int)(p - text), text);
}

/* Returns the length of the next piece of @text that must stay on one line: a word, an option's
 * default, or a command to paste. */
static gsize
measure_word (const char *text, gsize max_length)
{
  gsize length = 0;

  if (g_str_has_prefix (text, "(default: "))
    length = strcspn (text, ")");
  else if (g_str_has_prefix (text, "'infinity "))
    length = 1 + strcspn (text + 1, "'");
  if (length >= max_length)
    length = 0;
  return length + strcspn (text + length, " ");
}

/* Appends @text in lines of at most @max_width columns, and a newline. The current line is already
 * filled up to @indent, which must be less than @max_width. */
void
inf_text_append_wrapped (GString *out, const char *text, gsize indent, gsize max_width)
{
  gsize column = indent;

  while (*text)
    {
      g_autofree char *word = g_strndup (text, measure_word (text, max_width - indent));
      gsize width = inf_text_get_width (word);

      if (column > indent && column + 1 + width > max_width)
        {
          g_string_append_printf (out, "\n%*s", (int)indent, "");
          column = indent;
        }
      g_string_append_printf (out, "%s%s", column > indent ? " " : "", word);
      column += (column > indent) + width;
      text += strlen (word);
      text += strspn (text, " ");
    }
  g_string_append_c (out, '\n');
}
