#include "discovery/table/inf-dht-planner.h"

/* Node N has an id that begins with the byte N. */

typedef struct
{
  InfDhtPlanner *planner;
  InfDhtEpoch epoch;
} Fixture;

static void
see (Fixture *f, guint8 node, gboolean is_there, gint64 at_s)
{
  inf_dht_planner_see (f->planner, &(InfPeerId){ { node } }, is_there, at_s * G_USEC_PER_SEC);
}

/* Nodes 1 to 4 keep the table. */
static void
set_up (Fixture *f, gconstpointer data)
{
  f->planner = inf_dht_planner_new ();
  for (guint8 node = 1; node <= 4; node++)
    {
      f->epoch.members[f->epoch.n_members++].id.bytes[0] = node;
      see (f, node, TRUE, 0);
    }
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_dht_planner_free (f->planner);
}

/* Returns: a bit for each node that is chosen, node 1 in the lowest */
static guint64
choose (Fixture *f, gint64 at_s)
{
  InfPeerId members[INF_DHT_MAX_MEMBERS];
  guint n = inf_dht_planner_choose (f->planner, &f->epoch, at_s * G_USEC_PER_SEC, members);
  guint64 chosen = 0;

  for (guint i = 0; i < n; i++)
    chosen |= G_GUINT64_CONSTANT (1) << (members[i].bytes[0] - 1);
  return chosen;
}

static void
test_joins_after_a_minute (Fixture *f, gconstpointer data)
{
  see (f, 5, TRUE, 100);
  g_assert_cmphex (choose (f, 159), ==, 0x0f);
  g_assert_cmphex (choose (f, 160), ==, 0x1f);
}

static void
test_leaves_after_ten_minutes (Fixture *f, gconstpointer data)
{
  see (f, 1, FALSE, 50);
  see (f, 1, TRUE, 60);
  see (f, 1, FALSE, 100);
  g_assert_cmphex (choose (f, 699), ==, 0x0f);
  g_assert_cmphex (choose (f, 700), ==, 0x0e);
}

static void
test_three_stay_until_others_come (Fixture *f, gconstpointer data)
{
  see (f, 1, FALSE, 0);
  see (f, 2, FALSE, 0);
  g_assert_cmphex (choose (f, 600), ==, 0x0d);
  see (f, 5, TRUE, 600);
  g_assert_cmphex (choose (f, 660), ==, 0x1c);
}

static void
test_the_longest_there_are_enough (Fixture *f, gconstpointer data)
{
  for (guint8 node = 40; node > 4; node--)
    see (f, node, TRUE, 40 - node);
  /* the four, and 27 from the 40th down */
  g_assert_cmphex (choose (f, 1000), ==, G_GUINT64_CONSTANT (0xffffffe00f));
}

#define ADD(name, function)                                                                        \
  g_test_add ("/dht/planner/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("joins", test_joins_after_a_minute);
  ADD ("leaves", test_leaves_after_ten_minutes);
  ADD ("three-stay", test_three_stay_until_others_come);
  ADD ("thirty-one", test_the_longest_there_are_enough);
  return g_test_run ();
}
