#include "common/inf-quantity.h"
#include "common/inf-slurm-syntax.h"

#include <string.h>

/* Returns: (transfer full): "1.5 @unit", or "2 @unit" instead of "2.0 @unit" */
static char *
format_tenths (double number, const char *unit)
{
  guint tenths = (guint)(number * 10 + 0.5);

  if (tenths % 10 == 0)
    return g_strdup_printf ("%u %s", tenths / 10, unit);
  return g_strdup_printf ("%.1f %s", tenths / 10.0, unit);
}

/**
 * inf_quantity_format_size:
 *
 * Returns: (transfer full): the size with a binary unit, such as "1.5 GiB"
 */
char *
inf_quantity_format_size (guint64 size_bytes)
{
  static const char *const units[] = { "KiB", "MiB", "GiB", "TiB", "PiB", "EiB" };
  double size = size_bytes / 1024.0;
  guint unit = 0;

  if (size_bytes < 1024)
    return g_strdup_printf ("%u B", (guint)size_bytes);
  /* From 1023.95 up, the size would be printed as 1024. */
  while (size >= 1023.95 && unit + 1 < G_N_ELEMENTS (units))
    {
      size /= 1024;
      unit++;
    }
  return format_tenths (size, units[unit]);
}

/**
 * inf_quantity_format_duration:
 * @duration_us: negative values count as zero
 *
 * Returns: (transfer full): the duration in at most two units: "0.4 ms", "232 ms", "3.2 s",
 *   "1m05s", "2h03m", "3d04h"
 */
char *
inf_quantity_format_duration (gint64 duration_us)
{
  gint64 seconds = MAX (duration_us, 0) / G_USEC_PER_SEC;

  if (duration_us < 10000)
    return format_tenths (MAX (duration_us, 0) / 1000.0, "ms");
  if (duration_us < 999500)
    return g_strdup_printf ("%.0f ms", duration_us / 1000.0);
  if (duration_us < 59950000)
    return format_tenths (duration_us / (double)G_USEC_PER_SEC, "s");
  seconds = MAX (seconds, 60);
  if (seconds < 3600)
    return g_strdup_printf ("%dm%02ds", (int)(seconds / 60), (int)(seconds % 60));
  if (seconds < 86400)
    return g_strdup_printf ("%dh%02dm", (int)(seconds / 3600), (int)(seconds / 60 % 60));
  return g_strdup_printf ("%" G_GINT64_FORMAT "d%02dh", seconds / 86400,
                          (int)(seconds / 3600 % 24));
}

/**
 * inf_quantity_format_limit:
 *
 * Returns: (transfer full): the time limit in words, such as "1 hour" or "1 day 30 minutes"
 */
char *
inf_quantity_format_limit (guint64 limit_us)
{
  static const struct
  {
    const char *name;
    guint seconds;
  } units[] = { { "day", 86400 }, { "hour", 3600 }, { "minute", 60 }, { "second", 1 } };
  guint64 seconds = limit_us / G_USEC_PER_SEC;
  GString *text = g_string_new (seconds == 0 ? "0 seconds" : "");

  for (guint i = 0; i < G_N_ELEMENTS (units); i++)
    {
      guint64 count = seconds / units[i].seconds;

      seconds %= units[i].seconds;
      if (count > 0)
        g_string_append_printf (text, "%s%" G_GUINT64_FORMAT " %s%s", text->len ? " " : "", count,
                                units[i].name, count == 1 ? "" : "s");
    }
  return g_string_free (text, FALSE);
}

/**
 * inf_quantity_format_time:
 * @unix_us: microseconds since 1970
 *
 * Returns: (transfer full): the local date and time, or "-" if @unix_us is 0 or out of range
 */
char *
inf_quantity_format_time (gint64 unix_us)
{
  g_autoptr (GDateTime) time = NULL;

  if (unix_us <= 0)
    return g_strdup ("-");
  time = g_date_time_new_from_unix_local (unix_us / G_USEC_PER_SEC);
  return time ? g_date_time_format (time, "%Y-%m-%d %H:%M:%S") : g_strdup ("-");
}

static gboolean
refuse (const char *text, const char *expected, GError **error)
{
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "'%s' is not %s", text, expected);
  return FALSE;
}

/* Reads a decimal number and advances @cursor. Returns FALSE if there are no digits or on
 * overflow. */
static gboolean
read_digits (const char **cursor, guint64 *ret_value)
{
  guint64 value = 0;
  const char *p = *cursor;

  for (; g_ascii_isdigit (*p); p++)
    if (!g_uint64_checked_mul (&value, value, 10)
        || !g_uint64_checked_add (&value, value, (guint64)(*p - '0')))
      return FALSE;
  if (p == *cursor)
    return FALSE;
  *cursor = p;
  *ret_value = value;
  return TRUE;
}

/**
 * inf_quantity_parse_credits:
 * @text: credits with at most six decimals, such as "0.25"
 * @ret_ucredits: (out): the amount in micro-credits, at most %G_MAXINT64
 * @error: %G_OPTION_ERROR_BAD_VALUE
 */
gboolean
inf_quantity_parse_credits (const char *text, guint64 *ret_ucredits, GError **error)
{
  static const char expected[]
      = "a valid amount of credits: use a number with at most six decimals";
  const char *cursor = text;
  guint64 whole, part = 0;

  if (!read_digits (&cursor, &whole))
    return refuse (text, expected, error);
  if (*cursor == '.')
    {
      const char *start = ++cursor;
      if (!read_digits (&cursor, &part) || cursor - start > 6)
        return refuse (text, expected, error);
      for (gssize digits = cursor - start; digits < 6; digits++)
        part *= 10;
    }
  if (*cursor || whole > (G_MAXINT64 - part) / INF_UCREDITS_PER_CREDIT)
    return refuse (text, expected, error);
  *ret_ucredits = whole * INF_UCREDITS_PER_CREDIT + part;
  return TRUE;
}

/**
 * inf_quantity_parse_size:
 * @text: an integer with B or a binary unit K, M, G or T ("512M", "2GiB"). A bare number means
 *   bytes, but must be 0 or at least 1 MiB, because other programs read small numbers as megabytes
 * @error: %G_OPTION_ERROR_BAD_VALUE
 */
gboolean
inf_quantity_parse_size (const char *text, guint64 *ret_size_bytes, GError **error)
{
  static const char expected[] = "a valid size: use a whole number with the unit B, K, M, G or T";
  static const char units[] = "KMGT";
  const char *cursor = text;
  guint64 size;

  if (!read_digits (&cursor, &size))
    return refuse (text, expected, error);
  if (!*cursor && size > 0 && size < 1 << 20)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "the size '%s' needs a unit: write %sM for megabytes, or use B, K, G or T", text,
                   text);
      return FALSE;
    }
  if (*cursor && g_ascii_strcasecmp (cursor, "B") != 0)
    {
      const char *unit = strchr (units, g_ascii_toupper (*cursor));
      guint64 factor;

      if (!unit)
        return refuse (text, expected, error);
      factor = (guint64)1 << (10 * (unit - units + 1));
      cursor++;
      if (*cursor && g_ascii_strcasecmp (cursor, "iB") != 0
          && g_ascii_strcasecmp (cursor, "B") != 0)
        return refuse (text, expected, error);
      if (!g_uint64_checked_mul (&size, size, factor))
        return refuse (text, expected, error);
    }
  *ret_size_bytes = size;
  return TRUE;
}

/**
 * inf_quantity_parse_duration:
 * @text: numbers with the units s, m, h or d ("90s", "1h30m"), or "0"
 * @error: %G_OPTION_ERROR_BAD_VALUE
 */
gboolean
inf_quantity_parse_duration (const char *text, guint64 *ret_seconds, GError **error)
{
  static const char expected[]
      = "a valid duration: each number needs the unit s, m, h or d, as in 1h30m";
  const char *cursor = text;
  guint64 seconds = 0;

  do
    {
      guint64 value, factor = 1;

      if (!read_digits (&cursor, &value))
        return refuse (text, expected, error);
      switch (*cursor)
        {
        case 'd':
          factor = 86400;
          break;
        case 'h':
          factor = 3600;
          break;
        case 'm':
          factor = 60;
          break;
        case 's':
          break;
        case '\0':
          if (value > 0)
            return refuse (text, expected, error);
          break;
        default:
          return refuse (text, expected, error);
        }
      if (*cursor)
        cursor++;
      if (!g_uint64_checked_mul (&value, value, factor)
          || !g_uint64_checked_add (&seconds, seconds, value))
        return refuse (text, expected, error);
    }
  while (*cursor);
  *ret_seconds = seconds;
  return TRUE;
}

/**
 * inf_quantity_parse_slurm_time:
 * @text: as for Slurm's --time: M, M:S, H:M:S, D-H, D-H:M or D-H:M:S; or with units, as for
 *   inf_quantity_parse_duration()
 * @ret_seconds: (out): the duration
 * @error: %G_OPTION_ERROR_BAD_VALUE
 */
gboolean
inf_quantity_parse_slurm_time (const char *text, guint64 *ret_seconds, GError **error)
{
  if (inf_slurm_parse_time (text, ret_seconds))
    return TRUE;
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
               "invalid time '%s': " INF_SLURM_TIME_ADVICE, text);
  return FALSE;
}

/**
 * inf_quantity_parse_slurm_memory:
 * @text: as for Slurm's --mem: a number of MiB, or a size with a unit
 * @ret_size_bytes: (out): the size, which is never 0
 * @error: %G_OPTION_ERROR_BAD_VALUE
 */
gboolean
inf_quantity_parse_slurm_memory (const char *text, guint64 *ret_size_bytes, GError **error)
{
  if (!inf_slurm_parse_memory (text, ret_size_bytes))
    return refuse (text, "a valid size: " INF_SLURM_MEMORY_ADVICE, error);
  if (*ret_size_bytes == 0)
    g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                         "--mem=0 (all of a host's memory) is not supported: give a size, or omit "
                         "--mem to get memory in proportion to the slots");
  return *ret_size_bytes > 0;
}
