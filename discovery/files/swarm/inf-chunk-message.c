#include "discovery/files/swarm/inf-chunk-message.h"

#include <string.h>

static gboolean
check_request (gpointer record, GError **error)
{
  if (!inf_object_is_chunked (((InfChunkRequest *)record)->object.size_bytes))
    return inf_field_reject (error, "an object of this size has no chunks");
  return TRUE;
}

static const InfField request_fields[] = {
  { "object", INF_RECORD (InfChunkRequest, object, inf_object_type) },
  { "to-leecher", INF_BOOLEAN (InfChunkRequest, is_to_leecher) },
  { "ticket", INF_FIXED_BYTES (InfChunkRequest, ticket) },
  { "seeder", INF_FIXED_BYTES (InfChunkRequest, seeder) },
};
const InfRecordType inf_chunk_request_type
    = { "chunk request", INF_FIELDS (InfChunkRequest, request_fields), .check = check_request };

void
inf_chunk_frame_encode (const InfChunkFrame *frame, guint8 ret_head[INF_CHUNK_FRAME_BYTES])
{
  const guint32 words[] = { GUINT32_TO_LE (frame->type), GUINT32_TO_LE (frame->number),
                            GUINT32_TO_LE (frame->body_bytes) };

  memcpy (ret_head, words, sizeof words);
}

static gboolean
is_possible (const InfChunkFrame *frame, guint n_chunks)
{
  switch (frame->type)
    {
    case INF_CHUNK_LIST:
      return frame->number <= n_chunks && frame->body_bytes == n_chunks * INF_SHA256_SIZE_BYTES;
    case INF_CHUNK_ASSIGN:
      return frame->body_bytes % sizeof (InfPeerId) == 0
             && frame->body_bytes <= INF_MAX_NEIGHBORS * sizeof (InfPeerId);
    case INF_CHUNK_DATA:
      return frame->number == 0 && frame->body_bytes > 0 && frame->body_bytes <= INF_CHUNK_BYTES;
    case INF_CHUNK_HOLE:
      return frame->body_bytes == 0 && frame->number > 0 && frame->number <= INF_CHUNK_BYTES;
    case INF_CHUNK_HAVE:
    case INF_CHUNK_JOIN:
    case INF_CHUNK_REQUEST:
      return frame->body_bytes == 0 && frame->number < n_chunks;
    }
  return FALSE;
}

/**
 * inf_chunk_frame_decode:
 * @ret_frame: (out): unchanged on failure
 * @head: untrusted
 * @size_bytes: the size of the channel's object
 *
 * Returns: whether the header is valid for that object
 */
gboolean
inf_chunk_frame_decode (InfChunkFrame *ret_frame, const guint8 head[INF_CHUNK_FRAME_BYTES],
                        guint64 size_bytes)
{
  guint32 words[3];

  memcpy (words, head, sizeof words);
  InfChunkFrame frame
      = { GUINT32_FROM_LE (words[0]), GUINT32_FROM_LE (words[1]), GUINT32_FROM_LE (words[2]) };
  if (!is_possible (&frame, inf_chunk_count (size_bytes)))
    return FALSE;
  *ret_frame = frame;
  return TRUE;
}
