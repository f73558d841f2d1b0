#include "common/record/inf-record-json.h"

#include "common/inf-json.h"
#include "common/inf-sanitize.h"

#include <math.h>

/* Converts a record's GVariant to JSON and back. Values are not rounded or converted: amounts stay
 * in microcredits, and times in the unit that their key names. */

static JsonNode *build_node (const InfRecordType *type, GVariant *value);

/* The items of an array are of @type, and the members of a tuple are its fields. */
static JsonNode *
build_array (const InfRecordType *type, GVariant *value)
{
  g_autoptr (JsonArray) array = json_array_new ();
  gboolean has_fields = type && g_variant_is_of_type (value, G_VARIANT_TYPE_TUPLE);

  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (value, i);
      json_array_add_element (array,
                              build_node (has_fields ? type->fields[i].record : type, child));
    }
  return json_node_init_array (json_node_alloc (), array);
}

static JsonNode *
build_dictionary (const InfRecordType *type, GVariant *value)
{
  g_autoptr (JsonObject) object = json_object_new ();
  GVariantIter iter;
  const char *key;
  GVariant *member;

  g_variant_iter_init (&iter, value);
  while (g_variant_iter_loop (&iter, "{&sv}", &key, &member))
    {
      const InfField *field
          = type && g_variant_is_container (member) ? inf_record_find_field (type, key) : NULL;
      json_object_set_member (object, key, build_node (field ? field->record : NULL, member));
    }
  return json_node_init_object (json_node_alloc (), object);
}

static JsonNode *
build_tuple (const InfRecordType *type, GVariant *value)
{
  if (!type || g_variant_n_children (value) > type->n_fields)
    return build_array (NULL, value);
  if (type->is_json_array)
    return build_array (type, value);

  g_autoptr (JsonObject) object = json_object_new ();
  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (value, i);
      json_object_set_member (object, type->fields[i].name,
                              build_node (type->fields[i].record, child));
    }
  return json_node_init_object (json_node_alloc (), object);
}

static JsonNode *
build_node (const InfRecordType *type, GVariant *value)
{
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_VARDICT))
    return build_dictionary (type, value);
  switch (g_variant_classify (value))
    {
    case G_VARIANT_CLASS_VARIANT:
      {
        g_autoptr (GVariant) inner = g_variant_get_variant (value);
        return build_node (type, inner);
      }
    case G_VARIANT_CLASS_ARRAY:
      return build_array (type, value);
    case G_VARIANT_CLASS_TUPLE:
      return build_tuple (type, value);
    case G_VARIANT_CLASS_UINT64:
      /* json-glib has only signed integers. No real amount or size comes near the limit. */
      return json_node_init_int (json_node_alloc (),
                                 (gint64)MIN (g_variant_get_uint64 (value), (guint64)G_MAXINT64));
    case G_VARIANT_CLASS_DOUBLE:
      /* JSON cannot represent infinity or NaN. */
      return isfinite (g_variant_get_double (value)) ? json_gvariant_serialize (value)
                                                     : json_node_new (JSON_NODE_NULL);
    default:
      return json_gvariant_serialize (value);
    }
}

/**
 * inf_record_json_write:
 * @type: (nullable): supplies the keys for tuples, which are written as arrays without it
 * @value: (transfer floating): a record of @type as a GVariant, or an array of them
 *
 * Returns: (transfer full): indented JSON, as from inf_json_format()
 */
char *
inf_record_json_write (const InfRecordType *type, GVariant *value)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (value);
  g_autoptr (JsonNode) node = build_node (type, owned);

  return inf_json_format (node, TRUE);
}

/* Returns: (transfer full): like inf_record_json_write(), but on one line, for streaming */
char *
inf_record_json_write_line (const InfRecordType *type, GVariant *value)
{
  g_autoptr (JsonNode) node = build_node (type, value);

  return inf_json_format (node, FALSE);
}

/* The readers return a floating reference, or NULL with an error that continues a field's name.
 * They check types. The limits in the table are checked when the GVariant is decoded. */

static GVariant *read_node (const char *signature, const InfRecordType *type, JsonNode *node,
                            GError **error);

static GVariant *
reject (GError **error, const char *expected)
{
  inf_field_reject (error, "must be %s", expected);
  return NULL;
}

static GVariant *
read_integer (const char *signature, JsonNode *node, GError **error)
{
  gint64 min = *signature == 'x' ? G_MININT64 : *signature == 'i' ? G_MININT32 : 0;
  gint64 max = *signature == 'y'   ? G_MAXUINT8
               : *signature == 'q' ? G_MAXUINT16
               : *signature == 'i' ? G_MAXINT32
               : *signature == 'u' ? (gint64)G_MAXUINT32
                                   : G_MAXINT64;

  if (json_node_get_value_type (node) != G_TYPE_INT64)
    return reject (error, "an integer");
  gint64 number = json_node_get_int (node);
  if (number >= min && number <= max)
    return max == G_MAXINT64 ? g_variant_new (signature, number)
                             : g_variant_new (signature, (guint32)number);
  inf_field_reject (error, "cannot be %" G_GINT64_FORMAT, number);
  return NULL;
}

static GVariant *
read_array (const char *signature, const InfRecordType *type, JsonArray *array, GError **error)
{
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE (signature));

  for (guint i = 0; i < json_array_get_length (array); i++)
    {
      GVariant *item = read_node (signature + 1, type, json_array_get_element (array, i), error);

      if (!item)
        {
          g_prefix_error (error, "item %u ", i + 1);
          return NULL;
        }
      g_variant_builder_add_value (&builder, item);
    }
  return g_variant_builder_end (&builder);
}

/* Returns: (transfer floating) (nullable): @node as a value for inf_field_set() */
GVariant *
inf_field_json_read (const InfField *field, JsonNode *node, GError **error)
{
  g_autofree char *signature = inf_field_dup_signature (field);
  GVariant *value = read_node (signature, field->record, node, error);

  if (!value)
    g_prefix_error (error, "'%s' ", field->name);
  return value;
}

static gboolean
check_keys (const InfRecordType *type, JsonObject *object, GError **error)
{
  g_autoptr (GList) keys = json_object_get_members (object);

  for (const GList *link = keys; link; link = link->next)
    if (!inf_record_find_field (type, link->data))
      {
        g_autofree char *key = inf_sanitize_line (link->data, -1, 80);
        return inf_field_reject (error, "unknown key '%s'", key);
      }
  return TRUE;
}

/* Reads the fields of @type from @object by name, or else from @array by position. */
static GVariant *
read_fields (const InfRecordType *type, JsonObject *object, JsonArray *array, GError **error)
{
  gboolean is_tuple = type->form == INF_RECORD_TUPLE;
  g_auto (GVariantBuilder) builder
      = G_VARIANT_BUILDER_INIT (is_tuple ? G_VARIANT_TYPE_TUPLE : G_VARIANT_TYPE_VARDICT);

  if (object && type->form == INF_RECORD_STRICT_DICTIONARY && !check_keys (type, object, error))
    return NULL;
  for (guint i = 0; i < type->n_fields; i++)
    {
      const InfField *field = &type->fields[i];
      JsonNode *node = object ? json_object_get_member (object, field->name)
                              : json_array_get_element (array, i);
      GVariant *value = node ? inf_field_json_read (field, node, error) : NULL;

      if (!node && !is_tuple)
        continue;
      if (!node)
        inf_field_reject (error, "'%s' is missing", field->name);
      if (!value)
        return NULL;
      if (is_tuple)
        g_variant_builder_add_value (&builder, value);
      else
        g_variant_builder_add (&builder, "{sv}", field->name, value);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
read_nested (const InfRecordType *type, JsonNode *node, GError **error)
{
  JsonObject *object = JSON_NODE_HOLDS_OBJECT (node) ? json_node_get_object (node) : NULL;
  JsonArray *array = JSON_NODE_HOLDS_ARRAY (node) ? json_node_get_array (node) : NULL;

  if (!type->is_json_array && !object)
    return reject (error, "an object");
  if (type->is_json_array && (!array || json_array_get_length (array) != type->n_fields))
    {
      inf_field_reject (error, "must be an array of %u values", type->n_fields);
      return NULL;
    }
  GVariant *value = read_fields (type, object, array, error);
  if (!value)
    g_prefix_error (error, "is an invalid %s: ", type->name);
  return value;
}

/* @type: (nullable): the record that @signature describes, or is an array of */
static GVariant *
read_node (const char *signature, const InfRecordType *type, JsonNode *node, GError **error)
{
  GType held = json_node_get_value_type (node);

  switch (*signature)
    {
    case 'b':
      return held == G_TYPE_BOOLEAN ? g_variant_new_boolean (json_node_get_boolean (node))
                                    : reject (error, "true or false");
    case 'd':
      return held == G_TYPE_DOUBLE || held == G_TYPE_INT64
                 ? g_variant_new_double (json_node_get_double (node))
                 : reject (error, "a number");
    case 's':
      return held == G_TYPE_STRING && g_utf8_validate (json_node_get_string (node), -1, NULL)
                 ? g_variant_new_string (json_node_get_string (node))
                 : reject (error, "a string");
    case 'y':
    case 'q':
    case 'i':
    case 'u':
    case 'x':
    case 't':
      return read_integer (signature, node, error);
    case 'a':
      if (signature[1] != '{')
        return JSON_NODE_HOLDS_ARRAY (node)
                   ? read_array (signature, type, json_node_get_array (node), error)
                   : reject (error, "an array");
      G_GNUC_FALLTHROUGH;
    default:
      return type ? read_nested (type, node, error) : reject (error, "omitted");
    }
}

/**
 * inf_record_json_read_variant:
 * @object: untrusted, from inf_json_parse_object()
 * @error: #INF_ERROR_INVALID, naming the record and the field
 *
 * Returns: (transfer full) (nullable): the fields that @object has, as the record's GVariant. Only
 *   their types are checked.
 */
GVariant *
inf_record_json_read_variant (const InfRecordType *type, JsonObject *object, GError **error)
{
  GVariant *value = read_fields (type, object, NULL, error);

  if (value)
    return g_variant_ref_sink (value);
  g_prefix_error (error, "invalid %s: ", type->name);
  return NULL;
}

/**
 * inf_record_json_read:
 * @object: untrusted, from inf_json_parse_object()
 * @error: as for inf_record_update()
 *
 * Returns: (transfer full) (nullable): a valid record; release it with inf_record_unref()
 */
gpointer
inf_record_json_read (const InfRecordType *type, JsonObject *object, GError **error)
{
  g_autoptr (GVariant) value = inf_record_json_read_variant (type, object, error);

  return value ? inf_record_from_variant (type, value, error) : NULL;
}
