#include "discovery/registry/file-search/inf-search.h"

#define MS G_TIME_SPAN_MILLISECOND
#define N_PEERS 4

#define HASH "abcd000000000000000000000000000000000000000000000000000000000000"
#define OTHER "1234000000000000000000000000000000000000000000000000000000000000"

/* One search among three supernodes and one ordinary node, with a simulated clock. Each peer
 * that responds takes 10 ms. */
typedef struct
{
  const char *has[N_PEERS]; /* the hash of the peer's file */
  gboolean is_silent[N_PEERS];
  gboolean misses_multicast[N_PEERS]; /* does not receive multicast */
  guint n_attempts[N_PEERS];
  guint n_multicasts;
  guint n_missed;              /* peers that the search reports as missed by multicast */
  gint64 response_us[N_PEERS]; /* 0 if no response is in flight */
  gint64 now_us;
} World;

#define MEMBER (N_PEERS - 1)

static InfPeerId
peer_id (guint number)
{
  return (InfPeerId){ { (guint8)(number + 1) } };
}

static void
receive_query (World *world, guint number)
{
  world->n_attempts[number]++;
  if (!world->is_silent[number] && world->response_us[number] == 0)
    world->response_us[number] = world->now_us + 10 * MS;
}

static void
respond (World *world, InfSearch *search, guint number)
{
  g_autoptr (GPtrArray) found = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  InfResource draft = { .peer = peer_id (number), .name = "thesis.pdf" };

  if (world->has[number])
    {
      g_assert_true (inf_sha256_from_hex (world->has[number], draft.id.bytes));
      g_ptr_array_add (found, inf_resource_new (&draft));
    }
  world->n_missed += inf_search_handle_response (search, &draft.peer, found, FALSE);
}

/* Runs the search and returns its duration in milliseconds. */
static gint64
run (World *world, InfSearch *search)
{
  g_autoptr (GArray) to = g_array_new (FALSE, FALSE, sizeof (InfPeerId));
  gboolean is_multicast;

  world->now_us = G_USEC_PER_SEC;
  while (inf_search_advance (search, world->now_us, to, &is_multicast))
    {
      gint64 next_us = inf_search_get_deadline_us (search);
      world->n_multicasts += is_multicast;
      for (guint i = 0; i < MEMBER && is_multicast; i++)
        if (!world->misses_multicast[i])
          receive_query (world, i);
      for (guint i = 0; i < to->len; i++)
        receive_query (world, g_array_index (to, InfPeerId, i).bytes[0] - 1u);
      g_array_set_size (to, 0);
      g_assert_cmpint (next_us, >, world->now_us);
      for (guint i = 0; i < N_PEERS; i++)
        if (world->response_us[i] > world->now_us)
          next_us = MIN (next_us, world->response_us[i]);
      world->now_us = next_us;
      for (guint i = 0; i < N_PEERS; i++)
        if (world->response_us[i] == world->now_us)
          respond (world, search, i);
    }
  return (world->now_us - G_USEC_PER_SEC) / MS;
}

static InfSearch *
make (const char *term, const char *other)
{
  const char *terms[] = { term, other, NULL };
  InfSearch *search = inf_search_new (terms);

  for (guint i = 0; i < N_PEERS; i++)
    {
      const InfPeerId id = peer_id (i);
      inf_search_add_peer (search, &id, i != MEMBER, TRUE);
    }
  return search;
}

static guint
count (InfSearch *search)
{
  gboolean has_more;
  g_autoptr (GPtrArray) found = inf_search_get_found (search, &has_more);

  return found->len;
}

/* One multicast and one round trip find all sources that the supernodes know. */
static void
test_supernodes_know (void)
{
  World world = { .has = { HASH, NULL, HASH, HASH } };
  g_autoptr (InfSearch) search = make (HASH, NULL);

  g_assert_cmpint (run (&world, search), ==, 10);
  g_assert_cmpuint (count (search), ==, 2);
  g_assert_cmpuint (world.n_multicasts, ==, 1);
  g_assert_cmpuint (world.n_attempts[MEMBER], ==, 0);
  g_assert_cmpuint (world.n_missed, ==, 0);
}

static void
test_multicast_does_not_pass (void)
{
  World world = { .has = { NULL, HASH }, .misses_multicast = { FALSE, TRUE, TRUE } };
  g_autoptr (InfSearch) search = make (HASH, NULL);

  g_assert_cmpint (run (&world, search), <, 200);
  g_assert_cmpuint (count (search), ==, 1);
  g_assert_cmpuint (world.n_attempts[1], ==, 1);
  g_assert_cmpuint (world.n_missed, ==, 2);
}

static void
test_a_member_knows (void)
{
  World world = { .has = { [MEMBER] = HASH } };
  g_autoptr (InfSearch) search = make (HASH, NULL);

  g_assert_cmpint (run (&world, search), ==, 20);
  g_assert_cmpuint (count (search), ==, 1);
}

/* Ordinary nodes are queried only if a term has no match. */
static void
test_several_terms (void)
{
  World world = { .has = { HASH, HASH, NULL, OTHER } };
  g_autoptr (InfSearch) known = make ("abcd", "thesis");
  g_autoptr (InfSearch) partly = make ("abcd", "1234");

  run (&world, known);
  g_assert_cmpuint (count (known), ==, 2);
  g_assert_cmpuint (world.n_attempts[MEMBER], ==, 0);
  run (&world, partly);
  g_assert_cmpuint (count (partly), ==, 3);
}

static void
test_no_peer_responds (void)
{
  World world = { .is_silent = { TRUE, TRUE, TRUE, TRUE } };
  g_autoptr (InfSearch) search = make (HASH, NULL);

  g_assert_cmpint (run (&world, search), <=, 3000);
  g_assert_cmpuint (count (search), ==, 0);
  for (guint i = 0; i < N_PEERS; i++)
    {
      g_assert_cmpuint (world.n_attempts[i], >, 1);
      g_assert_cmpuint (world.n_attempts[i], <, 10);
    }
}

static void
test_no_peers (void)
{
  const char *terms[] = { HASH, NULL };
  g_autoptr (InfSearch) search = inf_search_new (terms);
  World world = { 0 };

  g_assert_cmpint (run (&world, search), ==, 0);
}

/* The search ignores results that do not match, and responses from peers that it has not
 * queried. */
static void
test_bogus_responses_are_ignored (void)
{
  World world = { .has = { OTHER, NULL, HASH, HASH } };
  g_autoptr (InfSearch) search = make (HASH, NULL);

  respond (&world, search, MEMBER);
  g_assert_cmpuint (count (search), ==, 0);
  run (&world, search);
  g_assert_cmpuint (count (search), ==, 1);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/search/supernodes", test_supernodes_know);
  g_test_add_func ("/search/no-multicast", test_multicast_does_not_pass);
  g_test_add_func ("/search/member", test_a_member_knows);
  g_test_add_func ("/search/several-terms", test_several_terms);
  g_test_add_func ("/search/silence", test_no_peer_responds);
  g_test_add_func ("/search/alone", test_no_peers);
  g_test_add_func ("/search/lies", test_bogus_responses_are_ignored);
  return g_test_run ();
}
