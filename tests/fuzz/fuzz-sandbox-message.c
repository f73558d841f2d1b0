#include "grid/runtime/sandbox/inf-sandbox-message.h"

#include "common/inf-error.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static void
decode (const InfRecordType *const *types, GBytes *bytes)
{
  for (; *types; types++)
    {
      g_autoptr (GError) error = NULL;
      gpointer record = inf_message_decode (*types, bytes, &error);

      g_assert_true (record != NULL || error->domain == INF_ERROR);
      inf_record_unref (record);
    }
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);

  decode ((const InfRecordType *[]){ &inf_sandbox_config_type, NULL }, bytes);
  decode (inf_sandbox_request_types, bytes);
  decode (inf_sandbox_event_types, bytes);
  return 0;
}
