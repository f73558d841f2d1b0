#include "common/inf-sanitize.h"

#include <string.h>

/* The Hangul fillers, the empty Braille pattern and the null notehead are blank, but no spaces. */
#define BLANKS "\u115f\u1160\u3164\uffa0\u2800\U0001d159"
/* Thai puts two marks on a letter. A higher stack would cover the line above. */
#define MAX_MARKS 2

/**
 * inf_sanitize_line:
 * @text: (array length=size_bytes) (nullable): untrusted bytes from a job or a peer
 * @size_bytes: the length, or -1 if @text is NUL-terminated
 *
 * Sanitizes text for display by replacing control characters, line breaks and other unprintable
 * characters with spaces.
 *
 * Returns: (transfer full): one line of printable UTF-8, at most @max_bytes long, without leading
 *   or trailing spaces
 */
char *
inf_sanitize_line (const char *text, gssize size_bytes, gsize max_bytes)
{
  gsize size = size_bytes < 0 ? strlen (text) : (gsize)size_bytes;

  /* The data pointer of an empty GByteArray may be NULL. */
  if (size == 0)
    return g_strdup ("");
  /* This is a fast path for printable ASCII, because a job may print millions of lines. */
  gsize n_plain = 0;
  while (n_plain < size && g_ascii_isprint (text[n_plain]))
    n_plain++;
  if (n_plain == size)
    return g_strstrip (g_strndup (text, MIN (size, max_bytes)));

  g_autofree char *valid = g_utf8_make_valid (text, (gssize)MIN (size, max_bytes));
  GString *line = g_string_new (NULL);

  for (const char *c = valid; *c; c = g_utf8_next_char (c))
    {
      gunichar character = g_utf8_get_char (c);
      gsize length = (gsize)(g_utf8_next_char (c) - c);
      if (line->len + length > max_bytes)
        break;
      if (g_unichar_isprint (character))
        g_string_append_len (line, c, (gssize)length);
      else
        g_string_append_c (line, ' ');
    }
  return g_strstrip (g_string_free (line, FALSE));
}

/* Returns: whether the space at @at stands alone between two parts of a name in @path */
static gboolean
is_between_words (const char *path, const char *at)
{
  return at > path && !strchr (" /", at[-1]) && at[1] && !strchr (" /", at[1]);
}

static gboolean
is_visible (gunichar c)
{
  /* Marks without a script of their own include invisible ones, such as variation selectors. */
  return g_unichar_isprint (c) && !g_unichar_isspace (c) && !g_utf8_strchr (BLANKS, -1, c)
         && g_unichar_type (c) != G_UNICODE_PRIVATE_USE
         && g_unichar_get_script (c) != G_UNICODE_SCRIPT_INHERITED;
}

/**
 * inf_sanitize_path:
 * @path: untrusted, in any encoding
 *
 * Prepares a path for a user who must decide about it. Nothing is left out, and everything that
 * cannot be seen is escaped: control and format characters, invalid bytes, and all blanks apart
 * from a single space between words. So a name can neither hide nor imitate the layout of a list.
 *
 * Returns: (transfer full): one line of printable UTF-8, which differs for different paths
 */
char *
inf_sanitize_path (const char *path)
{
  GString *text = g_string_new (NULL);
  const char *at = path;
  guint n_marks = 0;

  while (*at)
    {
      gunichar c = g_utf8_get_char_validated (at, -1);

      if (!g_unichar_validate (c))
        {
          g_string_append_printf (text, "\\x%02x", (guchar)*at);
          at++;
          continue;
        }
      n_marks = g_unichar_iszerowidth (c) ? n_marks + 1 : 0;
      gboolean is_plain = c == ' ' ? is_between_words (path, at) : is_visible (c);

      if (c == '\\')
        g_string_append (text, "\\\\");
      else if (is_plain && n_marks <= MAX_MARKS)
        g_string_append_unichar (text, c);
      else if (c < 0x80)
        g_string_append_printf (text, "\\x%02x", c);
      else if (c <= 0xffff)
        g_string_append_printf (text, "\\u%04x", c);
      else
        g_string_append_printf (text, "\\U%08x", c);
      at = g_utf8_next_char (at);
    }
  return g_string_free (text, FALSE);
}
