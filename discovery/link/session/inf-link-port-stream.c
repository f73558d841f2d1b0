#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

#include <sys/epoll.h>

/* Handles channels in the session thread. Both ends may send as soon as the stream is open. Data
 * that arrives before the service accepts is buffered, up to the initial credit.
 *
 *   opening end                              serving end
 *   open(splice) ── OPEN ──────────────────▶ the service accepts(splice) or refuses
 *   opened ◀─────── ACCEPT or REFUSE ─────── │
 *            ◀───── DATA, END both ways ───▶ │
 *   closed   ◀───── CLOSE ────────────────── after all data is sent and written
 *            ────── CLOSE ─────────────────▶ closed
 *
 * The serving end closes the channel when both directions have ended. A CLOSE without a preceding
 * END is an abort, which resets the sockets at both ends. */

#define WINDOW_BYTES (1024 * 1024)

/* An event about a channel, posted from the session thread to the main context. */
typedef struct
{
  InfLinkPort *port;
  GError *error;
} Event;

static void
event_free (Event *event)
{
  inf_link_port_unref (event->port);
  g_clear_error (&event->error);
  g_free (event);
}

static void
notify_opened (InfLinkSession *session, gpointer data)
{
  Event *event = data;
  InfLinkPort *port = event->port;

  if (port->funcs.opened)
    port->funcs.opened (port, event->error, port->user_data);
  event_free (event);
}

static void
notify_closed (InfLinkSession *session, gpointer data)
{
  Event *event = data;
  InfLinkPort *port = event->port;

  if (port->funcs.closed)
    port->funcs.closed (port, port->user_data);
  event_free (event);
}

static void
notify_channel (InfLinkSession *session, gpointer data)
{
  Event *event = data;

  if (session->owner)
    session->funcs.channel (session, inf_link_port_ref (event->port));
  event_free (event);
}

static void
post_event (InfLinkSession *session, InfLinkEventFunc func, InfLinkPort *port, const GError *error)
{
  Event *event = g_new0 (Event, 1);

  event->port = inf_link_port_ref (port);
  event->error = error ? g_error_copy (error) : NULL;
  inf_link_session_post (session, func, event);
}

void
inf_link_port_post_opened (InfLinkSession *session, InfLinkPort *port, const GError *error)
{
  post_event (session, notify_opened, port, error);
}

void
inf_link_port_post_closed (InfLinkSession *session, InfLinkPort *port)
{
  post_event (session, notify_closed, port, NULL);
}

void
inf_link_port_hold (InfLinkSession *session, InfLinkPort *port, InfLinkStream *stream)
{
  port->end.stream = stream;
  stream->owner = &port->end;
  g_queue_push_tail (&session->ports, inf_link_port_ref (port));
}

void
inf_link_port_widen (InfLinkSession *session, InfLinkPort *port)
{
  const gsize more = WINDOW_BYTES - INF_LINK_INITIAL_CREDIT_BYTES;

  if (port->is_slow || port->is_widened || session->window_budget_bytes < more)
    return;
  port->is_widened = TRUE;
  session->window_budget_bytes -= more;
  inf_link_mux_widen (session->mux, port->end.stream, WINDOW_BYTES);
}

static void
detach (InfLinkPort *port)
{
  if (port->end.stream)
    port->end.stream->owner = NULL;
  port->end.stream = NULL;
}

/* Closes the descriptors of a channel end. @port is freed only after the current loop iteration,
 * because pending epoll events may still point to it. */
void
inf_link_port_finish (InfLinkSession *session, InfLinkPort *port, gboolean is_abort,
                      const GError *error)
{
  if (port->is_finished)
    return;
  port->is_finished = TRUE;
  detach (port);
  inf_link_pump_close (&port->pump, is_abort);
  if (port->is_widened)
    session->window_budget_bytes += WINDOW_BYTES - INF_LINK_INITIAL_CREDIT_BYTES;
  if (port->is_accepted)
    inf_link_port_post_closed (session, port);
  else if (!port->is_serving)
    inf_link_port_post_opened (session, port, error);
  g_queue_remove (&session->ports, port);
  g_ptr_array_add (session->released, port);
}

void
inf_link_port_abort (InfLinkSession *session, InfLinkPort *port, const GError *error)
{
  if (port->end.stream)
    inf_link_mux_close (session->mux, port->end.stream);
  inf_link_port_finish (session, port, TRUE, error);
}

static void
close_cleanly (InfLinkSession *session, InfLinkPort *port)
{
  inf_link_mux_close (session->mux, port->end.stream);
  inf_link_port_finish (session, port, FALSE, NULL);
}

/* Finishes a channel if no data remains to be transferred. The side that accepted the channel
 * starts the close. The side that opened it does so only if its socket is closed. */
void
inf_link_port_check_finished (InfLinkSession *session, InfLinkPort *port)
{
  if (port->is_finished)
    return;
  if (port->is_draining)
    {
      if (!inf_link_pump_has_pending (&port->pump))
        inf_link_port_finish (session, port, FALSE, NULL);
      return;
    }
  if (!port->is_accepted || !port->end.stream)
    return;
  if (port->pump.is_socket_closed && port->is_input_ended)
    close_cleanly (session, port);
  else if (port->is_serving && port->is_input_ended && port->is_output_ended)
    close_cleanly (session, port);
}

static void
end_input (InfLinkSession *session, InfLinkPort *port)
{
  if (port->is_input_ended)
    return;
  port->is_input_ended = TRUE;
  inf_link_pump_stop_input (&port->pump);
  if (port->end.stream)
    inf_link_mux_end (session->mux, port->end.stream);
}

static void
check_output_ended (InfLinkPort *port)
{
  if (!port->is_attached || !port->is_remote_ended || port->is_output_ended
      || inf_byte_queue_get_size (&port->pump.pending) > 0)
    return;
  port->is_output_ended = TRUE;
  inf_link_pump_end_output (&port->pump);
}

void
inf_link_port_flush (InfLinkSession *session, InfLinkPort *port)
{
  gsize consumed;

  if (!inf_link_pump_flush (&port->pump, &consumed))
    {
      inf_link_port_abort (session, port, NULL);
      return;
    }
  if (port->end.stream && consumed > 0)
    inf_link_mux_consumed (session->mux, port->end.stream, consumed);
  check_output_ended (port);
}

void
inf_link_port_attach (InfLinkSession *session, InfLinkPort *port, const InfSplice *splice)
{
  port->is_attached = TRUE;
  inf_link_pump_attach (&port->pump, splice, session->epoll_fd);
  if (splice->in_fd < 0)
    end_input (session, port);
  inf_link_session_schedule (session, &port->end);
}

/* Handles the peer's ACCEPT frame for a channel that this node opened. */
void
inf_link_port_accepted (InfLinkSession *session, InfLinkPort *port)
{
  if (!port || port->is_accepted)
    return;
  port->is_accepted = TRUE;
  inf_link_port_widen (session, port);
  inf_link_port_post_opened (session, port, NULL);
}

void
inf_link_port_opened (InfLinkSession *session, InfLinkStream *stream, const InfLinkOpen *open,
                      GError **error)
{
  g_autoptr (InfLinkPort) port = inf_link_port_new (open->name, TRUE);

  if (!inf_link_charge_add (&port->end.charge, session->budget,
                            INF_LINK_STREAM_COST_BYTES + g_bytes_get_size (open->header), error))
    return;
  port->header = g_bytes_ref (open->header);
  inf_link_port_hold (session, port, stream);
  post_event (session, notify_channel, port, NULL);
}

void
inf_link_port_data (InfLinkSession *session, InfLinkPort *port, const guint8 *data,
                    gsize size_bytes)
{
  gsize consumed;

  if (!port)
    return;
  __atomic_fetch_add (&port->received_bytes, size_bytes, __ATOMIC_RELAXED);
  if (!inf_link_pump_write (&port->pump, data, size_bytes, &consumed))
    inf_link_port_abort (session, port, NULL);
  else if (consumed > 0)
    inf_link_mux_consumed (session->mux, port->end.stream, consumed);
  inf_link_port_check_finished (session, port);
}

void
inf_link_port_ended (InfLinkSession *session, InfLinkPort *port)
{
  if (!port)
    return;
  port->is_remote_ended = TRUE;
  check_output_ended (port);
  inf_link_port_check_finished (session, port);
}

void
inf_link_port_closed (InfLinkSession *session, InfLinkPort *port, const GError *error)
{
  if (!port)
    return;
  g_autoptr (InfLinkPort) held = inf_link_port_ref (port);
  detach (held);
  if (!held->is_accepted)
    {
      g_autoptr (GError) vanished
          = g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED, "the peer closed the channel");
      inf_link_port_finish (session, held, TRUE, error ? error : vanished);
      return;
    }
  gboolean is_abort = error || !held->is_remote_ended;
  if (is_abort || (held->is_attached && !inf_link_pump_has_pending (&held->pump)))
    {
      inf_link_port_finish (session, held, is_abort, NULL);
      return;
    }
  held->is_draining = TRUE;
  end_input (session, held);
}

/**
 * inf_link_port_ready:
 *
 * Handles the epoll @events of @descriptor. Runs in the session thread.
 */
void
inf_link_port_ready (InfLinkSession *session, InfLinkDescriptor *descriptor, guint32 events)
{
  InfLinkPump *pump = descriptor->pump;
  InfLinkPort *port = (InfLinkPort *)((char *)pump - G_STRUCT_OFFSET (InfLinkPort, pump));

  if (port->is_finished)
    return;
  g_autoptr (InfLinkPort) held = inf_link_port_ref (port);
  if (events & (EPOLLHUP | EPOLLRDHUP | EPOLLERR))
    descriptor->has_hung_up = TRUE;
  descriptor->is_ready = TRUE;
  if (pump->in.fd >= 0 && pump->in.fd == pump->out.fd)
    {
      pump->in.is_ready |= (events & ~EPOLLOUT) != 0;
      pump->out.is_ready |= (events & (EPOLLOUT | EPOLLERR | EPOLLHUP)) != 0;
    }
  if (descriptor == &pump->in)
    inf_link_session_schedule (session, &port->end);
  inf_link_port_flush (session, port);
  inf_link_port_check_finished (session, port);
}

static gboolean
can_read (const InfLinkPort *port)
{
  const InfLinkDescriptor *from = &port->pump.in;

  return port->is_attached && !port->is_draining && !port->is_input_ended && from->fd >= 0
         && from->is_ready && port->end.stream->send_credit_bytes > 0;
}

static gsize
fill_from (InfLinkSession *session, InfLinkPort *port, guint8 *buffer, gsize capacity)
{
  gsize limit = MIN (capacity - INF_LINK_FRAME_HEADER_BYTES, port->end.stream->send_credit_bytes);
  gsize n = 0;

  switch (inf_link_pump_read (&port->pump, buffer + INF_LINK_FRAME_HEADER_BYTES, limit, &n))
    {
    case INF_LINK_READ_BYTES:
      inf_link_mux_write_data_header (session->mux, port->end.stream, n, buffer);
      __atomic_fetch_add (&port->sent_bytes, n, __ATOMIC_RELAXED);
      return INF_LINK_FRAME_HEADER_BYTES + n;
    case INF_LINK_READ_AGAIN:
      return 0;
    case INF_LINK_READ_END:
      end_input (session, port);
      return 0;
    case INF_LINK_READ_BROKEN:
    default:
      inf_link_port_abort (session, port, NULL);
      return 0;
    }
}

/**
 * inf_link_port_fill:
 * @port: a channel end whose stream is open
 * @buffer: (out): receives the next data frame, read from the channel's descriptors
 * @capacity: the size of @buffer
 *
 * Returns: the length of the frame, or 0 if there is nothing to send now
 */
gsize
inf_link_port_fill (InfLinkSession *session, InfLinkPort *port, guint8 *buffer, gsize capacity)
{
  while (port->end.stream && can_read (port))
    {
      gsize n = fill_from (session, port, buffer, capacity);
      if (n > 0)
        return n;
    }
  inf_link_port_check_finished (session, port);
  return 0;
}

/**
 * inf_link_port_fail_all:
 *
 * Aborts all channels of an ending session. Runs in the session thread.
 */
void
inf_link_port_fail_all (InfLinkSession *session, const GError *error)
{
  InfLinkPort *port;

  while ((port = g_queue_peek_head (&session->ports)))
    inf_link_port_finish (session, port, TRUE, error);
}
