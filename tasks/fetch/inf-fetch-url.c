#include "tasks/fetch/inf-fetch-url.h"

#include "tasks/inf-builtin-memory.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* All functions but the first take URLs that inf_fetch_is_url() accepts. */

/* Returns whether @text is a valid http or https URL with a host. */
bool
inf_fetch_is_url (const char *text, size_t length)
{
  char copy[INF_FETCH_MAX_URL_BYTES + 1];
  size_t host = length > 7 && strncasecmp (text, "http://", 7) == 0    ? 7
                : length > 8 && strncasecmp (text, "https://", 8) == 0 ? 8
                                                                       : 0;
  CURLU *url;
  bool is_good;

  /* libcurl would accept http:///a as http://a. */
  if (host == 0 || length > INF_FETCH_MAX_URL_BYTES || strchr ("/?#", text[host]))
    return false;
  for (size_t i = 0; i < length; i++)
    if ((unsigned char)text[i] <= ' ' || text[i] == 0x7f)
      return false;
  memcpy (copy, text, length);
  copy[length] = '\0';
  url = curl_url ();
  is_good = url && curl_url_set (url, CURLUPART_URL, copy, 0) == CURLUE_OK;
  curl_url_cleanup (url);
  return is_good;
}

/* Returns the length of the scheme, host and port in @url. */
size_t
inf_fetch_url_get_origin_length (const char *url)
{
  const char *host = strstr (url, "://") + 3;

  return (size_t)(host - url) + strcspn (host, "/?#");
}

/**
 * inf_fetch_url_encode:
 *
 * Percent-encodes the non-ASCII bytes after the host (RFC 3987, section 3.1). libcurl converts the
 * host name itself, but sends the query, and through a proxy also the path, as they are.
 *
 * Returns: (transfer full): the URL to request
 */
char *
inf_fetch_url_encode (const char *url)
{
  size_t n = inf_fetch_url_get_origin_length (url);
  char *encoded = inf_builtin_alloc (n + 3 * strlen (url + n) + 1, 1);

  memcpy (encoded, url, n);
  for (const unsigned char *c = (const unsigned char *)url + n; *c; c++)
    if (*c < 0x80)
      encoded[n++] = (char)*c;
    else
      n += (size_t)sprintf (encoded + n, "%%%02X", *c);
  encoded[n] = '\0';
  return encoded;
}

/* Returns (transfer full) the path and query that libcurl will request, such as "/b" for
 * "/a/../b". */
char *
inf_fetch_url_dup_target (const char *url)
{
  CURLU *parsed = curl_url ();
  char *path = NULL, *query = NULL, *target;

  if (curl_url_set (parsed, CURLUPART_URL, url, 0) == CURLUE_OK)
    {
      curl_url_get (parsed, CURLUPART_PATH, &path, 0);
      curl_url_get (parsed, CURLUPART_QUERY, &query, 0);
    }
  if (asprintf (&target, "%s%s%s", path ? path : "/", query ? "?" : "", query ? query : "") < 0)
    abort ();
  curl_free (query);
  curl_free (path);
  curl_url_cleanup (parsed);
  return target;
}

typedef struct
{
  bool is_https;
  char *host; /* NULL if libcurl cannot parse the URL */
  int port;
} Origin;

static Origin
parse_origin (const char *url)
{
  Origin origin = { .is_https = url[4] != ':' };
  CURLU *parsed = curl_url ();
  char *port = NULL;

  if (curl_url_set (parsed, CURLUPART_URL, url, 0) == CURLUE_OK
      && curl_url_get (parsed, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK)
    {
      curl_url_get (parsed, CURLUPART_HOST, &origin.host, 0);
      origin.port = atoi (port);
    }
  curl_free (port);
  curl_url_cleanup (parsed);
  return origin;
}

/**
 * inf_fetch_url_is_same_server:
 *
 * Returns: whether credentials for @from may follow a redirect to @to. The scheme, host and port
 *   must be the same, except for an upgrade from http to https on the default ports
 */
bool
inf_fetch_url_is_same_server (const char *from, const char *to)
{
  Origin a = parse_origin (from), b = parse_origin (to);
  bool is_same = a.host && b.host && strcasecmp (a.host, b.host) == 0
                 && (a.is_https == b.is_https ? a.port == b.port
                                              : b.is_https && a.port == 80 && b.port == 443);

  curl_free (a.host);
  curl_free (b.host);
  return is_same;
}
