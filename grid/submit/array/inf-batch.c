#include "grid/submit/array/inf-batch.h"

#include "grid/submit/plan/inf-job-planner.h"

/* A host that runs a batch replies every second. */
#define MAX_REPORT_AGE_US (5 * G_TIME_SPAN_SECOND)
/* A turn is longer if starting the batch was slow, but other users must wait less than a minute. */
#define TURN_PER_SETUP_TIME 20
#define MIN_TURN_US (30 * G_TIME_SPAN_SECOND)
#define MAX_TURN_US (45 * G_TIME_SPAN_SECOND)
#define TURN_SPREAD_S 4
/* The first results, and the first failure, should arrive early. */
#define FIRST_TURN_US (5 * G_TIME_SPAN_SECOND)

/**
 * inf_batch_new:
 * @runner: (transfer full): of a run with hosts, or one that was saved before a restart
 * @array: must have counted the run's hosts
 */
InfBatch *
inf_batch_new (InfJobRunner *runner, const InfJob *array, const InfTaskTable *table)
{
  InfBatch *self = g_new0 (InfBatch, 1);
  InfRun *run = self->run = runner->driver->run;
  gsize size_bytes;
  gconstpointer positions = g_bytes_get_data (run->batch.positions, &size_bytes);

  self->runner = runner;
  self->is_first_turn = array->tasks.counts.n_done + array->tasks.counts.n_failed == 0;
  self->positions = g_array_new (FALSE, FALSE, sizeof (guint32));
  g_array_append_vals (self->positions, positions, size_bytes / sizeof (guint32));
  self->updated_us = g_get_monotonic_time ();
  if (run->state >= INF_JOB_RUNNING)
    self->current_from_us = self->updated_us + MAX_REPORT_AGE_US;
  for (guint i = 0; run->hosts->len > 0 && i < array->run.hosts->len; i++)
    if (inf_run_get_host (run, &((InfJobHost *)array->run.hosts->pdata[i])->peer_id)
        == run->hosts->pdata[0])
      self->host = i + 1;
  for (guint i = 0; i < self->positions->len; i++)
    if (table->rows[g_array_index (self->positions, guint32, i)].batch == run->batch.number)
      self->verdict = INF_BATCH_ACCEPTED;
  inf_batch_report_update (&self->report, &run->batch, run->log.path);
  return self;
}

void
inf_batch_free (InfBatch *self)
{
  inf_batch_report_clear (&self->report);
  g_array_unref (self->positions);
  g_object_unref (self->runner);
  g_free (self);
}

/* Returns whether its leases are closed. A batch never gets other hosts: its tasks do. */
gboolean
inf_batch_is_over (const InfBatch *self)
{
  return !inf_run_is_active (self->run);
}

/* Returns whether it may still finish tasks that count. */
gboolean
inf_batch_is_working (const InfBatch *self)
{
  return self->verdict == INF_BATCH_OPEN && !self->report.is_done;
}

/* Returns: (nullable): the task that it is running */
const InfTaskRow *
inf_batch_get_running (const InfBatch *self)
{
  return inf_batch_is_working (self) && self->report.running.state == INF_ARRAY_TASK_RUNNING
             ? &self->report.running
             : NULL;
}

/* Returns how many tasks it may still start, from the report's next place on. */
guint
inf_batch_count_unstarted (const InfBatch *self)
{
  guint n_allowed = self->run->batch.n_allowed;

  return inf_batch_is_working (self) ? n_allowed - MIN (self->report.next_place, n_allowed) : 0;
}

/* With a shared folder, the first host has all outputs. */
static gboolean
has_outputs (const InfBatch *self)
{
  const GPtrArray *hosts = self->run->hosts;

  for (guint i = 0; i < hosts->len && (i == 0 || self->run->job->spec->separate_folders); i++)
    if (!inf_result_writer_has_outputs (self->runner->driver->result_writer, self->run,
                                        hosts->pdata[i]))
      return FALSE;
  return self->run->outcome < INF_JOB_OUTCOME_RETRY && hosts->len > 0;
}

/* The files of a batch cannot be divided among its tasks, so none of those may have a result yet.
 */
static gboolean
can_count (const InfBatch *self, const InfTaskTable *table)
{
  const InfBatchReport *report = &self->report;
  const InfTaskRow *running = inf_batch_get_running (self);
  gboolean is_useful
      = report->ended->len > 0 || (running && inf_task_table_is_pending (table, running->position));

  for (guint i = 0; i < report->ended->len; i++)
    {
      InfArrayTaskState state
          = table->rows[g_array_index (report->ended, InfTaskRow, i).position].state;

      if (state == INF_ARRAY_TASK_DONE || state == INF_ARRAY_TASK_FAILED)
        return FALSE;
    }
  for (guint i = 0; !is_useful && i < inf_batch_count_unstarted (self); i++)
    is_useful = inf_task_table_is_pending (
        table, g_array_index (self->positions, guint32, report->next_place + i));
  /* The folder of an array that runs one task at a time goes on to its next batch. */
  if (!is_useful || report->is_invalid || (report->is_lossy && table->range.max_running == 1))
    return FALSE;
  if (inf_batch_is_over (self))
    return report->is_done && has_outputs (self)
           && !inf_cause_is (self->run->cause, INF_CAUSE_MISSING_SOFTWARE);
  return report->is_done || self->run->state <= INF_JOB_RUNNING
         || self->run->in_state.phase == INF_JOB_PHASE_STOPPING;
}

static const InfJobHost *
find_silent_host (const InfRun *run)
{
  const InfJobHost *first = run->state == INF_JOB_RUNNING ? run->hosts->pdata[0] : NULL;

  if (first
      && g_get_real_time () - MAX (first->seen_unix_us, run->steps[INF_JOB_RUNNING].began_unix_us)
             > MAX_REPORT_AGE_US)
    return first;
  return inf_run_get_silent_host (run);
}

/* Reads the new records, advances the durations, and discards the batch if it cannot count. */
void
inf_batch_update (InfBatch *self, const InfTaskTable *table)
{
  InfBatchReport *report = &self->report;
  const InfJobHost *silent = find_silent_host (self->run);
  guint progress = report->next_place + report->ended->len + report->is_done;
  gint64 now_us = g_get_monotonic_time (), elapsed_us = now_us - self->updated_us;

  inf_batch_report_update (report, &self->run->batch, self->run->log.path);
  gboolean has_advanced = report->next_place + report->ended->len + report->is_done != progress
                          || self->run->state != self->state;
  self->stalled_us = has_advanced ? 0 : self->stalled_us + elapsed_us;
  self->silent_us
      = silent && inf_job_planner_is_online (self->runner->driver->context, &silent->peer_id)
            ? self->silent_us + elapsed_us
            : 0;
  /* After an outage, the records take a while to arrive. */
  if (silent || (has_advanced && now_us < self->current_from_us))
    self->current_from_us = now_us + MAX_REPORT_AGE_US;
  self->is_current = now_us >= self->current_from_us;
  self->age_us = MIN (g_get_real_time () - self->run->steps[INF_JOB_LEASING].began_unix_us,
                      self->run->funded_us);
  self->state = self->run->state;
  self->updated_us = now_us;

  report->running.run_us = self->stalled_us;
  report->running.host = self->host;
  for (guint i = 0; i < report->ended->len; i++)
    {
      InfTaskRow *row = &g_array_index (report->ended, InfTaskRow, i);

      row->host = self->host;
      row->batch = self->run->batch.number;
      /* The array's log may have passed a task that was cancelled too late. */
      if (table->rows[row->position].state == INF_ARRAY_TASK_CANCELLED)
        row->log_end_bytes = 0;
    }
  if (self->verdict == INF_BATCH_OPEN && !can_count (self, table))
    self->verdict = INF_BATCH_DISCARDED;
}

static gboolean
is_turn_over (const InfBatch *self)
{
  const InfRun *run = self->run;
  gint64 setup_us
      = run->steps[INF_JOB_RUNNING].began_unix_us - run->steps[INF_JOB_LEASING].began_unix_us;
  gint64 turn_us = CLAMP (TURN_PER_SETUP_TIME * setup_us, MIN_TURN_US, MAX_TURN_US);

  /* Slots take their turns at different times, so that a sudden outage finds few between two. */
  turn_us -= run->batch.number % TURN_SPREAD_S * G_TIME_SPAN_SECOND;
  if (self->is_first_turn)
    turn_us = FIRST_TURN_US;
  return run->state == INF_JOB_RUNNING
         && inf_job_driver_get_time_in_state_us (self->runner->driver) >= turn_us;
}

/**
 * inf_batch_control:
 * @n_allowed: shortens the list to this length; 0 also interrupts the running task
 *
 * Tells the task runner which tasks are no longer wanted, and when its turn is over.
 */
void
inf_batch_control (InfBatch *self, const InfTaskTable *table, guint n_allowed)
{
  InfJobBatch *controls = &self->run->batch;
  g_autoptr (GArray) skipped = g_array_new (FALSE, FALSE, sizeof (guint32));
  guint32 place = self->report.next_place - (inf_batch_get_running (self) ? 1 : 0);

  if (!inf_batch_is_working (self))
    return;
  n_allowed = MIN (n_allowed, controls->n_allowed);
  for (;
       place < MAX (n_allowed, self->report.next_place) && skipped->len < INF_JOB_BATCH_MAX_SKIPPED;
       place++)
    if (n_allowed == 0
        || !inf_task_table_is_pending (table, g_array_index (self->positions, guint32, place)))
      g_array_append_val (skipped, place);
  n_allowed = MIN (n_allowed, place);

  g_autoptr (GBytes) old = controls->skipped;
  gboolean is_shorter = n_allowed < controls->n_allowed;
  controls->skipped = g_bytes_new (skipped->data, skipped->len * sizeof place);
  controls->n_allowed = n_allowed;
  gboolean is_revoked = controls->ends_turn && self->keeps_slot;
  controls->ends_turn = !self->keeps_slot && is_turn_over (self);
  if (is_shorter)
    inf_job_driver_save (self->runner->driver, NULL);
  if (self->run->state == INF_JOB_RUNNING
      && (is_shorter || is_revoked
          || (skipped->len > 0 && !(old && g_bytes_equal (old, controls->skipped)))))
    inf_job_hosts_send_status (self->runner->hosts);
}

/* Ends the batch early. It still delivers the tasks that have ended, unless it is discarded. With
 * @is_final, it does not wait for a silent host. This may be called repeatedly. */
void
inf_batch_stop (InfBatch *self, gboolean is_final)
{
  const InfRun *run = self->run;
  InfJobDriver *driver = self->runner->driver;

  if (inf_batch_is_over (self) || run->state == INF_JOB_SETTLING
      || run->in_state.phase == INF_JOB_PHASE_STOPPING)
    return;
  if (inf_run_get_silent_host (run) && (self->verdict == INF_BATCH_DISCARDED || is_final))
    inf_job_driver_handle (driver, &(InfJobEvent){ .type = INF_JOB_EVENT_SILENCE_EXPIRED });
  /* The end of a runner that has finished is about to arrive, with the reason. */
  else if (run->state == INF_JOB_RUNNING && self->report.is_done
           && (self->stalled_us < MAX_REPORT_AGE_US || inf_run_get_silent_host (run)))
    return;
  else if (self->verdict == INF_BATCH_DISCARDED
           || (run->state <= INF_JOB_RUNNING && run->outcome == INF_JOB_OUTCOME_NONE))
    inf_job_driver_cancel (driver, NULL);
}
