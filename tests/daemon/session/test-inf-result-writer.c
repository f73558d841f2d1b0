#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "daemon/session/inf-result-writer.h"
#include "discovery/files/inf-owner-files.h"
#include "tests/grid/job/job-fixture.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>

/* Output files end up in the job's result, no matter when the node is killed. */

typedef struct
{
  char *dir;
  InfStore *store;
  InfJobStore *job_store;
  InfResults *results;
  InfResultWriter *writer;
  InfOwnerFiles *owner_files;
  InfJobResultStore result_store;
} Fixture;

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
  f->results = inf_results_new (results);
  f->writer = inf_result_writer_new (f->results, f->store, f->job_store);
  f->owner_files = inf_owner_files_new (files, f->store);
  f->result_store = inf_result_writer_get_store (f->writer);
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
  start (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  forget_all (f);
  g_assert_true (inf_tree_remove (f->dir, NULL));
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
  g_assert_true (f->result_store.add_outputs (
      f->result_store.writer, job, inf_job_get_host (job, &id), outputs, statement, &error));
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

  f->result_store.save (f->result_store.writer, job, g_task_new (NULL, NULL, on_saved, &result));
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
      job_fixture_restart (&j);
      g_assert_true (f->result_store.has_outputs (f->result_store.writer, j.job,
                                                  inf_job_get_host (j.job, &oak)));
      g_assert_false (f->result_store.has_outputs (f->result_store.writer, j.job,
                                                   inf_job_get_host (j.job, &ash)));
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
  g_autoptr (GError) error = NULL;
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
  g_assert_false (keep (f, j.job, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  g_assert_false (f->result_store.has_result (f->result_store.writer, j.job->name));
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
  f->result_store.add_outputs (f->result_store.writer, j.job, inf_job_get_host (j.job, &oak), none,
                               statement, &error);
  g_assert_no_error (error);
  g_assert_true (
      f->result_store.has_outputs (f->result_store.writer, j.job, inf_job_get_host (j.job, &oak)));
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
  g_assert_false (
      f->result_store.has_outputs (f->result_store.writer, j.job, inf_job_get_host (j.job, &oak)));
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
  return g_test_run ();
}
