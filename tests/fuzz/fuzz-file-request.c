#include "discovery/files/inf-file-messages.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (GError) error = NULL;
  g_autoptr (GArray) ids = inf_file_request_decode (bytes, &error);

  g_assert_true ((ids != NULL) == (error == NULL));
  if (!ids)
    return 0;
  /* Any accepted request survives re-encoding. */
  g_autofree InfObject *objects = g_new0 (InfObject, ids->len);
  for (guint i = 0; i < ids->len; i++)
    objects[i].id = g_array_index (ids, InfObjectId, i);
  g_autoptr (GBytes) round_trip = inf_file_request_encode (objects, ids->len);
  g_autoptr (GArray) same = inf_file_request_decode (round_trip, NULL);
  g_assert_cmpmem (same->data, same->len * sizeof (InfObjectId), ids->data,
                   ids->len * sizeof (InfObjectId));
  return 0;
}
