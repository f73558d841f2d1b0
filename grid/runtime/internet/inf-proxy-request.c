#include "grid/runtime/internet/inf-proxy-request.h"

#include "common/inf-error.h"
#include "grid/runtime/internet/inf-http-framing.h"

#include <string.h>

/* Parses the head of a job's proxy request (RFC 9112). Malformed requests are rejected rather
 * than repaired, because the server might interpret them differently. */

#define HTTP_PORT 80
#define CLOSING "Connection: close\r\n"
#define MAX_HOST_BYTES 253

/* The headers that are not forwarded: hop-by-hop headers, and Host, which is regenerated from
 * the real destination. */
static const char *const dropped[]
    = { "Connection", "Host", "HTTP2-Settings", "Keep-Alive", "TE", "Upgrade" };

static gboolean
refuse_request (GError **error, const char *detail)
{
  return inf_error_set (error, INF_ERROR_INVALID, "invalid proxy request: %s", detail);
}

/**
 * inf_proxy_request_find_end:
 *
 * Returns: the length of the request head including its blank line, or 0 if it is incomplete
 */
gsize
inf_proxy_request_find_end (const char *data, gsize size_bytes)
{
  const char *end = memmem (data, size_bytes, "\r\n\r\n", 4);

  return end ? (gsize)(end - data) + 4 : 0;
}

static gboolean
is_token (const char *text)
{
  for (const char *c = text; *c; c++)
    if (!g_ascii_isalnum (*c) && !strchr ("!#$%&'*+-.^_`|~", *c))
      return FALSE;
  return *text != '\0';
}

/* Parses "host" or "host:port". An IPv6 address must be in brackets. */
static gboolean
read_authority (InfProxyRequest *request, const char *text, gsize length, guint16 default_port)
{
  g_autofree char *host = g_ascii_strdown (text, (gssize)length);
  gboolean is_ipv6 = host[0] == '[';
  char *end = is_ipv6 ? strchr (host, ']') : strchr (host, ':');
  char *port = is_ipv6 && end ? end + 1 : end;
  guint64 number = default_port;

  if (is_ipv6 && !end)
    return FALSE;
  if (port && *port
      && (*port != ':'
          || !g_ascii_string_to_unsigned (port + 1, 10, 1, G_MAXUINT16, &number, NULL)))
    return FALSE;
  if (end)
    *end = '\0';
  if (!is_ipv6 && g_str_has_suffix (host, "."))
    host[strlen (host) - 1] = '\0';
  const char *name = host + is_ipv6;
  if (!*name || strlen (name) > MAX_HOST_BYTES
      || strspn (name, is_ipv6 ? "0123456789abcdef:." : "abcdefghijklmnopqrstuvwxyz0123456789-_.")
             != strlen (name))
    return FALSE;
  request->host = g_strdup (name);
  request->port = (guint16)number;
  return TRUE;
}

static void
write_host (const InfProxyRequest *request)
{
  gboolean is_ipv6 = strchr (request->host, ':') != NULL;

  g_string_append (request->head, is_ipv6 ? "Host: [" : "Host: ");
  g_string_append (request->head, request->host);
  g_string_append (request->head, is_ipv6 ? "]" : "");
  if (request->port != HTTP_PORT)
    g_string_append_printf (request->head, ":%u", request->port);
  g_string_append (request->head, "\r\n");
}

static gboolean
read_first_line (InfProxyRequest *request, const char *line, GError **error)
{
  g_auto (GStrv) fields = g_strsplit (line, " ", 4);
  const char *target, *authority;

  if (g_strv_length (fields) != 3 || !is_token (fields[0])
      || (!g_str_equal (fields[2], "HTTP/1.1") && !g_str_equal (fields[2], "HTTP/1.0")))
    return refuse_request (error, "expected a method, a URL and HTTP/1.1");
  target = fields[1];
  request->is_tunnel = g_str_equal (fields[0], "CONNECT");
  if (request->is_tunnel)
    {
      if (read_authority (request, target, strlen (target), 0) && request->port != 0)
        return TRUE;
      return refuse_request (error, "expected a host and a port to connect to");
    }
  if (g_ascii_strncasecmp (target, "http://", 7) != 0)
    return refuse_request (error, "expected a URL that begins with http://");
  authority = target + 7;
  target = authority + strcspn (authority, "/?#");
  if (!read_authority (request, authority, (gsize)(target - authority), HTTP_PORT))
    return refuse_request (error, "invalid host or port in the URL");
  g_string_append_printf (request->head, "%s %s%s %s\r\n", fields[0], *target == '/' ? "" : "/",
                          target, fields[2]);
  write_host (request);
  request->is_last = g_str_equal (fields[2], "HTTP/1.0");
  return TRUE;
}

static gboolean
is_dropped (const char *name)
{
  for (guint i = 0; i < G_N_ELEMENTS (dropped); i++)
    if (g_ascii_strcasecmp (name, dropped[i]) == 0)
      return TRUE;
  return g_ascii_strncasecmp (name, "Proxy-", 6) == 0;
}

static gboolean
read_header (InfProxyRequest *request, const char *line, GError **error)
{
  const char *colon = strchr (line, ':');
  g_autofree char *name = colon ? g_strndup (line, (gsize)(colon - line)) : NULL;

  if (!name || !is_token (name))
    return refuse_request (error, "invalid header name");
  if (!request->is_tunnel && !is_dropped (name))
    g_string_append_printf (request->head, "%s\r\n", line);
  if (g_ascii_strcasecmp (name, "Connection") == 0 && strcasestr (colon, "close"))
    request->is_last = TRUE;
  return TRUE;
}

static gboolean
has_clear_length (const GString *head)
{
  InfHttpFraming framing;

  inf_http_framing_init (&framing, INF_HTTP_FRAMING_REQUEST);
  inf_http_framing_feed (&framing, head->str, head->len);
  return framing.state != INF_HTTP_FRAMING_BROKEN;
}

/* Rejects control characters, because parsers disagree about whether they end a line. */
static gboolean
is_text (const char *head, gsize size_bytes)
{
  for (gsize i = 0; i < size_bytes; i++)
    {
      gboolean ends_line = head[i] == '\r' && head[i + 1] == '\n';

      if (ends_line)
        i++;
      else if (g_ascii_iscntrl (head[i]) && head[i] != '\t')
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_proxy_request_parse:
 * @request: (out): free with inf_proxy_request_clear(); empty on failure
 * @head: (array length=size_bytes): untrusted bytes, as delimited by inf_proxy_request_find_end()
 * @size_bytes: at most %INF_PROXY_REQUEST_MAX_BYTES
 * @error: #INF_ERROR_INVALID
 */
gboolean
inf_proxy_request_parse (InfProxyRequest *request, const char *head, gsize size_bytes,
                         GError **error)
{
  g_auto (InfProxyRequest) parsed = { .head = g_string_new (NULL) };

  *request = (InfProxyRequest){ .head = NULL };
  if (size_bytes < 4 || memcmp (head + size_bytes - 4, "\r\n\r\n", 4) != 0
      || !is_text (head, size_bytes))
    return refuse_request (error, "the headers contain control characters");
  g_autofree char *text = g_strndup (head, size_bytes - 4);
  /* Some clients send an empty line after a body (RFC 9112, 2.2). */
  g_auto (GStrv) lines = g_strsplit (text + (g_str_has_prefix (text, "\r\n") ? 2 : 0), "\r\n", -1);
  if (!lines[0] || !read_first_line (&parsed, lines[0], error))
    return lines[0] ? FALSE : refuse_request (error, "the request is empty");
  for (guint i = 1; lines[i]; i++)
    if (!read_header (&parsed, lines[i], error))
      return FALSE;
  if (!parsed.is_tunnel)
    g_string_append (parsed.head, parsed.is_last ? CLOSING "\r\n" : "\r\n");
  if (!has_clear_length (parsed.head))
    return refuse_request (error, "the body length is ambiguous");
  *request = parsed;
  parsed = (InfProxyRequest){ .head = NULL };
  return TRUE;
}

/**
 * inf_proxy_request_make_last:
 *
 * Adds "Connection: close" to the request. The server's response then makes the client close too.
 */
void
inf_proxy_request_make_last (InfProxyRequest *request)
{
  if (!request->is_tunnel && !request->is_last)
    g_string_insert (request->head, (gssize)request->head->len - 2, CLOSING);
  request->is_last = TRUE;
}

void
inf_proxy_request_clear (InfProxyRequest *request)
{
  g_clear_pointer (&request->host, g_free);
  if (request->head)
    g_string_free (request->head, TRUE);
  request->head = NULL;
}
