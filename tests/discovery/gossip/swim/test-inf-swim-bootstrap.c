#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-hello-message.h"
#include "fake-net.h"

/* Tests peer discovery and recovery from partitions. */
#define SECOND_US G_USEC_PER_SEC

static FakeNet *
lonely_net (guint64 seed, guint n_nodes)
{
  FakeNet *net = fake_net_new (seed, 0);

  net->has_multicast = FALSE;
  for (guint i = 0; i < n_nodes; i++)
    fake_net_start (net, fake_net_add_node (net));
  return net;
}

static void
point_at (FakeNet *net, guint at, guint node)
{
  inf_swim_add_seed (fake_net_swim (net, at), &net->nodes[node].address, net->now_us);
}

static void
settle (FakeNet *net)
{
  for (guint i = 1; i < net->n_nodes; i++)
    point_at (net, i, 0);
  g_assert_cmpint (fake_net_run_until (net, fake_net_all_know_all, NULL, 10 * SECOND_US), >=, 0);
}

/* Gives node @at a saved entry for @peer. */
static void
remember (FakeNet *net, guint at, const InfPeer *peer, const InfAddress *address)
{
  inf_swim_add_saved_peer (fake_net_swim (net, at), peer->certificate->bytes,
                           inf_peer_record_get_bytes (peer->record), address, net->now_us);
}

static void
test_saved_peer_leads_to_full_roster (void)
{
  FakeNet *net = lonely_net (31, 4);
  settle (net);
  fake_net_kill (net, 3);
  fake_net_start (net, 3);

  remember (net, 3, fake_net_peer (net, 0, 1), &net->nodes[1].address);
  g_assert_null (fake_net_peer (net, 3, 1));
  g_assert_cmpint (fake_net_run_until (net, fake_net_all_know_all, NULL, 3 * SECOND_US), >=, 0);
  fake_net_free (net);
}

static void
test_missing_address_comes_from_record (void)
{
  FakeNet *net = lonely_net (32, 2);
  settle (net);
  fake_net_kill (net, 1);
  fake_net_start (net, 1);

  remember (net, 1, fake_net_peer (net, 0, 0), NULL);
  g_assert_cmpint (fake_net_run_until (net, fake_net_all_know_all, NULL, 3 * SECOND_US), >=, 0);
  fake_net_free (net);
}

static void
test_saved_non_member_is_rejected (void)
{
  FakeNet *net = lonely_net (33, 2), *other = lonely_net (34, 2);
  settle (net);

  inf_swim_add_saved_peer (fake_net_swim (other, 0), fake_net_peer (net, 0, 1)->certificate->bytes,
                           inf_peer_record_get_bytes (fake_net_peer (net, 0, 1)->record), NULL,
                           other->now_us);
  const InfPublicKey *key
      = inf_keypair_get_public_key (inf_membership_get_keypair (net->nodes[1].membership));
  InfPeerId id;
  inf_peer_id_of_key (key, &id);
  g_assert_null (inf_swim_find_key (fake_net_swim (other, 0), inf_peer_hint (&id)));
  fake_net_free (net);
  fake_net_free (other);
}

static void
test_seed_that_comes_up_later_is_found (void)
{
  FakeNet *net = lonely_net (35, 2);
  fake_net_kill (net, 1);
  point_at (net, 0, 1);

  fake_net_run (net, 300 * SECOND_US);
  fake_net_start (net, 1);
  g_assert_cmpint (fake_net_run_until (net, fake_net_all_know_all, NULL, 90 * SECOND_US), >=, 0);
  fake_net_free (net);
}

static guint
n_hellos_to_nowhere (FakeNet *net, gint64 delay_us)
{
  InfAddress nowhere;
  guint before = net->nodes[1].n_sent;

  g_assert_true (inf_address_from_text ("10.9.9.9:1", 0, &nowhere));
  for (guint i = 0; i < 20; i++)
    {
      nowhere.port++;
      inf_swim_add_late_seed (fake_net_swim (net, 1), &nowhere, delay_us, net->now_us);
    }
  fake_net_run (net, 3 * SECOND_US);
  return net->nodes[1].n_sent - before;
}

static void
test_late_seeds_are_skipped_when_connected (void)
{
  FakeNet *net = lonely_net (36, 2);
  settle (net);

  g_assert_cmpuint (n_hellos_to_nowhere (net, SECOND_US), <, 40);
  g_assert_cmpuint (n_hellos_to_nowhere (net, 0), >=, 20 * 3);
  fake_net_free (net);
}

static void
test_network_change_triggers_retry (void)
{
  FakeNet *net = lonely_net (37, 2);
  net->nodes[1].island = 1;
  point_at (net, 1, 0);
  fake_net_run (net, 600 * SECOND_US);

  net->nodes[1].island = 0;
  inf_swim_network_changed (fake_net_swim (net, 1), net->now_us);
  g_assert_cmpint (fake_net_run_until (net, fake_net_all_know_all, NULL, SECOND_US), >=, 0);
  fake_net_free (net);
}

static gboolean
halves_are_apart (FakeNet *net, gpointer data)
{
  return fake_net_sees (net, 0, net->n_nodes - 1, INF_PEER_DEAD)
         && fake_net_sees (net, net->n_nodes - 1, 0, INF_PEER_DEAD);
}

static void
split (FakeNet *net, gboolean is_split)
{
  for (guint i = net->n_nodes / 2; i < net->n_nodes; i++)
    net->nodes[i].island = is_split;
}

/* Each half declares the other dead but still has its tombstones. */
static void
test_split_grid_merges (void)
{
  for (guint64 seed = 40; seed < 45; seed++)
    {
      FakeNet *net = lonely_net (seed, 8);
      settle (net);

      split (net, TRUE);
      g_assert_cmpint (fake_net_run_until (net, halves_are_apart, NULL, 60 * SECOND_US), >=, 0);
      fake_net_run (net, 60 * SECOND_US);
      split (net, FALSE);
      gint64 took_us = fake_net_run_until (net, fake_net_all_know_all, NULL, 10 * SECOND_US);
      g_test_message ("merged after %.1f s", (double)took_us / SECOND_US);
      g_assert_cmpint (took_us, >=, 0);
      fake_net_free (net);
    }
}

static gboolean
has_sent_to_first (FakeNet *net, gpointer data)
{
  return net->last_datagram && net->last_recipient == 0;
}

static gboolean
gets_reply (FakeNet *net, guint node, GBytes *hello, const InfAddress *from)
{
  guint n_sent = net->nodes[node].n_sent;

  inf_gossip_core_receive (net->nodes[node].core, g_bytes_get_data (hello, NULL),
                           g_bytes_get_size (hello), from, net->now_us);
  fake_net_collect (net, node);
  return net->nodes[node].n_sent > n_sent;
}

static void
test_replayed_hello_gets_no_reply (void)
{
  FakeNet *net = lonely_net (50, 3);
  const InfAddress *sender = &net->nodes[1].address;
  InfAddress elsewhere;

  g_assert_true (inf_address_from_text ("10.9.9.9:1", 0, &elsewhere));
  fake_net_run (net, SECOND_US);
  point_at (net, 1, 0);
  g_assert_cmpint (fake_net_run_until (net, has_sent_to_first, NULL, SECOND_US), >=, 0);
  g_autoptr (GBytes) hello = g_bytes_ref (net->last_datagram);
  g_assert_false (gets_reply (net, 2, hello, &elsewhere));

  fake_net_kill (net, 0);
  fake_net_kill (net, 1);
  fake_net_run (net, SECOND_US);
  fake_net_start (net, 0);
  fake_net_run (net, SECOND_US);
  g_assert_false (gets_reply (net, 0, hello, &elsewhere));
  g_assert_false (gets_reply (net, 0, hello, sender));
  g_assert_null (fake_net_peer (net, 0, 1));

  fake_net_run (net, 60 * SECOND_US);
  g_assert_false (gets_reply (net, 0, hello, sender));
  g_assert_false (gets_reply (net, 2, hello, sender));
  fake_net_free (net);
}

/* @hidden: a bit for each node that is behind NAT */
static void
check_first_contact (guint hidden, guint skewed, gint64 skew_us)
{
  FakeNet *net = lonely_net (52, 2);
  InfAddress inner;

  g_assert_true (inf_address_from_text ("192.168.0.2:1", 0, &inner));
  for (guint i = 0; i < 2; i++)
    if (hidden & (1u << i))
      inf_swim_set_addresses (fake_net_swim (net, i), &inner, 1, net->now_us);
  inf_swim_set_wall_clock (fake_net_swim (net, skewed), fake_net_get_unix_us (net) + skew_us,
                           net->now_us);
  fake_net_run (net, SECOND_US);
  point_at (net, 1, 0);
  g_assert_cmpint (fake_net_run_until (net, fake_net_all_know_all, NULL, 3 * SECOND_US), >=, 0);
  fake_net_free (net);
}

static void
test_hello_passes_nat_and_clock_skew (void)
{
  for (guint hidden = 0; hidden < 4; hidden++)
    for (guint skewed = 0; skewed < 2; skewed++)
      for (int hours = -15; hours <= 15; hours += 15)
        check_first_contact (hidden, skewed, hours * G_TIME_SPAN_HOUR);
}

static void
test_wrong_clocks_meet_by_multicast (void)
{
  FakeNet *net = lonely_net (53, 2);

  inf_swim_set_wall_clock (fake_net_swim (net, 1), fake_net_get_unix_us (net) - G_TIME_SPAN_HOUR,
                           net->now_us);
  net->has_multicast = TRUE;
  settle (net);
  fake_net_free (net);
}

static void
test_large_grid_multicasts_rarely (void)
{
  FakeNet *net = lonely_net (54, FAKE_NET_MAX_NODES);

  net->has_multicast = TRUE;
  settle (net);
  fake_net_run (net, 5 * G_TIME_SPAN_SECOND);
  net->n_multicasts = 0;
  fake_net_run (net, G_TIME_SPAN_MINUTE);
  g_assert_cmpuint (net->n_multicasts, <, 2 * FAKE_NET_MAX_NODES);
  fake_net_free (net);
}

static const InfContact *
receive_from (FakeNet *net, const InfAddress *from, gboolean is_answer)
{
  InfPeer *peer = fake_net_peer (net, 0, 1);
  const InfPeer *self = fake_net_peer (net, 1, 1);
  const InfHello hello = {
    .type = is_answer ? INF_HELLO_REPLY : INF_HELLO_REQUEST,
    .recipient_session = inf_peer_record_get_session (fake_net_peer (net, 0, 0)->record),
    .certificate = self->certificate->bytes,
    .record = inf_peer_record_get_bytes (self->record),
  };
  g_autoptr (GBytes) payload = inf_hello_encode (&hello);

  inf_swim_receive_hello (fake_net_swim (net, 0), payload, from, net->now_us);
  return inf_peer_get_contact (peer);
}

static void
test_link_serves_until_udp_works_both_ways (void)
{
  FakeNet *net = lonely_net (51, 2);
  settle (net);
  fake_net_run (net, 3 * SECOND_US);
  InfAddress link, udp = net->nodes[1].address;
  inf_address_init_link (&link, fake_net_peer (net, 0, 1)->hint);

  g_assert_true (inf_address_equal (&receive_from (net, &link, FALSE)->address, &udp));
  net->nodes[1].island = 1;
  net->now_us += 6 * SECOND_US;
  g_assert_true (inf_address_equal (&receive_from (net, &link, FALSE)->address, &link));
  g_assert_true (inf_address_equal (&receive_from (net, &udp, FALSE)->address, &link));
  g_assert_true (inf_address_equal (&receive_from (net, &udp, TRUE)->address, &udp));
  fake_net_free (net);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/swim-bootstrap/saved-peer-leads-to-full-roster",
                   test_saved_peer_leads_to_full_roster);
  g_test_add_func ("/swim-bootstrap/missing-address-comes-from-record",
                   test_missing_address_comes_from_record);
  g_test_add_func ("/swim-bootstrap/saved-non-member-is-rejected",
                   test_saved_non_member_is_rejected);
  g_test_add_func ("/swim-bootstrap/seed-that-comes-up-later-is-found",
                   test_seed_that_comes_up_later_is_found);
  g_test_add_func ("/swim-bootstrap/late-seeds-are-skipped-when-connected",
                   test_late_seeds_are_skipped_when_connected);
  g_test_add_func ("/swim-bootstrap/network-change-triggers-retry",
                   test_network_change_triggers_retry);
  g_test_add_func ("/swim-bootstrap/split-grid-merges", test_split_grid_merges);
  g_test_add_func ("/swim-bootstrap/replayed-hello-gets-no-reply",
                   test_replayed_hello_gets_no_reply);
  g_test_add_func ("/swim-bootstrap/hello-passes-nat-and-clock-skew",
                   test_hello_passes_nat_and_clock_skew);
  g_test_add_func ("/swim-bootstrap/large-grid-multicasts-rarely",
                   test_large_grid_multicasts_rarely);
  g_test_add_func ("/swim-bootstrap/wrong-clocks-meet-by-multicast",
                   test_wrong_clocks_meet_by_multicast);
  g_test_add_func ("/swim-bootstrap/link-serves-until-udp-works-both-ways",
                   test_link_serves_until_udp_works_both_ways);
  return g_test_run ();
}
