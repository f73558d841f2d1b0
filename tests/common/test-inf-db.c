#include "common/inf-db.h"
#include "common/inf-error.h"
#include "tests/common/fake-disk.h"

#include <glib/gstdio.h>

static const char first[] = "CREATE TABLE words (word TEXT) STRICT;";

static const InfDbSchema of_first = { .what = "word list", .application_id = 7, .sql = first };
static const InfDbSchema of_others = { .what = "map", .application_id = 8, .sql = first };

typedef struct
{
  char *dir;
  char *path;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer unused)
{
  fixture->dir = g_dir_make_tmp ("infinity-db-XXXXXX", NULL);
  fixture->path = g_build_filename (fixture->dir, "words", NULL);
}

static void
tear_down (Fixture *fixture, gconstpointer unused)
{
  g_unlink (fixture->path);
  g_assert_cmpint (g_rmdir (fixture->dir), ==, 0);
  g_free (fixture->path);
  g_free (fixture->dir);
}

static void
test_a_newer_file_is_refused (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;

  InfDb *db = inf_db_open (fixture->path, &of_first, NULL);
  g_assert_true (inf_db_run (db, "PRAGMA user_version = 2", NULL));
  inf_db_close (db);
  g_assert_null (inf_db_open (fixture->path, &of_first, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED);
}

static void
test_another_kind_of_file_is_refused (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;

  inf_db_close (inf_db_open (fixture->path, &of_first, NULL));
  g_assert_null (inf_db_open (fixture->path, &of_others, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static gboolean
add_word (InfDb *db, GError **error)
{
  return inf_db_run (db, "INSERT INTO words VALUES (hex (randomblob (2000)))", error);
}

static guint
count_words (InfDb *db)
{
  g_autoptr (InfDbStatement) statement = inf_db_prepare (db, "SELECT count (*) FROM words", NULL);

  g_assert_true (inf_db_step (db, statement, NULL, NULL));
  return (guint)sqlite3_column_int (statement, 0);
}

/* As a crash would leave them now */
static void
copy_files (const char *path, const char *copy)
{
  const char *const ends[] = { "", "-wal" };

  for (guint i = 0; i < G_N_ELEMENTS (ends); i++)
    {
      g_autofree char *from = g_strconcat (path, ends[i], NULL);
      g_autofree char *to = g_strconcat (copy, ends[i], NULL);
      g_autofree char *data = NULL;
      gsize size;
      g_assert_true (g_file_get_contents (from, &data, &size, NULL));
      g_assert_true (g_file_set_contents (to, data, (gssize)size, NULL));
    }
}

/* Opens @copy, and removes it. */
static guint
count_words_in_copy (const char *copy, const InfDbSchema *schema)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfDb) db = inf_db_open (copy, schema, &error);
  g_assert_no_error (error);
  g_autoptr (InfDbStatement) check = inf_db_prepare (db, "PRAGMA integrity_check", NULL);
  g_assert_true (inf_db_step (db, check, NULL, NULL));
  g_assert_cmpstr ((const char *)sqlite3_column_text (check, 0), ==, "ok");
  guint n = count_words (db);
  g_clear_pointer (&check, inf_db_statement_done);
  g_clear_pointer (&db, inf_db_close);
  g_unlink (copy);
  return n;
}

/* What a start after a crash would find now */
static guint
count_words_on_disk (Fixture *fixture)
{
  g_autofree char *copy = g_strconcat (fixture->path, "-copy", NULL);

  copy_files (fixture->path, copy);
  return count_words_in_copy (copy, &of_first);
}

typedef struct
{
  guint n_saved;
  guint n_failed;
  guint last;
} Reports;

typedef struct
{
  Reports *reports;
  guint number;
} Waiter;

static void
on_saved (gboolean is_saved, gpointer user_data)
{
  g_autofree Waiter *waiter = user_data;

  g_assert_cmpuint (waiter->number, ==, ++waiter->reports->last);
  if (is_saved)
    waiter->reports->n_saved++;
  else
    waiter->reports->n_failed++;
}

static void
ask_whether_saved (Reports *reports, guint number)
{
  Waiter *waiter = g_new0 (Waiter, 1);

  waiter->reports = reports;
  waiter->number = number;
  inf_db_when_saved (on_saved, waiter);
}

static void
await_reports (const Reports *reports, guint n)
{
  while (reports->last < n)
    g_main_context_iteration (NULL, TRUE);
}

static void
test_what_is_said_to_be_saved_is_there (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
  Reports reports = { 0 };

  for (guint i = 1; i <= 500; i++)
    {
      g_assert_true (add_word (db, NULL));
      ask_whether_saved (&reports, i);
      if (i % 100 == 0)
        {
          await_reports (&reports, i);
          g_assert_cmpuint (count_words_on_disk (fixture), ==, i);
        }
    }
  g_assert_cmpuint (reports.n_saved, ==, 500);
}

/* More than the journal takes before it is copied into the file */
static void
test_nobody_waits_for_the_disk (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
  Reports reports = { 0 };

  g_assert_true (inf_db_wait_saved ());
  guint n_syncs = fake_disk.n_syncs;
  fake_disk_set (&fake_disk.is_stopped, TRUE);
  for (guint i = 1; i <= 2000; i++)
    {
      g_assert_true (add_word (db, NULL));
      ask_whether_saved (&reports, i);
    }
  /* from what waits, as the memory that SQLite has for pages is taken away */
  g_assert_true (inf_db_run (db, "PRAGMA shrink_memory", NULL));
  g_assert_cmpuint (count_words (db), ==, 2000);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  g_assert_cmpuint (reports.last, ==, 0);

  fake_disk_set (&fake_disk.is_stopped, FALSE);
  await_reports (&reports, 2000);
  g_assert_cmpuint (count_words_on_disk (fixture), ==, 2000);
  g_test_message ("%u syncs", fake_disk.n_syncs - n_syncs);
  g_assert_cmpuint (fake_disk.n_syncs - n_syncs, <, 50);
}

static void
test_a_full_disk_loses_nothing (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
  g_autoptr (GError) error = NULL;
  Reports reports = { 0 };

  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*disk takes nothing*");
  g_assert_true (inf_db_wait_saved ());
  fake_disk_set (&fake_disk.is_stopped, TRUE);
  g_assert_true (add_word (db, NULL));
  ask_whether_saved (&reports, 1);
  fake_disk_set (&fake_disk.is_full, TRUE);
  fake_disk_set (&fake_disk.is_stopped, FALSE);
  guint n_words = 1;
  while (add_word (db, &error))
    ask_whether_saved (&reports, ++n_words);
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_assert_cmpuint (reports.last, ==, 0);

  fake_disk_set (&fake_disk.is_full, FALSE);
  await_reports (&reports, n_words);
  g_test_assert_expected_messages ();
  g_assert_cmpuint (reports.n_saved, ==, n_words);
  g_assert_cmpuint (count_words_on_disk (fixture), ==, n_words);
  g_assert_true (add_word (db, NULL));
}

static void
test_nothing_is_saved_after_a_failed_sync (Fixture *fixture, gconstpointer unused)
{
  if (g_test_subprocess ())
    {
      g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
      Reports reports = { 0 };

      g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*disk takes nothing*");
      g_assert_true (inf_db_wait_saved ());
      fake_disk.is_broken = TRUE;
      g_assert_true (add_word (db, NULL));
      ask_whether_saved (&reports, 1);
      await_reports (&reports, 1);
      fake_disk.is_broken = FALSE;
      g_assert_false (add_word (db, NULL));
      ask_whether_saved (&reports, 2);
      await_reports (&reports, 2);
      g_assert_cmpuint (reports.n_failed, ==, 2);
      g_test_assert_expected_messages ();

      /* its journal stays */
      g_clear_pointer (&db, inf_db_close);
      g_autofree char *journal = g_strconcat (fixture->path, "-wal", NULL);
      g_assert_cmpint (g_unlink (journal), ==, 0);
      return;
    }
  g_test_trap_subprocess (NULL, 0, G_TEST_SUBPROCESS_INHERIT_STDERR);
  g_test_trap_assert_passed ();
}

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  fake_disk_install ();
  ADD ("/db/newer", test_a_newer_file_is_refused);
  ADD ("/db/another-kind", test_another_kind_of_file_is_refused);
  ADD ("/db/saved", test_what_is_said_to_be_saved_is_there);
  ADD ("/db/slow-disk", test_nobody_waits_for_the_disk);
  ADD ("/db/full-disk", test_a_full_disk_loses_nothing);
  ADD ("/db/broken-disk", test_nothing_is_saved_after_a_failed_sync);
  return g_test_run ();
}
