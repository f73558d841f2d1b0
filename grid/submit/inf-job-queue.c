#include "grid/submit/inf-job-queue.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-tree.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/submit/array/inf-array-placer.h"
#include "grid/submit/inf-dispatcher.h"
#include "grid/submit/inf-job-dependencies.h"
#include "grid/submit/inf-release-queue.h"
#include "grid/submit/inf-task-browser.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "grid/submit/run/inf-job-log.h"
#include "libinfinity/spec/inf-array-tasks.h"

#include <glib/gstdio.h>
#include <string.h>

#define MAX_RESUMED 10000

struct _InfJobQueue
{
  GObject parent;

  InfJobContext *context;
  InfJobStore *job_store;
  InfResultWriter *result_writer;
  InfDispatcher *dispatcher;
  gboolean is_closing;     /* new jobs are refused */
  GHashTable *active_jobs; /* job id text → InfActiveJob */
  GHashTable *arrays;      /* job id text → InfArray, for those that are arrays */
  GPtrArray *waiters;      /* GTasks of inf_job_queue_wait_async() */
  InfReleaseQueue *releases;
  InfTaskBrowser *task_browser;
  GPtrArray *guests; /* the queues that this node runs as a standby; weak */
};

G_DEFINE_FINAL_TYPE (InfJobQueue, inf_job_queue, G_TYPE_OBJECT)

static void
forget_guest (gpointer guests, GObject *guest)
{
  g_ptr_array_remove (guests, guest);
}

static void
inf_job_queue_finalize (GObject *object)
{
  InfJobQueue *self = INF_JOB_QUEUE (object);

  for (guint i = 0; i < self->guests->len; i++)
    g_object_weak_unref (self->guests->pdata[i], forget_guest, self->guests);
  g_ptr_array_unref (self->guests);
  inf_dispatcher_free (self->dispatcher);
  inf_release_queue_free (self->releases);
  g_hash_table_unref (self->arrays);
  inf_task_browser_free (self->task_browser);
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
  g_signal_new ("job-activated", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                INF_TYPE_ACTIVE_JOB);
  g_signal_new ("release-due", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                INF_TYPE_ACTIVE_JOB);
  g_signal_new ("pack-requested", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_BOOLEAN, 1,
                G_TYPE_POINTER);
}

static void
inf_job_queue_init (InfJobQueue *self)
{
  self->active_jobs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
  self->arrays = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
  self->waiters = g_ptr_array_new_with_free_func (g_object_unref);
  self->releases = inf_release_queue_new (self);
  self->guests = g_ptr_array_new ();
  self->task_browser = inf_task_browser_new (self);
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

        if (memcmp (runner->driver->run->public_id, run_id, INF_JOB_ID_SIZE_BYTES) == 0)
          return runner;
      }
  for (guint i = 0; i < self->guests->len; i++)
    {
      InfJobRunner *runner = inf_job_queue_find_runner (self->guests->pdata[i], run_id);

      if (runner)
        return runner;
    }
  return NULL;
}

/* Passes the hosts' calls about the runs of @guest to that queue, for as long as it exists. */
void
inf_job_queue_add_guest (InfJobQueue *jobs, InfJobQueue *guest)
{
  g_ptr_array_add (jobs->guests, guest);
  g_object_weak_ref (G_OBJECT (guest), forget_guest, jobs->guests);
}

static void
on_pack_requested (InfRpcCall *call, gpointer data, gpointer user_data)
{
  const InfPackRequest *request = data;
  g_autoptr (InfJobQueue) self = g_weak_ref_get (user_data);
  InfJobRunner *runner = self ? inf_job_queue_find_runner (self, request->job_id) : NULL;
  gboolean is_handled = FALSE;

  if (self && !runner)
    g_signal_emit_by_name (self, "pack-requested", call, &is_handled);
  if (!is_handled)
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
  if (inf_job_context_is_guest (context))
    return self;
  inf_rpc_add_handler (context->links, &inf_method_checkpoint_submit, on_checkpoint_offered,
                       weak_ref_new (self), weak_ref_free);
  inf_rpc_add_handler (context->links, &inf_method_job_pack, on_pack_requested, weak_ref_new (self),
                       weak_ref_free);
  return self;
}

InfJobContext *
inf_job_queue_get_context (InfJobQueue *jobs)
{
  return jobs->context;
}

InfJobStore *
inf_job_queue_get_store (InfJobQueue *jobs)
{
  return jobs->job_store;
}

InfResultWriter *
inf_job_queue_get_result_writer (InfJobQueue *jobs)
{
  return jobs->result_writer;
}

InfTaskBrowser *
inf_job_queue_get_task_browser (InfJobQueue *jobs)
{
  return jobs->task_browser;
}

/* Returns: (transfer none) (nullable): @job as an active job */
InfActiveJob *
inf_job_queue_lookup (InfJobQueue *jobs, const InfJob *job)
{
  return g_hash_table_lookup (jobs->active_jobs, job->id_text);
}

/* Returns: (transfer none) (nullable): @job as an active array */
InfArray *
inf_job_queue_lookup_array (InfJobQueue *jobs, const InfJob *job)
{
  return g_hash_table_lookup (jobs->arrays, job->id_text);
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

static void
on_suspended (InfActiveJob *active, InfJobQueue *self)
{
  inf_release_queue_check (self->releases);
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

  inf_release_queue_check (self->releases);
  ending->jobs = g_object_ref (self);
  ending->job = inf_record_ref (driver->job);
  inf_db_when_saved (on_end_saved, ending);
}

static void
on_run_removed (InfActiveJob *active, InfJobRunner *runner, InfJobQueue *self)
{
  g_signal_emit_by_name (self, "run-ended", runner->driver->run);
}

static void
release (InfJobQueue *self, InfActiveJob *active)
{
  if (inf_job_context_is_guest (self->context))
    g_signal_emit_by_name (self, "release-due", active);
  else
    inf_release_queue_push (self->releases, active);
}

static void
update_held_job (InfJobQueue *self, InfJob *changed, InfActiveJob *active)
{
  if (inf_job_dependencies_update (self->active_jobs, changed, active))
    release (self, active);
}

/**
 * inf_job_queue_activate:
 * @job: a saved job that is not active
 * @in: (nullable) (transfer full): the standard input of rank 0
 * @type: the first event that the job gets
 */
void
inf_job_queue_activate (InfJobQueue *self, InfJob *job, InfJobStdin *in, InfJobEventType type)
{
  g_autoptr (InfActiveJob) active = inf_active_job_new (
      inf_job_driver_new (self->context, self->job_store, self->result_writer, job), in);
  InfArray *array = inf_job_is_array (job) ? inf_array_new (active) : NULL;

  /* A retry changes the tasks. */
  inf_task_browser_clear_cache (self->task_browser);
  if (array)
    g_hash_table_insert (self->arrays, g_strdup (job->id_text), array);
  g_hash_table_insert (self->active_jobs, g_strdup (job->id_text), g_object_ref (active));
  inf_dispatcher_add (self->dispatcher, active, array);
  g_signal_connect_object (active, "run-removed", G_CALLBACK (on_run_removed), self, 0);
  g_signal_connect_object (active, "suspended", G_CALLBACK (on_suspended), self, 0);
  g_signal_connect_object (active->driver, "changed", G_CALLBACK (on_changed), self, 0);
  g_signal_connect_object (active->driver, "log-grew", G_CALLBACK (on_log_grew), self, 0);
  g_signal_connect_object (active->driver, "finished", G_CALLBACK (on_finished), self, 0);
  g_signal_emit_by_name (self, "job-activated", active);

  inf_active_job_begin (active, type);
  if (array)
    inf_array_resume (array);
  if (job->has_old_result)
    inf_active_job_cancel (active, INF_CAUSE_UPGRADED);
  if (job->awaits_release)
    g_signal_connect_object (self, "job-changed", G_CALLBACK (update_held_job), active, 0);
  if (inf_job_dependencies_watch (self->active_jobs, active))
    release (self, active);
}

/* Makes @active follow @run, from inf_shared_run_adopt().
 * @inputs: those of a batch. A plain job's run has the inputs of its job */
gboolean
inf_job_queue_adopt (InfJobQueue *jobs, InfActiveJob *active, InfRun *run, InfJobSnapshot *inputs,
                     GError **error)
{
  InfArray *array = inf_job_queue_lookup_array (jobs, active->job);

  if (array)
    return inf_array_adopt (array, run, inputs, error);
  if (!inf_active_job_adopt_run (active, run))
    return inf_error_set (error, INF_ERROR_REFUSED, "the job cannot start a run now");
  return TRUE;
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
        inf_job_queue_activate (jobs, job, NULL, INF_JOB_EVENT_RESTARTED);
    }
  if (!rows)
    g_warning ("cannot read unfinished jobs: %s", error->message);
  return error == NULL;
}

/* This function and the next one return copies, because events change the lists. */
GPtrArray *
inf_job_queue_list_active (InfJobQueue *self)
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
report_loss (InfJobQueue *self, const InfPeerId *peer_id, gboolean is_dead, InfCause *because)
{
  g_autoptr (GPtrArray) runners = list_runners (self);

  for (guint i = 0; i < runners->len; i++)
    inf_lease_clients_report_loss (INF_JOB_RUNNER (runners->pdata[i])->hosts, peer_id, is_dead,
                                   because);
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
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (self);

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
  report_loss (user_data, peer_id, TRUE, &(InfCause){ INF_CAUSE_LEFT_THE_GRID });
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
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (user_data);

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

/* Returns the maximum cost of the work that is left of @job, or of a new job if that is %NULL. */
guint64
inf_job_queue_quote (InfJobQueue *self, const InfJobSpec *spec, const InfJobFindings *findings,
                     const InfJob *job)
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

  plan->quote_ucredits = inf_job_queue_quote (jobs, spec, findings, NULL);
  if (findings->n_tasks > 0 && inf_plan_is_possible (plan))
    inf_array_estimate_absence (jobs->context, spec, findings, plan);
  return plan;
}

/* Sets the `predecessors` of @findings, for a new job. */
void
inf_job_queue_find_predecessors (InfJobQueue *jobs, const InfJobSpec *spec,
                                 InfJobFindings *findings)
{
  inf_job_dependencies_find_predecessors (jobs->job_store, spec, findings);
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

/* Returns: (transfer none) (nullable): the job in row @index as an active job */
InfActiveJob *
inf_job_queue_lookup_row (InfJobQueue *jobs, const InfJobRows *rows, guint index)
{
  return g_hash_table_lookup (jobs->active_jobs, inf_job_rows_get_id (rows, index));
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
  InfActiveJob *active = inf_job_queue_lookup_row (jobs, rows, index);

  return active ? inf_record_ref (inf_job_driver_sync_clock (active->driver))
                : inf_job_rows_read (rows, index);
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
  g_autofree char *quoted = inf_hint_quote (job->name);

  if (!active || inf_job_is_finished (job))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "job %s has finished" INF_HINT
                   "run 'infinity results %s' to list its output files",
                   job->name, quoted);
      return NULL;
    }
  if (inf_job_is_array (job))
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "this works only for a single job, but %s is an array, whose tasks run "
                     "separately" INF_HINT "see 'infinity job tasks %s'",
                     job->name, quoted);
      return NULL;
    }
  return active;
}

/**
 * inf_job_queue_remove:
 * @removed: (element-type InfJob)
 * @error: #INF_ERROR_INVALID if a job has not finished, or an error from the job store
 *
 * Deletes the jobs, their logs, and the files that were retained for a retry or after a save error.
 * After an error, no job is deleted.
 */
gboolean
inf_job_queue_remove (InfJobQueue *jobs, const GPtrArray *removed, GError **error)
{
  InfJob **list = (InfJob **)removed->pdata;

  for (guint i = 0; i < removed->len; i++)
    if (inf_job_queue_lookup (jobs, list[i]))
      return inf_error_set (error, INF_ERROR_INVALID, "job %s has not finished; cancel it first",
                            list[i]->name);
  for (guint i = 0; i < removed->len; i++)
    if (inf_job_has_undelivered_outputs (list[i])
        && !inf_results_set_undelivered (jobs->context->results, list[i]->name, TRUE, error))
      return FALSE;
  if (!inf_job_store_remove (jobs->job_store, list, removed->len, error))
    return FALSE;
  for (guint i = 0; i < removed->len; i++)
    {
      g_autofree char *log = inf_job_streams_dup_log_path (jobs->context, list[i]->id_text);

      inf_result_writer_set_inputs (jobs->result_writer, list[i]->id_text, NULL);
      inf_result_writer_release_outputs (jobs->result_writer, list[i]->id_text);
      inf_job_log_remove (log);
    }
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

bool
inf_job_queue_has_starting_array (InfJobQueue *jobs)
{
  g_autoptr (GList) arrays = g_hash_table_get_values (jobs->arrays);

  for (GList *array = arrays; array; array = array->next)
    if (inf_array_is_starting (array->data))
      return true;
  return false;
}

/* Makes inf_job_queue_check_open() fail from now on. */
void
inf_job_queue_close (InfJobQueue *jobs)
{
  jobs->is_closing = TRUE;
}

/* Fails with #INF_ERROR_REFUSED if no job may be submitted or retried. */
gboolean
inf_job_queue_check_open (InfJobQueue *jobs, GError **error)
{
  if (jobs->is_closing)
    return inf_error_set (error, INF_ERROR_REFUSED, "this node is shutting down");
  return TRUE;
}

/* The #GTask returns a boolean when @job is no longer active, or no job is if that is %NULL. */
void
inf_job_queue_wait_async (InfJobQueue *jobs, const InfJob *job, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  GTask *task = g_task_new (jobs, NULL, callback, user_data);

  g_task_set_task_data (task, job ? g_strdup (job->id_text) : NULL, g_free);
  g_ptr_array_add (jobs->waiters, task);
  complete_waiters (jobs);
}

/**
 * inf_job_queue_cancel_async:
 * @because: why, or %INF_CAUSE_NONE if the user has asked for it
 *
 * Cancels @job. The #GTask returns a boolean when the job has finished.
 */
void
inf_job_queue_cancel_async (InfJobQueue *jobs, InfJob *job, InfCauseCode because,
                            GAsyncReadyCallback callback, gpointer user_data)
{
  InfActiveJob *active = inf_job_queue_lookup (jobs, job);

  inf_job_queue_wait_async (jobs, job, callback, user_data);
  if (active)
    inf_active_job_cancel (active, because);
}
