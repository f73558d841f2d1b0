#include "common/record/inf-message.h"
#include "grid/credits/inf-pair-record.h"
#include "tests/grid/lease/inf-market-fixture.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Signing the next total of a valid record must give a valid record with the same sums. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfPairRecord) record = inf_message_decode (&inf_pair_record_type, bytes, NULL);

  if (!record || !inf_pair_record_verify (record, &record->pair.grid, &record->pair.host, NULL))
    return 0;
  g_autoptr (InfKeypair) payer = fixture_keypair (1);
  g_autoptr (GBytes) total = inf_pair_record_sign_total (record, payer);
  g_autoptr (InfPairRecord) settled = inf_pair_record_apply_total (record, total, NULL);
  if (!settled)
    return 0;
  InfPairSums before = inf_pair_record_sum (record), after = inf_pair_record_sum (settled);
  g_assert_true (inf_record_validate (&inf_pair_record_type, settled, NULL));
  g_assert_cmpuint (after.paid_ucredits, ==, before.paid_ucredits);
  g_assert_cmpuint (after.reserved_ucredits, ==, before.reserved_ucredits);
  return 0;
}
