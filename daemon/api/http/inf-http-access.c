#include "daemon/api/http/inf-http-access.h"

#include <string.h>

/* Access control by request headers. Any web page can make a browser send requests to localhost.
 * If the page uses this node's address, the Origin header names the foreign site. If the page
 * points its own DNS name at this node (DNS rebinding), the Host header does. Both kinds of
 * request are refused, even with a valid cookie. */

/* Returns a copy of the host part of "oak:7849" or "[::1]:7849", or %NULL if it is malformed. */
static char *
strip_port (const char *host)
{
  const char *end = *host == '[' ? strchr (host, ']') : strchrnul (host, ':');

  if (!end)
    return NULL;
  return *host == '[' ? g_strndup (host + 1, (gsize)(end - host - 1))
                      : g_strndup (host, (gsize)(end - host));
}

/* Returns whether the Host header names this machine. Any IP address is accepted, because a DNS
 * rebinding attack needs a host name. */
static gboolean
is_our_host (const InfWebKey *key, const char *host)
{
  g_autofree char *name = strip_port (host);
  g_autofree char *local = g_strconcat (g_get_host_name (), ".local", NULL);

  return name
         && (g_hostname_is_ip_address (name) || g_ascii_strcasecmp (name, "localhost") == 0
             || g_ascii_strcasecmp (name, inf_web_key_get_host (key)) == 0
             || g_ascii_strcasecmp (name, g_get_host_name ()) == 0
             || g_ascii_strcasecmp (name, local) == 0);
}

/* Checks that @origin is "http://" or "https://" followed by @host. */
static gboolean
is_our_origin (const char *origin, const char *host)
{
  const char *rest = strstr (origin, "://");

  return rest && (g_str_has_prefix (origin, "http://") || g_str_has_prefix (origin, "https://"))
         && g_ascii_strcasecmp (rest + 3, host) == 0;
}

/**
 * inf_http_access_refuse:
 *
 * Returns: (nullable): the reason to refuse the request regardless of credentials, or %NULL
 */
const char *
inf_http_access_refuse (const InfWebKey *key, const InfHttpClaims *claims)
{
  if (!is_our_host (key, claims->host))
    return "unknown host name in the Host header; use this node's IP address";
  if (claims->origin && !is_our_origin (claims->origin, claims->host))
    return "cross-origin requests are not allowed";
  return NULL;
}

/* Returns a copy of the value of our cookie, or %NULL. */
static char *
find_cookie (const char *header)
{
  g_auto (GStrv) cookies = g_strsplit (header, ";", 64);

  for (char **cookie = cookies; *cookie; cookie++)
    {
      g_strstrip (*cookie);
      if (g_str_has_prefix (*cookie, INF_HTTP_COOKIE "="))
        return g_strdup (*cookie + strlen (INF_HTTP_COOKIE "="));
    }
  return NULL;
}

/**
 * inf_http_access_identify:
 * @claims: the headers of a request that passed inf_http_access_refuse()
 * @ret_node: (out): the guest's name, if the token was issued to a guest node; unchanged otherwise
 *
 * Returns: the caller's access level
 */
InfWebCaller
inf_http_access_identify (const InfWebKey *key, const InfHttpClaims *claims, gint64 now_unix_s,
                          char **ret_node)
{
  if (claims->authorization && g_ascii_strncasecmp (claims->authorization, "Bearer ", 7) == 0)
    return inf_web_key_check_token (key, claims->authorization + 7, ret_node);
  g_autofree char *cookie = claims->cookie ? find_cookie (claims->cookie) : NULL;
  return cookie && inf_web_key_check_cookie (key, cookie, now_unix_s) ? INF_WEB_CALLER_OWNER
                                                                      : INF_WEB_CALLER_ANONYMOUS;
}
