#include "discovery/files/inf-folder-index.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Whatever is read can be written, and read again. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfFolderIndex) index = inf_folder_index_decode (bytes, NULL);

  if (!index)
    return 0;
  g_autoptr (GBytes) written = inf_folder_index_encode (index);
  g_autoptr (InfFolderIndex) again = inf_folder_index_decode (written, NULL);
  g_assert_cmpstrv (again->roots, index->roots);
  g_assert_cmpuint (g_hash_table_size (again->files), ==, g_hash_table_size (index->files));
  return 0;
}
