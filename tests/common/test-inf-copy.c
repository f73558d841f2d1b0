#include "common/inf-copy.h"

#include "common/inf-error.h"

static void
assert_looks (InfCopy *copy, guint64 done_bytes, guint64 total_bytes)
{
  guint64 done, total;

  inf_copy_get_progress (copy, &done, &total);
  g_assert_cmpuint (done, ==, done_bytes);
  g_assert_cmpuint (total, ==, total_bytes);
}

static void
test_adds_up (void)
{
  g_autoptr (InfCopy) copy = inf_copy_new ();

  assert_looks (copy, 0, 0);
  g_assert_true (inf_copy_advance (copy, 3, NULL));
  assert_looks (copy, 3, 0);
  inf_copy_expect (copy, 10);
  g_assert_true (inf_copy_advance (copy, 4, NULL));
  assert_looks (copy, 7, 10);
}

static void
test_progress_is_capped_at_total (void)
{
  g_autoptr (InfCopy) copy = inf_copy_new ();

  inf_copy_expect (copy, 10);
  g_assert_true (inf_copy_advance (copy, 12, NULL));
  assert_looks (copy, 10, 10);
}

static void
test_stops_once_cancelled (void)
{
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (GError) error = NULL;

  inf_copy_cancel (copy);
  g_assert_false (inf_copy_advance (copy, 1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
}

static void
test_null_copy_is_allowed (void)
{
  inf_copy_expect (NULL, 10);
  g_assert_true (inf_copy_advance (NULL, 1, NULL));
  inf_copy_unref (NULL);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/copy/adds-up", test_adds_up);
  g_test_add_func ("/copy/progress-is-capped-at-total", test_progress_is_capped_at_total);
  g_test_add_func ("/copy/stops-once-cancelled", test_stops_once_cancelled);
  g_test_add_func ("/copy/null-copy-is-allowed", test_null_copy_is_allowed);
  return g_test_run ();
}
