#pragma once

#include <json-glib/json-glib.h>

char *inf_json_format (JsonNode *node, gboolean is_indented);

gboolean inf_json_is_safe_to_parse (const char *text, gsize size_bytes, guint max_depth);
JsonObject *inf_json_parse_object (const char *text, gsize size_bytes);
