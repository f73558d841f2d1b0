#include "discovery/identity/inf-enrollment.h"
#include "discovery/identity/inf-grid-command.h"
#include "fuzz-grid.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Decodes the input as the request and the reply of both an enrollment and a grid command. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES] = "fuzzed";
  static InfMembership *founder;
  static InfKeypair *joiner;
  static InfInvite *invite;
  const char *addresses[] = { "192.0.2.1:7848", NULL };
  g_autoptr (InfInviteStore) store = inf_invite_store_new ();
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);

  if (!founder)
    {
      founder = fuzz_membership (1);
      joiner = fuzz_keypair (9);
      invite = inf_invite_new (inf_membership_get_grid (founder),
                               inf_grid_get_founder (inf_membership_get_grid (founder)), addresses,
                               secret, FUZZ_NOW_UNIX_US + G_USEC_PER_SEC);
    }
  const InfInviteTerms once = { G_USEC_PER_SEC, 1, TRUE };
  inf_invite_store_add (store, secret, FUZZ_NOW_UNIX_US, &once, NULL);
  GBytes *reply = inf_enrollment_handle_request (founder, store, bytes, FUZZ_NOW_UNIX_US, NULL);
  g_clear_pointer (&reply, g_bytes_unref);
  inf_membership_unref (inf_enrollment_accept (joiner, invite, bytes, FUZZ_NOW_UNIX_US, NULL));

  InfGridCommand command;
  if (inf_grid_command_decode (bytes, &command, NULL))
    g_bytes_unref (inf_grid_command_execute (
        &command, inf_keypair_get_peer_id (inf_membership_get_keypair (founder)), founder, store,
        addresses, FUZZ_NOW_UNIX_US, NULL));
  for (InfGridCommandVerb verb = 0; verb <= INF_GRID_COMMAND_WITHDRAW; verb++)
    {
      GVariant *decoded = inf_grid_command_decode_reply (verb, bytes, NULL);
      g_clear_pointer (&decoded, g_variant_unref);
    }
  return 0;
}
