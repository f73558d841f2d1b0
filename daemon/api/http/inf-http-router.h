#pragma once

#include "daemon/api/http/inf-http-private.h"

#define INF_HTTP_JSON_TYPE "application/json"

gboolean inf_http_route (InfHttpCall *call, const char *method, const char *path,
                         const InfHttpRoute *routes, const InfWebKey *key);
gboolean inf_http_parse_body (InfHttpCall *call);
