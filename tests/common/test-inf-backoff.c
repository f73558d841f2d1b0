#include "common/inf-backoff.h"

static const InfBackoff backoff = { .first_us = 1000, .factor = 1.5, .max_us = 3000 };

static void
test_delay_grows_up_to_limit (void)
{
  g_assert_cmpint (inf_backoff_get_delay_us (&backoff, 0), ==, 1000);
  g_assert_cmpint (inf_backoff_get_delay_us (&backoff, 1), ==, 1500);
  g_assert_cmpint (inf_backoff_get_delay_us (&backoff, 2), ==, 2250);
  g_assert_cmpint (inf_backoff_get_delay_us (&backoff, 3), ==, 3000);
  g_assert_cmpint (inf_backoff_get_delay_us (&backoff, G_MAXUINT), ==, 3000);
}

static gboolean
note_retry (gpointer has_retried)
{
  *(gboolean *)has_retried = TRUE;
  return G_SOURCE_REMOVE;
}

static void
test_timeout_counts_retry (void)
{
  gboolean has_retried = FALSE;
  guint n_retries = 0;

  inf_backoff_add_timeout (&backoff, &n_retries, note_retry, &has_retried);
  g_assert_cmpuint (n_retries, ==, 1);
  while (!has_retried)
    g_main_context_iteration (NULL, TRUE);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/backoff/delay-grows-up-to-limit", test_delay_grows_up_to_limit);
  g_test_add_func ("/backoff/timeout-counts-retry", test_timeout_counts_retry);
  return g_test_run ();
}
