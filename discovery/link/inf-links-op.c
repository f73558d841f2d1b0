#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"

/* Timeouts are counted in ticks, of which a stall of this node's main loop takes only one. A busy
 * node would otherwise fail calls whose replies are waiting to be read, and repeat their work. */
#define TICKS_PER_TIMEOUT 4
/* Bounds the delay that a peer can cause by sending slowly. */
#define MAX_TICKS (8 * TICKS_PER_TIMEOUT)
/* More than keepalives, and less than one TCP segment. */
#define MIN_PROGRESS_BYTES 1024

static void
time_out (InfLinksOp *op)
{
  g_autofree char *peer
      = inf_links_dup_peer_name (op->links, inf_endpoint_get_peer_id (op->endpoint));
  g_autoptr (GError) error = g_error_new (INF_ERROR, INF_ERROR_TIMED_OUT,
                                          "'%s' timed out: no reply from %s within %u ms", op->name,
                                          peer, op->timeout_ms);

  inf_links_op_fail (op, error);
}

static gboolean
check_progress (InfLinksOp *op)
{
  guint64 bytes = op->session ? inf_link_session_get_transferred_bytes (op->session) : 0;

  /* The first tick only takes a baseline, so that quick calls need no system call. */
  if (op->n_ticks == 1)
    op->transferred_bytes = bytes;
  if (bytes < op->transferred_bytes + MIN_PROGRESS_BYTES)
    return FALSE;
  op->transferred_bytes = bytes;
  return TRUE;
}

static gboolean
on_tick (gpointer data)
{
  InfLinksOp *op = data;

  op->n_ticks++;
  gboolean has_progress = op->is_bulk && check_progress (op);
  op->n_stalled_ticks = has_progress ? 0 : op->n_stalled_ticks + 1;
  if (op->n_stalled_ticks < TICKS_PER_TIMEOUT && op->n_ticks < MAX_TICKS)
    return G_SOURCE_CONTINUE;
  time_out (op);
  return G_SOURCE_REMOVE;
}

static gboolean
on_cancelled (GCancellable *cancellable, gpointer data)
{
  InfLinksOp *op = data;
  g_autoptr (GError) error
      = g_error_new (INF_ERROR, INF_ERROR_CANCELLED, "'%s' was cancelled", op->name);

  inf_links_op_fail (op, error);
  return G_SOURCE_REMOVE;
}

static GSource *
attach (InfLinksOp *op, GSource *source, GSourceFunc func)
{
  g_source_set_callback (source, func, inf_links_op_ref (op), (GDestroyNotify)inf_links_op_unref);
  g_source_attach (source, op->links->context);
  return source;
}

static void
start_timer (InfLinksOp *op, guint timeout_ms)
{
  guint tick_ms = (timeout_ms - 1) / TICKS_PER_TIMEOUT + 1;

  op->timeout_ms = timeout_ms;
  op->timer = attach (op, g_timeout_source_new (tick_ms), on_tick);
}

/**
 * inf_links_op_new:
 * @funcs: (transfer none): a static table of functions
 * @timeout_ms: the timeout, which starts now; 0 waits forever
 * @task: (transfer full): the task to complete
 * @name: the method or service name, also used in error messages
 *
 * Returns: (transfer full): the operation
 */
InfLinksOp *
inf_links_op_new (InfLinks *links, const InfLinksOpFuncs *funcs, InfEndpoint *endpoint,
                  guint timeout_ms, GTask *task, const char *name)
{
  InfLinksOp *op = g_new0 (InfLinksOp, 1);
  GCancellable *cancellable = g_task_get_cancellable (task);

  g_ref_count_init (&op->ref_count);
  op->funcs = funcs;
  op->links = g_object_ref (links);
  op->endpoint = inf_endpoint_ref (endpoint);
  op->task = task;
  op->name = g_strdup (name);
  /* on_cancelled() handles cancellation, so that the peer is notified before the task completes. */
  g_task_set_check_cancellable (task, FALSE);
  if (timeout_ms > 0)
    start_timer (op, timeout_ms);
  if (cancellable)
    op->cancel_watch
        = attach (op, g_cancellable_source_new (cancellable), G_SOURCE_FUNC (on_cancelled));
  return op;
}

/* Fails @op, which has no other timeout, once its link has made no progress for @timeout_ms. */
void
inf_links_op_set_stall_timeout (InfLinksOp *op, guint timeout_ms)
{
  op->is_bulk = TRUE;
  start_timer (op, timeout_ms);
}

InfLinksOp *
inf_links_op_ref (InfLinksOp *op)
{
  g_ref_count_inc (&op->ref_count);
  return op;
}

void
inf_links_op_unref (InfLinksOp *op)
{
  if (!g_ref_count_dec (&op->ref_count))
    return;
  g_assert (!op->task);
  g_clear_pointer (&op->session, inf_link_session_unref);
  g_clear_pointer (&op->exchange, inf_link_exchange_unref);
  g_clear_pointer (&op->port, inf_link_port_unref);
  g_clear_pointer (&op->request, g_bytes_unref);
  if (op->owns_splice)
    inf_splice_close (&op->splice);
  inf_endpoint_unref (op->endpoint);
  g_object_unref (op->links);
  g_free (op->name);
  g_free (op);
}

static void
on_local_start (InfLinkSession *session, gpointer data)
{
  InfLinksOp *op = data;

  if (op->task)
    op->funcs->start_local (op);
  inf_links_op_unref (op);
}

/* Starts an operation on this node itself. As over a link, its handler runs from the main loop. */
void
inf_links_op_start_local (InfLinksOp *op)
{
  inf_link_source_post (op->links->source, NULL, on_local_start, inf_links_op_ref (op));
}

static void
clear_source (GSource **source)
{
  if (!*source)
    return;
  g_source_destroy (*source);
  g_clear_pointer (source, g_source_unref);
}

/**
 * inf_links_op_take_task:
 *
 * Stops the operation's timeout and its watch for cancellation.
 *
 * Returns: (transfer full) (nullable): the task for the caller to complete, or %NULL if it has
 *   already been taken
 */
GTask *
inf_links_op_take_task (InfLinksOp *op)
{
  clear_source (&op->timer);
  clear_source (&op->cancel_watch);
  return g_steal_pointer (&op->task);
}

/**
 * inf_links_op_fail:
 *
 * Fails the operation with @error. Does nothing if it has already completed.
 */
void
inf_links_op_fail (InfLinksOp *op, const GError *error)
{
  g_autoptr (GTask) task = NULL;

  inf_links_op_ref (op);
  task = inf_links_op_take_task (op);
  if (task)
    {
      if (op->queue && g_queue_remove (g_steal_pointer (&op->queue), op))
        inf_links_op_unref (op);
      if (op->funcs->abandon)
        op->funcs->abandon (op);
      g_task_return_error (task, g_error_copy (error));
    }
  inf_links_op_unref (op);
}
