#pragma once

#include <json-glib/json-glib.h>

/* Parsers for request bodies. All input is untrusted. */

JsonObject *inf_http_body_parse (GBytes *body, GError **error);

GVariant *inf_http_body_read_job (JsonObject *object, GError **error);
gboolean inf_http_body_read_text (JsonObject *object, const char *name, const char **text,
                                  GError **error);
GPtrArray *inf_http_body_read_resources (JsonObject *object, GError **error);
