#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-clock.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/submit/inf-job-snapshot.h"
#include "grid/submit/plan/inf-job-planner.h"

/* Drives one job: passes events to the state machine, stores the job before performing the
 * resulting actions, and sets a timer for the next deadline. */

#define STORE_RETRY_S 2
#define DISK_POLL_MS 1000
/* How long a job that resumes after a node restart waits for gossip to find its hosts. That
 * normally takes less than two seconds. */
#define RESTART_TIMEOUT_S 5

G_DEFINE_FINAL_TYPE (InfJobRunner, inf_job_runner, G_TYPE_OBJECT)

enum
{
  SIGNAL_CHANGED,
  SIGNAL_LOG_GREW,
  SIGNAL_FINISHED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
begin_round (InfJobRunner *self)
{
  inf_job_program_reset (self->program);
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  self->cancellable = g_cancellable_new ();
  inf_job_runner_forget_hashing (self);
  g_hash_table_remove_all (self->clients);
  g_clear_pointer (&self->staged, inf_staged_files_free);
  g_clear_pointer (&self->software, inf_software_unref);
  g_clear_pointer (&self->participants, g_ptr_array_unref);
}

static void
inf_job_runner_finalize (GObject *object)
{
  InfJobRunner *self = INF_JOB_RUNNER (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_handle_id (&self->store_timer, g_source_remove);
  g_clear_handle_id (&self->disk_timer, g_source_remove);
  g_clear_handle_id (&self->status_timer, g_source_remove);
  g_clear_handle_id (&self->restart_timer, g_source_remove);
  begin_round (self);
  inf_image_pin_free (self->image);
  g_clear_pointer (&self->plan, inf_plan_unref);
  g_ptr_array_unref (self->waiting_actions);
  g_clear_object (&self->cancellable);
  g_clear_pointer (&self->clients, g_hash_table_unref);
  inf_job_program_free (self->program);
  inf_job_notifier_free (self->notifier);
  g_clear_pointer (&self->job, inf_job_unref);
  g_clear_pointer (&self->context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_job_runner_parent_class)->finalize (object);
}

static void
inf_job_runner_class_init (InfJobRunnerClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GType type = G_TYPE_FROM_CLASS (klass);

  object_class->finalize = inf_job_runner_finalize;
  signals[SIGNAL_CHANGED]
      = g_signal_new ("changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_LOG_GREW]
      = g_signal_new ("log-grew", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("slots-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("hosts-unreachable", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 2,
                G_TYPE_POINTER, G_TYPE_POINTER);
  signals[SIGNAL_FINISHED]
      = g_signal_new ("finished", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_job_runner_init (InfJobRunner *self)
{
  self->cancellable = g_cancellable_new ();
  self->waiting_actions = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free);
  self->clients
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_object_unref);
}

static void
emit_changes (gpointer owner, InfJobChange kinds)
{
  if (kinds & INF_JOB_CHANGE_PROPERTIES)
    g_signal_emit (owner, signals[SIGNAL_CHANGED], 0);
  if (kinds & INF_JOB_CHANGE_LOG)
    g_signal_emit (owner, signals[SIGNAL_LOG_GREW], 0);
}

static void
handle_event (gpointer owner, const InfJobEvent *event)
{
  if (event->type == INF_JOB_EVENT_PROGRAM_EXITED)
    inf_job_runner_handle_exit (owner, event);
  else
    inf_job_runner_handle (owner, event);
}

static InfLeaseClient *
get_client (gpointer owner, const InfPeerId *host)
{
  return inf_job_runner_get_client (owner, host);
}

static InfLeaseClient *
need_client (gpointer owner, const InfJobHost *host)
{
  return inf_job_runner_need_client (owner, host);
}

static GCancellable *
get_cancellable (gpointer owner)
{
  return INF_JOB_RUNNER (owner)->cancellable;
}

static const InfJobNotifierFuncs notifier_funcs = { emit_changes, handle_event };
static const InfJobProgramFuncs program_funcs
    = { handle_event, get_client, need_client, get_cancellable };

/* A queued job needs its image as it was, even if the user replaces the archive. A damaged snapshot
 * is reported when leasing starts. */
static InfImagePin *
pin_image (InfJobContext *context, InfJob *job)
{
  g_autoptr (GBytes) bytes = inf_job_store_get_inputs (context->job_store, job->id_text, NULL);
  g_autoptr (InfJobSnapshot) snapshot = bytes ? inf_job_snapshot_decode (bytes, NULL) : NULL;

  return snapshot && snapshot->software_fields
             ? inf_software_variant_pin_image (snapshot->software_fields)
             : NULL;
}

/**
 * inf_job_runner_new:
 * @job: must be in the job store
 * @result_store: the callbacks that save the job's output files; the runner keeps a copy of this
 *   struct
 *
 * Returns: (transfer full): a runner; start it with inf_job_runner_begin()
 */
InfJobRunner *
inf_job_runner_new (InfJobContext *context, InfJob *job, const InfJobResultStore *result_store)
{
  InfJobRunner *self = g_object_new (INF_TYPE_JOB_RUNNER, NULL);

  self->context = inf_job_context_ref (context);
  self->job = inf_job_ref (job);
  self->image = job->spec->image ? pin_image (context, job) : NULL;
  self->result_store = *result_store;
  self->boot_unix_us = inf_clock_get_boot_unix_us ();
  self->notifier = inf_job_notifier_new (job, &notifier_funcs, G_OBJECT (self));
  self->program
      = inf_job_program_new (context, job, self->notifier, &program_funcs, G_OBJECT (self));
  return self;
}

/**
 * inf_job_runner_take_stdin:
 * @runner: must not have started
 * @in: (nullable) (transfer full): the program's standard input
 */
void
inf_job_runner_take_stdin (InfJobRunner *runner, InfJobStdin *in)
{
  inf_job_program_take_stdin (runner->program, in);
}

static void
follow_clock (InfJobRunner *self)
{
  inf_job_shift_times (self->job, inf_clock_take_step_us (&self->boot_unix_us));
}

InfJob *
inf_job_runner_get_job (InfJobRunner *runner)
{
  follow_clock (runner);
  return runner->job;
}

/* Returns: how long the unfinished job has been in its current state */
gint64
inf_job_runner_get_time_in_state_us (InfJobRunner *runner)
{
  follow_clock (runner);
  return runner->boot_unix_us + inf_clock_get_boottime_us ()
         - runner->job->steps[runner->job->state].began_unix_us;
}

guint64
inf_job_runner_get_log_size_bytes (InfJobRunner *runner)
{
  return inf_job_program_get_log_size_bytes (runner->program);
}

char *
inf_job_runner_dup_log_path (const InfJobContext *context, const InfJob *job)
{
  g_autofree char *file = g_strconcat (job->id_text, ".log", NULL);

  return g_build_filename (context->state_dir, "logs", file, NULL);
}

InfJobCall *
inf_job_call_new (InfJobRunner *runner, guint round, const InfPeerId *host)
{
  InfJobCall *call = g_new0 (InfJobCall, 1);

  call->runner = g_object_ref (runner);
  call->round = round;
  if (host)
    call->host = *host;
  return call;
}

void
inf_job_call_free (InfJobCall *call)
{
  g_object_unref (call->runner);
  g_free (call);
}

/* Passes the result of an action to the state machine. Does not free its arguments. */
void
inf_job_runner_complete (InfJobCall *call, InfJobEventType type, const GError *error)
{
  InfJobEvent event = { .type = type, .round = call->round, .host = &call->host };

  if (error)
    {
      event.code = inf_job_event_code_for (error);
      event.text = error->message;
    }
  inf_job_runner_handle (call->runner, &event);
}

InfLeaseClient *
inf_job_runner_get_client (InfJobRunner *runner, const InfPeerId *host)
{
  return g_hash_table_lookup (runner->clients, host);
}

static void
finish_job (InfJobRunner *self)
{
  inf_job_program_drop_launcher (self->program);
  /* Close standard input, so that a process writing to the pipe gets EPIPE. */
  inf_job_program_take_stdin (self->program, NULL);
  inf_job_runner_forget_hashing (self);
  g_clear_pointer (&self->staged, inf_staged_files_free);
  g_cancellable_cancel (self->cancellable);
  g_clear_handle_id (&self->timer, g_source_remove);
  g_signal_emit (self, signals[SIGNAL_FINISHED], 0);
}

static void
take_action (InfJobRunner *self, const InfJobAction *action)
{
  g_debug ("job %s: %s", self->job->name, inf_job_action_type_to_text (action->type));
  switch (action->type)
    {
    case INF_JOB_ACTION_PLAN:
      begin_round (self);
      g_signal_emit_by_name (self, "slots-changed");
      break;
    case INF_JOB_ACTION_LEASE:
      inf_job_runner_lease (self, action);
      break;
    case INF_JOB_ACTION_STAGE:
      inf_job_runner_stage (self, action);
      break;
    case INF_JOB_ACTION_CHECK:
      inf_job_program_prepare (self->program, self->participants, self->software, self->needs_mpi);
      inf_job_runner_check (self, action);
      break;
    case INF_JOB_ACTION_LAUNCH:
      inf_job_program_launch (self->program);
      break;
    case INF_JOB_ACTION_START_METER:
      inf_job_runner_start_meter (self, action);
      break;
    case INF_JOB_ACTION_STOP_METER:
      inf_job_runner_stop_meter (self, action);
      break;
    case INF_JOB_ACTION_TERMINATE:
      inf_job_program_terminate (self->program, action);
      break;
    case INF_JOB_ACTION_STOP_PROGRAM:
      inf_job_program_stop (self->program);
      break;
    case INF_JOB_ACTION_COLLECT:
      inf_job_runner_collect (self, action);
      break;
    case INF_JOB_ACTION_SETTLE:
      /* Abort any downloads that are still running. */
      g_cancellable_cancel (self->cancellable);
      inf_job_runner_settle (self, action);
      break;
    case INF_JOB_ACTION_RELEASE:
      /* Withdraw the requests that still wait for an owner's approval. */
      if (action->round == self->job->round)
        g_cancellable_cancel (self->cancellable);
      inf_job_runner_release (self, action);
      break;
    case INF_JOB_ACTION_ABANDON:
      inf_job_runner_abandon (self, action);
      break;
    case INF_JOB_ACTION_FIND_SOFTWARE:
      inf_job_runner_find_software (self, action);
      break;
    case INF_JOB_ACTION_SAVE:
      inf_job_runner_save (self, action);
      break;
    case INF_JOB_ACTION_FINISHED:
      finish_job (self);
      break;
    }
}

static gboolean
on_timer (gpointer user_data)
{
  InfJobRunner *self = user_data;
  InfJobEvent event = { .type = INF_JOB_EVENT_TICK };

  self->timer = 0;
  inf_job_runner_handle (self, &event);
  return G_SOURCE_REMOVE;
}

static void
arm_timer (InfJobRunner *self)
{
  gint64 deadline_us = self->job->deadline_us;

  g_clear_handle_id (&self->timer, g_source_remove);
  if (deadline_us == G_MAXINT64)
    return;
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_ms = (MAX (left_us, 0) + 999) / 1000;
  self->timer = g_timeout_add ((guint)MIN (wait_ms, G_MAXINT32), on_timer, self);
}

static void store_and_act (InfJobRunner *self);

static gboolean
on_store_timer (gpointer user_data)
{
  g_autoptr (InfJobRunner) self = g_object_ref (user_data);

  self->store_timer = 0;
  store_and_act (self);
  return G_SOURCE_REMOVE;
}

static gboolean
store_job (InfJobRunner *self)
{
  g_autoptr (GError) error = NULL;

  if (inf_job_store_put (self->context->job_store, self->job, &error))
    return TRUE;
  g_warning ("cannot write job %s to the job store: %s", self->job->name, error->message);
  if (self->store_timer == 0)
    self->store_timer = g_timeout_add_seconds (STORE_RETRY_S, on_store_timer, self);
  return FALSE;
}

static void
take_waiting_actions (InfJobRunner *self)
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
store_and_act (InfJobRunner *self)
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
  return type != INF_JOB_EVENT_PROGRESS && type != INF_JOB_EVENT_TRANSFER_PROGRESS
         && type != INF_JOB_EVENT_SUMMARY && type != INF_JOB_EVENT_SPENT
         && type != INF_JOB_EVENT_ANSWER && type != INF_JOB_EVENT_USAGE
         && type != INF_JOB_EVENT_HOSTS_MISSING && type != INF_JOB_EVENT_BLOCKED;
}

/* Tells the job when the local disk is full, and when it has space again. A full disk blocks the
 * job, because lease messages are not sent until this node's databases are saved. */
static gboolean
on_disk_timer (gpointer user_data)
{
  g_autoptr (InfJobRunner) self = g_object_ref (user_data);
  const char *text = inf_db_is_disk_full () ? "this node's disk is full" : NULL;

  self->disk_timer = 0;
  /* Report progress, so that the download of the outputs does not time out. Hosts keep output
   * files for a day. */
  if (text && self->job->state == INF_JOB_COLLECTING)
    inf_job_runner_handle (self,
                           &(InfJobEvent){ .type = INF_JOB_EVENT_TRANSFER_PROGRESS, .text = text });
  if (text || self->is_disk_full)
    inf_job_runner_handle (self, &(InfJobEvent){ .type = INF_JOB_EVENT_BLOCKED, .text = text });
  self->is_disk_full = text != NULL;
  return G_SOURCE_REMOVE;
}

/* Schedules a check of the local disk, so that the job reports when the disk is full and when it
 * has space again. */
void
inf_job_runner_watch_disk (InfJobRunner *runner)
{
  if (runner->disk_timer == 0)
    runner->disk_timer = g_timeout_add (DISK_POLL_MS, on_disk_timer, runner);
}

/* Returns whether @event would blame a host for a timeout or a missed payment that this node's
 * full disk caused. */
static gboolean
is_fault_of_own_disk (InfJobRunner *self, const InfJobEvent *event)
{
  InfJobState state = self->job->state;

  if (state < INF_JOB_LEASING || state > INF_JOB_RUNNING || !inf_db_is_disk_full ())
    return FALSE;
  if (state < INF_JOB_RUNNING)
    return event->code == INF_ERROR_TIMED_OUT || event->type == INF_JOB_EVENT_TICK;
  if (event->type != INF_JOB_EVENT_LINK_LOST && event->type != INF_JOB_EVENT_HOST_STOPPED)
    return FALSE;
  InfLeaseClient *client = inf_job_runner_get_client (self, event->host);
  InfLease *lease = client ? inf_lease_client_get_lease (client) : NULL;
  return lease && inf_lease_client_get_outage_us (client) >= inf_lease_get_terms (lease)->grace_us;
}

/**
 * inf_job_runner_handle:
 *
 * Passes @event to the state machine and performs the resulting actions.
 */
void
inf_job_runner_handle (InfJobRunner *runner, const InfJobEvent *event)
{
  static const InfJobEvent disk_full
      = { .type = INF_JOB_EVENT_NODE_FAILED,
          .text
          = "this node's disk was full for too long; free some space and submit the job again" };
  g_autoptr (InfJobRunner) self_ref = g_object_ref (runner);

  if (runner->is_suspended)
    return;
  if (is_fault_of_own_disk (runner, event))
    event = &disk_full;
  follow_clock (runner);
  InfJobState before = runner->job->state;
  g_autoptr (GPtrArray) actions
      = inf_job_handle (runner->job, g_get_monotonic_time (), g_get_real_time (), event);
  g_ptr_array_extend_and_steal (runner->waiting_actions, g_steal_pointer (&actions));
  arm_timer (runner);
  if (runner->waiting_actions->len > 0 || is_worth_storing (event->type))
    store_and_act (runner);
  InfJobState after = runner->job->state;
  if (after != INF_JOB_STAGING && !*runner->job->missing)
    inf_job_runner_forget_hashing (runner);
  if (after != INF_JOB_QUEUED)
    inf_job_runner_watch_disk (runner);
  inf_job_runner_watch_hosts (runner);
  if (after != before
      && (before == INF_JOB_LEASING || before == INF_JOB_SETTLING || after >= INF_JOB_DONE))
    g_signal_emit_by_name (runner, "slots-changed");
  inf_job_notifier_add (runner->notifier, INF_JOB_CHANGE_PROPERTIES);
}

static void
begin_job (InfJobRunner *self, InfJobEventType type)
{
  InfJobEvent event = { .type = type };

  g_clear_handle_id (&self->restart_timer, g_source_remove);
  inf_job_runner_handle (self, &event);
}

static gboolean
on_restart_timer (gpointer user_data)
{
  InfJobRunner *self = user_data;

  self->restart_timer = 0;
  begin_job (self, INF_JOB_EVENT_RESTARTED);
  return G_SOURCE_REMOVE;
}

/* Returns whether gossip has found enough nodes to resume a job after a restart. If the job has
 * no hosts yet and may not wait for any, enough suitable hosts must be known, or it would fail
 * immediately. */
static gboolean
are_hosts_known (InfJobRunner *self)
{
  GPtrArray *hosts = self->job->hosts;
  InfJobSpec *spec = self->job->spec;

  if (hosts->len == 0 && !spec->wait_for_hosts)
    {
      g_autoptr (InfPlan) plan = inf_job_planner_plan (self->context, spec);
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
 * inf_job_runner_begin:
 * @type: %INF_JOB_EVENT_SUBMITTED, %INF_JOB_EVENT_RESTARTED or %INF_JOB_EVENT_SAVE_REQUESTED
 *
 * Starts a new runner with its first event. After a restart the job may have leases to close, so it
 * first waits briefly for gossip to find its hosts.
 */
void
inf_job_runner_begin (InfJobRunner *runner, InfJobEventType type)
{
  g_autoptr (GError) error = NULL;
  g_autofree char *path = inf_job_runner_dup_log_path (runner->context, runner->job);

  if (!inf_job_program_open_log (runner->program, path, &error))
    g_warning ("cannot open the log of job %s: %s", runner->job->name, error->message);
  if (type != INF_JOB_EVENT_RESTARTED || runner->job->state == INF_JOB_SAVING
      || are_hosts_known (runner))
    begin_job (runner, type);
  else
    runner->restart_timer = g_timeout_add_seconds (RESTART_TIMEOUT_S, on_restart_timer, runner);
}

void
inf_job_runner_cancel (InfJobRunner *runner, const char *reason)
{
  InfJobEvent event = { .type = INF_JOB_EVENT_CANCEL_REQUESTED, .text = reason };

  if (runner->restart_timer > 0)
    begin_job (runner, INF_JOB_EVENT_RESTARTED);
  /* Abort pending setup calls. A running program and the cleanup after it are left to the state
   * machine. */
  if (runner->job->state < INF_JOB_RUNNING)
    {
      g_cancellable_cancel (runner->cancellable);
      g_clear_object (&runner->cancellable);
      runner->cancellable = g_cancellable_new ();
    }
  inf_job_runner_handle (runner, &event);
}

/**
 * inf_job_runner_is_waiting:
 *
 * Returns: whether the job is still queued or planning, or has not resumed yet after a restart
 */
gboolean
inf_job_runner_is_waiting (InfJobRunner *runner)
{
  return runner->restart_timer > 0 || runner->job->state <= INF_JOB_PLANNING;
}

/**
 * inf_job_runner_node_stopping:
 * @reason: why the node is stopping
 *
 * Sends %INF_JOB_EVENT_NODE_STOPPING to the job.
 */
void
inf_job_runner_node_stopping (InfJobRunner *runner, const char *reason)
{
  InfJobEvent event = { .type = INF_JOB_EVENT_NODE_STOPPING, .text = reason };

  inf_job_runner_handle (runner, &event);
}

/**
 * inf_job_runner_suspend:
 *
 * Stops processing events. The job resumes from its stored state when the node restarts.
 */
void
inf_job_runner_suspend (InfJobRunner *runner)
{
  runner->is_suspended = TRUE;
  g_clear_handle_id (&runner->timer, g_source_remove);
  g_clear_handle_id (&runner->store_timer, g_source_remove);
  g_clear_handle_id (&runner->status_timer, g_source_remove);
  g_clear_handle_id (&runner->restart_timer, g_source_remove);
  inf_job_notifier_pause (runner->notifier);
  inf_job_runner_forget_hashing (runner);
  g_cancellable_cancel (runner->cancellable);
}

void
inf_job_runner_hosts_changed (InfJobRunner *runner)
{
  if (runner->restart_timer > 0 && are_hosts_known (runner))
    begin_job (runner, INF_JOB_EVENT_RESTARTED);
}

/**
 * inf_job_runner_host_lost:
 * @peer_id: ignored unless it is one of the job's hosts
 * @is_dead: %TRUE if the peer is dead, %FALSE if only the link was lost
 * @detail: (nullable): how the loss was detected
 */
void
inf_job_runner_host_lost (InfJobRunner *runner, const InfPeerId *peer_id, gboolean is_dead,
                          const char *detail)
{
  InfJobEvent event = {
    .type = is_dead ? INF_JOB_EVENT_HOST_DEAD : INF_JOB_EVENT_LINK_LOST,
    .host = peer_id,
    .text = detail,
  };

  if (runner->restart_timer == 0 && inf_job_get_host (runner->job, peer_id))
    inf_job_runner_handle (runner, &event);
}
