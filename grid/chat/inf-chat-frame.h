#pragma once

#include "common/record/inf-message.h"
#include "discovery/identity/inf-keypair.h"

/* The size limit of one message's text. */
#define INF_CHAT_MAX_TEXT_BYTES 65536
#define INF_CHAT_MAX_FRAME_BYTES (INF_CHAT_MAX_TEXT_BYTES + 2048)
#define INF_CHAT_ROOM_ID_SIZE_BYTES 32

/**
 * InfChatFrameKind:
 * @INF_CHAT_ENTER: the guest's first frame, with its certificate and profile
 * @INF_CHAT_WELCOME: ends the history and the member list; has the number of the last entry
 * @INF_CHAT_ENTRY: a message, its position and time, and its author's certificate
 * @INF_CHAT_PRESENCE: a member has entered, left or changed its profile
 * @INF_CHAT_SEND: a signed message
 * @INF_CHAT_TYPING: a member is typing; the room ignores the id that a guest sends
 * @INF_CHAT_PROFILE: the guest has a new display name
 * @INF_CHAT_REFUSED: the message with this number was refused
 * @INF_CHAT_GOODBYE: the last frame of an orderly disconnect by either side
 * @INF_CHAT_DIRECT_REPLY: the outcome of a direct message, which was delivered if there is no
 *   reason
 */
typedef enum
{
  INF_CHAT_ENTER,
  INF_CHAT_WELCOME,
  INF_CHAT_ENTRY,
  INF_CHAT_PRESENCE,
  INF_CHAT_SEND,
  INF_CHAT_TYPING,
  INF_CHAT_PROFILE,
  INF_CHAT_REFUSED,
  INF_CHAT_GOODBYE,
  INF_CHAT_DIRECT_REPLY,
  INF_CHAT_N_FRAME_KINDS,
} InfChatFrameKind;

/**
 * InfChatFrame:
 * @time_unix_us: when the room accepted the message
 * @session: identifies a guest across reconnects and transports
 * @resumes: the guest has all entries up to @number, and wants those that follow
 * @code: the name of an #InfError
 * @should_retry: the direct message should be sent again
 *
 * A frame between a room and a guest. Each kind has its own field table, which selects the members
 * that it uses. The others are zero.
 */
typedef struct
{
  InfChatFrameKind kind;
  GBytes *certificate;
  GBytes *profile;
  GBytes *message;
  InfPeerId member;
  guint64 session;
  guint64 number;
  gint64 time_unix_us;
  const char *code;
  const char *reason;
  gboolean resumes;
  gboolean is_present;
  gboolean should_retry;
} InfChatFrame;

extern const InfRecordType inf_chat_frame_types[INF_CHAT_N_FRAME_KINDS];

GBytes *inf_chat_frame_encode (const InfChatFrame *frame);
InfChatFrame *inf_chat_frame_decode (GBytes *bytes, GError **error);

/**
 * InfChatParser:
 *
 * Splits a byte stream into frames. Each frame is preceded by its length, 32 bits little-endian.
 */
typedef struct _InfChatParser InfChatParser;

InfChatParser *inf_chat_parser_new (void);
void inf_chat_parser_free (InfChatParser *parser);
void inf_chat_parser_push (InfChatParser *parser, const void *data, gsize size_bytes);
gboolean inf_chat_parser_pop (InfChatParser *parser, GBytes **ret_frame, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatFrame, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatParser, inf_chat_parser_free)
