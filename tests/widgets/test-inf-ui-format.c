#include "widgets/inf-ui-format.h"

static void
check (char *phrase, const char *expected)
{
  g_assert_cmpstr (phrase, ==, expected);
  g_free (phrase);
}

static void
test_credits (void)
{
  check (inf_ui_format_credits (0), "0");
  check (inf_ui_format_credits (999988560000), "999,988.6");
  check (inf_ui_format_credits (999960000), "1,000");
  check (inf_ui_format_credits (-2500000), "−2.5");
  check (inf_ui_format_credits (4200), "0.004");
  check (inf_ui_format_credits (G_MININT64), "−9,223,372,036,854.8");
  check (inf_ui_format_balance (1000000000000), "1,000,000.0");
  check (inf_ui_format_change (3800000), "+3.8");
  check (inf_ui_format_hours (35), "35 seconds");
  check (inf_ui_format_hours (3599), "1 hour");
  check (inf_ui_format_hours (9000), "2.5 hours");
  check (inf_ui_format_hours (4.5e6), "1,250 hours");
  check (inf_ui_format_cost (999000), "1 credit");
  check (inf_ui_format_price (0), "Free");
  check (inf_ui_format_price (831461), "0.831 credits per second");
  check (inf_ui_format_paid_price (831461, G_TIME_SPAN_HOUR), "0.83146 credits per second");
  check (inf_ui_format_price (1000000), "1 credit per second");
  check (inf_ui_format_price (250000), "0.25 credits per second");
}

static void
test_durations (void)
{
  check (inf_ui_format_duration (G_USEC_PER_SEC), "1 second");
  check (inf_ui_format_duration (120 * (gint64)G_USEC_PER_SEC), "2 minutes");
  check (inf_ui_format_duration (125 * (gint64)G_USEC_PER_SEC), "2 min 5 s");
  check (inf_ui_format_duration (7500 * (gint64)G_USEC_PER_SEC), "2 h 5 min");
  check (inf_ui_format_duration (-5), "0 seconds");
}

static void
test_past_times (void)
{
  check (inf_ui_format_age (-1), "never");
  check (inf_ui_format_age (900), "just now");
  check (inf_ui_format_age (61000), "1 minute ago");
  check (inf_ui_format_age (3 * 3600 * 1000), "3 hours ago");
  check (inf_ui_format_age ((gint64)50 * 3600 * 1000), "2 days ago");
}

static void
test_future_times (void)
{
  g_autoptr (GDateTime) now = g_date_time_new_local (2026, 3, 2, 15, 0, 0);
  g_autoptr (GDateTime) later = g_date_time_new_local (2026, 3, 2, 18, 30, 0);
  g_autoptr (GDateTime) tomorrow = g_date_time_new_local (2026, 3, 3, 6, 0, 0);
  g_autoptr (GDateTime) friday = g_date_time_new_local (2026, 3, 6, 8, 5, 0);
  gint64 now_us = g_date_time_to_unix (now) * G_USEC_PER_SEC;

  check (inf_ui_format_until (g_date_time_to_unix (later) * G_USEC_PER_SEC, now_us), "at 18:30");
  check (inf_ui_format_until (g_date_time_to_unix (tomorrow) * G_USEC_PER_SEC, now_us),
         "tomorrow at 06:00");
  check (inf_ui_format_until (g_date_time_to_unix (friday) * G_USEC_PER_SEC, now_us),
         "Friday at 08:05");
  check (inf_ui_format_until (0, now_us), "");
}

static void
test_miscellaneous (void)
{
  check (inf_ui_format_round_trip (-1), "");
  check (inf_ui_format_round_trip (420), "0.4 ms");
  check (inf_ui_format_round_trip (25300), "25 ms");
  check (inf_ui_format_percent (41.6), "42 %");
  check (inf_ui_format_short_id ("abcdefghijkl"), "abcd efgh");
  check (inf_ui_format_short_id ("abc"), "abc");
  check (inf_ui_format_minutes (510), "08:30");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/ui-format/credits", test_credits);
  g_test_add_func ("/ui-format/durations", test_durations);
  g_test_add_func ("/ui-format/past-times", test_past_times);
  g_test_add_func ("/ui-format/future-times", test_future_times);
  g_test_add_func ("/ui-format/miscellaneous", test_miscellaneous);
  return g_test_run ();
}
