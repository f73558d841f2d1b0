#include "grid/runtime/internet/inf-forwarder.h"

#include "common/inf-rate-limiter.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#define BUFFER_BYTES 32768
#define SPLICE_BYTES (512 * 1024)
/* The most pipes that all forwarders together may use for splice(). Once a user has about 1000
 * pipes, Linux shrinks all of that user's new pipes. */
#define MAX_PIPES 128
/* Under a rate limit, each read is limited to the data allowed in 1/READS_PER_SECOND of a
 * second, so that no connection stalls for long. */
#define READS_PER_SECOND 64
#define MIN_READ_BYTES 1024
#define IDLE_TIMEOUT_MS (10 * 60 * 1000)
/* The idle timeout after a client has stopped sending. Such a client has probably closed its
 * socket, but may still await the response. */
#define HALF_CLOSED_TIMEOUT_MS 10000
/* A connection that is silent this long after a response is probably an idle keep-alive
 * connection. */
#define IDLE_GRACE_MS 2000

struct _InfForwarderBudget
{
  GMutex mutex;
  guint64 rate_bytes_s; /* the rate limit, or 0 for unlimited */
  gboolean has_volume;
  guint64 left_bytes;
  InfRateLimiter limiter;
};

/**
 * inf_forwarder_budget_new:
 *
 * Creates a budget. For both limits, 0 means unlimited.
 */
InfForwarderBudget *
inf_forwarder_budget_new (guint64 rate_bytes_s, guint64 volume_bytes)
{
  InfForwarderBudget *budget = g_new0 (InfForwarderBudget, 1);

  g_mutex_init (&budget->mutex);
  budget->rate_bytes_s = rate_bytes_s;
  budget->has_volume = volume_bytes > 0;
  budget->left_bytes = volume_bytes;
  return budget;
}

void
inf_forwarder_budget_free (InfForwarderBudget *budget)
{
  g_mutex_clear (&budget->mutex);
  g_free (budget);
}

gboolean
inf_forwarder_budget_is_used_up (InfForwarderBudget *budget)
{
  gboolean is_used_up;

  g_mutex_lock (&budget->mutex);
  is_used_up = budget->has_volume && budget->left_bytes == 0;
  g_mutex_unlock (&budget->mutex);
  return is_used_up;
}

/**
 * inf_forwarder_budget_take:
 * @now_us: monotonic time
 *
 * Counts @size_bytes toward the rate limit and the total traffic limit of @budget.
 *
 * Returns: the delay before sending those bytes in microseconds, or -1 if the total limit is
 *   exceeded
 */
gint64
inf_forwarder_budget_take (InfForwarderBudget *budget, gsize size_bytes, gint64 now_us)
{
  gint64 wait_us = 0;

  g_mutex_lock (&budget->mutex);
  if (budget->has_volume && size_bytes > budget->left_bytes)
    {
      budget->left_bytes = 0;
      wait_us = -1;
    }
  else if (budget->has_volume)
    budget->left_bytes -= size_bytes;
  if (wait_us == 0 && budget->rate_bytes_s > 0)
    wait_us = inf_rate_limiter_reserve (
        &budget->limiter, (InfRate){ .per_s = budget->rate_bytes_s }, size_bytes, now_us);
  g_mutex_unlock (&budget->mutex);
  return wait_us;
}

/**
 * inf_forwarder_charge:
 *
 * Counts @size_bytes toward the job's traffic limits, and waits until the rate limit allows sending
 * them.
 *
 * Returns: %FALSE if the total limit is exceeded or the forwarder is stopping
 */
gboolean
inf_forwarder_charge (const InfForwarder *forwarder, gsize size_bytes)
{
  gint64 wait_us
      = inf_forwarder_budget_take (forwarder->budget, size_bytes, g_get_monotonic_time ());
  struct pollfd stop = { forwarder->stop_fd, POLLIN, 0 };

  if (wait_us < 1000)
    return wait_us >= 0;
  return poll (&stop, 1, (int)MIN (wait_us / 1000, G_MAXINT)) <= 0;
}

/* One direction of a forwarder. Data is written before more is read, which provides backpressure.
 * Long stretches that need no parsing are spliced through a pipe. */
typedef struct
{
  int from;
  int to;
  InfHttpFraming framing;
  GString *data;
  gsize due_bytes; /* bytes of @data that belong to the current HTTP message */
  gboolean has_pipe;
  int pipe_fds[2];
  gsize piped_bytes;
  gint64 read_us;    /* time of the last read */
  gboolean is_ended; /* reached end of file */
} Flow;

static int n_pipes; /* pipes in use by all forwarders; atomic */

static void
try_to_get_pipe (Flow *flow)
{
  flow->has_pipe = g_atomic_int_add (&n_pipes, 1) < MAX_PIPES
                   && pipe2 (flow->pipe_fds, O_CLOEXEC | O_NONBLOCK) == 0;
  if (!flow->has_pipe)
    g_atomic_int_add (&n_pipes, -1);
}

static void
flow_clear (Flow *flow)
{
  if (!flow->has_pipe)
    return;
  close (flow->pipe_fds[0]);
  close (flow->pipe_fds[1]);
  g_atomic_int_add (&n_pipes, -1);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Flow, flow_clear)

static gboolean
wants_to_write (const Flow *flow)
{
  return flow->due_bytes > 0 || flow->piped_bytes > 0;
}

/* Returns whether to read from the socket. Reading continues after the end of a request, to
 * detect a client that disconnects. */
static gboolean
wants_to_read (const Flow *flow)
{
  return !flow->is_ended && flow->data->len == 0 && flow->piped_bytes == 0;
}

static gboolean
is_delivered (const Flow *flow)
{
  return flow->framing.state == INF_HTTP_FRAMING_DONE && !wants_to_write (flow);
}

/* Finds how much of the buffered data belongs to the current HTTP message, and counts it toward
 * the traffic limits. This function and the next three return whether the forwarder should
 * continue. */
static gboolean
admit_data (const InfForwarder *forwarder, Flow *flow)
{
  flow->due_bytes = inf_http_framing_feed (&flow->framing, flow->data->str, flow->data->len);
  return flow->framing.state != INF_HTTP_FRAMING_BROKEN
         && inf_forwarder_charge (forwarder, flow->due_bytes);
}

static gboolean
read_some (const InfForwarder *forwarder, Flow *flow)
{
  guint64 rate_bytes_s = forwarder->budget->rate_bytes_s;
  gsize max_read_bytes = rate_bytes_s
                             ? CLAMP (rate_bytes_s / READS_PER_SECOND, MIN_READ_BYTES, SPLICE_BYTES)
                             : SPLICE_BYTES;
  guint64 opaque_bytes = inf_http_framing_get_opaque_bytes (&flow->framing);
  gboolean splices = flow->has_pipe && opaque_bytes >= BUFFER_BYTES;
  gssize n = 0;

  if (splices)
    n = splice (flow->from, NULL, flow->pipe_fds[1], NULL, MIN (opaque_bytes, max_read_bytes),
                SPLICE_F_NONBLOCK);
  /* splice() stalls at TCP urgent data, so use recv() whenever splice() returned no data. */
  if (n == 0 || (n < 0 && errno == EAGAIN))
    {
      splices = FALSE;
      g_string_set_size (flow->data, MIN (max_read_bytes, BUFFER_BYTES));
      n = recv (flow->from, flow->data->str, flow->data->len, 0);
      g_string_truncate (flow->data, (gsize)MAX (n, 0));
    }
  if (n < 0)
    return errno == EAGAIN || errno == EINTR;
  flow->read_us = g_get_monotonic_time ();
  if (n == 0)
    {
      flow->is_ended = TRUE;
      shutdown (flow->to, SHUT_WR);
      return TRUE;
    }
  if (n == BUFFER_BYTES && !flow->has_pipe)
    try_to_get_pipe (flow);
  if (!splices)
    return admit_data (forwarder, flow);
  flow->piped_bytes = (gsize)n;
  inf_http_framing_skip (&flow->framing, flow->piped_bytes);
  return inf_forwarder_charge (forwarder, flow->piped_bytes);
}

static gboolean
write_some (Flow *flow)
{
  gssize n = 0;

  if (flow->piped_bytes > 0)
    {
      n = splice (flow->pipe_fds[0], NULL, flow->to, NULL, flow->piped_bytes, SPLICE_F_NONBLOCK);
      flow->piped_bytes -= (gsize)MAX (n, 0);
    }
  else if (flow->due_bytes > 0)
    {
      n = send (flow->to, flow->data->str, flow->due_bytes, MSG_NOSIGNAL);
      flow->due_bytes -= (gsize)MAX (n, 0);
      g_string_erase (flow->data, 0, MAX (n, 0));
    }
  return n >= 0 || errno == EAGAIN || errno == EINTR;
}

static gboolean
pass_on (const InfForwarder *forwarder, Flow *flow, const struct pollfd *from)
{
  if ((from->revents & ~POLLOUT) && wants_to_read (flow) && !read_some (forwarder, flow))
    return FALSE;
  return write_some (flow);
}

static struct pollfd
watch_socket (const Flow *reading, const Flow *writing)
{
  short events = (wants_to_read (reading) ? POLLIN : 0) | (wants_to_write (writing) ? POLLOUT : 0);

  return (struct pollfd){ events ? reading->from : -1, events, 0 };
}

enum
{
  CLIENT,
  SERVER,
  STOP,
  OVERLOAD,
  N_WATCHED
};

/* Waits for the client and server sockets in @fds. If the connection has been idle for
 * IDLE_GRACE_MS, the wait also ends as soon as the proxy's connection limit delays a new
 * connection. Returns whether the forwarder should continue. */
static gboolean
await_sockets (const InfForwarder *forwarder, struct pollfd *fds, gboolean is_idle, int timeout_ms)
{
  int n = 0;

  fds[STOP] = (struct pollfd){ forwarder->stop_fd, POLLIN, 0 };
  fds[OVERLOAD] = (struct pollfd){ is_idle ? forwarder->overload_fd : -1, POLLIN, 0 };
  if (is_idle)
    n = TEMP_FAILURE_RETRY (poll (fds, OVERLOAD, IDLE_GRACE_MS));
  if (n == 0)
    n = TEMP_FAILURE_RETRY (poll (fds, N_WATCHED, timeout_ms));
  return n > 0 && !fds[STOP].revents && !fds[OVERLOAD].revents;
}

/**
 * inf_forwarder_run:
 * @response_kind: the framing of the server's data; except in a tunnel, the client sends one
 * request
 *
 * Forwards data in both directions until the response is complete, a connection fails, or both
 * sides are silent for ten minutes. An idle tunnel also ends when new connections are waiting. Both
 * sockets stay open. The process must ignore SIGPIPE.
 */
InfForwarderEnd
inf_forwarder_run (const InfForwarder *forwarder, InfHttpFramingKind response_kind)
{
  gboolean is_tunnel = response_kind == INF_HTTP_FRAMING_TUNNEL;
  g_auto (Flow) up
      = { .from = forwarder->client_fd, .to = forwarder->server_fd, .data = forwarder->to_server };
  g_auto (Flow) down = { .from = forwarder->server_fd,
                         .to = forwarder->client_fd,
                         .data = forwarder->to_client,
                         .due_bytes = forwarder->to_client->len };

  inf_http_framing_init (&up.framing, is_tunnel ? response_kind : INF_HTTP_FRAMING_REQUEST);
  inf_http_framing_init (&down.framing, response_kind);
  if (!admit_data (forwarder, &up) || !write_some (&up))
    return INF_FORWARDER_BROKEN;
  while (!down.is_ended && !is_delivered (&down))
    {
      struct pollfd fds[N_WATCHED] = { watch_socket (&up, &down), watch_socket (&down, &up) };
      gboolean is_idle
          = is_tunnel && wants_to_read (&up) && wants_to_read (&down) && down.read_us >= up.read_us;

      if (!await_sockets (forwarder, fds, is_idle,
                          up.is_ended ? HALF_CLOSED_TIMEOUT_MS : IDLE_TIMEOUT_MS))
        return fds[OVERLOAD].revents ? INF_FORWARDER_OVER : INF_FORWARDER_BROKEN;
      if (!pass_on (forwarder, &up, &fds[CLIENT]) || !pass_on (forwarder, &down, &fds[SERVER]))
        return INF_FORWARDER_BROKEN;
    }
  /* Do not reuse the connections if the server sent extra data after the response, because that
   * data could be mistaken for the response to the next request. */
  return is_delivered (&up) && wants_to_read (&down) && !up.framing.is_last && !down.framing.is_last
             ? INF_FORWARDER_REUSABLE
             : INF_FORWARDER_OVER;
}

/**
 * inf_forwarder_await_request:
 *
 * Waits for the client's next request on a keep-alive connection. If the server closes its
 * connection, the client's connection is closed too, which HTTP clients handle.
 *
 * Returns: whether the client has sent data
 */
gboolean
inf_forwarder_await_request (const InfForwarder *forwarder)
{
  struct pollfd fds[N_WATCHED]
      = { { forwarder->client_fd, POLLIN, 0 }, { forwarder->server_fd, POLLIN, 0 } };

  return forwarder->to_server->len > 0
         || (await_sockets (forwarder, fds, TRUE, IDLE_TIMEOUT_MS) && !fds[SERVER].revents);
}
