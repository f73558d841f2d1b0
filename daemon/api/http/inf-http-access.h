#pragma once

#include "daemon/api/http/inf-web-key.h"

#define INF_HTTP_COOKIE "infinity"

/**
 * InfHttpClaims:
 * @origin: (nullable): the Origin header
 * @authorization: (nullable): the Authorization header
 * @cookie: (nullable): the Cookie header
 *
 * The unverified request headers that access control is based on.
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
