#pragma once

#include "common/record/inf-record.h"

const InfField *inf_record_find_key (const InfRecordType *type, const char *group, const char *key);
GVariant *inf_key_parse_boolean (const char *text, GError **error);
gboolean inf_field_read_key (const InfField *field, gpointer record, GKeyFile *file,
                             const char *group, GError **error);
gboolean inf_record_read_key_file (const InfRecordType *type, gpointer record, GKeyFile *file,
                                   const char *group, GError **error);
void inf_record_write_key_file (const InfRecordType *type, gconstpointer record, GKeyFile *file,
                                const char *group);
