#include "common/inf-plain-text.h"

#include <iconv.h>
#include <stdlib.h>

/* No UTF-8 text has this byte. */
#define INVALID_BYTE '\xff'

/* @text: has space for twice @size_bytes
 * Returns: the size of @text, which ends with INVALID_BYTE where @data stops being UTF-16 */
static size_t
convert_utf16 (const char *data, size_t size_bytes, char *text)
{
  iconv_t converter = iconv_open ("UTF-8", "UTF-16");
  size_t free_bytes = 2 * size_bytes;
  char *end = text;

  if (converter != (iconv_t)-1)
    {
      iconv (converter, (char **)&data, &size_bytes, &end, &free_bytes);
      iconv_close (converter);
    }
  if (size_bytes > 0)
    *end++ = INVALID_BYTE;
  return (size_t)(end - text);
}

/* Returns: the new size of @text, which is NUL-terminated before the call */
static size_t
unify_line_endings (char *text, size_t size_bytes)
{
  char *end = memchr (text, '\r', size_bytes);

  if (!end)
    return size_bytes;
  for (const char *at = end; at < text + size_bytes; at++)
    if (*at != '\r')
      *end++ = *at;
    else if (at[1] != '\n')
      *end++ = '\n';
  return (size_t)(end - text);
}

/**
 * inf_plain_text_convert:
 * @data: (array length=size_bytes): untrusted
 * @ret_size_bytes: (out) (optional): the size of the result, which may contain NUL bytes
 *
 * Honors a byte order mark, and turns CR LF and CR into LF. No encoding is guessed: without the
 * mark of UTF-16, all other bytes stay as they are.
 *
 * Returns: (transfer full): NUL-terminated text without the mark, for free() or g_free()
 */
char *
inf_plain_text_convert (const char *data, size_t size_bytes, size_t *ret_size_bytes)
{
  size_t mark_bytes = inf_plain_text_measure_mark (data, size_bytes);
  size_t length = size_bytes - mark_bytes;
  char *text = malloc ((mark_bytes == INF_PLAIN_TEXT_UTF16_MARK_BYTES ? 2 : 1) * size_bytes + 1);

  if (!text)
    abort ();
  if (mark_bytes == INF_PLAIN_TEXT_UTF16_MARK_BYTES)
    length = convert_utf16 (data, size_bytes, text);
  else if (length > 0)
    memcpy (text, data + mark_bytes, length);
  text[length] = '\0';
  length = unify_line_endings (text, length);
  text[length] = '\0';
  if (ret_size_bytes)
    *ret_size_bytes = length;
  return text;
}
