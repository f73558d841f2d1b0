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

static gboolean
is_odd (gconstpointer number)
{
  return GPOINTER_TO_UINT (number) % 2 == 1;
}

static void
test_filter_keeps_the_order (void)
{
  g_autoptr (GPtrArray) numbers = g_ptr_array_new ();

  for (guint i = 0; i < N_ITEMS; i++)
    g_ptr_array_add (numbers, GUINT_TO_POINTER (i));
  g_autoptr (GPtrArray) odd = inf_parallel_filter (numbers, is_odd);
  g_assert_cmpuint (odd->len, ==, N_ITEMS / 2);
  for (guint i = 0; i < odd->len; i++)
    g_assert_cmpuint (GPOINTER_TO_UINT (odd->pdata[i]), ==, 2 * i + 1);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/parallel/handles-each-item-once", test_handles_each_item_once);
  g_test_add_func ("/parallel/stops-after-an-error", test_stops_after_an_error);
  g_test_add_func ("/parallel/filter-keeps-the-order", test_filter_keeps_the_order);
  return g_test_run ();
}
