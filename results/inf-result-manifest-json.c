#include "results/inf-result-manifest.h"

#include "common/inf-error.h"
#include "common/inf-json.h"
#include "common/record/inf-record-json.h"

#include <string.h>

/* Converts the manifest to and from manifest.json, one field at a time. The codec's JSON form would
 * first build one GVariant of all files, which takes several times as much time and memory. Also,
 * an unset field is null in this file, and the keys of an output depend on its kind. */

#define MAX_DEPTH 16

static void
append_line_break (GString *json, guint depth)
{
  g_string_append_len (json, "\n        ", 1 + 2 * depth);
}

static void
write_value (GString *json, GVariant *value, guint depth)
{
  g_autoptr (JsonNode) node = json_gvariant_serialize (value);
  g_autofree char *lines = json_to_string (node, TRUE);
  for (const char *c = lines; *c; c++)
    if (*c == '\n')
      append_line_break (json, depth);
    else
      g_string_append_c (json, *c);
}

static void
write_record (GString *json, const InfRecordType *type, gconstpointer record, guint depth)
{
  if (type == inf_result_output_types)
    type += ((const InfResultManifestOutput *)record)->entry.kind;
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      gconstpointer member = G_STRUCT_MEMBER_P (record, field->offset);

      if (inf_field_is_omitted (field, record))
        continue;
      g_string_append_c (json, field == type->fields ? '{' : ',');
      append_line_break (json, depth + 1);
      g_string_append_c (json, '"');
      g_string_append (json, field->name);
      g_string_append (json, "\" : ");
      if (field->flags & INF_FIELD_NULLABLE && !*(const gpointer *)member)
        g_string_append (json, "null");
      else if (field->type == &inf_field_list)
        {
          const GPtrArray *list = *(GPtrArray *const *)member;

          g_string_append_c (json, '[');
          for (guint i = 0; i < list->len; i++)
            {
              if (i > 0)
                g_string_append_c (json, ',');
              append_line_break (json, depth + 2);
              write_record (json, field->record, list->pdata[i], depth + 2);
            }
          append_line_break (json, depth + 1);
          g_string_append_c (json, ']');
        }
      else
        {
          g_autoptr (GVariant) value = inf_field_get (field, record);

          write_value (json, value, depth + 1);
        }
    }
  append_line_break (json, depth);
  g_string_append_c (json, '}');
}

/**
 * inf_result_manifest_to_json:
 *
 * Returns: (transfer full): indented JSON with a final newline
 */
char *
inf_result_manifest_to_json (const InfResultManifest *manifest)
{
  GString *json = g_string_new (NULL);

  write_record (json, &inf_result_manifest_type, manifest, 0);
  return g_string_free (g_string_append_c (json, '\n'), FALSE);
}

static gpointer read_record (const InfRecordType *type, JsonNode *node, GError **error);

static gboolean
read_list (const InfField *field, GPtrArray *list, JsonNode *node, GError **error)
{
  JsonArray *array = JSON_NODE_HOLDS_ARRAY (node) ? json_node_get_array (node) : NULL;

  if (!array)
    return inf_field_reject (error, "'%s' must be an array", field->name);
  if (json_array_get_length (array) > field->max)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "too many entries in '%s'", field->name);
  for (guint i = 0; i < json_array_get_length (array); i++)
    {
      gpointer record = read_record (field->record, json_array_get_element (array, i), error);

      if (!record)
        return FALSE;
      g_ptr_array_add (list, record);
    }
  return TRUE;
}

/* The file may be damaged or come from another user, so only optional fields have defaults. */
static gboolean
read_field (const InfField *field, gpointer record, JsonNode *node, GError **error)
{
  if (!node)
    return field->flags & INF_FIELD_OPTIONAL
           || inf_field_reject (error, "'%s' is missing", field->name);
  if (field->flags & INF_FIELD_NULLABLE && JSON_NODE_HOLDS_NULL (node))
    return TRUE;
  if (field->type == &inf_field_list)
    return read_list (field, G_STRUCT_MEMBER (GPtrArray *, record, field->offset), node, error);

  g_autoptr (GVariant) value = inf_field_json_read (field, node, error);
  if (!value)
    return FALSE;
  if (inf_field_set (field, record, g_variant_take_ref (value), error))
    return TRUE;
  g_prefix_error (error, "'%s' ", field->name);
  return FALSE;
}

static gpointer
read_record (const InfRecordType *type, JsonNode *node, GError **error)
{
  JsonObject *object = node && JSON_NODE_HOLDS_OBJECT (node) ? json_node_get_object (node) : NULL;
  gboolean is_valid = object || inf_field_reject (error, "it must be a JSON object");

  if (object && type == inf_result_output_types)
    type += json_object_has_member (object, "link")        ? INF_ENTRY_LINK
            : json_object_has_member (object, "directory") ? INF_ENTRY_DIRECTORY
                                                           : INF_ENTRY_FILE;
  gpointer record = inf_record_new (type);
  for (const InfField *field = type->fields; is_valid && field < type->fields + type->n_fields;
       field++)
    is_valid = read_field (field, record, json_object_get_member (object, field->name), error);
  if (is_valid && (!type->check || type->check (record, error)))
    return record;
  g_prefix_error (error, "invalid %s: ", type->name);
  inf_record_unref (record);
  return NULL;
}

/**
 * inf_result_manifest_from_json:
 * @text: untrusted
 * @size_bytes: the length of @text, or -1 if it is NUL-terminated
 * @error: #INF_ERROR_CORRUPT or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the manifest; its paths are safe to append to a directory
 */
InfResultManifest *
inf_result_manifest_from_json (const char *text, gssize size_bytes, GError **error)
{
  g_autoptr (JsonParser) parser = json_parser_new_immutable ();
  g_autoptr (GError) local = NULL;
  InfResultManifest *manifest = NULL;

  if (!inf_json_is_safe_to_parse (text, size_bytes < 0 ? strlen (text) : (gsize)size_bytes,
                                  MAX_DEPTH))
    inf_field_reject (&local, "the manifest is not a JSON object");
  else if (json_parser_load_from_data (parser, text, size_bytes, &local))
    manifest = read_record (&inf_result_manifest_type, json_parser_get_root (parser), &local);
  else
    g_prefix_error (&local, "the manifest is not a JSON object: ");
  if (local)
    g_set_error_literal (error, INF_ERROR,
                         g_error_matches (local, INF_ERROR, INF_ERROR_TOO_LARGE)
                             ? INF_ERROR_TOO_LARGE
                             : INF_ERROR_CORRUPT,
                         local->message);
  return manifest;
}
