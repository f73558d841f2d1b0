#include "grid/submit/driver/inf-job-driver.h"

#include "common/inf-clock.h"
#include "grid/submit/plan/inf-job-planner.h"

/* A program may print millions of lines, so notifications are combined. */
#define NOTIFY_INTERVAL_MS 100

G_DEFINE_FINAL_TYPE (InfJobDriver, inf_job_driver, G_TYPE_OBJECT)

static void
inf_job_driver_finalize (GObject *object)
{
  InfJobDriver *self = INF_JOB_DRIVER (object);

  g_clear_handle_id (&self->notify_timer, g_source_remove);
  inf_driver_loop_clear (&self->loop);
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
  g_signal_new ("is-withheld", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_BOOLEAN, 0);
  G_OBJECT_CLASS (klass)->finalize = inf_job_driver_finalize;
}

static void
inf_job_driver_init (InfJobDriver *self)
{
  self->boot_unix_us = inf_clock_get_boot_unix_us ();
}

/* Stores a change that no event has made. The error is that of the job store. */
gboolean
inf_job_driver_save (InfJobDriver *self, GError **error)
{
  return inf_job_store_put (self->job_store, self->job, error);
}

/* Returns: (transfer none): the job, with its timestamps adjusted to any jump of the wall clock */
InfJob *
inf_job_driver_sync_clock (InfJobDriver *self)
{
  gint64 jump_us = inf_clock_take_jump_us (&self->boot_unix_us);

  if (jump_us != 0)
    inf_job_shift_times (self->job, jump_us);
  return self->job;
}

/* Returns how long ago the job or one of its runs entered the state that has @times. */
gint64
inf_job_driver_get_age_us (InfJobDriver *self, const InfStateTimes *times)
{
  inf_job_driver_sync_clock (self);
  return self->boot_unix_us + inf_clock_get_boottime_us () - times->began_unix_us;
}

/* Returns whether gossip has found all of @hosts (of #InfJobHost). */
gboolean
inf_job_driver_knows_hosts (InfJobDriver *self, const GPtrArray *hosts)
{
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &host->peer_id);

      if (!info)
        return FALSE;
    }
  return TRUE;
}

/* Returns whether the job is HELD or WAITING, or has not resumed yet after a restart. */
gboolean
inf_job_driver_is_waiting (InfJobDriver *self)
{
  return inf_driver_loop_is_resuming (&self->loop) || self->job->stage <= INF_JOB_STAGE_WAITING;
}

/* Returns whether the job is waiting for a plan. */
gboolean
inf_job_driver_wants_hosts (InfJobDriver *self)
{
  return self->job->stage == INF_JOB_STAGE_WAITING && !inf_driver_loop_is_resuming (&self->loop)
         && !self->is_suspended;
}

gboolean
inf_job_driver_is_withheld (InfJobDriver *self)
{
  gboolean is_withheld = FALSE;

  g_signal_emit_by_name (self, "is-withheld", &is_withheld);
  return is_withheld;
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
  InfJobState state = inf_job_get_state (self->job);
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

/* Passes @event to the state machine and performs the resulting actions. */
void
inf_job_driver_handle (InfJobDriver *self, const InfJobEvent *event)
{
  g_autoptr (InfJobDriver) self_ref = g_object_ref (self);

  if (self->is_suspended)
    return;
  InfJob *job = inf_job_driver_sync_clock (self);
  InfJobState before = inf_job_get_state (job);
  GPtrArray *actions = inf_job_handle (job, g_get_monotonic_time (), g_get_real_time (), event);

  /* A job that keeps waiting causes no disk writes. */
  gboolean is_frequent
      = event->type == INF_JOB_EVENT_NO_HOSTS || event->type == INF_JOB_EVENT_BLOCKED;
  inf_driver_loop_advance (&self->loop, actions, job->deadline_us,
                           !is_frequent || inf_job_get_state (job) != before);
  if (inf_job_get_state (job) != INF_JOB_QUEUED && job->stage != INF_JOB_STAGE_ACTIVE
      && !self->is_suspended)
    inf_driver_loop_watch_disk (&self->loop);
  g_signal_emit_by_name (self, "handled", event);
  inf_job_driver_notify (self, INF_JOB_CHANGE_PROPERTIES);
}

static gboolean
save (gpointer driver, GError **error)
{
  return inf_job_driver_save (driver, error);
}

static void
handle (gpointer driver, const InfJobEvent *event)
{
  inf_job_driver_handle (driver, event);
}

static void
act (gpointer driver, const InfJobAction *action)
{
  g_signal_emit_by_name (driver, "action", action);
  if (action->type == INF_JOB_ACTION_FINISHED)
    g_signal_emit_by_name (driver, "finished");
  inf_job_driver_notify_slots (driver);
}

/* A job that may not wait for hosts needs enough suitable ones, or it would fail at once. */
static gboolean
can_resume (gpointer driver)
{
  InfJobDriver *self = driver;
  const InfJob *job = self->job;

  if (job->stage == INF_JOB_STAGE_HELD || job->stage == INF_JOB_STAGE_SAVING)
    return TRUE;
  if (job->tasks.hosts->len > 0)
    return inf_job_driver_knows_hosts (self, job->tasks.hosts);
  if (job->runs->len > 0 || inf_job_waits_for_hosts (job))
    return TRUE;

  g_autoptr (InfPlan) plan = inf_job_planner_plan (
      self->context, job->spec, job->findings, (const char *const *)job->retries.dropped, FALSE);
  return inf_plan_is_possible (plan);
}

static const InfDriverLoopFuncs funcs
    = { .save = save, .handle = handle, .act = act, .can_resume = can_resume };

/**
 * inf_job_driver_new:
 * @job: must be in the job store
 *
 * Returns: (transfer full): a driver; start it with inf_job_driver_begin()
 */
InfJobDriver *
inf_job_driver_new (InfJobContext *context, InfJobStore *job_store, InfResultWriter *result_writer,
                    InfJob *job)
{
  InfJobDriver *self = g_object_new (INF_TYPE_JOB_DRIVER, NULL);

  self->context = inf_job_context_ref (context);
  self->job_store = inf_job_store_ref (job_store);
  self->result_writer = result_writer;
  self->job = inf_record_ref (job);
  inf_driver_loop_init (&self->loop, self, &funcs, job->name);
  return self;
}

/* Starts the job with its first event.
 * @type: %INF_JOB_EVENT_SUBMITTED, %INF_JOB_EVENT_RESTARTED, or a request for a finished job */
void
inf_job_driver_begin (InfJobDriver *self, InfJobEventType type)
{
  if (type == INF_JOB_EVENT_RESTARTED)
    inf_driver_loop_restart (&self->loop);
  else
    inf_job_driver_handle (self, &(InfJobEvent){ .type = type });
}

/* Cancels the job, but not its runs. */
void
inf_job_driver_cancel (InfJobDriver *self, InfCauseCode because)
{
  inf_driver_loop_resume (&self->loop);
  inf_job_driver_handle (self, &(InfJobEvent){ .type = INF_JOB_EVENT_CANCEL_REQUESTED,
                                               .because = &(InfCause){ because } });
}

/* Stops processing events. The job resumes from its stored state when the node restarts. */
void
inf_job_driver_suspend (InfJobDriver *self)
{
  self->is_suspended = TRUE;
  inf_driver_loop_stop (&self->loop);
  g_clear_handle_id (&self->notify_timer, g_source_remove);
}

void
inf_job_driver_peers_changed (InfJobDriver *self)
{
  inf_driver_loop_peers_changed (&self->loop);
}
