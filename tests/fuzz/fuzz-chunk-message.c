#include "discovery/files/swarm/inf-chunk-message.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Decodes the input both as a channel header and as a frame header. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  guint8 round_trip[INF_CHUNK_FRAME_BYTES];
  g_autoptr (InfChunkRequest) request = inf_message_decode (&inf_chunk_request_type, bytes, NULL);
  InfChunkFrame frame;

  if (request)
    g_assert_true (inf_object_is_chunked (request->object.size_bytes));
  if (size < sizeof round_trip || !inf_chunk_frame_decode (&frame, data, INF_CHUNKED_MIN_BYTES + 1))
    return 0;
  g_assert_cmpuint (frame.body_bytes, <=, INF_CHUNK_BYTES);
  inf_chunk_frame_encode (&frame, round_trip);
  g_assert_cmpmem (round_trip, sizeof round_trip, data, sizeof round_trip);
  return 0;
}
