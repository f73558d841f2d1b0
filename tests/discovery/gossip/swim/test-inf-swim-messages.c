#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "fake-net.h"

/* Tests which nodes receive the messages of higher layers, and how many times. */
#define SECOND_US G_USEC_PER_SEC

typedef struct
{
  FakeNet *net;
  GBytes *message;
} Fixture;

static void
set_up (Fixture *f, gconstpointer data)
{
  f->net = fake_net_new (21, 0);
  for (guint i = 0; i < 3; i++)
    fake_net_start (f->net, fake_net_add_node (f->net));
  g_assert_cmpint (fake_net_run_until (f->net, fake_net_all_know_all, NULL, 5 * SECOND_US), >=, 0);
  f->message = inf_wire_encode (
      INF_KIND_SEARCH, g_variant_new ("(t^as)", (guint64)1, (const char *[]){ "any", NULL }));
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  fake_net_free (f->net);
  g_bytes_unref (f->message);
}

/* Returns: (transfer full): the next sealed datagram from node 0 */
static GBytes *
take_datagram (Fixture *f, InfSwimActionType type)
{
  for (;;)
    {
      g_autoptr (InfSwimAction) action = inf_gossip_core_next_action (f->net->nodes[0].core);
      g_assert_nonnull (action);
      if (action->type == type)
        return g_steal_pointer (&action->payload);
    }
}

/* Delivers @datagram to node @number and returns how many messages it emits. */
static guint
count_received (Fixture *f, guint number, GBytes *datagram)
{
  FakeNode *node = &f->net->nodes[number];
  const InfPeerId *sender
      = inf_keypair_get_peer_id (inf_membership_get_keypair (f->net->nodes[0].membership));
  guint n_received = 0;

  inf_gossip_core_receive (node->core, g_bytes_get_data (datagram, NULL),
                           g_bytes_get_size (datagram), &f->net->nodes[0].address, f->net->now_us);
  for (;;)
    {
      g_autoptr (InfSwimAction) action = inf_gossip_core_next_action (node->core);
      if (!action)
        return n_received;
      if (action->type != INF_SWIM_MESSAGE)
        continue;
      g_assert_true (g_bytes_equal (action->payload, f->message));
      g_assert_true (inf_peer_id_equal (&action->peer, sender));
      n_received++;
    }
}

static void
test_unicast_is_delivered (Fixture *f, gconstpointer data)
{
  const InfPeerId *to
      = inf_keypair_get_peer_id (inf_membership_get_keypair (f->net->nodes[1].membership));

  fake_net_collect (f->net, 0);
  inf_swim_send_message (fake_net_swim (f->net, 0), to, f->message);
  g_autoptr (GBytes) datagram = take_datagram (f, INF_SWIM_SEND);
  g_assert_cmpuint (count_received (f, 2, datagram), ==, 0);
  g_assert_cmpuint (count_received (f, 1, datagram), ==, 1);
  g_assert_cmpuint (count_received (f, 1, datagram), ==, 0);
}

/* Other members can decrypt the multicast but have no tag. A replay is rejected. */
static void
test_supernodes_receive_multicast (Fixture *f, gconstpointer data)
{
  g_autoptr (GArray) to = g_array_new (FALSE, FALSE, sizeof (InfPeerId));

  g_array_append_vals (
      to, inf_keypair_get_peer_id (inf_membership_get_keypair (f->net->nodes[1].membership)), 1);
  g_autoptr (GBytes) datagram
      = inf_gossip_core_seal_multicast (f->net->nodes[0].core, to, f->message);
  g_assert_cmpuint (count_received (f, 2, datagram), ==, 0);
  g_assert_cmpuint (count_received (f, 1, datagram), ==, 1);
  g_assert_cmpuint (count_received (f, 1, datagram), ==, 0);
}

static void
test_outsiders_are_ignored (Fixture *f, gconstpointer data)
{
  g_autoptr (InfKeypair) stranger = inf_keypair_generate ();
  g_autoptr (InfSealer) sealer
      = inf_sealer_new (stranger, inf_membership_get_grid (f->net->founder_membership), 1);
  g_autoptr (GPtrArray) to = g_ptr_array_new ();

  g_ptr_array_add (to, (gpointer)inf_keypair_get_public_key (
                           inf_membership_get_keypair (f->net->nodes[1].membership)));
  g_autoptr (GBytes) datagram = inf_sealer_seal_multicast (sealer, to, f->message);
  g_assert_cmpuint (count_received (f, 1, datagram), ==, 0);
}

static const InfPublicKey *
look_up_key (guint64 hint, gpointer keypair)
{
  return hint == inf_peer_hint (inf_keypair_get_peer_id (keypair))
             ? inf_keypair_get_public_key (keypair)
             : NULL;
}

/* Returns whether a multicast is accepted that is sealed by @keypair but claims to come from
 * @named. */
static gboolean
passes_as (Fixture *f, InfKeypair *keypair, InfKeypair *named)
{
  InfGrid *grid = inf_membership_get_grid (f->net->founder_membership);
  g_autoptr (InfKeypair) supernode = inf_keypair_generate ();
  g_autoptr (InfSealer) receiver = inf_sealer_new (supernode, grid, 1);
  g_autoptr (GPtrArray) to = g_ptr_array_new ();
  g_auto (InfOpened) opened = { 0 };

  *(InfPeerId *)inf_keypair_get_peer_id (keypair) = *inf_keypair_get_peer_id (named);
  g_autoptr (InfSealer) sender = inf_sealer_new (keypair, grid, 1);
  inf_sealer_learn_session (sender, inf_peer_hint (inf_keypair_get_peer_id (supernode)), 1);
  g_ptr_array_add (to, (gpointer)inf_keypair_get_public_key (supernode));
  g_autoptr (GBytes) datagram = inf_sealer_seal_multicast (sender, to, f->message);
  return inf_sealer_open (receiver, g_bytes_get_data (datagram, NULL), g_bytes_get_size (datagram),
                          look_up_key, named, &opened);
}

static void
test_forged_sender_is_rejected (Fixture *f, gconstpointer data)
{
  g_autoptr (InfKeypair) honest = inf_keypair_generate ();
  g_autoptr (InfKeypair) forger = inf_keypair_generate ();

  g_assert_true (passes_as (f, honest, honest));
  g_assert_false (passes_as (f, forger, honest));
}

#define ADD(name, function)                                                                        \
  g_test_add ("/swim-messages/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("to-one", test_unicast_is_delivered);
  ADD ("multicast", test_supernodes_receive_multicast);
  ADD ("strangers", test_outsiders_are_ignored);
  ADD ("forgery", test_forged_sender_is_rejected);
  return g_test_run ();
}
