#include "common/record/inf-record.h"

#include "common/inf-hint.h"
#include "common/inf-sanitize.h"
#include "common/record/inf-field-filename.h"

#include <string.h>

/* The built-in field types. Each is an InfFieldType with its functions above it, and can be read
 * on its own. inf_field_set() has checked a value's type and limits before it is unpacked. */

#define MAX_COPIED_BYTES (1024 * 1024)

/* A serialized number is the C value, so one pair of functions serves all of them. */
static GVariant *
pack_number (const InfField *field, gconstpointer member)
{
  gpointer copy = g_memdup2 (member, field->size);

  return g_variant_new_from_data (G_VARIANT_TYPE (field->type->signature), copy, field->size, TRUE,
                                  g_free, copy);
}

static gboolean
unpack_number (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  g_variant_get (value, field->type->signature, member);
  return TRUE;
}

static void
init_integer (const InfField *field, gpointer member)
{
  if (field->size == sizeof (gint64))
    *(gint64 *)member = field->initial;
  else if (field->size == sizeof (gint32))
    *(gint32 *)member = (gint32)field->initial;
  else
    *(guint16 *)member = (guint16)field->initial;
}

static void
init_double (const InfField *field, gpointer member)
{
  *(double *)member = (double)field->initial;
}

static GVariant *
pack_boolean (const InfField *field, gconstpointer member)
{
  return g_variant_new_boolean (*(const gboolean *)member != FALSE);
}

const InfFieldType inf_field_boolean = { "b", pack_boolean, unpack_number, NULL, init_integer };
const InfFieldType inf_field_uint16 = { "q", pack_number, unpack_number, NULL, init_integer };
const InfFieldType inf_field_int32 = { "i", pack_number, unpack_number, NULL, init_integer };
const InfFieldType inf_field_uint32 = { "u", pack_number, unpack_number, NULL, init_integer };
const InfFieldType inf_field_int64 = { "x", pack_number, unpack_number, NULL, init_integer };
const InfFieldType inf_field_uint64 = { "t", pack_number, unpack_number, NULL, init_integer };
const InfFieldType inf_field_double = { "d", pack_number, unpack_number, NULL, init_double };

/**
 * inf_enum_from_name:
 * @names: (array zero-terminated=1): the names of the values 0, 1, …
 * @ret_value: (out): unchanged if @name is unknown
 */
gboolean
inf_enum_from_name (const char *const *names, const char *name, guint *ret_value)
{
  for (guint i = 0; names[i]; i++)
    if (g_str_equal (names[i], name))
      {
        *ret_value = i;
        return TRUE;
      }
  return FALSE;
}

static GVariant *
pack_enum (const InfField *field, gconstpointer member)
{
  guint value = *(const guint *)member;

  return g_variant_new_string (value < g_strv_length ((char **)field->names) ? field->names[value]
                                                                             : "");
}

static gboolean
unpack_enum (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  if (inf_enum_from_name (field->names, g_variant_get_string (value, NULL), member))
    return TRUE;
  g_autofree char *names = g_strjoinv (", ", (char **)field->names);
  return inf_field_reject (error, "must be one of: %s", names);
}

const InfFieldType inf_field_enum = { "s", pack_enum, unpack_enum, NULL, init_integer };

/* Replaces a string that a record owns. Takes @text. */
void
inf_set_string (char **member, char *text)
{
  g_free (*member);
  *member = text;
}

/* Replaces a list of strings that a record owns. Takes @items. */
void
inf_set_strv (char ***member, char **items)
{
  g_strfreev (*member);
  *member = items;
}

static char *
copy_string (const InfField *field, const char *text)
{
  if (!(field->flags & INF_FIELD_SANITIZED))
    return g_strdup (text);
  /* Errors end up in such fields. Within one line, the apps could no longer remove a hint. */
  g_autofree char *plain = inf_hint_remove (text);
  return inf_sanitize_line (plain, -1, field->max ? (gsize)field->max : G_MAXSSIZE);
}

/* A path or an error message may not be UTF-8, which a GVariant string requires. */
static GVariant *
new_string (const char *text)
{
  return g_variant_new_take_string (g_utf8_make_valid (text, -1));
}

static GVariant *
pack_string (const InfField *field, gconstpointer member)
{
  const char *text = *(char *const *)member;

  if (text && field->flags & INF_FIELD_SANITIZED)
    return g_variant_new_take_string (copy_string (field, text));
  return new_string (text ? text : "");
}

static gboolean
unpack_string (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  g_autofree char *text = copy_string (field, g_variant_get_string (value, NULL));

  if (*text || !(field->flags & INF_FIELD_NULLABLE))
    *(char **)member = g_steal_pointer (&text);
  return TRUE;
}

static void
clear_string (const InfField *field, gpointer member)
{
  g_free (*(char **)member);
}

static void
init_string (const InfField *field, gpointer member)
{
  if (field->initial_text || !(field->flags & INF_FIELD_NULLABLE))
    *(char **)member = g_strdup (field->initial_text ? field->initial_text : "");
}

const InfFieldType inf_field_string
    = { "s", pack_string, unpack_string, clear_string, init_string };

static GVariant *
pack_chars (const InfField *field, gconstpointer member)
{
  return new_string (member);
}

static gboolean
unpack_chars (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  g_strlcpy (member, g_variant_get_string (value, NULL), field->size);
  return TRUE;
}

static void
init_chars (const InfField *field, gpointer member)
{
  g_strlcpy (member, field->initial_text ? field->initial_text : "", field->size);
}

const InfFieldType inf_field_chars = { "s", pack_chars, unpack_chars, NULL, init_chars };

static GVariant *
pack_strv (const InfField *field, gconstpointer member)
{
  const char *const *items = *(const char *const *const *)member;
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_STRING_ARRAY);

  for (; items && *items; items++)
    g_variant_builder_add_value (&builder, new_string (*items));
  return g_variant_builder_end (&builder);
}

static gboolean
unpack_strv (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(char ***)member = g_variant_dup_strv (value, NULL);
  return TRUE;
}

static void
clear_strv (const InfField *field, gpointer member)
{
  g_strfreev (*(char ***)member);
}

static void
init_strv (const InfField *field, gpointer member)
{
  *(char ***)member = g_new0 (char *, 1);
}

const InfFieldType inf_field_strv = { "as", pack_strv, unpack_strv, clear_strv, init_strv };

static GVariant *
pack_bytes (const InfField *field, gconstpointer member)
{
  GBytes *bytes = *(GBytes *const *)member;

  return bytes ? g_variant_new_from_bytes (G_VARIANT_TYPE_BYTESTRING, bytes, TRUE)
               : g_variant_new_array (G_VARIANT_TYPE_BYTE, NULL, 0);
}

static gboolean
unpack_bytes (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  gsize size_bytes;
  gconstpointer data = g_variant_get_fixed_array (value, &size_bytes, 1);

  /* A small field is copied, so that it doesn't keep a large message in memory. */
  if (size_bytes > MAX_COPIED_BYTES)
    *(GBytes **)member = g_variant_get_data_as_bytes (value);
  else if (size_bytes > 0 || !(field->flags & INF_FIELD_NULLABLE))
    *(GBytes **)member = g_bytes_new (data, size_bytes);
  return TRUE;
}

static void
clear_bytes (const InfField *field, gpointer member)
{
  g_bytes_unref (*(GBytes **)member);
}

static void
init_bytes (const InfField *field, gpointer member)
{
  if (!(field->flags & INF_FIELD_NULLABLE))
    *(GBytes **)member = g_bytes_new (NULL, 0);
}

const InfFieldType inf_field_bytes = { "ay", pack_bytes, unpack_bytes, clear_bytes, init_bytes };

static GVariant *
pack_fixed_bytes (const InfField *field, gconstpointer member)
{
  return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, member, field->size, 1);
}

static gboolean
unpack_fixed_bytes (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  gsize size_bytes;
  gconstpointer data = g_variant_get_fixed_array (value, &size_bytes, 1);

  if (size_bytes != field->size)
    return inf_field_reject (error, "must be %zu bytes long", field->size);
  memcpy (member, data, size_bytes);
  return TRUE;
}

const InfFieldType inf_field_fixed_bytes = { "ay", pack_fixed_bytes, unpack_fixed_bytes };

static GVariant *
pack_dictionary (const InfField *field, gconstpointer member)
{
  GVariant *value = *(GVariant *const *)member;

  return value ? g_variant_ref (value) : g_variant_new_array (G_VARIANT_TYPE ("{sv}"), NULL, 0);
}

static gboolean
unpack_dictionary (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  if (g_variant_n_children (value) == 0 && field->flags & INF_FIELD_NULLABLE)
    return TRUE;

  /* A copy, as for bytes. */
  g_autoptr (GBytes) copy = g_bytes_new (g_variant_get_data (value), g_variant_get_size (value));

  *(GVariant **)member
      = g_variant_ref_sink (g_variant_new_from_bytes (G_VARIANT_TYPE_VARDICT, copy, FALSE));
  return TRUE;
}

static void
clear_dictionary (const InfField *field, gpointer member)
{
  g_clear_pointer ((GVariant **)member, g_variant_unref);
}

static void
init_dictionary (const InfField *field, gpointer member)
{
  if (!(field->flags & INF_FIELD_NULLABLE))
    *(GVariant **)member = g_variant_ref_sink (pack_dictionary (field, member));
}

const InfFieldType inf_field_dictionary
    = { "a{sv}", pack_dictionary, unpack_dictionary, clear_dictionary, init_dictionary };

static GVariant *
pack_record (const InfField *field, gconstpointer member)
{
  return inf_record_to_variant (field->record, member);
}

static void
init_record (const InfField *field, gpointer member)
{
  g_assert (field->size == field->record->size);
  inf_record_init (field->record, member);
}

static gboolean
unpack_record (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  init_record (field, member);
  if (inf_record_update (field->record, member, value, error))
    return TRUE;
  g_prefix_error (error, "is an ");
  return FALSE;
}

static void
clear_record (const InfField *field, gpointer member)
{
  inf_record_clear (field->record, member);
}

const InfFieldType inf_field_record
    = { NULL, pack_record, unpack_record, clear_record, init_record };

static GVariant *
pack_list (const InfField *field, gconstpointer member)
{
  return inf_record_list_to_variant (field->record, *(GPtrArray *const *)member);
}

static gboolean
unpack_list (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(GPtrArray **)member = inf_record_list_from_variant (field->record, value, error);
  if (*(GPtrArray **)member)
    return TRUE;
  g_prefix_error (error, "has an ");
  return FALSE;
}

static void
clear_list (const InfField *field, gpointer member)
{
  g_clear_pointer ((GPtrArray **)member, g_ptr_array_unref);
}

static void
init_list (const InfField *field, gpointer member)
{
  *(GPtrArray **)member = inf_record_list_new ();
}

const InfFieldType inf_field_list
    = { NULL, pack_list, unpack_list, clear_list, init_list, .is_record_list = TRUE };

/* Orders the elements of an array of strings, for qsort() and g_ptr_array_sort(). */
int
inf_compare_strings (gconstpointer a, gconstpointer b)
{
  return strcmp (*(char *const *)a, *(char *const *)b);
}

static gboolean
check_filename (const InfField *field, const char *name, GError **error)
{
  if (!field->is_valid || field->is_valid (name))
    return TRUE;
  g_autofree char *shown = inf_sanitize_line (name, -1, 200);
  return inf_field_reject (error, "cannot be '%s'", shown);
}

static GVariant *
pack_filename (const InfField *field, gconstpointer member)
{
  const char *name = *(char *const *)member;

  return g_variant_new_bytestring (name ? name : "");
}

static gboolean
unpack_filename (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  const char *name = g_variant_get_bytestring (value);

  if (!*name && field->flags & INF_FIELD_NULLABLE)
    return TRUE;
  *(char **)member = g_strdup (name);
  return check_filename (field, name, error);
}

const InfFieldType inf_field_filename
    = { "ay", pack_filename, unpack_filename, clear_string, init_string };

static GVariant *
pack_filenames (const InfField *field, gconstpointer member)
{
  const char *const *names = *(const char *const *const *)member;

  return g_variant_new_bytestring_array (names, names ? -1 : 0);
}

static gboolean
unpack_filenames (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  *(char ***)member = g_variant_dup_bytestring_array (value, NULL);
  for (char **name = *(char ***)member; *name; name++)
    if (!check_filename (field, *name, error))
      return FALSE;
  return TRUE;
}

const InfFieldType inf_field_filenames
    = { "aay", pack_filenames, unpack_filenames, clear_strv, init_strv };
