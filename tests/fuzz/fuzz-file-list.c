#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/spec/inf-job-name.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

/* Any accepted list has only safe paths and survives re-encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);
  g_autoptr (InfFileList) list = inf_file_list_decode (bytes, NULL);

  for (guint i = 0; list && i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];
      g_assert_true (inf_job_path_is_safe (file->path));
      g_assert_cmpint (file->kind == INF_ENTRY_LINK, ==, file->target != NULL);
    }
  for (guint i = 0; list && i < list->removed->len; i++)
    g_assert_true (inf_job_path_is_safe (list->removed->pdata[i]));
  if (list)
    {
      g_autoptr (GBytes) sent = inf_file_list_encode (list);
      g_autoptr (InfFileList) round_trip = inf_file_list_decode (sent, NULL);
      g_assert_nonnull (round_trip);
    }
  return 0;
}
