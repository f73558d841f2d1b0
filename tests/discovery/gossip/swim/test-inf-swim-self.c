#include "fake-net.h"
#include "fake-peers.h"

#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-hello-message.h"
#include "discovery/gossip/message/inf-peer-record-private.h"
#include "discovery/gossip/swim/inf-swim-private.h"
#include "discovery/identity/inf-signed.h"

#define SECOND_US ((gint64)G_USEC_PER_SEC)
#define HOUR_US (3600 * SECOND_US)

static FakeNet *
settled_net (guint64 seed, guint loss_percent, guint n_nodes)
{
  FakeNet *net = fake_net_new (seed, loss_percent);

  for (guint i = 0; i < n_nodes; i++)
    fake_net_start (net, fake_net_add_node (net));
  g_assert_cmpint (fake_net_run_until (net, fake_net_all_know_all, NULL, 10 * SECOND_US), >=, 0);
  fake_net_run (net, 5 * SECOND_US);
  return net;
}

static InfPeerInfo *
info_of (FakeNet *net, guint at, guint node)
{
  return inf_peer_to_info (fake_net_peer (net, at, node),
                           inf_swim_get_roster (fake_net_swim (net, at)));
}

static InfSwim *
lone_core (FakePeers *peers)
{
  return inf_swim_new (peers->founder, &inf_swim_default_timing, 1, 1, 7848, 0,
                       FAKE_PEERS_NOW_UNIX_US);
}

static const InfPeerRecord *
own_record (const InfSwim *swim)
{
  return inf_roster_find (swim->roster, swim->self.hint)->record;
}

static void
drop_actions (InfSwim *swim)
{
  for (;;)
    {
      g_autoptr (InfSwimAction) action = inf_swim_next_action (swim);
      if (!action)
        return;
    }
}

static void
test_record_is_renewed_long_before_it_expires (void)
{
  g_autoptr (FakePeers) peers = fake_peers_new (1);
  g_autoptr (InfSwim) swim = lone_core (peers);
  gint64 now_us = 0;

  while (now_us < 60 * HOUR_US)
    {
      gint64 expires_us = inf_peer_record_get_expires_unix_us (own_record (swim));
      g_assert_cmpint (expires_us - FAKE_PEERS_NOW_UNIX_US - now_us, >, 13 * HOUR_US);
      now_us = MAX (now_us + SECOND_US, inf_swim_get_deadline_us (swim));
      inf_swim_tick (swim, now_us);
      drop_actions (swim);
    }
  g_assert_cmpuint (inf_peer_record_get_sequence (own_record (swim)), <, 15);
}

static void
test_record_outlasts_an_absence (void)
{
  const gint64 back_us = FAKE_PEERS_NOW_UNIX_US + 60 * HOUR_US;
  g_autoptr (FakePeers) peers = fake_peers_new (1);
  g_autoptr (InfSwim) swim = lone_core (peers);

  inf_swim_set_away (swim, back_us, 0);
  g_assert_cmpint (inf_peer_record_get_expires_unix_us (own_record (swim)), >, back_us);
  inf_swim_set_away (swim, 0, SECOND_US);
  g_assert_cmpint (inf_peer_record_get_expires_unix_us (own_record (swim)), <, back_us);
  inf_swim_set_away (swim, FAKE_PEERS_NOW_UNIX_US + 10000 * HOUR_US, 2 * SECOND_US);
  g_assert_cmpint (inf_peer_record_get_expires_unix_us (own_record (swim)), <=,
                   FAKE_PEERS_NOW_UNIX_US + 7 * 24 * HOUR_US + 2 * SECOND_US);
}

static InfPeer *
greet (InfSwim *swim, FakePeers *peers, guint peer, gint64 now_us)
{
  const InfAddress from = { .ip = { [10] = 0xff, [11] = 0xff, 10, 0, 0, 1 }, .port = 7848 };
  const InfHello hello = {
    .type = INF_HELLO_REPLY,
    .certificate = peers->certificates[peer]->bytes,
    .record = inf_peer_record_get_bytes (peers->records[peer]),
  };
  g_autoptr (GBytes) payload = inf_hello_encode (&hello);

  inf_swim_receive_hello (swim, payload, &from, now_us);
  return inf_roster_find (swim->roster,
                          inf_peer_hint (inf_peer_record_get_peer_id (peers->records[peer])));
}

static void
test_expired_record_is_rejected (void)
{
  g_autoptr (FakePeers) peers = fake_peers_new (2);
  g_autoptr (InfSwim) swim = lone_core (peers);

  inf_swim_tick (swim, 25 * HOUR_US);
  g_assert_null (greet (swim, peers, 0, 25 * HOUR_US));
  g_assert_nonnull (greet (swim, peers, 1, 23 * HOUR_US));
}

/* Signs a record with an unknown extension, as a newer version might. */
static GBytes *
sign_with_unknown_extension (InfMembership *membership, gint64 now_us)
{
  InfKeypair *keypair = inf_membership_get_keypair (membership);
  guint32 now_s = (guint32)((FAKE_NET_NOW_UNIX_US + now_us) / SECOND_US);
  const char *const no_texts[] = { NULL };
  GVariant *body
      = g_variant_new ("(ttttuuuuuuqqqy@aysss^as@ay@aay@a(yay))",
                       inf_peer_record_grid_hint (inf_membership_get_grid (membership)), (guint64)1,
                       (guint64)2, (guint64)3, 9u, 5u, now_s, 3600u, 8u, 9u, 10, 11, 12, 0,
                       inf_wire_variant_from_data (inf_keypair_get_public_key (keypair)->bytes,
                                                   sizeof (InfPublicKey)),
                       "", "", "", no_texts, inf_wire_variant_from_data (NULL, 0),
                       g_variant_new_array (G_VARIANT_TYPE_BYTESTRING, NULL, 0),
                       g_variant_new_parsed ("[(byte 77, b'of the future')]"));

  return inf_signed_new (INF_KIND_RECORD, INF_PEER_RECORD_CONTEXT, keypair, body);
}

static void
test_unknown_extension_is_forwarded (void)
{
  FakeNet *net = settled_net (37, 0, 5);
  InfMembership *newer = net->nodes[4].membership;
  g_autoptr (GBytes) bytes = sign_with_unknown_extension (newer, net->now_us);
  const InfHello hello = {
    .type = INF_HELLO_REPLY,
    .certificate = inf_membership_get_certificate (newer)->bytes,
    .record = bytes,
  };
  g_autoptr (GBytes) payload = inf_hello_encode (&hello);

  fake_net_kill (net, 4);
  inf_swim_receive_hello (fake_net_swim (net, 0), payload, &net->nodes[4].address, net->now_us);
  fake_net_collect (net, 0);
  fake_net_run (net, 2 * SECOND_US);
  for (guint i = 0; i < 4; i++)
    g_assert_true (
        g_bytes_equal (inf_peer_record_get_bytes (fake_net_peer (net, i, 4)->record), bytes));
  fake_net_free (net);
}

static void
test_peer_whose_record_expires_is_unknown (void)
{
  g_autoptr (FakePeers) peers = fake_peers_new (1);
  g_autoptr (InfSwim) swim = lone_core (peers);

  InfPeer *peer = greet (swim, peers, 0, 0);
  g_assert_nonnull (peer);
  guint64 hint = peer->hint;
  inf_roster_set_state (swim->roster, peer, INF_PEER_AWAY);
  for (gint64 now_us = 0; now_us < 25 * HOUR_US;)
    {
      g_assert_true (now_us >= 24 * HOUR_US || inf_roster_find (swim->roster, hint));
      now_us = MAX (now_us + SECOND_US, inf_swim_get_deadline_us (swim));
      inf_swim_tick (swim, now_us);
      drop_actions (swim);
    }
  g_assert_null (inf_roster_find (swim->roster, hint));
}

static guint32
own_sequence (FakeNet *net)
{
  return inf_peer_record_get_sequence (fake_net_peer (net, 0, 0)->record);
}

/* Changes the load every second for @duration_s, and returns the number of records published. */
static guint32
count_published (FakeNet *net, InfPeerInfo *capacity, guint duration_s)
{
  guint32 before = own_sequence (net);

  for (guint i = 0; i < duration_s; i++)
    {
      capacity->load_milli += 1000;
      inf_swim_set_capacity (fake_net_swim (net, 0), capacity, net->now_us);
      fake_net_collect (net, 0);
      fake_net_run (net, SECOND_US);
    }
  return own_sequence (net) - before;
}

/* The first change is published promptly, and continuous changes back off. */
static void
test_minor_changes_back_off (void)
{
  FakeNet *net = settled_net (32, 0, 10);
  g_autoptr (InfPeerInfo) capacity = inf_peer_info_new ();

  fake_net_run (net, 600 * SECOND_US);
  g_assert_cmpuint (count_published (net, capacity, 16), >=, 1);
  g_assert_cmpuint (count_published (net, capacity, 300), <=, 6);
  g_assert_cmpuint (count_published (net, capacity, 600), <=, 4);
  g_assert_cmpuint (count_published (net, capacity, 300), >=, 1);
  fake_net_free (net);
}

/* A quiet period resets the backoff. */
static void
test_quiet_period_resets_backoff (void)
{
  FakeNet *net = settled_net (32, 0, 10);
  g_autoptr (InfPeerInfo) capacity = inf_peer_info_new ();

  count_published (net, capacity, 600);
  fake_net_run (net, 900 * SECOND_US);
  guint32 before = own_sequence (net);
  capacity->load_milli += 1000;
  inf_swim_set_capacity (fake_net_swim (net, 0), capacity, net->now_us);
  fake_net_collect (net, 0);
  fake_net_run (net, 16 * SECOND_US);
  g_assert_cmpuint (own_sequence (net) - before, ==, 1);
  fake_net_free (net);
}

/* Random variation in the measured loss must not cause new records. */
static void
test_noise_is_not_published (void)
{
  FakeNet *net = settled_net (38, 10, 15);
  guint32 sequences[15];
  guint n_published = 0;

  fake_net_run (net, 400 * SECOND_US);
  for (guint i = 0; i < 30; i++)
    {
      for (guint j = 0; j < G_N_ELEMENTS (sequences); j++)
        sequences[j] = inf_peer_record_get_sequence (fake_net_peer (net, j, j)->record);
      fake_net_run (net, 10 * SECOND_US);
      for (guint j = 0; j < G_N_ELEMENTS (sequences); j++)
        n_published
            += inf_peer_record_get_sequence (fake_net_peer (net, j, j)->record) != sequences[j];
    }
  g_test_message ("15 nodes that lose 10 %%: %u records in 300 s", n_published);
  g_assert_cmpuint (n_published, <, 45);
  fake_net_free (net);
}

static guint
mark_reachable (FakeNet *net, guint node, gboolean *reached)
{
  g_autoptr (InfPeerInfo) info = info_of (net, 0, node);
  guint n = 1;

  reached[node] = TRUE;
  for (guint i = 0; i < info->neighbors->len; i++)
    for (guint j = 0; j < net->n_nodes; j++)
      if (!reached[j]
          && inf_peer_id_equal (&g_array_index (info->neighbors, InfNeighbor, i).id,
                                inf_peer_record_get_peer_id (fake_net_peer (net, 0, j)->record)))
        n += mark_reachable (net, j, reached);
  return n;
}

/* The neighbor lists in the records form a connected graph. */
static void
test_neighbors_connect_the_whole_grid (void)
{
  FakeNet *net = settled_net (33, 0, 25);
  gboolean reached[FAKE_NET_MAX_NODES] = { FALSE };

  fake_net_run (net, 60 * SECOND_US);
  g_assert_cmpuint (mark_reachable (net, 7, reached), ==, 25);
  for (guint i = 0; i < net->n_nodes; i++)
    {
      g_autoptr (InfPeerInfo) info = info_of (net, 0, i);
      g_assert_cmpuint (info->neighbors->len, ==, INF_PEER_RECORD_MAX_NEIGHBORS);
    }
  fake_net_free (net);
}

static guint
count_records (FakeNet *net)
{
  guint n = 0;

  for (guint i = 0; i < net->n_nodes; i++)
    n += inf_peer_record_get_sequence (fake_net_peer (net, i, i)->record);
  return n;
}

/* All neighbors are measured, including loss, long before four probe cycles have passed. This
 * takes at most three records per node, after which publishing stops. */
static void
test_newcomers_measure_their_neighbors_soon (void)
{
  FakeNet *net = settled_net (39, 0, 25);
  guint n_before = count_records (net);

  fake_net_run (net, 60 * SECOND_US);
  for (guint i = 0; i < net->n_nodes; i++)
    {
      g_autoptr (InfPeerInfo) info = info_of (net, 0, i);
      g_assert_cmpuint (info->neighbors->len, ==, INF_PEER_RECORD_MAX_NEIGHBORS);
      for (guint j = 0; j < info->neighbors->len; j++)
        g_assert_cmpuint (g_array_index (info->neighbors, InfNeighbor, j).loss_permille, ==, 0);
    }
  guint n_settled = count_records (net);
  g_test_message ("25 newcomers: %u records", n_settled - n_before);
  g_assert_cmpuint (n_settled - n_before, <=, 3 * net->n_nodes);
  fake_net_run (net, 120 * SECOND_US);
  g_assert_cmpuint (count_records (net), ==, n_settled);
  fake_net_free (net);
}

/* The published coordinates roughly predict the round-trip time of every pair. */
static void
test_coordinates_are_published (void)
{
  FakeNet *net = settled_net (34, 0, 10);

  fake_net_run (net, 120 * SECOND_US);
  g_autoptr (InfPeerInfo) first = info_of (net, 0, 3);
  g_autoptr (InfPeerInfo) second = info_of (net, 0, 4);
  guint forecast_us = inf_coordinate_get_distance_us (&first->coordinate, &second->coordinate);
  g_assert_true (inf_coordinate_is_known (&first->coordinate));
  g_assert_cmpuint (forecast_us, >, 200);
  g_assert_cmpuint (forecast_us, <, 2400);
  fake_net_free (net);
}

static void
test_loss_is_measured (void)
{
  FakeNet *net = settled_net (35, 20, 6);
  guint sum_permille = 0, n = 0;

  fake_net_run (net, 300 * SECOND_US);
  for (guint i = 1; i < 6; i++)
    {
      g_autoptr (InfPeerInfo) info = info_of (net, 0, i);
      g_assert_cmpuint (info->loss_permille, !=, INF_LOSS_UNKNOWN);
      for (guint j = 0; j < info->neighbors->len; j++, n++)
        sum_permille += g_array_index (info->neighbors, InfNeighbor, j).loss_permille;
    }
  /* 20% loss in each direction loses 36% of the round trips. */
  g_test_message ("loss of 20 %% each way is measured as %u permille", sum_permille / n);
  g_assert_cmpuint (sum_permille / n, >, 250);
  g_assert_cmpuint (sum_permille / n, <, 470);
  fake_net_free (net);
}

/* Each grid has a random probe schedule. In some, the two nodes' pings always cross. */
static void
test_crossing_pings_are_measured (void)
{
  for (guint seed = 0; seed < 40; seed++)
    {
      FakeNet *net = settled_net (seed, 0, 2);

      net->delay_us = (seed % 2 ? 40 : 150) * SECOND_US / 1000;
      fake_net_run (net, 60 * SECOND_US);
      for (guint i = 0; i < 2; i++)
        {
          g_autoptr (InfPeerInfo) info = info_of (net, i, 1 - i);
          g_assert_cmpint (info->rtt_us, >, net->delay_us);
          g_assert_cmpuint (info->loss_permille, <, 50);
        }
      fake_net_free (net);
    }
}

/* Simulates NAT, where the node does not know its public address. */
static void
test_observed_address_is_published (void)
{
  FakeNet *net = settled_net (36, 0, 5);
  InfAddress inner;

  g_assert_true (inf_address_from_text ("192.168.1.5:7848", 0, &inner));
  inf_swim_set_addresses (fake_net_swim (net, 2), &inner, 1, net->now_us);
  fake_net_run (net, 40 * SECOND_US);
  g_autoptr (InfPeerInfo) info = info_of (net, 0, 2);
  g_assert_cmpstr (info->observed_address, ==, "10.0.0.3:7848");
  inf_swim_set_addresses (fake_net_swim (net, 2), &net->nodes[2].address, 1, net->now_us);
  fake_net_run (net, 60 * SECOND_US);
  g_autoptr (InfPeerInfo) later = info_of (net, 0, 2);
  g_assert_cmpstr (later->observed_address, ==, "");
  fake_net_free (net);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/swim-self/record-is-renewed-long-before-it-expires",
                   test_record_is_renewed_long_before_it_expires);
  g_test_add_func ("/swim-self/record-outlasts-an-absence", test_record_outlasts_an_absence);
  g_test_add_func ("/swim-self/expired-record-is-rejected", test_expired_record_is_rejected);
  g_test_add_func ("/swim-self/unknown-extension-is-forwarded",
                   test_unknown_extension_is_forwarded);
  g_test_add_func ("/swim-self/peer-whose-record-expires-is-unknown",
                   test_peer_whose_record_expires_is_unknown);
  g_test_add_func ("/swim-self/minor-changes-back-off", test_minor_changes_back_off);
  g_test_add_func ("/swim-self/quiet-period-resets-backoff", test_quiet_period_resets_backoff);
  g_test_add_func ("/swim-self/noise-is-not-published", test_noise_is_not_published);
  g_test_add_func ("/swim-self/neighbors-connect-the-whole-grid",
                   test_neighbors_connect_the_whole_grid);
  g_test_add_func ("/swim-self/newcomers-measure-their-neighbors-soon",
                   test_newcomers_measure_their_neighbors_soon);
  g_test_add_func ("/swim-self/coordinates-are-published", test_coordinates_are_published);
  g_test_add_func ("/swim-self/loss-is-measured", test_loss_is_measured);
  g_test_add_func ("/swim-self/crossing-pings-are-measured", test_crossing_pings_are_measured);
  g_test_add_func ("/swim-self/observed-address-is-published", test_observed_address_is_published);
  return g_test_run ();
}
