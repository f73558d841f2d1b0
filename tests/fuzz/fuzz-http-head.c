#include "tasks/fetch/inf-http-head.h"

#include <glib.h>
#include <stdlib.h>

/* Any response headers yield one line of valid UTF-8 JSON. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static GBytes *
write_head (const InfHttpHead *head)
{
  char *text = NULL;
  size_t size;
  FILE *file = open_memstream (&text, &size);

  inf_http_head_write_json (head, file);
  fclose (file);
  return g_bytes_new_with_free_func (text, size, free, text);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  InfHttpHead head = { .text = NULL };
  const char *text;
  char reason[64];
  gsize size;

  for (gsize at = 0, length; at < size_bytes; at += length)
    {
      const guint8 *end = memchr (data + at, '\n', size_bytes - at);

      length = end ? (gsize)(end + 1 - data) - at : size_bytes - at;
      inf_http_head_add_line (&head, (const char *)data + at, length);
    }
  g_autoptr (GBytes) json = write_head (&head);
  text = g_bytes_get_data (json, &size);
  g_assert_true (g_utf8_validate_len (text, size, NULL));
  g_assert_null (memchr (text, '\n', size));
  inf_http_head_find_refusal (&head, "12ab", reason, sizeof reason);
  inf_http_head_clear (&head);
  return 0;
}
