#include "grid/runtime/internet/inf-proxy-request.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* A forwarded request has exactly one header block, one Host header and no Proxy-* headers. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_auto (InfProxyRequest) request = { .head = NULL };
  gsize end = inf_proxy_request_find_end ((const char *)data, size);

  if (end == 0 || !inf_proxy_request_parse (&request, (const char *)data, end, NULL))
    return 0;
  g_assert_cmpuint (request.port, !=, 0);
  g_assert_cmpuint (strlen (request.host), >, 0);
  g_assert_null (strpbrk (request.host, "/@ \r\n%"));
  if (request.is_tunnel)
    {
      g_assert_cmpuint (request.head->len, ==, 0);
      return 0;
    }
  g_assert_cmpuint (strlen (request.head->str), ==, request.head->len);
  g_assert_cmpuint (inf_proxy_request_find_end (request.head->str, request.head->len), ==,
                    request.head->len);
  g_auto (GStrv) lines = g_strsplit (request.head->str, "\r\n", -1);
  guint n_hosts = 0;
  for (guint i = 1; lines[i]; i++)
    {
      n_hosts += g_ascii_strncasecmp (lines[i], "Host:", 5) == 0;
      g_assert_false (g_ascii_strncasecmp (lines[i], "Proxy-", 6) == 0);
    }
  g_assert_cmpuint (n_hosts, ==, 1);
  return 0;
}
