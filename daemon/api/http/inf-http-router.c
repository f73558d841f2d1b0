#include "daemon/api/http/inf-http-router.h"

#include "daemon/api/http/inf-http-access.h"
#include "daemon/api/http/inf-http-body.h"

#include <microhttpd.h>
#include <string.h>

/* Routes and authorizes a request on its headers, before the body is read. */

/* Matches the percent-encoded @path against @pattern, and stores the decoded parameter in
 * @ret_name. */
static gboolean
match_path (const char *pattern, const char *path, char **ret_name)
{
  const char *brace = strchr (pattern, '{');

  if (!brace)
    return g_str_equal (pattern, path);
  gsize begin = (gsize)(brace - pattern);
  const char *rest = strchr (brace, '}') + 1;
  if (strncmp (pattern, path, begin) != 0 || !g_str_has_suffix (path + begin, rest))
    return FALSE;
  gsize length = strlen (path + begin) - strlen (rest);
  if (length == 0 || (brace[1] != '+' && memchr (path + begin, '/', length)))
    return FALSE;
  *ret_name = g_uri_unescape_segment (path + begin, path + begin + length, NULL);
  return *ret_name && g_utf8_validate (*ret_name, -1, NULL);
}

static const InfHttpRoute *
find_route (const InfHttpRoute *routes, const char *method, const char *path, char **ret_name,
            GString *allowed)
{
  const char *wanted = g_str_equal (method, "HEAD") ? "GET" : method;

  for (const InfHttpRoute *route = routes; route->path; route++)
    {
      g_autofree char *name = NULL;
      if (!match_path (route->path, path, &name))
        continue;
      if (g_str_equal (route->method, wanted))
        {
          *ret_name = g_steal_pointer (&name);
          return route;
        }
      g_string_append_printf (allowed, "%s%s", allowed->len ? ", " : "", route->method);
    }
  return NULL;
}

static gboolean
refuse (InfHttpCall *call, guint status, InfError code, const char *reason)
{
  inf_http_call_set_problem (call, status, code, reason);
  return FALSE;
}

static gboolean
has_content_type (InfHttpCall *call, const char *type)
{
  const char *header = inf_http_call_get_header (call, "content-type");

  return header && type && strcspn (header, "; \t") == strlen (type)
         && g_ascii_strncasecmp (header, type, strlen (type)) == 0;
}

/* Checks that the body has a known length within the limit, and a content type that the route
 * accepts. */
static gboolean
check_body (InfHttpCall *call, const InfHttpRoute *route)
{
  const char *length = inf_http_call_get_header (call, "content-length");
  gboolean is_put = g_str_equal (route->method, "PUT");
  gsize max_bytes = route->max_body_bytes ? route->max_body_bytes : INF_HTTP_MAX_BODY_BYTES;

  if ((is_put || g_str_equal (route->method, "POST"))
      && !has_content_type (call, INF_HTTP_JSON_TYPE) && !has_content_type (call, route->body_type))
    return refuse (call, MHD_HTTP_UNSUPPORTED_MEDIA_TYPE, INF_ERROR_INVALID,
                   is_put ? "Content-Type must be application/octet-stream or application/json"
                   : g_strcmp0 (route->body_type, "multipart/form-data") == 0
                       ? "Content-Type must be multipart/form-data"
                       : "Content-Type must be application/json");
  if (inf_http_call_get_header (call, "transfer-encoding"))
    return refuse (call, MHD_HTTP_LENGTH_REQUIRED, INF_ERROR_INVALID,
                   "Content-Length is required; chunked encoding is not supported");
  if (length && !g_ascii_string_to_unsigned (length, 10, 0, max_bytes, NULL, NULL))
    return refuse (call, MHD_HTTP_CONTENT_TOO_LARGE, INF_ERROR_INVALID,
                   route->max_body_bytes ? "the request body is too large for this path"
                                         : "the request body is larger than 4 MiB");
  return TRUE;
}

/* Refuses a repeated query parameter, unless the route uses all of its values. */
static gboolean
check_query (InfHttpCall *call, const InfHttpRoute *route)
{
  GHashTableIter iter;
  gpointer name, values;

  g_hash_table_iter_init (&iter, call->query);
  while (g_hash_table_iter_next (&iter, &name, &values))
    {
      if (((GPtrArray *)values)->len == 1
          || (route->repeatable && g_strv_contains (route->repeatable, name)))
        continue;
      g_autofree char *reason
          = g_strdup_printf ("the parameter '%s' can be given only once", (char *)name);
      return refuse (call, MHD_HTTP_BAD_REQUEST, INF_ERROR_INVALID, reason);
    }
  return TRUE;
}

/**
 * inf_http_route:
 * @call: has its headers. Its caller is identified here, unless it is already the owner.
 * @path: untrusted and percent-encoded
 *
 * Returns: whether @call now has a route; otherwise it has an error response
 */
gboolean
inf_http_route (InfHttpCall *call, const char *method, const char *path, const InfHttpRoute *routes,
                const InfWebKey *key)
{
  const char *host = inf_http_call_get_header (call, "host");
  gboolean only_reads = g_str_equal (method, "GET") || g_str_equal (method, "HEAD");
  const InfHttpClaims claims = {
    .host = host ? host : "",
    .origin = inf_http_call_get_header (call, "origin"),
    .authorization = inf_http_call_get_header (call, "authorization"),
    /* Browsers send the cookie to the machine's other ports too, so it must not allow changes. */
    .cookie = only_reads ? inf_http_call_get_header (call, "cookie") : NULL,
  };
  const char *reason = inf_http_access_refuse (key, &claims);
  g_autoptr (GString) allowed = g_string_new (NULL);

  if (reason)
    return refuse (call, MHD_HTTP_FORBIDDEN, INF_ERROR_DENIED, reason);
  const InfHttpRoute *route = find_route (routes, method, path, &call->name, allowed);
  if (!route)
    {
      if (allowed->len)
        inf_http_call_set_header (call, "Allow", allowed->str);
      return refuse (call, allowed->len ? MHD_HTTP_METHOD_NOT_ALLOWED : MHD_HTTP_NOT_FOUND,
                     INF_ERROR_NOT_FOUND, "unknown path or method; see /api/openapi.json");
    }
  if (call->caller != INF_WEB_CALLER_OWNER)
    call->caller
        = inf_http_access_identify (key, &claims, g_get_real_time () / G_USEC_PER_SEC, &call->node);
  if (call->caller < route->caller && call->caller == INF_WEB_CALLER_ANONYMOUS)
    {
      inf_http_call_set_header (call, "WWW-Authenticate", "Bearer");
      return refuse (call, MHD_HTTP_UNAUTHORIZED, INF_ERROR_DENIED,
                     "a token is required; get one with 'infinity web token'");
    }
  if (call->caller < route->caller)
    return refuse (call, MHD_HTTP_FORBIDDEN, INF_ERROR_DENIED,
                   "this route needs the owner's token, not a guest token");
  if (!check_query (call, route) || !check_body (call, route))
    return FALSE;
  call->route = route;
  return TRUE;
}

/* Parses the body of a POST request if it is JSON. On failure, @call has an error response. */
gboolean
inf_http_parse_body (InfHttpCall *call)
{
  g_autoptr (GError) error = NULL;

  if (g_str_equal (call->route->method, "POST") && has_content_type (call, INF_HTTP_JSON_TYPE))
    call->object = inf_http_body_parse (call->body, &error);
  if (error)
    return refuse (call, MHD_HTTP_BAD_REQUEST, INF_ERROR_INVALID, error->message);
  return TRUE;
}
