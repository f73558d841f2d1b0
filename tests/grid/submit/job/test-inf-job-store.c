#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "grid/submit/job/inf-job-store.h"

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
  job->run.log.path = g_strdup ("/some/log.txt");
  inf_run_mark_log_truncated (&job->run);
  put (f, job);
  inf_job_store_unref (f->store);
  open_store (f);
  g_autoptr (InfJob) again = inf_job_store_get (f->store, "taskadd-1", &error);
  g_assert_no_error (error);
  g_autoptr (GBytes) one = inf_message_encode (&inf_job_type, job);
  g_autoptr (GBytes) two = inf_message_encode (&inf_job_type, again);
  g_assert_true (g_bytes_equal (one, two));
  g_assert_cmpint (again->state, ==, INF_JOB_PLANNING);
  g_assert_cmpstr (again->run.log.path, ==, "/some/log.txt");
  g_assert_true (again->run.log.is_truncated);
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
      = inf_job_store_select (f->store, filter, offset, limit, &total, &error);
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
  g_assert_true (inf_job_store_remove (f->store, job, &error));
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
  inf_job_set_save_error (job, "the disk is full");
  put (f, job);
  g_clear_pointer (&f->store, inf_job_store_unref);
  open_store (f);
  g_assert_cmpuint (count_parts (f, job), ==, 1);
  g_autoptr (InfJob) again = inf_job_store_get (f->store, "a", &error);
  g_assert_cmpstr (again->save_error, ==, "the disk is full");

  inf_job_set_save_error (job, NULL);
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
  inf_job_set_save_error (job, "the disk is full");
  put (f, job);
  g_assert_true (inf_job_store_put_part (f->store, &part, NULL));
  g_assert_true (inf_job_store_put_inputs (f->store, id, list, NULL));
  g_assert_true (inf_job_store_remove (f->store, job, NULL));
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
  g_assert_false (inf_job_store_remove (f->store, job, &error));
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
  g_assert_cmpint (job->state, ==, INF_JOB_PLANNING);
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

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("/job-store/reopen", test_job_survives_reopening);
  ADD ("/job-store/stores-the-cause", test_stores_the_cause);
  ADD ("/job-store/finds-by-prefix", test_finds_by_prefix);
  ADD ("/job-store/lists", test_lists_newest_first_and_by_filter);
  ADD ("/job-store/lists-a-page", test_lists_a_page);
  ADD ("/job-store/names", test_never_reuses_a_name);
  ADD ("/job-store/parts", test_stores_parts_until_result_is_saved);
  ADD ("/job-store/removes-parts", test_removes_parts_with_the_job);
  ADD ("/job-store/one-name-one-job", test_refuses_a_second_job_of_one_name);
  ADD ("/job-store/removes-only-finished", test_does_not_remove_active_job);
  ADD ("/job-store/crash", test_survives_a_crash);
  ADD ("/job-store/damaged-row", test_one_damaged_row_hides_no_other);
  ADD ("/job-store/newer-version", test_leaves_a_newer_store_alone);
  ADD ("/job-store/full-disk", test_opens_when_it_cannot_write);
  return g_test_run ();
}
