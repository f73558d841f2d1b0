#include "tasks/fetch/inf-fetch-line.h"

#include <string.h>

/**
 * inf_fetch_line_get_url:
 * @line: (array length=size_bytes): an untrusted line of an earlier output, without its newline
 * @ret_url: (out): a buffer of @size_bytes
 *
 * Extracts the URL from a result line. URLs have no control characters, so only " and \ are
 * escaped.
 *
 * Returns: false if @line is not a taskfetch result
 */
bool
inf_fetch_line_get_url (const char *line, size_t size_bytes, char *ret_url, size_t *ret_length)
{
  static const char start[] = "{\"url\": \"";
  size_t length = 0;

  if (size_bytes < sizeof start + 1 || memcmp (line, start, sizeof start - 1) != 0
      || line[size_bytes - 1] != '}')
    return false;
  for (size_t i = sizeof start - 1; i < size_bytes; i++)
    {
      if (line[i] == '"')
        {
          *ret_length = length;
          return true;
        }
      if (line[i] == '\\' && (++i == size_bytes || (line[i] != '"' && line[i] != '\\')))
        return false;
      ret_url[length++] = line[i];
    }
  return false;
}

/* Returns whether a valid result line reports an error. URLs contain no spaces, so the first ",
 * " ends the URL, and "error" is always the next key. */
bool
inf_fetch_line_has_error (const char *line, size_t size_bytes)
{
  static const char error[] = ", \"error\": ";
  const char *next = memmem (line, size_bytes, ", ", 2);

  return next && (size_t)(line + size_bytes - next) > strlen (error)
         && memcmp (next, error, strlen (error)) == 0;
}
