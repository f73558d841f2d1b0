#include "fake-peers.h"

#include "discovery/gossip/inf-peer-cache.h"

typedef struct
{
  FakePeers *peers;
  InfRoster *roster;
  InfPeerCache *cache;
  InfPeer *first; /* its record names peer 1 as a neighbor */
} Fixture;

static InfPeer *
add (Fixture *f, guint number)
{
  return inf_roster_add (f->roster, f->peers->certificates[number], f->peers->records[number],
                         INF_PEER_ALIVE);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  g_autoptr (InfPeerInfo) capacity = inf_peer_info_new ();
  g_autoptr (GArray) neighbors = g_array_new (FALSE, TRUE, sizeof (InfNeighbor));

  f->peers = fake_peers_new (3);
  f->roster = inf_roster_new ();
  f->cache = inf_peer_cache_new ();
  const InfNeighbor neighbor = { .id = *inf_peer_record_get_peer_id (f->peers->records[1]) };
  g_array_append_val (neighbors, neighbor);
  const InfPeerRecordDraft draft
      = { .incarnation = 1, .neighbors = neighbors, .capacity = capacity };
  g_autoptr (InfPeerRecord) record = inf_peer_record_new (
      f->peers->keypairs[0], inf_membership_get_grid (f->peers->founder), &draft);
  f->first = inf_roster_add (f->roster, f->peers->certificates[0], record, INF_PEER_ALIVE);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_peer_cache_free (f->cache);
  inf_roster_free (f->roster);
  fake_peers_free (f->peers);
}

static InfPeerInfo *
describe_first (Fixture *f)
{
  return inf_peer_cache_get (f->cache, f->first, f->roster, f->peers->founder);
}

static void
test_survives_the_arrival_of_others (Fixture *f, gconstpointer data)
{
  g_autoptr (InfPeerInfo) before = describe_first (f);

  add (f, 2);
  g_autoptr (InfPeerInfo) after = describe_first (f);
  g_assert_true (after == before);
}

static void
test_follows_its_neighbors (Fixture *f, gconstpointer data)
{
  g_autoptr (InfPeerInfo) alone = describe_first (f);
  InfPeer *neighbor = add (f, 1);
  g_autoptr (InfPeerInfo) together = describe_first (f);

  inf_roster_remove (f->roster, neighbor);
  add (f, 2);
  g_autoptr (InfPeerInfo) left = describe_first (f);
  g_assert_cmpuint (alone->neighbors->len, ==, 0);
  g_assert_cmpuint (together->neighbors->len, ==, 1);
  g_assert_cmpuint (left->neighbors->len, ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/peer-cache/survives-the-arrival-of-others", Fixture, NULL, set_up,
              test_survives_the_arrival_of_others, tear_down);
  g_test_add ("/peer-cache/follows-its-neighbors", Fixture, NULL, set_up,
              test_follows_its_neighbors, tear_down);
  return g_test_run ();
}
