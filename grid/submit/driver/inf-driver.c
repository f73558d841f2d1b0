#include "grid/submit/driver/inf-driver.h"

#include "common/inf-clock.h"
#include "common/inf-db.h"
#include "grid/submit/plan/inf-plan-maker.h"

/* Drives one job: passes events to the state machine, stores the job before performing the
 * resulting actions, and sets a timer for the next deadline. */

#define STORE_RETRY_S 2
/* A program may print millions of lines, so notifications are combined. */
#define NOTIFY_INTERVAL_MS 100
#define DISK_POLL_MS 1000
/* How long a job that resumes after a node restart waits for gossip to find its hosts. That
 * normally takes less than two seconds. */
#define RESTART_TIMEOUT_S 5

G_DEFINE_FINAL_TYPE (InfJobDriver, inf_job_driver, G_TYPE_OBJECT)

static void
inf_job_driver_finalize (GObject *object)
{
  InfJobDriver *self = INF_JOB_DRIVER (object);

  inf_job_driver_suspend (self);
  g_ptr_array_unref (self->waiting_actions);
  g_object_unref (self->cancellable);
  if (!self->drives_job)
    inf_record_unref (self->run);
  inf_record_unref (self->job);
  inf_job_store_unref (self->job_store);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_job_driver_parent_class)->finalize (object);
}

static void
inf_job_driver_class_init (InfJobDriverClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  g_signal_new ("action", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("handled", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("log-grew", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("slots-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("finished", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  G_OBJECT_CLASS (klass)->finalize = inf_job_driver_finalize;
}

static void
inf_job_driver_init (InfJobDriver *self)
{
  self->cancellable = g_cancellable_new ();
  self->waiting_actions = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free);
  self->boot_unix_us = inf_clock_get_boot_unix_us ();
}

/**
 * inf_job_driver_new:
 * @job: must be in the job store
 * @run: (nullable): the only run to drive
 *
 * Returns: (transfer full): a driver; start it with inf_job_driver_begin()
 */
InfJobDriver *
inf_job_driver_new (InfJobContext *context, InfJobStore *job_store, InfResultWriter *result_writer,
                    InfJob *job, InfRun *run)
{
  InfJobDriver *self = g_object_new (INF_TYPE_JOB_DRIVER, NULL);

  self->context = inf_job_context_ref (context);
  self->job_store = inf_job_store_ref (job_store);
  self->result_writer = result_writer;
  self->job = inf_record_ref (job);
  self->run = run ? inf_record_ref (run) : &job->run;
  self->drives_job = !run;
  return self;
}

static InfJobState
get_state (InfJobDriver *self)
{
  return self->drives_job ? self->job->state : self->run->state;
}

/* Stores a change that no event has made. The error is that of the job store. */
gboolean
inf_job_driver_save (InfJobDriver *self, GError **error)
{
  return self->drives_job ? inf_job_store_put (self->job_store, self->job, error)
                          : inf_job_store_put_run (self->job_store, self->run, error);
}

/* Returns: (transfer none): the job, with its timestamps adjusted to any jump of the wall clock */
InfJob *
inf_job_driver_sync_clock (InfJobDriver *self)
{
  gint64 jump_us = inf_clock_take_jump_us (&self->boot_unix_us);

  if (self->drives_job)
    inf_job_shift_times (self->job, jump_us);
  else
    inf_state_times_shift (self->run->state_times, jump_us);
  return self->job;
}

/* Returns: how long the unfinished job has been in its current state */
gint64
inf_job_driver_get_time_in_state_us (InfJobDriver *self)
{
  inf_job_driver_sync_clock (self);
  return self->boot_unix_us + inf_clock_get_boottime_us ()
         - (self->drives_job ? self->job->state_times : self->run->state_times)[get_state (self)]
               .began_unix_us;
}

/* Returns whether the job is still in @state of @run_number, so that work for that state is wanted.
 */
gboolean
inf_job_driver_is_at (InfJobDriver *self, guint run_number, InfJobState state)
{
  return !self->is_suspended && self->run->number == run_number && get_state (self) == state;
}

/**
 * inf_job_driver_is_waiting:
 *
 * Returns: whether the job is still queued or planning, or has not resumed yet after a restart
 */
gboolean
inf_job_driver_is_waiting (InfJobDriver *self)
{
  return self->restart_timer > 0 || get_state (self) <= INF_JOB_PLANNING;
}

/**
 * inf_job_driver_wants_hosts:
 *
 * Returns: whether the job is waiting for inf_job_leaser_follow_plan()
 */
gboolean
inf_job_driver_wants_hosts (InfJobDriver *self)
{
  return get_state (self) <= INF_JOB_PLANNING && self->restart_timer == 0 && !self->is_suspended
         && self->drives_job && !self->job->is_held;
}

/* Returns whether the job waits for unresponsive hosts: it is running and not terminating. */
gboolean
inf_job_driver_tolerates_outage (InfJobDriver *self)
{
  return get_state (self) == INF_JOB_RUNNING && !self->run->cause;
}

static void
announce_changes (InfJobDriver *self)
{
  InfJobChange changes = self->changes;

  self->changes = 0;
  if (changes & INF_JOB_CHANGE_PROPERTIES)
    g_signal_emit_by_name (self, "changed");
  if (changes & INF_JOB_CHANGE_LOG)
    g_signal_emit_by_name (self, "log-grew");
}

static gboolean
on_notify_timer (gpointer user_data)
{
  g_autoptr (InfJobDriver) self = g_object_ref (user_data);

  if (self->changes == 0)
    {
      self->notify_timer = 0;
      return G_SOURCE_REMOVE;
    }
  announce_changes (self);
  return G_SOURCE_CONTINUE;
}

/* Emits `changed` or `log-grew`, either immediately or at the end of the current interval. */
void
inf_job_driver_notify (InfJobDriver *self, InfJobChange kind)
{
  InfJobState state = get_state (self);
  /* Each payment causes several changes in quick succession, so combine them. */
  gboolean can_wait
      = self->notify_timer > 0 || (state == INF_JOB_RUNNING && kind == INF_JOB_CHANGE_PROPERTIES);

  self->changes |= kind;
  if (self->notify_timer == 0)
    self->notify_timer = g_timeout_add (NOTIFY_INTERVAL_MS, on_notify_timer, self);
  if (can_wait && state == self->announced_state)
    return;
  self->announced_state = state;
  announce_changes (self);
}

void
inf_job_driver_notify_slots (InfJobDriver *self)
{
  g_signal_emit_by_name (self, "slots-changed");
}

static void
abort_calls (InfJobDriver *self)
{
  g_cancellable_cancel (self->cancellable);
  g_object_unref (self->cancellable);
  self->cancellable = g_cancellable_new ();
}

static void
take_action (InfJobDriver *self, const InfJobAction *action)
{
  g_debug ("job %s: %s", self->job->name, inf_job_action_type_to_text (action->type));
  if (action->type == INF_JOB_ACTION_PLAN)
    abort_calls (self);
  /* Closing the leases aborts the downloads that are still running, and withdraws the requests
   * that have no reply yet. */
  if (action->type == INF_JOB_ACTION_SETTLE || action->type == INF_JOB_ACTION_FINISHED
      || (action->type == INF_JOB_ACTION_RELEASE && action->run_number == self->run->number))
    g_cancellable_cancel (self->cancellable);
  g_signal_emit_by_name (self, "action", action);
  if (action->type == INF_JOB_ACTION_PLAN)
    inf_job_driver_notify_slots (self);
  if (action->type == INF_JOB_ACTION_FINISHED)
    g_signal_emit_by_name (self, "finished");
}

static gboolean
on_timer (gpointer user_data)
{
  InfJobDriver *self = user_data;
  InfJobEvent event = { .type = INF_JOB_EVENT_TICK };

  self->timer = 0;
  inf_job_driver_handle (self, &event);
  return G_SOURCE_REMOVE;
}

static void
arm_timer (InfJobDriver *self)
{
  gint64 deadline_us = self->drives_job ? self->job->deadline_us : self->run->deadline_us;

  g_clear_handle_id (&self->timer, g_source_remove);
  if (deadline_us == G_MAXINT64)
    return;
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_ms = (MAX (left_us, 0) + 999) / 1000;
  self->timer = g_timeout_add ((guint)MIN (wait_ms, G_MAXINT32), on_timer, self);
}

static void store_and_act (InfJobDriver *self);

static gboolean
on_store_timer (gpointer user_data)
{
  g_autoptr (InfJobDriver) self = g_object_ref (user_data);

  self->store_timer = 0;
  store_and_act (self);
  return G_SOURCE_REMOVE;
}

static gboolean
store_job (InfJobDriver *self)
{
  g_autoptr (GError) error = NULL;

  self->was_log_truncated = self->run->log.is_truncated;
  if (inf_job_driver_save (self, &error))
    return TRUE;
  g_warning ("cannot write job %s to the job store: %s", self->job->name, error->message);
  if (self->store_timer == 0)
    self->store_timer = g_timeout_add_seconds (STORE_RETRY_S, on_store_timer, self);
  return FALSE;
}

static void
take_waiting_actions (InfJobDriver *self)
{
  g_autoptr (GPtrArray) actions = g_steal_pointer (&self->waiting_actions);

  self->waiting_actions = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free);
  for (guint i = 0; i < actions->len; i++)
    take_action (self, actions->pdata[i]);
}

/* Stores the job, then performs its pending actions. Storing comes first so that a restarted
 * node knows about every lease it requested. If the store cannot be written, the actions wait.
 *
 * Actions run in order. Those that another action triggers, for example by a failed payment, run
 * after the ones that are already pending. */
static void
store_and_act (InfJobDriver *self)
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
      if (!store_job (self))
        break;
      take_waiting_actions (self);
    }
  while (self->must_flush_again);
  self->is_flushing = FALSE;
}

/* Returns whether an event of @type requires saving the job to disk. Progress, spending and
 * status updates are too frequent for that. */
static gboolean
is_worth_storing (InfJobEventType type)
{
  return type != INF_JOB_EVENT_REPORTED && type != INF_JOB_EVENT_TRANSFER_PROGRESS
         && type != INF_JOB_EVENT_SPENT && type != INF_JOB_EVENT_USAGE
         && type != INF_JOB_EVENT_NO_HOSTS && type != INF_JOB_EVENT_BLOCKED
         && type != INF_JOB_EVENT_HOST_SILENT && type != INF_JOB_EVENT_HOST_OVERDUE
         && type != INF_JOB_EVENT_SUSPENSION;
}

/* A sleeping host cannot repeat its report after a restart of this node. */
static gboolean
is_change_worth_storing (const InfRunSuspension *before, const InfRunSuspension *after)
{
  return before->reason != after->reason
         || before->total_us / G_TIME_SPAN_MINUTE != after->total_us / G_TIME_SPAN_MINUTE;
}

/* Tells the job when the local disk is full, and when it has space again. A full disk blocks the
 * job, because lease messages are not sent until this node's databases are saved. */
static gboolean
on_disk_timer (gpointer user_data)
{
  g_autoptr (InfJobDriver) self = g_object_ref (user_data);
  const char *text = inf_db_is_disk_full () ? "this node's disk is full" : NULL;

  self->disk_timer = 0;
  /* Report progress, so that the download of the outputs does not time out. Hosts keep output
   * files for a day. */
  if (text && get_state (self) == INF_JOB_COLLECTING)
    inf_job_driver_handle (
        self, &(InfJobEvent){ .type = INF_JOB_EVENT_TRANSFER_PROGRESS, .transfer.text = text });
  if (text || self->is_disk_full)
    inf_job_driver_handle (self, &(InfJobEvent){ .type = INF_JOB_EVENT_BLOCKED, .reason = text });
  self->is_disk_full = text != NULL;
  return G_SOURCE_REMOVE;
}

/* Schedules a check of the local disk, so that the job reports when the disk is full and when it
 * has space again. */
void
inf_job_driver_watch_disk (InfJobDriver *self)
{
  if (self->disk_timer == 0)
    self->disk_timer = g_timeout_add (DISK_POLL_MS, on_disk_timer, self);
}

/* Returns whether @event would blame a host for a timeout or a missed payment that this node's
 * full disk caused. */
static gboolean
is_fault_of_own_disk (InfJobDriver *self, const InfJobEvent *event)
{
  InfJobState state = get_state (self);

  if (state < INF_JOB_LEASING || state > INF_JOB_RUNNING || !inf_db_is_disk_full ())
    return FALSE;
  if (state < INF_JOB_RUNNING)
    return (inf_job_event_is_failure (event) && event->failure.code == INF_ERROR_TIMED_OUT)
           || event->type == INF_JOB_EVENT_TICK;
  return event->type == INF_JOB_EVENT_HOST_LOST && event->loss.is_unpaid;
}

/**
 * inf_job_driver_handle:
 *
 * Passes @event to the state machine and performs the resulting actions.
 */
void
inf_job_driver_handle (InfJobDriver *self, const InfJobEvent *event)
{
  static const InfJobEvent disk_full
      = { .type = INF_JOB_EVENT_NODE_FAILED,
          .reason
          = "this node's disk was full for too long; free some space and submit the job again" };
  g_autoptr (InfJobDriver) self_ref = g_object_ref (self);

  if (self->is_suspended)
    return;
  if (is_fault_of_own_disk (self, event))
    event = &disk_full;
  inf_job_driver_sync_clock (self);
  InfJobState before = get_state (self);
  const InfRunSuspension old_suspension = self->run->suspension;
  gint64 now_us = g_get_monotonic_time (), unix_us = g_get_real_time ();
  g_autoptr (GPtrArray) actions = self->drives_job
                                      ? inf_job_handle (self->job, now_us, unix_us, event)
                                      : inf_run_handle (self->run, now_us, unix_us, event);
  g_ptr_array_extend_and_steal (self->waiting_actions, g_steal_pointer (&actions));
  arm_timer (self);
  if (self->waiting_actions->len > 0 || get_state (self) != before
      || is_change_worth_storing (&old_suspension, &self->run->suspension)
      || self->run->log.is_truncated != self->was_log_truncated || is_worth_storing (event->type))
    store_and_act (self);
  InfJobState after = get_state (self);
  if (after != INF_JOB_QUEUED)
    inf_job_driver_watch_disk (self);
  g_signal_emit_by_name (self, "handled", event);
  if (after != before
      && (before == INF_JOB_LEASING || before == INF_JOB_SETTLING || after >= INF_JOB_DONE))
    inf_job_driver_notify_slots (self);
  inf_job_driver_notify (self, INF_JOB_CHANGE_PROPERTIES);
}

/**
 * inf_job_driver_reply:
 * @run_number: the run of the action
 * @host: (nullable): the host concerned
 * @error: (nullable): why the action failed
 *
 * Passes the result of an action to the state machine.
 */
void
inf_job_driver_reply (InfJobDriver *self, InfJobEventType type, guint run_number,
                      const InfPeerId *host, const GError *error)
{
  InfJobEvent event = { .type = type, .run_number = run_number, .host = host };

  if (error && inf_job_event_is_failure (&event))
    {
      event.failure.code = inf_job_event_code_for (error);
      event.failure.message = error->message;
    }
  inf_job_driver_handle (self, &event);
}

typedef struct
{
  InfJobDriver *driver;
  InfJobEventType type;
  guint run_number;
  InfPeerId *host;
  GError *error;
} Reply;

static gboolean
deliver_reply (gpointer user_data)
{
  g_autofree Reply *reply = user_data;

  inf_job_driver_reply (reply->driver, reply->type, reply->run_number, reply->host, reply->error);
  g_object_unref (reply->driver);
  g_free (reply->host);
  g_clear_error (&reply->error);
  return G_SOURCE_REMOVE;
}

/**
 * inf_job_driver_reply_later:
 * @error: (nullable) (transfer full): why the action failed
 *
 * Like inf_job_driver_reply(), for a result that is known immediately. It is reported from the main
 * loop, so that the state machine is not re-entered while its actions are being performed.
 */
void
inf_job_driver_reply_later (InfJobDriver *self, InfJobEventType type, guint run_number,
                            const InfPeerId *host, GError *error)
{
  Reply *reply = g_new (Reply, 1);

  *reply = (Reply){ g_object_ref (self), type, run_number, host ? inf_peer_id_copy (host) : NULL,
                    error };
  g_idle_add_full (G_PRIORITY_DEFAULT, deliver_reply, reply, NULL);
}

static void
begin_job (InfJobDriver *self, InfJobEventType type)
{
  InfJobEvent event = { .type = type };

  g_clear_handle_id (&self->restart_timer, g_source_remove);
  inf_job_driver_handle (self, &event);
}

static gboolean
on_restart_timer (gpointer user_data)
{
  InfJobDriver *self = user_data;

  self->restart_timer = 0;
  begin_job (self, INF_JOB_EVENT_RESTARTED);
  return G_SOURCE_REMOVE;
}

/* Returns whether gossip has found enough nodes to resume a job after a restart. If the job has
 * no hosts yet and may not wait for any, enough suitable hosts must be known, or it would fail
 * immediately. */
static gboolean
are_hosts_known (InfJobDriver *self)
{
  GPtrArray *hosts = self->run->hosts;
  const InfJobSpec *spec = self->job->spec;

  if (hosts->len == 0 && !self->job->is_held && !inf_job_waits_for_hosts (self->job))
    {
      g_autoptr (InfPlan) plan
          = inf_job_planner_plan (self->context, spec, self->job->findings,
                                  (const char *const *)self->job->retries.dropped);
      return inf_plan_is_possible (plan);
    }
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &host->peer_id);
      if (!info)
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_job_driver_begin:
 * @type: %INF_JOB_EVENT_SUBMITTED, %INF_JOB_EVENT_RESTARTED, or a request for a finished job
 *
 * Starts the job with its first event. After a restart the job may have leases to close, so it
 * first waits briefly for gossip to find its hosts.
 */
void
inf_job_driver_begin (InfJobDriver *self, InfJobEventType type)
{
  if (type != INF_JOB_EVENT_RESTARTED || get_state (self) == INF_JOB_SAVING
      || are_hosts_known (self))
    begin_job (self, type);
  else
    self->restart_timer = g_timeout_add_seconds (RESTART_TIMEOUT_S, on_restart_timer, self);
}

void
inf_job_driver_cancel (InfJobDriver *self, const char *reason)
{
  InfJobEvent event = { .type = INF_JOB_EVENT_CANCEL_REQUESTED, .reason = reason };

  if (self->restart_timer > 0)
    begin_job (self, INF_JOB_EVENT_RESTARTED);
  /* Abort pending setup calls. A running program and the cleanup after it are left to the state
   * machine. */
  if (get_state (self) < INF_JOB_RUNNING)
    abort_calls (self);
  inf_job_driver_handle (self, &event);
}

/**
 * inf_job_driver_suspend:
 *
 * Stops processing events. The job resumes from its stored state when the node restarts.
 */
void
inf_job_driver_suspend (InfJobDriver *self)
{
  self->is_suspended = TRUE;
  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_handle_id (&self->store_timer, g_source_remove);
  g_clear_handle_id (&self->disk_timer, g_source_remove);
  g_clear_handle_id (&self->restart_timer, g_source_remove);
  g_clear_handle_id (&self->notify_timer, g_source_remove);
  g_cancellable_cancel (self->cancellable);
}

void
inf_job_driver_peers_changed (InfJobDriver *self)
{
  if (self->restart_timer > 0 && are_hosts_known (self))
    begin_job (self, INF_JOB_EVENT_RESTARTED);
}
