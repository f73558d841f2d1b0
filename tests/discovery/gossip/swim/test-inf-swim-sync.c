#include "fake-peers.h"

#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-messages.h"
#include "discovery/gossip/swim/inf-swim.h"

/* Two directly connected nodes that both have large rosters. */
#define SECOND_US G_USEC_PER_SEC
#define SEAL_BYTES 41

typedef struct
{
  InfMembership *membership;
  InfSwim *swim;
  InfAddress address;
  guint64 sent_bytes;
  guint n_sent;
} Side;

typedef struct
{
  FakePeers *peers;
  Side sides[2];
  gint64 now_us;
  guint loss_percent;
  GRand *rand;
} Pair;

static void
add_known (Pair *pair, guint side, guint number, InfPeerRecord *record)
{
  inf_swim_add_known (pair->sides[side].swim, pair->peers->certificates[number],
                      record ? record : pair->peers->records[number], NULL, pair->now_us);
}

/* The two sides are peers 0 and 1. Probing is effectively disabled, because the other peers
 * don't exist. */
static void
start_side (Pair *pair, guint number)
{
  const InfSwimTiming timing = {
    .probe_period_us = 3600 * (gint64)SECOND_US,
    .indirect_timeout_us = SECOND_US,
  };
  Side *side = &pair->sides[number];
  g_autofree char *text = g_strdup_printf ("10.0.0.%u:7848", number);

  side->membership = inf_membership_join (
      pair->peers->keypairs[number], inf_membership_get_grid (pair->peers->founder),
      pair->peers->certificates[number]->bytes, NULL, FAKE_PEERS_NOW_UNIX_US, NULL);
  side->swim = inf_swim_new (side->membership, &timing, number + 5, 1, 7848, pair->now_us,
                             FAKE_PEERS_NOW_UNIX_US);
  g_assert_true (inf_address_from_text (text, 0, &side->address));
}

static Pair *
pair_new (guint n_peers)
{
  Pair *pair = g_new0 (Pair, 1);

  pair->peers = fake_peers_new (n_peers);
  pair->now_us = 1000 * SECOND_US;
  pair->rand = g_rand_new_with_seed (3);
  for (guint i = 0; i < 2; i++)
    start_side (pair, i);
  for (guint i = 0; i < 2; i++)
    {
      const InfPeerId *id = inf_peer_record_get_peer_id (pair->peers->records[i]);
      const InfPeer *self
          = inf_roster_find (inf_swim_get_roster (pair->sides[i].swim), inf_peer_hint (id));
      inf_swim_add_known (pair->sides[1 - i].swim, self->certificate, self->record,
                          &pair->sides[i].address, pair->now_us);
    }
  return pair;
}

static void
pair_free (Pair *pair)
{
  for (guint i = 0; i < 2; i++)
    {
      inf_swim_free (pair->sides[i].swim);
      inf_membership_unref (pair->sides[i].membership);
    }
  g_rand_free (pair->rand);
  fake_peers_free (pair->peers);
  g_free (pair);
}

static guint64
hint_of (Pair *pair, guint number)
{
  return inf_peer_hint (inf_peer_record_get_peer_id (pair->peers->records[number]));
}

/* Delivers the datagrams from side @number to the other side, and drops those for other peers. */
static gboolean
carry (Pair *pair, guint number)
{
  Side *side = &pair->sides[number], *other = &pair->sides[1 - number];
  g_autoptr (InfSwimAction) action = inf_swim_next_action (side->swim);

  if (!action)
    return FALSE;
  if (action->type != INF_SWIM_SEND || !inf_address_equal (&action->address, &other->address))
    return TRUE;
  side->sent_bytes += g_bytes_get_size (action->payload) + SEAL_BYTES;
  side->n_sent++;
  if ((guint)g_rand_int_range (pair->rand, 0, 100) >= pair->loss_percent)
    inf_swim_receive (other->swim, hint_of (pair, number), action->payload, &side->address,
                      pair->now_us);
  return TRUE;
}

static void
carry_all (Pair *pair)
{
  while (carry (pair, 0) || carry (pair, 1))
    continue;
}

static void
run (Pair *pair, gint64 for_us)
{
  gint64 end_us = pair->now_us + for_us;

  carry_all (pair);
  for (;;)
    {
      gint64 first_us = inf_swim_get_deadline_us (pair->sides[0].swim);
      gint64 second_us = inf_swim_get_deadline_us (pair->sides[1].swim);
      gint64 next_us = MIN (first_us, second_us);
      if (next_us > end_us)
        break;
      pair->now_us = MAX (pair->now_us, next_us);
      inf_swim_tick (pair->sides[first_us <= second_us ? 0 : 1].swim, pair->now_us);
      carry_all (pair);
    }
  pair->now_us = end_us;
}

/* Returns whether both sides have the same records. States are ignored, because the fake peers
 * eventually die. */
static gboolean
agree (Pair *pair)
{
  InfRosterIter iters[2];
  const InfPeer *first, *second;

  for (guint i = 0; i < 2; i++)
    inf_roster_iter_init (&iters[i], inf_swim_get_roster (pair->sides[i].swim), 0);
  do
    {
      first = inf_roster_iter_next (&iters[0]);
      second = inf_roster_iter_next (&iters[1]);
      if (!first || !second || first->hint != second->hint
          || inf_peer_record_is_newer (first->record, second->record)
          || inf_peer_record_is_newer (second->record, first->record))
        return !first && !second;
    }
  while (TRUE);
}

/* Sends a probe message that carries only the summary. */
static void
show_summary (Pair *pair, guint from)
{
  const InfProbe probe = {
    .type = INF_PROBE_GOSSIP,
    .summary = inf_swim_get_summary (pair->sides[from].swim),
  };
  g_autoptr (GBytes) payload = inf_probe_encode (&probe);

  inf_swim_receive (pair->sides[1 - from].swim, hint_of (pair, from), payload,
                    &pair->sides[from].address, pair->now_us);
}

/* Returns the bytes that both sides send to converge. */
static guint64
cost_of_agreement (Pair *pair)
{
  guint64 before = pair->sides[0].sent_bytes + pair->sides[1].sent_bytes;
  gint64 end_us = pair->now_us + 2 * SECOND_US;

  while (!agree (pair) && pair->now_us < end_us)
    run (pair, SECOND_US / 50);
  g_assert_true (agree (pair));
  return pair->sides[0].sent_bytes + pair->sides[1].sent_bytes - before;
}

static void
test_one_record_among_a_thousand_is_cheap (void)
{
  Pair *pair = pair_new (1000);
  g_autoptr (InfPeerRecord) newer = fake_peers_sign (pair->peers, 500, 1, 2);

  for (guint i = 2; i < 1000; i++)
    {
      add_known (pair, 0, i, i == 500 ? newer : NULL);
      add_known (pair, 1, i, NULL);
    }
  show_summary (pair, 0);
  guint64 cost_bytes = cost_of_agreement (pair);
  g_test_message ("one record of 1,000: %u bytes", (guint)cost_bytes);
  g_assert_cmpuint (cost_bytes, <, 1800);
  pair_free (pair);
}

static void
test_agreement_costs_no_exchange (void)
{
  Pair *pair = pair_new (200);

  for (guint i = 2; i < 200; i++)
    for (guint side = 0; side < 2; side++)
      add_known (pair, side, i, NULL);
  show_summary (pair, 0);
  guint n_before = pair->sides[1].n_sent;
  run (pair, SECOND_US * 9 / 10);
  /* Only a ping and its ack are sent. */
  g_assert_cmpuint (pair->sides[1].n_sent - n_before, <=, 2);
  pair_free (pair);
}

/* Simulates a healed partition: each side has newer records and peers that the other lacks. */
static void
exchange_halves (guint n_peers, guint loss_percent, gint64 at_most_us)
{
  Pair *pair = pair_new (n_peers);
  gint64 begin_us = pair->now_us;

  for (guint i = 2; i < n_peers; i++)
    {
      g_autoptr (InfPeerRecord) newer = fake_peers_sign (pair->peers, i, 1, 2);
      add_known (pair, 0, i, i % 3 == 0 ? newer : NULL);
      if (i % 3 != 2)
        add_known (pair, 1, i, i % 3 == 1 ? newer : NULL);
    }
  pair->loss_percent = loss_percent;
  while (!agree (pair) && pair->now_us - begin_us < at_most_us)
    {
      show_summary (pair, 0);
      run (pair, SECOND_US / 20);
    }
  g_test_message ("%u peers, %u %% loss: the same after %.2f s and %u + %u datagrams", n_peers,
                  loss_percent, (double)(pair->now_us - begin_us) / 1e6, pair->sides[0].n_sent,
                  pair->sides[1].n_sent);
  g_assert_true (agree (pair));
  pair_free (pair);
}

static void
test_halves_of_a_grid_agree (void)
{
  exchange_halves (60, 0, 2 * SECOND_US);
  exchange_halves (1000, 0, 3 * SECOND_US);
  exchange_halves (300, 30, 20 * SECOND_US);
}

static void
test_new_node_downloads_a_thousand_peers (void)
{
  Pair *pair = pair_new (1000);
  gint64 begin_us = pair->now_us;

  for (guint i = 2; i < 1000; i++)
    add_known (pair, 0, i, NULL);
  while (!agree (pair) && pair->now_us - begin_us < 3 * SECOND_US)
    {
      show_summary (pair, 0);
      run (pair, SECOND_US / 50);
    }
  g_test_message ("a newcomer knows 1,000 after %.2f s and %u datagrams",
                  (double)(pair->now_us - begin_us) / 1e6, pair->sides[0].n_sent);
  g_assert_true (agree (pair));
  pair_free (pair);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/swim-sync/one-record-among-a-thousand-is-cheap",
                   test_one_record_among_a_thousand_is_cheap);
  g_test_add_func ("/swim-sync/agreement-costs-no-exchange", test_agreement_costs_no_exchange);
  g_test_add_func ("/swim-sync/halves-of-a-grid-agree", test_halves_of_a_grid_agree);
  g_test_add_func ("/swim-sync/new-node-downloads-a-thousand-peers",
                   test_new_node_downloads_a_thousand_peers);
  return g_test_run ();
}
