#include "discovery/gossip/swim/inf-local-health.h"

static void
test_healthy_node_uses_base_timeout (void)
{
  InfLocalHealth health = { 0 };

  inf_local_health_improve (&health);
  g_assert_cmpint (inf_local_health_scale (&health, 1000), ==, 1000);
}

static void
test_multiplier_is_capped (void)
{
  InfLocalHealth health = { 0 };

  inf_local_health_worsen (&health);
  g_assert_cmpint (inf_local_health_scale (&health, 1000), ==, 2000);
  for (guint i = 0; i < 100; i++)
    inf_local_health_worsen (&health);
  g_assert_cmpint (inf_local_health_scale (&health, 1000), ==, 1000 * (1 + INF_LOCAL_HEALTH_WORST));
}

static void
test_success_recovers (void)
{
  InfLocalHealth health = { INF_LOCAL_HEALTH_WORST };

  for (guint i = 0; i < INF_LOCAL_HEALTH_WORST; i++)
    inf_local_health_improve (&health);
  g_assert_cmpint (inf_local_health_scale (&health, 1000), ==, 1000);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/local-health/healthy-node-uses-base-timeout",
                   test_healthy_node_uses_base_timeout);
  g_test_add_func ("/local-health/multiplier-is-capped", test_multiplier_is_capped);
  g_test_add_func ("/local-health/success-recovers", test_success_recovers);
  return g_test_run ();
}
