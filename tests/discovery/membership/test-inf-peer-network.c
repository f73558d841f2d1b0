#include "discovery/membership/inf-peer-network.h"

#include "common/inf-tree.h"

/* This program links only discovery/, to show that joining needs no daemon. */

static void
on_joined (GObject *source, GAsyncResult *result, gpointer ret_result)
{
  *(GAsyncResult **)ret_result = g_object_ref (result);
}

static InfPeerNetwork *
start_network (InfMembership *membership, const char *dir)
{
  g_autoptr (GError) error = NULL;
  InfPeerNetwork *network = inf_peer_network_new (membership, 0, dir, &error);

  g_assert_no_error (error);
  inf_gossip_set_multicast (network->gossip, FALSE);
  inf_peer_network_start (network, &error);
  g_assert_no_error (error);
  return network;
}

static void
join_and_meet (const char *oak_dir, const char *elm_dir)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GAsyncResult) result = NULL;
  g_auto (GStrv) addresses = NULL;
  g_autoptr (InfKeypair) oak_key = inf_keypair_generate ();
  g_autoptr (InfKeypair) elm_key = inf_keypair_generate ();
  g_autoptr (InfMembership) founder = inf_membership_create_grid (
      oak_key, NULL, "lab", "oak", &(InfGridCredits){ 0 }, g_get_real_time (), &error);
  g_autoptr (InfPeerNetwork) oak = start_network (founder, oak_dir);
  g_autoptr (InfInvite) invite = inf_enrollment_service_invite (
      oak->enrollment, &(InfInviteTerms){ .n_uses = 1, .lifetime_us = G_TIME_SPAN_HOUR }, &error);
  g_assert_no_error (error);

  g_autofree char *token = inf_invite_to_text (invite);
  inf_enrollment_join_async (elm_key, token, "elm", on_joined, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_autoptr (InfMembership) member = inf_enrollment_join_finish (result, &addresses, &error);
  g_assert_no_error (error);

  g_autoptr (InfPeerNetwork) elm = start_network (member, elm_dir);
  g_assert_true (inf_gossip_add_invited_address (elm->gossip, addresses[0], NULL));
  while (!inf_gossip_has_alive_peers (oak->gossip) || !inf_gossip_has_alive_peers (elm->gossip))
    g_main_context_iteration (NULL, TRUE);

  inf_peer_network_stop (elm);
  while (inf_gossip_has_alive_peers (oak->gossip))
    g_main_context_iteration (NULL, TRUE);
}

static void
test_join (void)
{
  g_autofree char *oak_dir = g_dir_make_tmp ("infinity-test-XXXXXX", NULL);
  g_autofree char *elm_dir = g_dir_make_tmp ("infinity-test-XXXXXX", NULL);

  join_and_meet (oak_dir, elm_dir);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  g_assert_true (inf_tree_remove (oak_dir, NULL));
  g_assert_true (inf_tree_remove (elm_dir, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/peer-network/join", test_join);
  return g_test_run ();
}
