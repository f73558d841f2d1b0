#include "discovery/gossip/inf-clone-check.h"

static InfKeypair *keypair;
static const InfGrid grid;

/* Returns: (transfer full) (nullable): the reply */
static GBytes *
deliver (InfCloneCheck *to, GBytes *datagram, gint64 now_us, InfCloneVerdict expected)
{
  InfCloneCounters counters;
  GBytes *reply;

  g_assert_cmpint (inf_clone_check_receive (to, g_bytes_get_data (datagram, NULL),
                                            g_bytes_get_size (datagram), now_us, &reply, &counters),
                   ==, expected);
  return reply;
}

static void
test_exactly_one_yields (void)
{
  for (gint64 installed = 4; installed <= 6; installed++)
    {
      gboolean first_yields = installed < 5;
      g_autoptr (InfCloneCheck) first = inf_clone_check_new (keypair, &grid, 5, 10);
      g_autoptr (InfCloneCheck) second = inf_clone_check_new (keypair, &grid, installed, 20);
      g_autoptr (GBytes) query = inf_clone_check_make_query (second, 1);
      g_autoptr (GBytes) reply
          = deliver (first, query, 2, first_yields ? INF_CLONE_UNDECIDED : INF_CLONE_ORIGINAL);
      g_autoptr (GBytes) confirmation
          = deliver (second, reply, 3, first_yields ? INF_CLONE_ORIGINAL : INF_CLONE_COPY);

      g_assert_null (
          deliver (first, confirmation, 4, first_yields ? INF_CLONE_COPY : INF_CLONE_ORIGINAL));
    }
}

static void
test_replays_are_ignored (void)
{
  g_autoptr (InfCloneCheck) original = inf_clone_check_new (keypair, &grid, 1, 10);
  g_autoptr (InfCloneCheck) copy = inf_clone_check_new (keypair, &grid, 2, 20);
  g_autoptr (InfCloneCheck) restarted = inf_clone_check_new (keypair, &grid, 2, 30);
  g_autoptr (GBytes) query = inf_clone_check_make_query (copy, 1);
  g_autoptr (GBytes) reply = deliver (original, query, 2, INF_CLONE_ORIGINAL);

  g_assert_null (deliver (original, query, 3, INF_CLONE_UNDECIDED));
  g_assert_null (deliver (copy, query, 3, INF_CLONE_UNDECIDED));
  g_assert_null (deliver (restarted, query, 3, INF_CLONE_UNDECIDED));
  g_assert_null (deliver (restarted, reply, 3, INF_CLONE_UNDECIDED));
  g_assert_null (deliver (copy, reply, G_TIME_SPAN_MINUTE, INF_CLONE_UNDECIDED));
}

static void
test_forgeries_are_ignored (void)
{
  g_autoptr (InfKeypair) other = inf_keypair_generate ();
  g_autoptr (InfCloneCheck) original = inf_clone_check_new (keypair, &grid, 1, 10);
  g_autoptr (InfCloneCheck) member = inf_clone_check_new (other, &grid, 2, 20);
  g_autoptr (GBytes) query = inf_clone_check_make_query (member, 1);

  for (gsize size = 0; size <= g_bytes_get_size (query); size++)
    {
      g_autoptr (GBytes) part = g_bytes_new_from_bytes (query, 0, size);
      g_assert_null (deliver (original, part, 2, INF_CLONE_UNDECIDED));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  keypair = inf_keypair_generate ();
  g_test_add_func ("/clone-check/exactly-one-yields", test_exactly_one_yields);
  g_test_add_func ("/clone-check/replays-are-ignored", test_replays_are_ignored);
  g_test_add_func ("/clone-check/forgeries-are-ignored", test_forgeries_are_ignored);
  return g_test_run ();
}
