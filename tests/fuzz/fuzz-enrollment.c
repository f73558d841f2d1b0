#include "common/record/inf-message.h"
#include "discovery/identity/inf-enrollment.h"
#include "fuzz-grid.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Decodes the input as the request and the reply of an enrollment. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES] = "fuzzed";
  static InfMembership *founder;
  static InfKeypair *joiner;
  static InfInvite *invite;
  const char *addresses[] = { "192.0.2.1:7848", NULL };
  g_autoptr (InfInviteStore) store = inf_record_new (&inf_invite_store_type);
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);

  if (!founder)
    {
      founder = fuzz_membership (1);
      joiner = fuzz_keypair (9);
      invite = inf_invite_new (inf_membership_get_grid (founder),
                               &inf_membership_get_grid (founder)->founder, addresses, secret,
                               FUZZ_NOW_UNIX_US + G_USEC_PER_SEC);
    }
  const InfInviteTerms once = { G_USEC_PER_SEC, 1, TRUE };
  inf_invite_store_add (store, secret, FUZZ_NOW_UNIX_US, &once, NULL);
  inf_record_unref (inf_message_decode (&inf_enrollment_request_type, bytes, NULL));
  inf_record_unref (inf_enrollment_admit (founder, store, bytes, FUZZ_NOW_UNIX_US, NULL));
  g_autoptr (InfEnrollmentReply) reply
      = inf_message_decode (&inf_enrollment_reply_type, bytes, NULL);
  if (reply)
    inf_membership_unref (inf_enrollment_accept (joiner, invite, reply, FUZZ_NOW_UNIX_US, NULL));
  return 0;
}
