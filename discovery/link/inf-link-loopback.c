#include "discovery/link/inf-link-loopback.h"

#include "common/inf-thread-pool.h"
#include "discovery/link/inf-link-channel-private.h"
#include "discovery/link/session/inf-link-pump.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* A channel from this node to itself. A thread copies between the descriptors of both ends, with
 * the same shutdown rules as a channel over a link (see inf-link-port-stream.c).
 *
 *   opening in ─▶ serving out      serving in ─▶ opening out */

#define BUFFER_BYTES 65536
#define MAX_EVENTS 8
#define MAX_COPIES 16 /* max reads per direction in one loop iteration */

static InfThreadPool pool = { .name = "infinity-loopback", .max_threads = 16384 };

enum
{
  OPENING,
  SERVING,
};

typedef struct
{
  InfLinkPump *from;
  InfLinkPump *to;
  gboolean is_input_ended;
  gboolean is_output_ended;
  gint64 *sent_bytes;
} Direction;

typedef struct
{
  gatomicrefcount ref_count;
  GMainContext *context;
  InfSplice splices[2];
  gint64 sent_bytes[2];
  int wake_fd;

  gboolean is_closing; /* atomic */

  /* Used only in the main context */
  InfLinkChannel *channels[2];
  gboolean is_started;

  /* Used only in the loopback thread */
  InfLinkPump pumps[2];
  Direction directions[2];
  int epoll_fd;
  guint8 *buffer;
} Loopback;

typedef struct
{
  Loopback *loopback;
  int side;
} LoopbackEnd;

static void
loopback_unref (Loopback *loopback)
{
  if (!g_atomic_ref_count_dec (&loopback->ref_count))
    return;
  close (loopback->wake_fd);
  g_main_context_unref (loopback->context);
  g_free (loopback);
}

static void loopback_thread (gpointer data);

static void
start_loopback (Loopback *loopback)
{
  if (loopback->is_started)
    return;
  loopback->is_started = TRUE;
  if (inf_thread_pool_try_run (&pool, loopback_thread, loopback, NULL))
    return;
  /* Without a thread, close the channel. That does not block. */
  loopback->is_closing = TRUE;
  loopback_thread (loopback);
}

static void
end_attach (gpointer data, const InfSplice *splice)
{
  LoopbackEnd *end = data;

  if (end->loopback->is_started) /* the other end has already closed the channel */
    {
      inf_splice_reset (splice);
      return;
    }
  end->loopback->splices[OPENING] = *splice;
  start_loopback (end->loopback);
}

static void
end_close (gpointer data)
{
  LoopbackEnd *end = data;

  g_atomic_int_set (&end->loopback->is_closing, TRUE);
  eventfd_write (end->loopback->wake_fd, 1);
  start_loopback (end->loopback);
}

static guint64
end_get_sent_bytes (gpointer data)
{
  LoopbackEnd *end = data;

  return __atomic_load_n (&end->loopback->sent_bytes[end->side], __ATOMIC_RELAXED);
}

static guint64
end_get_received_bytes (gpointer data)
{
  LoopbackEnd *end = data;

  return __atomic_load_n (&end->loopback->sent_bytes[1 - end->side], __ATOMIC_RELAXED);
}

static void
end_free (gpointer data)
{
  LoopbackEnd *end = data;

  loopback_unref (end->loopback);
  g_free (end);
}

static const InfLinkChannelEnd end_funcs = {
  .attach = end_attach,
  .close = end_close,
  .get_sent_bytes = end_get_sent_bytes,
  .get_received_bytes = end_get_received_bytes,
  .free = end_free,
};

static gboolean
notify_closed (gpointer data)
{
  Loopback *loopback = data;

  for (int side = OPENING; side <= SERVING; side++)
    inf_link_channel_emit_closed (loopback->channels[side]);
  return G_SOURCE_REMOVE;
}

static void
end_input (Direction *direction)
{
  direction->is_input_ended = TRUE;
  inf_link_pump_stop_input (direction->from);
}

static gboolean
can_read (const Direction *direction)
{
  const InfLinkDescriptor *from = &direction->from->in;

  return !direction->is_input_ended && from->fd >= 0 && from->is_ready
         && !inf_link_pump_has_pending (direction->to);
}

/* Copies one buffer. Returns FALSE if the channel has failed. */
static gboolean
copy_some (Loopback *loopback, Direction *direction)
{
  gsize n = 0, consumed;

  switch (inf_link_pump_read (direction->from, loopback->buffer, BUFFER_BYTES, &n))
    {
    case INF_LINK_READ_BYTES:
      __atomic_fetch_add (direction->sent_bytes, n, __ATOMIC_RELAXED);
      return inf_link_pump_write (direction->to, loopback->buffer, n, &consumed);
    case INF_LINK_READ_AGAIN:
      return TRUE;
    case INF_LINK_READ_END:
      end_input (direction);
      return TRUE;
    case INF_LINK_READ_BROKEN:
    default:
      return FALSE;
    }
}

static gboolean
move_data (Loopback *loopback, Direction *direction)
{
  gsize consumed;

  if (!inf_link_pump_flush (direction->to, &consumed))
    return FALSE;
  for (guint i = 0; i < MAX_COPIES && can_read (direction); i++)
    if (!copy_some (loopback, direction))
      return FALSE;
  if (direction->is_input_ended && !inf_link_pump_has_pending (direction->to)
      && !direction->is_output_ended)
    {
      direction->is_output_ended = TRUE;
      inf_link_pump_end_output (direction->to);
    }
  return TRUE;
}

static gboolean
can_make_progress (const Loopback *loopback)
{
  for (guint i = 0; i < G_N_ELEMENTS (loopback->directions); i++)
    if (can_read (&loopback->directions[i]))
      return TRUE;
  return FALSE;
}

static gboolean
is_complete (const Loopback *loopback)
{
  const Direction *to_server = &loopback->directions[0], *to_opener = &loopback->directions[1];

  if ((to_server->from->is_socket_closed && to_server->is_output_ended)
      || (to_opener->from->is_socket_closed && to_opener->is_output_ended))
    return TRUE;
  return to_server->is_output_ended && to_opener->is_output_ended;
}

static void
handle_event (Loopback *loopback, const struct epoll_event *event)
{
  InfLinkDescriptor *descriptor = event->data.ptr;
  guint64 count;

  if (!descriptor)
    {
      eventfd_read (loopback->wake_fd, &count);
      return;
    }
  InfLinkPump *pump = descriptor->pump;
  if (event->events & (EPOLLHUP | EPOLLRDHUP | EPOLLERR))
    descriptor->has_hung_up = TRUE;
  descriptor->is_ready = TRUE;
  if (pump->in.fd >= 0 && pump->in.fd == pump->out.fd)
    pump->out.is_ready = TRUE;
}

static gboolean
run_loopback (Loopback *loopback)
{
  struct epoll_event events[MAX_EVENTS];

  while (TRUE)
    {
      if (g_atomic_int_get (&loopback->is_closing))
        return FALSE;
      for (guint i = 0; i < G_N_ELEMENTS (loopback->directions); i++)
        if (!move_data (loopback, &loopback->directions[i]))
          return FALSE;
      if (is_complete (loopback))
        return TRUE;
      int n = epoll_wait (loopback->epoll_fd, events, MAX_EVENTS,
                          can_make_progress (loopback) ? 0 : -1);
      for (int i = 0; i < n; i++)
        handle_event (loopback, &events[i]);
    }
}

static void
set_direction (Loopback *loopback, Direction *direction, int from)
{
  direction->from = &loopback->pumps[from];
  direction->to = &loopback->pumps[1 - from];
  direction->sent_bytes = &loopback->sent_bytes[from];
  direction->is_input_ended = direction->from->in.fd < 0;
}

static void
loopback_thread (gpointer data)
{
  Loopback *loopback = data;
  struct epoll_event wake_event = { .events = EPOLLIN };
  g_autoptr (GSource) source = g_idle_source_new ();

  loopback->epoll_fd = epoll_create1 (EPOLL_CLOEXEC);
  loopback->buffer = g_malloc (BUFFER_BYTES);
  epoll_ctl (loopback->epoll_fd, EPOLL_CTL_ADD, loopback->wake_fd, &wake_event);
  for (int side = OPENING; side <= SERVING; side++)
    {
      inf_link_pump_init (&loopback->pumps[side]);
      inf_link_pump_attach (&loopback->pumps[side], &loopback->splices[side], loopback->epoll_fd);
    }
  set_direction (loopback, &loopback->directions[0], OPENING);
  set_direction (loopback, &loopback->directions[1], SERVING);

  gboolean is_complete = run_loopback (loopback);
  for (int side = OPENING; side <= SERVING; side++)
    inf_link_pump_close (&loopback->pumps[side], !is_complete);
  close (loopback->epoll_fd);
  g_free (loopback->buffer);
  g_source_set_priority (source, G_PRIORITY_DEFAULT);
  g_source_set_callback (source, notify_closed, loopback, (GDestroyNotify)loopback_unref);
  g_source_attach (source, loopback->context);
}

static InfLinkChannel *
new_channel (Loopback *loopback, int side)
{
  LoopbackEnd *end = g_new (LoopbackEnd, 1);

  g_atomic_ref_count_inc (&loopback->ref_count);
  *end = (LoopbackEnd){ loopback, side };
  loopback->channels[side] = inf_link_channel_new (&end_funcs, end);
  return loopback->channels[side];
}

/**
 * inf_link_loopback_start:
 * @opening: (transfer full) (nullable): the descriptors of the side that opens the channel; if
 *   %NULL, no data flows until inf_link_channel_attach() is called
 * @serving: (transfer full): the descriptors of the service that accepts the channel
 * @ret_opening: (out) (transfer full): the opener's end of the channel
 * @ret_serving: (out) (transfer full): the service's end of the channel
 *
 * Starts a channel within this process. Signals are emitted in the calling thread's main context.
 */
void
inf_link_loopback_start (const InfSplice *opening, const InfSplice *serving,
                         InfLinkChannel **ret_opening, InfLinkChannel **ret_serving)
{
  Loopback *loopback = g_new0 (Loopback, 1);

  g_atomic_ref_count_init (&loopback->ref_count);
  loopback->context = g_main_context_ref_thread_default ();
  loopback->splices[OPENING] = opening ? *opening : (InfSplice){ -1, -1 };
  loopback->splices[SERVING] = *serving;
  loopback->wake_fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
  *ret_opening = new_channel (loopback, OPENING);
  *ret_serving = new_channel (loopback, SERVING);
  if (opening)
    start_loopback (loopback);
}
