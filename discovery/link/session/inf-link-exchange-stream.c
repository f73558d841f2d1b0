#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

#include <string.h>

/* Handles calls in a session's event loop.
 *
 *   calling end: OPEN, request, END ── reply, END: finished ── CLOSE both ways
 *                                   └─ REFUSE: finished with its error
 *                abandoned: CLOSE
 *   called end:  request, END: to the main context ── handled: reply, END, CLOSE, or REFUSE
 *                                                  └─ CLOSE arrives: abandoned
 *
 * The request is sent without waiting for the peer to accept the stream, so a short call takes
 * one round trip. */

/* An event about a call, posted to the main context. */
typedef struct
{
  InfLinkExchange *exchange;
  GBytes *bytes;
  GError *error;
} Event;

static void
event_free (Event *event)
{
  inf_link_exchange_unref (event->exchange);
  g_clear_pointer (&event->bytes, g_bytes_unref);
  g_clear_error (&event->error);
  g_free (event);
}

static void
notify_finished (InfLinkSession *session, gpointer data)
{
  Event *event = data;
  InfLinkExchange *exchange = event->exchange;

  exchange->finished (exchange, event->bytes, event->error, exchange->user_data);
  event_free (event);
}

static void
notify_call (InfLinkSession *session, gpointer data)
{
  Event *event = data;

  if (session->owner)
    session->funcs.call (session, inf_link_exchange_ref (event->exchange), event->bytes);
  event_free (event);
}

static void
notify_abandoned (InfLinkSession *session, gpointer data)
{
  Event *event = data;

  if (session->owner)
    session->funcs.call_abandoned (session, event->exchange);
  event_free (event);
}

static void
post_event (InfLinkSession *session, InfLinkEventFunc func, InfLinkExchange *exchange,
            GBytes *bytes, const GError *error)
{
  Event *event = g_new0 (Event, 1);

  event->exchange = inf_link_exchange_ref (exchange);
  event->bytes = bytes ? g_bytes_ref (bytes) : NULL;
  event->error = error ? g_error_copy (error) : NULL;
  inf_link_session_post (session, func, event);
}

static void
hold_exchange (InfLinkSession *session, InfLinkExchange *exchange)
{
  g_queue_push_tail (&session->exchanges, inf_link_exchange_ref (exchange));
}

static void
detach (InfLinkExchange *exchange)
{
  if (exchange->end.stream)
    exchange->end.stream->owner = NULL;
  exchange->end.stream = NULL;
}

/* Drops the session's reference to @exchange. A caller that still uses it must hold its own. */
static void
release_exchange (InfLinkSession *session, InfLinkExchange *exchange)
{
  if (exchange->is_done)
    return;
  exchange->is_done = TRUE;
  detach (exchange);
  if (g_queue_remove (&session->exchanges, exchange))
    inf_link_exchange_unref (exchange);
}

static GError *
too_large (const char *subject, const char *method)
{
  return g_error_new (INF_ERROR, INF_ERROR_TOO_LARGE, "%s for '%s' exceeds the limit of %d MiB",
                      subject, method, INF_LINK_CALL_MAX_BYTES / 1024 / 1024);
}

/* Ends a call unsuccessfully. If this node made the call, its callback gets @error. If this node
 * is handling the call, the handler is only notified that the call was abandoned. */
static void
fail_exchange (InfLinkSession *session, InfLinkExchange *exchange, const GError *error)
{
  g_autoptr (InfLinkExchange) held = inf_link_exchange_ref (exchange);

  if (held->is_done)
    return;
  release_exchange (session, held);
  post_event (session, held->is_own ? notify_finished : notify_abandoned, held, NULL, error);
}

static void
start_exchange (InfLinkSession *session, InfLinkExchange *exchange, InfLinkStream *stream)
{
  exchange->end.stream = stream;
  stream->owner = &exchange->end;
  inf_link_session_schedule (session, &exchange->end);
}

static gboolean
try_start (InfLinkSession *session, InfLinkExchange *exchange)
{
  const InfLinkOpen open = { .kind = INF_LINK_STREAM_CALL, .name = exchange->method };
  InfLinkStream *stream = inf_link_mux_open (session->mux, &open);

  if (!stream)
    return FALSE;
  start_exchange (session, exchange, stream);
  return TRUE;
}

/**
 * inf_link_exchange_start_waiting:
 *
 * Starts the calls that were queued because the limit of concurrent calls was reached.
 */
void
inf_link_exchange_start_waiting (InfLinkSession *session)
{
  while (session->waiting_exchanges.length > 0)
    {
      InfLinkExchange *exchange = g_queue_peek_head (&session->waiting_exchanges);
      if (!exchange->is_done && !try_start (session, exchange))
        return;
      g_queue_pop_head (&session->waiting_exchanges);
      inf_link_exchange_unref (exchange);
    }
}

static void
send_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  g_autoptr (InfLinkExchange) exchange = data;
  g_autoptr (GError) error = NULL;

  if (!is_alive || !session->mux)
    {
      error = inf_link_session_new_ended_error (session);
      post_event (session, notify_finished, exchange, NULL, error);
      return;
    }
  hold_exchange (session, exchange);
  if (session->waiting_exchanges.length > 0 || !try_start (session, exchange))
    g_queue_push_tail (&session->waiting_exchanges, inf_link_exchange_ref (exchange));
}

/**
 * inf_link_session_send:
 * @session: an established session
 * @exchange: an outgoing call that has not been sent yet
 */
void
inf_link_session_send (InfLinkSession *session, InfLinkExchange *exchange)
{
  g_atomic_int_inc (&session->n_opened);
  inf_link_session_run_anywhere (session, send_command, inf_link_exchange_ref (exchange));
}

static void
abandon_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  g_autoptr (InfLinkExchange) exchange = data;
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the call was cancelled");

  if (!is_alive || exchange->is_done)
    return;
  if (exchange->end.stream)
    inf_link_mux_close (session->mux, exchange->end.stream);
  fail_exchange (session, exchange, error);
}

/**
 * inf_link_session_abandon:
 *
 * Cancels the outgoing call @exchange. Its callback still runs.
 */
void
inf_link_session_abandon (InfLinkSession *session, InfLinkExchange *exchange)
{
  inf_link_session_run_anywhere (session, abandon_command, inf_link_exchange_ref (exchange));
}

/* Starts receiving a call from the peer, or sets @error if the peer is over its budget. */
void
inf_link_exchange_opened (InfLinkSession *session, InfLinkStream *stream, const InfLinkOpen *open,
                          GError **error)
{
  g_autoptr (InfLinkExchange) exchange = inf_link_exchange_new_incoming (open->name);

  if (!inf_link_charge_add (&exchange->end.charge, session->budget, INF_LINK_STREAM_COST_BYTES,
                            error))
    return;
  exchange->end.stream = stream;
  stream->owner = &exchange->end;
  hold_exchange (session, exchange);
}

static void
refuse (InfLinkSession *session, InfLinkExchange *exchange, const GError *error)
{
  g_autoptr (InfLinkExchange) held = inf_link_exchange_ref (exchange);

  if (held->end.stream)
    inf_link_mux_refuse (session->mux, held->end.stream, error);
  release_exchange (session, held);
}

static void
send_reply (InfLinkSession *session, InfLinkExchange *exchange, GBytes *reply)
{
  g_autoptr (GError) error = NULL;
  gsize size = g_bytes_get_size (reply);

  if (size > INF_LINK_CALL_MAX_BYTES)
    error = too_large ("the reply", exchange->method);
  else
    inf_link_charge_add (&exchange->end.charge, session->budget, size, &error);
  if (error)
    {
      refuse (session, exchange, error);
      return;
    }
  exchange->out = g_bytes_ref (reply);
  inf_link_session_schedule (session, &exchange->end);
}

typedef struct
{
  InfLinkExchange *exchange;
  GBytes *reply;
  GError *error;
} Reply;

static void
reply_command (InfLinkSession *session, gpointer data, gboolean is_alive)
{
  Reply *pending = data;

  if (is_alive && !pending->exchange->is_done && pending->error)
    refuse (session, pending->exchange, pending->error);
  else if (is_alive && !pending->exchange->is_done)
    send_reply (session, pending->exchange, pending->reply);
  inf_link_exchange_unref (pending->exchange);
  g_clear_pointer (&pending->reply, g_bytes_unref);
  g_clear_error (&pending->error);
  g_free (pending);
}

/**
 * inf_link_session_reply:
 * @exchange: an incoming call that has not been replied to; the peer may already have abandoned it
 * @reply: (nullable): the reply; %NULL sends an empty one
 * @error: (nullable): the error to send instead of a reply
 */
void
inf_link_session_reply (InfLinkSession *session, InfLinkExchange *exchange, GBytes *reply,
                        const GError *error)
{
  Reply *pending = g_new0 (Reply, 1);

  pending->exchange = inf_link_exchange_ref (exchange);
  pending->reply = reply ? g_bytes_ref (reply) : g_bytes_new (NULL, 0);
  pending->error = error ? g_error_copy (error) : NULL;
  inf_link_session_run_anywhere (session, reply_command, pending);
}

static void
abort_exchange (InfLinkSession *session, InfLinkExchange *exchange, GError *error)
{
  if (exchange->is_own)
    {
      inf_link_mux_close (session->mux, exchange->end.stream);
      fail_exchange (session, exchange, error);
    }
  else
    refuse (session, exchange, error);
  g_error_free (error);
}

void
inf_link_exchange_data (InfLinkSession *session, InfLinkExchange *exchange, const guint8 *data,
                        gsize size_bytes)
{
  GError *error = NULL;

  if (!exchange)
    return;
  if (size_bytes > INF_LINK_CALL_MAX_BYTES - exchange->in->len)
    error = too_large (exchange->is_own ? "the reply" : "the request", exchange->method);
  if (error || !inf_link_charge_add (&exchange->end.charge, session->budget, size_bytes, &error))
    {
      abort_exchange (session, exchange, error);
      return;
    }
  g_byte_array_append (exchange->in, data, size_bytes);
  inf_link_mux_consumed (session->mux, exchange->end.stream, size_bytes);
}

static GBytes *
take_bytes (InfLinkExchange *exchange)
{
  GBytes *bytes = g_byte_array_free_to_bytes (exchange->in);
  exchange->in = g_byte_array_new ();
  return bytes;
}

void
inf_link_exchange_ended (InfLinkSession *session, InfLinkExchange *exchange)
{
  if (!exchange)
    return;
  g_autoptr (GBytes) bytes = take_bytes (exchange);
  if (!exchange->is_own)
    {
      post_event (session, notify_call, exchange, bytes, NULL);
      return;
    }
  g_autoptr (InfLinkExchange) held = inf_link_exchange_ref (exchange);
  /* The peer does not wait for this CLOSE, so it is sent with the next call or ping. */
  inf_link_mux_close (session->mux, held->end.stream);
  session->deferred_bytes += INF_LINK_FRAME_HEADER_BYTES;
  release_exchange (session, held);
  post_event (session, notify_finished, held, bytes, NULL);
}

void
inf_link_exchange_closed (InfLinkSession *session, InfLinkExchange *exchange, const GError *error)
{
  g_autoptr (GError) no_reply = g_error_new_literal (INF_ERROR, INF_ERROR_FAILED,
                                                     "the peer closed the call without a reply");

  if (exchange)
    fail_exchange (session, exchange, error ? error : no_reply);
}

/**
 * inf_link_exchange_fill:
 * @exchange: a call whose stream is open
 * @buffer: (out): receives the next data frame of the request or reply
 * @capacity: the size of @buffer
 *
 * Returns: the length of the frame, or 0 if there is nothing to send now
 */
gsize
inf_link_exchange_fill (InfLinkSession *session, InfLinkExchange *exchange, guint8 *buffer,
                        gsize capacity)
{
  InfLinkStream *stream = exchange->end.stream;
  gsize size;

  if (!exchange->out || stream->is_ended)
    return 0;
  const guint8 *data = g_bytes_get_data (exchange->out, &size);
  gsize n = MIN (size - exchange->n_out_sent, capacity - INF_LINK_FRAME_HEADER_BYTES);
  n = MIN (n, stream->send_credit_bytes);
  if (n > 0)
    {
      inf_link_mux_write_data_header (session->mux, stream, n, buffer);
      memcpy (buffer + INF_LINK_FRAME_HEADER_BYTES, data + exchange->n_out_sent, n);
      exchange->n_out_sent += n;
    }
  if (exchange->n_out_sent == size)
    {
      inf_link_mux_end (session->mux, stream);
      if (!exchange->is_own)
        {
          inf_link_mux_close (session->mux, stream);
          release_exchange (session, exchange);
        }
    }
  return n > 0 ? n + INF_LINK_FRAME_HEADER_BYTES : 0;
}

/**
 * inf_link_exchange_fail_all:
 * @error: (nullable): the reason why the session ended
 *
 * Fails all calls of an ending session. Runs in the session thread.
 */
void
inf_link_exchange_fail_all (InfLinkSession *session, const GError *error)
{
  InfLinkExchange *exchange;

  while ((exchange = g_queue_pop_head (&session->waiting_exchanges)))
    inf_link_exchange_unref (exchange);
  while ((exchange = g_queue_peek_head (&session->exchanges)))
    fail_exchange (session, exchange, error);
}
