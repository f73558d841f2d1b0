#pragma once

#include <glib.h>

#define INF_LINK_FRAME_HEADER_BYTES 9
#define INF_LINK_FRAME_MAX_BODY_BYTES 65536

/**
 * InfLinkFrameType:
 * @INF_LINK_FRAME_OPEN: opens a stream; the body is an #InfLinkOpen
 * @INF_LINK_FRAME_ACCEPT: accepts a stream; no body
 * @INF_LINK_FRAME_REFUSE: ends a stream with the error in the body
 * @INF_LINK_FRAME_DATA: carries stream data
 * @INF_LINK_FRAME_END: marks end of file; no body
 * @INF_LINK_FRAME_CREDIT: grants flow-control credit; the body is a 32-bit byte count
 * @INF_LINK_FRAME_CLOSE: closes a stream in both directions; no body
 * @INF_LINK_FRAME_PING: a keepalive request on stream 0; no body
 * @INF_LINK_FRAME_PONG: a keepalive reply on stream 0; no body
 * @INF_LINK_FRAME_HELLO: each side's first frame, on stream 0; the body lists its protocol versions
 * @INF_LINK_FRAME_ACK: on stream 0; the body is the 64-bit count of bytes received on the link
 *
 * The frame types of the link protocol. Numbers are little-endian.
 */
typedef enum
{
  INF_LINK_FRAME_OPEN = 1,
  INF_LINK_FRAME_ACCEPT,
  INF_LINK_FRAME_REFUSE,
  INF_LINK_FRAME_DATA,
  INF_LINK_FRAME_END,
  INF_LINK_FRAME_CREDIT,
  INF_LINK_FRAME_CLOSE,
  INF_LINK_FRAME_PING,
  INF_LINK_FRAME_PONG,
  INF_LINK_FRAME_HELLO,
  INF_LINK_FRAME_ACK,
} InfLinkFrameType;

typedef struct
{
  InfLinkFrameType type;
  guint32 stream_id;
  guint32 body_bytes;
} InfLinkFrameHeader;

/**
 * InfLinkFrameFunc:
 * @body: (array length=size_bytes): the whole body, or the next piece of a DATA body
 * @error: describes the protocol violation
 *
 * Returns: %TRUE to continue parsing
 */
typedef gboolean (*InfLinkFrameFunc) (const InfLinkFrameHeader *header, const guint8 *body,
                                      gsize size_bytes, gpointer user_data, GError **error);

typedef struct _InfLinkFrameParser InfLinkFrameParser;

InfLinkFrameParser *inf_link_frame_parser_new (InfLinkFrameFunc func, gpointer user_data);
void inf_link_frame_parser_free (InfLinkFrameParser *parser);
gboolean inf_link_frame_parser_feed (InfLinkFrameParser *parser, const guint8 *data,
                                     gsize size_bytes, GError **error);

void inf_link_frame_write_header (const InfLinkFrameHeader *header,
                                  guint8 ret_bytes[INF_LINK_FRAME_HEADER_BYTES]);
