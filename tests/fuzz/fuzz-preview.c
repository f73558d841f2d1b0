#include "widgets/preview/inf-csv.h"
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

  g_autoptr (GBytes) bytes = g_bytes_new_static (file, n_bytes);
  g_autoptr (InfCsv) csv = inf_csv_parse ("a.csv", bytes, n_bytes % 2 == 0);
  for (guint column = 0; csv && column < csv->n_columns; column++)
    {
      g_assert (g_utf8_validate (inf_csv_get_cell (csv, 0, column), -1, NULL));
      g_assert (g_utf8_validate (csv->columns[column].label, -1, NULL));
    }
  return 0;
}
