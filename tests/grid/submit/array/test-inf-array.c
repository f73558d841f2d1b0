#include "grid/submit/array/inf-array-log.h"
#include "grid/submit/array/inf-task-pool.h"
#include "grid/submit/job/inf-job-status.h"
#include "tests/isolated-dirs.h"

#include <string.h>

#define SECOND G_TIME_SPAN_SECOND

typedef struct
{
  InfJobStore *store;
  InfJob *array;
  InfTaskTable *table;
  GPtrArray *batches;
} Fixture;

static void
batch_free (gpointer data)
{
  g_autofree InfBatch *batch = data;

  inf_batch_report_clear (&batch->report);
  g_array_unref (batch->positions);
  inf_record_unref (batch->run);
}

static void
reload (Fixture *f)
{
  g_clear_pointer (&f->table, inf_task_table_free);
  f->table = inf_task_table_load (f->store, f->array, NULL);
  g_assert_nonnull (f->table);
}

static void
set_up (Fixture *f, gconstpointer indices)
{
  g_autofree char *path = g_build_filename (g_get_home_dir (), "jobs.db", NULL);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/bin/true");

  isolated_dirs_set_up (NULL, NULL);
  g_assert_no_errno (g_mkdir_with_parents (g_get_home_dir (), 0700));
  spec->array = g_strdup (indices);
  f->store = inf_job_store_open (path, NULL);
  f->array = inf_job_new ((guint8[INF_JOB_ID_SIZE_BYTES]){ 1 }, "sim-1", spec, 1);
  f->batches = g_ptr_array_new_with_free_func (batch_free);
  g_assert_true (inf_task_table_create (f->store, f->array, NULL, NULL));
  reload (f);
}

static void
tear_down (Fixture *f, gconstpointer indices)
{
  g_ptr_array_unref (f->batches);
  inf_task_table_free (f->table);
  inf_record_unref (f->array);
  inf_job_store_unref (f->store);
}

static void
receive (InfBatch *batch, const char *log, gssize size_bytes)
{
  g_assert_true (g_file_set_contents_full (batch->run->log.path, log, size_bytes, 0, 0600, NULL));
  inf_batch_report_update (&batch->report, &batch->run->batch, batch->run->log.path);
}

/* Adds a running batch with the positions from @first to @last, whose runner has printed @log. */
static InfBatch *
add_batch (Fixture *f, guint32 first, guint32 last, const char *log)
{
  InfBatch *batch = g_new0 (InfBatch, 1);

  batch->positions = g_array_new (FALSE, FALSE, sizeof first);
  for (; first <= last; first++)
    g_array_append_val (batch->positions, first);
  batch->run = inf_run_new_batch ((guint8[INF_JOB_ID_SIZE_BYTES]){ 2, f->batches->len }, f->array,
                                  f->batches->len + 1, batch->positions, G_TIME_SPAN_DAY);
  batch->run->log.path = g_build_filename (g_get_home_dir (), batch->run->id_text, NULL);
  batch->run->state = INF_JOB_RUNNING;
  g_ptr_array_add (batch->run->hosts, inf_job_host_new (&(InfPeerId){ 0 }, "oak", 1, 1000));
  batch->is_current = TRUE;
  receive (batch, log, -1);
  g_ptr_array_add (f->batches, batch);
  return batch;
}

static void
test_report_arrives_in_pieces (Fixture *f, gconstpointer indices)
{
  const char *log = "@task start 0\n@task out 11\n@task done\n\n@task err 2\nno\n@task end 0 7\n"
                    "@task start 2\n@task timeout 0 9\n@task save\n@task ~\n"
                    "@task start 3\n@task end 1 5\n@ta~\n~\n@task reset\n"
                    "@task start 3\n@task undone 5\n@task reset\n@task done\n";
  InfBatch *batch = add_batch (f, 0, 3, "");

  for (gssize n = 1; log[n - 1]; n++)
    {
      g_assert_false (batch->report.is_done);
      receive (batch, log, n);
    }
  g_assert_true (batch->report.is_done);
  g_assert_cmpuint (batch->report.ended->len, ==, 2);
  g_assert_cmpint (batch->report.discarded_us, ==, 10);

  const InfTaskRow *rows = (InfTaskRow *)batch->report.ended->data;
  g_autoptr (GBytes) output
      = inf_array_log_read_task (f->array, rows, batch->run->log.path, 6, NULL);
  g_assert_cmpmem (g_bytes_get_data (output, NULL), g_bytes_get_size (output), "done\nno", 7);
  g_assert_cmpuint (rows[1].position, ==, 2);
  g_assert_cmpuint (rows[1].state, ==, INF_ARRAY_TASK_FAILED);
}

static void
test_false_reports_are_invalid (Fixture *f, gconstpointer indices)
{
  static const char *const logs[] = {
    "@task start 4\n",
    "@task start -1\n",
    "@task start\n",
    "@task end 0 1\n",
    "hello\n",
    "@task start 0\n@task save\n",
    "@task start 0\n@task killed 65537\n",
    "@task start 0\n@task end 0 1\n@task save\n@task reset\n@task start 0\n",
    "@task start 0\n@task done\n",
    "@task start 0\n@task start 1\n",
    "@task start 0\n@task end 256 1\n",
    "@task start 0\n@task out 65537\n",
    "@task start 1\n@task end 0 1\n@task start 1\n",
  };

  for (guint i = 0; i < G_N_ELEMENTS (logs); i++)
    g_assert_true (add_batch (f, 0, 3, logs[i])->report.is_invalid);
}

static void
assert_map (Fixture *f, const char *expected)
{
  g_autofree const InfTaskRow **rows = inf_task_table_list_rows (f->table);

  inf_task_table_summarize (f->table, rows, &f->array->tasks.counts);
  g_assert_cmpstr (f->array->tasks.counts.map, ==, expected);
}

static void
test_only_a_retry_queues_failed_tasks (Fixture *f, gconstpointer indices)
{
  InfBatch *batch
      = add_batch (f, 1, 3, "@task start 0\n@task end 0 1\n@task start 1\n@task end 3 1\n");

  g_assert_true (inf_task_table_commit (f->table, batch->report.ended, NULL, NULL));
  reload (f);
  assert_map (f, "qdfq");
  f->array->attempt++;
  reload (f);
  assert_map (f, "qdqq");
}

#define assert_demand(f, wanted, repeats)                                                          \
  G_STMT_START                                                                                     \
  {                                                                                                \
    g_auto (InfTaskPool) pool = { 0 };                                                             \
    inf_task_pool_init (&pool, (f)->table, (f)->batches, 10 * SECOND);                             \
    g_assert_cmpuint (pool.n_wanted, ==, wanted);                                                  \
    g_assert_cmpuint (pool.n_repeats, ==, repeats);                                                \
  }                                                                                                \
  G_STMT_END

/* After a night without contact, tasks that look unstarted are probably done. */
static void
test_stale_batch_keeps_its_tasks (Fixture *f, gconstpointer indices)
{
  InfBatch *batch = add_batch (f, 0, 3, "@task start 0\n");

  assert_demand (f, 2, 0);
  batch->is_current = FALSE;
  batch->stalled_us = G_TIME_SPAN_HOUR;
  assert_demand (f, 0, 0);
  batch->silent_us = G_TIME_SPAN_HOUR;
  assert_demand (f, 4, 0);
}

static void
test_overdue_task_is_repeated_once (Fixture *f, gconstpointer indices)
{
  InfBatch *batch = add_batch (f, 0, 1, "@task start 0\n@task end 0 1\n@task start 1\n");

  assert_demand (f, 0, 0);
  batch->stalled_us = 40 * SECOND;
  assert_demand (f, 0, 1);
  add_batch (f, 1, 1, "@task start 0\n")->stalled_us = 40 * SECOND;
  assert_demand (f, 0, 0);
}

static void
test_slow_transfer_is_not_repeated (Fixture *f, gconstpointer indices)
{
  static const InfJobState states[] = { INF_JOB_STAGING, INF_JOB_COLLECTING };
  const InfJobEvent event = { INF_JOB_EVENT_TRANSFER_PROGRESS, .transfer.text = "files" };
  InfBatch *batch = add_batch (f, 0, 0, "");

  for (guint i = 0; i < G_N_ELEMENTS (states); i++)
    {
      if (states[i] == INF_JOB_COLLECTING)
        receive (batch, "@task start 0\n@task end 0 1\n@task done\n", -1);
      batch->run->state = states[i];
      inf_batch_update (batch, f->table);

      batch->updated_us -= G_TIME_SPAN_DAY;
      g_ptr_array_unref (inf_run_handle (batch->run, 1, 1, &event));
      inf_batch_update (batch, f->table);
      assert_demand (f, 0, 0);

      batch->updated_us -= G_TIME_SPAN_DAY;
      inf_batch_update (batch, f->table);
      assert_demand (f, 0, 1);
    }
}

static void
test_limit_counts_running_batches (Fixture *f, gconstpointer indices)
{
  assert_demand (f, 2, 0);
  add_batch (f, 0, 9, "@task start 0\n");
  add_batch (f, 10, 19, "@task start 0\n@task end 0 1\n@task done\n");
  assert_demand (f, 1, 0);
}

static void
send (Fixture *f, InfJobEventType type, InfRun *run)
{
  g_ptr_array_unref (inf_job_handle (f->array, 1, 1, &(InfJobEvent){ type, .run = run }));
}

/* Like add_batch(), but the batch becomes a stored run of the active array. */
static InfRun *
start_batch (Fixture *f, guint32 first, guint32 last)
{
  InfRun *run = add_batch (f, first, last, "")->run;

  f->array->stage = INF_JOB_STAGE_ACTIVE;
  send (f, INF_JOB_EVENT_PLANNED, run);
  g_assert_true (inf_job_store_put (f->store, f->array, NULL));
  g_assert_true (inf_job_store_put_run (f->store, f->array, run, NULL));
  return run;
}

static void
end_batch (Fixture *f, InfRun *run)
{
  run->state = INF_RUN_ENDED;
  send (f, INF_JOB_EVENT_RUN_ENDED, run);
  g_assert_true (inf_job_store_put (f->store, f->array, NULL));
}

static void
assert_totals (const InfJob *array, guint n_slots, guint64 price_ucredits, guint64 spent_ucredits)
{
  g_auto (InfJobStatus) status;

  inf_job_status_init (&status, array, 1);
  g_assert_cmpint (status.state, ==, INF_JOB_RUNNING);
  g_assert_cmpuint (status.hosts->len, ==, 1);
  const InfJobHost *total = status.hosts->pdata[0];
  g_assert_cmpuint (total->slots, ==, n_slots);
  g_assert_cmpuint (status.price_ucredits, ==, price_ucredits);
  g_assert_cmpuint (inf_job_get_spent_ucredits (array), ==, spent_ucredits);
  g_assert_cmpuint (inf_job_get_spent_on_ucredits (array, &total->peer_id), ==, spent_ucredits);
}

static void
test_status_sums_the_batches (Fixture *f, gconstpointer indices)
{
  InfRun *runs[] = { start_batch (f, 0, 1), start_batch (f, 2, 3) };

  for (guint i = 0; i < G_N_ELEMENTS (runs); i++)
    {
      InfJobHost *host = runs[i]->hosts->pdata[0];

      runs[i]->state = INF_JOB_RUNNING;
      host->lease = INF_JOB_LEASE_HELD;
      host->spent_ucredits = 100 * (i + 1);
    }
  inf_job_update_task_hosts (f->array);
  assert_totals (f->array, 2, 2000, 300);
  end_batch (f, runs[0]);
  assert_totals (f->array, 2, 1000, 300);
  end_batch (f, runs[1]);
  g_autoptr (InfJob) stored = inf_job_store_get (f->store, "sim-1", NULL);
  assert_totals (stored, 2, 0, 300);
  g_assert_cmpuint (stored->past_hosts->len, ==, 1);
}

static void
test_missing_bill_counts_until_it_arrives (Fixture *f, gconstpointer indices)
{
  InfRun *batch = start_batch (f, 0, 1);
  InfJobHost *host = batch->hosts->pdata[0];

  f->array->max_cost_ucredits = 1000;
  host->spent_ucredits = 100;
  host->promised_ucredits = 700;
  end_batch (f, batch);
  g_assert_cmpuint (inf_job_get_budget_ucredits (f->array), ==, 300);

  g_autofree char *payer = inf_job_store_dup_payer_id (f->store, batch->id_text);
  g_assert_cmpstr (payer, ==, f->array->id_text);
  inf_job_host_set_paid (f->array->past_hosts->pdata[0], 200);
  g_assert_cmpuint (inf_job_get_budget_ucredits (f->array), ==, 800);
}

#define add_test(name, indices, func)                                                              \
  g_test_add ("/array/" name, Fixture, indices, set_up, func, tear_down)

static void
test_run_is_stored_until_removed (Fixture *f, gconstpointer indices)
{
  InfRun *run = start_batch (f, 1, 2);

  g_assert_null (inf_job_store_get (f->store, run->id_text, NULL));
  g_autoptr (InfJob) before = inf_job_store_get (f->store, "sim-1", NULL);
  g_assert_cmpuint (before->runs->len, ==, 1);
  const InfRun *read = before->runs->pdata[0];
  g_assert_cmpstr (read->id_text, ==, run->id_text);
  g_assert_cmpint (read->limit_us, ==, G_TIME_SPAN_DAY);
  g_assert_true (g_bytes_equal (read->batch.positions, run->batch.positions));

  end_batch (f, run);
  g_autoptr (InfJob) after = inf_job_store_get (f->store, "sim-1", NULL);
  g_assert_cmpuint (after->runs->len, ==, 0);
}

static void
test_refused_run_ends (Fixture *f, gconstpointer indices)
{
  InfRun *run = add_batch (f, 0, 1, "")->run;
  InfJobHost *host = run->hosts->pdata[0];
  const InfJobEvent event
      = { INF_JOB_EVENT_LEASE_REFUSED, &host->peer_id, .failure = { INF_ERROR_REFUSED, "no" } };

  run->state = INF_JOB_LEASING;
  g_autoptr (GPtrArray) actions = inf_run_handle (run, 1, 1, &event);
  g_assert_cmpuint (actions->len, ==, 1);
  g_assert_cmpint (((InfJobAction *)actions->pdata[0])->type, ==, INF_JOB_ACTION_END_RUN);
  g_assert_false (inf_run_is_active (run));
  g_assert_false (inf_retry_policy_is_fatal (run));
  g_assert_cmpint (inf_retry_policy_judge_host (run, host), ==, INF_JOB_FAULT_FAILED);
}

static void
test_crashing_task_fails_only_alone (Fixture *f, gconstpointer indices)
{
  InfRun *shared = add_batch (f, 0, 1, "")->run, *alone = add_batch (f, 1, 1, "")->run;
  gboolean fails;

  shared->has_failed_exit = alone->has_failed_exit = TRUE;
  InfTaskStop stop = inf_retry_policy_judge_task (alone, FALSE, INF_TASK_STOP_NONE, &fails);
  g_assert_false (fails);
  inf_retry_policy_judge_task (shared, FALSE, stop, &fails);
  g_assert_false (fails);
  inf_retry_policy_judge_task (alone, FALSE, stop, &fails);
  g_assert_true (fails);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  add_test ("slow-transfer", "1-1", test_slow_transfer_is_not_repeated);
  add_test ("report-arrives-in-pieces", "1-4", test_report_arrives_in_pieces);
  add_test ("false-reports-are-invalid", "1-4", test_false_reports_are_invalid);
  add_test ("only-a-retry-queues-failed-tasks", "9,0-4:2,2", test_only_a_retry_queues_failed_tasks);
  add_test ("stale-batch-keeps-its-tasks", "1-4", test_stale_batch_keeps_its_tasks);
  add_test ("overdue-task-is-repeated-once", "1-2", test_overdue_task_is_repeated_once);
  add_test ("limit-counts-running-batches", "1-100%2", test_limit_counts_running_batches);
  add_test ("missing-bill-counts-until-it-arrives", "1-2",
            test_missing_bill_counts_until_it_arrives);
  add_test ("status-sums-the-batches", "1-4", test_status_sums_the_batches);
  add_test ("run-is-stored-until-removed", "1-4", test_run_is_stored_until_removed);
  add_test ("refused-run-ends", "1-4", test_refused_run_ends);
  add_test ("crashing-task-fails-only-alone", "1-4", test_crashing_task_fails_only_alone);
  return g_test_run ();
}
