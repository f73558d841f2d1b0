#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "common/inf-wire.h"
#include "common/record/inf-message.h"
#include "grid/submit/job/inf-job-store.h"
#include "libinfinity/spec/inf-job-name.h"
#include "tests/grid/submit/job/job-fixture.h"

#include <glib/gstdio.h>
#include <signal.h>
#include <sqlite3.h>
#include <string.h>
#include <sys/resource.h>

typedef struct
{
  char *dir;
  char *path;
  InfJobStore *store;
} Fixture;

static void
open_store (Fixture *f)
{
  g_autoptr (GError) error = NULL;

  f->store = inf_job_store_open (f->path, &error);
  g_assert_no_error (error);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("inf-job-store-XXXXXX", NULL);
  f->path = g_build_filename (f->dir, "jobs.db", NULL);
  open_store (f);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  const char *const suffixes[] = { "", "-wal", "-shm" };

  g_clear_pointer (&f->store, inf_job_store_unref);
  for (guint i = 0; i < G_N_ELEMENTS (suffixes); i++)
    {
      g_autofree char *path = g_strconcat (f->path, suffixes[i], NULL);
      g_unlink (path);
    }
  g_assert_cmpint (g_rmdir (f->dir), ==, 0);
  g_free (f->path);
  g_free (f->dir);
}

static InfJob *
new_job (guint8 number, const char *name)
{
  const guint8 id[INF_JOB_ID_SIZE_BYTES] = { number, number };
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_BUILTIN, "taskadd");

  return inf_job_new (id, name, spec, number * 1000);
}

static void
send (InfJob *job, InfJobEventType type)
{
  g_autoptr (GPtrArray) actions = inf_job_handle (job, 1, 1, &(InfJobEvent){ .type = type });
}

static void
put (Fixture *f, InfJob *job)
{
  g_autoptr (GError) error = NULL;

  inf_job_store_put (f->store, job, &error);
  g_assert_no_error (error);
}

static void
put_new (Fixture *f, guint8 number, const char *name, gboolean finished)
{
  g_autoptr (InfJob) job = new_job (number, name);

  if (finished)
    send (job, INF_JOB_EVENT_CANCEL_REQUESTED);
  put (f, job);
}

static void
assert_found (Fixture *f, const char *text, const char *name)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfJob) job = inf_job_store_get (f->store, text, &error);

  g_assert_no_error (error);
  g_assert_cmpstr (job->name, ==, name);
}

static void
assert_not_found (Fixture *f, const char *text, InfError code, const char *message)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfJob) job = inf_job_store_get (f->store, text, &error);

  g_assert_null (job);
  g_assert_error (error, INF_ERROR, (int)code);
  g_assert_cmpstr (error->message, ==, message);
}

static void
test_job_survives_reopening (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) job = new_job (1, "taskadd-1");
  g_autoptr (GError) error = NULL;

  send (job, INF_JOB_EVENT_SUBMITTED);
  put (f, job);
  job->log.path = g_strdup ("/some/log.txt");
  job->log.is_truncated = TRUE;
  put (f, job);
  inf_job_store_unref (f->store);
  open_store (f);
  g_autoptr (InfJob) again = inf_job_store_get (f->store, "taskadd-1", &error);
  g_assert_no_error (error);
  g_autoptr (GBytes) one = inf_message_encode (&inf_job_type, job);
  g_autoptr (GBytes) two = inf_message_encode (&inf_job_type, again);
  g_assert_true (g_bytes_equal (one, two));
  g_assert_cmpint (inf_job_get_state (again), ==, INF_JOB_PLANNING);
  g_assert_cmpstr (again->log.path, ==, "/some/log.txt");
  g_assert_true (again->log.is_truncated);
}

static void
test_finds_by_prefix (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) job = new_job (7, "other");

  put_new (f, 1, "taskadd-1", FALSE);
  put_new (f, 2, "taskadd-10", FALSE);
  put (f, job);
  g_autofree char *short_id = g_strndup (job->id_text, 8);
  assert_found (f, "taskadd-1", "taskadd-1");
  assert_found (f, "oth", "other");
  assert_found (f, short_id, "other");
  g_autofree char *slurm_id = inf_job_id_to_slurm (job->id_text);
  assert_found (f, slurm_id, "other");
  assert_not_found (f, "99999999", INF_ERROR_NOT_FOUND, "no such job '99999999'");
  put_new (f, 4, "zé-1", FALSE);
  assert_found (f, "z", "zé-1");
  short_id[3] = '\0';
  g_autofree char *name = g_strconcat (short_id, "-1", NULL);
  put_new (f, 3, name, FALSE);
  assert_found (f, short_id, name);
  assert_not_found (f, "task", INF_ERROR_INVALID,
                    "job 'task' is ambiguous: it matches taskadd-10, taskadd-1");
  assert_not_found (f, "zzz", INF_ERROR_NOT_FOUND, "no such job 'zzz'");
  assert_not_found (f, "%", INF_ERROR_NOT_FOUND, "no such job '%'");
}

static void
assert_listed (Fixture *f, const char *filter, guint offset, guint limit, guint wanted_total,
               const char *wanted)
{
  g_autoptr (GError) error = NULL;
  guint total = G_MAXUINT;
  g_autoptr (InfJobRows) rows
      = inf_job_name_is_pattern (filter)
            ? inf_job_store_select_matching (f->store, filter, offset, limit, &total, &error)
            : inf_job_store_select (f->store, filter, offset, limit, &total, &error);
  g_autoptr (GString) names = g_string_new (NULL);

  g_assert_no_error (error);
  for (guint i = 0; i < inf_job_rows_get_n (rows); i++)
    {
      g_autoptr (InfJob) job = inf_job_rows_read (rows, i);
      if (job)
        g_string_append_printf (names, "%s ", job->name);
    }
  g_assert_cmpstr (names->str, ==, wanted);
  g_assert_cmpuint (total, ==, wanted_total);
}

static void
test_lists_newest_first_and_by_filter (Fixture *f, gconstpointer data)
{
  put_new (f, 1, "a", TRUE);
  put_new (f, 3, "c", FALSE);
  put_new (f, 2, "b", FALSE);
  assert_listed (f, INF_JOB_FILTER_ALL, 0, 9, 3, "c b a ");
  assert_listed (f, INF_JOB_FILTER_ALL, 0, 2, 3, "c b ");
  assert_listed (f, INF_JOB_FILTER_ACTIVE, 0, 9, 2, "c b ");
  assert_listed (f, "cancelled", 0, 9, 1, "a ");
  assert_listed (f, "queued", 0, 9, 2, "c b ");
  assert_listed (f, "running", 0, 9, 0, "");
  assert_listed (f, "' OR 1 --", 0, 9, 0, "");
}

static void
test_lists_a_page (Fixture *f, gconstpointer data)
{
  for (guint8 i = 1; i <= 5; i++)
    {
      const char name[] = { (char)('a' + i - 1), '\0' };
      put_new (f, i, name, i % 2);
    }
  assert_listed (f, INF_JOB_FILTER_ALL, 1, 2, 5, "d c ");
  assert_listed (f, INF_JOB_FILTER_ALL, 4, 9, 5, "a ");
  assert_listed (f, INF_JOB_FILTER_ALL, 5, 9, 5, "");
  assert_listed (f, INF_JOB_FILTER_ALL, 0, 0, 5, "");
  assert_listed (f, "cancelled", 1, 1, 3, "c ");
  assert_listed (f, INF_JOB_FILTER_ACTIVE, 1, 9, 2, "b ");
}

static void
test_lists_matches (Fixture *f, gconstpointer data)
{
  put_new (f, 1, "a-9", TRUE);
  put_new (f, 2, "b-?", FALSE);
  put_new (f, 3, "b-1", FALSE);
  put_new (f, 4, "a-10", FALSE);
  assert_listed (f, "a-*", 0, 9, 2, "a-10 a-9 ");
  assert_listed (f, "*", 1, 2, 4, "b-1 b-? ");
  assert_listed (f, "[!b]-?", 0, 9, 1, "a-9 ");
  assert_listed (f, "b-?", 0, 9, 1, "b-? ");
  assert_listed (f, "A*", 0, 9, 0, "");
  assert_listed (f, "[", 0, 9, 0, "");
}

static void
assert_next_name (Fixture *f, const char *base, const char *wanted)
{
  g_autoptr (GError) error = NULL;
  g_autofree char *name = inf_job_store_next_name (f->store, base, &error);

  g_assert_no_error (error);
  g_assert_cmpstr (name, ==, wanted);
}

static void
test_never_reuses_a_name (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  assert_next_name (f, "taskadd", "taskadd-1");
  put_new (f, 1, "taskadd-1", TRUE);
  put_new (f, 2, "taskadd-2", FALSE);
  assert_next_name (f, "taskadd", "taskadd-3");
  assert_next_name (f, "other", "other-1");
  g_autoptr (InfJob) job = inf_job_store_get (f->store, "taskadd-1", NULL);
  g_assert_true (inf_job_store_remove (f->store, &job, 1, &error));
  assert_not_found (f, "taskadd-1", INF_ERROR_NOT_FOUND, "no such job 'taskadd-1'");
  assert_next_name (f, "taskadd", "taskadd-4");
}

static guint
count_parts (Fixture *f, InfJob *job)
{
  g_autoptr (GPtrArray) parts = inf_job_store_list_parts (f->store, job->id_text, NULL);

  return parts->len;
}

/* Parts are stored until the result is saved, and then deleted. */
static void
test_stores_parts_until_result_is_saved (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) job = new_job (1, "a");
  g_autoptr (GBytes) outputs = g_bytes_new_static ("a list", 6);
  g_autoptr (GBytes) statement = g_bytes_new_static ("signed", 6);
  InfJobPart part = { .job_id = (char *)job->id_text,
                      .host = { { 9 } },
                      .run_number = 2,
                      .outputs = outputs,
                      .statement = statement };
  g_autoptr (GError) error = NULL;

  put (f, job);
  g_assert_true (inf_job_store_put_part (f->store, &part, &error));
  g_assert_true (inf_job_store_put_part (f->store, &part, &error));
  g_clear_pointer (&f->store, inf_job_store_unref);
  open_store (f);
  g_autoptr (GPtrArray) parts = inf_job_store_list_parts (f->store, NULL, &error);
  g_assert_cmpuint (parts->len, ==, 1);
  const InfJobPart *found = parts->pdata[0];
  g_assert_true (g_bytes_equal (found->outputs, outputs));
  g_assert_true (g_bytes_equal (found->statement, statement));
  g_assert_cmpuint (found->run_number, ==, 2);
  g_assert_cmpint (found->host.bytes[0], ==, 9);

  send (job, INF_JOB_EVENT_CANCEL_REQUESTED);
  job->save_error = g_strdup ("the disk is full");
  put (f, job);
  g_clear_pointer (&f->store, inf_job_store_unref);
  open_store (f);
  g_assert_cmpuint (count_parts (f, job), ==, 1);
  g_autoptr (InfJob) again = inf_job_store_get (f->store, "a", &error);
  g_assert_cmpstr (again->save_error, ==, "the disk is full");

  g_clear_pointer (&job->save_error, g_free);
  put (f, job);
  g_assert_cmpuint (count_parts (f, job), ==, 0);
}

static void
test_removes_parts_with_the_job (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) job = new_job (1, "a");
  g_autoptr (GBytes) list = g_bytes_new_static ("a list", 6);
  const char *id = job->id_text;
  InfJobPart part = { .job_id = (char *)id, .outputs = list, .statement = list };

  send (job, INF_JOB_EVENT_CANCEL_REQUESTED);
  job->save_error = g_strdup ("the disk is full");
  put (f, job);
  g_assert_true (inf_job_store_put_part (f->store, &part, NULL));
  g_assert_true (inf_job_store_put_inputs (f->store, id, list, NULL));
  g_assert_true (inf_job_store_remove (f->store, &job, 1, NULL));
  g_assert_cmpuint (count_parts (f, job), ==, 0);
  g_assert_null (inf_job_store_get_inputs (f->store, id, NULL));
}

static void
test_refuses_a_second_job_of_one_name (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) second = new_job (2, "a");
  g_autoptr (GError) error = NULL;

  put_new (f, 1, "a", FALSE);
  g_assert_false (inf_job_store_put (f->store, second, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  assert_listed (f, INF_JOB_FILTER_ALL, 0, 9, 1, "a ");
}

static void
test_does_not_remove_active_job (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) job = new_job (1, "a");
  g_autoptr (GError) error = NULL;

  put (f, job);
  g_assert_false (inf_job_store_remove (f->store, &job, 1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  assert_found (f, "a", "a");
}

/* Saved jobs survive a process that dies without closing the store. */
static void
test_survives_a_crash (Fixture *f, gconstpointer data)
{
  const char *path = g_getenv ("INFINITY_TEST_STORE");

  if (g_test_subprocess ())
    {
      tear_down (f, NULL);
      g_autoptr (InfJobStore) store = inf_job_store_open (path, NULL);
      g_autoptr (InfJob) job = new_job (1, "a");
      g_assert_true (inf_job_store_put (store, job, NULL));
      send (job, INF_JOB_EVENT_SUBMITTED);
      g_assert_true (inf_job_store_put (store, job, NULL));
      g_assert_true (inf_db_wait_saved ());
      raise (SIGKILL);
    }
  g_clear_pointer (&f->store, inf_job_store_unref);
  g_setenv ("INFINITY_TEST_STORE", f->path, TRUE);
  g_test_trap_subprocess (NULL, 0, 0);
  g_unsetenv ("INFINITY_TEST_STORE");
  open_store (f);
  assert_listed (f, INF_JOB_FILTER_ACTIVE, 0, 9, 1, "a ");
  g_autoptr (InfJob) job = inf_job_store_get (f->store, "a", NULL);
  g_assert_cmpint (inf_job_get_state (job), ==, INF_JOB_PLANNING);
}

static void
run_sql (Fixture *f, const char *sql)
{
  sqlite3 *db;

  g_clear_pointer (&f->store, inf_job_store_unref);
  g_assert_cmpint (sqlite3_open (f->path, &db), ==, SQLITE_OK);
  g_assert_cmpint (sqlite3_exec (db, sql, NULL, NULL, NULL), ==, SQLITE_OK);
  sqlite3_close (db);
}

static void
test_stores_the_cause (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) job = new_job (1, "taskadd-1");
  g_autoptr (GError) error = NULL;
  g_autofree char *text = NULL;

  send (job, INF_JOB_EVENT_CANCEL_REQUESTED);
  put (f, job);
  g_clear_pointer (&f->store, inf_job_store_unref);
  open_store (f);
  g_autoptr (InfJob) again = inf_job_store_get (f->store, "taskadd-1", &error);
  g_assert_no_error (error);
  g_autoptr (GVariant) cause = g_variant_ref_sink (inf_cause_to_variant (again->cause));
  text = g_variant_print (cause, FALSE);
  g_assert_cmpstr (text, ==, "{'code': <'cancelled'>, 'host': <''>, 'detail': <''>}");
}

/* Returns: (transfer full) (nullable): that of the newest job */
static InfJobView *
read_summary (Fixture *f)
{
  g_autoptr (InfJobRows) rows = inf_job_store_select (f->store, "", 0, 1, NULL, NULL);

  return inf_job_rows_read_summary (rows, 0);
}

static void
test_summarizes_only_finished_jobs (Fixture *f, gconstpointer data)
{
  g_autoptr (InfJob) job = new_job (1, "a");

  send (job, INF_JOB_EVENT_CANCEL_REQUESTED);
  put (f, job);
  g_autoptr (InfJobView) summary = read_summary (f);
  g_assert_cmpstr (summary->name, ==, "a");
  g_assert_cmpint (summary->state, ==, INF_JOB_CANCELLED);

  job->stage = INF_JOB_STAGE_WAITING;
  put (f, job);
  g_assert_null (read_summary (f));
}

static void
test_one_damaged_row_hides_no_other (Fixture *f, gconstpointer data)
{
  put_new (f, 1, "a", FALSE);
  put_new (f, 2, "b", FALSE);
  run_sql (f, "UPDATE jobs SET record = x'00112233' WHERE name = 'a'");
  open_store (f);
  g_test_expect_message (G_LOG_DOMAIN, G_LOG_LEVEL_WARNING, "*job a: *corrupt*");
  assert_listed (f, INF_JOB_FILTER_ALL, 0, 9, 2, "b ");
  g_test_assert_expected_messages ();
}

static void
test_leaves_a_newer_store_alone (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  run_sql (f, "PRAGMA user_version = 99");
  f->store = inf_job_store_open (f->path, &error);
  g_assert_null (f->store);
  g_assert_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED);
}

/* A submission that fails on a full disk can leave inputs without a job. */
static void
test_opens_when_it_cannot_write (Fixture *f, gconstpointer data)
{
  g_autoptr (GBytes) inputs = g_bytes_new_static ("x", 1);
  g_autoptr (GError) error = NULL;
  struct rlimit limit;

  g_assert_true (inf_job_store_put_inputs (f->store, "orphan", inputs, NULL));
  g_clear_pointer (&f->store, inf_job_store_unref);
  signal (SIGXFSZ, SIG_IGN);
  getrlimit (RLIMIT_FSIZE, &limit);
  setrlimit (RLIMIT_FSIZE, &(struct rlimit){ 0, limit.rlim_max });
  f->store = inf_job_store_open (f->path, &error);
  setrlimit (RLIMIT_FSIZE, &limit);
  g_assert_no_error (error);

  g_clear_pointer (&f->store, inf_job_store_unref);
  open_store (f);
  g_assert_null (inf_job_store_get_inputs (f->store, "orphan", NULL));
}

/* Replaces the job of @j with the stored one, as a restart does. */
static void
load (Fixture *f, JobFixture *j, const char *name)
{
  g_autoptr (GError) error = NULL;

  job_fixture_clear (j);
  j->job = inf_job_store_get (f->store, name, &error);
  g_assert_no_error (error);
  if (inf_job_get_run (j->job))
    j->run = inf_record_ref (inf_job_get_run (j->job));
}

/* The program may have run, and its hosts are unknown. */
static void
test_corrupt_run_fails_the_job (Fixture *f, gconstpointer data)
{
  g_auto (JobFixture) j;

  job_fixture_init (&j, 2, 3, TRUE);
  job_fixture_advance (&j, INF_JOB_RUNNING);
  put (f, j.job);
  run_sql (f, "UPDATE runs SET record = x'00112233'");
  open_store (f);
  g_test_expect_message (G_LOG_DOMAIN, G_LOG_LEVEL_WARNING, "*the record of a run is corrupt");
  load (f, &j, "taskadd-1");
  g_test_assert_expected_messages ();
  assert_actions (job_fixture_emit (&j, INF_JOB_EVENT_RESTARTED, NULL), "finished");
  assert_state (&j, "failed");
  g_assert_cmpint (j.job->error_code, ==, INF_ERROR_CORRUPT);
}

/* Returns: (transfer full): the first value that @sql selects */
static GBytes *
select_bytes (Fixture *f, const char *sql)
{
  sqlite3 *db;
  sqlite3_stmt *statement;

  g_clear_pointer (&f->store, inf_job_store_unref);
  g_assert_cmpint (sqlite3_open (f->path, &db), ==, SQLITE_OK);
  g_assert_cmpint (sqlite3_prepare_v2 (db, sql, -1, &statement, NULL), ==, SQLITE_OK);
  g_assert_cmpint (sqlite3_step (statement), ==, SQLITE_ROW);
  gconstpointer data = sqlite3_column_blob (statement, 0);
  GBytes *bytes = g_bytes_new (data, (gsize)sqlite3_column_bytes (statement, 0));
  sqlite3_finalize (statement);
  sqlite3_close (db);
  open_store (f);
  return bytes;
}

static void
test_removes_ended_run_with_the_update (Fixture *f, gconstpointer data)
{
  g_auto (JobFixture) j;
  g_auto (JobFixture) stored = { 0 };

  job_fixture_init (&j, 2, 0, FALSE);
  job_fixture_advance (&j, INF_JOB_SETTLING);
  put (f, j.job);
  job_fixture_advance (&j, INF_JOB_SAVING);
  /* The missing name fails the update, after the run has been deleted. */
  char *name = g_steal_pointer (&j.job->name);
  g_assert_false (inf_job_store_put (f->store, j.job, NULL));
  j.job->name = name;
  g_assert_cmpuint (j.job->ended_runs->len, ==, 1);
  load (f, &stored, "taskadd-1");
  assert_state (&stored, "settling");

  put (f, j.job);
  g_assert_cmpuint (j.job->ended_runs->len, ==, 0);
  load (f, &stored, "taskadd-1");
  assert_state (&stored, "saving");
  g_autoptr (GBytes) n_runs = select_bytes (f, "SELECT count (*) FROM runs");
  g_assert_cmpmem (g_bytes_get_data (n_runs, NULL), g_bytes_get_size (n_runs), "0", 1);
}

/* Opens the job store that release 0.11.0 has left on the submitter. */
static void
open_released_store (Fixture *f)
{
  g_autofree char *archive
      = g_test_build_filename (G_TEST_DIST, "upgrade/releases/0.11.0/oak.tar.xz", NULL);
  const char *argv[] = {
    "tar", "-xf", archive, "--no-same-owner", "--strip-components=1", "infinity/jobs.db", NULL
  };
  int status;

  g_clear_pointer (&f->store, inf_job_store_unref);
  g_assert_true (g_spawn_sync (f->dir, (char **)argv, NULL, G_SPAWN_SEARCH_PATH, NULL, NULL, NULL,
                               NULL, &status, NULL));
  g_assert_cmpint (status, ==, 0);
  open_store (f);
  g_autofree char *backups = g_build_filename (f->dir, "backups", NULL);
  g_assert_true (inf_tree_remove (backups, NULL));
}

typedef struct
{
  const char *name;
  InfJobStage stage;
  const char *state;
  const char *hosts;
  guint64 spent_ucredits;
  int exit_status;
} OldJob;

/* Checks the job in its old form, and again after it has been stored in the current one. */
static void
assert_old_job (Fixture *f, const OldJob *wanted)
{
  for (guint i = 0; i < 2; i++)
    {
      g_auto (JobFixture) j = { 0 };
      g_autoptr (GString) hosts = g_string_new (NULL);

      load (f, &j, wanted->name);
      const InfJobStatus *status = job_fixture_get_status (&j);
      for (guint k = 0; k < status->hosts->len; k++)
        g_string_append_printf (hosts, "%s ", ((InfJobHost *)status->hosts->pdata[k])->name);
      g_assert_cmpint (j.job->stage, ==, wanted->stage);
      g_assert_cmpuint (j.job->runs->len, ==, wanted->stage == INF_JOB_STAGE_ACTIVE);
      assert_state (&j, wanted->state);
      g_assert_cmpstr (hosts->str, ==, wanted->hosts);
      g_assert_cmpuint (inf_job_get_spent_ucredits (j.job), ==, wanted->spent_ucredits);
      g_assert_cmpint (status->program.exit_status, ==, wanted->exit_status);
      put (f, j.job);
    }
}

static void
test_reads_released_jobs (Fixture *f, gconstpointer data)
{
  open_released_store (f);
  assert_old_job (f, &(OldJob){ "single-1", INF_JOB_STAGE_ENDED, "done", "elm ", 11000, 0 });
  assert_old_job (f, &(OldJob){ "sweep-1", INF_JOB_STAGE_ENDED, "done", "elm ", 41500, 0 });
  assert_old_job (f, &(OldJob){ "queued-1", INF_JOB_STAGE_WAITING, "queued", "", 0, -1 });

  g_autoptr (InfJob) job = inf_job_store_get (f->store, "sweep-1", NULL);
  g_autofree char *slurm_id = inf_job_id_to_slurm (job->id_text);
  assert_found (f, slurm_id, "sweep-1");
}

/* Returns: (transfer full): the fields of @message, which follow its name and their type */
static GVariant *
read_fields (GBytes *message)
{
  const char *name = g_bytes_get_data (message, NULL);
  const char *type = name + strlen (name) + 1;
  const char *body = type + strlen (type) + 1;

  return inf_wire_read_variant (G_VARIANT_TYPE (type), body,
                                g_bytes_get_size (message) - (gsize)(body - name));
}

/* Returns: (transfer full): the fields of @run, with the two texts that releases had among them */
static GVariant *
make_released_run (const InfRun *run)
{
  const InfField *after_texts = inf_record_find_field (&inf_run_type, "number");
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_TUPLE);

  for (guint i = 0; i < inf_run_type.n_fields; i++)
    {
      g_autoptr (GVariant) value = inf_field_get (&inf_run_type.fields[i], run);

      if (&inf_run_type.fields[i] == after_texts)
        {
          g_variant_builder_add (&builder, "s", "the checkpoint is old");
          g_variant_builder_add (&builder, "s", "Warning: an old text.");
        }
      g_variant_builder_add_value (&builder, value);
    }
  return g_variant_ref_sink (g_variant_builder_end (&builder));
}

/* The recording has no running job, so this puts @run into the record of its queued one. */
static void
start_released_job (Fixture *f, const InfRun *run)
{
  const gsize state_index = 2, run_index = 16;
  g_autoptr (GBytes) record = select_bytes (f, "SELECT record FROM jobs WHERE name = 'queued-1'");
  g_autoptr (GVariant) queued = read_fields (record);
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE_TUPLE);
  for (gsize i = 0; i < g_variant_n_children (queued); i++)
    {
      g_autoptr (GVariant) value
          = i == run_index ? make_released_run (run) : g_variant_get_child_value (queued, i);

      g_variant_builder_add_value (&builder,
                                   i == state_index ? g_variant_new_uint32 (run->state) : value);
    }
  g_autoptr (GVariant) running = g_variant_ref_sink (g_variant_builder_end (&builder));
  const guint8 *body = g_variant_get_data (running);
  g_autoptr (GString) sql = g_string_new (NULL);

  g_string_printf (sql, "UPDATE jobs SET record = CAST ('saved job' || x'00' || '%s' || x'00",
                   g_variant_get_type_string (running));
  for (gsize i = 0; i < g_variant_get_size (running); i++)
    g_string_append_printf (sql, "%02x", body[i]);
  g_string_append (sql, "' AS BLOB) WHERE name = 'queued-1'");
  run_sql (f, sql->str);
  open_store (f);
}

static void
test_reads_released_running_job (Fixture *f, gconstpointer data)
{
  g_auto (JobFixture) j;
  const InfPeerId oak = job_fixture_peer ("oak");

  job_fixture_init (&j, 2, 0, FALSE);
  job_fixture_advance (&j, INF_JOB_RUNNING);
  job_fixture_send (&j, (InfJobEvent){ INF_JOB_EVENT_SPENT, &oak, .spent.ucredits = 40 });
  open_released_store (f);
  start_released_job (f, j.run);
  assert_old_job (f, &(OldJob){ "queued-1", INF_JOB_STAGE_ACTIVE, "running", "oak ash ", 40, -1 });

  g_autoptr (InfJob) job = inf_job_store_get (f->store, "queued-1", NULL);
  const GPtrArray *notices = inf_job_get_run (job)->notices;
  g_assert_cmpstr (inf_notices_find_topic (notices, INF_TOPIC_CHECKPOINT)->text, ==,
                   "the checkpoint is old");
  g_assert_cmpstr (inf_notices_find_topic (notices, INF_TOPIC_OUTCOME)->text, ==,
                   "Warning: an old text.");
}

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("/job-store/reopen", test_job_survives_reopening);
  ADD ("/job-store/stores-the-cause", test_stores_the_cause);
  ADD ("/job-store/summaries", test_summarizes_only_finished_jobs);
  ADD ("/job-store/finds-by-prefix", test_finds_by_prefix);
  ADD ("/job-store/lists", test_lists_newest_first_and_by_filter);
  ADD ("/job-store/lists-a-page", test_lists_a_page);
  ADD ("/job-store/lists-matches", test_lists_matches);
  ADD ("/job-store/names", test_never_reuses_a_name);
  ADD ("/job-store/parts", test_stores_parts_until_result_is_saved);
  ADD ("/job-store/removes-parts", test_removes_parts_with_the_job);
  ADD ("/job-store/one-name-one-job", test_refuses_a_second_job_of_one_name);
  ADD ("/job-store/removes-only-finished", test_does_not_remove_active_job);
  ADD ("/job-store/crash", test_survives_a_crash);
  ADD ("/job-store/damaged-row", test_one_damaged_row_hides_no_other);
  ADD ("/job-store/newer-version", test_leaves_a_newer_store_alone);
  ADD ("/job-store/full-disk", test_opens_when_it_cannot_write);
  ADD ("/job-store/corrupt-run", test_corrupt_run_fails_the_job);
  ADD ("/job-store/removes-ended-run", test_removes_ended_run_with_the_update);
  ADD ("/job-store/released-jobs", test_reads_released_jobs);
  ADD ("/job-store/released-running-job", test_reads_released_running_job);
  return g_test_run ();
}
