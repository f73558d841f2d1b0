#include "grid/submit/array/inf-array.h"

#include "common/inf-db.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/submit/array/inf-array-log.h"
#include "grid/submit/array/inf-array-placer.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/result/inf-run-outputs.h"

/* The array accepts the savepoints of a running batch, and its final outputs, in these steps:
 *
 *   save the log ──▶ commit the new tasks with their changes ──▶ merge those
 *
 * The commit decides that a savepoint counts, and is on disk before any output is copied. A merge
 * is repeated after a restart. There is one acceptance at a time, so two batches can never commit
 * the same task. */

#define UPDATE_INTERVAL_MS 500
#define ACCEPT_RETRY_US (5 * G_TIME_SPAN_SECOND)
/* Starting batches faster than they are accepted would fill the disks. */
#define MAX_UNACCEPTED 64
/* Limits the outputs that are sent back with each batch, unless the user asked for one at a time.
 */
#define MAX_CARRIED_BYTES ((guint64)256 * 1024 * 1024)
/* An array without usable hosts fails if this many transfers or checks have failed in a row. */
#define MAX_FAILURES 8
/* If this many tasks fail before one succeeds, the command is probably wrong. */
#define MAX_FIRST_FAILS 10

struct _InfArray
{
  GObject parent;

  InfActiveJob *active;
  InfJobDriver *driver;
  InfJob *job;
  InfTaskTable *table;    /* NULL until it is needed, or if it is damaged */
  InfArrayInputs *inputs; /* NULL until load_inputs() has succeeded */
  InfArrayLog log;
  InfArrayPlacer placer;
  GPtrArray *batches; /* of InfBatch, oldest first */
  guint timer;
  gboolean lacks_slots;
  GBytes *groups;        /* see inf_array_set_groups(); or NULL */
  guint64 carried_bytes; /* of the outputs that have become inputs of later batches */

  InfBatch *accepting; /* or NULL */
  guint n_accepting;   /* its ended tasks whose records the saved log has */
  gboolean is_merging;
  gboolean must_merge;  /* the job store may have changes that the result lacks */
  GError *accept_error; /* why the last acceptance has failed, or NULL */
  gint64 accept_retry_us;
};

G_DEFINE_FINAL_TYPE (InfArray, inf_array, G_TYPE_OBJECT)

static void
inf_array_finalize (GObject *object)
{
  InfArray *self = INF_ARRAY (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  g_ptr_array_unref (self->batches);
  inf_array_placer_clear (&self->placer);
  g_clear_pointer (&self->table, inf_task_table_free);
  g_clear_pointer (&self->inputs, inf_array_inputs_free);
  g_bytes_unref (self->groups);
  g_clear_error (&self->accept_error);
  g_object_unref (self->active);
  G_OBJECT_CLASS (inf_array_parent_class)->finalize (object);
}

static void
inf_array_class_init (InfArrayClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_array_finalize;
  g_signal_new ("slice-ended", INF_TYPE_ARRAY, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
  g_signal_new ("delays-commit", INF_TYPE_ARRAY, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_BOOLEAN, 2, G_TYPE_POINTER, G_TYPE_UINT);
}

static void
inf_array_init (InfArray *self)
{
  self->batches = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_batch_free);
}

static void update (gpointer array);

static void
update_soon (InfArray *self)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  self->timer = g_timeout_add_once (0, update, self);
}

/* Passes an event that has no data to the array's state machine. */
static void
send_event (InfArray *self, InfJobEventType type)
{
  InfJobEvent event = { .type = type };

  inf_job_driver_handle (self->driver, &event);
}

/* Tells the array's state machine why it must fail, or wait for hosts. */
static void
send_failure (InfArray *self, InfJobEventType type, InfError code, const InfCause *cause)
{
  InfJobEvent event = { .type = type, .obstacle = { .code = code, .cause = cause } };

  inf_job_driver_handle (self->driver, &event);
}

static void
fail (InfArray *self, const char *message)
{
  send_failure (self, INF_JOB_EVENT_TASKS_FAILED, INF_ERROR_FAILED,
                &(InfCause){ .code = INF_CAUSE_NODE_FAILED, .detail = message });
}

/* Returns: whether @job is an array whose files or lines will be listed when it is released */
gboolean
inf_array_awaits_tasks (const InfJob *job)
{
  return job->awaits_release && inf_held_spec_lists_tasks_later (job->spec);
}

/* Returns: (nullable): the tasks, or %NULL if there are none yet, or if they cannot be read, which
 *   fails the array */
InfTaskTable *
inf_array_get_table (InfArray *self)
{
  InfJobLog *log = self->active->streams->log;
  g_autoptr (GError) error = NULL;

  if (self->table || inf_array_awaits_tasks (self->job))
    return self->table;
  if (log)
    self->table = inf_task_table_load (self->driver->job_store, self->job, &error);
  if (self->table)
    inf_array_log_init (&self->log, self->job, log, self->table);
  else if (self->job->outcome == INF_JOB_OUTCOME_NONE)
    fail (self, error ? error->message : "cannot open the job's log");
  return self->table;
}

/* Loads the array's snapshot, unless that is done. This must wait for the first batch, because a
 * job's dependencies change its snapshot. */
static gboolean
load_inputs (InfArray *self, GError **error)
{
  if (!self->inputs)
    self->inputs = inf_array_inputs_load (self->driver, error);
  return self->inputs != NULL;
}

/* Puts the @reported row into @rows if that task has come further than they show. A result replaces
 * a queued or running task, and a running task replaces a queued one. */
static void
show_report (const InfTaskRow **rows, const InfTaskRow *reported)
{
  InfArrayTaskState shown = rows[reported->position]->state;

  if (shown < INF_ARRAY_TASK_DONE && shown < reported->state)
    rows[reported->position] = reported;
}

/* Replaces pending tasks in @rows, from inf_task_table_list_rows(), with what hosts have reported.
 */
void
inf_array_show_reports (InfArray *self, const InfTaskRow **rows)
{
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];
      const InfTaskRow *running = inf_batch_get_running (batch);

      if (batch->verdict != INF_BATCH_OPEN)
        continue;
      for (guint k = 0; k < batch->report.ended->len; k++)
        show_report (rows, inf_batch_get_ended (batch, k));
      if (running)
        show_report (rows, running);
    }
}

/* Returns: (nullable): the log of the batch that reported @row, unless that batch is removed */
const char *
inf_array_find_log (InfArray *self, const InfTaskRow *row)
{
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      if (row == &batch->report.running || row->batch == batch->run->batch.number)
        return batch->run->log.path;
    }
  return NULL;
}

/* Counts the batches that are working on hosts that reply. */
static guint
count_working (InfArray *self)
{
  guint n = 0;

  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      if (inf_batch_is_working (batch) && !inf_batch_is_silent (batch))
        n++;
    }
  return n;
}

/* Updates the tasks' mean and longest running time, and the time that the array has left. */
static void
estimate_times (InfArray *self, const InfTaskRow **rows)
{
  InfArrayView *view = &self->job->tasks.counts;
  guint n_working = count_working (self);
  gint64 done_us = 0;
  gint64 running_us = 0;

  /* Failed tasks are left out. They often fail at once, which says nothing about the others. */
  for (guint i = 0; i < self->table->n_tasks; i++)
    {
      if (rows[i]->state == INF_ARRAY_TASK_DONE)
        {
          done_us += MAX (rows[i]->run_us, 1);
          self->placer.longest_us = MAX (self->placer.longest_us, rows[i]->run_us);
        }
      else if (rows[i]->state == INF_ARRAY_TASK_RUNNING)
        running_us += MIN (rows[i]->run_us, self->placer.mean_us);
    }
  self->placer.mean_us = done_us / MAX (view->n_done, 1);

  guint n_ended = view->n_done + view->n_failed + view->n_cancelled;
  g_assert (n_ended <= view->n_tasks);
  gint64 work_us = (view->n_tasks - n_ended) * self->placer.mean_us - running_us;
  if (n_working > 0 && view->n_done > 0)
    view->left_us = MAX (work_us, 0) / n_working;
  else
    view->left_us = -1;
}

/* Brings the batches, the job's counts and the running times up to date. */
static void
refresh (InfArray *self)
{
  g_assert (self->table != NULL);
  g_autofree const InfTaskRow **rows = inf_task_table_list_rows (self->table);

  for (guint i = 0; i < self->batches->len; i++)
    inf_batch_update (self->batches->pdata[i], self->table);
  inf_array_show_reports (self, rows);
  inf_task_table_summarize (self->table, rows, &self->job->tasks.counts);
  estimate_times (self, rows);
  inf_job_update_task_hosts (self->job);
  inf_job_set_blocked (self->job, self->accept_error ? self->accept_error->message : NULL);
  /* Hosts show the progress of the whole array. */
  for (guint i = 0; i < self->batches->len; i++)
    inf_run_set_progress (((InfBatch *)self->batches->pdata[i])->run,
                          inf_job_get_task_progress (self->job));
}

/* @user_data: (transfer full): the runner of a removed batch */
static void
on_removal_saved (gboolean is_saved, gpointer user_data)
{
  g_autoptr (InfJobRunner) runner = user_data;
  InfRun *run = runner->driver->run;

  if (!is_saved)
    return;
  inf_result_writer_set_inputs (runner->driver->result_writer, run->id_text, NULL);
  inf_result_writer_release_outputs (runner->driver->result_writer, run->id_text);
  if (run->log.path)
    inf_job_log_remove (run->log.path);
}

/* Returns the task that @batch was running when it ended, or was about to start.
 * @was_first_interrupted: as for inf_retry_policy_judge_task() */
static InfTaskRow *
find_last_task (InfArray *self, const InfBatch *batch, gboolean was_first_interrupted)
{
  const InfBatchReport *reported = &batch->report;
  guint place = reported->next_place;

  /* The runner has reported the task as interrupted, so it no longer counts as running. */
  if (was_first_interrupted && inf_cause_is (batch->run->cause, INF_CAUSE_TIME_LIMIT))
    return &self->table->rows[reported->running.position];
  if (reported->running.state == INF_ARRAY_TASK_RUNNING)
    place--;
  place = MIN (place, batch->positions->len - 1);
  return &self->table->rows[inf_batch_get_position (batch, place)];
}

static void
fail_task (InfArray *self, const InfBatch *batch, const InfTaskRow *row, InfTaskStop stop)
{
  g_autoptr (GArray) rows = g_array_new (FALSE, FALSE, sizeof *row);
  g_autofree char *line = NULL;
  InfTaskRow failed = { .position = row->position,
                        .host = batch->host,
                        .exit_status = -1,
                        .state = INF_ARRAY_TASK_FAILED,
                        .stop = stop };

  if (stop == INF_TASK_STOP_RESOURCE_LIMIT && batch->run->cause)
    line = inf_cause_to_text (batch->run->cause->because);
  if (stop == INF_TASK_STOP_MEMORY_LIMIT)
    line = g_strdup_printf ("%" G_GUINT64_FORMAT, batch->run->cause->memory_bytes >> 20);
  failed.line = line;
  g_array_append_val (rows, failed);
  inf_task_table_commit (self->table, rows, NULL, NULL);
}

/* Fails the task that has killed @batch, or makes it run alone next time. */
static void
blame_last_task (InfArray *self, const InfBatch *batch)
{
  /* If the first task was interrupted, it had the whole lease to itself. */
  gboolean was_first_interrupted
      = batch->report.interrupted_us > 0 && batch->report.next_place == 1;
  InfTaskRow *row = find_last_task (self, batch, was_first_interrupted);
  gboolean fails;
  InfTaskStop stop
      = inf_retry_policy_judge_task (batch->run, was_first_interrupted, row->stop, &fails);

  if (stop == INF_TASK_STOP_NONE || batch->report.is_done || row->state != INF_ARRAY_TASK_QUEUED)
    return;
  if (fails)
    fail_task (self, batch, row, stop);
  row->stop = stop;
}

static gboolean
remove_batch (InfArray *self, InfBatch *batch)
{
  g_autoptr (InfJobRunner) runner = g_object_ref (batch->runner);
  InfRun *run = batch->run;

  if (inf_retry_policy_is_fatal (run))
    send_failure (self, INF_JOB_EVENT_TASKS_FAILED, run->error_code, run->cause);
  if (batch->n_committed > 0)
    inf_misses_add_all (&self->job->misses, &run->misses);
  if (!inf_active_job_end_run (self->active, runner))
    return FALSE;
  blame_last_task (self, batch);
  inf_batch_report_discard (&batch->report, batch->n_committed);
  self->job->tasks.counts.n_discarded += batch->report.n_discarded;
  self->job->tasks.counts.discarded_us += batch->report.discarded_us;
  inf_array_placer_note_end (&self->placer, batch);
  inf_job_runner_suspend (runner);
  g_ptr_array_remove (self->batches, batch);
  inf_job_driver_notify_slots (self->driver);
  inf_db_when_saved (on_removal_saved, g_steal_pointer (&runner));
  return TRUE;
}

/* Notes that the array need not wait for the merge of any committed task. */
static void
note_merged (InfArray *self)
{
  self->must_merge = FALSE;
  for (guint i = 0; i < self->batches->len; i++)
    if (inf_batch_must_merge (self->batches->pdata[i]))
      inf_batch_note_merged (self->batches->pdata[i]);
}

/* @self: (transfer full)
 * @error: (transfer full) (nullable): why the acceptance must be tried again */
static void
end_acceptance (InfArray *self, GError *error)
{
  /* A cancelled array must end anyway. Its changes stay, and are merged when it is saved. */
  if (error && self->job->outcome == INF_JOB_OUTCOME_CANCELLED)
    {
      note_merged (self);
      if (self->accepting)
        inf_batch_discard (self->accepting);
    }
  g_clear_error (&self->accept_error);
  self->accept_error = error;
  self->accept_retry_us = error ? g_get_monotonic_time () + ACCEPT_RETRY_US : 0;
  self->accepting = NULL;
  self->is_merging = FALSE;
  update_soon (self);
  g_object_unref (self);
}

static void
on_merged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfArray *self = user_data;
  GError *error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    note_merged (self);
  end_acceptance (self, error);
}

/* @self: (transfer full) */
static void
start_merge (InfArray *self)
{
  self->is_merging = TRUE;
  inf_result_writer_merge (self->driver->result_writer, self->job,
                           g_task_new (NULL, NULL, on_merged, self));
}

static guint
count_without_scratch (InfArray *self, const InfFileList *list)
{
  guint n_files = 0;

  for (guint i = 0; i < list->files->len; i++)
    if (!inf_run_outputs_is_unsent_scratch (self->job, inf_tree_get (list->files, i)->path))
      n_files++;
  return n_files;
}

/* Returns whether the new files in @outputs fit into the result. */
static gboolean
fits_result (InfArray *self, const InfJobCommit *outputs)
{
  gint64 n_files = self->job->n_merged_outputs;

  for (guint i = 0; i < outputs->changes->len; i++)
    {
      const InfChange *change = outputs->changes->pdata[i];

      n_files += count_without_scratch (self, change->files);
      n_files -= count_without_scratch (self, change->previous);
    }
  return n_files <= INF_FILE_LIST_MAX_FILES;
}

/* Returns whether outputs become inputs of later batches, so that tasks that run one after another
 * share their folder across slices and hosts. */
static gboolean
carries_over (InfArray *self)
{
  /* A submitter could not tell which state of an earlier batch its standby has used. */
  gboolean is_too_much
      = self->carried_bytes > MAX_CARRIED_BYTES || inf_job_context_is_guest (self->driver->context);

  if (self->table->range.max_running != 1 && is_too_much)
    self->job->tasks.is_parallel = TRUE;
  return !self->job->tasks.is_parallel;
}

/* Commits the tasks that are being accepted. Stops the array instead if their outputs would not
 * fit into the result. */
static gboolean
commit_tasks (InfArray *self, GError **error)
{
  InfBatch *batch = self->accepting;
  g_autoptr (InfJobCommit) outputs
      = inf_batch_decide (batch, self->table, self->n_accepting, carries_over (self), error);
  g_autoptr (GError) problem = NULL;

  if (!outputs)
    return FALSE;
  if (!fits_result (self, outputs))
    {
      G_STATIC_ASSERT (INF_FILE_LIST_MAX_FILES == 250000);
      inf_batch_discard (batch);
      fail (self, "the array stopped at the limit of 250,000 output files; submit the other tasks "
                  "as a new array, or write fewer files");
      return TRUE;
    }
  if (!inf_batch_accept (batch, self->table, self->n_accepting, outputs, error))
    return FALSE;

  self->must_merge = TRUE;
  if (outputs->snapshot)
    {
      self->carried_bytes += inf_array_inputs_count_changes (outputs->changes);
      g_clear_pointer (&self->inputs, inf_array_inputs_free);
    }
  if (!inf_job_commit_check_snapshot (outputs, &problem))
    fail (self, problem->message);
  return TRUE;
}

/* Commits the new tasks of the batch that is being accepted, now that their log is on disk. */
static void
commit_after_log_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfArray *self = user_data;
  InfBatch *batch = self->accepting;
  GError *error = NULL;

  g_assert (self->n_accepting > 0);
  gboolean is_log_saved = g_task_propagate_boolean (G_TASK (result), &error);
  if (is_log_saved && !self->driver->is_suspended)
    {
      inf_batch_update (batch, self->table);
      /* The saved log may lack the records of tasks that have become acceptable since. */
      if (inf_batch_count_acceptable (batch) == self->n_accepting)
        commit_tasks (self, &error);
      /* After a restart, the stored counts are shown until the node has connected. */
      inf_job_driver_save (self->driver, NULL);
    }
  if (self->must_merge)
    start_merge (self);
  else
    end_acceptance (self, error);
}

static gboolean
is_accepting (InfArray *self)
{
  return self->accepting || self->is_merging;
}

/* Completes an interrupted acceptance, or else starts one for the oldest batch that has results. */
static void
accept_next (InfArray *self)
{
  if (is_accepting (self) || g_get_monotonic_time () < self->accept_retry_us)
    return;
  if (self->must_merge)
    {
      start_merge (g_object_ref (self));
      return;
    }

  for (guint i = 0; i < self->batches->len; i++)
    {
      InfBatch *batch = self->batches->pdata[i];

      if (inf_bad_hosts_holds_back (self->placer.bad_hosts, batch))
        continue;
      self->n_accepting = inf_batch_count_acceptable (batch);
      gboolean is_delayed = FALSE;
      if (self->n_accepting > 0)
        g_signal_emit_by_name (self, "delays-commit", batch, self->n_accepting, &is_delayed);
      if (self->n_accepting > 0 && !is_delayed)
        {
          self->accepting = batch;
          inf_array_log_save_async (self->job, batch->run, commit_after_log_saved,
                                    g_object_ref (self));
          return;
        }
    }
}

static guint
count_committed (const InfTaskTable *table, InfArrayTaskState state)
{
  guint n = 0;

  for (guint i = 0; i < table->n_tasks; i++)
    if (table->rows[i].state == state)
      n++;
  return n;
}

/* Tasks that are only reported count too, while they can be expected to be accepted. */
static guint
count_failed (InfArray *self)
{
  guint n_failed = count_committed (self->table, INF_ARRAY_TASK_FAILED);

  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      if (batch->verdict == INF_BATCH_OPEN && !inf_batch_is_silent (batch))
        n_failed += inf_batch_count_failed (batch, batch->n_committed, batch->report.ended->len);
    }
  return n_failed;
}

/* Returns whether the failed tasks have reached --max-fails. */
static gboolean
has_too_many_fails (InfArray *self)
{
  return self->job->spec->max_fails > 0 && count_failed (self) >= self->job->spec->max_fails;
}

/* Returns whether no more tasks may start, because many have failed and none has succeeded. A retry
 * is the user's way to run them anyway, and job scripts run all their tasks, as in Slurm. */
static gboolean
has_only_fails (InfArray *self)
{
  const InfJob *job = self->job;

  if (job->attempt > 1 || job->spec->is_script || job->spec->max_fails > 0)
    return FALSE;
  return job->tasks.counts.n_done == 0 && count_failed (self) >= MAX_FIRST_FAILS;
}

static gboolean
is_stopping (const InfJob *job)
{
  return job->outcome != INF_JOB_OUTCOME_NONE;
}

/* Returns whether the ended tasks of @batch can be expected to be accepted soon. */
static gboolean
expects_acceptance (InfArray *self, const InfBatch *batch)
{
  if (batch->verdict == INF_BATCH_DISCARDED || inf_batch_is_silent (batch))
    return FALSE;
  return !inf_bad_hosts_holds_back (self->placer.bad_hosts, batch);
}

/* Returns whether the tasks that await acceptance may fill the result, judging by the earlier ones.
 */
static gboolean
is_near_output_limit (InfArray *self)
{
  guint64 n_merged_tasks
      = self->table->n_tasks - count_committed (self->table, INF_ARRAY_TASK_QUEUED);
  guint64 n_awaited_tasks = 0;

  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      n_merged_tasks -= batch->n_committed - batch->n_merged_tasks;
      if (expects_acceptance (self, batch))
        n_awaited_tasks += batch->report.ended->len - batch->n_merged_tasks;
    }
  if (n_awaited_tasks == 0)
    return FALSE;

  guint64 n_tasks = n_merged_tasks + n_awaited_tasks;
  double n_expected_outputs
      = (double)self->job->n_merged_outputs * n_tasks / MAX (n_merged_tasks, 1);
  return n_expected_outputs > INF_FILE_LIST_MAX_FILES;
}

static gboolean
is_removable (InfArray *self, const InfBatch *batch)
{
  if (batch->verdict == INF_BATCH_OPEN || !inf_batch_is_over (batch))
    return FALSE;
  return batch != self->accepting && !inf_batch_must_merge (batch);
}

static gboolean
may_continue (InfArray *self, const InfBatch *batch)
{
  if (!inf_batch_is_working (batch))
    return FALSE;
  return !is_stopping (self->job) || inf_batch_may_finish (batch);
}

/* How much more the working batches may do. */
typedef enum
{
  WORK_WHOLE_LIST,
  WORK_STARTED_TASKS, /* but at least one task */
  WORK_HALT,          /* see inf_batch_halt() */
} WorkLimit;

/* Updates the controls of a working @batch, and downloads its savepoint if that is due. */
static void
continue_batch (InfArray *self, InfBatch *batch, WorkLimit limit)
{
  gboolean had_ended_slice = batch->run->batch.ends_slice;

  if (limit == WORK_HALT)
    inf_batch_halt (batch, self->table);
  else if (limit == WORK_STARTED_TASKS)
    inf_batch_shorten (batch, self->table, MAX (batch->report.next_place, 1));
  else
    inf_batch_update_controls (batch, self->table);
  if (batch->run->batch.ends_slice && !had_ended_slice)
    g_signal_emit_by_name (self, "slice-ended");
  inf_batch_download (batch);
}

/* Returns %FALSE while the records from the time of an outage arrive. They may have a success. */
static gboolean
are_reports_current (InfArray *self)
{
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      if (inf_batch_is_working (batch) && !inf_batch_is_silent (batch) && !batch->is_current)
        return FALSE;
    }
  return TRUE;
}

static WorkLimit
choose_work_limit (InfArray *self)
{
  /* The array fails only once the failures are accepted, because added software may cure them. */
  if (has_too_many_fails (self) || is_stopping (self->job))
    return WORK_HALT;
  if (is_near_output_limit (self))
    return WORK_STARTED_TASKS;
  return has_only_fails (self) && are_reports_current (self) ? WORK_STARTED_TASKS : WORK_WHOLE_LIST;
}

/* Removes, stops or continues each batch. */
static void
control_batches (InfArray *self)
{
  WorkLimit limit = choose_work_limit (self);

  for (guint i = self->batches->len; i > 0; i--)
    {
      InfBatch *batch = self->batches->pdata[i - 1];

      if (is_removable (self, batch))
        {
          if (remove_batch (self, batch))
            update_soon (self);
        }
      else if (!may_continue (self, batch))
        inf_batch_stop (batch, is_stopping (self->job));
      else
        continue_batch (self, batch, limit);
    }
}

/* Fails the array if its committed failures have reached the user's limit. */
static void
check_max_fails (InfArray *self)
{
  guint max_fails = self->job->spec->max_fails;

  if (max_fails == 0 || count_committed (self->table, INF_ARRAY_TASK_FAILED) < max_fails)
    return;
  send_failure (self, INF_JOB_EVENT_TASKS_FAILED, INF_ERROR_JOB_FAILED,
                &(InfCause){ .code = INF_CAUSE_TOO_MANY_FAILS, .found = max_fails });
}

/* Fails the array once the tasks that were running have failed too, and are accepted. Those on a
 * silent host may still succeed. */
static void
check_first_fails (InfArray *self)
{
  const GPtrArray *hosts = self->job->tasks.hosts;

  if (self->batches->len > 0 || !has_only_fails (self))
    return;
  InfCause cause = { .code = INF_CAUSE_FIRST_TASKS_FAILED, .found = count_failed (self) };
  /* With only one host, that may be at fault. */
  if (hosts->len == 1)
    cause.host = ((const InfJobHost *)hosts->pdata[0])->name;
  send_failure (self, INF_JOB_EVENT_TASKS_FAILED, INF_ERROR_JOB_FAILED, &cause);
}

/* Copies the output of committed tasks to the array's log. Returns whether more is waiting. */
static gboolean
advance_log (InfArray *self, gboolean is_over)
{
  /* During an acceptance, the table may have rows that a power failure would undo. */
  if (is_accepting (self))
    return FALSE;

  guint64 log_bytes = inf_job_streams_get_log_size_bytes (self->active->streams);
  gboolean has_more = inf_array_log_advance (&self->log, is_over);
  if (inf_job_streams_get_log_size_bytes (self->active->streams) > log_bytes)
    inf_job_driver_notify (self->driver, INF_JOB_CHANGE_LOG);
  return has_more;
}

/* Gives up the stored runs of an array whose tasks cannot be read. */
static void
abandon_runs (InfArray *self)
{
  g_autoptr (GPtrArray) runners = inf_active_job_list_runners (self->active);

  for (guint i = 0; i < runners->len; i++)
    {
      inf_job_runner_suspend (runners->pdata[i]);
      inf_active_job_end_run (self->active, runners->pdata[i]);
    }
}

static void
update (gpointer array)
{
  g_autoptr (InfArray) self = g_object_ref (array);
  InfJob *job = self->job;

  self->timer = 0;
  if (self->driver->is_suspended || job->stage != INF_JOB_STAGE_ACTIVE)
    return;
  if (!inf_array_get_table (self))
    {
      abandon_runs (self);
      send_event (self, INF_JOB_EVENT_TASKS_ENDED);
      return;
    }
  self->timer = g_timeout_add_once (UPDATE_INTERVAL_MS, update, self);
  gboolean has_pending = count_committed (self->table, INF_ARRAY_TASK_QUEUED) > 0;
  if (has_pending && !is_stopping (job))
    check_max_fails (self);
  refresh (self);
  if (has_pending && !is_stopping (job))
    check_first_fails (self);
  g_autofree const InfTaskRow **rows = inf_task_table_list_rows (self->table);
  inf_array_show_reports (self, rows);
  inf_bad_hosts_update (self->placer.bad_hosts, self->table, rows);
  gboolean is_over = self->batches->len == 0 && (is_stopping (job) || !has_pending);
  /* The standby may have more batches to hand back. */
  if (job->is_salvaged && inf_job_driver_is_withheld (self->driver))
    is_over = FALSE;
  control_batches (self);

  inf_active_job_log_suspension (self->active);
  gboolean has_more_output = advance_log (self, is_over);
  accept_next (self);
  inf_job_driver_notify (self->driver, INF_JOB_CHANGE_PROPERTIES);
  if (has_more_output)
    update_soon (self);
  else if (is_over && !inf_job_driver_is_waiting (self->driver))
    send_event (self, INF_JOB_EVENT_TASKS_ENDED);
}

/* Gives later batches the software that @batch has added or upgraded. */
static void
adopt_software (InfArray *self, const InfRun *batch, const InfJobEvent *event)
{
  g_autoptr (GError) error = NULL;
  g_autofree char *message
      = g_strconcat ("retrying tasks with the missing ", event->added.description, NULL);

  /* The count rises with each addition. A batch with a lower one lacks software that the array has
   * already adopted from another batch. */
  if (batch->n_software_retries < self->job->n_software_retries)
    return;
  /* Several batches usually add the same software. If the counts are equal after this batch's
   * addition, another one was first. */
  if (event->added.items && batch->n_software_retries == self->job->n_software_retries)
    return;
  if (!load_inputs (self, &error) || !inf_array_inputs_adopt_software (self->inputs, batch, &error))
    fail (self, error->message);
  else if (event->added.items)
    inf_job_streams_announce (self->active->streams, message);
  else
    inf_job_streams_announce (self->active->streams,
                              "system packages have changed; later tasks use the new versions");
}

static void
on_batch_handled (InfRunDriver *driver, const InfJobEvent *event, InfArray *self)
{
  if (self->driver->is_suspended)
    return;
  if (event->type == INF_JOB_EVENT_SOFTWARE_ADDED)
    adopt_software (self, driver->run, event);
  if (!inf_run_is_active (driver->run))
    update_soon (self);
}

static InfBatch *
add_batch (InfArray *self, InfJobRunner *runner)
{
  InfBatch *batch = inf_batch_new (g_object_ref (runner), self->job, self->table);

  g_signal_connect_object (runner->driver, "handled", G_CALLBACK (on_batch_handled), self, 0);
  g_ptr_array_add (self->batches, batch);
  return batch;
}

/* Adds the stored batches. Call this after inf_active_job_begin(), before the main loop runs again.
 */
void
inf_array_resume (InfArray *self)
{
  const GPtrArray *runners = self->active->runners;

  if (runners->len == 0 || !inf_array_get_table (self))
    return;
  self->must_merge = TRUE;
  for (guint i = 0; i < runners->len; i++)
    {
      InfBatch *batch = add_batch (self, runners->pdata[i]);

      self->job->tasks.n_batches = MAX (self->job->tasks.n_batches, batch->run->batch.number);
      if (self->job->has_old_result)
        inf_batch_discard (batch);
    }
}

/**
 * inf_array_adopt:
 * @run: from inf_shared_run_adopt()
 * @inputs: what it has started with
 * @error: an error from the job store
 */
gboolean
inf_array_adopt (InfArray *self, InfRun *run, InfJobSnapshot *inputs, GError **error)
{
  g_autoptr (GBytes) encoded = inf_job_snapshot_encode (inputs);
  g_autoptr (InfStorePins) pins = inf_store_pins_new (self->driver->context->store);

  if (!inf_array_get_table (self))
    return inf_error_set (error, INF_ERROR_CORRUPT, "cannot read the array's tasks");
  if (!inf_job_store_put_inputs (self->driver->job_store, run->id_text, encoded, error))
    return FALSE;
  inf_job_snapshot_pin (inputs, pins);
  inf_result_writer_set_inputs (self->driver->result_writer, run->id_text, g_steal_pointer (&pins));
  if (self->table->range.max_running != 1)
    self->job->tasks.is_parallel = TRUE;
  self->job->tasks.n_batches = run->batch.number;
  InfJobRunner *runner = inf_active_job_adopt_run (self->active, run);
  if (!runner)
    return inf_error_set (error, INF_ERROR_REFUSED, "the array cannot start a batch now");
  add_batch (self, runner);
  update_soon (self);
  return TRUE;
}

/* Keeps tasks of different groups out of one batch, because a batch is lost as a whole if another
 * node has committed one of its tasks. @groups has one byte for each task. */
void
inf_array_set_groups (InfArray *self, GBytes *groups)
{
  g_bytes_unref (self->groups);
  self->groups = g_bytes_ref (groups);
}

/* Returns: (transfer none) (element-type InfBatch) */
const GPtrArray *
inf_array_get_batches (InfArray *self)
{
  return self->batches;
}

/* Returns whether tasks are being committed, or their outputs are not yet merged and exported. */
gboolean
inf_array_is_accepting (InfArray *self)
{
  return is_accepting (self) || self->must_merge;
}

/* Returns whether it only has to complete its log. */
gboolean
inf_array_is_ending (InfArray *self)
{
  if (!self->table || self->batches->len > 0)
    return FALSE;
  return is_stopping (self->job) || count_committed (self->table, INF_ARRAY_TASK_QUEUED) == 0;
}

/* Returns: (transfer full): those of @positions that are in the same group as the first */
static GArray *
keep_one_group (InfArray *self, const GArray *positions)
{
  const guint8 *groups = self->groups ? g_bytes_get_data (self->groups, NULL) : NULL;
  const guint32 *all = (const guint32 *)(gconstpointer)positions->data;
  GArray *kept = g_array_new (FALSE, FALSE, sizeof (guint32));

  for (guint i = 0; i < positions->len; i++)
    if (!groups || groups[all[i]] == groups[all[0]])
      g_array_append_val (kept, all[i]);
  return kept;
}

/* Returns: (transfer full): the list of #InfLaunchBatch */
static GBytes *
encode_list (const InfTaskTable *table, const GArray *positions)
{
  GString *list = g_string_new (NULL);

  for (guint i = 0; i < positions->len; i++)
    {
      guint position = g_array_index (positions, guint32, i);
      g_autofree char *index = g_strdup_printf ("%u", inf_task_table_get_index (table, position));
      const char *value = table->values ? table->values[position] : index;

      g_string_append (list, index);
      g_string_append_c (list, '\0');
      g_string_append (list, value);
      g_string_append_c (list, '\0');
    }
  return g_string_free_to_bytes (list);
}

static gboolean
start_batch (InfArray *self, InfPlan *plan, const GArray *share, gint64 limit_us, GError **error)
{
  g_autoptr (GArray) positions = keep_one_group (self, share);
  InfJobContext *context = self->driver->context;
  guint8 id[INF_JOB_ID_SIZE_BYTES];

  g_assert (positions->len > 0);
  for (guint i = 0; i < self->batches->len; i++)
    {
      InfBatch *other = self->batches->pdata[i];

      /* With a limit of one, any other batch is on a silent host. */
      if (self->table->range.max_running == 1)
        inf_batch_discard (other);
      else if (other->verdict != INF_BATCH_DISCARDED)
        self->job->tasks.is_parallel = TRUE;
    }
  inf_owned_id_generate (inf_keypair_get_peer_id (context->keypair), id);

  self->job->tasks.n_batches++;
  g_autoptr (InfRun) run
      = inf_run_new_batch (id, self->job, self->job->tasks.n_batches, positions, limit_us);
  run->batch.list = encode_list (self->table, positions);
  /* A slice ends only between tasks, so it may last as long as the longest one. */
  gint64 longest_task_us = self->placer.longest_us ?: (gint64)run->batch.task_limit_us;
  run->batch.expected_slice_us = MAX (longest_task_us, G_TIME_SPAN_MINUTE);
  if (!inf_job_store_put (self->driver->job_store, self->job, error)
      || !inf_array_inputs_give (self->inputs, run, positions, error))
    return FALSE;
  const InfBatch *batch = add_batch (self, inf_active_job_start_run (self->active, run, plan));
  for (guint i = 0; i < positions->len; i++)
    self->table->rows[g_array_index (positions, guint32, i)].host = batch->host;
  return TRUE;
}

/* Returns whether a host that responds is working on some of the tasks. */
gboolean
inf_array_is_working (InfArray *self)
{
  return count_working (self) > 0;
}

/* Returns whether this node should delay its shutdown, because the array is still choosing hosts,
 * or has a batch that is neither running nor blocked. Those slots would stay idle while the node is
 * off. That matters only for a prepaid array, whose running batches continue without the node. */
gboolean
inf_array_is_starting (InfArray *self)
{
  gboolean is_ready = inf_job_get_state (self->job) != INF_JOB_PLANNING;

  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      if (batch->run->state != INF_JOB_RUNNING && !inf_run_is_blocked (batch->run))
        is_ready = FALSE;
    }
  return !is_ready && inf_job_is_prepaid (self->job);
}

/* Returns whether the last inf_array_place() found too few free slots. */
gboolean
inf_array_lacks_slots (InfArray *self)
{
  return self->lacks_slots && inf_array_wants_hosts (self);
}

/* Sets whether another job of this node waits for slots, so that slices end. */
void
inf_array_set_contended (InfArray *self, gboolean is_contended)
{
  for (guint i = 0; i < self->batches->len; i++)
    inf_batch_set_contended (self->batches->pdata[i], is_contended);
}

/* Returns whether inf_array_place() should be called. */
gboolean
inf_array_wants_hosts (InfArray *self)
{
  if (inf_job_driver_wants_hosts (self->driver))
    return TRUE;
  if (self->job->stage != INF_JOB_STAGE_ACTIVE || is_stopping (self->job))
    return FALSE;
  return !self->driver->is_suspended && !inf_job_driver_is_waiting (self->driver);
}

/* Returns whether no batch may start until more results are accepted. */
static gboolean
must_await_acceptance (InfArray *self)
{
  /* Tasks that run one after another need the outputs of all earlier ones. */
  guint max_unaccepted = self->job->tasks.is_parallel ? MAX_UNACCEPTED : 0;
  guint n_unaccepted = 0;

  if (self->accept_error || inf_db_is_disk_full ())
    return TRUE;
  if (is_near_output_limit (self) || has_too_many_fails (self) || has_only_fails (self))
    return TRUE;
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];
      gboolean has_finished = !inf_batch_is_working (batch) && expects_acceptance (self, batch);

      if (has_finished || inf_batch_must_merge (batch))
        n_unaccepted++;
    }
  return n_unaccepted > max_unaccepted;
}

/* Counts the batches that have ended before the end of their list, but still hold their slots.
 * Their unstarted tasks are unassigned again, and a share of those is left for each of these
 * slots. */
static guint
count_releasing_slots (InfArray *self)
{
  guint n = 0;

  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];
      gboolean has_ended_early
          = batch->report.is_done && batch->report.next_place < batch->run->batch.n_allowed;

      if (!has_ended_early || !batch->is_current || inf_batch_is_over (batch))
        continue;
      if (inf_lease_clients_holds_slots (batch->runner->hosts, batch->run->hosts->pdata[0]))
        n++;
    }
  return n;
}

/* Tells the state machine why no batch can start, which makes the array wait or fail. */
static void
explain_wait (InfArray *self, InfPlan *refusal)
{
  const InfJob *job = self->job;
  const InfCause both
      = { .code = INF_CAUSE_NO_OTHER_HOSTS, .first = self->placer.setback, .then = refusal->cause };
  gboolean is_busy = refusal->code == INF_ERROR_BUSY;

  if (job->stage != INF_JOB_STAGE_ACTIVE)
    {
      inf_active_job_follow_plan (self->active, refusal);
      return;
    }

  /* An array that has results waits for hosts, like a job that is being retried. */
  gboolean has_results = self->placer.longest_us > 0 || job->tasks.counts.n_failed > 0;
  gboolean waits_for_hosts = inf_job_waits_for_hosts (job) || has_results;
  gboolean may_retry = waits_for_hosts && self->placer.n_failures < MAX_FAILURES;
  const InfCause *cause = self->placer.setback && !is_busy ? &both : refusal->cause;
  if (is_busy || self->batches->len > 0 || may_retry)
    send_failure (self, INF_JOB_EVENT_NO_HOSTS, refusal->code, cause);
  else
    send_failure (self, INF_JOB_EVENT_TASKS_FAILED, refusal->code, cause);
}

static gboolean
are_all_silent (InfArray *self)
{
  for (guint i = 0; i < self->batches->len; i++)
    if (!inf_batch_is_silent (self->batches->pdata[i]))
      return FALSE;
  return TRUE;
}

/* Starts a batch for each of the @plans for which @pool has tasks. */
static gboolean
start_batches (InfArray *self, InfTaskPool *pool, GPtrArray *plans, guint64 balance_ucredits,
               GError **error)
{
  if (plans->len == 0)
    return TRUE;
  if (!load_inputs (self, error))
    return FALSE;
  const InfPeerId *submitter = inf_keypair_get_peer_id (self->driver->context->keypair);
  gboolean limits_own = inf_array_placer_share (&self->placer, self->driver->context, plans, pool);
  for (guint i = 0; i < plans->len; i++)
    {
      InfPlan *plan = plans->pdata[i];
      const InfPlanHost *first = plan->hosts->pdata[0];
      guint64 space_bytes
          = inf_array_placer_get_space_bytes (&self->placer, self->driver->context->gossip, plan);
      guint n_shares = plans->len - i + count_releasing_slots (self);
      g_autoptr (GArray) positions = NULL;

      if (limits_own && inf_array_plan_is_own (plan, submitter))
        positions = inf_task_pool_take_few (pool, self->inputs, &first->id, space_bytes, n_shares);
      else
        positions = inf_task_pool_take (pool, self->inputs, &first->id, space_bytes, n_shares);
      if (positions->len == 0)
        continue;
      gint64 limit_us
          = inf_array_placer_fund (&self->placer, plans, i, positions->len, balance_ucredits);
      if (!start_batch (self, plan, positions, limit_us, error))
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_array_place:
 * @schedule: in which all other jobs are placed
 * @job: with the request for one task; must outlive @schedule
 *
 * Starts a batch on each free slot that the array has tasks for.
 *
 * Returns: whether any has started
 */
gboolean
inf_array_place (InfArray *self, InfSchedule *schedule, InfScheduleJob *job)
{
  guint64 balance_ucredits = job->request.balance_ucredits;
  guint n_before = self->batches->len;
  g_auto (InfTaskPool) pool = { 0 };
  g_autoptr (InfPlan) refusal = NULL;
  g_autoptr (GError) error = NULL;

  if (!inf_array_get_table (self))
    return FALSE;
  refresh (self);
  if (self->job->stage == INF_JOB_STAGE_ACTIVE && must_await_acceptance (self))
    return FALSE;
  inf_task_pool_init (&pool, self->table, self->batches, self->placer.mean_us);
  g_autoptr (GPtrArray) plans
      = inf_array_placer_place (&self->placer, schedule, job, &pool, &refusal);
  self->lacks_slots = refusal && refusal->code == INF_ERROR_BUSY;
  if (plans->len == 0 && refusal && !self->lacks_slots && !inf_array_is_working (self))
    inf_bad_hosts_abandon_trials (self->placer.bad_hosts);
  gboolean is_waiting = plans->len == 0 && pool.n_wanted > 0 && are_all_silent (self);
  if (!is_waiting && (self->job->stage != INF_JOB_STAGE_ACTIVE || self->job->cause))
    send_event (self, INF_JOB_EVENT_TASKS_STARTED);
  else if (is_waiting && refusal)
    explain_wait (self, refusal);

  start_batches (self, &pool, plans, balance_ucredits, &error);
  if (error && !inf_db_is_disk_full ())
    fail (self, error->message);
  if (self->batches->len == n_before)
    return FALSE;
  refresh (self);
  return TRUE;
}

/**
 * inf_array_cancel_tasks:
 * @self: inf_array_get_table() must have succeeded
 * @indices: as for inf_array_range_parse()
 * @error: #INF_ERROR_INVALID; #INF_ERROR_NOT_FOUND if none of the tasks is queued or running
 *
 * Cancels those of the tasks that have not ended.
 */
gboolean
inf_array_cancel_tasks (InfArray *self, const char *indices, GError **error)
{
  g_autofree const InfTaskRow **rows = inf_task_table_list_rows (self->table);
  g_autoptr (GArray) cancelled = g_array_new (FALSE, FALSE, sizeof (InfTaskRow));
  InfTaskRow row = { .exit_status = -1, .state = INF_ARRAY_TASK_CANCELLED };
  g_auto (InfArrayRange) range = { 0 };

  if (!inf_array_range_parse (&range, indices, error))
    return FALSE;
  refresh (self);
  inf_array_show_reports (self, rows);
  for (guint i = 0; i < range.indices->len; i++)
    {
      guint index = g_array_index (range.indices, guint32, i);

      if (!inf_task_table_find (self->table, index, &row.position, NULL))
        continue;
      if (rows[row.position]->state < INF_ARRAY_TASK_DONE)
        g_array_append_val (cancelled, row);
    }
  if (cancelled->len == 0)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "job %s has no queued or running task %s",
                          self->job->name, indices);
  if (!inf_task_table_commit (self->table, cancelled, NULL, error))
    return FALSE;
  refresh (self);
  update_soon (self);
  return TRUE;
}

static void
on_handled (InfJobDriver *driver, const InfJobEvent *event, InfArray *self)
{
  /* These events change nothing for the batches. */
  if (event->type == INF_JOB_EVENT_BLOCKED || event->type == INF_JOB_EVENT_PLANNED
      || event->type == INF_JOB_EVENT_RUN_ENDED)
    return;
  if (event->type == INF_JOB_EVENT_NO_HOSTS && !is_stopping (self->job))
    return;
  /* The counts of an array that is not running are shown too. */
  if (self->job->stage != INF_JOB_STAGE_ACTIVE && inf_array_get_table (self))
    {
      refresh (self);
      inf_job_store_put (driver->job_store, self->job, NULL);
    }
  update_soon (self);
}

/* @active: an array, before its first event */
InfArray *
inf_array_new (InfActiveJob *active)
{
  InfArray *self = g_object_new (INF_TYPE_ARRAY, NULL);

  self->active = g_object_ref (active);
  self->driver = active->driver;
  self->job = active->job;
  inf_array_placer_init (&self->placer, self->job, self->batches);
  g_signal_connect_object (self->driver, "handled", G_CALLBACK (on_handled), self, 0);
  return self;
}
