#include "grid/runtime/internet/inf-http-framing.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* A message ends at the same offset however it is split into packets. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  for (guint kind = 0; kind <= INF_HTTP_FRAMING_HEAD_RESPONSE; kind++)
    {
      InfHttpFraming whole, cut;
      gsize n = 0;

      inf_http_framing_init (&whole, kind);
      inf_http_framing_init (&cut, kind);
      for (gsize i = 0; i < size; i++)
        n += inf_http_framing_feed (&cut, (const char *)data + i, 1);
      g_assert_cmpuint (inf_http_framing_feed (&whole, (const char *)data, size), ==, n);
      g_assert_cmpint (whole.state, ==, cut.state);
      g_assert_cmpint (whole.is_last, ==, cut.is_last);
      if (kind == INF_HTTP_FRAMING_REQUEST)
        g_assert_cmpint (whole.state, !=, INF_HTTP_FRAMING_UNTIL_CLOSED);
    }
  return 0;
}
