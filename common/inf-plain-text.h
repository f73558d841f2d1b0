#pragma once

/* Converts text as editors and spreadsheets save it. The built-in tasks use this file too, so it
 * must not use GLib. inf-text-file.h has the readers for code that does. */

#include <stddef.h>
#include <string.h>

#define INF_PLAIN_TEXT_UTF8_MARK_BYTES 3
#define INF_PLAIN_TEXT_UTF16_MARK_BYTES 2

/* Returns: the size of the byte order mark at the start of @data, or 0. This is inline because the
 *   static infinity-step cannot link iconv */
static inline size_t
inf_plain_text_measure_mark (const char *data, size_t size_bytes)
{
  if (size_bytes >= 3 && memcmp (data, "\xef\xbb\xbf", 3) == 0)
    return INF_PLAIN_TEXT_UTF8_MARK_BYTES;
  if (size_bytes >= 2 && (memcmp (data, "\xff\xfe", 2) == 0 || memcmp (data, "\xfe\xff", 2) == 0))
    return INF_PLAIN_TEXT_UTF16_MARK_BYTES;
  return 0;
}

char *inf_plain_text_convert (const char *data, size_t size_bytes, size_t *ret_size_bytes);
