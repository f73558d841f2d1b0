#include "common/inf-json.h"
#include "common/record/inf-record-json.h"
#include "tests/common/sample-record.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* An accepted record must be within its limits, and must be accepted again after writing. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (JsonObject) object = inf_json_parse_object ((const char *)data, size);

  for (guint i = 0; object && i < G_N_ELEMENTS (sample_types); i++)
    {
      const InfRecordType *type = &sample_types[i];
      g_autoptr (GError) error = NULL;
      g_autoptr (Sample) sample = inf_record_json_read (type, object, &error);

      g_assert_true ((sample == NULL) == (error != NULL));
      if (!sample)
        continue;
      g_assert_true (sample->count >= 1 && sample->count <= 10 && sample->hosts->len <= 2);
      g_autoptr (GVariant) value = g_variant_ref_sink (inf_record_to_variant (type, sample));
      g_autofree char *json = inf_record_json_write (type, value);
      g_autoptr (JsonObject) written = inf_json_parse_object (json, strlen (json));
      g_autoptr (Sample) copy = inf_record_json_read (type, written, &error);
      g_assert_no_error (error);
    }
  return 0;
}
