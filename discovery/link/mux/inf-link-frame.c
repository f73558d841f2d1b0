#include "discovery/link/mux/inf-link-frame.h"

#include "common/inf-error.h"
#include "common/inf-little-endian.h"

#include <string.h>

/* A frame is a 9-byte header followed by a body:
 *
 *   body length (32 bits)   type (8 bits)   stream id (32 bits)   body
 *
 * Data bodies are passed to the callback in pieces as they arrive, without copying. All other
 * bodies are short and are buffered until they are complete. */
struct _InfLinkFrameParser
{
  InfLinkFrameFunc func;
  gpointer user_data;
  guint8 header_bytes[INF_LINK_FRAME_HEADER_BYTES];
  gsize n_header_bytes;
  InfLinkFrameHeader header; /* valid once the whole header has been read */
  gsize body_left;
  GByteArray *body;
};

/**
 * inf_link_frame_parser_new:
 * @func: receives each frame; must not free the parser
 *
 * Returns: (transfer full): a new parser
 */
InfLinkFrameParser *
inf_link_frame_parser_new (InfLinkFrameFunc func, gpointer user_data)
{
  InfLinkFrameParser *parser = g_new0 (InfLinkFrameParser, 1);

  parser->func = func;
  parser->user_data = user_data;
  parser->body = g_byte_array_new ();
  return parser;
}

void
inf_link_frame_parser_free (InfLinkFrameParser *parser)
{
  if (!parser)
    return;
  g_byte_array_unref (parser->body);
  g_free (parser);
}

/* Returns the required body length for @type, or -1 if the length is variable. */
static int
fixed_body_bytes (InfLinkFrameType type)
{
  switch (type)
    {
    case INF_LINK_FRAME_ACCEPT:
    case INF_LINK_FRAME_CLOSE:
    case INF_LINK_FRAME_PING:
    case INF_LINK_FRAME_PONG:
    case INF_LINK_FRAME_END:
      return 0;
    case INF_LINK_FRAME_CREDIT:
      return 4;
    case INF_LINK_FRAME_ACK:
      return 8;
    default:
      return -1;
    }
}

static gboolean
parse_header (InfLinkFrameParser *parser, GError **error)
{
  InfLinkFrameHeader *header = &parser->header;

  header->body_bytes = inf_le_read (parser->header_bytes, 4);
  header->type = parser->header_bytes[4];
  header->stream_id = inf_le_read (parser->header_bytes + 5, 4);
  if (header->type < INF_LINK_FRAME_OPEN || header->type > INF_LINK_FRAME_ACK)
    return inf_error_set (error, INF_ERROR_INVALID, "unknown link frame type %u", header->type);
  int fixed = fixed_body_bytes (header->type);
  if (header->body_bytes > INF_LINK_FRAME_MAX_BODY_BYTES
      || (fixed >= 0 && header->body_bytes != (guint32)fixed))
    return inf_error_set (error, INF_ERROR_INVALID, "link frame of type %u has invalid length %u",
                          header->type, header->body_bytes);
  parser->body_left = header->body_bytes;
  g_byte_array_set_size (parser->body, 0);
  return TRUE;
}

static gboolean
read_header (InfLinkFrameParser *parser, const guint8 **data, gsize *size_bytes, GError **error)
{
  gsize wanted = INF_LINK_FRAME_HEADER_BYTES - parser->n_header_bytes;
  gsize n = MIN (wanted, *size_bytes);

  memcpy (parser->header_bytes + parser->n_header_bytes, *data, n);
  parser->n_header_bytes += n;
  *data += n;
  *size_bytes -= n;
  return n < wanted || parse_header (parser, error);
}

static gboolean
read_body (InfLinkFrameParser *parser, const guint8 **data, gsize *size_bytes, GError **error)
{
  const guint8 *piece = *data;
  gsize n = MIN (parser->body_left, *size_bytes);

  *data += n;
  *size_bytes -= n;
  parser->body_left -= n;
  if (parser->header.type == INF_LINK_FRAME_DATA)
    return n == 0 || parser->func (&parser->header, piece, n, parser->user_data, error);
  if (parser->body_left == 0 && n == parser->header.body_bytes)
    return parser->func (&parser->header, piece, n, parser->user_data, error);
  g_byte_array_append (parser->body, piece, n);
  return parser->body_left > 0
         || parser->func (&parser->header, parser->body->data, parser->body->len, parser->user_data,
                          error);
}

/**
 * inf_link_frame_parser_feed:
 * @data: (array length=size_bytes): the next untrusted bytes
 * @error: #INF_ERROR_INVALID, or the callback's error
 *
 * Returns: %FALSE if the input is malformed or the callback failed; the parser must not be fed
 *   again after that
 */
gboolean
inf_link_frame_parser_feed (InfLinkFrameParser *parser, const guint8 *data, gsize size_bytes,
                            GError **error)
{
  while (size_bytes > 0)
    {
      if (parser->n_header_bytes < INF_LINK_FRAME_HEADER_BYTES
          && !read_header (parser, &data, &size_bytes, error))
        return FALSE;
      if (parser->n_header_bytes < INF_LINK_FRAME_HEADER_BYTES)
        return TRUE;
      if ((size_bytes > 0 || parser->body_left == 0)
          && !read_body (parser, &data, &size_bytes, error))
        return FALSE;
      if (parser->body_left == 0)
        parser->n_header_bytes = 0;
    }
  return TRUE;
}

void
inf_link_frame_write_header (const InfLinkFrameHeader *header,
                             guint8 ret_bytes[INF_LINK_FRAME_HEADER_BYTES])
{
  inf_le_write (ret_bytes, 4, header->body_bytes);
  ret_bytes[4] = header->type;
  inf_le_write (ret_bytes + 5, 4, header->stream_id);
}
