#pragma once

#include "common/record/inf-field.h"

/**
 * InfRecordForm:
 * @INF_RECORD_TUPLE: the fields in table order. It is compact, for messages and long lists.
 * @INF_RECORD_DICTIONARY: an `a{sv}` whose unknown keys are ignored
 * @INF_RECORD_STRICT_DICTIONARY: an `a{sv}` whose unknown keys are errors, for a user's input
 */
typedef enum
{
  INF_RECORD_TUPLE,
  INF_RECORD_DICTIONARY,
  INF_RECORD_STRICT_DICTIONARY,
} InfRecordForm;

/**
 * InfRecordType:
 * @name: a unique noun, such as "lease request". It appears in errors and identifies a message.
 * @size: the size of the struct, set by INF_FIELDS() together with @fields and @n_fields
 * @is_json_array: whether a tuple is an array in JSON, instead of an object
 * @max_size_bytes: the limit for inf_message_decode(); 0 for 4 KiB
 * @check: (nullable): checks rules that involve several fields, after a record is decoded. It may
 *   also set the members that are not fields.
 * @clear: (nullable): frees the members that are not fields
 *
 * The description of a C struct, from which all its encodings are derived.
 */
struct _InfRecordType
{
  const char *name;
  gsize size;
  const InfField *fields;
  guint n_fields;
  InfRecordForm form;
  gboolean is_json_array;
  gsize max_size_bytes;
  gboolean (*check) (gpointer record, GError **error);
  void (*clear) (gpointer record);
};

#define INF_FIELDS(Struct, table)                                                                  \
  .size = sizeof (Struct), .fields = (table), .n_fields = G_N_ELEMENTS (table)

/* A struct within the struct. */
#define INF_RECORD(S, m, record_type)                                                              \
  INF_MEMBER (S, m, inf_field_record, TRUE), .record = &(record_type)
/* An array of records from inf_record_new(), as made by inf_record_list_new(). */
#define INF_LIST(S, m, record_type)                                                                \
  INF_MEMBER (S, m, inf_field_list, INF_IS (S, m, GPtrArray *)), .record = &(record_type)

extern const InfFieldType inf_field_record, inf_field_list;

gpointer inf_record_new (const InfRecordType *type);
gpointer inf_record_copy (const InfRecordType *type, gconstpointer record);
gpointer inf_record_ref (gpointer record);
void inf_record_unref (gpointer record);
gboolean inf_record_is_unshared (gpointer record);
GPtrArray *inf_record_list_new (void);
void inf_record_list_add (GPtrArray *list, const InfRecordType *type, gconstpointer record);

void inf_record_init (const InfRecordType *type, gpointer record);
void inf_record_clear (const InfRecordType *type, gpointer record);

GVariant *inf_record_to_variant (const InfRecordType *type, gconstpointer record);
gpointer inf_record_from_variant (const InfRecordType *type, GVariant *value, GError **error);
gboolean inf_record_update (const InfRecordType *type, gpointer record, GVariant *value,
                            GError **error);
gboolean inf_record_validate (const InfRecordType *type, gconstpointer record, GError **error);

GVariant *inf_record_list_to_variant (const InfRecordType *type, const GPtrArray *list);
GPtrArray *inf_record_list_from_variant (const InfRecordType *type, GVariant *value,
                                         GError **error);

const InfField *inf_record_find_field (const InfRecordType *type, const char *name);
void inf_record_append_signature (const InfRecordType *type, GString *out);
char *inf_record_dup_signature (const InfRecordType *type);
char *inf_field_dup_signature (const InfField *field);
GVariant *inf_field_get (const InfField *field, gconstpointer record);
void inf_field_set_present (const InfField *field, gpointer record);
gboolean inf_field_is_omitted (const InfField *field, gconstpointer record);
gboolean inf_field_set (const InfField *field, gpointer record, GVariant *value, GError **error);
