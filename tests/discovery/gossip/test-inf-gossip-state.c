#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "discovery/gossip/inf-gossip-state.h"

static InfAddress
address (const char *text)
{
  InfAddress result;

  g_assert_true (inf_address_from_text (text, 7848, &result));
  return result;
}

static void
test_round_trip (void)
{
  g_autoptr (InfGossipState) state = inf_record_new (&inf_gossip_state_type);
  g_autoptr (GBytes) certificate = g_bytes_new_static ("certificate", 11);
  g_autoptr (GBytes) record = g_bytes_new_static ("record", 6);
  const InfGossipStatePeer peer = {
    .has_address = TRUE,
    .address = address ("192.0.2.1:80"),
    .certificate = certificate,
    .record = record,
  };
  const InfGossipStateSeed seed = { .address = address ("[fe80::1%2]:9"), .is_manual = TRUE };

  state->incarnation = 7;
  state->session = G_GUINT64_CONSTANT (1700000000000000);
  g_ptr_array_add (state->peers, inf_record_copy (&inf_gossip_state_peer_type, &peer));
  g_ptr_array_add (state->seeds, inf_record_copy (&inf_gossip_state_seed_type, &seed));
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_gossip_state_type, state);
  g_autoptr (InfGossipState) back = inf_message_decode (&inf_gossip_state_type, bytes, NULL);
  g_assert_cmpuint (back->incarnation, ==, 7);
  g_assert_cmpuint (back->session, ==, state->session);
  g_assert_cmpuint (back->peers->len, ==, 1);
  const InfGossipStatePeer *first = back->peers->pdata[0];
  g_assert_true (inf_address_equal (&first->address, &peer.address));
  g_assert_true (g_bytes_equal (first->certificate, peer.certificate));
  g_assert_true (g_bytes_equal (first->record, peer.record));
  g_assert_cmpuint (back->seeds->len, ==, 1);
  g_assert_true (((InfGossipStateSeed *)back->seeds->pdata[0])->is_manual);
}

static void
test_other_files_are_refused (void)
{
  g_autoptr (GBytes) noise = g_bytes_new_static ("something else", 14);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_message_decode (&inf_gossip_state_type, noise, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/gossip-state/round-trip", test_round_trip);
  g_test_add_func ("/gossip-state/other-files-are-refused", test_other_files_are_refused);
  return g_test_run ();
}
