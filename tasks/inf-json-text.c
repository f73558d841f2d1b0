#include "tasks/inf-json-text.h"

/* Returns the length of the UTF-8 character at @text (RFC 3629, section 4), or 0 if it is
 * invalid. */
size_t
inf_utf8_get_character_bytes (const unsigned char *text, size_t size_bytes)
{
  unsigned char first = text[0], low = 0x80, high = 0xbf;
  size_t length = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;

  if ((first >= 0x80 && first < 0xc2) || first > 0xf4 || length > size_bytes)
    return 0;
  if (first == 0xe0)
    low = 0xa0;
  else if (first == 0xed)
    high = 0x9f;
  else if (first == 0xf0)
    low = 0x90;
  else if (first == 0xf4)
    high = 0x8f;
  for (size_t i = 1; i < length; i++, low = 0x80, high = 0xbf)
    if (text[i] < low || text[i] > high)
      return 0;
  return length;
}

/**
 * inf_json_write_string:
 * @text: (array length=size_bytes): arbitrary bytes
 *
 * Writes @text as a quoted JSON string. Bytes that are not valid UTF-8 are read as ISO 8859-1, the
 * legacy encoding of HTTP headers, so the output is always valid.
 */
void
inf_json_write_string (FILE *file, const char *text, size_t size_bytes)
{
  const unsigned char *bytes = (const unsigned char *)text;

  putc_unlocked ('"', file);
  while (size_bytes > 0)
    {
      size_t length = inf_utf8_get_character_bytes (bytes, size_bytes);

      if (*bytes < 0x20 || *bytes == 0x7f)
        fprintf (file, "\\u%04x", *bytes);
      else if (*bytes == '"' || *bytes == '\\')
        {
          putc_unlocked ('\\', file);
          putc_unlocked (*bytes, file);
        }
      else if (length == 0)
        {
          putc_unlocked (0xc0 | *bytes >> 6, file);
          putc_unlocked (0x80 | (*bytes & 0x3f), file);
        }
      else
        for (size_t i = 0; i < length; i++)
          putc_unlocked (bytes[i], file);
      bytes += length > 0 ? length : 1;
      size_bytes -= length > 0 ? length : 1;
    }
  putc_unlocked ('"', file);
}
