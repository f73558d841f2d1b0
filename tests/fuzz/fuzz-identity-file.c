#include "discovery/identity/inf-identity-file.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted identity file re-encodes to the same bytes. Unlocking is not fuzzed: it is slow
 * by design, and only data that libsodium has authenticated is decoded. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfIdentityFile) file = inf_identity_file_parse (bytes, NULL);

  if (!file)
    return 0;
  g_assert (!file->keypair != !file->sealed);
  g_autoptr (GBytes) encoded = inf_identity_file_encode (file);
  g_assert (g_bytes_equal (encoded, bytes));
  return 0;
}
