#include "grid/submit/inf-job-queue.h"

#include "common/inf-blocking.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-tree.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/detect/inf-learned-software.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/software/inf-missing.h"
#include "grid/submit/array/inf-array-log.h"
#include "grid/submit/array/inf-array-placer.h"
#include "grid/submit/inf-dispatcher.h"
#include "grid/submit/inf-job-dependencies.h"
#include "grid/submit/inf-line-changes.h"
#include "grid/submit/inputs/inf-file-choice.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/inputs/inf-look-ahead.h"
#include "grid/submit/inputs/inf-project-changes.h"
#include "grid/submit/inputs/inf-script-dir.h"
#include "grid/submit/inputs/inf-script-logs.h"
#include "grid/submit/inputs/inf-variable-choice.h"
#include "grid/submit/job/inf-script-changes.h"
#include "grid/submit/job/inf-sent-files.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "grid/submit/run/inf-job-log.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-script.h"
#include "results/inf-result-merger.h"

#include <glib/gstdio.h>
#include <string.h>

#define MAX_RESUMED 10000
/* How long a shutdown waits for programs to stop and outputs to download. Unfinished work
 * resumes after the restart. */
#define STOP_TIMEOUT_S 20
/* Before that, arrays get some time to start their next batches. */
#define ABSENCE_POLL_MS 250
#define MAX_ABSENCE_POLLS 40
#define SOFTWARE_BUSY_TIMEOUT_US (2 * G_TIME_SPAN_MINUTE)
#define SOFTWARE_BUSY_DELAY_US (500 * G_TIME_SPAN_MILLISECOND)

struct _InfJobQueue
{
  GObject parent;

  InfJobContext *context;
  InfJobStore *job_store;
  InfResultWriter *result_writer;
  InfDispatcher *dispatcher;
  gboolean is_closing;      /* new jobs are refused */
  GHashTable *active_jobs;  /* job id text → InfActiveJob */
  GHashTable *arrays;       /* job id text → InfArray, for those that are arrays */
  InfTaskTable *last_table; /* of a finished array, which clients read in many pages; or NULL */
  InfStepTable *last_steps; /* likewise, of a finished workflow */
  GPtrArray *waiters;       /* GTasks of pending cancel and stop calls */
  GQueue due;               /* the InfActiveJob of held jobs whose dependencies are met */
  InfCopy *releasing;       /* reads the files of the first of those; or NULL */
  guint stop_timer;         /* limits the wait for active jobs at shutdown */
};

G_DEFINE_FINAL_TYPE (InfJobQueue, inf_job_queue, G_TYPE_OBJECT)

static void
inf_job_queue_finalize (GObject *object)
{
  InfJobQueue *self = INF_JOB_QUEUE (object);

  g_clear_handle_id (&self->stop_timer, g_source_remove);
  inf_dispatcher_free (self->dispatcher);
  g_queue_clear_full (&self->due, g_object_unref);
  g_hash_table_unref (self->arrays);
  g_clear_pointer (&self->last_table, inf_task_table_free);
  g_clear_pointer (&self->last_steps, inf_step_table_free);
  g_hash_table_unref (self->active_jobs);
  g_ptr_array_unref (self->waiters);
  g_clear_pointer (&self->job_store, inf_job_store_unref);
  g_clear_pointer (&self->context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_job_queue_parent_class)->finalize (object);
}

static void
inf_job_queue_class_init (InfJobQueueClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_job_queue_finalize;
  g_signal_new ("job-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("log-grew", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 2,
                G_TYPE_POINTER, G_TYPE_UINT64);
  g_signal_new ("run-ended", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
}

static void
inf_job_queue_init (InfJobQueue *self)
{
  self->active_jobs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
  self->arrays = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
  self->waiters = g_ptr_array_new_with_free_func (g_object_unref);
}

/* Returns: (transfer none) (nullable): the runner of the run that hosts know as @run_id */
InfJobRunner *
inf_job_queue_find_runner (InfJobQueue *self, const guint8 *run_id)
{
  GHashTableIter iter;
  InfActiveJob *active;

  g_hash_table_iter_init (&iter, self->active_jobs);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&active))
    for (guint i = 0; i < active->runners->len; i++)
      {
        InfJobRunner *runner = active->runners->pdata[i];

        if (memcmp (runner->driver->run->id, run_id, INF_JOB_ID_SIZE_BYTES) == 0)
          return runner;
      }
  return NULL;
}

static void
on_pack_requested (InfRpcCall *call, gpointer data, gpointer user_data)
{
  const InfPackRequest *request = data;
  g_autoptr (InfJobQueue) self = g_weak_ref_get (user_data);
  InfJobRunner *runner = self ? inf_job_queue_find_runner (self, request->job_id) : NULL;

  inf_input_staging_serve_pack (runner ? runner->staging : NULL, call, request);
}

static void
on_checkpoint_offered (InfRpcCall *call, gpointer data, gpointer user_data)
{
  const InfCheckpointOffer *offer = data;
  g_autoptr (InfJobQueue) self = g_weak_ref_get (user_data);
  InfJobRunner *runner = self ? inf_job_queue_find_runner (self, offer->job_id) : NULL;

  inf_job_checkpoints_serve_offer (runner ? runner->checkpoints : NULL, call);
}

static GWeakRef *
weak_ref_new (InfJobQueue *self)
{
  GWeakRef *ref = g_new0 (GWeakRef, 1);

  g_weak_ref_init (ref, self);
  return ref;
}

static void
weak_ref_free (gpointer ref)
{
  g_weak_ref_clear (ref);
  g_free (ref);
}

/**
 * inf_job_queue_new:
 * @result_writer: must outlive the queue
 *
 * Returns: (transfer full): an empty queue
 */
InfJobQueue *
inf_job_queue_new (InfJobContext *context, InfJobStore *job_store, InfResultWriter *result_writer)
{
  InfJobQueue *self = g_object_new (INF_TYPE_JOB_QUEUE, NULL);

  self->context = inf_job_context_ref (context);
  self->job_store = inf_job_store_ref (job_store);
  self->result_writer = result_writer;
  self->dispatcher = inf_dispatcher_new (context, job_store);
  inf_rpc_add_handler (context->links, &inf_method_checkpoint_submit, on_checkpoint_offered,
                       weak_ref_new (self), weak_ref_free);
  inf_rpc_add_handler (context->links, &inf_method_job_pack, on_pack_requested, weak_ref_new (self),
                       weak_ref_free);
  return self;
}

static void
on_log_grew (InfJobDriver *driver, InfJobQueue *self)
{
  g_signal_emit_by_name (self, "log-grew", driver->job,
                         inf_job_queue_get_log_size_bytes (self, driver->job));
}

/* Returns whether the job that @waiter waits for is no longer active. The task data of @waiter
 * is that job's id, or NULL to wait for all jobs. */
static gboolean
is_over (InfJobQueue *self, GTask *waiter)
{
  const char *id = g_task_get_task_data (waiter);

  return id ? !g_hash_table_contains (self->active_jobs, id)
            : g_hash_table_size (self->active_jobs) == 0;
}

static void
complete_waiters (InfJobQueue *self)
{
  for (guint i = 0; i < self->waiters->len;)
    {
      g_autoptr (GTask) waiter = g_object_ref (self->waiters->pdata[i]);
      if (!is_over (self, waiter))
        {
          i++;
          continue;
        }
      g_ptr_array_remove_index (self->waiters, i);
      g_task_return_boolean (waiter, TRUE);
    }
}

/* Stops reading the files of a job that was cancelled or suspended during its release. */
static void
check_release (InfJobQueue *self)
{
  if (self->releasing && !inf_job_dependencies_is_held (g_queue_peek_head (&self->due)))
    inf_copy_cancel (self->releasing);
}

static void
on_suspended (InfActiveJob *active, InfJobQueue *self)
{
  check_release (self);
  g_hash_table_remove (self->arrays, active->job->id_text);
  g_hash_table_remove (self->active_jobs, active->job->id_text);
  complete_waiters (self);
}

static void
on_changed (InfJobDriver *driver, InfJobQueue *self)
{
  g_signal_emit_by_name (self, "job-changed", inf_job_driver_sync_clock (driver));
}

typedef struct
{
  InfJobQueue *jobs;
  InfJob *job;
} Ending;

static void
on_end_saved (gboolean is_saved, gpointer user_data)
{
  g_autofree Ending *ending = user_data;
  g_autoptr (InfJobQueue) self = ending->jobs;
  g_autoptr (InfJob) job = ending->job;

  if (is_saved && !inf_job_needs_inputs (job))
    inf_result_writer_set_inputs (self->result_writer, job->id_text, NULL);
  if (is_saved && !inf_job_needs_outputs (job))
    inf_result_writer_release_outputs (self->result_writer, job->id_text);
  g_hash_table_remove (self->arrays, job->id_text);
  g_hash_table_remove (self->active_jobs, job->id_text);
  g_signal_emit_by_name (self, "job-changed", job);
  complete_waiters (self);
}

/* Keeps the job active until its final state is on disk, so that a job reported as finished
 * stays finished after a power failure. */
static void
on_finished (InfJobDriver *driver, InfJobQueue *self)
{
  Ending *ending = g_new0 (Ending, 1);

  check_release (self);
  ending->jobs = g_object_ref (self);
  ending->job = inf_record_ref (driver->job);
  inf_db_when_saved (on_end_saved, ending);
}

static void
on_run_removed (InfActiveJob *active, InfJobRunner *runner, InfJobQueue *self)
{
  g_signal_emit_by_name (self, "run-ended", runner->driver->run);
}

static void release (InfJobQueue *self, InfActiveJob *active);

static void
update_held_job (InfJobQueue *self, InfJob *changed, InfActiveJob *active)
{
  if (inf_job_dependencies_update (self->active_jobs, changed, active))
    release (self, active);
}

static void
activate (InfJobQueue *self, InfJob *job, InfJobStdin *in, InfJobEventType type)
{
  g_autoptr (InfActiveJob) active = inf_active_job_new (
      inf_job_driver_new (self->context, self->job_store, self->result_writer, job), in);
  InfArray *array = inf_job_is_array (job) ? inf_array_new (active) : NULL;

  /* A retry changes the tasks. */
  g_clear_pointer (&self->last_table, inf_task_table_free);
  g_clear_pointer (&self->last_steps, inf_step_table_free);
  if (array)
    g_hash_table_insert (self->arrays, g_strdup (job->id_text), array);
  g_hash_table_insert (self->active_jobs, g_strdup (job->id_text), g_object_ref (active));
  inf_dispatcher_add (self->dispatcher, active, array);
  g_signal_connect_object (active, "run-removed", G_CALLBACK (on_run_removed), self, 0);
  g_signal_connect_object (active, "suspended", G_CALLBACK (on_suspended), self, 0);
  g_signal_connect_object (active->driver, "changed", G_CALLBACK (on_changed), self, 0);
  g_signal_connect_object (active->driver, "log-grew", G_CALLBACK (on_log_grew), self, 0);
  g_signal_connect_object (active->driver, "finished", G_CALLBACK (on_finished), self, 0);

  inf_active_job_begin (active, type);
  if (array)
    inf_array_resume (array);
  if (job->has_old_result)
    inf_active_job_cancel (active, "Infinity was upgraded; submit the job again");
  if (job->awaits_release)
    g_signal_connect_object (self, "job-changed", G_CALLBACK (update_held_job), active, 0);
  if (inf_job_dependencies_watch (self->active_jobs, active))
    release (self, active);
}

/**
 * inf_job_queue_resume:
 *
 * Resumes the jobs that were unfinished when this node last stopped.
 *
 * Returns: whether the job store could be read
 */
gboolean
inf_job_queue_resume (InfJobQueue *jobs)
{
  g_autofree char *launch_dir = g_build_filename (jobs->context->state_dir, "launch", NULL);
  g_autoptr (GError) error = NULL;

  if (!inf_tree_remove (launch_dir, &error))
    g_warning ("%s", error->message);
  g_clear_error (&error);
  g_autoptr (InfJobRows) rows
      = inf_job_store_select (jobs->job_store, INF_JOB_FILTER_ACTIVE, 0, MAX_RESUMED, NULL, &error);
  /* The oldest starts first, to preserve the queue order. */
  for (guint i = rows ? inf_job_rows_get_n (rows) : 0; i-- > 0;)
    {
      g_autoptr (InfJob) job = inf_job_rows_read (rows, i);

      if (job && !g_hash_table_contains (jobs->active_jobs, job->id_text))
        activate (jobs, job, NULL, INF_JOB_EVENT_RESTARTED);
    }
  if (!rows)
    g_warning ("cannot read unfinished jobs: %s", error->message);
  return error == NULL;
}

/* This function and the next one return copies, because events change the lists. */
static GPtrArray *
list_active_jobs (InfJobQueue *self)
{
  GPtrArray *list = g_ptr_array_new_with_free_func (g_object_unref);
  GHashTableIter iter;
  InfActiveJob *active;

  g_hash_table_iter_init (&iter, self->active_jobs);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&active))
    g_ptr_array_add (list, g_object_ref (active));
  return list;
}

static GPtrArray *
list_runners (InfJobQueue *self)
{
  GPtrArray *runners = g_ptr_array_new_with_free_func (g_object_unref);
  GHashTableIter iter;
  InfActiveJob *active;

  g_hash_table_iter_init (&iter, self->active_jobs);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&active))
    g_ptr_array_extend_and_steal (runners, inf_active_job_list_runners (active));
  return runners;
}

static void
report_loss (InfJobQueue *self, const InfPeerId *peer_id, gboolean is_dead, const char *detail)
{
  g_autoptr (GPtrArray) runners = list_runners (self);

  for (guint i = 0; i < runners->len; i++)
    inf_lease_clients_report_loss (INF_JOB_RUNNER (runners->pdata[i])->hosts, peer_id, is_dead,
                                   detail);
  inf_dispatcher_peers_changed (self->dispatcher);
}

static void
on_peer_dead (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  g_autoptr (GPtrArray) runners = list_runners (user_data);

  for (guint i = 0; i < runners->len; i++)
    if (!inf_run_driver_tolerates_outage (INF_JOB_RUNNER (runners->pdata[i])->driver))
      inf_lease_clients_report_loss (INF_JOB_RUNNER (runners->pdata[i])->hosts, peer_id, TRUE,
                                     NULL);
  inf_dispatcher_peers_changed (INF_JOB_QUEUE (user_data)->dispatcher);
}

/* Lets the jobs that no longer fit on the other members use this node. */
static void
reconsider_submitter (InfJobQueue *self)
{
  g_autoptr (GPtrArray) list = list_active_jobs (self);

  for (guint i = 0; i < list->len; i++)
    {
      InfJob *job = INF_ACTIVE_JOB (list->pdata[i])->job;

      if (!job->avoids_submitter
          || inf_job_planner_should_avoid_submitter (self->context, job->spec, job->findings))
        continue;
      inf_job_set_avoids_submitter (job, FALSE);
      inf_job_store_put (self->job_store, job, NULL);
      inf_dispatcher_peers_changed (self->dispatcher);
    }
}

static void
on_peer_left (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, peer_id);

  /* A host that only shuts down keeps announcing its slots. */
  if (!info || info->slots_total == 0)
    reconsider_submitter (user_data);
  report_loss (user_data, peer_id, TRUE, "left the grid");
}

static void
on_link_down (InfLinks *links, const InfPeerId *peer_id, gpointer user_data)
{
  report_loss (user_data, peer_id, FALSE, NULL);
}

static void
on_peer_changed (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  g_autoptr (GPtrArray) runners = list_runners (user_data);
  g_autoptr (GPtrArray) list = list_active_jobs (user_data);

  for (guint i = 0; i < list->len; i++)
    inf_job_driver_peers_changed (INF_ACTIVE_JOB (list->pdata[i])->driver);
  for (guint i = 0; i < runners->len; i++)
    inf_run_driver_peers_changed (INF_JOB_RUNNER (runners->pdata[i])->driver);
  inf_dispatcher_peers_changed (INF_JOB_QUEUE (user_data)->dispatcher);
}

/**
 * inf_job_queue_watch_peers:
 *
 * Starts notifying jobs when peers die, leave, join or change.
 */
void
inf_job_queue_watch_peers (InfJobQueue *jobs)
{
  InfGossip *gossip = jobs->context->gossip;

  g_signal_connect_object (gossip, "peer-dead", G_CALLBACK (on_peer_dead), jobs, 0);
  g_signal_connect_object (gossip, "peer-left", G_CALLBACK (on_peer_left), jobs, 0);
  g_signal_connect_object (gossip, "membership-changed", G_CALLBACK (reconsider_submitter), jobs,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (gossip, "peer-joined", G_CALLBACK (on_peer_changed), jobs, 0);
  g_signal_connect_object (gossip, "peer-changed", G_CALLBACK (on_peer_changed), jobs, 0);
  g_signal_connect_object (jobs->context->links, "link-down", G_CALLBACK (on_link_down), jobs, 0);
}

/* A job whose files are being read: a new one, or one that is retried or released. */
typedef struct
{
  /* Nothing else uses these two until the job gets them. */
  InfJobSpec *spec;
  InfJobFindings *findings;
  guint64 quote_ucredits; /* of a new job */
  InfJobLimits limits;    /* of a retry */
  GPtrArray *old_matches; /* borrowed; see inf_file_choice_make() */
  InfJobStdin *in;        /* the job's standard input, or NULL */
  InfCopy *copy;
  InfJobContext *context;
  InfStorePins *pins;
  GBytes *sample; /* of the files in the new snapshot */
  GBytes *snapshot;
  GBytes *task_values;
  InfJob *job;         /* a retry or release starts with this and the previous two */
  GPtrArray *required; /* only for a release; see inf_job_dependencies_list_required() */
  gboolean is_check;   /* the job will be held, and reads its files when it is released */
  guint8 id[INF_JOB_ID_SIZE_BYTES];
} Submission;

static void
submission_free (gpointer data)
{
  Submission *submission = data;

  inf_record_unref (submission->spec);
  inf_record_unref (submission->findings);
  g_clear_pointer (&submission->in, inf_job_stdin_free);
  inf_copy_unref (submission->copy);
  inf_job_context_unref (submission->context);
  inf_store_pins_free (submission->pins);
  g_clear_pointer (&submission->sample, g_bytes_unref);
  g_clear_pointer (&submission->snapshot, g_bytes_unref);
  g_clear_pointer (&submission->task_values, g_bytes_unref);
  g_clear_pointer (&submission->job, inf_record_unref);
  g_clear_pointer (&submission->required, g_ptr_array_unref);
  g_free (submission);
}

static void
warn_of_unused_number (InfJobFindings *findings)
{
  inf_notices_add (findings->notices, &(InfCause){ INF_CAUSE_TASK_NUMBER_UNUSED, .other = "{}" });
}

/* @spec: that of @submission, or a version that is adapted to the disk; see inf-held-spec.c */
static InfJobSnapshot *
read_project (Submission *submission, const InfJobSpec *spec, GError **error)
{
  const InfJobContext *context = submission->context;
  InfJobFindings *findings = submission->findings;
  const char *const *added = submission->job ? (const char *const *)submission->job->added : NULL;

  if (!inf_job_script_check_job (spec, NULL, error))
    return NULL;
  if (submission->job)
    inf_job_dependencies_add_predecessor (findings, submission->job->name);
  g_autoptr (InfFileChoice) choice = inf_file_choice_make (spec, findings, submission->old_matches,
                                                           context, added, submission->copy, error);
  if (!choice)
    return NULL;
  /* Such a client fetches no preview, so the refusal must name all that is missing. */
  if (spec->never_asks)
    inf_look_ahead_complete_offers (choice, spec, findings, context, submission->copy);
  if (!inf_file_choice_commit (choice, spec, findings, context, error))
    return NULL;
  if (!submission->is_check && !inf_script_dir_check (spec, choice->scan->files, error))
    return NULL;
  if (!submission->is_check)
    inf_script_logs_place (submission->spec, findings);
  if (choice->ignores_number && !submission->job)
    warn_of_unused_number (findings);
  InfSoftware *software = choice->software;
  guint64 max_copy_bytes
      = submission->is_check ? INF_JOB_SNAPSHOT_NO_INPUTS : INF_JOB_SNAPSHOT_MAX_COPY_BYTES;
  g_autoptr (InfJobSnapshot) snapshot
      = inf_job_snapshot_take (spec, findings, choice->scan, context, submission->pins,
                               max_copy_bytes, submission->copy, error);
  if (!snapshot
      || (software && !submission->is_check
          && !inf_job_snapshot_set_software (snapshot, software, context, submission->pins,
                                             submission->copy, error)))
    return NULL;
  /* The files may have changed since they were counted. A retry keeps its tasks. */
  gboolean gets_tasks = !submission->is_check && (!submission->job || submission->required);
  if (gets_tasks && snapshot->task_values
      && !inf_array_count_tasks (spec, findings, snapshot->n_task_values, error))
    return NULL;
  findings->program = *(InfObject *)snapshot->programs->pdata[0];
  inf_job_findings_set_software (findings, software ? inf_software_summarize (software) : NULL);
  g_bytes_unref (submission->task_values);
  submission->task_values = g_steal_pointer (&snapshot->task_values);
  g_auto (GStrv) learned = inf_learned_software_load (
      inf_software_finder_get_cache_dir (context->software_finder), spec, findings);
  snapshot->needs_copy = g_strv_contains ((const char *const *)learned, INF_MISSING_COPY_ITEM);
  return g_steal_pointer (&snapshot);
}

static gboolean
apply_changed_script (Submission *retry, GError **error)
{
  if (!retry->spec->is_script || retry->spec->kind != INF_PROGRAM_OWN)
    return TRUE;
  /* The findings are saved together with the spec, and the snapshot is not. */
  g_autofree char *old_path
      = inf_store_get_path (retry->context->store, &retry->job->findings->program.id);
  return inf_script_changes_apply (retry->spec, old_path, &retry->limits, error);
}

/* Returns: (transfer full): the snapshot for a retry, which has the same tasks */
static InfJobSnapshot *
read_project_again (Submission *retry, GError **error)
{
  g_autoptr (InfResultManifest) result
      = inf_result_merger_load (retry->context->results, retry->job->name, NULL);
  g_autoptr (InfJobSnapshot) old = inf_job_snapshot_decode (retry->snapshot, error);
  g_autoptr (GPtrArray) matches = g_ptr_array_new_with_free_func (g_free);
  const InfJobSpec *spec = retry->spec;
  InfJobFindings *findings = retry->findings;
  gsize size_bytes = 0;
  const char *values = spec->each ? g_bytes_get_data (retry->task_values, &size_bytes) : NULL;

  if (!old)
    return NULL;
  /* These must stay until the new snapshot is on disk. */
  inf_job_snapshot_pin (old, retry->pins);

  /* An upload has no project. */
  findings->is_refreshed = spec->working_dir != NULL;
  if (!findings->is_refreshed)
    return g_steal_pointer (&old);

  for (gsize at = 0; at < size_bytes; at += strnlen (values + at, size_bytes - at) + 1)
    g_ptr_array_add (matches, g_strndup (values + at, strnlen (values + at, size_bytes - at)));
  retry->old_matches = spec->each ? matches : NULL;
  InfJobSnapshot *snapshot
      = apply_changed_script (retry, error) ? read_project (retry, spec, error) : NULL;
  retry->old_matches = NULL;
  if (!snapshot)
    {
      g_prefix_error (error, "cannot retry job %s: ", retry->job->name);
      return NULL;
    }
  snapshot->has_complete_checkpoint = old->has_complete_checkpoint;
  snapshot->first_attempt = retry->job->attempt + 1;
  /* The job may have saved no result, or the user may have removed it. */
  g_auto (GStrv) removals = NULL;
  if (result && result->removed[0])
    removals = inf_result_merger_list_final_removals (retry->context->results, retry->job->name);
  inf_project_changes_find (snapshot, old, spec, result ? result->outputs : NULL, removals,
                            findings);
  return snapshot;
}

/* Reads the project with the job script in @saved (nullable). A check ignores missing files. */
static InfJobSnapshot *
read_adapted_project (Submission *submission, const InfJobSnapshot *saved, GError **error)
{
  g_autoptr (InfJobSpec) adapted = inf_job_spec_copy (submission->spec);
  g_autofree char *script_folder = NULL;
  InfJobSnapshot *snapshot = NULL;
  gboolean has_script = TRUE;

  if (saved)
    has_script = inf_held_spec_use_saved_script (adapted, saved, submission->context->store,
                                                 &script_folder, error);
  if (has_script)
    {
      if (submission->is_check)
        inf_held_spec_omit_missing (adapted);
      snapshot = read_project (submission, adapted, error);
    }
  if (script_folder)
    inf_tree_remove (script_folder, NULL);
  return snapshot;
}

/* Returns: (transfer full): the snapshot for the release of a held job, or for its retry */
static InfJobSnapshot *
read_held_job (Submission *submission, GError **error)
{
  g_autoptr (InfJobSnapshot) saved = inf_job_snapshot_decode (submission->snapshot, error);

  if (!saved)
    return NULL;
  /* These must stay until the new snapshot is on disk. */
  inf_job_snapshot_pin (saved, submission->pins);
  if (submission->required
      && !inf_job_dependencies_check_results (submission->required, submission->spec,
                                              submission->findings, submission->context->results,
                                              error))
    return NULL;
  if (!inf_held_spec_reads_later (submission->spec))
    return g_steal_pointer (&saved);
  return read_adapted_project (submission, saved, error);
}

static InfJobSnapshot *
read_job (Submission *submission, GError **error)
{
  if (submission->job && submission->job->awaits_release)
    return read_held_job (submission, error);
  if (submission->job)
    return read_project_again (submission, error);
  if (submission->is_check)
    return read_adapted_project (submission, NULL, error);
  return read_project (submission, submission->spec, error);
}

static GBytes *
sample_files (const InfJobSnapshot *snapshot)
{
  g_autoptr (InfFileSample) sample = inf_file_sample_new ();

  inf_file_sample_add (sample, snapshot->programs->pdata[0]);
  inf_file_sample_add_tree (sample, snapshot->files->files);
  if (snapshot->software)
    inf_file_sample_add_tree (sample, snapshot->software->manifest->entries);
  return inf_file_sample_encode (sample);
}

static gboolean
take_snapshot (Submission *submission, GError **error)
{
  g_autoptr (InfJobSnapshot) snapshot = read_job (submission, error);

  if (!snapshot)
    return FALSE;
  g_bytes_unref (submission->snapshot);
  submission->snapshot = inf_job_snapshot_encode (snapshot);
  /* A saved snapshot that is used again comes without its software. */
  inf_job_snapshot_load_software (snapshot, submission->context->store, NULL);
  submission->sample = sample_files (snapshot);
  return TRUE;
}

static void
take_snapshot_in_thread (gpointer data, GError **error)
{
  Submission *submission = data;
  gint64 deadline_us = g_get_monotonic_time () + SOFTWARE_BUSY_TIMEOUT_US;

  /* A package installation rewrites files such as /etc/ld.so.cache several times. */
  while (!take_snapshot (submission, error) && g_error_matches (*error, INF_ERROR, INF_ERROR_BUSY)
         && g_get_monotonic_time () < deadline_us)
    {
      g_clear_error (error);
      g_usleep (SOFTWARE_BUSY_DELAY_US);
    }
}

static gboolean
check_open (InfJobQueue *self, GError **error)
{
  if (self->is_closing)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED, "this node is shutting down");
  return !self->is_closing;
}

static gboolean
save_inputs (InfJobQueue *self, const Submission *submission, GError **error)
{
  const char *id = submission->job->id_text;

  inf_job_store_put_sample (self->job_store, id, submission->sample);
  return inf_job_store_put_inputs (self->job_store, id, submission->snapshot, error);
}

/* Names the job and saves it. The list of its input files (the snapshot) is written first, so
 * that a crash cannot leave a job without that list. */
static gboolean
add_job (InfJobQueue *self, Submission *submission, GError **error)
{
  const InfJobSpec *spec = submission->spec;
  const InfJobFindings *findings = submission->findings;
  InfJobStore *store = self->job_store;
  g_autofree char *base = spec->name ? g_strdup (spec->name) : inf_job_spec_base_name (spec);
  g_autofree char *name = inf_job_store_next_name (store, base, error);

  /* If the job store was recreated after corruption, a result with this name may still exist. */
  while (name && inf_result_writer_has_result (self->result_writer, name))
    inf_set_string (&name, inf_job_store_next_name (store, base, error));
  if (!name)
    return FALSE;
  inf_variable_choice_end (submission->spec);
  InfJob *job = inf_job_new (submission->id, name, spec, g_get_real_time ());
  submission->job = job;
  inf_job_set_findings (job, findings);
  if (!spec->has_max_cost)
    inf_job_renew_quote (job, submission->quote_ucredits);
  inf_job_set_avoids_submitter (
      job, inf_job_planner_should_avoid_submitter (self->context, spec, findings));
  gboolean has_tasks = inf_job_is_array (job) && !inf_array_awaits_tasks (job);
  if (!save_inputs (self, submission, error)
      || (has_tasks && !inf_task_table_create (store, job, submission->task_values, error))
      || !inf_job_store_put (store, job, error))
    return FALSE;
  inf_result_writer_set_inputs (self->result_writer, job->id_text,
                                g_steal_pointer (&submission->pins));
  activate (self, job, g_steal_pointer (&submission->in), INF_JOB_EVENT_SUBMITTED);
  return TRUE;
}

static gboolean renew_job (InfJobQueue *self, Submission *retry, GError **error);

static void
on_snapshot_taken (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfJobQueue *self = g_task_get_source_object (task);
  Submission *submission = g_task_get_task_data (task);
  GError *error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error) && check_open (self, &error)
      && inf_copy_advance (submission->copy, 0, &error)
      && (submission->job ? renew_job : add_job) (self, submission, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/* Returns the maximum cost of the work that is left of @job, or of a new job if that is %NULL. */
static guint64
quote (InfJobQueue *self, const InfJobSpec *spec, const InfJobFindings *findings, const InfJob *job)
{
  gint64 time_us = job ? inf_job_get_time_left_us (job) : (gint64)spec->time_limit_us;

  if (inf_job_spec_is_array (spec))
    time_us = inf_array_get_task_lease_us (spec)
              * (findings->n_tasks - (job ? job->tasks.counts.n_done : 0));
  return inf_job_planner_quote (self->context, spec, findings, time_us);
}

/* Returns: (transfer full): the hosts that a job with @spec would get; see inf_dispatcher_plan() */
InfPlan *
inf_job_queue_plan (InfJobQueue *jobs, const InfJobSpec *spec, const InfJobFindings *findings)
{
  InfPlan *plan = inf_dispatcher_plan (jobs->dispatcher, spec, findings);

  plan->quote_ucredits = quote (jobs, spec, findings, NULL);
  if (findings->n_tasks > 0 && inf_plan_is_possible (plan))
    inf_array_estimate_absence (jobs->context, spec, findings, plan);
  return plan;
}

/* Returns: (transfer none): the new data of @task */
static Submission *
add_submission (GTask *task, InfCopy *copy)
{
  InfJobQueue *self = g_task_get_source_object (task);
  Submission *submission = g_new0 (Submission, 1);

  submission->copy = inf_copy_ref (copy);
  submission->context = inf_job_context_ref (self->context);
  submission->pins = inf_store_pins_new (self->context->store);
  g_task_set_task_data (task, submission, submission_free);
  return submission;
}

static void
start_snapshot (GTask *task)
{
  inf_blocking_run (take_snapshot_in_thread, g_task_get_task_data (task), NULL, on_snapshot_taken,
                    g_object_ref (task));
}

/* Gives a held job the snapshot that has just been taken. The job itself is saved last, so a
 * restart before that only repeats the release. */
static gboolean
finish_release (InfJobQueue *self, Submission *submission, GError **error)
{
  InfJob *job = submission->job;
  InfJobSpec *spec = submission->spec;
  const InfJobFindings *findings = submission->findings;
  gboolean gets_tasks = inf_array_awaits_tasks (job);

  if (!save_inputs (self, submission, error))
    return FALSE;
  inf_result_writer_set_inputs (self->result_writer, job->id_text,
                                g_steal_pointer (&submission->pins));
  if (gets_tasks && !inf_task_table_create (self->job_store, job, submission->task_values, error))
    return FALSE;
  /* The user may have extended the job meanwhile. */
  spec->time_limit_us = job->spec->time_limit_us;
  inf_job_set_spec (job, spec);
  inf_job_set_findings (job, findings);
  if (gets_tasks && !spec->has_max_cost)
    inf_job_renew_quote (job, quote (self, spec, findings, NULL));
  inf_job_set_avoids_submitter (
      job, inf_job_planner_should_avoid_submitter (self->context, spec, findings));
  return TRUE;
}

static void release_next (InfJobQueue *self);

static void
on_release_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfJobQueue *self = g_task_get_source_object (task);
  g_autoptr (InfActiveJob) active = g_queue_pop_head (&self->due);
  g_autoptr (GError) error = NULL;
  gboolean is_read = g_task_propagate_boolean (G_TASK (result), &error);

  g_clear_pointer (&self->releasing, inf_copy_unref);
  if (inf_job_dependencies_is_held (active))
    {
      if (is_read)
        finish_release (self, g_task_get_task_data (task), &error);
      inf_job_dependencies_release (active, error);
    }
  g_task_return_boolean (task, TRUE);
  release_next (self);
}

/* Jobs are read one at a time, because the end of one job may release a thousand. */
static void
release_next (InfJobQueue *self)
{
  while (!self->releasing && !g_queue_is_empty (&self->due))
    {
      g_autoptr (InfActiveJob) active = g_queue_pop_head (&self->due);
      InfJob *job = active->job;
      g_autoptr (GError) error = NULL;

      if (!inf_job_dependencies_is_held (active))
        continue;
      GBytes *snapshot = inf_job_store_get_inputs (self->job_store, job->id_text, &error);
      if (!snapshot)
        {
          inf_job_dependencies_release (active, error);
          continue;
        }
      g_queue_push_head (&self->due, g_steal_pointer (&active));
      self->releasing = inf_copy_new ();

      GTask *task = g_task_new (self, NULL, NULL, NULL);
      Submission *submission = add_submission (task, self->releasing);
      submission->job = inf_record_ref (job);
      submission->spec = inf_job_spec_copy (job->spec);
      submission->findings = inf_job_findings_copy (job->findings);
      submission->snapshot = snapshot;
      submission->required = inf_job_dependencies_list_required (self->job_store, job->spec);
      memcpy (submission->id, job->id, sizeof submission->id);
      inf_blocking_run (take_snapshot_in_thread, submission, NULL, on_release_read, task);
    }
}

/* Submits the held job @active again, now that its dependencies are met. */
static void
release (InfJobQueue *self, InfActiveJob *active)
{
  g_queue_push_tail (&self->due, g_object_ref (active));
  release_next (self);
}

/* Sets the `predecessors` of @findings, for a new job. */
void
inf_job_queue_find_predecessors (InfJobQueue *jobs, const InfJobSpec *spec,
                                 InfJobFindings *findings)
{
  inf_job_dependencies_find_predecessors (jobs->job_store, spec, findings);
}

/**
 * inf_job_queue_submit_async:
 * @spec: the job description. The caller must not use it or @findings afterwards
 * @findings: has the number of tasks, and any notice about the job script
 * @in: (nullable) (transfer full): the standard input of rank 0
 * @copy: reports the progress of copying the files, and can cancel it
 *
 * Finds the job's software and copies its programs and inputs to the store in a thread, then queues
 * the job. A job with dependencies is only checked, and keeps just its job script.
 */
void
inf_job_queue_submit_async (InfJobQueue *jobs, InfJobSpec *spec, InfJobFindings *findings,
                            InfJobStdin *in, InfCopy *copy, GAsyncReadyCallback callback,
                            gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (jobs, NULL, callback, user_data);
  Submission *submission = add_submission (task, copy);
  GError *error = NULL;

  submission->spec = inf_record_ref (spec);
  submission->findings = inf_record_ref (findings);
  G_STATIC_ASSERT (sizeof submission->id == INF_OWNED_ID_SIZE_BYTES);
  inf_owned_id_generate (inf_keypair_get_peer_id (jobs->context->keypair), submission->id);
  submission->in = in;
  if (!inf_job_spec_validate (spec, &error) || !check_open (jobs, &error)
      || !inf_job_dependencies_resolve (jobs->job_store, spec, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  inf_job_queue_find_predecessors (jobs, spec, findings);
  submission->is_check = inf_held_spec_reads_later (spec);
  if (inf_held_spec_lists_tasks_later (spec))
    findings->n_tasks = 0;
  if (!spec->has_max_cost)
    submission->quote_ucredits = quote (jobs, spec, findings, NULL);
  start_snapshot (task);
}

/**
 * inf_job_queue_submit_finish:
 * @error: #INF_ERROR_INVALID, #INF_ERROR_REFUSED, or an error from inf_file_choice_make(),
 *   inf_file_choice_commit(), inf_job_snapshot_take() or the job store
 *
 * Returns: (transfer full) (nullable): the submitted job
 */
InfJob *
inf_job_queue_submit_finish (GAsyncResult *result, GError **error)
{
  Submission *submission = g_task_get_task_data (G_TASK (result));

  if (!g_task_propagate_boolean (G_TASK (result), error))
    return NULL;
  return g_steal_pointer (&submission->job);
}

/**
 * inf_job_queue_get:
 * @text: a job's name or id, or a prefix of either
 * @error: #INF_ERROR_NOT_FOUND, or #INF_ERROR_INVALID if the prefix is ambiguous
 *
 * Returns: (transfer full) (nullable): the job
 */
InfJob *
inf_job_queue_get (InfJobQueue *jobs, const char *text, GError **error)
{
  return inf_active_job_find_job (jobs->active_jobs, jobs->job_store, text, error);
}

/**
 * inf_job_queue_select:
 *
 * Lists jobs. The arguments are as for inf_job_store_select().
 *
 * Returns: (transfer full) (nullable): the rows, newest first; read them with inf_job_queue_read()
 */
InfJobRows *
inf_job_queue_select (InfJobQueue *jobs, const char *filter, guint offset, guint limit,
                      guint *ret_total, GError **error)
{
  return inf_job_store_select (jobs->job_store, filter, offset, limit, ret_total, error);
}

/**
 * inf_job_queue_read:
 *
 * Returns: (transfer full) (nullable): the job in row @index, or %NULL if the row is corrupt. For
 *   an active job, this is the live object rather than the stored copy
 */
InfJob *
inf_job_queue_read (InfJobQueue *jobs, const InfJobRows *rows, guint index)
{
  g_autoptr (InfJob) stored = inf_job_rows_read (rows, index);
  InfActiveJob *active = stored ? g_hash_table_lookup (jobs->active_jobs, stored->id_text) : NULL;

  return active ? inf_record_ref (inf_job_driver_sync_clock (active->driver))
                : g_steal_pointer (&stored);
}

guint64
inf_job_queue_get_log_size_bytes (InfJobQueue *jobs, InfJob *job)
{
  InfActiveJob *active = g_hash_table_lookup (jobs->active_jobs, job->id_text);
  GStatBuf info;

  if (active)
    return inf_job_streams_get_log_size_bytes (active->streams);
  g_autofree char *path = inf_job_streams_dup_log_path (jobs->context, job->id_text);
  return g_stat (path, &info) == 0 ? (guint64)info.st_size : 0;
}

/**
 * inf_job_queue_is_finishing:
 *
 * Returns: whether @job has finished but its final state is not on disk yet
 */
gboolean
inf_job_queue_is_finishing (InfJobQueue *jobs, const InfJob *job)
{
  return inf_job_is_finished (job) && g_hash_table_contains (jobs->active_jobs, job->id_text);
}

/**
 * inf_job_queue_find_active:
 * @error: #INF_ERROR_INVALID if the job has finished or is an array
 *
 * Returns: (transfer none) (nullable): the active job
 */
InfActiveJob *
inf_job_queue_find_active (InfJobQueue *jobs, const InfJob *job, GError **error)
{
  InfActiveJob *active = g_hash_table_lookup (jobs->active_jobs, job->id_text);

  if (!active || inf_job_is_finished (job))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "job %s has finished" INF_HINT
                   "run 'infinity results %s' to list its output files",
                   job->name, job->name);
      return NULL;
    }
  if (inf_job_is_array (job))
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "cannot extend the array %s or connect to it, because its tasks run "
                     "separately on many hosts" INF_HINT "see 'infinity job tasks %s'",
                     job->name, job->name);
      return NULL;
    }
  return active;
}

/**
 * inf_job_queue_remove:
 * @error: #INF_ERROR_INVALID if the job has not finished, or an error from the job store
 *
 * Deletes a job, its log, and the files that were retained for a retry or after a save error.
 */
gboolean
inf_job_queue_remove (InfJobQueue *jobs, InfJob *job, GError **error)
{
  g_autofree char *log = inf_job_streams_dup_log_path (jobs->context, job->id_text);

  if (g_hash_table_contains (jobs->active_jobs, job->id_text))
    return inf_error_set (error, INF_ERROR_INVALID, "job %s has not finished; cancel it first",
                          job->name);
  if (inf_job_has_undelivered_outputs (job)
      && !inf_results_set_undelivered (jobs->context->results, job->name, TRUE, error))
    return FALSE;
  if (!inf_job_store_remove (jobs->job_store, job, error))
    return FALSE;
  inf_result_writer_set_inputs (jobs->result_writer, job->id_text, NULL);
  inf_result_writer_release_outputs (jobs->result_writer, job->id_text);
  inf_job_log_remove (log);
  return TRUE;
}

guint
inf_job_queue_count_active (InfJobQueue *jobs)
{
  return g_hash_table_size (jobs->active_jobs);
}

/**
 * inf_job_queue_is_idle:
 * @counts_detached: whether to count jobs that would go on without this node
 *
 * Returns: whether no job is running. Jobs that are only waiting for hosts do not count
 */
gboolean
inf_job_queue_is_idle (InfJobQueue *jobs, gboolean counts_detached)
{
  GHashTableIter iter;
  InfActiveJob *active;

  g_hash_table_iter_init (&iter, jobs->active_jobs);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&active))
    if (!inf_active_job_is_idle (active, counts_detached))
      return FALSE;
  return TRUE;
}

static gboolean
check_retry (InfJobQueue *jobs, InfJob *job, GError **error)
{
  const char *reason = inf_job_queue_is_finishing (jobs, job) ? "its result is still being saved"
                                                              : inf_job_check_retry (job);

  if (!reason && !job->save_error && job->tasks.counts.n_done > 0
      && !inf_result_writer_has_result (jobs->result_writer, job->name))
    reason = "the result of its finished tasks was removed; submit it again";
  if (reason)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot retry job %s: %s", job->name, reason);
  return check_open (jobs, error);
}

static gboolean
retry_job (InfJobQueue *jobs, InfJob *job, GError **error)
{
  InfActiveJob *active = g_hash_table_lookup (jobs->active_jobs, job->id_text);

  if (job->save_error)
    {
      activate (jobs, job, NULL, INF_JOB_EVENT_SAVE_REQUESTED);
      return TRUE;
    }
  if (active)
    inf_active_job_retry (active);
  else
    activate (jobs, job, NULL, INF_JOB_EVENT_RETRY_REQUESTED);
  /* The event decides how much time is left. The job is planned later, from the main loop. */
  if (!inf_array_awaits_tasks (job))
    inf_job_renew_quote (job, quote (jobs, job->spec, job->findings, job));
  return inf_job_store_put (jobs->job_store, job, error);
}

/* Retries a job with the snapshot that has just been taken. */
static gboolean
renew_job (InfJobQueue *self, Submission *retry, GError **error)
{
  InfJob *job = retry->job;
  g_autoptr (InfJob) current = inf_job_queue_get (self, job->id_text, error);

  if (!current || !check_retry (self, current, error))
    return FALSE;
  if (current->ended_unix_us != job->ended_unix_us)
    return inf_error_set (error, INF_ERROR_INVALID, "job %s has just been retried", job->name);
  gboolean has_new_lines = retry->spec->each_line && !current->awaits_release && retry->task_values;
  if (has_new_lines
      && !inf_line_changes_apply (self->job_store, current, retry->task_values, retry->findings,
                                  error))
    return FALSE;
  if (!save_inputs (self, retry, error))
    return FALSE;
  /* A late bill may have changed the stored job. */
  retry->job = inf_record_ref (current);
  inf_record_unref (job);
  inf_job_set_spec (current, retry->spec);
  inf_job_set_findings (current, retry->findings);
  inf_job_set_avoids_submitter (current, inf_job_planner_should_avoid_submitter (
                                             self->context, retry->spec, retry->findings));
  if (!inf_result_writer_has_result (self->result_writer, current->name))
    inf_job_set_merged_outputs (current, 0);
  inf_result_writer_set_inputs (self->result_writer, current->id_text,
                                g_steal_pointer (&retry->pins));
  return retry_job (self, current, error);
}

static gboolean
prepare_retry (InfJobQueue *self, Submission *retry, const InfJobLimits *limits, GError **error)
{
  InfJob *job = retry->job;
  InfJobSpec *spec = inf_job_spec_copy (job->spec);

  retry->spec = spec;
  retry->limits = *limits;
  retry->findings = inf_job_findings_copy (job->findings);
  memcpy (retry->id, job->id, sizeof retry->id);
  spec->time_limit_us = limits->time_limit_us ?: spec->time_limit_us;
  spec->memory_bytes = limits->memory_bytes ?: spec->memory_bytes;
  retry->is_check = job->awaits_release && inf_held_spec_reads_later (spec);
  g_autoptr (InfTaskTable) table = NULL;
  if (spec->each && !job->awaits_release)
    {
      table = inf_task_table_load (self->job_store, job, error);
      if (!table)
        return FALSE;
    }
  retry->task_values = table ? g_bytes_ref (table->value_bytes) : NULL;
  retry->snapshot = inf_job_store_get_inputs (self->job_store, job->id_text, error);
  return retry->snapshot && inf_job_spec_validate (spec, error);
}

/**
 * inf_job_queue_retry_async:
 * @job: from inf_job_queue_get()
 *
 * Starts another attempt, from the job's last checkpoint and with a new maximum cost. A job that
 * has ended gets @limits and a new snapshot. If its result could not be saved, this only retries
 * saving, because another attempt would discard it. Finish with inf_job_queue_submit_finish().
 */
void
inf_job_queue_retry_async (InfJobQueue *jobs, InfJob *job, const InfJobLimits *limits,
                           InfCopy *copy, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (jobs, NULL, callback, user_data);
  Submission *retry = add_submission (task, copy);
  gboolean has_ended = inf_job_is_finished (job) && !job->save_error;
  GError *error = NULL;

  retry->job = inf_record_ref (job);
  if (!has_ended && (limits->time_limit_us || limits->memory_bytes))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID,
                             "cannot change the limits of job %s; cancel it first", job->name);
  else if (!check_retry (jobs, job, &error)
           || !(has_ended ? prepare_retry (jobs, retry, limits, &error)
                          : retry_job (jobs, job, &error)))
    g_task_return_error (task, error);
  else if (has_ended)
    start_snapshot (task);
  else
    g_task_return_boolean (task, TRUE);
}

/**
 * inf_job_queue_cancel_async:
 * @reason: (nullable): shown as the job's reason
 *
 * Cancels @job. The #GTask returns a boolean when the job has finished.
 */
void
inf_job_queue_cancel_async (InfJobQueue *jobs, InfJob *job, const char *reason,
                            GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (jobs, NULL, callback, user_data);
  InfActiveJob *active = g_hash_table_lookup (jobs->active_jobs, job->id_text);

  g_task_set_task_data (task, g_strdup (job->id_text), g_free);
  g_ptr_array_add (jobs->waiters, task);
  if (active)
    inf_active_job_cancel (active, reason);
  complete_waiters (jobs);
}

static gboolean
on_stop_timeout (gpointer user_data)
{
  InfJobQueue *self = user_data;
  g_autoptr (GPtrArray) list = list_active_jobs (self);

  self->stop_timer = 0;
  for (guint i = 0; i < list->len; i++)
    inf_active_job_suspend (list->pdata[i]);
  return G_SOURCE_REMOVE;
}

static void
stop_jobs (InfJobQueue *jobs, const char *reason, GTask *task)
{
  g_autoptr (GPtrArray) list = list_active_jobs (jobs);

  jobs->is_closing = TRUE;
  g_ptr_array_add (jobs->waiters, task);
  for (guint i = 0; i < list->len; i++)
    inf_active_job_stop (list->pdata[i], reason);
  if (g_hash_table_size (jobs->active_jobs) > 0 && jobs->stop_timer == 0)
    jobs->stop_timer = g_timeout_add_seconds (STOP_TIMEOUT_S, on_stop_timeout, jobs);
  complete_waiters (jobs);
}

typedef struct
{
  GTask *task;
  char *reason;
  guint n_polls;
} Stop;

static gboolean
try_to_stop (gpointer user_data)
{
  Stop *stop = user_data;
  InfJobQueue *self = g_task_get_source_object (stop->task);
  g_autoptr (GList) arrays = g_hash_table_get_values (self->arrays);
  gboolean is_ready = TRUE;

  for (GList *array = arrays; array; array = array->next)
    is_ready &= !inf_array_is_starting (array->data);
  if (!is_ready && stop->n_polls++ < MAX_ABSENCE_POLLS)
    return G_SOURCE_CONTINUE;
  stop_jobs (self, stop->reason, stop->task);
  g_free (stop->reason);
  g_free (stop);
  return G_SOURCE_REMOVE;
}

/**
 * inf_job_queue_stop_async:
 * @reason: why the node is stopping; interrupted jobs include this text in their failure message
 *
 * Stops the programs that need this node, and refuses new jobs. Completes when all jobs are
 * finished or suspended, after at most half a minute.
 *
 * Jobs are not cancelled. Waiting jobs resume when the node restarts, and so do jobs that are still
 * downloading outputs, paying or saving their result.
 */
void
inf_job_queue_stop_async (InfJobQueue *jobs, const char *reason, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  Stop *stop = g_new0 (Stop, 1);

  stop->task = g_task_new (jobs, NULL, callback, user_data);
  stop->reason = g_strdup (reason);
  if (try_to_stop (stop) == G_SOURCE_CONTINUE)
    g_timeout_add (ABSENCE_POLL_MS, try_to_stop, stop);
}

/* The tasks of an array as the user sees them. */
typedef struct
{
  InfArray *array; /* NULL if the job has finished */
  InfTaskTable *table;
  const InfTaskRow **rows;
} Tasks;

static gboolean
open_tasks (InfJobQueue *self, InfJob *job, Tasks *tasks, GError **error)
{
  InfArray *array = g_hash_table_lookup (self->arrays, job->id_text);

  if (!inf_job_is_array (job))
    return inf_error_set (error, INF_ERROR_INVALID, "job %s is not an array", job->name);
  if (inf_array_awaits_tasks (job))
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "job %s has no tasks yet; it gets them after its dependencies",
                          job->name);
  tasks->array = array && inf_array_get_table (array) ? array : NULL;
  if (!tasks->array
      && !(self->last_table && g_str_equal (self->last_table->job->id_text, job->id_text)))
    {
      g_clear_pointer (&self->last_table, inf_task_table_free);
      self->last_table = inf_task_table_load (self->job_store, job, error);
    }
  tasks->table = tasks->array ? inf_array_get_table (array) : self->last_table;
  if (tasks->table)
    tasks->rows = inf_task_table_list_rows (tasks->table);
  if (tasks->array)
    inf_array_show_reports (array, tasks->rows);
  return tasks->table != NULL;
}

static void
tasks_clear (Tasks *tasks)
{
  g_free (tasks->rows);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Tasks, tasks_clear)

/* Returns: (transfer none) (nullable): the steps of @job, if it is a workflow */
static InfStepTable *
get_steps (InfJobQueue *self, InfJob *job)
{
  InfActiveJob *active = g_hash_table_lookup (self->active_jobs, job->id_text);

  if (!job->spec->is_workflow)
    return NULL;
  if (active)
    return active->streams->steps;
  if (!self->last_steps || !inf_step_table_is_of_job (self->last_steps, job))
    {
      g_clear_pointer (&self->last_steps, inf_step_table_free);
      self->last_steps = inf_step_table_load (self->job_store, job);
    }
  return self->last_steps;
}

/* This function and the next two fail like inf_task_table_load(). */
gboolean
inf_job_queue_query_tasks (InfJobQueue *jobs, InfJob *job, InfTaskQuery *query, GError **error)
{
  InfStepTable *steps = get_steps (jobs, job);
  g_auto (Tasks) tasks = { 0 };

  if (steps)
    inf_step_table_query (steps, query);
  else if (!inf_job_is_array (job))
    inf_task_query_only (job, query);
  else if (!inf_array_awaits_tasks (job))
    {
      if (!open_tasks (jobs, job, &tasks, error))
        return FALSE;
      inf_task_table_query (tasks.table, tasks.rows, query);
    }
  return TRUE;
}

/* See inf_array_log_read_task(). */
GBytes *
inf_job_queue_read_task_log (InfJobQueue *jobs, InfJob *job, guint index, guint64 offset,
                             GError **error)
{
  InfStepTable *steps = get_steps (jobs, job);
  g_auto (Tasks) tasks = { 0 };
  guint position;

  if (steps)
    return inf_step_table_read_error (steps, index, offset, error);
  if (!inf_job_is_array (job))
    {
      g_autofree char *path = inf_job_streams_dup_log_path (jobs->context, job->id_text);

      if (index == INF_TASK_ONLY_INDEX)
        return inf_array_log_read_whole (path, offset, error);
      inf_error_set (error, INF_ERROR_NOT_FOUND, "job %s has no task %u", job->name, index);
      return NULL;
    }
  if (!open_tasks (jobs, job, &tasks, error)
      || !inf_task_table_find (tasks.table, index, &position, error))
    return NULL;
  const InfTaskRow *row = tasks.rows[position];
  return inf_array_log_read_task (
      job, row, tasks.array ? inf_array_find_log (tasks.array, row) : NULL, offset, error);
}

/* See inf_array_cancel_tasks(). */
gboolean
inf_job_queue_cancel_tasks (InfJobQueue *jobs, InfJob *job, const char *indices, GError **error)
{
  g_auto (Tasks) tasks = { 0 };

  if (!open_tasks (jobs, job, &tasks, error))
    return FALSE;
  return tasks.array && job->stage <= INF_JOB_STAGE_ACTIVE
             ? inf_array_cancel_tasks (tasks.array, indices, error)
             : inf_error_set (error, INF_ERROR_INVALID, "job %s has finished", job->name);
}
