#include "grid/host/lease/inf-quotas.h"

#define MINUTE G_TIME_SPAN_MINUTE

static const InfPeerId oak = { { 1 } }, elm = { { 2 } };

static void
test_one_outage_of_many_leases_counts_once (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&elm);
  const InfUsedTime outage = { .unpaid_us[INF_UNPAID_RUNNING] = MINUTE };

  for (guint i = 0; i < 64; i++)
    inf_quotas_charge (quotas, &oak, &outage, MINUTE);
  g_assert_cmpint (inf_quotas_get_blocked_us (quotas, &oak, INF_UNPAID_RUNNING, MINUTE), ==, 0);
}

static void
test_unpaid_running_is_a_minute_per_hour (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&elm);
  const InfUsedTime used = { .unpaid_us[INF_UNPAID_RUNNING] = 2 * MINUTE };
  guint minutes = 0;

  for (gint64 now_us = 0; now_us < G_TIME_SPAN_DAY; now_us += 2 * MINUTE)
    if (inf_quotas_get_blocked_us (quotas, &oak, INF_UNPAID_RUNNING, now_us) == 0)
      {
        inf_quotas_charge (quotas, &oak, &used, now_us + 2 * MINUTE);
        minutes += 2;
      }
  g_assert_cmpuint (minutes, >=, 24);
  g_assert_cmpuint (minutes, <=, 24 + 7);
}

static void
test_paid_time_restores_the_quota (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&elm);
  const InfUsedTime wait = { .unpaid_us[INF_UNPAID_WAITING] = 3 * MINUTE };

  inf_quotas_charge (quotas, &oak, &wait, 3 * MINUTE);
  inf_quotas_charge (quotas, &elm, &wait, 3 * MINUTE);
  g_assert_true (inf_quotas_must_yield (quotas, &oak, 4 * MINUTE));
  g_assert_false (inf_quotas_must_yield (quotas, &elm, 4 * MINUTE));
  inf_quotas_charge (quotas, &oak, &(InfUsedTime){ .paid_us = MINUTE }, 4 * MINUTE);
  g_assert_false (inf_quotas_must_yield (quotas, &oak, 4 * MINUTE));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/quotas/overlap", test_one_outage_of_many_leases_counts_once);
  g_test_add_func ("/quotas/unpaid-running", test_unpaid_running_is_a_minute_per_hour);
  g_test_add_func ("/quotas/paid-time", test_paid_time_restores_the_quota);
  return g_test_run ();
}
