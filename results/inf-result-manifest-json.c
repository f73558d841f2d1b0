#include "results/inf-result-manifest.h"

#include "common/inf-error.h"
#include "common/inf-json.h"
#include "common/record/inf-record-json.h"

#include <string.h>

/* Converts the manifest to and from manifest.json, one field at a time. The codec's JSON form would
 * first build one GVariant of all files, which takes several times as much time and memory. Also,
 * an unset field is null in this file, and the keys of an output depend on its kind. */

#define MAX_DEPTH 16
#define INDENT_WIDTH 2

static void
append_line_break (GString *json, guint depth)
{
  g_string_append_c (json, '\n');
  for (guint i = 0; i < depth * INDENT_WIDTH; i++)
    g_string_append_c (json, ' ');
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

static void write_record (GString *json, const InfRecordType *type, gconstpointer record,
                          guint depth);

static void
write_list (GString *json, const InfRecordType *type, const GPtrArray *list, guint depth)
{
  g_string_append_c (json, '[');
  for (guint i = 0; i < list->len; i++)
    {
      if (i > 0)
        g_string_append_c (json, ',');
      append_line_break (json, depth + 1);
      write_record (json, type, list->pdata[i], depth + 1);
    }
  append_line_break (json, depth);
  g_string_append_c (json, ']');
}

static void
write_field (GString *json, const InfField *field, gconstpointer record, guint depth)
{
  gboolean is_nullable = (field->flags & INF_FIELD_NULLABLE) != 0;

  append_line_break (json, depth);
  g_string_append_c (json, '"');
  g_string_append (json, field->name);
  g_string_append (json, "\" : ");
  if (is_nullable && !G_STRUCT_MEMBER (gpointer, record, field->offset))
    g_string_append (json, "null");
  else if (field->type == &inf_field_list)
    write_list (json, field->record, G_STRUCT_MEMBER (GPtrArray *, record, field->offset), depth);
  else
    {
      g_autoptr (GVariant) value = inf_field_get (field, record);

      write_value (json, value, depth);
    }
}

/* Returns whether @type stands for an output, whose fields depend on its kind. */
static gboolean
is_output_type (const InfRecordType *type)
{
  return type == &inf_result_output_types[0];
}

static void
write_record (GString *json, const InfRecordType *type, gconstpointer record, guint depth)
{
  if (is_output_type (type))
    {
      const InfResultManifestOutput *output = record;

      type = &inf_result_output_types[output->entry.kind];
    }
  g_string_append_c (json, '{');
  /* The first field of each type is required, so a comma always has a field before it. */
  for (guint i = 0; i < type->n_fields; i++)
    {
      if (inf_field_is_omitted (&type->fields[i], record))
        continue;
      if (i > 0)
        g_string_append_c (json, ',');
      write_field (json, &type->fields[i], record, depth + 1);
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
  g_string_append_c (json, '\n');
  return g_string_free (json, FALSE);
}

static gpointer read_record (const InfRecordType *type, JsonNode *node, GError **error);

static gboolean
read_list (const InfField *field, GPtrArray *list, JsonNode *node, GError **error)
{
  if (!JSON_NODE_HOLDS_ARRAY (node))
    return inf_field_reject (error, "'%s' must be an array", field->name);

  JsonArray *array = json_node_get_array (node);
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

/* Sets @field of @record from @node (nullable). The file may be damaged or come from another user,
 * so only optional fields have defaults. */
static gboolean
read_field (const InfField *field, gpointer record, JsonNode *node, GError **error)
{
  if (!node && (field->flags & INF_FIELD_OPTIONAL))
    return TRUE;
  if (!node)
    return inf_field_reject (error, "'%s' is missing", field->name);
  if ((field->flags & INF_FIELD_NULLABLE) && JSON_NODE_HOLDS_NULL (node))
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

static InfEntryKind
read_output_kind (JsonObject *object)
{
  if (json_object_has_member (object, "link"))
    return INF_ENTRY_LINK;
  if (json_object_has_member (object, "directory"))
    return INF_ENTRY_DIRECTORY;
  return INF_ENTRY_FILE;
}

static gboolean
read_fields (const InfRecordType *type, gpointer record, JsonObject *object, GError **error)
{
  for (guint i = 0; i < type->n_fields; i++)
    {
      const InfField *field = &type->fields[i];

      if (!read_field (field, record, json_object_get_member (object, field->name), error))
        return FALSE;
    }
  if (type->check)
    return type->check (record, error);
  return TRUE;
}

static gpointer
read_record (const InfRecordType *type, JsonNode *node, GError **error)
{
  if (!node || !JSON_NODE_HOLDS_OBJECT (node))
    {
      inf_field_reject (error, "invalid %s: it must be a JSON object", type->name);
      return NULL;
    }

  JsonObject *object = json_node_get_object (node);
  if (is_output_type (type))
    type = &inf_result_output_types[read_output_kind (object)];
  gpointer record = inf_record_new (type);
  if (!read_fields (type, record, object, error))
    {
      g_prefix_error (error, "invalid %s: ", type->name);
      inf_record_unref (record);
      return NULL;
    }
  return record;
}

static InfResultManifest *
parse_manifest (const char *text, gsize size_bytes, GError **error)
{
  g_autoptr (JsonParser) parser = json_parser_new_immutable ();

  if (!inf_json_is_safe_to_parse (text, size_bytes, MAX_DEPTH))
    {
      inf_field_reject (error, "the manifest is not a JSON object");
      return NULL;
    }
  if (!json_parser_load_from_data (parser, text, (gssize)size_bytes, error))
    {
      g_prefix_error (error, "the manifest is not a JSON object: ");
      return NULL;
    }
  return read_record (&inf_result_manifest_type, json_parser_get_root (parser), error);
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
  g_autoptr (GError) local = NULL;
  gsize length = size_bytes < 0 ? strlen (text) : (gsize)size_bytes;
  InfResultManifest *manifest = parse_manifest (text, length, &local);

  if (g_error_matches (local, INF_ERROR, INF_ERROR_TOO_LARGE))
    g_propagate_error (error, g_steal_pointer (&local));
  else if (local)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT, local->message);
  return manifest;
}
