#include "client-app/credits/inf-spending.h"

#define S G_USEC_PER_SEC

static void
test_running_job_accrues_cost (void)
{
  g_autoptr (InfSpending) spending = inf_spending_new ();

  inf_spending_take_job (spending, "a", "running", 1000, 500, 0);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 0), ==, 1000);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 4 * S), ==, 3000);
  g_assert_cmpfloat (inf_spending_get_rate (spending), ==, 500);
  /* A reported amount replaces the estimate. */
  inf_spending_take_job (spending, "a", "running", 2500, 500, 4 * S);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 4 * S), ==, 2500);
  inf_spending_take_job (spending, "a", "collecting", 2600, 500, 5 * S);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 60 * S), ==, 2600);
  g_assert_cmpfloat (inf_spending_get_rate (spending), ==, 0);
}

/* A settled attempt is already included in the balance. */
static void
test_recorded_cost_counts_once (void)
{
  g_autoptr (InfSpending) spending = inf_spending_new ();

  inf_spending_take_job (spending, "a", "running", 1500, 100, 0);
  inf_spending_begin_settled (spending);
  inf_spending_add_settled (spending, "a", 600);
  inf_spending_add_settled (spending, "a", 400);
  inf_spending_add_settled (spending, "unknown", 999);
  inf_spending_end_settled (spending);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 0), ==, 500);
  /* Reloading the ledger does not count a payment twice. */
  inf_spending_begin_settled (spending);
  inf_spending_add_settled (spending, "a", 1000);
  inf_spending_end_settled (spending);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 0), ==, 500);
}

/* The balance does not jump between the end of a job and its ledger entry. */
static void
test_ended_job_counts_until_recorded (void)
{
  g_autoptr (InfSpending) spending = inf_spending_new ();

  inf_spending_take_job (spending, "a", "running", 1500, 100, 0);
  inf_spending_take_job (spending, "a", "done", 1600, 0, S);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 2 * S), ==, 1600);
  inf_spending_begin_settled (spending);
  inf_spending_add_settled (spending, "a", 1600);
  inf_spending_end_settled (spending);
  g_assert_cmpint (inf_spending_get_unsettled (spending, 2 * S), ==, 0);
}

static void
test_old_jobs_are_ignored (void)
{
  g_autoptr (InfSpending) spending = inf_spending_new ();

  inf_spending_take_job (spending, "a", "done", 1600, 0, 0);
  inf_spending_take_job (spending, "b", "cancelled", 1600, 0, 0);
  g_assert_cmpint (inf_spending_get_unsettled (spending, S), ==, 0);
}

static void
test_extreme_values (void)
{
  g_autoptr (InfSpending) spending = inf_spending_new ();

  inf_spending_take_job (spending, "a", "running", G_MAXUINT64, G_MAXUINT64, 0);
  g_assert_cmpint (inf_spending_get_unsettled (spending, G_MAXINT64), >, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/spending/running-job-accrues-cost", test_running_job_accrues_cost);
  g_test_add_func ("/spending/recorded-cost-counts-once", test_recorded_cost_counts_once);
  g_test_add_func ("/spending/ended-job-counts-until-recorded",
                   test_ended_job_counts_until_recorded);
  g_test_add_func ("/spending/old-jobs-are-ignored", test_old_jobs_are_ignored);
  g_test_add_func ("/spending/extreme-values", test_extreme_values);
  return g_test_run ();
}
