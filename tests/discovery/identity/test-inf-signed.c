#include "discovery/identity/inf-signed.h"

typedef struct
{
  guint amount;
} Note;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Note, inf_record_unref)

static const InfField note_fields[] = { { "amount", INF_UINT32 (Note, amount) } };
static const InfRecordType bill_type = { "bill", INF_FIELDS (Note, note_fields) };
static const InfRecordType gift_type = { "gift", INF_FIELDS (Note, note_fields) };

static void
test_only_the_signer_and_type_verify (void)
{
  g_autoptr (InfKeypair) signer = inf_keypair_generate ();
  g_autoptr (InfKeypair) other = inf_keypair_generate ();
  g_autoptr (GBytes) bytes = inf_signed_encode (&bill_type, &(Note){ 7 }, signer);
  g_autoptr (Note) note = inf_signed_decode (&bill_type, bytes, NULL);

  g_assert_cmpuint (note->amount, ==, 7);
  g_assert_true (inf_signed_is_from (&bill_type, bytes, inf_keypair_get_public_key (signer)));
  g_assert_false (inf_signed_is_from (&bill_type, bytes, inf_keypair_get_public_key (other)));
  g_assert_false (inf_signed_is_from (&gift_type, bytes, inf_keypair_get_public_key (signer)));
  g_assert_null (inf_signed_decode (&gift_type, bytes, NULL));
}

static void
test_changed_or_truncated_bytes_are_rejected (void)
{
  g_autoptr (InfKeypair) signer = inf_keypair_generate ();
  const InfPublicKey *key = inf_keypair_get_public_key (signer);
  g_autoptr (GBytes) bytes = inf_signed_encode (&bill_type, &(Note){ 7 }, signer);
  gsize size_bytes = g_bytes_get_size (bytes);

  for (gsize i = 0; i < size_bytes; i++)
    {
      guint8 *data = g_memdup2 (g_bytes_get_data (bytes, NULL), size_bytes);

      data[i] ^= 1;
      g_autoptr (GBytes) changed = g_bytes_new_take (data, size_bytes);
      g_autoptr (GBytes) truncated = g_bytes_new_from_bytes (bytes, 0, i);
      g_assert_false (inf_signed_is_from (&bill_type, changed, key));
      g_assert_false (inf_signed_is_from (&bill_type, truncated, key));
      g_assert_null (inf_signed_decode (&bill_type, truncated, NULL));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/signed/only-the-signer-and-type-verify", test_only_the_signer_and_type_verify);
  g_test_add_func ("/signed/changed-or-truncated-bytes-are-rejected",
                   test_changed_or_truncated_bytes_are_rejected);
  return g_test_run ();
}
