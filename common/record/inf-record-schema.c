#include "common/record/inf-record-schema.h"

#include <string.h>

/* Describes a record's JSON form in JSON Schema, as OpenAPI 3.1 uses it. */

static JsonObject *
describe_type (const char *signature, const InfRecordType *type, gboolean is_request)
{
  gboolean is_array = signature[0] == 'a' && signature[1] != '{';

  if (type && !is_array)
    return inf_record_schema_new (type, is_request);

  JsonObject *schema = json_object_new ();
  json_object_set_string_member (schema, "type",
                                 is_array                        ? "array"
                                 : *signature == 'b'             ? "boolean"
                                 : *signature == 'd'             ? "number"
                                 : *signature == 's'             ? "string"
                                 : strchr ("yqiuxt", *signature) ? "integer"
                                                                 : "object");
  if (is_array)
    json_object_set_object_member (schema, "items",
                                   describe_type (signature + 1, type, is_request));
  return schema;
}

static JsonObject *
describe_field (const InfField *field, gboolean is_request)
{
  g_autofree char *signature = inf_field_dup_signature (field);
  JsonObject *schema = describe_type (signature, field->record, is_request);
  gboolean is_number = strchr ("yqiuxtd", *signature) != NULL;

  if (field->help)
    json_object_set_string_member (schema, "description", field->help);
  if (is_number && (field->min || field->max) && !(field->flags & INF_FIELD_NULLABLE))
    json_object_set_int_member (schema, "minimum", field->min);
  if (field->max && (is_number || *signature == 'a'))
    json_object_set_int_member (schema, is_number ? "maximum" : "maxItems", field->max);
  if (field->names)
    json_object_set_array_member (schema, "enum", json_array_new ());
  for (guint i = 0; field->names && field->names[i]; i++)
    json_array_add_string_element (json_object_get_array_member (schema, "enum"), field->names[i]);
  return schema;
}

static gboolean
is_required (const InfRecordType *type, const InfField *field, gboolean is_request)
{
  if (type->form == INF_RECORD_TUPLE || field->flags & INF_FIELD_REQUIRED)
    return TRUE;
  return !is_request && !field->presence && !(field->flags & INF_FIELD_OPTIONAL);
}

/**
 * inf_record_schema_new:
 * @is_request: whether the record is read, so that fields may be left to their defaults. A record
 *   that is written has all fields that are not optional.
 *
 * Returns: (transfer full): the schema, with nested records inline
 */
JsonObject *
inf_record_schema_new (const InfRecordType *type, gboolean is_request)
{
  JsonObject *schema = json_object_new ();
  JsonArray *array = json_array_new ();

  json_object_set_string_member (schema, "type", type->is_json_array ? "array" : "object");
  json_object_set_array_member (schema, type->is_json_array ? "prefixItems" : "required", array);
  if (type->is_json_array)
    {
      for (guint i = 0; i < type->n_fields; i++)
        json_array_add_object_element (array, describe_field (&type->fields[i], is_request));
      json_object_set_int_member (schema, "minItems", type->n_fields);
      json_object_set_int_member (schema, "maxItems", type->n_fields);
      return schema;
    }

  JsonObject *properties = json_object_new ();
  json_object_set_object_member (schema, "properties", properties);
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      json_object_set_object_member (properties, field->name, describe_field (field, is_request));
      if (is_required (type, field, is_request))
        json_array_add_string_element (array, field->name);
    }
  return schema;
}
