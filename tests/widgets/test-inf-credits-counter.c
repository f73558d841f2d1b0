#include "widgets/inf-credits-counter.h"

#define SECOND G_USEC_PER_SEC

static void
test_first_amount_is_not_animated (void)
{
  InfCreditsCounter counter = { 0 };

  inf_credits_counter_update (&counter, 500, 0, SECOND);
  g_assert_cmpint (inf_credits_counter_get (&counter, SECOND), ==, 500);
  g_assert_cmpuint (inf_credits_counter_get_wait_ms (&counter, SECOND), ==, 0);
}

static void
test_animates_to_new_amount (void)
{
  InfCreditsCounter counter = { 0 };
  gint64 last = 0;

  inf_credits_counter_update (&counter, 0, 0, SECOND);
  inf_credits_counter_update (&counter, 1000, 0, 2 * SECOND);
  for (gint64 now = 2 * SECOND; now < 3 * SECOND; now += SECOND / 50)
    {
      gint64 shown = inf_credits_counter_get (&counter, now);
      g_assert_cmpint (shown, >=, last);
      g_assert_cmpint (shown - last, <, 200);
      last = shown;
    }
  g_assert_cmpint (last, ==, 1000);
  g_assert_cmpuint (inf_credits_counter_get_wait_ms (&counter, 3 * SECOND), ==, 0);
}

static void
test_extrapolates_between_updates (void)
{
  InfCreditsCounter counter = { 0 };

  inf_credits_counter_update (&counter, 1000000, -2000, SECOND);
  g_assert_cmpint (inf_credits_counter_get (&counter, 3 * SECOND), ==, 996000);
  g_assert_cmpuint (inf_credits_counter_get_wait_ms (&counter, 3 * SECOND), >, 0);
}

static void
test_correct_estimate_causes_no_jump (void)
{
  InfCreditsCounter counter = { 0 };

  inf_credits_counter_update (&counter, 0, 1000, 0);
  inf_credits_counter_update (&counter, 5000, 1000, 5 * SECOND);
  g_assert_cmpint (inf_credits_counter_get (&counter, 5 * SECOND), ==, 5000);
  g_assert_cmpint (inf_credits_counter_get (&counter, 6 * SECOND), ==, 6000);
}

static void
test_stops_without_updates (void)
{
  InfCreditsCounter counter = { 0 };

  inf_credits_counter_update (&counter, 0, 1000, 0);
  g_assert_cmpint (inf_credits_counter_get (&counter, 60 * SECOND), ==, 10000);
  g_assert_cmpuint (inf_credits_counter_get_wait_ms (&counter, 60 * SECOND), ==, 0);
}

static void
test_refresh_interval_follows_rate (void)
{
  InfCreditsCounter counter = { 0 };

  inf_credits_counter_update (&counter, 12000000, 20000, 0);
  g_assert_cmpuint (inf_credits_counter_get_wait_ms (&counter, SECOND), ==, 250);
  inf_credits_counter_update (&counter, 12000000, 10, SECOND);
  g_assert_cmpuint (inf_credits_counter_get_wait_ms (&counter, 3 * SECOND), ==, 1000);
  inf_credits_counter_update (&counter, 13000000, 10, 3 * SECOND);
  g_assert_cmpuint (inf_credits_counter_get_wait_ms (&counter, 3 * SECOND), ==, 100);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/credits-counter/first-amount-is-not-animated",
                   test_first_amount_is_not_animated);
  g_test_add_func ("/credits-counter/animates-to-new-amount", test_animates_to_new_amount);
  g_test_add_func ("/credits-counter/extrapolates-between-updates",
                   test_extrapolates_between_updates);
  g_test_add_func ("/credits-counter/correct-estimate-causes-no-jump",
                   test_correct_estimate_causes_no_jump);
  g_test_add_func ("/credits-counter/stops-without-updates", test_stops_without_updates);
  g_test_add_func ("/credits-counter/refresh-interval-follows-rate",
                   test_refresh_interval_follows_rate);
  return g_test_run ();
}
