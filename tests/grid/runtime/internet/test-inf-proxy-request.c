#include "grid/runtime/internet/inf-proxy-request.h"

#include "common/inf-error.h"

#include <string.h>

static InfProxyRequest
parse (const char *head)
{
  g_autoptr (GError) error = NULL;
  InfProxyRequest request;

  g_assert_cmpuint (inf_proxy_request_find_end (head, strlen (head)), ==, strlen (head));
  if (!inf_proxy_request_parse (&request, head, strlen (head), &error))
    g_error ("%s: %s", head, error->message);
  return request;
}

static void
expect (const char *head, const char *host, guint port, const char *rewritten)
{
  g_auto (InfProxyRequest) request = parse (head);

  g_assert_cmpstr (request.host, ==, host);
  g_assert_cmpuint (request.port, ==, port);
  g_assert_cmpstr (request.head->str, ==, rewritten);
  g_assert_cmpint (request.is_tunnel, ==, *rewritten == '\0');
}

static void
test_rewrites_head (void)
{
  expect (
      "GET http://Example.org/a?b HTTP/1.1\r\nHost: other.org\r\nUser-Agent: x\r\n"
      "Proxy-Connection: keep-alive\r\nConnection: keep-alive\r\nproxy-authorization: secret\r\n"
      "Upgrade: h2c\r\nContent-Length: 3\r\n\r\n",
      "example.org", 80,
      "GET /a?b HTTP/1.1\r\nHost: example.org\r\nUser-Agent: x\r\nContent-Length: 3\r\n\r\n");
  expect ("\r\nGET http://example.org/ HTTP/1.1\r\n\r\n", "example.org", 80,
          "GET / HTTP/1.1\r\nHost: example.org\r\n\r\n");
  expect ("HEAD http://example.org:8080 HTTP/1.0\r\n\r\n", "example.org", 8080,
          "HEAD / HTTP/1.0\r\nHost: example.org:8080\r\nConnection: close\r\n\r\n");
  expect ("GET http://example.org.?q HTTP/1.1\r\nconnection: Close\r\n\r\n", "example.org", 80,
          "GET /?q HTTP/1.1\r\nHost: example.org\r\nConnection: close\r\n\r\n");
  expect ("GET http://[2001:DB8::1]:81/ HTTP/1.1\r\n\r\n", "2001:db8::1", 81,
          "GET / HTTP/1.1\r\nHost: [2001:db8::1]:81\r\n\r\n");
}

static void
test_a_tunnel (void)
{
  expect ("CONNECT Example.org:443 HTTP/1.1\r\nHost: example.org\r\n\r\n", "example.org", 443, "");
  expect ("CONNECT [::1]:443 HTTP/1.1\r\n\r\n", "::1", 443, "");
}

static void
test_rejects_malformed_requests (void)
{
  static const char *const bad[] = {
    "\r\n\r\n",
    "GET / HTTP/1.1\r\nHost: example.org\r\n\r\n",
    "GET https://example.org/ HTTP/1.1\r\n\r\n",
    "GET ftp://example.org/ HTTP/1.1\r\n\r\n",
    "GET http:///etc/passwd HTTP/1.1\r\n\r\n",
    "GET http://a@example.org/ HTTP/1.1\r\n\r\n",
    "GET http://a:b@example.org/ HTTP/1.1\r\n\r\n",
    "GET http://example.org:0/ HTTP/1.1\r\n\r\n",
    "GET http://example.org:65536/ HTTP/1.1\r\n\r\n",
    "GET http://example.org:80:80/ HTTP/1.1\r\n\r\n",
    "GET http://example.org\\@other.org/ HTTP/1.1\r\n\r\n",
    "GET http://ex%61mple.org/ HTTP/1.1\r\n\r\n",
    "GET http://[::1/ HTTP/1.1\r\n\r\n",
    "GET http://[::1]x/ HTTP/1.1\r\n\r\n",
    "GET http://[fe80::1%25eth0]/ HTTP/1.1\r\n\r\n",
    "GET http://example.org/ HTTP/2.0\r\n\r\n",
    "GET http://example.org/ a HTTP/1.1\r\n\r\n",
    "GET  http://example.org/ HTTP/1.1\r\n\r\n",
    "G\xc3\x84T http://example.org/ HTTP/1.1\r\n\r\n",
    "PUT http://a.org/ HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
    "CONNECT example.org HTTP/1.1\r\n\r\n",
    "CONNECT http://example.org:443 HTTP/1.1\r\n\r\n",
    "GET http://example.org/ HTTP/1.1\r\nA: b\r\n c\r\n\r\n",
    "GET http://example.org/ HTTP/1.1\r\nA : b\r\n\r\n",
    "GET http://example.org/ HTTP/1.1\r\nnothing\r\n\r\n",
    "GET http://example.org/ HTTP/1.1\r\nA: b\nHost: c\r\n\r\n",
    "GET http://example.org/ HTTP/1.1\r\nA: b\rHost: c\r\n\r\n",
    "GET http://example.org/\x01 HTTP/1.1\r\n\r\n",
  };

  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    {
      g_autoptr (GError) error = NULL;
      InfProxyRequest request;

      if (inf_proxy_request_parse (&request, bad[i], strlen (bad[i]), &error))
        g_error ("“%s” was taken", bad[i]);
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
      g_assert_null (request.host);
    }
}

static void
test_a_zero_byte (void)
{
  static const char head[] = "GET http://example.org/ HTTP/1.1\r\nA: b\0c\r\n\r\n";
  g_autoptr (GError) error = NULL;
  InfProxyRequest request;

  g_assert_false (inf_proxy_request_parse (&request, head, sizeof head - 1, &error));
}

static void
test_finds_end_of_head (void)
{
  g_assert_cmpuint (inf_proxy_request_find_end ("GET a\r\n\r", 8), ==, 0);
  g_assert_cmpuint (inf_proxy_request_find_end ("GET a\r\n\r\nbody", 13), ==, 9);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/proxy-request/rewrites-head", test_rewrites_head);
  g_test_add_func ("/proxy-request/a-tunnel", test_a_tunnel);
  g_test_add_func ("/proxy-request/rejects-malformed-requests", test_rejects_malformed_requests);
  g_test_add_func ("/proxy-request/a-zero-byte", test_a_zero_byte);
  g_test_add_func ("/proxy-request/finds-end-of-head", test_finds_end_of_head);
  return g_test_run ();
}
