#include "tasks/ping/inf-ping-schedule.h"

#include <glib.h>

/* Partners are mutual in each turn, and every pair meets exactly once. */
static void
test_every_pair_meets_once (void)
{
  for (int n_ranks = 1; n_ranks <= 65; n_ranks++)
    {
      g_autofree int *n_met = g_new0 (int, n_ranks *n_ranks);

      for (int turn = 0; turn < inf_ping_get_n_turns (n_ranks); turn++)
        for (int rank = 0; rank < n_ranks; rank++)
          {
            int partner = inf_ping_get_partner (n_ranks, turn, rank);

            g_assert_cmpint (partner, >=, -1);
            g_assert_cmpint (partner, <, n_ranks);
            if (partner < 0)
              continue;
            g_assert_cmpint (inf_ping_get_partner (n_ranks, turn, partner), ==, rank);
            n_met[rank * n_ranks + partner]++;
          }
      for (int i = 0; i < n_ranks * n_ranks; i++)
        g_assert_cmpint (n_met[i], ==, i / n_ranks != i % n_ranks);
    }
}

static void
test_few_are_measured_alone (void)
{
  for (int turn = 0; turn < inf_ping_get_n_turns (INF_PING_MAX_SEQUENTIAL); turn++)
    {
      int n_busy = 0;

      for (int rank = 0; rank < INF_PING_MAX_SEQUENTIAL; rank++)
        n_busy += inf_ping_get_partner (INF_PING_MAX_SEQUENTIAL, turn, rank) >= 0;
      g_assert_cmpint (n_busy, ==, 2);
    }
}

static void
test_many_take_few_turns (void)
{
  g_assert_cmpint (inf_ping_get_n_turns (1000), ==, 999);
  g_assert_cmpint (inf_ping_get_n_turns (1001), ==, 1001);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/ping-schedule/every-pair-meets-once", test_every_pair_meets_once);
  g_test_add_func ("/ping-schedule/few-are-measured-alone", test_few_are_measured_alone);
  g_test_add_func ("/ping-schedule/many-take-few-turns", test_many_take_few_turns);
  return g_test_run ();
}
