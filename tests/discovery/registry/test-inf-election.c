#include "discovery/registry/inf-election.h"

#define S G_USEC_PER_SEC
#define N_MEMBERS 6

/* Each node's view of one grid, with a simulated clock. */
typedef struct
{
  InfPeerInfo *members[N_MEMBERS];
  gboolean is_alive[N_MEMBERS];
  gboolean can_relay[N_MEMBERS];
  InfSupernodeMode modes[N_MEMBERS];
  InfElection *views[N_MEMBERS];
  gint64 now_us;
} Fixture;

static InfPeerInfo *
make_member (guint8 id, guint64 session, InfSupernode supernode)
{
  InfPeerInfo *info = inf_peer_info_new ();

  info->id.bytes[0] = id;
  info->session = session;
  info->supernode = supernode;
  return info;
}

static void
set_up (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < N_MEMBERS; i++)
    {
      /* Later entries start later but have lower ids. */
      f->members[i] = make_member ((guint8)(100 - i), 1000 + i, INF_SUPERNODE_READY);
      f->is_alive[i] = TRUE;
      f->views[i] = inf_election_new (&f->members[i]->id);
    }
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < N_MEMBERS; i++)
    {
      inf_election_free (f->views[i]);
      inf_peer_info_unref (f->members[i]);
    }
}

/* Advances the clock, and delivers all gossip records to all nodes once per second. */
static void
pass (Fixture *f, guint seconds)
{
  for (guint second = 0; second < seconds; second++, f->now_us += S)
    {
      for (guint i = 0; i < N_MEMBERS; i++)
        for (guint j = 0; j < N_MEMBERS; j++)
          if (f->is_alive[j])
            inf_election_update_member (f->views[i], f->members[j]);
          else
            inf_election_remove_member (f->views[i], &f->members[j]->id);
      for (guint i = 0; i < N_MEMBERS; i++)
        {
          inf_election_set_can_relay (f->views[i], f->can_relay[i]);
          f->members[i]->supernode = inf_election_decide (f->views[i], f->modes[i], f->now_us);
          f->members[i]->is_relay
              = f->can_relay[i] && f->members[i]->supernode >= INF_SUPERNODE_ELECTED;
        }
    }
}

/* @expected has one character per node: 'S' for a supernode, '-' for an ordinary node, 'x' for a
 * dead one. */
static void
assert_roles (Fixture *f, const char *expected)
{
  char roles[N_MEMBERS + 1] = { 0 };

  for (guint i = 0; i < N_MEMBERS; i++)
    roles[i] = !f->is_alive[i]                                     ? 'x'
               : f->members[i]->supernode >= INF_SUPERNODE_ELECTED ? 'S'
                                                                   : '-';
  g_assert_cmpstr (roles, ==, expected);
}

static void
test_oldest_nodes_are_elected (Fixture *f, gconstpointer data)
{
  pass (f, 2);
  assert_roles (f, "------");
  pass (f, 2);
  assert_roles (f, "SS----");
}

static void
test_one_dies (Fixture *f, gconstpointer data)
{
  pass (f, 4);
  f->is_alive[0] = FALSE;
  pass (f, 5);
  assert_roles (f, "xSS---");
  /* The dead node returns as the newest one, so the roles do not change. */
  f->is_alive[0] = TRUE;
  f->members[0]->session = 2000;
  f->members[0]->supernode = INF_SUPERNODE_READY;
  pass (f, 60);
  assert_roles (f, "-SS---");
}

static void
test_owners_decide (Fixture *f, gconstpointer data)
{
  f->modes[0] = INF_SUPERNODE_MODE_NO;
  f->modes[5] = INF_SUPERNODE_MODE_YES;
  pass (f, 5);
  assert_roles (f, "-S---S");
  f->modes[4] = INF_SUPERNODE_MODE_YES;
  /* The second node steps down only after a delay. */
  pass (f, 10);
  assert_roles (f, "-S--SS");
  pass (f, 30);
  assert_roles (f, "----SS");
}

static void
test_dialable_nodes_come_first (Fixture *f, gconstpointer data)
{
  f->modes[0] = INF_SUPERNODE_MODE_YES;
  pass (f, 4);
  f->can_relay[3] = f->can_relay[4] = f->can_relay[5] = TRUE;
  pass (f, 1);
  assert_roles (f, "SS-S--");
  pass (f, 4);
  assert_roles (f, "SS-SS-");
  pass (f, 35);
  assert_roles (f, "S--SS-");
  f->is_alive[3] = FALSE;
  pass (f, 5);
  assert_roles (f, "S--xSS");
  f->can_relay[4] = f->can_relay[5] = FALSE;
  pass (f, 35);
  assert_roles (f, "SS-x--");
}

static void
test_a_large_grid_has_more (void)
{
  const InfPeerId self = { .bytes = { 1 } };
  g_autoptr (InfElection) view = inf_election_new (&self);

  /* Add this node and 199 others, three of which are older. */
  for (guint i = 0; i < 200; i++)
    {
      guint64 session = i > 0 && i < 4 ? i : 1000 + i;
      g_autoptr (InfPeerInfo) member = make_member (1, session, INF_SUPERNODE_READY);
      member->id.bytes[1] = (guint8)i;
      inf_election_update_member (view, member);
    }
  inf_election_decide (view, INF_SUPERNODE_MODE_AUTO, 0);
  g_assert_cmpint (inf_election_decide (view, INF_SUPERNODE_MODE_AUTO, 3 * S), ==,
                   INF_SUPERNODE_ELECTED);
}

/* Adds three supernodes with these round-trip times. 0 means unknown. */
static void
set_distances (InfElection *view, guint one_us, guint two_us, guint three_us)
{
  const guint rtts_us[] = { one_us, two_us, three_us };

  for (guint i = 0; i < G_N_ELEMENTS (rtts_us); i++)
    {
      g_autoptr (InfPeerInfo) supernode = make_member ((guint8)(i + 1), i, INF_SUPERNODE_ELECTED);
      supernode->rtt_us = rtts_us[i];
      inf_election_update_member (view, supernode);
    }
}

static guint
choose (InfElection *view, gint64 now_us)
{
  const InfPeerId *chosen = inf_election_choose (view, now_us);

  return chosen ? chosen->bytes[0] : 0;
}

static void
test_the_nearest_is_chosen (void)
{
  g_autoptr (InfElection) view = inf_election_new (&(InfPeerId){ { 9 } });

  g_assert_cmpuint (choose (view, 0), ==, 0);
  set_distances (view, 9000, 4000, 0);
  g_assert_cmpuint (choose (view, 0), ==, 2);
  /* The choice changes only if another supernode is much nearer. */
  set_distances (view, 3000, 4000, 3000);
  g_assert_cmpuint (choose (view, 0), ==, 2);
  set_distances (view, 3000, 4000, 100);
  g_assert_cmpuint (choose (view, 0), ==, 3);
  inf_election_remove_member (view, &(InfPeerId){ { 3 } });
  g_assert_cmpuint (choose (view, 0), ==, 1);
}

static void
test_failed_supernode_is_chosen_last (void)
{
  g_autoptr (InfElection) view = inf_election_new (&(InfPeerId){ { 9 } });

  set_distances (view, 1000, 2000, 90000);
  for (guint8 i = 1; i <= 3; i++)
    {
      g_assert_cmpuint (choose (view, S), ==, i);
      inf_election_penalize (view, &(InfPeerId){ { i } }, S);
    }
  /* If all are penalized, the choice stays the same until the penalties expire. */
  g_assert_cmpuint (choose (view, S), ==, 3);
  g_assert_cmpuint (choose (view, 100 * S), ==, 1);
}

#define ADD(name, function)                                                                        \
  g_test_add ("/election/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("longest", test_oldest_nodes_are_elected);
  ADD ("one-dies", test_one_dies);
  ADD ("dialable", test_dialable_nodes_come_first);
  ADD ("owners", test_owners_decide);
  g_test_add_func ("/election/large-grid", test_a_large_grid_has_more);
  g_test_add_func ("/election/nearest", test_the_nearest_is_chosen);
  g_test_add_func ("/election/failing", test_failed_supernode_is_chosen_last);
  return g_test_run ();
}
