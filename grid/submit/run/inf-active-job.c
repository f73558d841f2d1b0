#include "grid/submit/run/inf-active-job.h"

#include "discovery/identity/inf-owned-id.h"
#include "grid/submit/job/inf-job-status.h"

G_DEFINE_FINAL_TYPE (InfActiveJob, inf_active_job, G_TYPE_OBJECT)

static void
inf_active_job_finalize (GObject *object)
{
  InfActiveJob *self = INF_ACTIVE_JOB (object);

  inf_job_driver_suspend (self->driver);
  g_ptr_array_unref (self->runners);
  g_clear_object (&self->removed);
  g_object_unref (self->extender);
  g_object_unref (self->streams);
  g_object_unref (self->driver);
  g_free (self->wait_reason);
  G_OBJECT_CLASS (inf_active_job_parent_class)->finalize (object);
}

static void
inf_active_job_class_init (InfActiveJobClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  g_signal_new ("run-added", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                INF_TYPE_JOB_RUNNER);
  g_signal_new ("run-removed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                INF_TYPE_JOB_RUNNER);
  g_signal_new ("suspended", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  G_OBJECT_CLASS (klass)->finalize = inf_active_job_finalize;
}

static void
inf_active_job_init (InfActiveJob *self)
{
  self->runners = g_ptr_array_new_with_free_func (g_object_unref);
}

/* Returns: (transfer none) (nullable): the runner of a plain job, if it has one now */
InfJobRunner *
inf_active_job_get_runner (InfActiveJob *self)
{
  return self->runners->len > 0 && inf_job_get_run (self->job) ? self->runners->pdata[0] : NULL;
}

/* Returns: (transfer full) (element-type InfJobRunner): a copy of the runners, to which events can
 *   be sent although they change the list */
GPtrArray *
inf_active_job_list_runners (InfActiveJob *self)
{
  GPtrArray *runners = g_ptr_array_new_with_free_func (g_object_unref);

  for (guint i = 0; i < self->runners->len; i++)
    g_ptr_array_add (runners, g_object_ref (self->runners->pdata[i]));
  return runners;
}

/**
 * inf_active_job_find_job:
 * @active_jobs: (element-type utf8 InfActiveJob): by job id
 *
 * Works like inf_job_store_get(), but prefers an active job, which may be newer.
 */
InfJob *
inf_active_job_find_job (GHashTable *active_jobs, InfJobStore *store, const char *text,
                         GError **error)
{
  g_autofree char *id = inf_job_store_find_id (store, text, error);

  if (!id)
    return NULL;
  InfActiveJob *active = g_hash_table_lookup (active_jobs, id);
  return active ? inf_record_ref (inf_job_driver_sync_clock (active->driver))
                : inf_job_store_get (store, id, error);
}

/* Writes a line to the log if the job has been suspended or has resumed since the last call. A job
 * with a terminal shows that there. */
void
inf_active_job_log_suspension (InfActiveJob *self)
{
  const InfRun *run = inf_job_get_run (self->job);
  g_autoptr (InfCause) cause = inf_job_describe_suspension (self->job, g_get_real_time ());
  gboolean is_suspended = cause != NULL;

  if (self->job->spec->is_attached || is_suspended == self->has_logged_suspension)
    return;
  /* Nobody knows whether the job has resumed on a silent host. */
  if (!is_suspended && run && run->in_state.silent_host)
    return;
  self->has_logged_suspension = is_suspended;
  g_autofree char *message = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  if (message)
    inf_job_streams_announce (self->streams, message);
  else if (run && run->state == INF_JOB_RUNNING && !run->cause)
    inf_job_streams_announce (self->streams, "resumed");
}

static void
remove_runner (InfActiveJob *self, InfJobRunner *runner)
{
  g_set_object (&self->removed, runner);
  g_signal_handlers_disconnect_by_data (runner->driver, self);
  g_ptr_array_remove (self->runners, runner);
  inf_job_extender_set_hosts (self->extender, NULL);
}

/**
 * inf_active_job_end_run:
 *
 * Passes the end of a run to the job. That happens by itself for a plain job. An array calls this
 * once it has accepted a batch, and again while that fails.
 *
 * Returns: whether the run is gone from the job store
 */
gboolean
inf_active_job_end_run (InfActiveJob *self, InfJobRunner *runner)
{
  InfRun *run = runner->driver->run;
  gboolean had_runner = g_ptr_array_find (self->runners, runner, NULL);

  if (had_runner)
    remove_runner (self, runner);
  inf_job_driver_handle (self->driver,
                         &(InfJobEvent){ .type = INF_JOB_EVENT_RUN_ENDED, .run = run });
  if (had_runner)
    g_signal_emit_by_name (self, "run-removed", runner);
  return !g_ptr_array_find (self->job->runs, run, NULL)
         && !g_ptr_array_find (self->job->ended_runs, run, NULL);
}

/* Returns whether the run has no leases that need this node now. */
static gboolean
is_run_at_rest (InfRunDriver *driver)
{
  return inf_run_driver_is_resuming (driver) || !inf_run_is_active (driver->run);
}

/* Returns whether the run loses nothing if this node stops at once. */
static gboolean
can_be_left (InfRunDriver *driver)
{
  const InfRun *run = driver->run;

  if (inf_run_get_host (run, inf_keypair_get_peer_id (driver->context->keypair)))
    return FALSE;
  return inf_run_is_detached (run) || (inf_run_waits_for_outputs (run) && inf_run_is_blocked (run));
}

/* Returns whether the job is neither running nor saving its result.
 * @counts_detached: whether to count the runs that would go on without this node */
gboolean
inf_active_job_is_idle (InfActiveJob *self, gboolean counts_detached)
{
  for (guint i = 0; i < self->runners->len; i++)
    {
      InfRunDriver *driver = INF_JOB_RUNNER (self->runners->pdata[i])->driver;

      if (!is_run_at_rest (driver) && (counts_detached || !can_be_left (driver)))
        return FALSE;
    }
  return self->job->stage <= INF_JOB_STAGE_ACTIVE;
}

static void
suspend_runner (InfActiveJob *self, InfJobRunner *runner)
{
  inf_job_runner_suspend (runner);
  remove_runner (self, runner);
}

/* Stops handling events, for the job and its runs. They resume when the node restarts. */
void
inf_active_job_suspend (InfActiveJob *self)
{
  g_autoptr (InfActiveJob) self_ref = g_object_ref (self);

  self->is_stopping = FALSE;
  while (self->runners->len > 0)
    suspend_runner (self, self->runners->pdata[0]);
  inf_job_driver_suspend (self->driver);
  g_signal_emit_by_name (self, "suspended");
}

/* After inf_active_job_stop(), suspends each run that has ended, and then the job. */
static void
continue_stop (InfActiveJob *self)
{
  if (!self->is_stopping)
    return;
  for (guint i = self->runners->len; i-- > 0;)
    if (is_run_at_rest (INF_JOB_RUNNER (self->runners->pdata[i])->driver))
      suspend_runner (self, self->runners->pdata[i]);

  if (self->runners->len == 0 && self->job->stage <= INF_JOB_STAGE_ACTIVE)
    inf_active_job_suspend (self);
  /* An array must start and accept nothing more, while its batches are stopping. */
  else if (self->job->stage == INF_JOB_STAGE_ACTIVE && !inf_active_job_get_runner (self))
    inf_job_driver_suspend (self->driver);
}

/* Prepares the job for a shutdown. Stops the programs that need this node. The job then either
 * finishes, or emits `suspended`. */
void
inf_active_job_stop (InfActiveJob *self, InfCauseCode because)
{
  g_autoptr (InfActiveJob) self_ref = g_object_ref (self);
  g_autoptr (GPtrArray) runners = inf_active_job_list_runners (self);
  const InfJobEvent event
      = { .type = INF_JOB_EVENT_NODE_STOPPING, .because = &(InfCause){ because } };

  for (guint i = 0; i < runners->len; i++)
    {
      InfJobRunner *runner = runners->pdata[i];

      if (is_run_at_rest (runner->driver) || can_be_left (runner->driver))
        suspend_runner (self, runner);
      else
        inf_run_driver_handle (runner->driver, &event);
    }
  self->is_stopping = TRUE;
  continue_stop (self);
}

static void
on_only_run_changed (InfRunDriver *driver, InfActiveJob *self)
{
  inf_active_job_log_suspension (self);
  inf_job_driver_notify (self->driver, INF_JOB_CHANGE_PROPERTIES);
}

static void
on_only_run_action (InfRunDriver *driver, const InfJobAction *action, InfActiveJob *self)
{
  if (action->type != INF_JOB_ACTION_END_RUN)
    return;
  self->has_logged_suspension = FALSE;
  inf_active_job_end_run (self, inf_active_job_get_runner (self));
}

/* @plan: (nullable): that of a new run */
static InfJobRunner *
add_runner (InfActiveJob *self, InfRun *run, InfPlan *plan)
{
  InfRunDriver *driver = inf_run_driver_new (self->driver, run);
  gboolean is_only_run = run == inf_job_get_run (self->job);
  g_autoptr (InfJobStreams) streams = is_only_run
                                          ? g_object_ref (self->streams)
                                          : inf_job_streams_new_for_batch (driver->context, run);
  InfJobRunner *runner = inf_job_runner_new (driver, streams, plan);

  g_ptr_array_add (self->runners, runner);
  g_signal_connect_object (driver, "changed", G_CALLBACK (continue_stop), self, G_CONNECT_SWAPPED);
  if (is_only_run)
    {
      inf_job_extender_set_hosts (self->extender, runner->hosts);
      g_signal_connect_object (driver, "changed", G_CALLBACK (on_only_run_changed), self, 0);
      g_signal_connect_object (driver, "action", G_CALLBACK (on_only_run_action), self, 0);
    }
  g_signal_emit_by_name (self, "run-added", runner);
  inf_run_driver_begin (driver, plan ? INF_JOB_EVENT_SUBMITTED : INF_JOB_EVENT_RESTARTED);
  return runner;
}

static InfJobHost *
make_job_host (InfActiveJob *self, const InfPlanHost *planned)
{
  InfJobHost *host
      = inf_job_host_new (&planned->id, planned->name, planned->slots, planned->price_ucredits);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->driver->context->gossip, &planned->id);
  g_autoptr (GSocketConnectable) address
      = info && info->addresses[0] ? g_network_address_parse (info->addresses[0], 0, NULL) : NULL;

  if (info)
    host->cores = info->cores;
  if (info && self->driver->job->spec->gpus > 0)
    host->gpu_model = inf_gpu_offer_describe_model (&info->gpus);
  if (address)
    host->address = g_strdup (g_network_address_get_hostname (G_NETWORK_ADDRESS (address)));
  return host;
}

/**
 * inf_active_job_start_run:
 * @run: a new run of the job
 * @plan: a possible one
 *
 * Returns: (transfer none) (nullable): the runner, unless the job has refused the plan
 */
InfJobRunner *
inf_active_job_start_run (InfActiveJob *self, InfRun *run, InfPlan *plan)
{
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();

  for (guint i = 0; i < plan->hosts->len; i++)
    g_ptr_array_add (hosts, make_job_host (self, plan->hosts->pdata[i]));
  inf_run_set_plan (run, hosts, plan->funded_us);
  /* Hosts accept only an id of the node that pays. */
  if (inf_job_context_is_guest (self->driver->context))
    inf_owned_id_generate (inf_keypair_get_peer_id (self->driver->context->keypair),
                           run->public_id);
  inf_job_driver_handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_PLANNED, .run = run });
  return g_ptr_array_find (self->job->runs, run, NULL) ? add_runner (self, run, plan) : NULL;
}

/* Follows @run, from inf_shared_run_adopt(). Returns as inf_active_job_start_run() does. */
InfJobRunner *
inf_active_job_adopt_run (InfActiveJob *self, InfRun *run)
{
  inf_job_driver_handle (self->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_ADOPTED, .run = run });
  if (!g_ptr_array_find (self->job->runs, run, NULL))
    return NULL;
  inf_job_store_put_run (self->driver->job_store, self->job, run, NULL);
  return add_runner (self, run, NULL);
}

/* Starts the only run of a job for which inf_job_driver_wants_hosts(), or tells the job why @plan
 * is impossible. */
void
inf_active_job_follow_plan (InfActiveJob *self, InfPlan *plan)
{
  gboolean has_new_reason = g_strcmp0 (plan->reason, self->wait_reason) != 0;
  const InfJobEvent refusal = { .type = INF_JOB_EVENT_NO_HOSTS,
                                .obstacle = { .code = plan->code, .cause = plan->cause } };

  if (has_new_reason)
    inf_set_string (&self->wait_reason, g_strdup (plan->reason));
  if (inf_plan_is_possible (plan))
    {
      g_autoptr (InfRun) run = inf_run_new (self->job);

      inf_active_job_start_run (self, run, plan);
    }
  else if (!self->job->is_queued || has_new_reason)
    inf_job_driver_handle (self->driver, &refusal);
}

/* Passes on the user's request for another attempt of a job that has not finished. */
void
inf_active_job_retry (InfActiveJob *self)
{
  const InfJobEvent event = { .type = INF_JOB_EVENT_RETRY_REQUESTED };

  inf_job_driver_handle (self->driver, &event);
  InfJobRunner *runner = inf_active_job_get_runner (self);
  if (runner)
    inf_run_driver_handle (runner->driver, &event);
}

/* An array stops its batches by itself. */
void
inf_active_job_cancel (InfActiveJob *self, InfCauseCode because)
{
  g_autoptr (InfActiveJob) self_ref = g_object_ref (self);
  InfJobRunner *runner = inf_active_job_get_runner (self);

  /* The run comes first, so that no crash leaves a cancelled job with a run that goes on. */
  if (runner)
    inf_run_driver_cancel (runner->driver, because);
  inf_job_driver_cancel (self->driver, because);
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfJobEvent event = { .type = INF_JOB_EVENT_SAVED };
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    {
      g_message ("%s", error->message);
      event.type = INF_JOB_EVENT_SAVE_FAILED;
      event.failure.code = inf_job_event_code_for (error);
      event.failure.message = error->message;
    }
  inf_job_driver_handle (INF_JOB_DRIVER (source), &event);
}

/* The dispatcher performs %INF_JOB_ACTION_PLAN. */
static void
on_action (InfJobDriver *driver, const InfJobAction *action, InfActiveJob *self)
{
  if (action->type == INF_JOB_ACTION_SAVE)
    inf_result_writer_save (driver->result_writer, self->job,
                            g_task_new (driver, NULL, on_saved, NULL));
  else if (action->type == INF_JOB_ACTION_FINISHED)
    inf_job_streams_close_stdin (self->streams);
}

static void
on_handled (InfJobDriver *driver, const InfJobEvent *event, InfActiveJob *self)
{
  if (event->type == INF_JOB_EVENT_RETRY_REQUESTED)
    inf_job_streams_announce (self->streams, "retrying at the user's request");
  continue_stop (self);
}

/**
 * inf_active_job_new:
 * @driver: (transfer full): one that has not begun
 * @in: (nullable) (transfer full): the program's standard input
 *
 * Returns: (transfer full): the job; start it with inf_active_job_begin()
 */
InfActiveJob *
inf_active_job_new (InfJobDriver *driver, InfJobStdin *in)
{
  InfActiveJob *self = g_object_new (INF_TYPE_ACTIVE_JOB, NULL);

  self->driver = driver;
  self->job = driver->job;
  self->streams = inf_job_streams_new (driver, in);
  self->extender = inf_job_extender_new (driver);
  g_signal_connect_object (driver, "action", G_CALLBACK (on_action), self, 0);
  g_signal_connect_object (driver, "handled", G_CALLBACK (on_handled), self, 0);
  return self;
}

/* Starts the job as for inf_job_driver_begin(), and resumes its stored runs. */
void
inf_active_job_begin (InfActiveJob *self, InfJobEventType type)
{
  inf_job_driver_begin (self->driver, type);
  /* Only the run of a plain job can leave the list at once, and that is the last one. */
  for (guint i = 0; i < self->job->runs->len; i++)
    add_runner (self, self->job->runs->pdata[i], NULL);
}
