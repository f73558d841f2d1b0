#include "daemon/inf-departure.h"

#include "common/inf-error.h"

#define POLL_INTERVAL_MS 250

struct _InfDeparture
{
  InfSession *session;
  InfDepartureFuncs funcs;
  gpointer user_data;
  guint timer;
  gboolean is_told_to_stop; /* by the owner; else what runs may finish */
  gboolean is_stopping;     /* the session: there is no way back */
  gboolean is_ended;        /* nobody wants to hear of it any more */
  gboolean locks;           /* the owner wants the identity locked after it */
  GPtrArray *waiters;       /* of GTask */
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
  inf_session_stop_async (self->session, "was disconnected by its owner", INF_SESSION_PATIENCE_MS,
                          on_stopped, g_rc_box_acquire (self));
}

/* Tells how far it is, and goes on as soon as nothing runs any more. */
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
 * @session: a started session; takes no more jobs from now on
 * @funcs: who is told
 * @user_data: for @funcs
 *
 * Returns: (transfer full): a departure that lets finish what runs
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
 * @departure: (nullable) (transfer full): a departure that is over or called off
 * @problem: (nullable): why who waits for it does so in vain; %NULL: the node has left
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
 * Ends what runs, instead of waiting for it.
 */
void
inf_departure_stop (InfDeparture *departure)
{
  departure->is_told_to_stop = TRUE;
  stop_session (departure);
}

/**
 * inf_departure_wait:
 * @task: (transfer full): answered with %TRUE when the node has left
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
  return departure->is_told_to_stop ? INF_DISCONNECTING_STOPPING : INF_DISCONNECTING_FINISHING;
}

/**
 * inf_departure_can_be_called_off:
 *
 * Returns: whether the node can still stay; inf_departure_end() and the session's draining are the
 *   caller's
 */
gboolean
inf_departure_can_be_called_off (const InfDeparture *departure)
{
  return !departure->is_stopping;
}
