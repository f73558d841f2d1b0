#include "grid/chat/inf-chat-frame.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

#include <string.h>

#define LENGTH_SIZE_BYTES 4

struct _InfChatParser
{
  GByteArray *pending; /* received data: at most one partial frame plus the last read */
  gsize n_taken;       /* bytes of @pending already returned as frames */
};

static const GVariantType *
type_of (guint8 kind)
{
  static const char *const types[] = {
    "(ayay)", "(b)", "(txayay)", "(ayyxb)", "(ay)", "(t)", "(ts)", "(ss)", "(ayay)", "(ay)", "()",
  };

  if (kind < INF_CHAT_CHALLENGE || kind > INF_CHAT_RATE_LIMITED)
    return NULL;
  return G_VARIANT_TYPE (types[kind - INF_CHAT_CHALLENGE]);
}

/**
 * inf_chat_frame_encode:
 * @body: of the type given in #InfChatFrame; a floating reference is consumed
 *
 * Returns: (transfer full): the frame, without the length prefix
 */
GBytes *
inf_chat_frame_encode (InfChatFrame frame, GVariant *body)
{
  return inf_wire_encode ((guint8)frame, body);
}

/**
 * inf_chat_frame_decode:
 * @bytes: untrusted input
 * @ret_frame: (out): the frame's kind; unchanged on failure
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the body, of the type given in #InfChatFrame
 */
GVariant *
inf_chat_frame_decode (GBytes *bytes, InfChatFrame *ret_frame, GError **error)
{
  gsize size;
  const guint8 *data = g_bytes_get_data (bytes, &size);
  const GVariantType *type = NULL;
  guint8 kind;

  if (inf_wire_peek_kind (data, size, &kind))
    type = type_of (kind);
  if (!type)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "unknown kind of chat frame");
      return NULL;
    }
  GVariant *body = inf_wire_decode (bytes, kind, type, INF_CHAT_MAX_FRAME_BYTES, error);
  if (body)
    *ret_frame = kind;
  return body;
}

InfChatParser *
inf_chat_parser_new (void)
{
  InfChatParser *parser = g_new0 (InfChatParser, 1);

  parser->pending = g_byte_array_new ();
  return parser;
}

void
inf_chat_parser_free (InfChatParser *parser)
{
  if (!parser)
    return;
  g_byte_array_unref (parser->pending);
  g_free (parser);
}

void
inf_chat_parser_push (InfChatParser *parser, const void *data, gsize size_bytes)
{
  if (parser->n_taken)
    g_byte_array_remove_range (parser->pending, 0, (guint)parser->n_taken);
  parser->n_taken = 0;
  g_byte_array_append (parser->pending, data, (guint)size_bytes);
}

/**
 * inf_chat_parser_pop:
 * @ret_frame: (out) (transfer full) (nullable): the next frame, or %NULL if it is incomplete
 * @error: #INF_ERROR_TOO_LARGE
 *
 * Returns: %FALSE if the stream is invalid, in which case no more frames can be read
 */
gboolean
inf_chat_parser_pop (InfChatParser *parser, GBytes **ret_frame, GError **error)
{
  const guint8 *data = parser->pending->data + parser->n_taken;
  gsize available = parser->pending->len - parser->n_taken;
  guint32 length;

  *ret_frame = NULL;
  if (available < LENGTH_SIZE_BYTES)
    return TRUE;
  memcpy (&length, data, sizeof length);
  length = GUINT32_FROM_LE (length);
  if (length > INF_CHAT_MAX_FRAME_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "chat frame is too large: %u bytes (limit: %d)", length,
                   INF_CHAT_MAX_FRAME_BYTES);
      return FALSE;
    }
  if (available < LENGTH_SIZE_BYTES + length)
    return TRUE;
  *ret_frame = g_bytes_new (data + LENGTH_SIZE_BYTES, length);
  parser->n_taken += LENGTH_SIZE_BYTES + length;
  return TRUE;
}
