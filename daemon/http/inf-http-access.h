#pragma once

#include "daemon/http/inf-web-key.h"

#define INF_HTTP_COOKIE "infinity"

/**
 * InfHttpClaims:
 * @host: the header Host
 * @origin: (nullable): Origin: where the web page is from that calls
 * @authorization: (nullable): Authorization
 * @cookie: (nullable): Cookie
 *
 * What a request says of itself and of who sends it, as it came.
 */
typedef struct
{
  const char *host;
  const char *origin;
  const char *authorization;
  const char *cookie;
} InfHttpClaims;

const char *inf_http_access_refuse (const InfWebKey *key, const InfHttpClaims *claims);
InfWebCaller inf_http_access_identify (const InfWebKey *key, const InfHttpClaims *claims,
                                       gint64 now_unix_s, char **ret_node);
