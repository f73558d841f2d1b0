#include "results/inf-result-manifest.h"

#include "libinfinity/spec/inf-job-name.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (InfResultManifest) manifest
      = inf_result_manifest_from_json ((const char *)data, (gssize)size_bytes, NULL);

  if (!manifest)
    return 0;
  for (guint i = 0; i < manifest->outputs->len; i++)
    g_assert_true (inf_job_path_is_safe (
        ((InfResultManifestOutput *)manifest->outputs->pdata[i])->entry.path));
  g_autofree char *json = inf_result_manifest_to_json (manifest);
  g_autoptr (InfResultManifest) round_trip = inf_result_manifest_from_json (json, -1, NULL);
  g_assert_nonnull (round_trip);
  return 0;
}
