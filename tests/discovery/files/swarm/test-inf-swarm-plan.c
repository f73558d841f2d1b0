#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/swarm/inf-swarm-plan.h"
#include "discovery/files/swarm/inf-tracker.h"

/* tests/sim/swarm.c tests the behavior of a whole swarm. */

static char oak[] = "oak", elm[] = "elm";
static const guint8 all_but_one[] = { 1, 1, 0, 1 };

static void
assert_requests (InfSwarmPlan *plan, gint64 now_us, const char *source, guint chunk)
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
      inf_swarm_plan_have (plan, one, i);
      if (i != 42)
        inf_swarm_plan_have (plan, other, i);
    }
  assert_requests (plan, 0, oak, 42);
}

static void
test_overdue_chunk_is_requested_twice (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, all_but_one, 1, 0);
  InfSwarmSource *slow = inf_swarm_plan_add_source (plan, TRUE, oak);
  InfSwarmSource *fast = inf_swarm_plan_add_source (plan, TRUE, elm);

  assert_requests (plan, 0, oak, 2);
  assert_requests (plan, 1000, NULL, 0);
  assert_requests (plan, 2 * G_USEC_PER_SEC, elm, 2);
  g_assert_true (inf_swarm_plan_arrived (plan, fast, 3 * G_USEC_PER_SEC));
  g_assert_false (inf_swarm_plan_arrived (plan, slow, 3 * G_USEC_PER_SEC));
  g_assert_true (inf_swarm_plan_is_complete (plan));
}

static void
test_arriving_chunk_is_requested_twice_only_if_it_stalls (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, all_but_one, 1, 0);
  InfSwarmSource *slow = inf_swarm_plan_add_source (plan, TRUE, oak);

  inf_swarm_plan_add_source (plan, TRUE, elm);
  assert_requests (plan, 0, oak, 2);
  inf_swarm_source_set_progress (slow, INF_CHUNK_BYTES - 1);
  assert_requests (plan, 2 * G_USEC_PER_SEC, NULL, 0);
  assert_requests (plan, 4 * G_USEC_PER_SEC, elm, 2);
}

static void
test_reassigns_chunks_of_lost_source (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, all_but_one, 1, 0);
  InfSwarmSource *lost = inf_swarm_plan_add_source (plan, TRUE, oak);

  assert_requests (plan, 0, oak, 2);
  inf_swarm_plan_add_source (plan, TRUE, elm);
  inf_swarm_plan_remove_source (plan, lost);
  assert_requests (plan, 0, elm, 2);
}

static void
test_choked_leecher_uses_seeder_when_starved (void)
{
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, all_but_one, 1, 0);

  inf_swarm_source_set_position (inf_swarm_plan_add_source (plan, TRUE, oak), INF_UPLOAD_SLOTS);
  inf_swarm_plan_add_source (plan, FALSE, elm);
  assert_requests (plan, INF_SWARM_STARVATION_US - 1, NULL, 0);
  assert_requests (plan, INF_SWARM_STARVATION_US, oak, 2);
}

static void
test_small_object_is_divided_among_neighbors (void)
{
  const gint64 chunk_us = 300 * 1000;
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (4 * INF_CHUNK_BYTES, NULL, 1, 0);
  InfSwarmSource *seeder = inf_swarm_plan_add_source (plan, TRUE, oak);
  InfSwarmSource *neighbor = inf_swarm_plan_add_source (plan, FALSE, elm);

  inf_swarm_source_set_position (seeder, 1);
  assert_requests (plan, 0, oak, 1);
  inf_swarm_plan_arrived (plan, seeder, chunk_us);
  assert_requests (plan, chunk_us, oak, 3);
  inf_swarm_plan_arrived (plan, seeder, 2 * chunk_us);
  assert_requests (plan, 2 * chunk_us, NULL, 0);

  inf_swarm_plan_have (plan, neighbor, 0);
  assert_requests (plan, 2 * chunk_us, elm, 0);
  inf_swarm_plan_arrived (plan, neighbor, 3 * chunk_us);
  /* The neighbor never gets the rest of its share. */
  assert_requests (plan, 4 * chunk_us - 1, NULL, 0);
  assert_requests (plan, 4 * chunk_us, oak, 2);
}

static void
test_first_leecher_leaves_the_next_slots_for_last (void)
{
  const guint order[] = { 0, 8, 6, 4, 2, 10 };
  g_autoptr (InfSwarmPlan) plan = inf_swarm_plan_new (12 * INF_CHUNK_BYTES, NULL, 1, 0);
  InfSwarmSource *seeder = inf_swarm_plan_add_source (plan, TRUE, oak);

  inf_swarm_plan_add_source (plan, FALSE, elm);
  for (guint i = 0; i < G_N_ELEMENTS (order); i++)
    {
      assert_requests (plan, i * G_USEC_PER_SEC / 10, oak, order[i]);
      inf_swarm_plan_arrived (plan, seeder, (i + 1) * G_USEC_PER_SEC / 10);
    }
  assert_requests (plan, G_N_ELEMENTS (order) * G_USEC_PER_SEC / 10, NULL, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/swarm-plan/the-rarest-comes-first", test_the_rarest_comes_first);
  g_test_add_func ("/swarm-plan/overdue-chunk-is-requested-twice",
                   test_overdue_chunk_is_requested_twice);
  g_test_add_func ("/swarm-plan/reassigns-chunks-of-lost-source",
                   test_reassigns_chunks_of_lost_source);
  g_test_add_func ("/swarm-plan/choked-leecher-uses-seeder-when-starved",
                   test_choked_leecher_uses_seeder_when_starved);
  g_test_add_func ("/swarm-plan/small-object-is-divided-among-neighbors",
                   test_small_object_is_divided_among_neighbors);
  g_test_add_func ("/swarm-plan/first-leecher-leaves-the-next-slots-for-last",
                   test_first_leecher_leaves_the_next_slots_for_last);
  g_test_add_func ("/swarm-plan/arriving-chunk-is-requested-twice-only-if-it-stalls",
                   test_arriving_chunk_is_requested_twice_only_if_it_stalls);
  return g_test_run ();
}
