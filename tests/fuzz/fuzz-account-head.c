#include "tests/fuzz/fuzz-grid.h"
#include "grid/ledger/inf-account-head.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (1);
  g_autoptr (GBytes) head = g_bytes_new (data, size_bytes);
  g_autoptr (GPtrArray) entries
      = inf_account_head_open (head, inf_keypair_get_peer_id (keypair), NULL);

  g_assert_true (!entries || (entries->len >= 1 && entries->len <= 3));
  return 0;
}
