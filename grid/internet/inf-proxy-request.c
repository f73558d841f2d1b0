#include "grid/internet/inf-proxy-request.h"

#include "common/inf-error.h"
#include "grid/internet/inf-http-framing.h"

#include <string.h>

/* The head of a request to a proxy (RFC 9112), from a job. What isn't clearly right is refused, and
 * nothing is mended: others may read it in another way. */

#define HTTP_PORT 80
#define CLOSING "Connection: close\r\n"
#define MAX_HOST_BYTES 253

/* Of the connection between client and proxy, not of the request; and Host, which is written anew
 * from where the request really goes. */
static const char *const dropped[]
    = { "Connection", "Host", "HTTP2-Settings", "Keep-Alive", "TE", "Upgrade" };

static gboolean
refuse_request (GError **error, const char *what)
{
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "not a request to a proxy: %s", what);
  return FALSE;
}

/**
 * inf_proxy_request_find_end:
 * @data: (array length=size_bytes): what a client has sent so far
 *
 * Returns: the length of the request's head with its empty line; 0 while that has not come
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

/* @text is "host", "host:port" or with an IPv6 address in brackets. */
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
  g_auto (GStrv) words = g_strsplit (line, " ", 4);
  const char *target, *authority;

  if (g_strv_length (words) != 3 || !is_token (words[0])
      || (!g_str_equal (words[2], "HTTP/1.1") && !g_str_equal (words[2], "HTTP/1.0")))
    return refuse_request (error, "expected a method, a URL and HTTP/1.1");
  target = words[1];
  request->is_tunnel = g_str_equal (words[0], "CONNECT");
  if (request->is_tunnel)
    return (read_authority (request, target, strlen (target), 0) && request->port != 0)
           || refuse_request (error, "expected a host and a port to connect to");
  if (g_ascii_strncasecmp (target, "http://", 7) != 0)
    return refuse_request (error, "expected a URL that begins with http://");
  authority = target + 7;
  target = authority + strcspn (authority, "/?#");
  if (!read_authority (request, authority, (gsize)(target - authority), HTTP_PORT))
    return refuse_request (error, "there is no such host in a URL");
  g_string_append_printf (request->head, "%s %s%s %s\r\n", words[0], *target == '/' ? "" : "/",
                          target, words[2]);
  write_host (request);
  request->is_last = g_str_equal (words[2], "HTTP/1.0");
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
    return refuse_request (error, "a header without a name");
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

/* Control characters may end a line for one reader and not for another. */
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
 * @request: (out): what it asks for, to be cleared; empty on failure
 * @head: (array length=size_bytes): as far as inf_proxy_request_find_end() says, from anyone
 * @size_bytes: its length, at most %INF_PROXY_REQUEST_MAX_BYTES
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
    return refuse_request (error, "it has control characters");
  g_autofree char *text = g_strndup (head, size_bytes - 4);
  /* Some clients send an empty line after a body (RFC 9112, 2.2). */
  g_auto (GStrv) lines = g_strsplit (text + (g_str_has_prefix (text, "\r\n") ? 2 : 0), "\r\n", -1);
  if (!lines[0] || !read_first_line (&parsed, lines[0], error))
    return lines[0] ? FALSE : refuse_request (error, "it is empty");
  for (guint i = 1; lines[i]; i++)
    if (!read_header (&parsed, lines[i], error))
      return FALSE;
  if (!parsed.is_tunnel)
    g_string_append (parsed.head, parsed.is_last ? CLOSING "\r\n" : "\r\n");
  if (!has_clear_length (parsed.head))
    return refuse_request (error, "the length of its body is unclear");
  *request = parsed;
  parsed = (InfProxyRequest){ .head = NULL };
  return TRUE;
}

/**
 * inf_proxy_request_make_last:
 *
 * Asks the server to close the connection after its answer, from which the client learns of it.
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
