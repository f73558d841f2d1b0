#include "widgets/inf-ui-format.h"

#include "common/inf-quantity.h"

#include <glib/gi18n.h>
#include <string.h>

#define US_PER_S G_GINT64_CONSTANT (1000000)
#define US_PER_MIN (60 * US_PER_S)
#define US_PER_HOUR (60 * US_PER_MIN)
#define US_PER_DAY (24 * US_PER_HOUR)
#define ID_PREFIX_LENGTH 8

/* Formats numbers and times for display in the user's locale. */

/* Returns (transfer full) @text with its digits grouped if it is an integer, of any size, and
 * otherwise unchanged. */
char *
inf_ui_format_integer (const char *text)
{
  gsize n_signs = *text == '-', n_digits = strspn (text + n_signs, "0123456789");

  if (n_digits == 0 || text[n_signs + n_digits])
    return g_strdup (text);
  GString *grouped = g_string_new (text);
  for (gsize i = 3; i < n_digits; i += 3)
    g_string_insert_c (grouped, n_signs + n_digits - i, ',');
  return inf_localize_number (g_string_free (grouped, FALSE));
}

/* Returns (transfer full) a number such as "1,000,000". */
char *
inf_ui_format_count (guint64 count)
{
  g_autofree char *digits = g_strdup_printf ("%" G_GUINT64_FORMAT, count);

  return inf_ui_format_integer (digits);
}

/* Returns (transfer full) an amount such as "999,988.6", "10,800" or "0.004". */
char *
inf_ui_format_credits (gint64 ucredits)
{
  return inf_localize_number (inf_credits_format (ucredits));
}

/* Returns (transfer full) an amount with its unit, such as "1 credit" or "3,600 credits". */
char *
inf_ui_format_cost (gint64 ucredits)
{
  g_autofree char *amount = inf_ui_format_credits (ucredits);

  return g_strdup_printf (g_str_equal (amount, "1") ? _ ("%s credit") : _ ("%s credits"), amount);
}

/**
 * inf_ui_format_balance:
 *
 * Returns (transfer full) an amount that always has a decimal, such as "1,000,000.0", so that its
 * width is steady while it changes.
 */
char *
inf_ui_format_balance (gint64 ucredits)
{
  g_autofree char *amount = inf_credits_format (ucredits);

  return inf_localize_number (g_strconcat (amount, strchr (amount, '.') ? "" : ".0", NULL));
}

/* Returns (transfer full) a change such as "+3.8", "−11.4" or "0". */
char *
inf_ui_format_change (gint64 ucredits)
{
  g_autofree char *amount = inf_ui_format_credits (ucredits);

  return g_strconcat (ucredits > 0 ? "+" : "", amount, NULL);
}

/* Returns (transfer full) a price such as "0.25 credits per second", or "Free". */
char *
inf_ui_format_price (guint64 ucredits_per_second)
{
  return inf_ui_format_paid_price (ucredits_per_second, 0);
}

/* Like inf_ui_format_price(), for a price that is shown with the time @paid_us and its cost. */
char *
inf_ui_format_paid_price (guint64 ucredits_per_second, gint64 paid_us)
{
  g_autofree char *amount = inf_localize_number (
      inf_credits_format_rate ((gint64)MIN (ucredits_per_second, G_MAXINT64), paid_us));

  if (ucredits_per_second == 0)
    return g_strdup (_ ("Free"));
  return g_strdup_printf (
      /* Translators: %s is an amount */
      g_str_equal (amount, "1") ? _ ("%s credit per second") : _ ("%s credits per second"), amount);
}

/* Returns (transfer full) a size such as "1.5 GiB". */
char *
inf_ui_format_size (guint64 size_bytes)
{
  if (size_bytes < 1024)
    return g_format_size_full (size_bytes, G_FORMAT_SIZE_IEC_UNITS);
  g_autofree char *text = inf_localize_number (inf_quantity_format_size (size_bytes));
  g_auto (GStrv) words = g_strsplit (text, " ", -1);

  return g_strjoinv ("\u00a0", words);
}

/* Returns (transfer full) a percentage such as "42 %". */
char *
inf_ui_format_percent (double percent)
{
  /* Translators: a percentage; remove the space if your language does not use one */
  return g_strdup_printf (_ ("%.0f %%"), percent);
}

/**
 * inf_ui_format_duration:
 *
 * Returns (transfer full) a duration in at most two units, such as "2 h 5 min".
 */
char *
inf_ui_format_duration (gint64 duration_us)
{
  gint64 seconds = MAX (duration_us, 0) / US_PER_S;

  if (seconds < 60)
    return g_strdup_printf (ngettext ("%d second", "%d seconds", (gulong)seconds), (int)seconds);
  if (seconds < 3600 && seconds % 60 == 0)
    return g_strdup_printf (ngettext ("%d minute", "%d minutes", (gulong)(seconds / 60)),
                            (int)(seconds / 60));
  if (seconds < 3600)
    return g_strdup_printf (_ ("%d min %d s"), (int)(seconds / 60), (int)(seconds % 60));
  if (seconds < 86400 && seconds / 60 % 60 == 0)
    return g_strdup_printf (ngettext ("%u hour", "%u hours", (gulong)(seconds / 3600)),
                            (guint)(seconds / 3600));
  if (seconds < 86400)
    return g_strdup_printf (_ ("%d h %d min"), (int)(seconds / 3600), (int)(seconds / 60 % 60));
  return g_strdup_printf (_ ("%d d %d h"), (int)(seconds / 86400), (int)(seconds / 3600 % 24));
}

/* Returns (transfer full) an amount of computing time in one unit, which is at most hours:
 * "35 seconds", "12 minutes", "2.5 hours" or "1,250 hours". */
char *
inf_ui_format_hours (double duration_s)
{
  double hours = duration_s / 3600;

  if (duration_s < 60)
    return inf_ui_format_duration ((gint64)(duration_s * US_PER_S));
  if (hours < 1.05)
    return inf_ui_format_duration (MIN ((gint64)(duration_s / 60 + 0.5), 60) * US_PER_MIN);
  g_autofree char *number = hours < 9.95 ? g_strdup_printf ("%.1f", hours)
                                         : inf_ui_format_count ((guint64)(hours + 0.5));
  /* Translators: %s is a number above 1, such as “2.5” */
  return g_strdup_printf (_ ("%s hours"), number);
}

/* Like inf_ui_format_duration(), but with tenths of a second below one minute: "0.8 s". */
char *
inf_ui_format_run_time (gint64 duration_us)
{
  if (duration_us >= US_PER_MIN)
    return inf_ui_format_duration (duration_us);
  if (duration_us > 0 && duration_us < US_PER_S / 10)
    return inf_localize_number (inf_quantity_format_duration (duration_us));
  /* Translators: a duration in seconds */
  return g_strdup_printf (_ ("%.1f s"), (double)MAX (duration_us, 0) / US_PER_S);
}

/**
 * inf_ui_format_round_trip:
 *
 * Returns (transfer full) a time such as "0.4 ms", or "" if @rtt_us is negative (unknown).
 */
char *
inf_ui_format_round_trip (gint64 rtt_us)
{
  if (rtt_us < 0)
    return g_strdup ("");
  if (rtt_us < 10000)
    return g_strdup_printf (_ ("%.1f ms"), (double)rtt_us / 1000);
  return g_strdup_printf (_ ("%.0f ms"), (double)rtt_us / 1000);
}

/**
 * inf_ui_format_age:
 *
 * Returns (transfer full) a text such as "3 minutes ago", or "never" if @ago_ms is negative.
 */
char *
inf_ui_format_age (gint64 ago_ms)
{
  gint64 minutes = ago_ms / 60000;

  if (ago_ms < 0)
    return g_strdup (_ ("never"));
  if (minutes < 1)
    return g_strdup (_ ("just now"));
  if (minutes < 60)
    return g_strdup_printf (ngettext ("%d minute ago", "%d minutes ago", (gulong)minutes),
                            (int)minutes);
  if (minutes < 24 * 60)
    return g_strdup_printf (ngettext ("%d hour ago", "%d hours ago", (gulong)(minutes / 60)),
                            (int)(minutes / 60));
  return g_strdup_printf (ngettext ("%d day ago", "%d days ago", (gulong)(minutes / 1440)),
                          (int)MIN (minutes / 1440, G_MAXINT));
}

/* Returns (transfer full) a text such as "Jan 4, 2027 at 08:54", or "" if it is out of range. */
char *
inf_ui_format_time (gint64 unix_us)
{
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (unix_us / US_PER_S);

  /* Translators: a g_date_time_format() string for a date and time */
  return time ? g_date_time_format (time, _ ("%b %-d, %Y at %H:%M")) : g_strdup ("");
}

/**
 * inf_ui_format_until:
 *
 * Formats a future time relative to @now_unix_us.
 *
 * Returns: (transfer full): "at 18:30", "tomorrow at 06:00", "Monday at 06:00" or "on DATE"; "" if
 *   @until_unix_us is 0
 */
char *
inf_ui_format_until (gint64 until_unix_us, gint64 now_unix_us)
{
  g_autoptr (GDateTime) until = g_date_time_new_from_unix_local (until_unix_us / US_PER_S);
  g_autoptr (GDateTime) now = g_date_time_new_from_unix_local (now_unix_us / US_PER_S);
  g_autoptr (GDateTime) midnight = NULL;
  gint64 days;

  if (until_unix_us <= 0 || !until || !now)
    return g_strdup ("");
  midnight = g_date_time_new_local (g_date_time_get_year (now), g_date_time_get_month (now),
                                    g_date_time_get_day_of_month (now), 0, 0, 0);
  days = g_date_time_difference (until, midnight) / US_PER_DAY;
  if (days <= 0)
    /* Translators: a g_date_time_format() string for a time today */
    return g_date_time_format (until, _ ("at %H:%M"));
  if (days == 1)
    /* Translators: a g_date_time_format() string for a time tomorrow */
    return g_date_time_format (until, _ ("tomorrow at %H:%M"));
  if (days < 7)
    /* Translators: a g_date_time_format() string for a weekday and time */
    return g_date_time_format (until, _ ("%A at %H:%M"));
  /* Translators: a g_date_time_format() string for a date */
  return g_date_time_format (until, _ ("on %x"));
}

/* Returns (transfer full) the first eight characters of a peer ID in two groups of four. */
char *
inf_ui_format_short_id (const char *peer_id)
{
  if (strlen (peer_id) < ID_PREFIX_LENGTH)
    return g_strdup (peer_id);
  return g_strdup_printf ("%.4s %.4s", peer_id, peer_id + 4);
}

/* Returns (transfer full) a time of day, such as "08:30" for 510 or "24:00" for 1440. */
char *
inf_ui_format_minutes (guint minutes_of_day)
{
  return g_strdup_printf ("%02u:%02u", minutes_of_day / 60, minutes_of_day % 60);
}
