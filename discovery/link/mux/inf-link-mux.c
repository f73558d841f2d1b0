#include "discovery/link/mux/inf-link-mux.h"

#include "common/inf-error.h"
#include "common/inf-little-endian.h"
#include "common/inf-protocols.h"

/* Multiplexes many streams over one link. This module does no I/O: the driver feeds it the
 * received bytes, and sends the contents of inf_link_mux_get_output() through the #InfLinkReplay.
 *
 * The states of a stream on each side:
 *
 *            OPEN sent or received
 *                   │
 *                 OPEN ── ACCEPT (channels only; data may flow before it)
 *                   │     DATA within the receiver's credit; END
 *        CLOSE or   │      │
 *    REFUSE received│      │ CLOSE or REFUSE sent
 *                   │      ▼
 *   (CLOSE sent     │    CLOSING: incoming data is discarded
 *    in reply)      ▼      │ CLOSE or REFUSE received
 *                 freed ◄──┘
 *
 * Each side sends and receives exactly one CLOSE or REFUSE per stream, so no frame can arrive
 * for a freed stream. The dialing side uses odd stream ids and the accepting side uses even
 * ones.
 *
 * Flow control is credit-based, and sending beyond the credit is a protocol violation. A stalled
 * reader therefore buffers at most one window and does not block other streams. */
struct _InfLinkMux
{
  InfLinkFrameParser *parser;
  InfLinkMuxFuncs funcs;
  gpointer user_data;
  gboolean is_dialer;
  GHashTable *streams; /* id → InfLinkStream, owned */
  guint counts[2][2];  /* open streams, indexed by kind and is_own */
  guint32 next_id;
  guint32 last_remote_id;
  GByteArray *output;
  InfLinkReplay *replay;
  guint64 reported_bytes; /* the count in the last ACK that this side sent */
};

#define MAX_SEND_CREDIT_BYTES ((gsize)G_MAXINT32)

static gboolean on_frame (const InfLinkFrameHeader *header, const guint8 *body, gsize size_bytes,
                          gpointer user_data, GError **error);

/**
 * inf_link_mux_get_output:
 *
 * Returns: (transfer none): the control frames that must be sent before any further data. The
 *   caller removes bytes from the front as it sends them. Stream data never passes through this
 *   buffer.
 */
GByteArray *
inf_link_mux_get_output (InfLinkMux *mux)
{
  return mux->output;
}

/* Returns: (transfer none): the buffer through which all outgoing bytes must pass */
InfLinkReplay *
inf_link_mux_get_replay (InfLinkMux *mux)
{
  return mux->replay;
}

guint
inf_link_mux_count (InfLinkMux *mux, InfLinkStreamKind kind, gboolean is_own)
{
  return mux->counts[kind][is_own ? 1 : 0];
}

guint
inf_link_mux_count_all (InfLinkMux *mux)
{
  return g_hash_table_size (mux->streams);
}

static void
put_frame (InfLinkMux *mux, InfLinkFrameType type, guint32 stream_id, const void *body,
           gsize size_bytes)
{
  const InfLinkFrameHeader header = { type, stream_id, (guint32)size_bytes };
  guint8 bytes[INF_LINK_FRAME_HEADER_BYTES];

  inf_link_frame_write_header (&header, bytes);
  g_byte_array_append (mux->output, bytes, sizeof bytes);
  if (size_bytes > 0)
    g_byte_array_append (mux->output, body, size_bytes);
}

/**
 * inf_link_mux_new:
 * @is_dialer: whether this side initiated the connection
 * @funcs: (transfer none): copied
 *
 * Returns: (transfer full): a new mux with a HELLO frame in its output
 */
InfLinkMux *
inf_link_mux_new (gboolean is_dialer, const InfLinkMuxFuncs *funcs, gpointer user_data)
{
  InfLinkMux *mux = g_new0 (InfLinkMux, 1);
  guint8 hello[INF_PROTOCOLS_SIZE_BYTES];

  mux->parser = inf_link_frame_parser_new (on_frame, mux);
  mux->funcs = *funcs;
  mux->user_data = user_data;
  mux->is_dialer = is_dialer;
  mux->next_id = is_dialer ? 1 : 2;
  mux->streams = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  mux->output = g_byte_array_new ();
  mux->replay = inf_link_replay_new ();
  inf_protocols_to_bytes (inf_protocols_get_own (), hello);
  put_frame (mux, INF_LINK_FRAME_HELLO, 0, hello, sizeof hello);
  return mux;
}

/**
 * inf_link_mux_free:
 * @mux: (nullable)
 *
 * Frees @mux and its streams without invoking any callback.
 */
void
inf_link_mux_free (InfLinkMux *mux)
{
  if (!mux)
    return;
  inf_link_frame_parser_free (mux->parser);
  g_hash_table_unref (mux->streams);
  g_byte_array_unref (mux->output);
  inf_link_replay_free (mux->replay);
  g_free (mux);
}

static void
put_u32_frame (InfLinkMux *mux, InfLinkFrameType type, guint32 stream_id, guint32 value)
{
  value = GUINT32_TO_LE (value);
  put_frame (mux, type, stream_id, &value, sizeof value);
}

static void
put_error_frame (InfLinkMux *mux, guint32 stream_id, const GError *error)
{
  g_autoptr (GBytes) bytes = inf_link_error_encode (error);
  gsize size;
  const void *data = g_bytes_get_data (bytes, &size);

  put_frame (mux, INF_LINK_FRAME_REFUSE, stream_id, data, size);
}

static InfLinkStream *
add_stream (InfLinkMux *mux, guint32 id, InfLinkStreamKind kind, gboolean is_own)
{
  InfLinkStream *stream = g_new0 (InfLinkStream, 1);

  stream->id = id;
  stream->kind = kind;
  stream->is_own = is_own;
  stream->send_credit_bytes = INF_LINK_INITIAL_CREDIT_BYTES;
  stream->receive_credit_bytes = INF_LINK_INITIAL_CREDIT_BYTES;
  stream->window_bytes = INF_LINK_INITIAL_CREDIT_BYTES;
  mux->counts[kind][is_own ? 1 : 0]++;
  g_hash_table_insert (mux->streams, GUINT_TO_POINTER (id), stream);
  return stream;
}

static void
remove_stream (InfLinkMux *mux, InfLinkStream *stream)
{
  mux->counts[stream->kind][stream->is_own ? 1 : 0]--;
  g_hash_table_remove (mux->streams, GUINT_TO_POINTER (stream->id));
}

/**
 * inf_link_mux_open:
 *
 * Opens a stream. Data may be sent on it immediately.
 *
 * Returns: (transfer none) (nullable): the stream, or %NULL if the limit of open streams is reached
 *   or the stream ids are exhausted
 */
InfLinkStream *
inf_link_mux_open (InfLinkMux *mux, const InfLinkOpen *open)
{
  guint limit = open->kind == INF_LINK_STREAM_CALL ? INF_LINK_MAX_CALLS : INF_LINK_MAX_CHANNELS;
  gsize size;

  if (mux->counts[open->kind][1] >= limit || mux->next_id > G_MAXINT32)
    return NULL;
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_link_open_type, open);
  const void *data = g_bytes_get_data (bytes, &size);
  InfLinkStream *stream = add_stream (mux, mux->next_id, open->kind, TRUE);
  mux->next_id += 2;
  put_frame (mux, INF_LINK_FRAME_OPEN, stream->id, data, size);
  return stream;
}

void
inf_link_mux_accept (InfLinkMux *mux, InfLinkStream *stream)
{
  put_frame (mux, INF_LINK_FRAME_ACCEPT, stream->id, NULL, 0);
}

/**
 * inf_link_mux_refuse:
 *
 * Closes @stream and sends @error to the peer.
 */
void
inf_link_mux_refuse (InfLinkMux *mux, InfLinkStream *stream, const GError *error)
{
  if (stream->is_closing)
    return;
  put_error_frame (mux, stream->id, error);
  stream->is_closing = TRUE;
}

/**
 * inf_link_mux_write_data_header:
 * @stream: a stream that has not ended or closed
 * @size_bytes: the length of the data; at most the stream's send credit and
 *   %INF_LINK_FRAME_MAX_BODY_BYTES
 * @ret_header: (out): the frame header
 *
 * Builds the header of a data frame, and deducts @size_bytes from the stream's flow-control credit.
 * The caller must send inf_link_mux_get_output() first, then @ret_header, then the data.
 */
void
inf_link_mux_write_data_header (InfLinkMux *mux, InfLinkStream *stream, gsize size_bytes,
                                guint8 ret_header[INF_LINK_FRAME_HEADER_BYTES])
{
  const InfLinkFrameHeader header = { INF_LINK_FRAME_DATA, stream->id, size_bytes };

  g_assert (size_bytes <= stream->send_credit_bytes);
  stream->send_credit_bytes -= size_bytes;
  inf_link_frame_write_header (&header, ret_header);
}

void
inf_link_mux_end (InfLinkMux *mux, InfLinkStream *stream)
{
  if (stream->is_closing || stream->is_ended)
    return;
  stream->is_ended = TRUE;
  put_frame (mux, INF_LINK_FRAME_END, stream->id, NULL, 0);
}

/**
 * inf_link_mux_close:
 *
 * Closes @stream in both directions. The caller must not use it again, because it is freed when the
 * peer's CLOSE arrives.
 */
void
inf_link_mux_close (InfLinkMux *mux, InfLinkStream *stream)
{
  if (stream->is_closing)
    return;
  put_frame (mux, INF_LINK_FRAME_CLOSE, stream->id, NULL, 0);
  stream->is_closing = TRUE;
}

static void
grant (InfLinkMux *mux, InfLinkStream *stream, gsize size_bytes)
{
  stream->receive_credit_bytes += size_bytes;
  put_u32_frame (mux, INF_LINK_FRAME_CREDIT, stream->id, size_bytes);
}

/**
 * inf_link_mux_consumed:
 *
 * Records that @size_bytes of received data are no longer buffered. Credit is returned to the
 * sender once half a window has accumulated.
 */
void
inf_link_mux_consumed (InfLinkMux *mux, InfLinkStream *stream, gsize size_bytes)
{
  stream->unreturned_bytes += size_bytes;
  if (stream->is_closing || stream->unreturned_bytes < stream->window_bytes / 2)
    return;
  grant (mux, stream, stream->unreturned_bytes);
  stream->unreturned_bytes = 0;
}

/**
 * inf_link_mux_widen:
 *
 * Grows the receive window of @stream to @window_bytes. The window never shrinks.
 */
void
inf_link_mux_widen (InfLinkMux *mux, InfLinkStream *stream, gsize window_bytes)
{
  if (stream->is_closing || window_bytes <= stream->window_bytes)
    return;
  grant (mux, stream, window_bytes - stream->window_bytes);
  stream->window_bytes = window_bytes;
}

void
inf_link_mux_ping (InfLinkMux *mux)
{
  put_frame (mux, INF_LINK_FRAME_PING, 0, NULL, 0);
}

/* Sends an ACK if at least @min_bytes have arrived since the last one. */
void
inf_link_mux_acknowledge (InfLinkMux *mux, gsize min_bytes)
{
  guint64 received_bytes = inf_link_replay_get_received_bytes (mux->replay);
  guint64 body = GUINT64_TO_LE (received_bytes);

  if (received_bytes - mux->reported_bytes < min_bytes)
    return;
  mux->reported_bytes = received_bytes;
  put_frame (mux, INF_LINK_FRAME_ACK, 0, &body, sizeof body);
}

static gboolean
protocol_violation (GError **error, const char *reason, guint32 stream_id)
{
  return inf_error_set (error, INF_ERROR_INVALID, "link protocol violation: %s on stream %u",
                        reason, stream_id);
}

static gboolean
handle_hello (const guint8 *body, gsize size_bytes, GError **error)
{
  InfProtocols theirs;

  inf_protocols_from_bytes (body, size_bytes, &theirs);
  int order = inf_protocols_compare (&theirs, INF_PROTOCOL_LINKS);
  if (order == 0)
    return TRUE;
  g_set_error_literal (
      error, INF_ERROR, INF_ERROR_UNSUPPORTED,
      order < 0 ? "the peer's version of Infinity is too old; update the peer"
                : "this node's version of Infinity is too old for the peer; update this node");
  return FALSE;
}

static gboolean
handle_open (InfLinkMux *mux, guint32 id, GBytes *body, GError **error)
{
  gboolean is_odd = id & 1;

  if (id <= mux->last_remote_id || is_odd == mux->is_dialer)
    return protocol_violation (error, "out-of-sequence stream id", id);
  g_autoptr (InfLinkOpen) open = inf_message_decode (&inf_link_open_type, body, error);
  if (!open)
    return FALSE;
  mux->last_remote_id = id;

  guint limit = open->kind == INF_LINK_STREAM_CALL ? INF_LINK_MAX_CALLS : INF_LINK_MAX_CHANNELS;
  if (mux->counts[open->kind][0] >= limit)
    return protocol_violation (error, "too many open streams", id);
  mux->funcs.opened (add_stream (mux, id, open->kind, FALSE), open, mux->user_data);
  return TRUE;
}

static gboolean
handle_data (InfLinkMux *mux, InfLinkStream *stream, const guint8 *data, gsize size_bytes,
             GError **error)
{
  if (stream->is_closing)
    return TRUE;
  if (size_bytes > stream->receive_credit_bytes)
    return protocol_violation (error, "data exceeds the flow-control credit", stream->id);
  if (stream->is_remote_ended)
    return protocol_violation (error, "data after END", stream->id);
  stream->receive_credit_bytes -= size_bytes;
  mux->funcs.data (stream, data, size_bytes, mux->user_data);
  return TRUE;
}

static gboolean
handle_end (InfLinkMux *mux, InfLinkStream *stream, GError **error)
{
  if (stream->is_remote_ended)
    return protocol_violation (error, "duplicate END", stream->id);
  stream->is_remote_ended = TRUE;
  if (!stream->is_closing)
    mux->funcs.ended (stream, mux->user_data);
  return TRUE;
}

static gboolean
handle_credit (InfLinkMux *mux, InfLinkStream *stream, guint32 size_bytes, GError **error)
{
  if (size_bytes > MAX_SEND_CREDIT_BYTES - stream->send_credit_bytes)
    return protocol_violation (error, "credit overflow", stream->id);
  stream->send_credit_bytes += size_bytes;
  if (!stream->is_closing)
    mux->funcs.credited (stream, mux->user_data);
  return TRUE;
}

static void
handle_close (InfLinkMux *mux, InfLinkStream *stream, const GError *error)
{
  if (!stream->is_closing)
    {
      put_frame (mux, INF_LINK_FRAME_CLOSE, stream->id, NULL, 0);
      stream->is_closing = TRUE;
      mux->funcs.closed (stream, error, mux->user_data);
    }
  remove_stream (mux, stream);
}

/* The parser has already checked the body length for this frame type. */
static gboolean
handle_control (InfLinkMux *mux, InfLinkStream *stream, const InfLinkFrameHeader *header,
                const guint8 *body, GError **error)
{
  switch (header->type)
    {
    case INF_LINK_FRAME_ACCEPT:
      if (!stream->is_own)
        return protocol_violation (error, "ACCEPT from the side that opened the stream",
                                   stream->id);
      if (!stream->is_closing)
        mux->funcs.accepted (stream, mux->user_data);
      return TRUE;
    case INF_LINK_FRAME_END:
      return handle_end (mux, stream, error);
    case INF_LINK_FRAME_CREDIT:
      return handle_credit (mux, stream, inf_le_read (body, 4), error);
    case INF_LINK_FRAME_CLOSE:
      handle_close (mux, stream, NULL);
      return TRUE;
    default:
      return protocol_violation (error, "unexpected frame type", stream->id);
    }
}

static gboolean
on_frame (const InfLinkFrameHeader *header, const guint8 *body, gsize size_bytes,
          gpointer user_data, GError **error)
{
  InfLinkMux *mux = user_data;

  if (header->type == INF_LINK_FRAME_PONG)
    return TRUE;
  if (header->type == INF_LINK_FRAME_PING)
    {
      put_frame (mux, INF_LINK_FRAME_PONG, 0, NULL, 0);
      return TRUE;
    }
  if (header->type == INF_LINK_FRAME_ACK)
    return inf_link_replay_acknowledge (mux->replay, inf_le_read (body, 8), error);
  if (header->type == INF_LINK_FRAME_HELLO)
    return handle_hello (body, size_bytes, error);
  if (header->type == INF_LINK_FRAME_OPEN)
    {
      g_autoptr (GBytes) bytes = g_bytes_new (body, size_bytes);
      return handle_open (mux, header->stream_id, bytes, error);
    }

  InfLinkStream *stream = g_hash_table_lookup (mux->streams, GUINT_TO_POINTER (header->stream_id));
  if (!stream)
    return protocol_violation (error, "frame for a stream that is not open", header->stream_id);
  if (header->type == INF_LINK_FRAME_DATA)
    return handle_data (mux, stream, body, size_bytes, error);
  if (header->type == INF_LINK_FRAME_REFUSE)
    {
      g_autoptr (GBytes) bytes = g_bytes_new (body, size_bytes);
      g_autoptr (GError) refusal = inf_link_error_decode (bytes);
      handle_close (mux, stream, refusal);
      return TRUE;
    }
  return handle_control (mux, stream, header, body, error);
}

/**
 * inf_link_mux_feed:
 * @data: (array length=size_bytes): the next untrusted bytes from the link
 * @error: #INF_ERROR_INVALID for a protocol violation, or #INF_ERROR_UNSUPPORTED if the peer has no
 *   protocol version in common
 *
 * Processes received bytes. After a failure, close the link and do not feed @mux again.
 */
gboolean
inf_link_mux_feed (InfLinkMux *mux, const guint8 *data, gsize size_bytes, GError **error)
{
  return inf_link_replay_receive (mux->replay, &data, &size_bytes, error)
         && inf_link_frame_parser_feed (mux->parser, data, size_bytes, error);
}
