#include "common/inf-error.h"
#include "grid/lease/inf-lease-protocol.h"
#include "tests/grid/lease/inf-market-fixture.h"

#define EXPIRES_UNIX_US 5000

static const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES] = { 42 };
static InfKeypair *submitter;
static InfPeerId standby = { { 2 } };
static InfPeerId stranger = { { 3 } };

static void
assert_note_denied (GBytes *note, const InfPeerId *caller, gint64 now_unix_us)
{
  g_autoptr (GError) error = NULL;
  InfPeerId signer;

  g_assert_false (inf_standby_note_verify (note, caller, now_unix_us, &signer, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static void
test_note_is_valid_until_it_expires (void)
{
  g_autoptr (GBytes) note = inf_standby_note_sign (submitter, &standby, EXPIRES_UNIX_US);
  InfPeerId signer;

  g_assert_cmpuint (g_bytes_get_size (note), <=, INF_STANDBY_NOTE_MAX_SIZE_BYTES);
  g_assert_true (inf_standby_note_verify (note, &standby, EXPIRES_UNIX_US - 1, &signer, NULL));
  g_assert_true (inf_peer_id_equal (&signer, inf_keypair_get_peer_id (submitter)));
  assert_note_denied (note, &standby, EXPIRES_UNIX_US);
}

static void
test_note_is_useless_to_another_node (void)
{
  g_autoptr (GBytes) note = inf_standby_note_sign (submitter, &standby, EXPIRES_UNIX_US);

  assert_note_denied (note, &stranger, 0);
}

static void
test_note_cannot_name_its_signer (void)
{
  const InfPeerId *own_id = inf_keypair_get_peer_id (submitter);
  g_autoptr (GBytes) note = inf_standby_note_sign (submitter, own_id, EXPIRES_UNIX_US);

  assert_note_denied (note, own_id, 0);
}

static void
test_ticket_names_lease_and_payer (void)
{
  g_autoptr (GBytes) bytes = inf_lease_ticket_sign (submitter, lease_id, &standby);
  g_autoptr (InfLeaseTicket) ticket = inf_lease_ticket_verify (bytes, &standby, NULL);

  g_assert_cmpmem (ticket->lease_id, sizeof ticket->lease_id, lease_id, sizeof lease_id);
  g_assert_cmpmem (&ticket->payer, sizeof ticket->payer, inf_keypair_get_public_key (submitter),
                   sizeof (InfPublicKey));
}

static void
test_ticket_is_useless_to_another_node (void)
{
  g_autoptr (GBytes) bytes = inf_lease_ticket_sign (submitter, lease_id, &standby);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_lease_ticket_verify (bytes, &stranger, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static void
assert_changes_are_noticed (GBytes *original)
{
  gsize size_bytes;
  const guint8 *data = g_bytes_get_data (original, &size_bytes);
  InfPeerId signer;

  for (gsize i = 0; i < size_bytes; i++)
    {
      guint8 *changed = g_memdup2 (data, size_bytes);

      changed[i] ^= 1;
      g_autoptr (GBytes) bytes = g_bytes_new_take (changed, size_bytes);
      g_assert_false (inf_standby_note_verify (bytes, &standby, 0, &signer, NULL));
      g_assert_null (inf_lease_ticket_verify (bytes, &standby, NULL));
    }
}

static void
test_every_changed_byte_is_noticed (void)
{
  g_autoptr (GBytes) note = inf_standby_note_sign (submitter, &standby, EXPIRES_UNIX_US);
  g_autoptr (GBytes) ticket = inf_lease_ticket_sign (submitter, lease_id, &standby);

  assert_changes_are_noticed (note);
  assert_changes_are_noticed (ticket);
}

#define ADD(name, func) g_test_add_func ("/standby-messages/" name, func)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_autoptr (InfKeypair) keypair = fixture_keypair (1);
  submitter = keypair;
  ADD ("note-is-valid-until-it-expires", test_note_is_valid_until_it_expires);
  ADD ("note-is-useless-to-another-node", test_note_is_useless_to_another_node);
  ADD ("note-cannot-name-its-signer", test_note_cannot_name_its_signer);
  ADD ("ticket-names-lease-and-payer", test_ticket_names_lease_and_payer);
  ADD ("ticket-is-useless-to-another-node", test_ticket_is_useless_to_another_node);
  ADD ("every-changed-byte-is-noticed", test_every_changed_byte_is_noticed);
  return g_test_run ();
}
