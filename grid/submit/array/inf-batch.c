#include "grid/submit/array/inf-batch.h"

#include "common/inf-picture-name.h"
#include "common/inf-sanitize.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/submit/collect/inf-lookup-reader.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "grid/submit/result/inf-run-outputs.h"
#include "libinfinity/spec/inf-job-folder.h"

#define MAX_LABEL_BYTES 200
/* A host that runs a batch replies every second. */
#define MAX_REPORT_AGE_US (5 * G_TIME_SPAN_SECOND)
/* A slice is longer if starting the batch was slow, but other users must wait less than a minute.
 */
#define SLICE_PER_SETUP_TIME 20
#define MIN_SLICE_US (10 * G_TIME_SPAN_SECOND)
#define MAX_SLICE_US (45 * G_TIME_SPAN_SECOND)
/* Missing software is only searched for at the end of a batch, so that should come soon. */
#define MISSING_SOFTWARE_SLICE_US (5 * G_TIME_SPAN_SECOND)
/* The pause before the next savepoint is downloaded. It is longer if the last merge was slow. */
#define DOWNLOAD_PAUSE_US (3 * G_TIME_SPAN_SECOND)
#define PAUSE_PER_MERGE_TIME 10
#define MAX_PAUSE_US (30 * G_TIME_SPAN_SECOND)
/* How long a halted batch may take to finish or repeat its unsaved tasks. */
#define HALT_GRACE_US (10 * G_TIME_SPAN_SECOND)
/* During that time, the task beyond the end of its list is interrupted once it has run this
 * long. */
#define HALT_MAX_TASK_US G_TIME_SPAN_SECOND

/* Returns how many ended tasks the outputs in @statement, a signed #InfLeaseOutputs, cover. That is
 * 0 if the batch's report does not confirm them.
 * @is_final: whether @statement may describe the final outputs, and not only a savepoint */
static guint
count_tasks_in_statement (const InfBatch *self, GBytes *statement, gboolean is_final)
{
  g_autoptr (InfLeaseOutputs) outputs
      = inf_signed_decode (&inf_lease_outputs_type, statement, NULL);

  if (!outputs)
    return 0;
  if (outputs->is_savepoint)
    return outputs->n_tasks <= self->report.n_saved ? outputs->n_tasks : 0;
  return is_final && self->report.is_done ? self->report.ended->len : 0;
}

/* Returns how many ended tasks the downloaded savepoint covers. There must be one. */
static guint
count_downloaded_tasks (const InfBatch *self)
{
  g_assert (self->downloaded != NULL);
  return count_tasks_in_statement (self, self->savepoint.statement, FALSE);
}

/* Restores the number of committed tasks after a restart. */
static void
recover (InfBatch *self, const InfTaskTable *table)
{
  for (guint i = 0; i < self->report.ended->len; i++)
    {
      guint position = inf_batch_get_ended (self, i)->position;

      if (table->rows[position].batch == self->run->batch.number)
        self->n_committed = i + 1;
    }
  /* The array merges what is left before it commits anything else. */
  self->n_merged_tasks = self->n_committed;
}

/* Returns the number that #InfTaskRow uses for the first host of @run, or 0. */
static guint16
find_host_number (const InfRun *run, const InfJob *array)
{
  guint16 number = 0;

  if (run->hosts->len == 0)
    return 0;
  for (guint i = 0; i < array->tasks.hosts->len; i++)
    {
      const InfJobHost *host = array->tasks.hosts->pdata[i];

      if (inf_run_get_host (run, &host->peer_id) == run->hosts->pdata[0])
        number = i + 1;
    }
  return number;
}

/**
 * inf_batch_new:
 * @runner: (transfer full): of a run with hosts, or one that was saved before a restart
 * @array: must have counted the run's hosts
 */
InfBatch *
inf_batch_new (InfJobRunner *runner, const InfJob *array, const InfTaskTable *table)
{
  InfBatch *self = g_new0 (InfBatch, 1);
  InfRun *run = runner->driver->run;
  gsize size_bytes;
  gconstpointer positions = g_bytes_get_data (run->batch.positions, &size_bytes);

  self->runner = runner;
  self->run = run;
  self->positions = g_array_new (FALSE, FALSE, sizeof (guint32));
  g_array_append_vals (self->positions, positions, size_bytes / sizeof (guint32));
  self->updated_us = g_get_monotonic_time ();
  if (run->state >= INF_JOB_RUNNING)
    self->current_from_us = self->updated_us + MAX_REPORT_AGE_US;
  self->host = find_host_number (run, array);
  self->next_download_us = self->updated_us + DOWNLOAD_PAUSE_US;
  inf_batch_report_update (&self->report, &run->batch, run->log.path);
  recover (self, table);
  return self;
}

void
inf_batch_free (InfBatch *self)
{
  g_cancellable_cancel (self->download);
  g_clear_object (&self->download);
  g_clear_object (&self->downloaded);
  g_bytes_unref (self->savepoint.outputs);
  inf_batch_report_clear (&self->report);
  g_array_unref (self->positions);
  g_object_unref (self->runner);
  g_free (self);
}

/* Returns whether its leases are closed. That is final: unlike a plain job, a batch is not retried
 * on other hosts. Its remaining tasks go to new batches. */
gboolean
inf_batch_is_over (const InfBatch *self)
{
  return !inf_run_is_active (self->run);
}

/* Returns whether it may still finish tasks that count. */
gboolean
inf_batch_is_working (const InfBatch *self)
{
  if (self->verdict != INF_BATCH_OPEN || self->report.is_done)
    return FALSE;
  return self->run->state <= INF_JOB_RUNNING || self->run->in_state.phase == INF_JOB_PHASE_STOPPING;
}

/* Returns whether one of its hosts has stopped replying, or has suspended it. */
gboolean
inf_batch_is_silent (const InfBatch *self)
{
  return self->silent_us > 0;
}

/* Returns the position in the array of the task at @place in its list. */
guint
inf_batch_get_position (const InfBatch *self, guint place)
{
  return g_array_index (self->positions, guint32, place);
}

/* Returns one of the tasks that it has reported as ended, in their order. */
const InfTaskRow *
inf_batch_get_ended (const InfBatch *self, guint index)
{
  g_assert (index < self->report.ended->len);
  return &g_array_index (self->report.ended, InfTaskRow, index);
}

/* Returns: (nullable): the task that it is running */
const InfTaskRow *
inf_batch_get_running (const InfBatch *self)
{
  if (!inf_batch_is_working (self) || self->report.running.state != INF_ARRAY_TASK_RUNNING)
    return NULL;
  return &self->report.running;
}

/* Returns how many tasks it may still start, from the report's next place on. */
guint
inf_batch_count_unstarted (const InfBatch *self)
{
  guint n_allowed = self->run->batch.n_allowed;

  if (!inf_batch_is_working (self) || self->report.next_place >= n_allowed)
    return 0;
  return n_allowed - self->report.next_place;
}

/* Returns whether the final outputs have been downloaded. */
static gboolean
has_outputs (const InfBatch *self)
{
  InfResultWriter *writer = self->runner->driver->result_writer;
  const GPtrArray *hosts = self->run->hosts;
  /* With a shared folder, the first host has all outputs. */
  guint n_sources = self->run->job->spec->separate_folders ? hosts->len : 1;

  if (hosts->len == 0 || self->run->outcome >= INF_JOB_OUTCOME_RETRY)
    return FALSE;
  for (guint i = 0; i < n_sources; i++)
    if (!inf_result_writer_has_outputs (writer, self->run, hosts->pdata[i]))
      return FALSE;
  return TRUE;
}

/* Returns how many ended tasks the final outputs of a batch that is over cover. */
static guint
count_final_tasks (const InfBatch *self)
{
  if (!has_outputs (self) || inf_cause_is (self->run->cause, INF_CAUSE_MISSING_SOFTWARE))
    return 0;

  g_autoptr (GBytes) statement
      = inf_job_store_get_statement (self->runner->driver->job_store, self->run, FALSE);
  return statement ? count_tasks_in_statement (self, statement, TRUE) : 0;
}

/* Returns whether another batch has committed one of its uncommitted tasks. */
static gboolean
has_duplicate (const InfBatch *self, const InfTaskTable *table)
{
  for (guint i = MAX (self->n_committed, self->run->batch.n_prior); i < self->report.ended->len;
       i++)
    {
      InfArrayTaskState state = table->rows[inf_batch_get_ended (self, i)->position].state;

      if (state == INF_ARRAY_TASK_DONE || state == INF_ARRAY_TASK_FAILED)
        return TRUE;
    }
  return FALSE;
}

/* Returns whether it has uncommitted results, or is yet to finish a task that needs one. */
static gboolean
is_useful (const InfBatch *self, const InfTaskTable *table)
{
  const InfTaskRow *running = inf_batch_get_running (self);
  guint n_unstarted = inf_batch_count_unstarted (self);

  if (self->report.ended->len > self->n_committed)
    return TRUE;
  if (running && inf_task_table_is_pending (table, running->position))
    return TRUE;
  for (guint i = 0; i < n_unstarted; i++)
    if (inf_task_table_is_pending (table,
                                   inf_batch_get_position (self, self->report.next_place + i)))
      return TRUE;
  return FALSE;
}

/* Returns whether more of its tasks may ever be committed. */
static gboolean
may_commit_more (const InfBatch *self, const InfTaskTable *table)
{
  const InfBatchReport *report = &self->report;

  /* The outputs don't show which task wrote them, so a task that another batch has committed cannot
   * be left out. None of the uncommitted tasks can be committed then. */
  if (report->is_invalid || has_duplicate (self, table) || !is_useful (self, table))
    return FALSE;
  if (inf_batch_is_over (self))
    return self->n_final > self->n_committed;
  return inf_batch_is_working (self) || report->is_done || report->n_saved > self->n_committed;
}

/* Returns: (nullable): a host that does not reply. The first host sends the report every second, so
 *   it counts as silent sooner than the others */
static const InfJobHost *
find_silent_host (const InfRun *run)
{
  if (run->state == INF_JOB_RUNNING)
    {
      const InfJobHost *first = run->hosts->pdata[0];
      gint64 seen_unix_us
          = MAX (first->seen_unix_us, run->state_times[INF_JOB_RUNNING].began_unix_us);

      if (g_get_real_time () - seen_unix_us > MAX_REPORT_AGE_US)
        return first;
    }
  return inf_run_get_silent_host (run);
}

/* Returns: (nullable): the client for the first host, while the batch is running */
static InfLeaseClient *
get_client (const InfBatch *self)
{
  if (self->run->state != INF_JOB_RUNNING)
    return NULL;
  return inf_lease_clients_get_client (self->runner->hosts, self->run->hosts->pdata[0]);
}

/* Returns a number that changes when a task starts or ends, and when the runner is done. */
static guint
measure_progress (const InfBatchReport *report)
{
  guint n_events = report->next_place + report->ended->len;

  return report->is_done ? n_events + 1 : n_events;
}

/* Returns whether the records from the time of an outage are still arriving. */
static gboolean
is_catching_up (const InfBatch *self, gint64 now_us)
{
  if (now_us >= self->current_from_us)
    return FALSE;
  InfLeaseClient *client = get_client (self);
  return client && !inf_lease_client_has_caught_up (client);
}

/* Updates the durations in #InfBatch, and whether the report is current.
 * @has_advanced: see #InfBatch.stalled_us */
static void
update_times (InfBatch *self, gboolean has_advanced)
{
  const InfJobHost *silent = find_silent_host (self->run);
  gint64 leased_unix_us = self->run->state_times[INF_JOB_LEASING].began_unix_us;
  gint64 now_us = g_get_monotonic_time ();
  gint64 elapsed_us = now_us - self->updated_us;
  gboolean is_suspended = inf_run_get_suspended_host (self->run) != NULL;

  if (has_advanced)
    self->stalled_us = 0;
  else if (!is_suspended)
    self->stalled_us += elapsed_us;

  /* The report of a suspended batch stays current, so its saved tasks are still downloaded. */
  gboolean is_absent = is_suspended;
  if (silent)
    is_absent
        = inf_job_planner_can_blame_silent_host (self->runner->driver->context, &silent->peer_id);
  if (is_absent)
    self->silent_us += elapsed_us;
  else
    self->silent_us = 0;

  if (silent || is_catching_up (self, now_us))
    self->current_from_us = now_us + MAX_REPORT_AGE_US;
  self->is_current = now_us >= self->current_from_us;
  self->age_us = CLAMP (g_get_real_time () - leased_unix_us - self->run->suspension.total_us, 0,
                        self->run->funded_us);
  self->updated_us = now_us;
}

/* Reads the new records, advances the durations, and discards the batch if no more of its tasks can
 * be committed. */
void
inf_batch_update (InfBatch *self, const InfTaskTable *table)
{
  InfBatchReport *report = &self->report;
  guint progress = measure_progress (report);

  inf_batch_report_update (report, &self->run->batch, self->run->log.path);
  gboolean has_transferred = self->run->in_state.n_advances != self->n_advances;
  gboolean has_advanced
      = measure_progress (report) != progress || self->run->state != self->state || has_transferred;
  update_times (self, has_advanced);
  self->state = self->run->state;
  self->n_advances = self->run->in_state.n_advances;

  report->running.run_us = self->stalled_us;
  report->running.host = self->host;
  for (guint i = 0; i < report->ended->len; i++)
    {
      InfTaskRow *row = &g_array_index (report->ended, InfTaskRow, i);

      row->host = self->host;
      row->batch = self->run->batch.number;
      /* This task ended although it was cancelled. The array's log is in task order and may already
       * be beyond it, so its output is dropped. */
      if (table->rows[row->position].state == INF_ARRAY_TASK_CANCELLED)
        row->log_end_bytes = 0;
    }
  /* Count only once: it reads the lists of outputs, which can have megabytes. */
  if (self->verdict == INF_BATCH_OPEN && self->n_final == 0 && inf_batch_is_over (self))
    self->n_final = count_final_tasks (self);
  if (self->verdict == INF_BATCH_OPEN && !may_commit_more (self, table))
    self->verdict = INF_BATCH_DISCARDED;
}

/* Counts the failures among the ended tasks from @start up to @end. */
guint
inf_batch_count_failed (const InfBatch *self, guint start, guint end)
{
  guint n = 0;

  for (guint i = start; i < end; i++)
    if (inf_batch_get_ended (self, i)->state == INF_ARRAY_TASK_FAILED)
      n++;
  return n;
}

/* Returns whether the search for software at the batch's end may make its tasks run again. */
static gboolean
may_lack_software (const InfBatch *self)
{
  InfJobLog *log = self->runner->streams->log;
  gboolean has_succeeded = self->report.n_failed == 0;

  if (inf_run_may_lack_missed (self->run))
    return TRUE;
  if (!log)
    return FALSE;
  g_auto (GStrv) missing = inf_missing_messages_list (inf_job_log_get_missing (log), has_succeeded);
  return missing && missing[0] && inf_job_spec_can_add_software (self->run->job->spec);
}

static void
on_downloaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfBatch *self = user_data;
  g_autoptr (InfFileList) files
      = inf_lease_client_collect_finish (INF_LEASE_CLIENT (source), result, NULL);

  /* Only inf_batch_free() cancels the download, so @self is invalid then. */
  if (g_cancellable_is_cancelled (g_task_get_cancellable (G_TASK (result))))
    return;
  g_assert (self->download != NULL);
  g_clear_object (&self->download);
  self->downloaded_us = g_get_monotonic_time ();
  self->next_download_us = self->downloaded_us + DOWNLOAD_PAUSE_US;
  /* The error is ignored. If it lasts, the download of the final outputs reports it. */
  if (!files)
    return;
  g_set_object (&self->downloaded, result);
  g_bytes_unref (self->savepoint.outputs);
  self->savepoint = (InfJobPart){
    .job_id = self->run->id_text,
    .host = *inf_lease_client_get_host_id (INF_LEASE_CLIENT (source)),
    .run_number = self->run->number,
    .outputs = inf_file_list_encode (files),
    .statement = inf_lease_client_get_savepoint (result),
    .kind = INF_JOB_PART_COPY,
  };
}

static void
download_savepoint (InfBatch *self, InfLeaseClient *client)
{
  inf_lease_client_collect_async (client, self->run, NULL, self->download, on_downloaded, self);
}

static void
on_lookups_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfBatch *self = user_data;

  /* As in on_downloaded(). */
  if (g_cancellable_is_cancelled (g_task_get_cancellable (G_TASK (result))))
    return;
  InfLeaseClient *client = get_client (self);
  if (client)
    download_savepoint (self, client);
  else
    g_clear_object (&self->download);
}

/* Starts to download the latest savepoint of a working batch, if that is due. */
void
inf_batch_download (InfBatch *self)
{
  InfLeaseClient *client = get_client (self);

  if (!client || !self->is_current || self->download)
    return;
  guint n_present = self->downloaded ? count_downloaded_tasks (self) : self->n_committed;
  if (self->report.n_saved <= n_present || g_get_monotonic_time () < self->next_download_us)
    return;
  /* The last savepoint must be accepted first. */
  if (inf_batch_must_merge (self) || inf_batch_count_acceptable (self) > 0)
    return;

  self->download = g_cancellable_new ();
  /* Once early failures are committed, missing software can no longer make them run again. */
  if (inf_batch_report_has_failed_early (&self->report, self->run))
    inf_lookup_reader_run_async (self->runner->driver, client, self->download, on_lookups_read,
                                 self);
  else
    download_savepoint (self, client);
}

/**
 * inf_batch_count_acceptable:
 * @self: just updated
 *
 * Decides whether the downloaded savepoint, or the final outputs, can be accepted now.
 *
 * Returns: how many ended tasks would then be committed in all; 0 to wait
 */
guint
inf_batch_count_acceptable (const InfBatch *self)
{
  guint n_tasks = 0;

  if (self->verdict != INF_BATCH_OPEN)
    return 0;
  if (inf_batch_is_over (self))
    n_tasks = self->n_final;
  else if (self->downloaded && self->run->state == INF_JOB_RUNNING && !may_lack_software (self))
    n_tasks = count_downloaded_tasks (self);
  return n_tasks > self->n_committed ? n_tasks : 0;
}

static GArray *
copy_ended (const InfBatch *self, guint start, guint end)
{
  GArray *rows = g_array_copy (self->report.ended);

  g_array_set_size (rows, end);
  g_array_remove_range (rows, 0, start);
  return rows;
}

/* Returns: (transfer full): the value of the ended task at @index */
static char *
label_task (const InfBatch *self, const InfTaskTable *table, guint index)
{
  guint position = inf_batch_get_ended (self, index)->position;

  if (table->values)
    return inf_sanitize_line (table->values[position], -1, MAX_LABEL_BYTES);
  return g_strdup_printf ("%u", inf_task_table_get_index (table, position));
}

/* Returns: (transfer full) (element-type InfFileWriters): what the report says about the files of
 *   the first @n_tasks ended tasks */
static GPtrArray *
list_writers (const InfBatch *self, const InfTaskTable *table, guint n_tasks)
{
  const char *project_dir = inf_job_spec_get_project_dir (self->run->job->spec);
  g_autoptr (GHashTable) by_path = g_hash_table_new (g_str_hash, g_str_equal);
  GPtrArray *list = inf_record_list_new ();

  for (guint i = 0; i < self->report.writes->len; i++)
    {
      InfTaskWrite *write = self->report.writes->pdata[i];
      InfFileWriters *writers = g_hash_table_lookup (by_path, write->path);

      if (write->index >= n_tasks)
        break;
      if (writers)
        g_clear_pointer (&writers->task, g_free);
      else
        {
          writers = inf_record_new (&inf_file_writers_type);
          inf_set_string (&writers->path, inf_job_path_from_absolute (project_dir, write->path));
          if (inf_is_picture_name (write->path))
            writers->task = label_task (self, table, write->index);
          g_hash_table_insert (by_path, write->path, writers);
          g_ptr_array_add (list, writers);
        }
      writers->has_failed |= write->has_failed;
      writers->has_finished |= write->has_finished;
    }
  return list;
}

/**
 * inf_batch_decide:
 * @n_tasks: from inf_batch_count_acceptable()
 * @carries_over: whether later batches start with the outputs
 * @error: an error from the job store
 *
 * Returns: (transfer full) (nullable): the outputs of the uncommitted ones among those tasks. Pass
 *   them to inf_batch_accept() before the main loop runs again, or free them
 */
InfJobCommit *
inf_batch_decide (InfBatch *self, const InfTaskTable *table, guint n_tasks, gboolean carries_over,
                  GError **error)
{
  g_autoptr (GPtrArray) writers = list_writers (self, table, n_tasks);
  const InfJobPart *savepoint = inf_batch_is_over (self) ? NULL : &self->savepoint;

  return inf_run_outputs_decide_tasks (self->runner->driver->job_store, self->run, savepoint,
                                       writers, carries_over, error);
}

/* Commits @n_tasks with their @outputs, from inf_batch_decide(). The error is the job store's. */
gboolean
inf_batch_accept (InfBatch *self, InfTaskTable *table, guint n_tasks, InfJobCommit *outputs,
                  GError **error)
{
  g_assert (self->verdict == INF_BATCH_OPEN);
  g_assert (n_tasks > self->n_committed);
  g_assert (n_tasks <= self->report.ended->len);

  g_autoptr (GArray) rows = copy_ended (self, self->n_committed, n_tasks);
  if (!inf_task_table_commit (table, rows, outputs, error))
    return FALSE;
  inf_result_writer_note_commit (self->runner->driver->result_writer, outputs);
  self->n_committed = n_tasks;
  if (inf_batch_is_over (self))
    self->verdict = INF_BATCH_ACCEPTED;
  return TRUE;
}

/* Returns whether it has committed tasks whose outputs are not merged. */
gboolean
inf_batch_must_merge (const InfBatch *self)
{
  return self->n_merged_tasks < self->n_committed;
}

/* Notes that the outputs of all its committed tasks are merged. */
void
inf_batch_note_merged (InfBatch *self)
{
  self->n_merged_tasks = self->n_committed;
  if (self->downloaded_us > 0)
    {
      gint64 merge_us = g_get_monotonic_time () - self->downloaded_us;

      self->next_download_us += MIN (PAUSE_PER_MERGE_TIME * merge_us, MAX_PAUSE_US);
    }
}

/* Lets its uncommitted tasks run again. */
void
inf_batch_discard (InfBatch *self)
{
  self->verdict = INF_BATCH_DISCARDED;
}

/* Sets whether another job of this node waits for slots. */
void
inf_batch_set_contended (InfBatch *self, gboolean is_contended)
{
  self->is_contended = is_contended;
}

/* Returns whether it should end after its running task. A slice ends if others wait for its slots,
 * or if only its end can return results or find missing software. */
static gboolean
is_slice_over (const InfBatch *self)
{
  const InfRun *run = self->run;
  gint64 setup_us = run->state_times[INF_JOB_RUNNING].began_unix_us
                    - run->state_times[INF_JOB_LEASING].began_unix_us;
  gint64 slice_us = CLAMP (SLICE_PER_SETUP_TIME * setup_us, MIN_SLICE_US, MAX_SLICE_US);
  gboolean is_contended = self->is_contended;
  gboolean can_save = run->hosts->len == 1 || !run->job->spec->separate_folders;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfLeaseClient *client
          = inf_lease_clients_get_client (self->runner->hosts, run->hosts->pdata[i]);

      if (client && inf_lease_client_is_contended (client))
        is_contended = TRUE;
    }
  if (may_lack_software (self))
    slice_us = MISSING_SOFTWARE_SLICE_US;
  else if (!is_contended && can_save)
    return FALSE;
  return run->state == INF_JOB_RUNNING
         && inf_run_driver_get_time_in_state_us (self->runner->driver) - run->suspension.total_us
                >= slice_us;
}

/* The array controls a working batch through the length of its list (n_allowed), which only ever
 * shrinks, and the places to skip. Skipping the running task interrupts it. The host then returns
 * to its last savepoint, and repeats the tasks that have ended since: the unsaved ones.
 *
 *   WORKING ──inf_batch_halt(), with unsaved tasks──▶ FINISHING
 *      │ inf_batch_halt(), without                        │ HALT_GRACE_US has passed
 *      └─────────────────────▶ HALTED ◀───────────────────┘
 *
 * WORKING: halted_us is 0. Only tasks that are no longer pending are skipped.
 * FINISHING: halted_us is set, and the list ends before the task that was running then. That task
 *   is interrupted after HALT_MAX_TASK_US. The unsaved ones stay listed, so they can be repeated.
 * HALTED: n_allowed is 0, and the running task is interrupted at once.
 *
 * An array that is stopping calls inf_batch_stop() instead of entering HALTED. */

/* Returns whether a halt would leave the batch time to save its unsaved tasks (FINISHING). */
gboolean
inf_batch_may_finish (const InfBatch *self)
{
  if (self->halted_us == 0)
    return self->is_current && self->report.ended->len > self->report.n_saved;
  return self->run->batch.n_allowed > 0 && self->updated_us < self->halted_us + HALT_GRACE_US;
}

/* Returns the place of the running task, or else of the next one. */
static guint
get_current_place (const InfBatch *self)
{
  if (!inf_batch_get_running (self))
    return self->report.next_place;
  g_assert (self->report.next_place > 0);
  return self->report.next_place - 1;
}

/* Appends the places that the runner must skip or interrupt to @skipped. Returns the length of the
 * list that it may use, which is less than @n_allowed if there are too many to skip. */
static guint
list_skipped (const InfBatch *self, const InfTaskTable *table, guint n_allowed, GArray *skipped)
{
  gboolean is_halted = n_allowed == 0;
  gboolean is_finishing_slowly = self->halted_us > 0 && self->stalled_us > HALT_MAX_TASK_US;
  gboolean interrupts = is_halted || is_finishing_slowly;
  guint end = MAX (n_allowed, self->report.next_place);
  guint32 place = MAX (get_current_place (self), self->run->batch.n_prior);

  for (; place < end && skipped->len < INF_JOB_BATCH_MAX_SKIPPED; place++)
    {
      gboolean is_interrupted = interrupts && place >= n_allowed;

      if (is_interrupted
          || !inf_task_table_is_pending (table, inf_batch_get_position (self, place)))
        g_array_append_val (skipped, place);
    }
  return MIN (n_allowed, place);
}

/* Tells the task runner to use at most @max_length places of its list, which tasks are no longer
 * wanted, and whether its slice is over. */
static void
send_controls (InfBatch *self, const InfTaskTable *table, guint max_length)
{
  InfJobBatch *controls = &self->run->batch;
  g_autoptr (GArray) skipped = g_array_new (FALSE, FALSE, sizeof (guint32));

  if (!inf_batch_is_working (self))
    return;
  guint n_allowed = list_skipped (self, table, MIN (max_length, controls->n_allowed), skipped);
  /* The tasks beyond the limit may already be in another batch. */
  g_assert (n_allowed <= controls->n_allowed);

  g_autoptr (GBytes) old_skipped = controls->skipped;
  gboolean is_shorter = n_allowed < controls->n_allowed;
  controls->skipped = g_bytes_new (skipped->data, skipped->len * sizeof (guint32));
  controls->n_allowed = n_allowed;
  controls->ends_slice = is_slice_over (self);
  if (is_shorter)
    inf_run_driver_save (self->runner->driver, NULL);
  if (is_shorter && self->run->state == INF_JOB_RUNNING)
    self->shortened_unix_us = g_get_real_time ();

  gboolean skips_same = old_skipped && g_bytes_equal (old_skipped, controls->skipped);
  gboolean has_changed = is_shorter || (skipped->len > 0 && !skips_same);
  if (has_changed && self->run->state == INF_JOB_RUNNING)
    inf_lease_clients_send_status (self->runner->hosts);
}

/* Tells the task runner which tasks are no longer wanted, and whether its slice is over. */
void
inf_batch_update_controls (InfBatch *self, const InfTaskTable *table)
{
  send_controls (self, table, self->run->batch.n_allowed);
}

/* Updates the controls, and cuts the list to at most @n_allowed tasks, which must be positive. */
void
inf_batch_shorten (InfBatch *self, const InfTaskTable *table, guint n_allowed)
{
  send_controls (self, table, n_allowed);
}

/* Returns %FALSE if the host of a running batch may have missed the last cut of its list. */
gboolean
inf_batch_knows_its_length (const InfBatch *self)
{
  if (self->run->state != INF_JOB_RUNNING || !inf_batch_is_working (self))
    return TRUE;
  InfLeaseClient *client = get_client (self);
  if (!client || !self->is_current)
    return FALSE;
  /* A cut in the future means that the clock has been set back since. */
  return inf_lease_client_get_seen_unix_us (client) > self->shortened_unix_us
         || self->shortened_unix_us > g_get_real_time ();
}

/* Makes the batch end as soon as its unsaved tasks allow. Call this at each update from then on. */
void
inf_batch_halt (InfBatch *self, const InfTaskTable *table)
{
  if (!inf_batch_is_working (self))
    return;
  if (!inf_batch_may_finish (self))
    send_controls (self, table, 0);
  else if (self->halted_us == 0)
    {
      self->halted_us = self->updated_us;
      send_controls (self, table, get_current_place (self));
    }
  else
    inf_batch_update_controls (self, table);
}

/* Ends the batch early. It still returns the tasks that are saved, unless it is discarded. With
 * @is_final, it does not wait for a silent host. This may be called repeatedly. */
void
inf_batch_stop (InfBatch *self, gboolean is_final)
{
  const InfRun *run = self->run;
  InfRunDriver *driver = self->runner->driver;

  if (inf_batch_is_over (self) || run->state == INF_JOB_SETTLING
      || run->in_state.phase == INF_JOB_PHASE_STOPPING)
    return;

  gboolean has_silent_host = inf_run_get_silent_host (run) != NULL;
  gboolean is_discarded = self->verdict == INF_BATCH_DISCARDED;
  if (has_silent_host && (is_discarded || is_final))
    {
      inf_run_driver_handle (driver, &(InfJobEvent){ .type = INF_JOB_EVENT_WAIT_EXPIRED });
      return;
    }

  /* If the task runner has finished, the host is about to report its exit and the reason.
   * Cancelling now would hide that. */
  gboolean has_finished = run->state == INF_JOB_RUNNING && self->report.is_done;
  gboolean is_exiting = self->stalled_us < MAX_REPORT_AGE_US && !inf_run_get_suspended_host (run);
  if (has_finished && (is_exiting || has_silent_host))
    return;

  /* A run that is already ending is left to download its outputs, unless nobody wants them. */
  gboolean is_ending = run->state > INF_JOB_RUNNING || run->outcome != INF_JOB_OUTCOME_NONE;
  if (is_discarded || !is_ending)
    inf_run_driver_cancel (driver, INF_CAUSE_NONE);
}
