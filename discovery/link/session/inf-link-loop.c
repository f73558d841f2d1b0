#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* The event loop of an established session. One epoll set contains the socket, the command
 * eventfd and the descriptors of all channels. Data therefore moves between descriptors and SSH
 * packets without passing through another thread or queue.
 *
 * Waking a thread costs more than handling a short call. While a link between members has no
 * channels, its socket is therefore in the main context's epoll set, and the main context reads and
 * writes it in inf_link_loop_step(). The session thread then only does the work that is left over,
 * and exits when there is none. The main context never waits for the loop lock,
 * and never uses a channel's descriptors, which may be files on a slow disk.
 *
 * Output is assembled one chunk (two SSH packets) at a time: control frames first, then data
 * from the ready streams in round-robin order. No descriptor is read while libssh still buffers
 * part of the last chunk. This bounds memory use and keeps the scheduling fair.
 *
 * The SSH window never closes, because all incoming data is consumed immediately. Each stream's
 * credit limits how much of it can be buffered. */

#define MAX_EVENTS 64
#define BULK_BYTES_PER_TICK 4096
#define MAX_READS 64
#define MAX_CHUNKS 4
#define SOCKET_EVENTS (EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET)
#define LINGER_MS 1000  /* how long a thread without channels waits for more work */
#define STALLED_TICKS 2 /* a ping has had no reply for one tick */
#define MORE_THAN_PINGS_BYTES 256
#define TRICKLE_TICKS 3u
#define MAX_SILENT_TICKS 3
#define MAX_OUTPUT_BYTES (8 * 1024 * 1024)
#define MAX_BACKLOG_INPUT_BYTES (64 * 1024 * 1024)
/* An ACK is added to a packet that is sent anyway. Only bulk data can cause one of its own. */
#define ACK_BYTES 4096
#define URGENT_ACK_BYTES (1024 * 1024)
/* Stream data waits while this much is unacknowledged. Control frames do not, because they include
 * the ACK that the peer may be waiting for. */
#define FULL_REPLAY_BYTES (16 * 1024 * 1024)
#define MAX_REPLAY_BYTES (32 * 1024 * 1024)
#define WINDOW_BUDGET_BYTES (64 * 1024 * 1024)

/* The addresses of these variables identify epoll events that do not belong to a channel. */
static char connection_tag, wake_tag;

void
inf_link_session_schedule (InfLinkSession *session, InfLinkEnd *end)
{
  if (end->is_scheduled)
    return;
  end->is_scheduled = TRUE;
  if (end->kind == INF_LINK_STREAM_CALL)
    inf_link_exchange_ref ((InfLinkExchange *)end);
  else
    inf_link_port_ref ((InfLinkPort *)end);
  g_queue_push_tail (&session->senders, end);
}

static void
unref_end (InfLinkEnd *end)
{
  if (end->kind == INF_LINK_STREAM_CALL)
    inf_link_exchange_unref ((InfLinkExchange *)end);
  else
    inf_link_port_unref ((InfLinkPort *)end);
}

static void
on_opened (InfLinkStream *stream, const InfLinkOpen *open, gpointer user_data)
{
  InfLinkSession *session = user_data;
  g_autoptr (GError) error = NULL;

  g_atomic_int_inc (&session->n_opened);
  if (open->kind == INF_LINK_STREAM_CALL)
    inf_link_exchange_opened (session, stream, open, &error);
  else if (session->login.mode == INF_LINK_SESSION_MEMBER)
    inf_link_port_opened (session, stream, open, &error);
  else
    inf_error_set (&error, INF_ERROR_DENIED, "only members of the grid can open channels");
  if (error)
    inf_link_mux_refuse (session->mux, stream, error);
}

static void
on_accepted (InfLinkStream *stream, gpointer user_data)
{
  if (stream->kind == INF_LINK_STREAM_CHANNEL)
    inf_link_port_accepted (user_data, stream->owner);
}

static void
on_data (InfLinkStream *stream, const guint8 *data, gsize size_bytes, gpointer user_data)
{
  if (stream->kind == INF_LINK_STREAM_CHANNEL)
    inf_link_port_data (user_data, stream->owner, data, size_bytes);
  else
    inf_link_exchange_data (user_data, stream->owner, data, size_bytes);
}

static void
on_ended (InfLinkStream *stream, gpointer user_data)
{
  if (stream->kind == INF_LINK_STREAM_CHANNEL)
    inf_link_port_ended (user_data, stream->owner);
  else
    inf_link_exchange_ended (user_data, stream->owner);
}

static void
on_credited (InfLinkStream *stream, gpointer user_data)
{
  if (stream->owner)
    inf_link_session_schedule (user_data, stream->owner);
}

static void
on_closed (InfLinkStream *stream, const GError *error, gpointer user_data)
{
  if (stream->kind == INF_LINK_STREAM_CHANNEL)
    inf_link_port_closed (user_data, stream->owner, error);
  else
    inf_link_exchange_closed (user_data, stream->owner, error);
}

static const InfLinkMuxFuncs mux_funcs = {
  .opened = on_opened,
  .accepted = on_accepted,
  .data = on_data,
  .ended = on_ended,
  .credited = on_credited,
  .closed = on_closed,
};

static InfLinkReplay *
get_replay (InfLinkSession *session)
{
  return inf_link_mux_get_replay (session->mux);
}

static void
close_retired (InfLinkSession *session)
{
  g_queue_clear_full (&session->retired, (GDestroyNotify)inf_link_connection_free);
}

/* Passes the data that has arrived over SSH to the stream multiplexer. */
static void
feed_arrived (InfLinkSession *session)
{
  GByteArray *arrived = session->arrived;
  GError *error = NULL;

  if (arrived->len == 0)
    return;
  session->has_new_packet = TRUE;
  if (!session->error && !inf_link_mux_feed (session->mux, arrived->data, arrived->len, &error))
    inf_link_session_fail (session, error);
  g_byte_array_set_size (arrived, 0);
  if (!inf_link_replay_is_resuming (get_replay (session)))
    close_retired (session);
}

/* Collects incoming SSH packets up to INF_LINK_CHUNK_BYTES before passing them on, because one
 * large write to a channel's descriptor is cheaper than two small ones. */
static void
on_received (const guint8 *data, gsize size_bytes, gpointer user_data)
{
  InfLinkSession *session = user_data;

  g_byte_array_append (session->arrived, data, size_bytes);
  if (session->arrived->len >= INF_LINK_CHUNK_BYTES)
    feed_arrived (session);
}

static void
notify_stalled (InfLinkSession *session, gpointer data)
{
  if (session->owner && session->is_up)
    session->funcs.stalled (session);
}

/* A peer that closes the connection ends the link. A reset may instead come from a router whose
 * address has changed, and a relay may have failed. A replacement that the peer has not used yet
 * may have lost to a newer one.
 */
static void
lose_connection (InfLinkSession *session)
{
  g_atomic_int_set (&session->is_lost, TRUE);
  session->is_readable = FALSE;
  if (inf_link_replay_is_resuming (get_replay (session)))
    return;
  if (session->login.name.id != 0 && !inf_link_connection_is_closed_by_peer (session->connection))
    {
      g_atomic_int_set (&session->is_reset,
                        !inf_link_connection_get_route (session->connection).is_relayed);
      inf_link_session_post (session, notify_stalled, NULL);
    }
  else
    inf_link_session_fail (session, g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE,
                                                         "the peer closed the connection"));
}

static void
read_connection (InfLinkSession *session)
{
  if (session->is_lost)
    return;
  session->is_readable = TRUE;
  for (guint i = 0; i < MAX_READS && session->is_readable && !session->error; i++)
    session->is_readable
        = inf_link_connection_poll (session->connection, g_atomic_int_get (&session->is_hung_up));
  feed_arrived (session);
  if (!session->error && !inf_link_connection_is_open (session->connection))
    lose_connection (session);
}

static gsize
get_send_capacity (InfLinkSession *session)
{
  gsize capacity
      = session->is_lost ? 0 : inf_link_connection_get_send_capacity (session->connection);

  return MIN (capacity, INF_LINK_CHUNK_BYTES);
}

static void
append_control_frames (InfLinkSession *session, gsize capacity)
{
  GByteArray *output = inf_link_mux_get_output (session->mux);
  gsize n = MIN (output->len, capacity - session->chunk_bytes);

  if (n == 0)
    return;
  memcpy (session->chunk + session->chunk_bytes, output->data, n);
  session->chunk_bytes += n;
  g_byte_array_remove_range (output, 0, n);
  session->deferred_bytes = 0;
}

static gsize
fill_from (InfLinkSession *session, InfLinkEnd *end, gsize capacity)
{
  guint8 *buffer = session->chunk + session->chunk_bytes;

  if (!end->stream)
    return 0;
  if (end->kind == INF_LINK_STREAM_CALL)
    return inf_link_exchange_fill (session, (InfLinkExchange *)end, buffer, capacity);
  return inf_link_port_fill (session, (InfLinkPort *)end, buffer, capacity);
}

static gboolean
has_senders (InfLinkSession *session)
{
  return session->senders.length > 0
         && inf_link_replay_get_unacknowledged_bytes (get_replay (session)) < FULL_REPLAY_BYTES;
}

/* Adds the next frames to the replay buffer. A stream's END and CLOSE frames directly follow its
 * data, so a short call fits in one packet and queued calls can share a packet. */
static void
gather_chunk (InfLinkSession *session, gsize capacity)
{
  const gsize least = INF_LINK_FRAME_HEADER_BYTES + MIN (capacity / 4, 1024);

  session->chunk = inf_link_replay_reserve (get_replay (session));
  session->chunk_bytes = 0;
  append_control_frames (session, capacity);
  while (inf_link_mux_get_output (session->mux)->len == 0 && has_senders (session)
         && capacity - session->chunk_bytes > least)
    {
      InfLinkEnd *end = g_queue_pop_head (&session->senders);
      end->is_scheduled = FALSE;
      gsize n = fill_from (session, end, capacity - session->chunk_bytes);
      session->chunk_bytes += n;
      if (n > 0)
        inf_link_session_schedule (session, end);
      unref_end (end);
      append_control_frames (session, capacity);
    }
  if (session->chunk_bytes > 0 && capacity - session->chunk_bytes > least)
    {
      inf_link_mux_acknowledge (session->mux, ACK_BYTES);
      append_control_frames (session, capacity);
    }
  inf_link_replay_commit (get_replay (session), session->chunk_bytes);
}

static gboolean
has_more (InfLinkSession *session)
{
  if (inf_link_replay_peek (get_replay (session), NULL) > 0)
    return TRUE;
  return !inf_link_replay_is_resuming (get_replay (session))
         && (has_senders (session)
             || inf_link_mux_get_output (session->mux)->len > session->deferred_bytes);
}

/* Returns whether any data was sent. */
static gboolean
send_chunk (InfLinkSession *session)
{
  InfLinkReplay *replay = get_replay (session);
  gsize capacity = get_send_capacity (session);
  const guint8 *data;

  if (capacity <= INF_LINK_FRAME_HEADER_BYTES)
    return FALSE;
  if (inf_link_replay_peek (replay, NULL) == 0)
    gather_chunk (session, capacity);
  gsize size = inf_link_replay_peek (replay, &data);
  if (size == 0)
    return FALSE;
  int n = inf_link_connection_write (session->connection, data, MIN (size, capacity));
  feed_arrived (session); /* libssh also reads during a write */
  if (n < 0)
    {
      lose_connection (session);
      return FALSE;
    }
  inf_link_replay_advance (replay, n);
  return n > 0;
}

static void
send_chunks (InfLinkSession *session)
{
  for (guint i = 0; i < MAX_CHUNKS && !session->error && has_more (session); i++)
    if (!send_chunk (session))
      return;
}

/* Returns whether more data can be sent without waiting. */
static gboolean
can_make_progress (InfLinkSession *session)
{
  return has_more (session) && get_send_capacity (session) > INF_LINK_FRAME_HEADER_BYTES;
}

/* Disconnects a peer that sends requests but never reads or acknowledges the replies, which would
 * exhaust this node's memory. */
static void
check_bounds (InfLinkSession *session)
{
  if (inf_link_mux_get_output (session->mux)->len > MAX_OUTPUT_BYTES
      || inf_link_replay_get_unacknowledged_bytes (get_replay (session)) > MAX_REPLAY_BYTES
      || inf_link_connection_get_backlog_bytes (session->connection) > MAX_BACKLOG_INPUT_BYTES)
    inf_link_session_fail (
        session, g_error_new_literal (INF_ERROR, INF_ERROR_INVALID,
                                      "the peer keeps sending but does not read the replies"));
}

/* Sets the extended keepalive timeout; see inf_links_hold(). This function is thread-safe. */
void
inf_link_session_set_hold_timeout (InfLinkSession *session, int hold_timeout_ms)
{
  g_atomic_int_set (&session->hold_timeout_ms, hold_timeout_ms);
}

/* TCP doubles its retransmission interval, so a link can stay silent after an outage for as long as
 * the outage took. The end of a hold must not cut that time short. */
static int
get_silence_limit_ms (InfLinkSession *session)
{
  int hold_timeout_ms = g_atomic_int_get (&session->hold_timeout_ms);

  if (hold_timeout_ms < session->previous_hold_timeout_ms)
    session->recovery_timeout_ms = MIN (session->previous_hold_timeout_ms,
                                        (2 * (int)session->n_silent_ticks + 1) * INF_LINK_TICK_MS);
  session->previous_hold_timeout_ms = hold_timeout_ms;
  if (session->n_silent_ticks == 0)
    session->recovery_timeout_ms = 0;
  return MAX (MAX_SILENT_TICKS * INF_LINK_TICK_MS,
              MAX (hold_timeout_ms, session->recovery_timeout_ms));
}

/* Leaves a relay whose bytes do not add up to a packet. A replacement discards the partial packet,
 * so the limit doubles each time, until it suffices for a relay that is merely slow. */
static void
check_trickle (InfLinkSession *session)
{
  if (session->has_new_packet || !inf_link_connection_get_route (session->connection).is_relayed)
    session->n_trickle_ticks = 0;
  else if (session->n_silent_ticks == 0
           && ++session->n_trickle_ticks >= TRICKLE_TICKS << session->n_trickles)
    {
      session->n_trickle_ticks = 0;
      session->n_trickles++;
      inf_link_session_post (session, notify_stalled, NULL);
    }
}

/* Runs every INF_LINK_TICK_MS. Sends a ping if the peer has been silent since the last run, then
 * requests a replacement connection, and fails the link on timeout.
 *
 * It also pings while it receives bulk data, to show the sending peer that this node is alive.
 * On a slow connection, that peer's own pings are queued behind its data, so it would get no
 * replies and time out. */
static void
check_keepalive (InfLinkSession *session)
{
  guint64 in_bytes = inf_link_connection_get_received_bytes (session->connection);
  gboolean is_receiving = in_bytes - session->in_bytes_at_tick >= BULK_BYTES_PER_TICK;

  /* A partial packet also counts as activity. But if a relay has corrupted a packet's length, the
   * peer's pings would look like the rest of that packet for hours. */
  guint least_bytes
      = inf_link_connection_get_route (session->connection).is_relayed ? MORE_THAN_PINGS_BYTES : 1;
  if (session->has_new_packet || in_bytes - session->in_bytes_at_tick >= least_bytes)
    session->n_silent_ticks = 0;
  check_trickle (session);
  session->has_new_packet = FALSE;
  session->in_bytes_at_tick = in_bytes;
  if ((int)session->n_silent_ticks * INF_LINK_TICK_MS >= get_silence_limit_ms (session))
    inf_link_session_fail (session,
                           g_error_new (INF_ERROR, INF_ERROR_UNREACHABLE,
                                        "no response from the peer for %u s",
                                        session->n_silent_ticks * INF_LINK_TICK_MS / 1000));
  else if (session->n_silent_ticks > 0 || is_receiving)
    inf_link_mux_ping (session->mux);
  if (!session->error && (session->n_silent_ticks >= STALLED_TICKS || session->is_lost))
    inf_link_session_post (session, notify_stalled, NULL);
  session->n_silent_ticks++;
}

static void
record_hangup (InfLinkSession *session, guint32 socket_events)
{
  if (socket_events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR))
    g_atomic_int_set (&session->is_hung_up, TRUE);
}

static void
handle_event (InfLinkSession *session, const struct epoll_event *event)
{
  if (event->data.ptr == &connection_tag)
    {
      record_hangup (session, event->events);
      read_connection (session);
    }
  else if (event->data.ptr != &wake_tag)
    inf_link_port_ready (session, event->data.ptr, event->events);
  else if (!inf_link_session_run_commands (session))
    {
      /* Do not drop the replies that were queued before the request to close. */
      send_chunks (session);
      inf_link_session_fail (session, g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED,
                                                           "this node closed the link"));
    }
}

static void
fail_errno (InfLinkSession *session, const char *message)
{
  inf_link_session_fail (
      session, g_error_new (INF_ERROR, INF_ERROR_FAILED, "%s: %s", message, g_strerror (errno)));
}

/* Call this after reading the socket, so that unread data does not count as silence. */
static void
run_due_tick (InfLinkSession *session)
{
  if (session->error || !g_atomic_int_compare_and_exchange (&session->is_tick_due, TRUE, FALSE))
    return;
  check_keepalive (session);
  inf_link_replay_trim (get_replay (session));
}

static void
finish_round (InfLinkSession *session)
{
  g_ptr_array_set_size (session->released, 0);
  inf_link_exchange_start_waiting (session);
  inf_link_mux_acknowledge (session->mux, URGENT_ACK_BYTES);
  send_chunks (session);
  check_bounds (session);
}

static gboolean
is_busy (InfLinkSession *session)
{
  return session->is_readable || can_make_progress (session);
}

/**
 * inf_link_loop_step:
 * @socket_events: the epoll events of the socket, or 0 to only run the queued commands
 *
 * Runs one round of the loop outside the session thread, without blocking. Wakes the session thread
 * if that is not possible, or if work remains.
 */
void
inf_link_loop_step (InfLinkSession *session, guint32 socket_events)
{
  gboolean is_done = FALSE;

  record_hangup (session, socket_events);
  if (g_mutex_trylock (&session->loop_lock))
    {
      if (session->is_in_main && !session->error && inf_link_session_run_commands_in_main (session))
        {
          if (socket_events)
            {
              read_connection (session);
              run_due_tick (session);
            }
          finish_round (session);
          is_done = !session->error && !is_busy (session);
        }
      g_mutex_unlock (&session->loop_lock);
    }
  if (!is_done)
    inf_link_session_wake (session);
}

/* Checks that the peer is alive, without blocking. Call this every INF_LINK_TICK_MS. */
void
inf_link_loop_tick (InfLinkSession *session)
{
  g_atomic_int_set (&session->is_tick_due, TRUE);
  inf_link_loop_step (session, EPOLLIN);
}

/* Moves the socket between the two epoll sets. The new set reports data that has already arrived.
 * If the socket cannot be added there, it stays in the thread's set, or the session fails. */
static void
move_socket (InfLinkSession *session, gboolean is_to_main)
{
  const int fd = inf_link_connection_get_fd (session->connection);
  const int main_fd = inf_link_source_get_epoll_fd (session->source);
  struct epoll_event event
      = { SOCKET_EVENTS, { is_to_main ? (gpointer)session : &connection_tag } };

  if (session->is_in_main == is_to_main)
    return;
  if (epoll_ctl (is_to_main ? main_fd : session->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0)
    {
      if (is_to_main)
        return;
      fail_errno (session, "cannot poll the connection");
    }
  epoll_ctl (is_to_main ? session->epoll_fd : main_fd, EPOLL_CTL_DEL, fd, NULL);
  session->is_in_main = is_to_main;
}

/* Returns: %FALSE if the thread had nothing to do for LINGER_MS */
static gboolean
run_round (InfLinkSession *session)
{
  struct epoll_event events[MAX_EVENTS];

  int timeout_ms = is_busy (session) ? 0 : session->is_in_main ? LINGER_MS : -1;
  g_mutex_unlock (&session->loop_lock);
  int n = epoll_wait (session->epoll_fd, events, MAX_EVENTS, timeout_ms);
  int wait_errno = errno;
  g_mutex_lock (&session->loop_lock);
  errno = wait_errno;
  if (n < 0 && errno != EINTR)
    fail_errno (session, "cannot poll the connection");
  for (int i = 0; i < n && !session->error; i++)
    handle_event (session, &events[i]);
  /* The main context passes the socket's events on by waking this thread. Read only after the
   * eventfd has been reset, because the reset would lose a wakeup that came after the read. */
  if ((session->is_readable || session->is_in_main) && !session->error)
    read_connection (session);
  run_due_tick (session);
  finish_round (session);
  /* A peer that sends faster than this node reads must not take up the main loop's time. */
  move_socket (session, session->login.mode == INF_LINK_SESSION_MEMBER && session->ports.length == 0
                            && !session->is_readable);
  return n != 0 || timeout_ms != LINGER_MS || !session->is_in_main || is_busy (session);
}

/* Adds @fd to the epoll set. The socket is edge-triggered, like the descriptors of channels (see
 * inf-link-pump.h), so its event mask never has to be changed. */
static void
add_to_set (InfLinkSession *session, int fd, guint32 events, gpointer tag)
{
  struct epoll_event event = { .events = events, .data.ptr = tag };

  epoll_ctl (session->epoll_fd, EPOLL_CTL_ADD, fd, &event);
}

static void
set_up_loop (InfLinkSession *session)
{
  InfPeerId peer = { 0 }; /* joining nodes share one budget */

  if (session->login.mode == INF_LINK_SESSION_MEMBER)
    inf_peer_id_of_key (&session->login.remote_key, &peer);
  session->budget = inf_link_source_get_budget (session->source, &peer);
  session->mux = inf_link_mux_new (session->is_dialed, &mux_funcs, session);
  session->arrived = g_byte_array_new ();
  session->released = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_link_port_unref);
  session->window_budget_bytes = WINDOW_BUDGET_BYTES;
  inf_link_loop_attach (session);
  inf_link_source_add_ticked (session->source, session);
}

/* Creates the descriptors that only a thread needs. The eventfd starts out readable, because a
 * wakeup may have come before it. */
static void
open_poller (InfLinkSession *session)
{
  g_mutex_lock (&session->lock);
  session->wake_fd = eventfd (1, EFD_CLOEXEC | EFD_NONBLOCK);
  g_mutex_unlock (&session->lock);
  session->epoll_fd = epoll_create1 (EPOLL_CLOEXEC);
  if (session->epoll_fd < 0 || session->wake_fd < 0)
    fail_errno (session, "cannot set up polling for the connection");
  else
    add_to_set (session, session->wake_fd, EPOLLIN, &wake_tag);
}

/* Call this with the lock. */
static void
close_poller (InfLinkSession *session)
{
  if (session->wake_fd >= 0)
    close (g_steal_fd (&session->wake_fd));
  if (session->epoll_fd >= 0)
    close (g_steal_fd (&session->epoll_fd));
}

static gboolean
try_park (InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);

  if (session->thread_state == INF_LINK_THREAD_WOKEN || session->is_closing || session->error)
    return FALSE;
  session->thread_state = INF_LINK_THREAD_PARKED;
  close_poller (session);
  return TRUE;
}

/* Starts using the session's connection. Runs in the session thread. */
void
inf_link_loop_attach (InfLinkSession *session)
{
  session->in_bytes_at_tick = 0;
  g_atomic_int_set (&session->is_lost, FALSE);
  session->is_readable = TRUE;
  g_atomic_int_set (&session->is_hung_up, FALSE);
  g_atomic_int_set (&session->is_reset, FALSE);
  add_to_set (session, inf_link_connection_get_fd (session->connection), SOCKET_EVENTS,
              &connection_tag);
  inf_link_connection_start (session->connection, on_received, session);
  feed_arrived (session);
}

/* Stops using the session's connection, without closing it. Runs in the session thread. */
void
inf_link_loop_detach (InfLinkSession *session)
{
  move_socket (session, FALSE);
  epoll_ctl (session->epoll_fd, EPOLL_CTL_DEL, inf_link_connection_get_fd (session->connection),
             NULL);
}

/**
 * inf_link_loop_free:
 *
 * Frees the loop's resources. Runs in the session thread after all exchanges and ports have
 * finished.
 */
void
inf_link_loop_free (InfLinkSession *session)
{
  InfLinkEnd *end;

  if (!session->mux)
    return;
  while ((end = g_queue_pop_head (&session->senders)))
    {
      end->is_scheduled = FALSE;
      unref_end (end);
    }
  g_byte_array_unref (session->arrived);
  g_ptr_array_unref (session->released);
  g_clear_pointer (&session->mux, inf_link_mux_free);
  close_retired (session);
  g_mutex_lock (&session->lock);
  close_poller (session);
  g_mutex_unlock (&session->lock);
}

/**
 * inf_link_loop:
 *
 * Runs the event loop after the handshake, until the session ends or needs no thread.
 *
 * Returns: %FALSE if the session has ended with `session->error`. Otherwise it is parked, and the
 *   thread must exit without using it again.
 */
gboolean
inf_link_loop (InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->loop_lock);

  open_poller (session);
  if (!session->mux)
    set_up_loop (session);
  while (!session->error)
    if (!run_round (session) && try_park (session))
      return TRUE;
  /* The peer needs this node's HELLO to report which side must be updated. */
  if (g_error_matches (session->error, INF_ERROR, INF_ERROR_UNSUPPORTED) && has_more (session))
    send_chunk (session);
  inf_link_source_remove_ticked (session->source, session);
  inf_link_loop_detach (session);
  return FALSE;
}
