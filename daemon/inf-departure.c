#include "daemon/inf-departure.h"

#include "common/inf-error.h"

#define POLL_INTERVAL_MS 250

struct _InfDeparture
{
  InfSession *session;
  InfDepartureFuncs funcs;
  gpointer user_data;
  guint timer;
  gboolean stop_requested; /* stop running jobs instead of letting them finish */
  gboolean is_stopping;    /* the disconnect can no longer be cancelled */
  gboolean is_ended;       /* inf_departure_end() was called; don't call @funcs */
  gboolean locks;          /* lock the node's identity once disconnected */
  GPtrArray *waiters;      /* of GTask: callers waiting for the disconnect */
};

static void
clear (gpointer data)
{
  InfDeparture *departure = data;

  g_object_unref (departure->session);
  g_ptr_array_unref (departure->waiters);
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfDeparture *departure = user_data;

  if (!departure->is_ended)
    departure->funcs.is_over (departure->user_data);
  g_rc_box_release_full (departure, clear);
}

static void
stop_session (InfDeparture *self)
{
  if (self->is_stopping)
    return;
  self->is_stopping = TRUE;
  inf_session_stop_async (self->session, "was disconnected by its owner",
                          INF_SESSION_STOP_TIMEOUT_MS, on_stopped, g_rc_box_acquire (self));
}

/* Reports the progress of the disconnect, and stops the grid session as soon as no jobs are
 * left. */
static gboolean
on_timer (gpointer user_data)
{
  InfDeparture *self = user_data;

  if (inf_session_is_idle (self->session))
    stop_session (self);
  self->funcs.progressed (self->user_data);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_departure_new:
 * @session: a started session; it accepts no more jobs from now on
 *
 * Starts disconnecting the node from its grid. Running jobs are allowed to finish.
 *
 * Returns: (transfer full): the disconnect in progress
 */
InfDeparture *
inf_departure_new (InfSession *session, const InfDepartureFuncs *funcs, gpointer user_data)
{
  InfDeparture *departure = g_rc_box_new0 (InfDeparture);

  departure->session = g_object_ref (session);
  departure->funcs = *funcs;
  departure->user_data = user_data;
  departure->waiters = g_ptr_array_new_with_free_func (g_object_unref);
  departure->timer = g_timeout_add (POLL_INTERVAL_MS, on_timer, departure);
  inf_session_set_draining (session, TRUE);
  return departure;
}

/**
 * inf_departure_end:
 * @departure: (nullable) (transfer full): a departure that has completed or was cancelled
 * @problem: (nullable): the error message for waiting callers; %NULL if the node has disconnected
 */
void
inf_departure_end (InfDeparture *departure, const char *problem)
{
  if (!departure)
    return;
  departure->is_ended = TRUE;
  g_clear_handle_id (&departure->timer, g_source_remove);
  for (guint i = 0; i < departure->waiters->len; i++)
    if (problem)
      g_task_return_new_error (departure->waiters->pdata[i], INF_ERROR, INF_ERROR_CANCELLED, "%s",
                               problem);
    else
      g_task_return_boolean (departure->waiters->pdata[i], TRUE);
  g_ptr_array_set_size (departure->waiters, 0);
  g_rc_box_release_full (departure, clear);
}

/**
 * inf_departure_stop:
 *
 * Stops running jobs instead of waiting for them.
 */
void
inf_departure_stop (InfDeparture *departure)
{
  departure->stop_requested = TRUE;
  stop_session (departure);
}

/**
 * inf_departure_wait:
 * @task: (transfer full): returns %TRUE once the node has disconnected
 */
void
inf_departure_wait (InfDeparture *departure, GTask *task)
{
  g_ptr_array_add (departure->waiters, task);
}

void
inf_departure_set_locks (InfDeparture *departure, gboolean locks)
{
  departure->locks = locks;
}

gboolean
inf_departure_get_locks (const InfDeparture *departure)
{
  return departure->locks;
}

InfDisconnecting
inf_departure_get_stage (const InfDeparture *departure)
{
  if (!departure)
    return INF_DISCONNECTING_NOT;
  return departure->stop_requested ? INF_DISCONNECTING_STOPPING : INF_DISCONNECTING_FINISHING;
}

/**
 * inf_departure_can_cancel:
 *
 * To cancel the disconnect, call inf_departure_end() and let the session accept jobs again with
 * inf_session_set_draining().
 *
 * Returns: whether the disconnect can still be cancelled
 */
gboolean
inf_departure_can_cancel (const InfDeparture *departure)
{
  return !departure->is_stopping;
}
