#include "common/record/inf-field-text.h"

#include "common/inf-quantity.h"

#include <string.h>

/* Converts the integer fields of 16 bits or more to text and back. */

static gint64
get_max (const InfField *field)
{
  switch (*field->type->signature)
    {
    case 'q':
      return field->max ?: G_MAXUINT16;
    case 'i':
      return field->max ?: G_MAXINT32;
    case 'u':
      return field->max ?: G_MAXUINT32;
    default:
      return field->max ?: G_MAXINT64;
    }
}

/* Returns: (transfer floating) (nullable): %NULL if @number is out of range */
static GVariant *
new_integer (const InfField *field, gint64 number)
{
  if ((number < field->min || number > get_max (field))
      && (number != 0 || !(field->flags & INF_FIELD_NULLABLE)))
    return NULL;
  if (strchr ("xt", *field->type->signature))
    return g_variant_new (field->type->signature, number);
  return g_variant_new (field->type->signature, (guint32)number);
}

/**
 * inf_field_parse_integer:
 * @text: untrusted; a decimal number without a unit
 * @error: as for inf_field_reject()
 *
 * Returns: (transfer floating) (nullable): a value within the range of @field
 */
GVariant *
inf_field_parse_integer (const InfField *field, const char *text, GError **error)
{
  gint64 number;
  GVariant *value = g_ascii_string_to_signed (text, 10, G_MININT64, G_MAXINT64, &number, NULL)
                        ? new_integer (field, number)
                        : NULL;

  if (!value)
    inf_field_reject (error, "must be a number from %" G_GINT64_FORMAT " to %" G_GINT64_FORMAT,
                      field->min, get_max (field));
  return value;
}

/* Uses the largest of @units that divides @number. @steps are the factors between them. */
static char *
format_with_unit (gint64 number, const char *units, const int *steps)
{
  for (; units[1] && number % *steps == 0; units++)
    number /= *steps++;
  return g_strdup_printf ("%" G_GINT64_FORMAT "%c", number, *units);
}

/* Returns: (transfer full): @number as it is written in an option, such as "10M" or "30s" */
static char *
format_quantity (const InfField *field, gint64 number)
{
  switch (number == 0 ? INF_UNIT_NONE : field->unit)
    {
    case INF_UNIT_BYTES:
    case INF_UNIT_BYTES_PER_SECOND:
      return format_with_unit (number, "BKMGT", (const int[]){ 1024, 1024, 1024, 1024 });
    case INF_UNIT_MICROSECONDS:
      number = (number - 1) / G_USEC_PER_SEC + 1;
      G_GNUC_FALLTHROUGH;
    case INF_UNIT_SECONDS:
      return format_with_unit (number, "smhd", (const int[]){ 60, 60, 24 });
    case INF_UNIT_MICROCREDITS:
      if (number % INF_UCREDITS_PER_CREDIT != 0)
        return inf_credits_format_exact (number);
      return g_strdup_printf ("%" G_GINT64_FORMAT, number / INF_UCREDITS_PER_CREDIT);
    default:
      return g_strdup_printf ("%" G_GINT64_FORMAT, number);
    }
}

/**
 * inf_field_parse_quantity:
 * @text: untrusted; a size, a duration or credits as in inf-quantity.c, depending on the unit
 * @error: as for inf_field_reject() if the number is out of range, or a #GOptionError
 *
 * Returns: (transfer floating) (nullable): a value within the range of @field
 */
GVariant *
inf_field_parse_quantity (const InfField *field, const char *text, GError **error)
{
  guint64 number, factor = field->unit == INF_UNIT_MICROSECONDS ? G_USEC_PER_SEC : 1;
  gboolean is_parsed;

  if (field->unit == INF_UNIT_BYTES || field->unit == INF_UNIT_BYTES_PER_SECOND)
    is_parsed = inf_quantity_parse_size (text, &number, error);
  else if (field->unit == INF_UNIT_SECONDS || field->unit == INF_UNIT_MICROSECONDS)
    is_parsed = inf_quantity_parse_duration (text, &number, error);
  else if (field->unit == INF_UNIT_MICROCREDITS)
    is_parsed = inf_quantity_parse_credits (text, &number, error);
  else
    {
      is_parsed = g_ascii_string_to_unsigned (text, 10, 0, G_MAXUINT64, &number, NULL);
      if (!is_parsed)
        g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                     "'%s' is not a whole number of at least 0", text);
    }
  if (!is_parsed)
    return NULL;

  GVariant *value = number <= G_MAXINT64 / factor ? new_integer (field, number * factor) : NULL;
  if (value)
    return value;
  g_autofree char *min = format_quantity (field, field->min);
  g_autofree char *max = format_quantity (field, get_max (field));
  /* A limit that only reflects the size of the integer means nothing to the user. */
  gboolean has_max = get_max (field) < G_MAXINT32
                     || (get_max (field) > G_MAXUINT32 && get_max (field) < G_MAXINT64);
  if (has_max && field->min == 0)
    inf_field_reject (error, "must be at most %s", max);
  else if (has_max)
    inf_field_reject (error, "must be between %s and %s", min, max);
  else if (number < (guint64)field->min)
    inf_field_reject (error, "must be at least %s", min);
  else
    inf_field_reject (error, "is too large");
  return NULL;
}

/* Returns: (transfer full): the default of @field, as the help of an option gives it */
char *
inf_field_format_default (const InfField *field)
{
  const char *signature = field->type->signature ?: "a";

  if (field->default_help)
    return g_strdup (field->default_help);
  if (field->names)
    return g_strdup (field->names[field->initial]);
  if (*signature == 'b')
    return g_strdup (field->initial ? "yes" : "no");
  if (strchr ("as", *signature))
    return g_strdup (field->initial_text ?: field->zero_help ?: "none");
  if (field->zero_help && field->initial == 0)
    return g_strconcat ("0, which means ", field->zero_help, NULL);
  return format_quantity (field, field->initial);
}
