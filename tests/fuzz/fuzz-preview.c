#include "widgets/preview/inf-preview-kind.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *file, gsize n_bytes)
{
  const char *mime_type;
  guint width;
  guint height;
  InfPreviewKind kind = inf_preview_kind_guess (file, n_bytes, file, n_bytes, &mime_type);

  g_assert ((kind == INF_PREVIEW_PICTURE) == (mime_type != NULL));
  g_assert ((kind == INF_PREVIEW_EMPTY) == (n_bytes == 0));
  if (kind == INF_PREVIEW_NUMBER)
    g_assert (inf_preview_kind_count_digits (file, n_bytes, file, n_bytes, n_bytes) <= n_bytes);
  inf_preview_kind_get_netpbm_size (file, n_bytes, &width, &height);
  return 0;
}
