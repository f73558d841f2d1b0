#include "grid/chat/inf-chat-frame.h"

#include "common/inf-error.h"

#include <string.h>

#define LENGTH_SIZE_BYTES 4
#define MAX_PROFILE_BYTES 512
/* In the year 6536, so that clients can format every time. */
#define MAX_TIME_UNIX_US (G_GINT64_CONSTANT (1) << 57)

struct _InfChatParser
{
  GByteArray *pending; /* received data: at most one partial frame plus the last read */
  gsize n_taken;       /* bytes of @pending already returned as frames */
};

static const InfField enter_fields[] = {
  { "certificate", INF_BYTES (InfChatFrame, certificate) },
  { "profile", INF_BYTES (InfChatFrame, profile), .max = MAX_PROFILE_BYTES },
  { "session", INF_UINT64 (InfChatFrame, session) },
  { "resumes", INF_BOOLEAN (InfChatFrame, resumes) },
  { "after", INF_UINT64 (InfChatFrame, number) },
};
static const InfField welcome_fields[] = { { "last", INF_UINT64 (InfChatFrame, number) } };
static const InfField entry_fields[] = {
  { "number", INF_UINT64 (InfChatFrame, number), .min = 1, .max = G_MAXINT64 },
  { "time", INF_INT64 (InfChatFrame, time_unix_us), .min = 1, .max = MAX_TIME_UNIX_US },
  { "message", INF_BYTES (InfChatFrame, message) },
  { "certificate", INF_BYTES (InfChatFrame, certificate) },
};
static const InfField presence_fields[] = {
  { "certificate", INF_BYTES (InfChatFrame, certificate) },
  { "profile", INF_BYTES (InfChatFrame, profile), .max = MAX_PROFILE_BYTES },
  { "present", INF_BOOLEAN (InfChatFrame, is_present) },
};
static const InfField send_fields[] = { { "message", INF_BYTES (InfChatFrame, message) } };
static const InfField typing_fields[] = { { "member", INF_FIXED_BYTES (InfChatFrame, member) } };
static const InfField profile_fields[]
    = { { "profile", INF_BYTES (InfChatFrame, profile), .max = MAX_PROFILE_BYTES } };
static const InfField refused_fields[] = {
  { "number", INF_UINT64 (InfChatFrame, number) },
  { "reason", INF_STRING (InfChatFrame, reason) },
};
static const InfField goodbye_fields[] = {
  { "code", INF_STRING (InfChatFrame, code) },
  { "reason", INF_STRING (InfChatFrame, reason) },
};
static const InfField direct_reply_fields[] = {
  { "retry", INF_BOOLEAN (InfChatFrame, should_retry) },
  { "reason", INF_STRING (InfChatFrame, reason) },
};

#define FRAME_FIELDS(table)                                                                        \
  INF_FIELDS (InfChatFrame, table), .max_size_bytes = INF_CHAT_MAX_FRAME_BYTES

const InfRecordType inf_chat_frame_types[] = {
  [INF_CHAT_ENTER] = { "chat enter", FRAME_FIELDS (enter_fields) },
  [INF_CHAT_WELCOME] = { "chat welcome", FRAME_FIELDS (welcome_fields) },
  [INF_CHAT_ENTRY] = { "chat entry", FRAME_FIELDS (entry_fields) },
  [INF_CHAT_PRESENCE] = { "chat presence", FRAME_FIELDS (presence_fields) },
  [INF_CHAT_SEND] = { "chat send", FRAME_FIELDS (send_fields) },
  [INF_CHAT_TYPING] = { "chat typing", FRAME_FIELDS (typing_fields) },
  [INF_CHAT_PROFILE] = { "chat profile update", FRAME_FIELDS (profile_fields) },
  [INF_CHAT_REFUSED] = { "chat refused", FRAME_FIELDS (refused_fields) },
  [INF_CHAT_GOODBYE] = { "chat goodbye", FRAME_FIELDS (goodbye_fields) },
  [INF_CHAT_DIRECT_REPLY] = { "chat direct reply", FRAME_FIELDS (direct_reply_fields) },
};

/* Returns: (transfer full): the frame, without the length prefix */
GBytes *
inf_chat_frame_encode (const InfChatFrame *frame)
{
  return inf_message_encode (&inf_chat_frame_types[frame->kind], frame);
}

/**
 * inf_chat_frame_decode:
 * @bytes: an untrusted frame of any kind
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the frame
 */
InfChatFrame *
inf_chat_frame_decode (GBytes *bytes, GError **error)
{
  for (InfChatFrameKind kind = 0; kind < INF_CHAT_N_FRAME_KINDS; kind++)
    if (inf_message_has_type (&inf_chat_frame_types[kind], bytes))
      {
        InfChatFrame *frame = inf_message_decode (&inf_chat_frame_types[kind], bytes, error);

        if (frame)
          frame->kind = kind;
        return frame;
      }
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "unknown kind of chat frame");
  return NULL;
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
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "chat frame is too large: %u bytes (limit: %d)", length,
                          INF_CHAT_MAX_FRAME_BYTES);
  if (available < LENGTH_SIZE_BYTES + length)
    return TRUE;
  *ret_frame = g_bytes_new (data + LENGTH_SIZE_BYTES, length);
  parser->n_taken += LENGTH_SIZE_BYTES + length;
  return TRUE;
}
