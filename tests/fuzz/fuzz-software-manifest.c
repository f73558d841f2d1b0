#include "grid/software/inf-manifest.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

/* In any accepted manifest, each entry is reached without following a link. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);
  g_autoptr (InfManifest) manifest = inf_manifest_decode (bytes, NULL);

  for (guint i = 0; manifest && i < manifest->entries->len; i++)
    {
      const InfTreeEntry *entry = manifest->entries->pdata[i];
      const InfTreeEntry *resolved = inf_manifest_resolve (manifest, entry->path);

      g_assert_true (entry->kind == INF_ENTRY_LINK || resolved == entry);
    }
  return 0;
}
