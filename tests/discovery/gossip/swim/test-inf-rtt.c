#include "discovery/gossip/swim/inf-rtt.h"

static void
add_all (InfRtt *rtt, const guint *samples_us, guint n_samples)
{
  for (guint i = 0; i < n_samples; i++)
    inf_rtt_add (rtt, samples_us[i]);
}

static void
test_initially_unknown (void)
{
  const InfRtt rtt = { 0 };

  g_assert_false (inf_rtt_is_known (&rtt));
  g_assert_cmpuint (inf_rtt_get_min_us (&rtt), ==, 0);
}

static void
test_first_sample_has_high_deviation (void)
{
  InfRtt rtt = { 0 };

  inf_rtt_add (&rtt, 100000);
  g_assert_true (inf_rtt_is_known (&rtt));
  g_assert_cmpuint (inf_rtt_get_min_us (&rtt), ==, 100000);
  g_assert_cmpint (inf_rtt_get_timeout_us (&rtt), ==, 100000 + 4 * 50000);
}

static void
test_steady_samples_tighten_timeout (void)
{
  InfRtt rtt = { 0 };

  for (guint i = 0; i < 100; i++)
    inf_rtt_add (&rtt, 100000);
  g_assert_cmpint (inf_rtt_get_timeout_us (&rtt), ==, 100000 + 10000);
}

static void
test_outliers_do_not_raise_minimum (void)
{
  const guint samples_us[] = { 900, 300000, 1000, 80000 };
  InfRtt rtt = { 0 };

  add_all (&rtt, samples_us, G_N_ELEMENTS (samples_us));
  g_assert_cmpuint (inf_rtt_get_min_us (&rtt), ==, 900);
  g_assert_cmpuint (rtt.smoothed_us, >, 10000);
}

static void
test_minimum_adapts_after_four_samples (void)
{
  const guint near_us[] = { 1000, 1000, 1000, 1000 }, far_us[] = { 50000, 60000, 55000 };
  InfRtt rtt = { 0 };

  add_all (&rtt, near_us, G_N_ELEMENTS (near_us));
  add_all (&rtt, far_us, G_N_ELEMENTS (far_us));
  g_assert_cmpuint (inf_rtt_get_min_us (&rtt), ==, 1000);
  inf_rtt_add (&rtt, 70000);
  g_assert_cmpuint (inf_rtt_get_min_us (&rtt), ==, 50000);
}

static void
test_large_samples_do_not_overflow (void)
{
  InfRtt rtt = { 0 };

  inf_rtt_add (&rtt, 1);
  for (guint i = 0; i < 100; i++)
    inf_rtt_add (&rtt, G_MAXINT32);
  g_assert_cmpint (inf_rtt_get_timeout_us (&rtt), >, G_MAXINT32 / 2);
  g_assert_cmpuint (inf_rtt_get_min_us (&rtt), ==, G_MAXINT32);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/rtt/initially-unknown", test_initially_unknown);
  g_test_add_func ("/rtt/first-sample-has-high-deviation", test_first_sample_has_high_deviation);
  g_test_add_func ("/rtt/steady-samples-tighten-timeout", test_steady_samples_tighten_timeout);
  g_test_add_func ("/rtt/outliers-do-not-raise-minimum", test_outliers_do_not_raise_minimum);
  g_test_add_func ("/rtt/minimum-adapts-after-four-samples",
                   test_minimum_adapts_after_four_samples);
  g_test_add_func ("/rtt/large-samples-do-not-overflow", test_large_samples_do_not_overflow);
  return g_test_run ();
}
