#include "discovery/files/inf-folder-index.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted index survives re-encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfFolderIndex) index = inf_folder_index_decode (bytes, NULL);

  if (!index)
    return 0;
  g_autoptr (GBytes) written = inf_folder_index_encode (index);
  g_autoptr (InfFolderIndex) round_trip = inf_folder_index_decode (written, NULL);
  g_assert_cmpstrv (round_trip->roots, index->roots);
  g_assert_cmpuint (g_hash_table_size (round_trip->files), ==, g_hash_table_size (index->files));
  return 0;
}
