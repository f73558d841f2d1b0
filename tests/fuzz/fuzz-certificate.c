#include "discovery/identity/inf-statement-batch.h"
#include "fuzz-grid.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted certificate can be checked, and returns the bytes that it was parsed from. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static InfMembership *membership;
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfCertificate) certificate = inf_certificate_from_bytes (bytes, NULL);

  if (!membership)
    membership = fuzz_membership (1);
  if (certificate)
    {
      g_assert (g_bytes_equal (certificate->bytes, bytes));
      inf_membership_check_certificate (membership, certificate, NULL);
    }
  inf_membership_merge (membership, bytes, FUZZ_NOW_UNIX_US, NULL, NULL);
  g_bytes_unref (
      inf_statement_batch_select (inf_membership_get_statements (membership), bytes, NULL));
  return 0;
}
