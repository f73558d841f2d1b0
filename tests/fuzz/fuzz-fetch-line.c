#include "tasks/fetch/inf-fetch-line.h"

#include <glib.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autofree char *url = g_malloc (size_bytes + 1);
  size_t length;

  if (inf_fetch_line_get_url ((const char *)data, size_bytes, url, &length))
    g_assert_cmpuint (length, <, size_bytes);
  return 0;
}
