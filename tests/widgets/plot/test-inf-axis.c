#include "widgets/plot/inf-axis.h"

#include <math.h>

static void
check (double lowest, double highest, guint max_ticks, double lower, double upper, double step)
{
  InfAxis axis;

  inf_axis_fit (&axis, lowest, highest, max_ticks);
  g_assert_cmpfloat_with_epsilon (axis.lower, lower, 1e-9);
  g_assert_cmpfloat_with_epsilon (axis.upper, upper, 1e-9);
  g_assert_cmpfloat_with_epsilon (axis.step, step, 1e-9);
}

static void
test_ticks_are_round (void)
{
  check (0, 100, 3, 0, 100, 50);
  check (0, 100, 6, 0, 100, 20);
  check (0, 7.3, 5, 0, 8, 2);
  check (0, 0.013, 4, 0, 0.015, 0.005);
  check (-3, 12, 5, -5, 15, 5);
}

static void
test_tick_count_is_limited (void)
{
  g_autoptr (GRand) random = g_rand_new_with_seed (7);

  for (guint i = 0; i < 10000; i++)
    {
      double lowest = g_rand_double_range (random, -1e3, 1e3);
      double highest = lowest + pow (10, g_rand_double_range (random, -3, 9));
      guint max_ticks = (guint)g_rand_int_range (random, 3, 12);
      InfAxis axis;

      inf_axis_fit (&axis, lowest, highest, max_ticks);
      g_assert_cmpuint (axis.n_ticks, >=, 2);
      g_assert_cmpuint (axis.n_ticks, <=, max_ticks);
      g_assert_cmpfloat (axis.lower, <=, lowest + axis.step * 1e-6);
      g_assert_cmpfloat (axis.upper, >=, highest - axis.step * 1e-6);
    }
}

static void
test_degenerate_range (void)
{
  check (5, 5, 3, 5, 6, 0.5);
  check (NAN, NAN, 3, 0, 1, 0.5);
  check (0, INFINITY, 3, 0, 1, 0.5);
}

static void
test_time_steps_are_round (void)
{
  g_assert_cmpint (inf_axis_choose_time_step (2 * G_TIME_SPAN_MINUTE, 5), ==,
                   30 * G_TIME_SPAN_SECOND);
  g_assert_cmpint (inf_axis_choose_time_step (G_TIME_SPAN_DAY, 5), ==, 6 * G_TIME_SPAN_HOUR);
  g_assert_cmpint (inf_axis_choose_time_step (7 * G_TIME_SPAN_DAY, 4), ==, 2 * G_TIME_SPAN_DAY);
  g_assert_cmpint (inf_axis_choose_time_step (700000, 4), ==, 200000);
  g_assert_cmpint (inf_axis_choose_time_step (1, 4), ==, 1);
}

static void
test_positions (void)
{
  InfAxis axis;

  inf_axis_fit (&axis, 0, 100, 6);
  g_assert_cmpfloat (inf_axis_get_tick (&axis, 2), ==, 40);
  g_assert_cmpfloat (inf_axis_get_fraction (&axis, 25), ==, 0.25);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/axis/ticks-are-round", test_ticks_are_round);
  g_test_add_func ("/axis/tick-count-is-limited", test_tick_count_is_limited);
  g_test_add_func ("/axis/degenerate-range", test_degenerate_range);
  g_test_add_func ("/axis/time-steps-are-round", test_time_steps_are_round);
  g_test_add_func ("/axis/positions", test_positions);
  return g_test_run ();
}
