#include "grid/submit/collect/inf-job-checkpoints.h"

#include "discovery/identity/inf-signed.h"
#include "grid/submit/plan/inf-job-planner.h"

#include <string.h>

#define FAILURES_BEFORE_WARNING 2

struct _InfJobCheckpoints
{
  GObject parent;

  InfRunDriver *driver;
  InfCheckpointFiles *latest; /* lets the host leave out unchanged files */
  gboolean is_serving;
  guint n_failures;
};

G_DEFINE_FINAL_TYPE (InfJobCheckpoints, inf_job_checkpoints, G_TYPE_OBJECT)

static void
inf_job_checkpoints_finalize (GObject *object)
{
  InfJobCheckpoints *self = INF_JOB_CHECKPOINTS (object);

  inf_checkpoint_files_free (self->latest);
  g_object_unref (self->driver);
  G_OBJECT_CLASS (inf_job_checkpoints_parent_class)->finalize (object);
}

static void
inf_job_checkpoints_class_init (InfJobCheckpointsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_checkpoints_finalize;
  g_signal_new ("refuses", INF_TYPE_JOB_CHECKPOINTS, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_BOOLEAN, 2, G_TYPE_POINTER, G_TYPE_POINTER);
}

static void
inf_job_checkpoints_init (InfJobCheckpoints *self)
{
}

InfJobCheckpoints *
inf_job_checkpoints_new (InfRunDriver *driver)
{
  InfJobCheckpoints *self = g_object_new (INF_TYPE_JOB_CHECKPOINTS, NULL);

  self->driver = g_object_ref (driver);
  return self;
}

/* Returns: (nullable): the first host, if the attempt can still use a checkpoint */
static const InfJobHost *
get_first_host (InfJobCheckpoints *self)
{
  const InfRun *run = self->driver->run;

  return run->job->spec->checkpoint_files[0] && run->state >= INF_JOB_LAUNCHING
                 && run->state <= INF_JOB_COLLECTING && run->hosts->len > 0
                 && !self->driver->is_suspended
             ? run->hosts->pdata[0]
             : NULL;
}

static gboolean
check_attempt (InfJobCheckpoints *self, const InfCheckpoint *checkpoint, GError **error)
{
  const InfJobHost *first = get_first_host (self);

  if (first && memcmp (checkpoint->lease_id, first->lease_id, sizeof first->lease_id) == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_REFUSED, "the checkpoint is from another attempt");
}

static gboolean
is_new (InfJobCheckpoints *self, const InfCheckpoint *checkpoint)
{
  const InfRun *run = self->driver->run;
  g_autoptr (GBytes) statement = inf_job_store_get_statement (self->driver->job_store, run, TRUE);
  g_autoptr (InfCheckpoint) stored
      = statement ? inf_signed_decode (&inf_checkpoint_type, statement, NULL) : NULL;

  return !stored || stored->generation < checkpoint->generation;
}

static gboolean
record (InfJobCheckpoints *self, const InfCheckpointFiles *files, GError **error)
{
  InfJob *job = inf_job_driver_sync_clock (self->driver->job_driver);
  InfRun *run = self->driver->run;
  gint64 began_unix_us = MAX (run->state_times[INF_JOB_LAUNCHING].began_unix_us,
                              run->state_times[INF_JOB_RUNNING].began_unix_us);

  if (!inf_result_writer_set_checkpoint (self->driver->result_writer, run, files->list,
                                         files->statement, error))
    return FALSE;
  inf_job_set_checkpoint_time (
      job, MIN (began_unix_us + (gint64)files->checkpoint->run_us, g_get_real_time ()));
  /* If this fails, the time is saved with the job's next change. */
  inf_run_driver_save (self->driver, NULL);
  inf_run_driver_notify (self->driver);
  return TRUE;
}

static void
on_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfJobCheckpoints *self = g_task_get_source_object (task);
  GError *error = NULL;
  g_autoptr (InfCheckpointFiles) files = inf_checkpoint_fetch_finish (result, &error);

  if (files && check_attempt (self, files->checkpoint, &error) && is_new (self, files->checkpoint)
      && record (self, files, &error))
    {
      inf_checkpoint_files_free (self->latest);
      self->latest = g_steal_pointer (&files);
      if (self->driver->run->state == INF_JOB_COLLECTING)
        inf_run_set_checkpoint_notice (self->driver->run, NULL);
    }
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

static gboolean
is_refused (InfJobCheckpoints *self, const InfCheckpoint *checkpoint)
{
  gboolean result = FALSE;

  g_signal_emit_by_name (self, "refuses", self->driver->run, checkpoint, &result);
  return result;
}

/* Completes @task when this node has the checkpoint in @statement, or a later one. */
static void
receive (GTask *task, const InfPeerId *source, GBytes *statement, InfFilesProgressFunc progress)
{
  InfJobCheckpoints *self = g_task_get_source_object (task);
  InfJobContext *context = self->driver->context;
  GError *error = NULL;
  g_autoptr (InfCheckpoint) checkpoint
      = inf_checkpoint_verify (statement, &get_first_host (self)->peer_id, &error);

  if (!checkpoint || !check_attempt (self, checkpoint, &error))
    g_task_return_error (task, error);
  else if (!is_new (self, checkpoint))
    g_task_return_boolean (task, TRUE);
  else if (is_refused (self, checkpoint))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_TOO_LARGE, "no space for the checkpoint");
  else
    inf_checkpoint_fetch_async (context->files, context->store, source, statement, checkpoint,
                                self->driver->job->spec->checkpoint_files,
                                g_task_get_cancellable (task), progress, on_fetched,
                                g_object_ref (task));
}

/* @notice: (nullable) */
static void
set_notice (InfJobCheckpoints *self, const InfCause *notice)
{
  InfRun *run = self->driver->run;

  if (!get_first_host (self)
      || inf_cause_equal (notice, inf_notices_find_topic (run->notices, INF_TOPIC_CHECKPOINT)))
    return;
  inf_run_set_checkpoint_notice (run, notice);
  inf_run_driver_notify (self->driver);
}

static void
warn_of_error (InfJobCheckpoints *self, const GError *error)
{
  g_autoptr (InfCause) notice = inf_cause_copy (
      &(InfCause){ INF_CAUSE_CHECKPOINT_NOT_DOWNLOADED, .detail = error->message });

  set_notice (self, notice);
}

static void
on_offer_received (GObject *source, GAsyncResult *result, gpointer call)
{
  InfJobCheckpoints *self = INF_JOB_CHECKPOINTS (source);
  const InfCheckpointOffer *offer = inf_rpc_get_request (call);
  g_autoptr (GError) error = NULL;

  self->is_serving = FALSE;
  if (g_task_propagate_boolean (G_TASK (result), &error))
    {
      self->n_failures = 0;
      set_notice (self, offer->notice);
      inf_rpc_return (call, NULL);
      return;
    }
  if (++self->n_failures >= FAILURES_BEFORE_WARNING)
    warn_of_error (self, error);
  inf_rpc_return_error (call, error);
}

/**
 * inf_job_checkpoints_serve_offer:
 * @self: (nullable): those of the job that the request names
 * @call: (transfer full): a `checkpoint.submit` call from any peer
 */
void
inf_job_checkpoints_serve_offer (InfJobCheckpoints *self, InfRpcCall *call)
{
  const InfCheckpointOffer *offer = inf_rpc_get_request (call);
  const InfJobHost *first = self ? get_first_host (self) : NULL;

  if (!first || !inf_peer_id_equal (inf_rpc_get_peer_id (call), &first->peer_id)
      || self->is_serving)
    {
      inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "the job does not expect a checkpoint");
      return;
    }
  g_autoptr (GTask) task
      = g_task_new (self, inf_rpc_get_cancellable (call), on_offer_received, call);
  self->is_serving = TRUE;
  if (offer->statement)
    receive (task, &first->peer_id, offer->statement, NULL);
  else
    g_task_return_boolean (task, TRUE);
}

static void
on_progress (const InfFetchProgress *progress, gpointer task)
{
  InfJobCheckpoints *self = g_task_get_source_object (task);
  guint64 *got_bytes = g_task_get_task_data (task);

  /* Each report restarts the timeout for collecting. */
  if (progress->got_bytes != *got_bytes)
    inf_run_driver_handle (self->driver,
                           &(InfJobEvent){ .type = INF_JOB_EVENT_TRANSFER_PROGRESS,
                                           .transfer.text = "downloading the checkpoint" });
  *got_bytes = progress->got_bytes;
}

static void
on_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  warn_of_error (INF_JOB_CHECKPOINTS (source), error);
  g_task_return_error (task, g_steal_pointer (&error));
}

/* Downloads the checkpoint in @statement (nullable), if the attempt has failed and that is new. */
static void
collect (InfJobCheckpoints *self, const InfPeerId *source, GBytes *statement,
         GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);
  InfJobOutcome outcome = self->driver->run->outcome;

  if (!statement || !get_first_host (self) || outcome == INF_JOB_OUTCOME_DONE
      || outcome == INF_JOB_OUTCOME_CANCELLED)
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  g_autoptr (GTask) receiving
      = g_task_new (self, self->driver->cancellable, on_collected, g_steal_pointer (&task));
  g_task_set_task_data (receiving, g_new0 (guint64, 1), g_free);
  receive (receiving, source, statement, on_progress);
}

/* Like inf_job_checkpoints_collect_async(), for the copy that the run's keeper has. */
void
inf_job_checkpoints_collect_kept_async (InfJobCheckpoints *self, GAsyncReadyCallback callback,
                                        gpointer user_data)
{
  const InfRun *run = self->driver->run;

  collect (self, &run->keeper, run->kept_checkpoint, callback, user_data);
}

/**
 * inf_job_checkpoints_collect_async:
 * @client: a client that has received its host's list of outputs
 *
 * Downloads the host's copy of the checkpoint, if the attempt has failed and the copy is new.
 */
void
inf_job_checkpoints_collect_async (InfJobCheckpoints *self, InfLeaseClient *client,
                                   GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (InfLeaseOutputs) outputs
      = inf_signed_decode (&inf_lease_outputs_type, inf_lease_client_get_statement (client), NULL);

  collect (self, inf_lease_client_get_source_id (client), outputs ? outputs->checkpoint : NULL,
           callback, user_data);
}

/* A failure has already been recorded as a notice. */
gboolean
inf_job_checkpoints_collect_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
