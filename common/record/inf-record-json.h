#pragma once

#include "common/record/inf-record.h"

#include <json-glib/json-glib.h>

char *inf_record_json_write (const InfRecordType *type, GVariant *value);
char *inf_record_json_write_line (const InfRecordType *type, GVariant *value);

gpointer inf_record_json_read (const InfRecordType *type, JsonObject *object, GError **error);
GVariant *inf_record_json_read_variant (const InfRecordType *type, JsonObject *object,
                                        GError **error);
GVariant *inf_field_json_read (const InfField *field, JsonNode *node, GError **error);
