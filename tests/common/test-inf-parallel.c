#include "common/inf-error.h"
#include "common/inf-parallel.h"

#define N_ITEMS 5000
#define BAD_ITEM 1234

static gboolean
count_call (guint index, gpointer n_calls, GError **error)
{
  g_atomic_int_inc ((int *)n_calls + index);
  return TRUE;
}

static void
test_handles_each_item_once (void)
{
  const guint counts[] = { 0, 1, 256, 513, N_ITEMS - 1 };

  for (guint i = 0; i < G_N_ELEMENTS (counts); i++)
    {
      g_autofree int *n_calls = g_new0 (int, N_ITEMS);

      g_assert_true (inf_parallel_for (counts[i], count_call, n_calls, NULL));
      for (guint k = 0; k < N_ITEMS; k++)
        g_assert_cmpint (n_calls[k], ==, k < counts[i]);
    }
}

static gboolean
fail_from_bad_item (guint index, gpointer n_failures, GError **error)
{
  if (index < BAD_ITEM)
    return TRUE;
  g_atomic_int_inc ((int *)n_failures);
  return inf_error_set (error, INF_ERROR_CORRUPT, "bad item");
}

static void
test_stops_after_an_error (void)
{
  g_autoptr (GError) error = NULL;
  int n_failures = 0;

  g_assert_false (inf_parallel_for (N_ITEMS, fail_from_bad_item, &n_failures, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  /* Each thread may have started one. */
  g_assert_cmpint (n_failures, <=, 4);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/parallel/handles-each-item-once", test_handles_each_item_once);
  g_test_add_func ("/parallel/stops-after-an-error", test_stops_after_an_error);
  return g_test_run ();
}
