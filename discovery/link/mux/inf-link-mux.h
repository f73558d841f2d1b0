#pragma once

#include "discovery/link/mux/inf-link-frame.h"
#include "discovery/link/mux/inf-link-message.h"
#include "discovery/link/mux/inf-link-replay.h"

#include <glib.h>

/* The number of bytes that a side may send on a new stream before the receiver grants more
 * flow-control credit. */
#define INF_LINK_INITIAL_CREDIT_BYTES 65536
#define INF_LINK_MAX_CALLS 256
#define INF_LINK_MAX_CHANNELS 1024

typedef struct _InfLinkMux InfLinkMux;

/**
 * InfLinkStream:
 * @is_own: whether this side opened the stream
 * @send_credit_bytes: bytes that this side may send before the peer grants more flow-control credit
 * @receive_credit_bytes: bytes that the peer may still send
 * @window_bytes: the level to which @receive_credit_bytes is replenished
 * @unreturned_bytes: bytes consumed here but not yet returned as credit
 * @is_ended: this side has sent END for its data
 * @is_closing: this side has closed the stream and is waiting for the peer's CLOSE
 * @owner: a pointer for the multiplexer's user, initially %NULL
 *
 * One stream on a link. The multiplexer's user may read all fields but write only @owner.
 */
typedef struct
{
  guint32 id;
  InfLinkStreamKind kind;
  gboolean is_own;
  gsize send_credit_bytes;
  gsize receive_credit_bytes;
  gsize window_bytes;
  gsize unreturned_bytes;
  gboolean is_ended;
  gboolean is_closing;
  gboolean is_remote_ended;
  gpointer owner;
} InfLinkStream;

/**
 * InfLinkMuxFuncs:
 * @opened: the peer opened a stream; accept, refuse or close it, now or later
 * @accepted: the peer accepted a stream that this side opened
 * @data: data arrived; call inf_link_mux_consumed() to return the credit
 * @ended: the peer sent END for its data
 * @credited: the peer granted more credit
 * @closed: the peer closed the stream, or refused it if @error is set; the stream is freed after
 *   this returns. It is not called if this side closed first.
 *
 * The callbacks that inf_link_mux_feed() invokes. They may call other mux functions.
 */
typedef struct
{
  void (*opened) (InfLinkStream *stream, const InfLinkOpen *open, gpointer user_data);
  void (*accepted) (InfLinkStream *stream, gpointer user_data);
  void (*data) (InfLinkStream *stream, const guint8 *data, gsize size_bytes, gpointer user_data);
  void (*ended) (InfLinkStream *stream, gpointer user_data);
  void (*credited) (InfLinkStream *stream, gpointer user_data);
  void (*closed) (InfLinkStream *stream, const GError *error, gpointer user_data);
} InfLinkMuxFuncs;

InfLinkMux *inf_link_mux_new (gboolean is_dialer, const InfLinkMuxFuncs *funcs, gpointer user_data);
void inf_link_mux_free (InfLinkMux *mux);

gboolean inf_link_mux_feed (InfLinkMux *mux, const guint8 *data, gsize size_bytes, GError **error);
GByteArray *inf_link_mux_get_output (InfLinkMux *mux);
InfLinkReplay *inf_link_mux_get_replay (InfLinkMux *mux);
guint inf_link_mux_count (InfLinkMux *mux, InfLinkStreamKind kind, gboolean is_own);
guint inf_link_mux_count_all (InfLinkMux *mux);

InfLinkStream *inf_link_mux_open (InfLinkMux *mux, const InfLinkOpen *open);
void inf_link_mux_accept (InfLinkMux *mux, InfLinkStream *stream);
void inf_link_mux_refuse (InfLinkMux *mux, InfLinkStream *stream, const GError *error);
void inf_link_mux_write_data_header (InfLinkMux *mux, InfLinkStream *stream, gsize size_bytes,
                                     guint8 ret_header[INF_LINK_FRAME_HEADER_BYTES]);
void inf_link_mux_end (InfLinkMux *mux, InfLinkStream *stream);
void inf_link_mux_close (InfLinkMux *mux, InfLinkStream *stream);
void inf_link_mux_consumed (InfLinkMux *mux, InfLinkStream *stream, gsize size_bytes);
void inf_link_mux_widen (InfLinkMux *mux, InfLinkStream *stream, gsize window_bytes);
void inf_link_mux_ping (InfLinkMux *mux);
void inf_link_mux_acknowledge (InfLinkMux *mux, gsize min_bytes);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLinkMux, inf_link_mux_free)
