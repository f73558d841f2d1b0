#include "common/record/inf-record-options.h"

#include "common/inf-error.h"
#include "common/record/inf-field-text.h"

/* The command-line form of a record has the fields whose row has an option.
 *
 * A number is written with its unit. A boolean is a flag, unless its placeholder is "yes|no". Each
 * use of a list's option adds to the list; for the other types, the last use counts, as in a
 * script's directives. A list of records without a parse function is left to the caller; see
 * inf_record_options_get(). */

/* What GLib's parser stores for one field. */
typedef struct _InfOptionValue
{
  gboolean is_set;
  char **texts;  /* of an option that may be repeated */
  char *text[2]; /* of any other, as a NULL-terminated list */
} Value;

static gboolean
has_signature (const InfField *field, const char *signature)
{
  return g_strcmp0 (field->type->signature, signature) == 0;
}

static gboolean
is_left_to_caller (const InfField *field)
{
  return field->record && !field->parse_option;
}

static char **
get_texts (Value *value)
{
  return value->text[0] ? value->text : value->texts;
}

/* Returns: (transfer full) (nullable): the value of the option in help; %NULL for a flag */
static char *
dup_placeholder (const InfField *field)
{
  if (field->placeholder || has_signature (field, "b"))
    return g_strdup (field->placeholder);
  if (field->names)
    return g_strjoinv ("|", (char **)field->names);
  if (field->unit == INF_UNIT_BYTES || field->unit == INF_UNIT_BYTES_PER_SECOND)
    return g_strdup ("SIZE");
  if (field->unit == INF_UNIT_SECONDS || field->unit == INF_UNIT_MICROSECONDS)
    return g_strdup ("DURATION");
  if (field->unit == INF_UNIT_MICROCREDITS)
    return g_strdup ("CREDITS");
  return g_strdup (has_signature (field, "s") || has_signature (field, "as") ? "TEXT" : "N");
}

static GOptionEntry
make_entry (const InfField *field, Value *value)
{
  char *placeholder = dup_placeholder (field);
  g_autofree char *initial = inf_field_format_default (field);
  GString *help = g_string_new (field->help);

  if (is_left_to_caller (field)
      || (has_signature (field, "as") && field->parse_option != inf_option_parse_list))
    g_string_append (help, "; may be repeated");
  if (placeholder || field->default_help)
    g_string_append_printf (help, " (default: %s)", initial);
  GOptionEntry entry = { field->option,
                         field->short_option,
                         .arg = G_OPTION_ARG_NONE,
                         .arg_data = &value->is_set,
                         .description = g_string_free (help, FALSE),
                         .arg_description = placeholder };
  if (!placeholder)
    return entry;

  /* GLib doesn't convert file names from the locale's encoding, which may be ASCII. */
  gboolean is_list = is_left_to_caller (field) || has_signature (field, "as");
  entry.arg = is_list ? G_OPTION_ARG_FILENAME_ARRAY : G_OPTION_ARG_FILENAME;
  entry.arg_data = is_list ? (gpointer)&value->texts : value->text;
  return entry;
}

/* Returns: (transfer none) (array zero-terminated=1): entries that store values in @options */
const GOptionEntry *
inf_record_options_get_entries (InfRecordOptions *options)
{
  const InfRecordType *type = options->type;

  if (options->entries)
    return options->entries;
  options->entries = g_new0 (GOptionEntry, type->n_fields + 1);
  options->values = g_new0 (Value, type->n_fields);
  for (guint i = 0, n_entries = 0; i < type->n_fields; i++)
    if (type->fields[i].option)
      options->entries[n_entries++] = make_entry (&type->fields[i], &options->values[i]);
  return options->entries;
}

void
inf_record_options_clear (InfRecordOptions *options)
{
  for (guint i = 0; options->entries && i < options->type->n_fields; i++)
    {
      g_free ((char *)options->entries[i].description);
      g_free ((char *)options->entries[i].arg_description);
      g_strfreev (options->values[i].texts);
      g_free (options->values[i].text[0]);
    }
  g_clear_pointer (&options->entries, g_free);
  g_clear_pointer (&options->values, g_free);
}

/* Returns: (transfer none) (nullable): the values of the long @option, as the user wrote them */
char **
inf_record_options_get (const InfRecordOptions *options, const char *option)
{
  for (guint i = 0; options->values && i < options->type->n_fields; i++)
    if (g_strcmp0 (options->type->fields[i].option, option) == 0)
      return get_texts (&options->values[i]);
  return NULL;
}

/* An #InfParseFunc for a list that is separated by commas. */
GVariant *
inf_option_parse_list (const char *text, GError **error)
{
  g_auto (GStrv) items = g_strsplit (text, ",", -1);

  return g_variant_new_strv ((const char *const *)items, -1);
}

static GVariant *
parse_text (const InfField *field, const char *text, GError **error)
{
  if (!g_utf8_validate (text, -1, NULL))
    inf_field_reject (error, "must be valid UTF-8");
  else if (field->parse_option)
    return field->parse_option (text, error);
  else if (has_signature (field, "s"))
    return g_variant_new_string (!*text && field->flags & INF_FIELD_PATH ? "." : text);
  else if (has_signature (field, "as"))
    return g_variant_new_strv (&text, 1);
  else if (!has_signature (field, "b"))
    return inf_field_parse_quantity (field, text, error);
  else if (g_str_equal (text, "yes") || g_str_equal (text, "no"))
    return g_variant_new_boolean (*text == 'y');
  else
    g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                 "expected 'yes' or 'no', not '%s'", text);
  return NULL;
}

static GVariant *
parse_value (const InfField *field, const Value *value, GError **error)
{
  if (value->is_set)
    return g_variant_new_boolean (TRUE);
  if (!has_signature (field, "as"))
    return parse_text (field, value->text[0], error);

  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  for (char **text = value->texts; *text; text++)
    {
      g_autoptr (GVariant) part = parse_text (field, *text, error);

      if (!part)
        return NULL;
      g_autofree const char **added = g_variant_get_strv (part, NULL);
      g_strv_builder_addv (builder, added);
    }
  g_auto (GStrv) items = g_strv_builder_end (builder);
  return g_variant_new_strv ((const char *const *)items, -1);
}

/**
 * inf_record_options_parse:
 * @error: names the option. It is a #GOptionError for wrong syntax, and an #InfError for a value
 *   outside the field's limits.
 *
 * Returns: (transfer full) (nullable): an `a{sv}` with the fields whose options were given. Each is
 *   within its limits; the type's check function is not called.
 */
GVariant *
inf_record_options_parse (const InfRecordOptions *options, GError **error)
{
  g_auto (GVariantBuilder) given = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_VARDICT);
  gpointer scratch = inf_record_new (options->type);
  g_autoptr (GError) problem = NULL;

  for (guint i = 0; options->values && !problem && i < options->type->n_fields; i++)
    {
      const InfField *field = &options->type->fields[i];

      if ((!options->values[i].is_set && !get_texts (&options->values[i]))
          || is_left_to_caller (field))
        continue;
      g_autoptr (GVariant) value = parse_value (field, &options->values[i], &problem);
      if (value)
        g_variant_take_ref (value);
      if (value
          && (g_strcmp0 (field->option, options->unchecked) == 0
              || inf_field_set (field, scratch, value, &problem)))
        g_variant_builder_add (&given, "{sv}", field->name, value);
      else /* The codec's messages continue the name, and the others are sentences. */
        g_set_error (error, problem->domain, problem->code, "--%s%s %s", field->option,
                     problem->domain == INF_ERROR ? "" : ":", problem->message);
    }
  inf_record_unref (scratch);
  return problem ? NULL : g_variant_ref_sink (g_variant_builder_end (&given));
}
