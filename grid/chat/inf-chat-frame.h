#pragma once

#include <glib.h>

/* Of one message; whoever has more to say says it in two. */
#define INF_CHAT_MAX_TEXT_BYTES 65536
#define INF_CHAT_MAX_FRAME_BYTES (INF_CHAT_MAX_TEXT_BYTES + 2048)
#define INF_CHAT_NONCE_SIZE_BYTES 32

/* Kinds for inf_wire_encode(); this folder has 150 to 179. Those that are signed or go by calls: */
#define INF_CHAT_KIND_CHARTER 150
#define INF_CHAT_KIND_MESSAGE 151
#define INF_CHAT_KIND_ANSWER 152
#define INF_CHAT_KIND_ROOMS 153
#define INF_CHAT_KIND_PAIR 154
#define INF_CHAT_KIND_RUN 155

/**
 * InfChatFrame:
 * @INF_CHAT_CHALLENGE: (ayay) charter, nonce: the first word of a room to a guest
 * @INF_CHAT_WELCOME: (b) the guest is in, and may or may not write: entries and persons before this
 *   were there already, what follows is new
 * @INF_CHAT_ENTRY: (txayay) number, time, message, its author's certificate
 * @INF_CHAT_PERSON: (ayyxb) certificate, #InfChatWay, since when, whether they are there
 * @INF_CHAT_TYPING: (ay) who types; nobody's id from a guest, who means itself
 * @INF_CHAT_REACHED: (t) from a guest: it has all up to that entry; from the room: so has everybody
 * @INF_CHAT_REFUSED: (ts) the message of that number was not taken, and why
 * @INF_CHAT_GOODBYE: (ss) an error's code and message: the room sends nothing more; from a guest:
 * it leaves, and isn't lost
 * @INF_CHAT_ENTER: (ayay) certificate, signed answer to the challenge
 * @INF_CHAT_SAY: (ay) a signed message
 * @INF_CHAT_RATE_LIMITED: () a direct message came too early and should be sent again
 *
 * What a room and its guests say to each other, with the type of each body.
 */
typedef enum
{
  INF_CHAT_CHALLENGE = 160,
  INF_CHAT_WELCOME,
  INF_CHAT_ENTRY,
  INF_CHAT_PERSON,
  INF_CHAT_TYPING,
  INF_CHAT_REACHED,
  INF_CHAT_REFUSED,
  INF_CHAT_GOODBYE,
  INF_CHAT_ENTER,
  INF_CHAT_SAY,
  INF_CHAT_RATE_LIMITED,
} InfChatFrame;

GBytes *inf_chat_frame_encode (InfChatFrame frame, GVariant *body);
GVariant *inf_chat_frame_decode (GBytes *bytes, InfChatFrame *ret_frame, GError **error);

/**
 * InfChatParser:
 *
 * Cuts a stream of bytes into frames: 32 bits of length, little-endian, and as many bytes.
 */
typedef struct _InfChatParser InfChatParser;

InfChatParser *inf_chat_parser_new (void);
void inf_chat_parser_free (InfChatParser *parser);
void inf_chat_parser_push (InfChatParser *parser, const void *data, gsize size_bytes);
gboolean inf_chat_parser_pop (InfChatParser *parser, GBytes **ret_frame, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfChatParser, inf_chat_parser_free)
