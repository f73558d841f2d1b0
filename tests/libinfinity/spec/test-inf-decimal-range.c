#include "common/inf-error.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-decimal-range.h"

#include <string.h>

static void
test_values_are_exact (void)
{
  static const char *const cases[][2] = {
    { "0.1-1.0:0.1", "0.1 0.2 0.3 0.4 0.5 0.6 0.7 0.8 0.9 1.0" },
    { "-1.0-1.0:0.5%2", "-1.0 -0.5 0.0 0.5 1.0" },
    { "-0.03--0.01:0.01", "-0.03 -0.02 -0.01" },
    { "-2-1", "-2 -1 0 1" },
    { "0-1:.25", "0.00 0.25 0.50 0.75 1.00" },
    { "0-1:0.4", "0.0 0.4 0.8" },
    { "0.10,1e-3,7,-2.5E+2,1-2,7", "0.10 1e-3 7 -2.5E+2 1 2 7" },
    { "-999999999999999999-999999999999999999:999999999999999999",
      "-999999999999999999 0 999999999999999999" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GPtrArray) values = g_ptr_array_new_null_terminated (1, g_free, TRUE);
      guint n_values = inf_decimal_range_expand (cases[i][0], values, G_MAXUINT, NULL);
      g_autofree char *joined = g_strjoinv (" ", (char **)values->pdata);

      g_assert_true (inf_decimal_range_is_meant (cases[i][0]));
      g_assert_cmpstr (joined, ==, cases[i][1]);
      g_assert_cmpuint (n_values, ==, values->len);
    }
}

static void
test_indices_are_not_decimals (void)
{
  g_auto (InfArrayRange) range = { 0 };

  g_assert_false (inf_decimal_range_is_meant (NULL));
  g_assert_false (inf_decimal_range_is_meant ("[0,5-90:10]%4"));
  /* Otherwise, cancelling the task "0.3" would cancel task 1. */
  g_assert_false (inf_array_range_parse (&range, "0.3", NULL));
}

static void
test_tasks_are_numbered_from_one (void)
{
  g_auto (InfArrayRange) range = { 0 };

  g_assert_true (inf_array_range_parse_or_all (&range, "0.000001-1:0.000001%4", 0, NULL));
  g_assert_cmpuint (range.indices->len, ==, 1000000);
  g_assert_cmpuint (g_array_index (range.indices, guint32, 0), ==, 1);
  g_assert_cmpuint (range.max_running, ==, 4);
}

static void
test_refusals_give_the_reason (void)
{
  static const char *const cases[][2] = {
    { "0.1-1.0", "needs a step" },
    { "0.1-1.0:0.0", "greater than 0" },
    { "1.0-0.1:0.1", "smaller number" },
    { "1.0-0.1:-0.1", "expected numbers" },
    { "1e-3-1:0.1", "without exponents" },
    { "0.5,", "expected numbers" },
    { "0.5\n", "expected numbers" },
    { "0.5,$(id)", "expected numbers" },
    { "0.5%0.5", "after the %" },
    { "0-1:0.000001", "at most 1000000 tasks" },
    { "0-1:0.00000000000000001", "at most 1000000 tasks" },
    { "0-1:0.000000000000000001", "at most 18 digits" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_auto (InfArrayRange) range = { 0 };
      g_autoptr (GError) error = NULL;

      inf_array_range_parse_or_all (&range, cases[i][0], 0, &error);
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
      if (!strstr (error->message, cases[i][1]))
        g_assert_cmpstr (error->message, ==, cases[i][1]);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/decimal-range/values-are-exact", test_values_are_exact);
  g_test_add_func ("/decimal-range/indices-are-not-decimals", test_indices_are_not_decimals);
  g_test_add_func ("/decimal-range/tasks-are-numbered-from-one", test_tasks_are_numbered_from_one);
  g_test_add_func ("/decimal-range/refusals-give-the-reason", test_refusals_give_the_reason);
  return g_test_run ();
}
