#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-owner-files.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/result/inf-result-writer.h"
#include "grid/submit/result/inf-run-outputs.h"
#include "tests/grid/submit/job/job-fixture.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>

/* Output files end up in the job's result, no matter when the node is killed. */

typedef struct
{
  char *dir;
  InfStore *store;
  InfJobStore *job_store;
  InfResults *results;
  InfResultWriter *writer;
  InfOwnerFiles *owner_files;
  InfJob *array;
  gboolean has_failed_task; /* in the next batch */
  const char *removed;      /* by the next batch */
  InfProvenance *provenance;
} Fixture;

static void
assert_routine_change (const GPtrArray *notices, const char *first_path)
{
  const InfCause *notice = inf_notices_find_topic (notices, INF_TOPIC_ROUTINE);

  g_assert_true (inf_cause_is (notice, INF_CAUSE_CHANGED));
  g_assert_cmpstr (notice->paths[0], ==, first_path);
  g_assert_null (inf_notices_find_topic (notices, INF_TOPIC_OUTCOME));
}

static void
assert_said (const GPtrArray *notices, const char *part)
{
  g_autofree char *text
      = inf_notices_explain (notices, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_TERMINAL);

  g_assert_nonnull (strstr (text, part));
}

/* Opens the stores in the same order as the node does. */
static void
start (Fixture *f)
{
  g_autofree char *objects = g_build_filename (f->dir, "objects", NULL);
  g_autofree char *jobs = g_build_filename (f->dir, "jobs.db", NULL);
  g_autofree char *results = g_build_filename (f->dir, "results", NULL);
  g_autofree char *files = g_build_filename (f->dir, "files", NULL);
  g_autoptr (GError) error = NULL;

  f->store = inf_store_new (objects, &error);
  g_assert_no_error (error);
  f->job_store = inf_job_store_open (jobs, &error);
  g_assert_no_error (error);
  f->results = inf_results_new (results, f->provenance);
  f->writer = inf_result_writer_new (f->results, f->store, f->job_store, f->dir);
  f->owner_files = inf_owner_files_new (files, f->store);
}

static void
forget_all (Fixture *f)
{
  g_clear_pointer (&f->owner_files, inf_owner_files_free);
  g_clear_pointer (&f->writer, inf_result_writer_free);
  g_clear_pointer (&f->results, inf_results_unref);
  g_clear_pointer (&f->job_store, inf_job_store_unref);
  g_clear_pointer (&f->store, inf_store_unref);
}

static void
restart (Fixture *f)
{
  forget_all (f);
  start (f);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("infinity-outcomes-XXXXXX", NULL);
  g_autofree char *path = g_build_filename (f->dir, "provenance.db", NULL);
  f->provenance = inf_provenance_open (path, NULL);
  start (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  forget_all (f);
  inf_provenance_unref (f->provenance);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_clear_pointer (&f->array, inf_record_unref);
  g_free (f->dir);
}

static void
deliver_outputs (Fixture *f, InfJob *job, const char *name, const char *text)
{
  g_autofree char *path = g_build_filename (f->dir, "sum.txt", NULL);
  InfPeerId id = job_fixture_peer (name);
  g_autoptr (InfFileList) outputs = inf_file_list_new ();
  InfTreeEntry *file = inf_file_list_add (outputs, "sum.txt", INF_ENTRY_FILE);
  g_autoptr (GBytes) statement = g_bytes_new_static ("signed", 6);
  g_autoptr (GError) error = NULL;
  InfObjectId object;
  guint64 size_bytes;

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
  inf_store_add_file (f->store, path, NULL, &object, &size_bytes, &error);
  g_assert_no_error (error);
  file->mode = 0644;
  file->object.size_bytes = size_bytes;
  file->object.id = object;
  g_assert_true (inf_result_writer_add_outputs (f->writer, inf_job_get_run (job),
                                                inf_run_get_host (inf_job_get_run (job), &id),
                                                outputs, statement, &error));
  inf_store_unpin (f->store, &object);
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

static gboolean
keep (Fixture *f, InfJob *job, GError **error)
{
  g_autoptr (GAsyncResult) result = NULL;

  inf_result_writer_save (f->writer, job, g_task_new (NULL, NULL, on_saved, &result));
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  return g_task_propagate_boolean (G_TASK (result), error);
}

static void
assert_result (Fixture *f, InfJob *job)
{
  g_autofree char *folder = inf_results_get_path (f->results, job->name);
  g_autofree char *path = g_build_filename (folder, "sum.txt", NULL);
  g_autoptr (InfResultManifest) manifest = inf_results_load (f->results, job->name, NULL);
  g_autofree char *text = NULL;

  g_assert_nonnull (manifest);
  g_assert_cmpstr (manifest->state, ==, "done");
  g_assert_true (g_file_get_contents (path, &text, NULL, NULL));
  g_assert_cmpstr (text, ==, "42");
}

static void
test_survives_in_every_state (Fixture *f, gconstpointer data)
{
  for (InfJobState state = INF_JOB_COLLECTING; state <= INF_JOB_SAVING; state++)
    {
      g_auto (JobFixture) j;
      g_autoptr (GError) error = NULL;
      InfPeerId oak = job_fixture_peer ("oak"), ash = job_fixture_peer ("ash");

      job_fixture_init (&j, 2, 0, FALSE);
      job_fixture_advance (&j, INF_JOB_COLLECTING);
      deliver_outputs (f, j.job, "oak", "42");
      job_fixture_advance (&j, state);
      g_assert_true (inf_job_store_put (f->job_store, j.job, NULL));
      restart (f);
      InfRun *run = j.run;
      g_assert_true (inf_result_writer_has_outputs (f->writer, run, inf_run_get_host (run, &oak)));
      g_assert_false (inf_result_writer_has_outputs (f->writer, run, inf_run_get_host (run, &ash)));
      job_fixture_restart (&j);
      job_fixture_emit (&j, INF_JOB_EVENT_RESTARTED, NULL);
      job_fixture_advance (&j, INF_JOB_SAVING);
      keep (f, j.job, &error);
      g_assert_no_error (error);
      assert_result (f, j.job);
      /* Restart again before the job store records that the result exists. */
      restart (f);
      keep (f, j.job, &error);
      g_assert_no_error (error);
      assert_result (f, j.job);
      g_assert_true (inf_results_remove (f->results, j.job->name, NULL));
    }
}

static void
test_changed_object_is_not_saved (Fixture *f, gconstpointer data)
{
  g_auto (JobFixture) j;
  InfObjectId id;

  job_fixture_init (&j, 2, 0, FALSE);
  job_fixture_advance (&j, INF_JOB_COLLECTING);
  deliver_outputs (f, j.job, "oak", "42");
  job_fixture_advance (&j, INF_JOB_SAVING);
  inf_sha256_of_data ("42", 2, id.bytes);
  g_autofree char *path = inf_store_get_path (f->store, &id);
  g_assert_true (g_file_set_contents (path, "43", -1, NULL));
  /* The file system's clock may not have advanced yet. */
  g_assert_true (inf_file_time_set (AT_FDCWD, path, 1));
  g_assert_true (keep (f, j.job, NULL));
  g_assert_true (j.job->delivery.has_lost_outputs);

  g_autoptr (InfResultManifest) manifest = inf_results_load (f->results, j.job->name, NULL);
  g_assert_cmpuint (manifest->outputs->len, ==, 0);
  g_assert_cmpuint (manifest->n_missing, ==, 1);
}

/* A file blocks the results directory, like a full disk. The outputs must survive until it is
 * removed. */
static void
test_outputs_survive_a_failed_write (Fixture *f, gconstpointer data)
{
  g_autofree char *results = g_build_filename (f->dir, "results", NULL);
  g_auto (JobFixture) j;
  g_autoptr (GError) error = NULL;

  job_fixture_init (&j, 2, 0, FALSE);
  job_fixture_advance (&j, INF_JOB_COLLECTING);
  deliver_outputs (f, j.job, "oak", "42");
  job_fixture_advance (&j, INF_JOB_SAVING);
  g_assert_true (g_file_set_contents (results, "", 0, NULL));
  g_assert_false (keep (f, j.job, &error));
  g_assert_nonnull (strstr (error->message, "cannot save the result of taskadd-1: "));
  job_fixture_emit_text (&j, INF_JOB_EVENT_SAVE_FAILED, NULL, INF_ERROR_FAILED, error->message);
  g_assert_true (inf_job_store_put (f->job_store, j.job, NULL));
  restart (f);
  g_assert_cmpint (g_unlink (results), ==, 0);
  job_fixture_emit (&j, INF_JOB_EVENT_SAVE_REQUESTED, NULL);
  g_assert_true (keep (f, j.job, NULL));
  assert_result (f, j.job);
}

/* A program that only prints has no output files, but still gets a result. */
static void
test_result_without_outputs (Fixture *f, gconstpointer data)
{
  g_auto (JobFixture) j;
  InfPeerId oak = job_fixture_peer ("oak");
  g_autoptr (InfFileList) none = inf_file_list_new ();
  g_autoptr (GBytes) statement = g_bytes_new_static ("signed", 6);
  g_autoptr (GError) error = NULL;

  job_fixture_init (&j, 2, 0, FALSE);
  job_fixture_advance (&j, INF_JOB_COLLECTING);
  inf_result_writer_add_outputs (f->writer, j.run, inf_run_get_host (j.run, &oak), none, statement,
                                 &error);
  g_assert_no_error (error);
  g_assert_true (inf_result_writer_has_outputs (f->writer, j.run, inf_run_get_host (j.run, &oak)));
  job_fixture_advance (&j, INF_JOB_SAVING);
  g_assert_true (keep (f, j.job, NULL));
}

/* The outputs of an earlier attempt do not count as those of the next one. */
static void
test_an_earlier_attempt_does_not_count (Fixture *f, gconstpointer data)
{
  g_auto (JobFixture) j;
  InfPeerId oak = job_fixture_peer ("oak");

  job_fixture_init (&j, 2, 1, FALSE);
  job_fixture_advance (&j, INF_JOB_COLLECTING);
  deliver_outputs (f, j.job, "oak", "41");
  job_fixture_lose (&j, INF_JOB_LOSS_DEAD, "ash", NULL);
  job_fixture_emit (&j, INF_JOB_EVENT_SETTLED, "oak");
  assert_state (&j, "planning");
  job_fixture_plan (&j, "oak elm");
  g_assert_false (inf_result_writer_has_outputs (f->writer, j.run, inf_run_get_host (j.run, &oak)));
}

/* The tests of arrays run in the fixture's folder, with the destination "to". A list of files is
 * written as "PATH=CONTENT PATH=CONTENT". Hosts report *.csv as appended, and *.log as replaced. */

static _Thread_local gboolean is_merging;
static int steps_to_crash;

static void
shell (const char *script)
{
  g_assert_cmpint (system (script), ==, 0);
}

/* Saves the files as a crash at this instant would leave them. */
static void
count_step (void)
{
  if (is_merging && steps_to_crash > 0 && --steps_to_crash == 0)
    shell ("mkdir crash && cp -a results to crash");
}

int
flock (int fd, int operation)
{
  is_merging = TRUE;
  return (int)syscall (SYS_flock, fd, operation);
}

int
fsync (int fd)
{
  count_step ();
  return 0;
}

int
renameat (int from_fd, const char *from, int to_fd, const char *to)
{
  count_step ();
  return (int)syscall (SYS_renameat2, from_fd, from, to_fd, to, 0);
}

/* Without birth times, a copy of the destination at the same path counts as the same folder. */
int
statx (int dir_fd, const char *path, int flags, unsigned mask, struct statx *info)
{
  int status = (int)syscall (SYS_statx, dir_fd, path, flags, mask, info);

  info->stx_mask &= ~STATX_BTIME;
  return status;
}

/* Returns: (transfer full): the snapshot of @job_id, which has read @files from the destination */
static GBytes *
put_snapshot (Fixture *f, const char *job_id, InfFileList *files)
{
  g_autoptr (GPtrArray) programs = g_ptr_array_new ();
  g_autoptr (GPtrArray) folders = inf_record_list_new ();

  g_ptr_array_add (programs, &(InfObject){ 0 });
  inf_result_folders_add (folders, "", f->array->spec->to, FALSE);
  GBytes *bytes = inf_job_snapshot_encode (
      &(InfJobSnapshot){ .files = files, .programs = programs, .folders = folders });
  g_assert_true (inf_job_store_put_inputs (f->job_store, job_id, bytes, NULL));
  return bytes;
}

static void
start_array (Fixture *f)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_INSTALLED, "sim");

  g_assert_no_errno (g_chdir (f->dir));
  g_assert_no_errno (g_mkdir ("to", 0700));
  spec->array = g_strdup ("1-9");
  spec->to = g_build_filename (f->dir, "to", NULL);
  f->array = inf_job_new ((guint8 *)"the-array's-id.", "sim-1", spec, 1);
  g_autoptr (InfFileList) files = inf_file_list_new ();
  g_assert_true (inf_job_store_put (f->job_store, f->array, NULL));
  g_bytes_unref (put_snapshot (f, f->array->id_text, files));
}

static InfFileList *
store_files (Fixture *f, const char *text)
{
  g_auto (GStrv) words = g_strsplit_set (text, " =", -1);
  InfFileList *list = inf_file_list_new ();

  for (char **word = words; *word; word += 2)
    {
      InfTreeEntry *file = inf_file_list_add (list, word[0], INF_ENTRY_FILE);
      InfObject *object = &file->object;

      file->write_mode = g_str_has_suffix (word[0], ".csv")   ? INF_WRITE_APPENDED
                         : g_str_has_suffix (word[0], ".log") ? INF_WRITE_REPLACED
                                                              : INF_WRITE_UNKNOWN;
      g_assert_true (g_file_set_contents ("file", word[1], -1, NULL));
      g_assert_true (
          inf_store_add_file (f->store, "file", NULL, &object->id, &object->size_bytes, NULL));
      object->size_bytes += g_str_equal (word[0], "lie");
    }
  return list;
}

static void
commit_batch (Fixture *f, guint number, const char *inputs, const char *outputs)
{
  g_autoptr (InfFileList) sent = store_files (f, inputs), made = store_files (f, outputs);
  g_auto (JobFixture) j;

  job_fixture_init (&j, 2, 0, FALSE);
  job_fixture_advance (&j, INF_JOB_SAVING);
  j.run->batch.number = number;
  g_autoptr (GPtrArray) writers = inf_record_list_new ();
  for (guint i = 0; f->has_failed_task && i < made->files->len; i++)
    {
      const InfTreeEntry *file = made->files->pdata[i];

      inf_record_list_add (writers, &inf_file_writers_type,
                           &(InfFileWriters){ (char *)file->path, TRUE });
    }
  f->has_failed_task = FALSE;
  if (f->removed)
    g_ptr_array_add (made->removed, g_strdup (g_steal_pointer (&f->removed)));
  g_autoptr (GBytes) bytes = put_snapshot (f, j.job->id_text, sent);
  g_assert_true (
      inf_result_writer_add_outputs (f->writer, j.run, j.run->hosts->pdata[0], made, bytes, NULL));

  InfRun batch = *j.run;
  batch.job = f->array;
  g_autoptr (InfJobCommit) commit
      = inf_run_outputs_decide_tasks (f->job_store, &batch, NULL, writers, FALSE, NULL);
  g_assert_true (inf_job_store_commit (f->job_store, commit, NULL, NULL));
  inf_result_writer_note_commit (f->writer, commit);
}

static void
merge_committed (Fixture *f)
{
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  inf_result_writer_merge (f->writer, f->array, g_task_new (NULL, NULL, on_saved, &result));
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_task_propagate_boolean (G_TASK (result), &error);
  g_assert_no_error (error);
}

static void
merge (Fixture *f, guint number, const char *inputs, const char *outputs)
{
  commit_batch (f, number, inputs, outputs);
  merge_committed (f);
}

static void
assert_files (const char *folder, const char *files)
{
  g_auto (GStrv) words = g_strsplit_set (files, " =", -1);

  for (char **word = words; *word; word += 2)
    {
      g_autofree char *path = g_build_filename (folder, word[0], NULL), *text = NULL;

      g_file_get_contents (path, &text, NULL, NULL);
      g_assert_cmpstr (text, ==, word[1]);
    }
}

/* Saves the array. Its result must have exactly @files, and exporting it again must add no rows. */
static void
finish_array (Fixture *f, const char *files)
{
  g_auto (GStrv) words = g_strsplit (files, " ", -1);

  g_ptr_array_set_size (f->array->notices, 0);
  g_assert_true (keep (f, f->array, NULL));
  g_assert_null (f->array->delivery.undelivered[0]);
  assert_files ("results/sim-1", files);
  g_autoptr (GPtrArray) checks = inf_results_verify (f->results, "sim-1", NULL);
  g_assert_cmpuint (checks->len, ==, g_strv_length (words));
  for (guint i = 0; i < checks->len; i++)
    g_assert_cmpint (((InfOutputCheckView *)checks->pdata[i])->state, ==, INF_RESULT_VERIFIED);
  g_autoptr (InfExportSummary) report
      = inf_results_export (f->results, "sim-1", NULL, "to", FALSE, NULL, NULL);
  g_assert_true (inf_export_summary_is_complete (report));
  g_assert_cmpuint (report->paths[INF_EXPORT_APPENDED]->len, ==, 0);
}

/* The array did not get "a", which is an earlier job's output. Its own "b" needs no backup. */
static void
test_guessed_output_is_backed_up (Fixture *f, gconstpointer data)
{
  start_array (f);
  g_autoptr (InfFileList) earlier = store_files (f, "a=1");
  g_autofree char *to = realpath ("to", NULL);
  shell ("printf 1 >to/a");
  g_assert_true (inf_provenance_add_delivered (f->provenance, to, earlier->files, NULL, NULL));
  merge (f, 1, "", "a=1 b=1");
  merge (f, 2, "a=1 b=1", "a=2 b=2");
  finish_array (f, "a=2 b=2");
  assert_files ("to", "a=2 b=2");
  assert_files ("results/sim-1/replaced-inputs", "a=1");
  assert_routine_change (f->array->delivery.notices, "a");
}

/* Another program appends to "u" too. Another batch may be committed before the repetition. */
static void
test_merge_survives_a_crash (Fixture *f, gconstpointer data)
{
  const char *inputs = "t= u=n\n s=1", *outputs = "t=1\n u=n\n1\n s=2 c=2 n.csv=1\n";
  int step = 0;

  start_array (f);
  shell ("touch to/t; printf 'n\nx\n' >to/u");
  merge (f, 1, "t= u=n\n", "t=1\n u=n\n1\n s=1 c=1 n.csv=1\n");
  shell ("mkdir first && cp -a results to first");
  for (;; step++)
    {
      commit_batch (f, 2, inputs, outputs);
      /* The job store does not change until the merge is complete. */
      forget_all (f);
      shell ("mkdir committed && cp -a jobs.db* objects committed");
      start (f);
      steps_to_crash = step + 1;
      merge_committed (f);
      if (steps_to_crash > 0)
        break;
      forget_all (f);
      shell ("rm -rf results to jobs.db* objects && mv crash/* committed/* . && rmdir crash "
             "committed");
      start (f);
      /* Unlike a crash, the copy has given the job's folder a new inode. */
      g_autoptr (InfTree) folders = inf_tree_new ();
      g_autofree char *to = realpath ("to", NULL);
      inf_tree_add (folders, &(InfTreeEntry){ "from-oak-2", .kind = INF_ENTRY_DIRECTORY });
      g_assert_true (inf_provenance_add_delivered (f->provenance, to, folders, NULL, NULL));
      if (step % 2)
        merge_committed (f);
      merge (f, 3, inputs, "t=1\n u=n\n1\n c=1");
      assert_files ("to", "t=1\n1\n1\n u=n\nx\n1\n1\n1\n s=2 c=1 from-oak-2/c=2 n.csv=1\n1\n");
      finish_array (f, "t=1\n1\n1\n u=n\n1\n1\n1\n s=2 c=1 from-oak-2/c=2 n.csv=1\n1\n");
      shell ("test $(ls -A to | wc -l) = 6 && rm -r results to && cp -a first/* .");
    }
  steps_to_crash = 0;
  g_assert_cmpint (step, >, 15);
}

static void
test_merge_conflicts (Fixture *f, gconstpointer data)
{
  start_array (f);
  merge (f, 3, "", "log.txt=1 a=1 run.sh=1");
  g_assert_cmpstr (f->array->delivery.withheld[0], ==, "run.sh");
  shell ("printf '%050d' 0 >>results/sim-1/.infinity-merged; touch results/sim-1/b");
  restart (f);
  merge (f, 1, "", "log.txt=2 a/a=2 b/b=2 lie=2");
  assert_files ("to", "log.txt=1 from-oak-1/log.txt=2");
  finish_array (
      f,
      "from-tasks/log.txt=1 a=1 run.sh=1 from-oak-1/log.txt=2 from-oak-1/a/a=2 from-oak-1/b/b=2");
  assert_said (f->array->notices, "{}");
  g_assert_cmpstr (f->array->delivery.withheld[0], ==, "run.sh");
  g_assert_true (f->array->delivery.has_lost_outputs);
}

static void
test_merge_after_retry (Fixture *f, gconstpointer data)
{
  start_array (f);
  finish_array (f, "");
  shell ("touch to/t");
  f->has_failed_task = TRUE;
  merge (f, 1, "t=", "t=1\n a=half b=1");
  finish_array (f, "t=1\n a=half b=1");
  f->array->attempt++;
  merge (f, 2, "t=1\n", "t=1\n2\n a=whole");
  assert_files ("to", "t=1\n2\n a=whole");
  finish_array (f, "t=1\n2\n a=whole b=1");
  assert_files ("results/sim-1", "from-attempt1/a=half from-attempt1/t=1\n");
  assert_routine_change (f->array->delivery.notices, "a");

  g_assert_true (inf_results_remove (f->results, "sim-1", NULL));
  f->array->attempt++;
  restart (f);
  merge (f, 3, "t=1\n2\n", "t=1\n2\n3\n");
  finish_array (f, "t=1\n2\n3\n");
  g_assert_true (f->array->delivery.has_lost_outputs);
  assert_files ("to", "t=1\n2\n3\n");
}

static void
test_retry_keeps_good_outputs (Fixture *f, gconstpointer data)
{
  start_array (f);
  merge (f, 1, "", "t=1\n");
  f->array->attempt++;
  merge (f, 2, "", "t=2\n");
  finish_array (f, "t=1\n from-oak-2/t=2\n");
}

static void
test_shared_files_are_named (Fixture *f, gconstpointer data)
{
  start_array (f);
  shell ("echo h >to/t");
  merge (f, 1, "t=h\n", "t=h\n1\n same=ok empty=");
  merge (f, 2, "t=h\n", "t=h\n2\n same=ok empty=");
  restart (f);
  finish_array (f, "t=h\n1\n2\n same=ok empty=");
  assert_files ("to", "t=h\n1\n2\n");
  assert_said (f->array->notices, "combined in: t.\n");
  assert_said (f->array->notices, "kept: same.\n");
}

static void
test_write_modes_survive_a_restart (Fixture *f, gconstpointer data)
{
  start_array (f);
  merge (f, 1, "", "a.csv=h\n1\n b.csv=1\n c.csv=1 s.log=1");
  merge (f, 2, "", "a.csv=h\n2\n b.csv=1\n c.csv=2 s.log=2");
  restart (f);
  merge (f, 3, "s.log=1", "b.csv=3\n s.log=3");
  merge (f, 4, "s.log=1", "b.csv=1\n s.log=4");
  finish_array (f, "a.csv=h\n1\nh\n2\n b.csv=1\n1\n3\n1\n c.csv=12 s.log=3 from-oak-2/s.log=2 "
                   "from-oak-4/s.log=4");
  shell ("test $(ls to | wc -l) = 4");
  g_assert_false (f->array->delivery.had_conflict);
  assert_said (f->array->notices, "same line in: a.csv.\n");
  assert_said (f->array->notices, "delivered: s.log. ");
}

/* "b" comes back, and "c" has changed since the batch that removes it started. */
static void
test_removed_outputs (Fixture *f, gconstpointer data)
{
  start_array (f);
  merge (f, 1, "", "a=1 b=1 c=1");
  f->removed = "a";
  merge (f, 2, "a=1", "");
  f->removed = "b";
  merge (f, 3, "b=1", "");
  f->removed = "c";
  merge (f, 4, "c=0", "");
  restart (f);
  merge (f, 5, "", "b=5");
  finish_array (f, "b=5 c=1");
  shell ("test ! -e results/sim-1/a");
  assert_said (f->array->delivery.notices, "/to: a.");
}

/* The destination is unusable for one batch, and then the table is too large to copy each time. */
static void
test_export_catches_up (Fixture *f, gconstpointer data)
{
  g_autofree char *rows = g_strnfill (2 << 20, '\n');
  g_autofree char *large = g_strconcat ("t=", rows, NULL);
  g_autofree char *before = g_strconcat ("t=1\n2\n", rows, NULL);
  g_autofree char *all = g_strconcat (before, "4\n a=2", NULL);

  start_array (f);
  shell ("touch to/t");
  merge (f, 1, "t=", "t=1\n");
  shell ("mv to away && touch to");
  merge (f, 2, "t=1\n", "t=1\n2\n a=2");
  g_assert_nonnull (f->array->delivery.undelivered[0]);
  shell ("rm to && mv away to");
  merge (f, 3, "t=", large);
  merge (f, 4, "t=", "t=4\n");
  assert_files ("to", before);
  g_assert_true (keep (f, f->array, NULL));
  assert_files ("to", all);
  finish_array (f, all);
}

static void
test_batch_without_a_match (Fixture *f, gconstpointer data)
{
  start_array (f);
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (f->array->spec);
  inf_set_strv (&spec->outputs, g_strsplit ("*.dat", " ", -1));
  inf_job_set_spec (f->array, spec);
  merge (f, 1, "", "a=1");
  finish_array (f, "a=1");
  merge (f, 2, "", "b=2");
  merge (f, 3, "", "c=3 c.dat=3");
  merge (f, 4, "", "d=4");
  finish_array (f, "a=1 c.dat=3");
  g_assert_cmpuint (f->array->notices->len, ==, 0);
  shell ("test $(ls to | wc -l) = 2");
}

#define ADD(name, func) g_test_add ("/result-writer/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("survives-in-every-state", test_survives_in_every_state);
  ADD ("unwritten-is-not-lost", test_outputs_survive_a_failed_write);
  ADD ("changed-object", test_changed_object_is_not_saved);
  ADD ("no-outputs", test_result_without_outputs);
  ADD ("earlier-attempt", test_an_earlier_attempt_does_not_count);
  ADD ("array/crash", test_merge_survives_a_crash);
  ADD ("array/guessed-output", test_guessed_output_is_backed_up);
  ADD ("array/conflicts", test_merge_conflicts);
  ADD ("array/retry", test_merge_after_retry);
  ADD ("array/retry-conflict", test_retry_keeps_good_outputs);
  ADD ("array/shared-files", test_shared_files_are_named);
  ADD ("array/write-modes", test_write_modes_survive_a_restart);
  ADD ("array/removed", test_removed_outputs);
  ADD ("array/catches-up", test_export_catches_up);
  ADD ("array/no-match", test_batch_without_a_match);
  return g_test_run ();
}
