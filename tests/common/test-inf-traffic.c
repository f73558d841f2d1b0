#include "common/inf-traffic.h"

#include <glib/gstdio.h>

static void
test_rate_limit_applies_after_idle_time (void)
{
  g_autoptr (InfTraffic) traffic = inf_traffic_new (NULL);
  gint64 now_us = G_TIME_SPAN_DAY;

  inf_traffic_set_limits (traffic, &(InfTrafficLimits){ .up_bytes_s = 100000 });
  for (guint i = 0; i < 1000; i++)
    now_us += inf_traffic_record (traffic, INF_TRAFFIC_UP, 1000, now_us);
  g_assert_cmpfloat_with_epsilon ((double)(now_us - G_TIME_SPAN_DAY) / G_USEC_PER_SEC, 10, 0.2);
  g_assert_cmpint (inf_traffic_record (traffic, INF_TRAFFIC_DOWN, 1 << 30, now_us), ==, 0);
}

static void
test_count_persists_and_resets_monthly (void)
{
  g_autofree char *path = NULL;

  g_close (g_file_open_tmp ("infinity-traffic-XXXXXX", &path, NULL), NULL);
  g_assert_true (g_file_set_contents (path, "200001 5000", -1, NULL));
  g_autoptr (InfTraffic) before = inf_traffic_new (path);
  inf_traffic_record (before, INF_TRAFFIC_UP, 600, 0);
  inf_traffic_save (before);
  g_autoptr (InfTraffic) after = inf_traffic_new (path);
  g_unlink (path);
  inf_traffic_set_limits (after, &(InfTrafficLimits){ .month_bytes = 1000 });
  g_assert_true (inf_traffic_check_month (after, NULL));
  inf_traffic_record (after, INF_TRAFFIC_DOWN, 400, 0);
  g_assert_false (inf_traffic_check_month (after, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/traffic/rate-limit-applies-after-idle-time",
                   test_rate_limit_applies_after_idle_time);
  g_test_add_func ("/traffic/count-persists-and-resets-monthly",
                   test_count_persists_and_resets_monthly);
  return g_test_run ();
}
