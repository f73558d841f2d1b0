#include "discovery/files/swarm/inf-chunk-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

#include <string.h>

#define MAX_REQUEST_BYTES 1024
#define REQUEST_TYPE G_VARIANT_TYPE ("(tayayay)")

GBytes *
inf_chunk_request_encode (const InfChunkRequest *request)
{
  GVariant *id = inf_wire_variant_from_data (&request->object.id, sizeof (InfObjectId));
  GVariant *ticket = inf_wire_variant_from_data (&request->ticket,
                                                 request->is_to_leecher ? sizeof (InfObjectId) : 0);
  GVariant *seeder = inf_wire_variant_from_data (&request->seeder,
                                                 request->is_to_leecher ? sizeof (InfPeerId) : 0);

  return inf_wire_encode (
      INF_KIND_CHUNK_REQUEST,
      g_variant_new ("(t@ay@ay@ay)", request->object.size_bytes, id, ticket, seeder));
}

/**
 * inf_chunk_request_decode:
 * @ret_request: (out): unchanged on failure
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_chunk_request_decode (InfChunkRequest *ret_request, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_CHUNK_REQUEST, REQUEST_TYPE, MAX_REQUEST_BYTES, error);
  g_autoptr (GVariant) id = NULL;
  g_autoptr (GVariant) ticket = NULL;
  g_autoptr (GVariant) seeder = NULL;
  InfChunkRequest request = { 0 };

  if (!body)
    return FALSE;
  g_variant_get (body, "(t@ay@ay@ay)", &request.object.size_bytes, &id, &ticket, &seeder);
  request.is_to_leecher = g_variant_get_size (ticket) > 0;
  if (!inf_object_is_chunked (request.object.size_bytes)
      || g_variant_get_size (id) != sizeof (InfObjectId)
      || (request.is_to_leecher && g_variant_get_size (ticket) != sizeof (InfObjectId))
      || g_variant_get_size (seeder) != (request.is_to_leecher ? sizeof (InfPeerId) : 0))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "invalid chunk request");
      return FALSE;
    }
  g_variant_store (id, &request.object.id);
  if (request.is_to_leecher)
    {
      g_variant_store (ticket, &request.ticket);
      g_variant_store (seeder, &request.seeder);
    }
  *ret_request = request;
  return TRUE;
}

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
