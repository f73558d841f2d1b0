#include "grid/runtime/internet/inf-http-framing.h"

#include <string.h>

#define OK "HTTP/1.1 200 OK\r\n"
#define PUT "PUT / HTTP/1.1\r\n"
#define CHUNKED "Transfer-Encoding: chunked\r\n\r\n"

/* Returns whether the message is the last one on its connection. */
static gboolean
expect_whole (InfHttpFramingKind kind, const char *message)
{
  g_autofree char *twice = g_strconcat (message, message, NULL);
  InfHttpFraming framing;

  inf_http_framing_init (&framing, kind);
  g_assert_cmpuint (inf_http_framing_feed (&framing, twice, strlen (twice)), ==, strlen (message));
  g_assert_cmpint (framing.state, ==, INF_HTTP_FRAMING_DONE);
  return framing.is_last;
}

static void
expect_state (InfHttpFramingKind kind, const char *first_line, const char *rest,
              InfHttpFramingState state)
{
  InfHttpFraming framing;

  inf_http_framing_init (&framing, kind);
  inf_http_framing_feed (&framing, first_line, strlen (first_line));
  inf_http_framing_feed (&framing, rest, strlen (rest));
  if (framing.state != state)
    g_error ("state %d after %s%s", framing.state, first_line, rest);
}

static void
test_finds_the_end (void)
{
  g_autofree char *long_header = g_strdup_printf (PUT "Cookie: %01000d\r\n\r\n", 1);

  expect_whole (INF_HTTP_FRAMING_REQUEST, long_header);
  expect_whole (INF_HTTP_FRAMING_REQUEST, PUT "content-length:  2 \r\n\r\n\r\n");
  expect_whole (INF_HTTP_FRAMING_REQUEST, PUT CHUNKED "A;x=y\r\n0123456789\r\n0\r\nA: b\r\n\r\n");
  expect_whole (INF_HTTP_FRAMING_RESPONSE, "HTTP/1.1 100 Continue\r\n\r\n" OK CHUNKED "0\r\n\r\n");
  expect_whole (INF_HTTP_FRAMING_RESPONSE, "HTTP/1.1 304 Same\r\nContent-Length: 7\r\n\r\n");
  expect_whole (INF_HTTP_FRAMING_RESPONSE, "HTTP/1.1 204\r\n\r\n");
  expect_whole (INF_HTTP_FRAMING_HEAD_RESPONSE, OK "Content-Length: 7\r\n\r\n");
}

static void
test_detects_connection_close (void)
{
  g_assert_false (expect_whole (INF_HTTP_FRAMING_RESPONSE, OK "Content-Length: 0\r\n\r\n"));
  g_assert_true (expect_whole (INF_HTTP_FRAMING_HEAD_RESPONSE, OK "Connection: a, Close\r\n\r\n"));
  g_assert_true (expect_whole (INF_HTTP_FRAMING_HEAD_RESPONSE, "HTTP/1.0 200 OK\r\n\r\n"));
}

static void
test_ambiguous_framing (void)
{
  g_autofree char *long_length = g_strdup_printf ("Content-Length: %0200d\r\n", 1);
  const char *const unclear[] = {
    long_length,
    "Content-Length: 1\r\nContent-Length: 2\r\n",
    "Content-Length: 1\r\n" CHUNKED,
    "Content-Length: -1\r\n",
    "Content-Length: +1\r\n",
    "Content-Length: 18446744073709551617\r\n",
    "Transfer-Encoding: gzip\r\n",
    CHUNKED "0x1\r\n",
    CHUNKED "\r\n",
    CHUNKED "1\na",
    CHUNKED "1\r\nab\r\n",
  };

  for (guint i = 0; i < G_N_ELEMENTS (unclear); i++)
    {
      expect_state (INF_HTTP_FRAMING_REQUEST, PUT, unclear[i], INF_HTTP_FRAMING_BROKEN);
      expect_state (INF_HTTP_FRAMING_RESPONSE, OK, unclear[i], INF_HTTP_FRAMING_UNTIL_CLOSED);
    }
  expect_state (INF_HTTP_FRAMING_RESPONSE, OK, "\r\n", INF_HTTP_FRAMING_UNTIL_CLOSED);
  expect_state (INF_HTTP_FRAMING_RESPONSE, "SSH-2.0\r\n", "", INF_HTTP_FRAMING_UNTIL_CLOSED);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/http-framing/finds-the-end", test_finds_the_end);
  g_test_add_func ("/http-framing/detects-connection-close", test_detects_connection_close);
  g_test_add_func ("/http-framing/ambiguous-framing", test_ambiguous_framing);
  return g_test_run ();
}
