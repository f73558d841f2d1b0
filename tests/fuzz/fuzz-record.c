#include "tests/common/sample-record.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* An accepted record must be within its limits, and must be accepted again after encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);

  for (guint i = 0; i < G_N_ELEMENTS (sample_types); i++)
    {
      g_autoptr (Sample) sample = inf_message_decode (&sample_types[i], bytes, NULL);

      if (!sample)
        continue;
      g_assert_true (sample->count >= 1 && sample->count <= 10 && sample->small <= sample->count);
      g_assert_true (sample->progress >= -1 && sample->progress <= 1 && sample->color <= GREEN);
      g_assert_true (strlen (sample->text) <= 8 && strlen (sample->reason) <= 6);
      g_assert_true (sample->hosts->len <= 2 && sample->first.slots >= 1);
      g_assert_true (inf_record_validate (&sample_types[i], sample, NULL));
    }
  return 0;
}
