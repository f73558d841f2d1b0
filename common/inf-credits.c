#include "common/inf-credits.h"

#include <locale.h>

/* Formats @ucredits, rounded to a multiple of @step, without trailing zeros. */
static char *
format (gint64 ucredits, guint64 step)
{
  /* Use unsigned arithmetic, because negating G_MININT64 would overflow. */
  guint64 size = ucredits < 0 ? -(guint64)ucredits : (guint64)ucredits;
  GString *text = g_string_new (NULL);

  size = (size + step / 2) / step * step;
  g_string_printf (text, "%" G_GUINT64_FORMAT, size / INF_UCREDITS_PER_CREDIT);
  for (gssize i = (gssize)text->len - 3; i > 0; i -= 3)
    g_string_insert_c (text, i, ',');
  if (size % INF_UCREDITS_PER_CREDIT != 0)
    {
      g_string_append_printf (text, ".%06" G_GUINT64_FORMAT, size % INF_UCREDITS_PER_CREDIT);
      while (text->str[text->len - 1] == '0')
        g_string_truncate (text, text->len - 1);
    }
  if (ucredits < 0)
    g_string_prepend_c (text, '-');
  return g_string_free (text, FALSE);
}

static guint64
get_step (gint64 ucredits)
{
  gint64 step = INF_UCREDITS_PER_CREDIT / 10;

  while (step > 1 && ucredits > -step && ucredits < step)
    step /= 10;
  return (guint64)step;
}

/**
 * inf_credits_format:
 *
 * Formats an amount for people, rounded to one decimal. Amounts below 0.1 are rounded to their
 * first significant digit, so that only zero is shown as zero.
 *
 * Returns: (transfer full): a text such as "999,988.6", "10,800" or "-0.004"
 */
char *
inf_credits_format (gint64 ucredits)
{
  return format (ucredits, get_step (ucredits));
}

/* Returns the smallest amount of at least @ucredits that inf_credits_format() prints exactly, so
 * that a printed maximum is a true one. It is capped at %G_MAXINT64. */
guint64
inf_credits_round_up (guint64 ucredits)
{
  guint64 capped = MIN (ucredits, G_MAXINT64), step = get_step ((gint64)capped);

  return MIN ((capped + step - 1) / step * step, G_MAXINT64);
}

/**
 * inf_credits_format_exact:
 *
 * Formats an amount that the user has typed, or may type.
 *
 * Returns: (transfer full): a text such as "1", "0.25" or "1,000.000001"
 */
char *
inf_credits_format_exact (gint64 ucredits)
{
  return format (ucredits, 1);
}

/**
 * inf_credits_format_rate:
 * @paid_us: the time that is shown beside the rate, or 0
 *
 * Formats a rate with three significant digits, or as many more as it takes for seconds × rate to
 * give the cost.
 *
 * Returns: (transfer full): a text such as "0.831", "12.5" or "1,250"
 */
char *
inf_credits_format_rate (gint64 ucredits, gint64 paid_us)
{
  double paid_s = (double)paid_us / G_USEC_PER_SEC;
  gint64 step = INF_UCREDITS_PER_CREDIT;

  while (step > 1 && ucredits > -100 * step && ucredits < 100 * step)
    step /= 10;
  /* A cost has one decimal. */
  while (step > 1 && (double)step * paid_s > INF_UCREDITS_PER_CREDIT / 10)
    step /= 10;
  return format (ucredits, (guint64)step);
}

/* Returns: the running time that costs @ucredits at @rate_ucredits per second, or 0 if it is free
 */
gint64
inf_credits_get_paid_us (guint64 ucredits, guint64 rate_ucredits)
{
  double paid_us = rate_ucredits ? (double)ucredits * G_USEC_PER_SEC / (double)rate_ucredits : 0;

  return (gint64)MIN (paid_us, (double)(G_MAXINT64 / 2));
}

/* Returns: the English word that follows the formatted @amount */
const char *
inf_credits_get_unit (const char *amount)
{
  return g_str_equal (amount, "1") ? "credit" : "credits";
}

/**
 * inf_ucredits_to_text:
 *
 * Returns: (transfer full): the exact amount in the form that options accept, such as "1000.5"
 */
char *
inf_ucredits_to_text (gint64 ucredits)
{
  g_autofree char *grouped = inf_credits_format_exact (ucredits);
  g_auto (GStrv) groups = g_strsplit (grouped, ",", -1);

  return g_strjoinv ("", groups);
}

/* Replaces the separators in @number, which is freed, with those of the user's locale. A locale
 * that does not group digits still gets groups, because a balance has seven digits. */
char *
inf_localize_number (char *number)
{
  const char *point = localeconv ()->decimal_point;
  const char *separator = localeconv ()->thousands_sep;
  GString *text = g_string_new (NULL);

  if (!*separator)
    separator = g_str_equal (point, ",") ? "\u202f" : ",";
  for (const char *c = number; *c; c++)
    if (*c == ',' || *c == '.')
      g_string_append (text, *c == ',' ? separator : point);
    else if (*c == '-')
      g_string_append (text, "−");
    else
      g_string_append_c (text, *c);
  g_free (number);
  return g_string_free (text, FALSE);
}
