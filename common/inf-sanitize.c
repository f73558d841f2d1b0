#include "common/inf-sanitize.h"

#include <string.h>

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
