#include "grid/host/lease/inf-allowances.h"

#define MINUTE G_TIME_SPAN_MINUTE

static const InfPeerId oak = { { 1 } }, elm = { { 2 } };

static void
test_one_outage_of_many_leases_counts_once (void)
{
  g_autoptr (InfAllowances) allowances = inf_allowances_new (&elm);
  const InfUsedTime outage = { .unpaid_us[INF_UNPAID_RUNNING] = MINUTE };

  for (guint i = 0; i < 64; i++)
    inf_allowances_charge (allowances, &oak, &outage, MINUTE);
  g_assert_cmpint (inf_allowances_get_blocked_us (allowances, &oak, INF_UNPAID_RUNNING, MINUTE), ==,
                   0);
}

static void
test_unpaid_running_is_a_minute_per_hour (void)
{
  g_autoptr (InfAllowances) allowances = inf_allowances_new (&elm);
  const InfUsedTime used = { .unpaid_us[INF_UNPAID_RUNNING] = 2 * MINUTE };
  guint minutes = 0;

  for (gint64 now_us = 0; now_us < G_TIME_SPAN_DAY; now_us += 2 * MINUTE)
    if (inf_allowances_get_blocked_us (allowances, &oak, INF_UNPAID_RUNNING, now_us) == 0)
      {
        inf_allowances_charge (allowances, &oak, &used, now_us + 2 * MINUTE);
        minutes += 2;
      }
  g_assert_cmpuint (minutes, >=, 24);
  g_assert_cmpuint (minutes, <=, 24 + 7);
}

static void
test_paid_time_restores_the_allowance (void)
{
  g_autoptr (InfAllowances) allowances = inf_allowances_new (&elm);
  const InfUsedTime wait = { .unpaid_us[INF_UNPAID_WAITING] = 3 * MINUTE };

  inf_allowances_charge (allowances, &oak, &wait, 3 * MINUTE);
  inf_allowances_charge (allowances, &elm, &wait, 3 * MINUTE);
  g_assert_true (inf_allowances_must_yield (allowances, &oak, 4 * MINUTE));
  g_assert_false (inf_allowances_must_yield (allowances, &elm, 4 * MINUTE));
  inf_allowances_charge (allowances, &oak, &(InfUsedTime){ .paid_us = MINUTE }, 4 * MINUTE);
  g_assert_false (inf_allowances_must_yield (allowances, &oak, 4 * MINUTE));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/allowances/overlap", test_one_outage_of_many_leases_counts_once);
  g_test_add_func ("/allowances/unpaid-running", test_unpaid_running_is_a_minute_per_hour);
  g_test_add_func ("/allowances/paid-time", test_paid_time_restores_the_allowance);
  return g_test_run ();
}
