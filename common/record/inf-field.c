#include "common/record/inf-field.h"

#include "common/inf-error.h"
#include "common/inf-sanitize.h"

#include <string.h>

/* Checks a value against the limits in its row of a field table. */

/**
 * inf_field_reject:
 * @error: set to #INF_ERROR_INVALID
 * @format: what the value must be, such as "must be a host name"; the codec adds the field's name
 *
 * Returns: %FALSE
 */
gboolean
inf_field_reject (GError **error, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  g_propagate_error (error, g_error_new_valist (INF_ERROR, INF_ERROR_INVALID, format, arguments));
  va_end (arguments);
  return FALSE;
}

/* A long double holds every 64-bit integer exactly. */
static long double
get_number (GVariant *value)
{
  switch (g_variant_classify (value))
    {
    case G_VARIANT_CLASS_UINT16:
      return g_variant_get_uint16 (value);
    case G_VARIANT_CLASS_INT32:
      return g_variant_get_int32 (value);
    case G_VARIANT_CLASS_UINT32:
      return g_variant_get_uint32 (value);
    case G_VARIANT_CLASS_INT64:
      return g_variant_get_int64 (value);
    case G_VARIANT_CLASS_UINT64:
      return g_variant_get_uint64 (value);
    default:
      return g_variant_get_double (value);
    }
}

gboolean
inf_field_check_number (const InfField *field, long double number, GError **error)
{
  gboolean has_range = field->min || field->max;
  gboolean is_unset = number == 0 && field->flags & INF_FIELD_NULLABLE;
  gint64 max = field->max ? field->max : G_MAXINT64;

  if (!has_range || is_unset || (number >= field->min && number <= max))
    return TRUE;
  if (number < field->min && max == G_MAXINT64)
    return inf_field_reject (error, "must be at least %" G_GINT64_FORMAT, field->min);
  if (number > max && max == G_MAXINT64)
    return inf_field_reject (error, "is too large");
  if (number > max && field->min == 0)
    return inf_field_reject (error, "must be at most %" G_GINT64_FORMAT, max);
  return inf_field_reject (error, "must be between %" G_GINT64_FORMAT " and %" G_GINT64_FORMAT,
                           field->min, max);
}

gboolean
inf_field_check_length (const InfField *field, gsize length, const char *unit, GError **error)
{
  if (field->max && length > (guint64)field->max)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "must have at most %" G_GINT64_FORMAT " %s",
                          field->max, unit);
  if (length >= (guint64)field->min || (length == 0 && field->flags & INF_FIELD_NULLABLE))
    return TRUE;
  if (field->min == 1)
    return inf_field_reject (error, "must not be empty");
  return inf_field_reject (error, "must have at least %" G_GINT64_FORMAT " %s", field->min, unit);
}

static gboolean
check_text (const InfField *field, const char *text, GError **error)
{
  if (!field->is_valid || field->is_valid (text))
    return TRUE;
  g_autofree char *shown = inf_sanitize_line (text, -1, 80);
  if (field->expected)
    return inf_field_reject (error, "must be %s, not '%s'", field->expected, shown);
  return inf_field_reject (error, "cannot be '%s'", shown);
}

gboolean
inf_field_check_string (const InfField *field, const char *text, GError **error)
{
  if (!*text && field->flags & INF_FIELD_NOT_EMPTY)
    return inf_field_reject (error, "cannot be empty");
  if (field->flags & INF_FIELD_SANITIZED || (!*text && field->flags & INF_FIELD_NULLABLE))
    return TRUE;
  return inf_field_check_length (field, strlen (text), "bytes", error)
         && check_text (field, text, error);
}

static gboolean
check_array (const InfField *field, GVariant *array, GError **error)
{
  const char *unit = g_variant_is_of_type (array, G_VARIANT_TYPE_BYTESTRING) ? "bytes" : "items";

  if (!inf_field_check_length (field, g_variant_n_children (array), unit, error))
    return FALSE;
  if (!field->is_valid || !g_variant_is_of_type (array, G_VARIANT_TYPE_STRING_ARRAY))
    return TRUE;
  g_autofree const char **items = g_variant_get_strv (array, NULL);
  for (const char **item = items; *item; item++)
    if (!check_text (field, *item, error))
      return FALSE;
  return TRUE;
}

/**
 * inf_field_check:
 * @value: untrusted, of the field's type
 * @error: #INF_ERROR_INVALID, or #INF_ERROR_TOO_LARGE for too many bytes or items. The message
 *   doesn't name the field.
 *
 * Returns: whether @value is within the limits of @field
 */
gboolean
inf_field_check (const InfField *field, GVariant *value, GError **error)
{
  char kind = *g_variant_get_type_string (value);

  if (strchr ("qiuxtd", kind))
    return inf_field_check_number (field, get_number (value), error);
  if (kind == 's')
    return inf_field_check_string (field, g_variant_get_string (value, NULL), error);
  return kind != 'a' || check_array (field, value, error);
}
