#include "grid/submit/driver/inf-driver-loop.h"

#include "common/inf-db.h"

#define STORE_RETRY_S 2
#define DISK_POLL_MS 1000
/* How long a job that resumes after a node restart waits for gossip to find its hosts. That
 * normally takes less than two seconds. */
#define RESTART_TIMEOUT_S 5

static GPtrArray *
new_action_list (void)
{
  return g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free);
}

/* @driver: the #GObject that contains @self
 * @job_name: for messages; must outlive @self */
void
inf_driver_loop_init (InfDriverLoop *self, gpointer driver, const InfDriverLoopFuncs *funcs,
                      const char *job_name)
{
  *self = (InfDriverLoop){
    .driver = driver,
    .funcs = funcs,
    .job_name = job_name,
    .waiting_actions = new_action_list (),
  };
}

/* Removes all timers. */
void
inf_driver_loop_stop (InfDriverLoop *self)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_handle_id (&self->restart_timer, g_source_remove);
  g_clear_handle_id (&self->store_timer, g_source_remove);
  g_clear_handle_id (&self->disk_timer, g_source_remove);
}

void
inf_driver_loop_clear (InfDriverLoop *self)
{
  inf_driver_loop_stop (self);
  g_clear_pointer (&self->waiting_actions, g_ptr_array_unref);
}

static void
on_deadline (gpointer user_data)
{
  InfDriverLoop *self = user_data;

  self->timer = 0;
  self->funcs->handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_TICK });
}

static void
set_deadline (InfDriverLoop *self, gint64 deadline_us)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  if (deadline_us == G_MAXINT64)
    return;
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_ms = (MAX (left_us, 0) + 999) / 1000;
  self->timer = g_timeout_add_once ((guint)MIN (wait_ms, G_MAXINT32), on_deadline, self);
}

static void store_and_act (InfDriverLoop *self);

static gboolean
on_store_timer (gpointer user_data)
{
  InfDriverLoop *self = user_data;

  g_object_ref (self->driver);
  self->store_timer = 0;
  store_and_act (self);
  g_object_unref (self->driver);
  return G_SOURCE_REMOVE;
}

static gboolean
store (InfDriverLoop *self)
{
  g_autoptr (GError) error = NULL;

  if (self->funcs->save (self->driver, &error))
    return TRUE;
  g_warning ("cannot write job %s to the job store: %s", self->job_name, error->message);
  if (self->store_timer == 0)
    self->store_timer = g_timeout_add_seconds (STORE_RETRY_S, on_store_timer, self);
  return FALSE;
}

static void
take_waiting_actions (InfDriverLoop *self)
{
  g_autoptr (GPtrArray) actions = self->waiting_actions;

  self->waiting_actions = new_action_list ();
  for (guint i = 0; i < actions->len; i++)
    {
      const InfJobAction *action = actions->pdata[i];

      g_debug ("job %s: %s", self->job_name, inf_job_action_type_to_text (action->type));
      self->funcs->act (self->driver, action);
    }
}

/* Stores the state, then performs the pending actions. Storing comes first so that a restarted
 * node knows about every lease it requested. If the store cannot be written, the actions wait.
 *
 * Actions run in order. Those that another action triggers, for example by a failed payment, run
 * after the ones that are already pending. */
static void
store_and_act (InfDriverLoop *self)
{
  if (self->is_flushing)
    {
      self->must_flush_again = TRUE;
      return;
    }
  self->is_flushing = TRUE;
  do
    {
      self->must_flush_again = FALSE;
      if (!store (self))
        break;
      take_waiting_actions (self);
    }
  while (self->must_flush_again);
  self->is_flushing = FALSE;
}

/**
 * inf_driver_loop_advance:
 * @actions: (transfer full) (element-type InfJobAction)
 * @deadline_us: the monotonic time of the next tick, or G_MAXINT64
 * @must_store: whether to store the state even if there are no actions
 *
 * Completes the handling of an event. The caller must hold a reference to the driver.
 */
void
inf_driver_loop_advance (InfDriverLoop *self, GPtrArray *actions, gint64 deadline_us,
                         gboolean must_store)
{
  g_ptr_array_extend_and_steal (self->waiting_actions, actions);
  set_deadline (self, deadline_us);
  if (must_store || self->waiting_actions->len > 0)
    store_and_act (self);
}

/* A full disk blocks a job, because lease messages are not sent until this node's databases are
 * saved. */
static void
on_disk_timer (gpointer user_data)
{
  InfDriverLoop *self = user_data;
  gboolean was_full = self->is_disk_full;

  self->disk_timer = 0;
  self->is_disk_full = inf_db_is_disk_full ();
  const InfJobEvent event = { .type = INF_JOB_EVENT_BLOCKED,
                              .reason = self->is_disk_full ? "this node's disk is full" : NULL };
  if (was_full || self->is_disk_full)
    self->funcs->handle (self->driver, &event);
}

/* Schedules a check of the local disk. The driver gets an event if that is full, and when it has
 * space again. */
void
inf_driver_loop_watch_disk (InfDriverLoop *self)
{
  if (self->disk_timer == 0)
    self->disk_timer = g_timeout_add_once (DISK_POLL_MS, on_disk_timer, self);
}

static void
send_restart (InfDriverLoop *self)
{
  self->funcs->handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_RESTARTED });
}

static gboolean
on_restart_timer (gpointer user_data)
{
  InfDriverLoop *self = user_data;

  self->restart_timer = 0;
  send_restart (self);
  return G_SOURCE_REMOVE;
}

/* Sends %INF_JOB_EVENT_RESTARTED, but first waits briefly for gossip to find the hosts. */
void
inf_driver_loop_restart (InfDriverLoop *self)
{
  if (self->funcs->can_resume (self->driver))
    send_restart (self);
  else
    self->restart_timer = g_timeout_add_seconds (RESTART_TIMEOUT_S, on_restart_timer, self);
}

/* Returns whether inf_driver_loop_restart() is still waiting. */
gboolean
inf_driver_loop_is_resuming (const InfDriverLoop *self)
{
  return self->restart_timer > 0;
}

/* Ends that wait, if there is one. */
void
inf_driver_loop_resume (InfDriverLoop *self)
{
  if (!inf_driver_loop_is_resuming (self))
    return;
  g_clear_handle_id (&self->restart_timer, g_source_remove);
  send_restart (self);
}

void
inf_driver_loop_peers_changed (InfDriverLoop *self)
{
  if (inf_driver_loop_is_resuming (self) && self->funcs->can_resume (self->driver))
    inf_driver_loop_resume (self);
}
