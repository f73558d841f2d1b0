#include "common/record/inf-record-key-file.h"

#include "common/inf-error.h"
#include "common/record/inf-field-text.h"

#include <string.h>

/* The key-file form of a record has the fields whose row has a key. The key is "GROUP/KEY", or
 * "KEY" if the caller chooses the group. Numbers are written without units. */

static const char *
get_key (const InfField *field)
{
  const char *slash = strchr (field->key, '/');

  return slash ? slash + 1 : field->key;
}

static char *
dup_group (const InfField *field, const char *default_group)
{
  const char *slash = strchr (field->key, '/');

  return slash ? g_strndup (field->key, slash - field->key) : g_strdup (default_group);
}

/* Returns: (nullable): the field that is stored as @key of @group; %NULL for an unknown key */
const InfField *
inf_record_find_key (const InfRecordType *type, const char *group, const char *key)
{
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    if (field->key && g_str_equal (get_key (field), key))
      {
        g_autofree char *own_group = dup_group (field, group);

        if (g_str_equal (own_group, group))
          return field;
      }
  return NULL;
}

/* An #InfParseFunc that accepts the words of GKeyFile and those of the command line. */
GVariant *
inf_key_parse_boolean (const char *text, GError **error)
{
  g_autofree char *word = g_strstrip (g_strdup (text));

  if (g_strv_contains ((const char *[]){ "true", "yes", "1", NULL }, word))
    return g_variant_new_boolean (TRUE);
  if (g_strv_contains ((const char *[]){ "false", "no", "0", NULL }, word))
    return g_variant_new_boolean (FALSE);
  inf_field_reject (error, "must be true or false");
  return NULL;
}

/* Returns: (transfer floating) (nullable): the value of a key that exists */
static GVariant *
read_value (const InfField *field, GKeyFile *file, const char *group, GError **error)
{
  const char *key = get_key (field), *signature = field->type->signature;
  g_autofree char *raw = g_key_file_get_value (file, group, key, NULL);
  g_autoptr (GError) problem = NULL;
  g_autofree char *text = NULL;

  if (field->parse_key && g_utf8_validate (raw, -1, NULL))
    return field->parse_key (raw, error);
  if (g_strcmp0 (signature, "as") == 0)
    {
      g_auto (GStrv) items = g_key_file_get_string_list (file, group, key, NULL, &problem);

      if (!problem)
        return g_variant_new_strv ((const char *const *)items, -1);
    }
  else if (g_strcmp0 (signature, "b") == 0)
    return inf_key_parse_boolean (raw, error);
  else
    {
      text = g_key_file_get_string (file, group, key, &problem);
      if (text && !problem)
        return *signature == 's' ? g_variant_new_string (text)
                                 : inf_field_parse_integer (field, g_strstrip (text), error);
    }
  inf_field_reject (error, "must be UTF-8, with each backslash doubled");
  return NULL;
}

/* Like inf_record_read_key_file(), for one @field whose key exists in @group. */
gboolean
inf_field_read_key (const InfField *field, gpointer record, GKeyFile *file, const char *group,
                    GError **error)
{
  g_autoptr (GError) problem = NULL;
  g_autoptr (GVariant) value = read_value (field, file, group, &problem);

  if (value && inf_field_set (field, record, g_variant_take_ref (value), &problem))
    return TRUE;
  return inf_error_set (error, problem->domain == INF_ERROR ? problem->code : INF_ERROR_INVALID,
                        "[%s] %s %s", group, get_key (field), problem->message);
}

/**
 * inf_record_read_key_file:
 * @record: owns its members; may be partly changed on failure
 * @file: untrusted
 * @group: (nullable): the group of the keys that name none
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE, as in "[host] slots must be at least 1"
 *
 * Sets the fields that @file has, and leaves the others. Doesn't call the type's check function,
 * and ignores unknown keys; find those with inf_record_find_key().
 */
gboolean
inf_record_read_key_file (const InfRecordType *type, gpointer record, GKeyFile *file,
                          const char *group, GError **error)
{
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      g_autofree char *own_group = field->key ? dup_group (field, group) : NULL;

      if (own_group && g_key_file_has_key (file, own_group, get_key (field), NULL)
          && !inf_field_read_key (field, record, file, own_group, error))
        return FALSE;
    }
  return TRUE;
}

/* Escapes a trailing space, which a text editor might drop. */
static void
write_string (GKeyFile *file, const char *group, const char *key, const char *text)
{
  g_key_file_set_string (file, group, key, text);
  g_autofree char *raw = g_key_file_get_value (file, group, key, NULL);
  if (!g_str_has_suffix (raw, " "))
    return;
  g_autofree char *escaped = g_strdup_printf ("%.*s\\s", (int)strlen (raw) - 1, raw);
  g_key_file_set_value (file, group, key, escaped);
}

/**
 * inf_record_write_key_file:
 * @group: (nullable): the group of the keys that name none
 *
 * Adds the fields of @record to @file, except those that a dictionary would omit.
 */
void
inf_record_write_key_file (const InfRecordType *type, gconstpointer record, GKeyFile *file,
                           const char *group)
{
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      if (!field->key || inf_field_is_omitted (field, record))
        continue;
      g_autofree char *own_group = dup_group (field, group);
      g_autoptr (GVariant) value = inf_field_get (field, record);

      if (!field->format_key && g_variant_is_of_type (value, G_VARIANT_TYPE_STRING))
        write_string (file, own_group, get_key (field), g_variant_get_string (value, NULL));
      else if (!field->format_key && g_variant_is_of_type (value, G_VARIANT_TYPE_STRING_ARRAY))
        {
          gsize n_items;
          g_autofree const char **items = g_variant_get_strv (value, &n_items);

          g_key_file_set_string_list (file, own_group, get_key (field), items, n_items);
        }
      else
        {
          g_autofree char *raw
              = field->format_key ? field->format_key (value) : g_variant_print (value, FALSE);

          g_key_file_set_value (file, own_group, get_key (field), raw);
        }
    }
}
