#include "libinfinity/spec/inf-decimal-range.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <string.h>

/* Expands the numbers of --array that cannot be indices, such as "0.1-1.0:0.1" or "-5,1e-3". A
 * range counts in units of its last decimal place, so nothing is rounded. */

/* The difference of two such numbers fits in a gint64. */
#define MAX_DIGITS 18
#define DECIMAL "(?:[0-9]+(?:\\.[0-9]+)?|\\.[0-9]+)"
#define NUMBER "^-?" DECIMAL "(?:[eE][-+]?[0-9]{1,3})?$"
#define RANGE "^(-?" DECIMAL ")-(-?" DECIMAL ")(?::(" DECIMAL "))?$"
#define REGEX_FLAGS (G_REGEX_RAW | G_REGEX_DOLLAR_ENDONLY)

/* Returns: whether @text (nullable) has a decimal point, an exponent or a negative number. It may
 *   still be invalid */
gboolean
inf_decimal_range_is_meant (const char *text)
{
  return text && g_regex_match_simple ("\\.[0-9]|[0-9][eE]|(^|,)-[0-9]", text, G_REGEX_RAW, 0);
}

static int
count_places (const char *number)
{
  const char *point = strchr (number, '.');

  return point ? (int)strlen (point + 1) : 0;
}

/* Sets @ret_units to 250 for "2.5" with two places. Returns %FALSE if that has too many digits. */
static gboolean
convert_to_units (const char *number, int n_places, gint64 *ret_units)
{
  g_autoptr (GString) digits = g_string_new (number);

  g_string_replace (digits, ".", "", 1);
  for (int i = count_places (number); i < n_places; i++)
    g_string_append_c (digits, '0');
  gsize n_digits = *number == '-' ? digits->len - 1 : digits->len;
  if (n_digits > MAX_DIGITS)
    return FALSE;
  *ret_units = g_ascii_strtoll (digits->str, NULL, 10);
  return TRUE;
}

static char *
format_units (gint64 units, int n_places)
{
  GString *text = g_string_new (NULL);

  g_string_printf (text, "%s%0*" G_GINT64_FORMAT, units < 0 ? "-" : "", n_places + 1, ABS (units));
  if (n_places > 0)
    g_string_insert_c (text, (gssize)text->len - n_places, '.');
  return g_string_free (text, FALSE);
}

static const GRegex *
compile_once (GRegex **regex, const char *pattern)
{
  if (g_once_init_enter (regex))
    g_once_init_leave (regex, g_regex_new (pattern, REGEX_FLAGS, 0, NULL));
  return *regex;
}

/* Returns: (nullable): what is wrong with @item */
static const char *
read_span (const char *item, InfDecimalItem *span)
{
  static GRegex *range;
  g_autoptr (GMatchInfo) match = NULL;

  if (!g_regex_match (compile_once (&range, RANGE), item, 0, &match))
    return "expected numbers such as 0.001,0.01,1e-6, or a range without exponents such as "
           "0.1-1.0:0.1";
  g_autofree char *first = g_match_info_fetch (match, 1);
  g_autofree char *last = g_match_info_fetch (match, 2);
  g_autofree char *given_step = g_match_info_fetch (match, 3);
  gboolean has_step = given_step && *given_step;
  const char *step = has_step ? given_step : "1";

  span->n_places = MAX (count_places (first), count_places (last));
  if (span->n_places > 0 && !has_step)
    return "a range with decimals needs a step, as in 0.1-1.0:0.1";
  span->n_places = MAX (span->n_places, count_places (step));
  if (!convert_to_units (first, span->n_places, &span->first)
      || !convert_to_units (last, span->n_places, &span->last)
      || !convert_to_units (step, span->n_places, &span->step))
    return "the numbers of a range can have at most " G_STRINGIFY (MAX_DIGITS) " digits";
  if (span->step == 0)
    return "the step must be greater than 0";
  if (span->last < span->first)
    return "a range must start with its smaller number";
  return NULL;
}

/* Reads a number or a range into @item, which borrows @text.
 * Returns: (nullable): what is wrong with @text */
const char *
inf_decimal_item_parse (InfDecimalItem *item, const char *text)
{
  static GRegex *number;

  *item = (InfDecimalItem){ .step = 1 };
  if (!g_regex_match (compile_once (&number, NUMBER), text, 0, NULL))
    return read_span (text, item);
  item->single = text;
  return NULL;
}

gint64
inf_decimal_item_count (const InfDecimalItem *item)
{
  return (item->last - item->first) / item->step + 1;
}

/* Returns: (transfer full): the number at @index, from 0 */
char *
inf_decimal_item_format (const InfDecimalItem *item, gint64 index)
{
  if (item->single)
    return g_strdup (item->single);
  return format_units (item->first + index * item->step, item->n_places);
}

/**
 * inf_decimal_range_expand:
 * @text: numbers and ranges, separated by commas. A limit such as "%4" is ignored
 * @values: (nullable) (element-type utf8): gets the first @max_values numbers, in the order of
 *   @text. A single number keeps its spelling. Those of a range have as many decimal places as the
 *   longest of its bounds and its step
 * @error: #INF_ERROR_INVALID
 *
 * Returns: how many numbers @text stands for, or 0 on failure
 */
guint
inf_decimal_range_expand (const char *text, GPtrArray *values, guint max_values, GError **error)
{
  g_autofree char *list = g_strndup (text, strcspn (text, "%"));
  g_auto (GStrv) items = g_strsplit (list, ",", -1);
  gint64 n_values = 0;

  if (!items[0])
    return inf_error_set (error, INF_ERROR_INVALID, "invalid array '%s': it has no numbers", text);
  for (char **item = items; *item; item++)
    {
      InfDecimalItem numbers;
      const char *problem = inf_decimal_item_parse (&numbers, *item);

      if (problem)
        return inf_error_set (error, INF_ERROR_INVALID, "invalid array '%s': %s", text, problem);
      gint64 n_numbers = inf_decimal_item_count (&numbers);
      n_values += n_numbers;
      if (n_values > INF_JOB_SPEC_MAX_TASKS)
        return inf_error_set (error, INF_ERROR_INVALID, "an array can have at most %d tasks",
                              INF_JOB_SPEC_MAX_TASKS);
      for (gint64 i = 0; values && values->len < max_values && i < n_numbers; i++)
        g_ptr_array_add (values, inf_decimal_item_format (&numbers, i));
    }
  return (guint)n_values;
}
