#include "grid/submit/result/inf-result-writer.h"

#include "common/inf-blocking.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/submit/result/inf-job-delivery.h"
#include "grid/submit/result/inf-job-pins.h"
#include "grid/submit/result/inf-merge-pass.h"
#include "grid/submit/result/inf-run-outputs.h"

/* Takes each job's outputs from their download to its result:
 *
 *   record the parts ──▶ commit the changes ──▶ merge them ──▶ forget them
 *
 * Each step is on disk before the next one begins, and is repeated after a crash. The files stay
 * pinned in the store throughout. */

struct _InfResultWriter
{
  InfResults *results;
  InfStore *store;
  InfJobStore *job_store;
  char *state_dir;
  InfJobPins *pins; /* NULL for a guest, which has @sink instead of the results */
  InfOutputSink sink;
  GHashTable *outputs; /* job id → JobOutputs, from the job's first merge until it is saved */
};

/* A job has one pass at a time. */
typedef struct
{
  GQueue requests;         /* the first one is in progress */
  InfResultMerger *merger; /* has the list of outputs between two passes; or NULL */
} JobOutputs;

typedef struct
{
  InfResultWriter *writer;
  InfJob *job;
  gboolean is_final;
  GTask *task;
} Request;

static void
job_outputs_free (gpointer data)
{
  JobOutputs *outputs = data;

  g_clear_pointer (&outputs->merger, inf_result_merger_free);
  g_free (outputs);
}

/**
 * inf_result_writer_new:
 * @store: (transfer none): the file store. Its unused files must not have been removed yet, because
 *   they may be job outputs from before a restart
 *
 * Returns: (transfer full): a new writer
 */
InfResultWriter *
inf_result_writer_new (InfResults *results, InfStore *store, InfJobStore *job_store,
                       const char *state_dir)
{
  InfResultWriter *writer = g_rc_box_new0 (InfResultWriter);

  writer->results = inf_results_ref (results);
  writer->store = inf_store_ref (store);
  writer->job_store = inf_job_store_ref (job_store);
  writer->state_dir = g_strdup (state_dir);
  writer->pins = inf_job_pins_new (store, job_store);
  writer->outputs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, job_outputs_free);
  return writer;
}

/* Returns: (transfer full): a writer that passes all outputs to @sink, and has no results */
InfResultWriter *
inf_result_writer_new_for_guest (InfJobStore *job_store, const InfOutputSink *sink)
{
  InfResultWriter *writer = g_rc_box_new0 (InfResultWriter);

  writer->job_store = inf_job_store_ref (job_store);
  writer->sink = *sink;
  writer->outputs = g_hash_table_new (g_str_hash, g_str_equal);
  return writer;
}

static void
clear (gpointer data)
{
  InfResultWriter *writer = data;

  g_hash_table_unref (writer->outputs);
  g_free (writer->state_dir);
  g_clear_pointer (&writer->pins, inf_job_pins_free);
  g_clear_pointer (&writer->results, inf_results_unref);
  g_clear_pointer (&writer->store, inf_store_unref);
  inf_job_store_unref (writer->job_store);
}

void
inf_result_writer_free (InfResultWriter *writer)
{
  if (writer)
    g_rc_box_release_full (writer, clear);
}

/* Takes ownership of the pins that keep the input files of the job or run @id in the store. The
 * pins outlast the session and, while the job needs them, a restart. %NULL releases the files. */
void
inf_result_writer_set_inputs (InfResultWriter *self, const char *id, InfStorePins *pins)
{
  if (self->pins)
    inf_job_pins_set_inputs (self->pins, id, pins);
  else
    inf_store_pins_free (pins);
}

/* Deletes the downloaded files of the job or run @id from the store. */
void
inf_result_writer_release_outputs (InfResultWriter *self, const char *id)
{
  if (self->pins)
    inf_job_pins_release_outputs (self->pins, id);
}

/* Returns: (transfer full) (element-type InfObjectId): the files that finished jobs keep in the
 *   store, possibly with repetitions */
GArray *
inf_result_writer_list_retained (InfResultWriter *writer)
{
  return inf_job_pins_list_retained (writer->pins);
}

/* Returns: whether the final outputs of @host in @run are recorded */
gboolean
inf_result_writer_has_outputs (InfResultWriter *self, InfRun *run, const InfJobHost *host)
{
  return inf_job_store_has_outputs (self->job_store, run, &host->peer_id);
}

static gboolean
put_part (InfResultWriter *self, InfRun *run, const InfJobHost *host, InfJobPartKind kind,
          InfFileList *outputs, GBytes *statement, GError **error)
{
  g_autoptr (GBytes) encoded = inf_file_list_encode (outputs);
  g_autoptr (GError) problem = NULL;
  const InfJobPart part = { .job_id = run->id_text,
                            .host = host->peer_id,
                            .run_number = run->number,
                            .outputs = encoded,
                            .statement = statement,
                            .kind = kind };

  if (!inf_job_store_put_part (self->job_store, &part, error))
    return FALSE;
  if (self->pins)
    inf_job_pins_add_part (self->pins, &part, outputs);
  else
    self->sink.add_part (self->sink.user_data, run, &part);
  if (inf_job_spec_resumes (run->job->spec) && outputs->files->len > 0
      && !inf_run_outputs_review (self->job_store, run, &problem))
    g_message ("cannot compare the checkpoints of job %s: %s", run->job->name, problem->message);
  return TRUE;
}

/* Records a host's output files, which are verified objects in the store, and its signed list of
 * them. They survive a crash, so the host can delete its copy. Hosts are added in any order. */
gboolean
inf_result_writer_add_outputs (InfResultWriter *self, InfRun *run, const InfJobHost *host,
                               InfFileList *outputs, GBytes *statement, GError **error)
{
  InfJobPartKind kind = inf_run_outputs_classify (run->job->spec, outputs, statement);

  return put_part (self, run, host, kind, outputs, statement, error);
}

/* Likewise records a copy of the checkpoint files, in place of the run's last. */
gboolean
inf_result_writer_set_checkpoint (InfResultWriter *self, InfRun *run, InfFileList *files,
                                  GBytes *statement, GError **error)
{
  return put_part (self, run, run->hosts->pdata[0], INF_JOB_PART_COPY, files, statement, error);
}

/* Keeps the files of @commit, which has just been stored, until they are merged. */
void
inf_result_writer_note_commit (InfResultWriter *self, const InfJobCommit *commit)
{
  if (self->pins)
    inf_job_pins_apply_commit (self->pins, commit);
  else
    self->sink.add_commit (self->sink.user_data, commit);
}

/* Commits the outputs of the job's ended runs.
 * @ret_commit: (out) (transfer full): the last commit, or %NULL if there was nothing to do */
static gboolean
commit_ended_runs (InfResultWriter *self, InfJob *job, InfJobCommit **ret_commit, GError **error)
{
  g_autoptr (InfJobCommit) last = NULL;

  for (;;)
    {
      g_autoptr (InfJobCommit) commit = NULL;

      if (!inf_run_outputs_decide_ended (self->job_store, job, &commit, error))
        return FALSE;
      if (!commit)
        break;
      if (!inf_job_store_commit (self->job_store, commit, NULL, error))
        return FALSE;
      inf_result_writer_note_commit (self, commit);
      g_clear_pointer (&last, inf_job_commit_free);
      last = g_steal_pointer (&commit);
    }
  *ret_commit = g_steal_pointer (&last);
  return TRUE;
}

static void
on_merged_early (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;

  /* The next merge, or the end of the job, tries again. */
  if (!g_task_propagate_boolean (G_TASK (result), &error))
    g_message ("%s", error->message);
}

/**
 * inf_result_writer_prepare_run:
 * @error: #INF_ERROR_INVALID if there are too many files, or an error from the job store
 *
 * Makes the job's snapshot what its next run starts from, by adding the files that ended runs have
 * left. Their merge goes on in the background.
 */
gboolean
inf_result_writer_prepare_run (InfResultWriter *self, InfJob *job, GError **error)
{
  g_autoptr (InfJobCommit) commit = NULL;

  if (!commit_ended_runs (self, job, &commit, error))
    return FALSE;
  if (!commit)
    return TRUE;
  if (commit->changes->len > 0)
    inf_result_writer_merge (self, job, g_task_new (NULL, NULL, on_merged_early, NULL));
  return inf_job_commit_check_snapshot (commit, error);
}

static void start_request (Request *request);

/* @error: (transfer full) (nullable) */
static void
finish_request (Request *request, GError *error)
{
  InfResultWriter *self = request->writer;
  JobOutputs *outputs = g_hash_table_lookup (self->outputs, request->job->id_text);

  g_queue_pop_head (&outputs->requests);
  if (!g_queue_is_empty (&outputs->requests))
    start_request (g_queue_peek_head (&outputs->requests));
  else if (!outputs->merger)
    g_hash_table_remove (self->outputs, request->job->id_text);

  g_prefix_error (&error, "cannot save the result of %s: ", request->job->name);
  if (error)
    g_task_return_error (request->task, error);
  else
    g_task_return_boolean (request->task, TRUE);
  g_object_unref (request->task);
  inf_record_unref (request->job);
  inf_result_writer_free (self);
  g_free (request);
}

static void
forget_changes (InfResultWriter *self, const InfJob *job, const GPtrArray *changes)
{
  for (guint i = 0; i < changes->len; i++)
    {
      const InfChange *change = changes->pdata[i];

      /* If this fails, the next merge finds the change in the result's journal, and skips it. */
      inf_job_store_remove_change (self->job_store, change, NULL);
      if (self->pins)
        inf_job_pins_release_change (self->pins, job->id_text, change);
    }
}

static void
on_pass_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfMergePass *pass = g_task_get_task_data (G_TASK (result));
  Request *request = user_data;
  InfResultWriter *self = request->writer;
  JobOutputs *outputs = g_hash_table_lookup (self->outputs, request->job->id_text);
  GError *error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    {
      inf_merge_pass_update_job (pass, request->job);
      forget_changes (self, request->job, pass->changes);
      if (!request->is_final)
        outputs->merger = g_steal_pointer (&pass->merger);
    }
  finish_request (request, error);
}

static void
on_changes_saved (gboolean is_saved, gpointer user_data)
{
  InfMergePass *pass = user_data;
  Request *request = pass->user_data;

  if (is_saved)
    {
      /* Copying and hashing can take a long time. */
      inf_blocking_run (inf_merge_pass_run, pass, inf_merge_pass_free, on_pass_done, request);
      return;
    }
  inf_merge_pass_free (pass);
  finish_request (request, g_error_new (INF_ERROR, INF_ERROR_FAILED, "cannot save state to disk"));
}

static void
start_request (Request *request)
{
  InfResultWriter *self = request->writer;
  InfJob *job = request->job;
  JobOutputs *outputs = g_hash_table_lookup (self->outputs, job->id_text);
  g_autoptr (InfResultMerger) merger = g_steal_pointer (&outputs->merger);
  g_autoptr (InfJobCommit) commit = NULL;
  g_autoptr (GPtrArray) changes = NULL;
  GError *error = NULL;

  if (!request->is_final || commit_ended_runs (self, job, &commit, &error))
    changes = inf_job_store_list_changes (self->job_store, job->id_text, &error);
  if (!changes)
    {
      finish_request (request, error);
      return;
    }

  g_autoptr (GBytes) snapshot = inf_job_store_get_inputs (self->job_store, job->id_text, NULL);
  InfMergePass *pass
      = inf_merge_pass_new (self->results, self->store, job, snapshot, changes, request->is_final);
  pass->merger = merger ? g_steal_pointer (&merger) : inf_result_merger_new (self->results);
  pass->state_dir = g_strdup (self->state_dir);
  pass->user_data = request;
  /* After a power failure, the result must have nothing that the job store has forgotten. */
  inf_db_when_saved (on_changes_saved, pass);
}

static void
on_merge_skipped (gboolean is_saved, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;

  g_task_return_boolean (task, TRUE);
}

/* A guest's submitter computes the changes again, and merges them.
 * @task: (transfer full) */
static void
skip_merge (InfResultWriter *self, InfJob *job, gboolean is_final, GTask *task)
{
  g_autoptr (InfJobCommit) commit = NULL;
  GError *error = NULL;

  if (is_final && !commit_ended_runs (self, job, &commit, &error))
    {
      g_task_return_error (task, error);
      g_object_unref (task);
      return;
    }
  g_autoptr (GPtrArray) changes = inf_job_store_list_changes (self->job_store, job->id_text, NULL);
  if (changes)
    forget_changes (self, job, changes);
  inf_db_when_saved (on_merge_skipped, task);
}

static void
add_request (InfResultWriter *self, InfJob *job, gboolean is_final, GTask *task)
{
  JobOutputs *outputs = g_hash_table_lookup (self->outputs, job->id_text);

  if (!self->results)
    {
      skip_merge (self, job, is_final, task);
      return;
    }
  Request *request = g_new0 (Request, 1);
  if (!outputs)
    {
      outputs = g_new0 (JobOutputs, 1);
      g_hash_table_insert (self->outputs, g_strdup (job->id_text), outputs);
    }
  request->writer = g_rc_box_acquire (self);
  request->job = inf_record_ref (job);
  request->is_final = is_final;
  request->task = task;
  g_queue_push_tail (&outputs->requests, request);
  if (outputs->requests.length == 1)
    start_request (request);
}

/* Merges the job's committed changes into its result. An array also exports them.
 * @task: (transfer full): returns %TRUE, or an error after which the changes remain */
void
inf_result_writer_merge (InfResultWriter *self, InfJob *job, GTask *task)
{
  add_request (self, job, FALSE, task);
}

/* Like inf_result_writer_merge() for a job that has ended, with the outputs of its last run. Then
 * exports the outputs, completes the result, and sets the job's notices. */
void
inf_result_writer_save (InfResultWriter *self, InfJob *job, GTask *task)
{
  add_request (self, job, TRUE, task);
}

gboolean
inf_result_writer_has_result (InfResultWriter *self, const char *name)
{
  g_autofree char *path = inf_results_get_path (self->results, name);

  return g_file_test (path, G_FILE_TEST_EXISTS);
}
