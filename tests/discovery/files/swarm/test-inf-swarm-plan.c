#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/swarm/inf-seating.h"
#include "discovery/files/swarm/inf-swarm-plan.h"

/* What a whole swarm makes of it is for tests/sim/swarm.c. */

static char oak[] = "oak", elm[] = "elm";
static const guint8 all_but_one[] = { 1, 1, 0, 1 };

static void
assert_asks (InfSwarmPlan *plan, gint64 now_us, const char *source, guint chunk)
{
  guint index = 0;

  g_assert_cmpstr (inf_swarm_plan_next (plan, now_us, &index), ==, source);
  g_assert_cmpuint (index, ==, chunk);
}

static void
test_the_rarest_comes_first (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (100 * INF_CHUNK_BYTES, NULL, 1, 0);
  InfSwarmSource *one = inf_swarm_plan_add_source (plan, FALSE, oak);
  InfSwarmSource *other = inf_swarm_plan_add_source (plan, FALSE, elm);

  for (guint i = 0; i < 100; i++)
    {
      inf_swarm_plan_offer (plan, one, i);
      if (i != 42)
        inf_swarm_plan_offer (plan, other, i);
    }
  assert_asks (plan, 0, oak, 42);
}

static void
test_who_trickles_holds_up_nobody (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, all_but_one, 1, 0);
  InfSwarmSource *slow = inf_swarm_plan_add_source (plan, TRUE, oak);
  InfSwarmSource *fast = inf_swarm_plan_add_source (plan, TRUE, elm);

  assert_asks (plan, 0, oak, 2);
  assert_asks (plan, 1000, NULL, 0);
  assert_asks (plan, 2 * G_USEC_PER_SEC, elm, 2);
  g_assert_true (inf_swarm_plan_arrived (plan, fast, 3 * G_USEC_PER_SEC));
  g_assert_false (inf_swarm_plan_arrived (plan, slow, 3 * G_USEC_PER_SEC));
  g_assert_true (inf_swarm_plan_is_complete (plan));
}

static void
test_another_sends_what_a_lost_source_owed (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, all_but_one, 1, 0);
  InfSwarmSource *lost = inf_swarm_plan_add_source (plan, TRUE, oak);

  assert_asks (plan, 0, oak, 2);
  inf_swarm_plan_add_source (plan, TRUE, elm);
  inf_swarm_plan_remove_source (plan, lost);
  assert_asks (plan, 0, elm, 2);
}

static void
test_a_back_seat_asks_the_holder_only_when_hungry (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, all_but_one, 1, 0);

  inf_swarm_source_set_seat (inf_swarm_plan_add_source (plan, TRUE, oak), INF_FRONT_SEATS);
  inf_swarm_plan_add_source (plan, FALSE, elm);
  assert_asks (plan, INF_SWARM_HUNGER_US - 1, NULL, 0);
  assert_asks (plan, INF_SWARM_HUNGER_US, oak, 2);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/swarm-plan/the-rarest-comes-first", test_the_rarest_comes_first);
  g_test_add_func ("/swarm-plan/who-trickles-holds-up-nobody", test_who_trickles_holds_up_nobody);
  g_test_add_func ("/swarm-plan/another-sends-what-a-lost-source-owed",
                   test_another_sends_what_a_lost_source_owed);
  g_test_add_func ("/swarm-plan/a-back-seat-asks-the-holder-only-when-hungry",
                   test_a_back_seat_asks_the_holder_only_when_hungry);
  return g_test_run ();
}
