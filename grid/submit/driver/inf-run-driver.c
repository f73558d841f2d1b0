#include "grid/submit/driver/inf-run-driver.h"

#include "common/inf-db.h"

G_DEFINE_FINAL_TYPE (InfRunDriver, inf_run_driver, G_TYPE_OBJECT)

static void
inf_run_driver_finalize (GObject *object)
{
  InfRunDriver *self = INF_RUN_DRIVER (object);

  inf_driver_loop_clear (&self->loop);
  g_cancellable_cancel (self->cancellable);
  g_object_unref (self->cancellable);
  inf_record_unref (self->run);
  g_object_unref (self->job_driver);
  G_OBJECT_CLASS (inf_run_driver_parent_class)->finalize (object);
}

static void
inf_run_driver_class_init (InfRunDriverClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  g_signal_new ("action", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("handled", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  G_OBJECT_CLASS (klass)->finalize = inf_run_driver_finalize;
}

static void
inf_run_driver_init (InfRunDriver *self)
{
  self->cancellable = g_cancellable_new ();
}

/* Stores a change that no event has made. The error is that of the job store. */
gboolean
inf_run_driver_save (InfRunDriver *self, GError **error)
{
  return inf_job_store_put_run (self->job_store, self->job, self->run, error);
}

gint64
inf_run_driver_get_time_in_state_us (InfRunDriver *self)
{
  return inf_job_driver_get_age_us (self->job_driver, &self->run->state_times[self->run->state]);
}

/* Returns whether the run is still in @state, so that work for that state is wanted. */
gboolean
inf_run_driver_is_at (InfRunDriver *self, InfJobState state)
{
  return !self->is_suspended && self->run->state == state;
}

/* Returns whether the run has not resumed yet after a restart. */
gboolean
inf_run_driver_is_resuming (InfRunDriver *self)
{
  return inf_driver_loop_is_resuming (&self->loop);
}

/* Returns whether the run waits for unresponsive hosts: it is running and not terminating. */
gboolean
inf_run_driver_tolerates_outage (InfRunDriver *self)
{
  return self->run->state == INF_JOB_RUNNING && !self->run->cause;
}

/* Emits `changed`. */
void
inf_run_driver_notify (InfRunDriver *self)
{
  g_signal_emit_by_name (self, "changed");
}

/* See inf_driver_loop_watch_disk(). */
void
inf_run_driver_watch_disk (InfRunDriver *self)
{
  if (!self->is_suspended)
    inf_driver_loop_watch_disk (&self->loop);
}

/* Returns whether an event of @type requires saving the run to disk. Progress, spending and
 * status updates are too frequent for that. */
static gboolean
is_worth_storing (InfJobEventType type)
{
  return type != INF_JOB_EVENT_REPORTED && type != INF_JOB_EVENT_TRANSFER_PROGRESS
         && type != INF_JOB_EVENT_SPENT && type != INF_JOB_EVENT_USAGE
         && type != INF_JOB_EVENT_BLOCKED && type != INF_JOB_EVENT_HOST_SILENT
         && type != INF_JOB_EVENT_HOST_OVERDUE && type != INF_JOB_EVENT_SUSPENSION;
}

/* A sleeping host cannot repeat its report after a restart of this node. */
static gboolean
is_change_worth_storing (const InfRunSuspension *before, const InfRunSuspension *after)
{
  return before->reason != after->reason
         || before->total_us / G_TIME_SPAN_MINUTE != after->total_us / G_TIME_SPAN_MINUTE;
}

/* Returns whether @event would blame a host for a timeout or a missed payment that this node's
 * full disk caused. */
static gboolean
is_fault_of_own_disk (InfRunDriver *self, const InfJobEvent *event)
{
  InfJobState state = self->run->state;

  if (state > INF_JOB_RUNNING || !inf_db_is_disk_full ())
    return FALSE;
  if (state < INF_JOB_RUNNING)
    return (inf_job_event_is_failure (event) && event->failure.code == INF_ERROR_TIMED_OUT)
           || event->type == INF_JOB_EVENT_TICK;
  return event->type == INF_JOB_EVENT_HOST_LOST && event->loss.is_unpaid;
}

/* Passes @event to the state machine and performs the resulting actions. */
void
inf_run_driver_handle (InfRunDriver *self, const InfJobEvent *event)
{
  static InfCause own_disk_full = { INF_CAUSE_OWN_DISK_FULL };
  static const InfJobEvent disk_full
      = { .type = INF_JOB_EVENT_NODE_FAILED, .because = &own_disk_full };
  g_autoptr (InfRunDriver) self_ref = g_object_ref (self);
  InfRun *run = self->run;

  if (self->is_suspended)
    return;
  if (is_fault_of_own_disk (self, event))
    event = &disk_full;
  inf_job_driver_sync_clock (self->job_driver);
  InfJobState before = run->state;
  const InfRunSuspension old_suspension = run->suspension;
  GPtrArray *actions = inf_run_handle (run, g_get_monotonic_time (), g_get_real_time (), event);

  gboolean must_store = run->state != before || is_worth_storing (event->type)
                        || is_change_worth_storing (&old_suspension, &run->suspension);
  inf_driver_loop_advance (&self->loop, actions, run->deadline_us, must_store);
  inf_run_driver_watch_disk (self);
  g_signal_emit_by_name (self, "handled", event);
  if (run->state != before && (before == INF_JOB_LEASING || before == INF_JOB_SETTLING))
    inf_job_driver_notify_slots (self->job_driver);
  inf_run_driver_notify (self);
}

/**
 * inf_run_driver_reply:
 * @host: (nullable): the host concerned
 * @error: (nullable): why the action failed
 *
 * Passes the result of an action to the state machine.
 */
void
inf_run_driver_reply (InfRunDriver *self, InfJobEventType type, const InfPeerId *host,
                      const GError *error)
{
  InfJobEvent event = { .type = type, .host = host };

  if (error && inf_job_event_is_failure (&event))
    {
      event.failure.code = inf_job_event_code_for (error);
      event.failure.message = error->message;
    }
  inf_run_driver_handle (self, &event);
}

typedef struct
{
  InfRunDriver *driver;
  InfJobEventType type;
  InfPeerId *host;
  GError *error;
} Reply;

static gboolean
send_reply (gpointer user_data)
{
  g_autofree Reply *reply = user_data;

  inf_run_driver_reply (reply->driver, reply->type, reply->host, reply->error);
  g_object_unref (reply->driver);
  g_free (reply->host);
  g_clear_error (&reply->error);
  return G_SOURCE_REMOVE;
}

/**
 * inf_run_driver_reply_later:
 * @error: (nullable) (transfer full): why the action failed
 *
 * Like inf_run_driver_reply(), for a result that is known immediately. It is reported from the main
 * loop, so that the state machine is not re-entered while its actions are being performed.
 */
void
inf_run_driver_reply_later (InfRunDriver *self, InfJobEventType type, const InfPeerId *host,
                            GError *error)
{
  Reply *reply = g_new (Reply, 1);

  *reply = (Reply){ g_object_ref (self), type, host ? inf_peer_id_copy (host) : NULL, error };
  g_idle_add_full (G_PRIORITY_DEFAULT, send_reply, reply, NULL);
}

static gboolean
save (gpointer driver, GError **error)
{
  return inf_run_driver_save (driver, error);
}

static void
handle_local_event (gpointer driver, const InfJobEvent *event)
{
  g_autoptr (InfRunDriver) self = g_object_ref (driver);

  /* While the disk is full, report progress, so that the download of the outputs does not time out.
   * Hosts keep output files for a day. */
  if (event->type == INF_JOB_EVENT_BLOCKED && event->reason
      && self->run->state == INF_JOB_COLLECTING)
    inf_run_driver_handle (self, &(InfJobEvent){ .type = INF_JOB_EVENT_TRANSFER_PROGRESS,
                                                 .transfer.text = event->reason });
  inf_run_driver_handle (self, event);
}

static void
act (gpointer driver, const InfJobAction *action)
{
  InfRunDriver *self = driver;

  /* Closing the leases aborts the downloads that are still running, and withdraws the requests
   * that have no reply yet. */
  if (action->type == INF_JOB_ACTION_SETTLE || action->type == INF_JOB_ACTION_RELEASE
      || action->type == INF_JOB_ACTION_END_RUN)
    g_cancellable_cancel (self->cancellable);
  g_signal_emit_by_name (self, "action", action);
}

/* The run may have leases to close. */
static gboolean
can_resume (gpointer driver)
{
  InfRunDriver *self = driver;

  return self->run->is_kept || inf_job_driver_knows_hosts (self->job_driver, self->run->hosts);
}

static const InfDriverLoopFuncs funcs
    = { .save = save, .handle = handle_local_event, .act = act, .can_resume = can_resume };

/**
 * inf_run_driver_new:
 * @run: one of the runs of the job of @job_driver
 *
 * Returns: (transfer full): a driver; start it with inf_run_driver_begin()
 */
InfRunDriver *
inf_run_driver_new (InfJobDriver *job_driver, InfRun *run)
{
  InfRunDriver *self = g_object_new (INF_TYPE_RUN_DRIVER, NULL);

  self->job_driver = g_object_ref (job_driver);
  self->context = job_driver->context;
  self->job_store = job_driver->job_store;
  self->result_writer = job_driver->result_writer;
  self->job = job_driver->job;
  self->run = inf_record_ref (run);
  inf_driver_loop_init (&self->loop, self, &funcs, self->job->name);
  return self;
}

/* Starts the run with its first event.
 * @type: %INF_JOB_EVENT_SUBMITTED or %INF_JOB_EVENT_RESTARTED */
void
inf_run_driver_begin (InfRunDriver *self, InfJobEventType type)
{
  if (type == INF_JOB_EVENT_RESTARTED)
    inf_driver_loop_restart (&self->loop);
  else
    inf_run_driver_handle (self, &(InfJobEvent){ .type = type });
}

void
inf_run_driver_cancel (InfRunDriver *self, InfCauseCode because)
{
  g_autoptr (InfRunDriver) self_ref = g_object_ref (self);

  inf_driver_loop_resume (&self->loop);
  /* Abort pending setup calls. A running program and the cleanup after it are left to the state
   * machine. */
  if (self->run->state < INF_JOB_RUNNING)
    {
      g_cancellable_cancel (self->cancellable);
      g_object_unref (self->cancellable);
      self->cancellable = g_cancellable_new ();
    }
  inf_run_driver_handle (self, &(InfJobEvent){ .type = INF_JOB_EVENT_CANCEL_REQUESTED,
                                               .because = &(InfCause){ because } });
}

/* Stops processing events. The run resumes from its stored state when the node restarts. */
void
inf_run_driver_suspend (InfRunDriver *self)
{
  self->is_suspended = TRUE;
  inf_driver_loop_stop (&self->loop);
  g_cancellable_cancel (self->cancellable);
}

void
inf_run_driver_peers_changed (InfRunDriver *self)
{
  inf_driver_loop_peers_changed (&self->loop);
}
