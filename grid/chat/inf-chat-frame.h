#pragma once

#include <glib.h>

/* The size limit of one message's text. */
#define INF_CHAT_MAX_TEXT_BYTES 65536
#define INF_CHAT_MAX_FRAME_BYTES (INF_CHAT_MAX_TEXT_BYTES + 2048)
#define INF_CHAT_NONCE_SIZE_BYTES 32

/* Message kinds for inf_wire_encode(). The numbers 150 to 179 are reserved for chat. The kinds
 * below are for signed objects and for requests between nodes; #InfChatFrame defines the others. */
#define INF_CHAT_KIND_DESCRIPTOR 150
#define INF_CHAT_KIND_MESSAGE 151
#define INF_CHAT_KIND_RESPONSE 152
#define INF_CHAT_KIND_ROOMS 153
#define INF_CHAT_KIND_PAIR 154
#define INF_CHAT_KIND_RUN 155

/**
 * InfChatFrame:
 * @INF_CHAT_CHALLENGE: (ayay) room descriptor, nonce; the room's first frame
 * @INF_CHAT_WELCOME: (b) whether the guest may send messages; ends the initial history and roster
 * @INF_CHAT_ENTRY: (txayay) number, time, message, author's certificate
 * @INF_CHAT_PRESENCE: (ayyxb) certificate, #InfChatTransport, entry time, whether present
 * @INF_CHAT_TYPING: (ay) the id of the member that is typing; empty when a guest sends it
 * @INF_CHAT_DELIVERED: (t) an entry number. From a guest: it has all entries up to this one. From
 *   the room: all guests do
 * @INF_CHAT_REFUSED: (ts) the number of a refused message, reason
 * @INF_CHAT_GOODBYE: (ss) error code, message; the last frame of an orderly disconnect by either
 *   side
 * @INF_CHAT_ENTER: (ayay) certificate, signed response to the challenge
 * @INF_CHAT_SEND: (ay) a signed message
 * @INF_CHAT_RATE_LIMITED: () a direct message exceeded the rate limit and should be resent
 *
 * The frames that a room and its guests exchange, with the GVariant type of each body.
 */
typedef enum
{
  INF_CHAT_CHALLENGE = 160,
  INF_CHAT_WELCOME,
  INF_CHAT_ENTRY,
  INF_CHAT_PRESENCE,
  INF_CHAT_TYPING,
  INF_CHAT_DELIVERED,
  INF_CHAT_REFUSED,
  INF_CHAT_GOODBYE,
  INF_CHAT_ENTER,
  INF_CHAT_SEND,
  INF_CHAT_RATE_LIMITED,
} InfChatFrame;

GBytes *inf_chat_frame_encode (InfChatFrame frame, GVariant *body);
GVariant *inf_chat_frame_decode (GBytes *bytes, InfChatFrame *ret_frame, GError **error);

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

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatParser, inf_chat_parser_free)
