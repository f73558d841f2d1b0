#include "common/inf-damaged-file.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "tests/common/fake-disk.h"
#include "tests/common/inf-crash-vfs.h"

#include <glib/gstdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

static const char first[] = "CREATE TABLE words (word TEXT) STRICT;";

static const InfDbSchema of_first = { .label = "word list", .application_id = 7, .sql = first };
static const InfDbSchema of_others = { .label = "map", .application_id = 8, .sql = first };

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
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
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

static gboolean
capitalize (InfDb *db, GError **error)
{
  return inf_db_run (db, "UPDATE words SET word = upper (word)", error);
}

static void
assert_word (const char *path, const InfDbSchema *schema, const char *expected)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfDb) db = inf_db_open (path, schema, &error);
  g_auto (InfDbQuery) query = inf_db_query (db, NULL, "SELECT word FROM words");
  g_autofree char *word = NULL;

  g_assert_no_error (error);
  inf_db_next (&query, INF_DB_INTO (word));
  g_assert_cmpstr (word, ==, expected);
}

static void
test_migrations_are_atomic (Fixture *fixture, gconstpointer unused)
{
  static const InfDbMigration good[]
      = { { .convert = capitalize }, { "ALTER TABLE words ADD n INT" }, { 0 } };
  static const InfDbMigration bad[][3] = {
    { { 0 } }, /* other tables with the same version */
    { { .convert = capitalize } },
    { { .convert = capitalize }, { "no SQL" } },
    { { .convert = capitalize }, { "UPDATE words SET word = x'00'" } },
  };
  InfDbSchema next = { "word list", 7, "CREATE TABLE words (word TEXT,\n  n INT) STRICT" };
  g_autofree char *backup = g_build_filename (fixture->dir, "backups", "words.1", NULL);
  InfDb *db = inf_db_open (fixture->path, &of_first, NULL);
  gboolean is_outdated = FALSE;

  g_assert_true (inf_db_run (db, "INSERT INTO words VALUES ('oak')", NULL));
  inf_db_close (db);
  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    {
      g_autoptr (GError) error = NULL;

      next.migrations = bad[i];
      g_assert_false (inf_db_check (fixture->path, &next, &is_outdated, NULL));
      g_assert_null (inf_db_open (fixture->path, &next, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED);
      assert_word (fixture->path, &of_first, "oak");
    }
  next.migrations = good;
  g_assert_true (inf_db_check (fixture->path, &next, &is_outdated, NULL) && is_outdated);
  assert_word (fixture->path, &of_first, "oak");
  assert_word (fixture->path, &next, "OAK");
  g_assert_null (inf_db_open (fixture->path, &of_first, NULL));
  assert_word (fixture->path, &next, "OAK");
  assert_word (backup, &of_first, "oak");
}

static gboolean
fill_disk (InfDb *db, GError **error)
{
  fake_disk_set (&fake_disk.is_full, TRUE);
  return capitalize (db, error);
}

static void
test_migrating_with_little_space (Fixture *fixture, gconstpointer unused)
{
  InfDbMigration steps[] = { { .convert = fill_disk }, { 0 } };
  const InfDbSchema next = { "word list", 7, first, .migrations = steps };
  g_autofree char *backup = g_build_filename (fixture->dir, "backups", "words.1", NULL);
  g_autofree char *partial = g_strconcat (backup, ".partial", NULL);
  InfDb *db = inf_db_open (fixture->path, &of_first, NULL);
  g_autofree char *before = NULL;
  gsize size_before, size_after;
  GStatBuf info;

  /* The file has 16 MiB, and SQLite gets half as much memory. */
  g_assert_true (inf_db_run (db, "INSERT INTO words VALUES ('oak')", NULL));
  for (guint i = 0; i < 128; i++)
    g_assert_true (inf_db_run (db, "INSERT INTO words VALUES (hex (zeroblob (65536)))", NULL));
  inf_db_close (db);
  sqlite3_hard_heap_limit64 (8 << 20);
  g_assert_true (g_file_get_contents (fixture->path, &before, &size_before, NULL));
  /* The disk fills up during the backup, the migration, and a second backup. */
  for (guint i = 0; i < 3; i++)
    {
      g_autoptr (GError) error = NULL;
      g_autofree char *after = NULL;

      fake_disk_set (&fake_disk.is_full, i != 1);
      g_assert_null (inf_db_open (fixture->path, &next, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
      g_assert_true (g_file_get_contents (fixture->path, &after, &size_after, NULL));
      g_assert_cmpmem (before, size_before, after, size_after);
      g_assert_false (g_file_test (partial, G_FILE_TEST_EXISTS));
      g_assert_cmpint (g_stat (backup, &info) == 0 ? info.st_size : 0, ==, i ? size_before : 0);
    }
  g_assert_cmpint (info.st_mode & 0777, ==, 0600);
  fake_disk_set (&fake_disk.is_full, FALSE);
  g_assert_true (g_file_set_contents (partial, "left by a crash", -1, NULL));
  steps[0].convert = capitalize;
  assert_word (fixture->path, &next, "OAK");
  assert_word (backup, &of_first, "oak");
  sqlite3_hard_heap_limit64 (0);
}

static void
test_a_file_is_open_once (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
  g_autoptr (GError) error = NULL;
  const char *argv[] = { "/proc/self/exe", "--open", fixture->path, NULL };
  int status;

  g_assert_null (inf_db_open (fixture->path, &of_first, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
  g_assert_true (
      g_spawn_sync (NULL, (char **)argv, NULL, 0, NULL, NULL, NULL, NULL, &status, NULL));
  g_assert_cmpint (WEXITSTATUS (status), ==, INF_ERROR_DENIED);
}

static gboolean
is_sleeping_or_dead (GPid pid)
{
  g_autofree char *path = g_strdup_printf ("/proc/%d/stat", pid);
  g_autofree char *stat = NULL;

  g_assert_true (g_file_get_contents (path, &stat, NULL, NULL));
  return strstr (stat, ") S ") || strstr (stat, ") Z ");
}

static void
test_opening_waits_for_a_process_that_exits (Fixture *fixture, gconstpointer unused)
{
  InfDb *db = inf_db_open (fixture->path, &of_first, NULL);
  const char *argv[] = { "/proc/self/exe", "--open", fixture->path, NULL };
  GPid pid;
  int status;

  g_assert_true (
      g_spawn_async (NULL, (char **)argv, NULL, G_SPAWN_DO_NOT_REAP_CHILD, NULL, NULL, &pid, NULL));
  while (!is_sleeping_or_dead (pid))
    g_usleep (1000);
  inf_db_close (db);
  g_assert_cmpint (waitpid (pid, &status, 0), ==, pid);
  g_assert_cmpint (status, ==, 0);
}

/* Returns: the exit status of the process that the two tests above start */
static int
try_to_open (const char *path)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfDb) db = inf_db_open (path, &of_first, &error);

  return error ? error->code : 0;
}

static gboolean
add_word (InfDb *db, GError **error)
{
  return inf_db_run (db, "INSERT INTO words VALUES (hex (randomblob (2000)))", error);
}

static guint
count_words (InfDb *db)
{
  g_auto (InfDbQuery) query = inf_db_query (db, NULL, "SELECT count (*) FROM words");
  guint n;

  g_assert_true (inf_db_next (&query, INF_DB_INTO (n)));
  return n;
}

/* Copies the database and its WAL as a crash would leave them. */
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
  g_auto (InfDbQuery) check = inf_db_query (db, NULL, "PRAGMA integrity_check");
  g_autofree char *verdict = NULL;
  g_assert_true (inf_db_next (&check, INF_DB_INTO (verdict)));
  g_assert_cmpstr (verdict, ==, "ok");
  guint n = count_words (db);
  inf_db_query_clear (&check);
  g_clear_pointer (&db, inf_db_close);
  g_unlink (copy);
  return n;
}

static goffset
get_wal_size (Fixture *fixture)
{
  g_autofree char *path = g_strconcat (fixture->path, "-wal", NULL);
  GStatBuf info;

  return g_stat (path, &info) == 0 ? info.st_size : -1;
}

/* Returns the number of words that a restart after a crash would find. */
static guint
count_words_on_disk (Fixture *fixture)
{
  g_autofree char *copy = g_strconcat (fixture->path, "-copy", NULL);
  goffset wal_size;

  /* The sync thread may empty the WAL into the database between the two copies. */
  do
    {
      wal_size = get_wal_size (fixture);
      copy_files (fixture->path, copy);
    }
  while (get_wal_size (fixture) != wal_size);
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
test_saved_commits_are_on_disk (Fixture *fixture, gconstpointer unused)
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

/* The second round also begins a new WAL while syncs block. */
static void
test_commits_do_not_wait_for_the_disk (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
  Reports reports = { 0 };
  guint n_syncs = fake_disk.n_syncs, n_words = 0;

  for (guint round = 0; round < 2; round++)
    {
      guint n_saved = n_words;

      fake_disk_set (&fake_disk.is_stopped, TRUE);
      for (guint i = 0; i < 1000; i++)
        {
          g_assert_true (add_word (db, NULL));
          ask_whether_saved (&reports, ++n_words);
        }
      while (g_main_context_iteration (NULL, FALSE))
        ;
      g_assert_cmpuint (reports.last, ==, n_saved);

      fake_disk_set (&fake_disk.is_stopped, FALSE);
      await_reports (&reports, n_words);
      while (get_wal_size (fixture) > 0)
        g_usleep (1000);
      g_assert_cmpuint (count_words_on_disk (fixture), ==, n_words);
    }
  g_assert_true (inf_db_wait_saved ());
  g_assert_cmpuint (fake_disk.n_syncs - n_syncs, <, 50);
}

static void
test_closing_does_not_wait_for_the_disk (Fixture *fixture, gconstpointer unused)
{
  InfDb *db = inf_db_open (fixture->path, &of_first, NULL);

  g_assert_true (add_word (db, NULL));
  fake_disk_set (&fake_disk.is_stopped, TRUE);
  inf_db_close_in_background (db);
  fake_disk_set (&fake_disk.is_stopped, FALSE);
  db = inf_db_open (fixture->path, &of_first, NULL);
  g_assert_nonnull (db);
  g_assert_true (add_word (db, NULL));

  inf_db_close_in_background (db);
  inf_db_wait_closed ();
  g_assert_cmpint (get_wal_size (fixture), ==, -1);
  db = inf_db_open (fixture->path, &of_first, NULL);
  g_assert_cmpuint (count_words (db), ==, 2);
  inf_db_close (db);
}

static void
test_a_busy_writers_wal_is_truncated (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);

  g_assert_true (add_word (db, NULL));
  for (goffset before = 0, size; (size = get_wal_size (fixture)) >= before; before = size)
    {
      g_assert_cmpint (size, <, 1 << 30);
      g_assert_true (inf_db_run (db, "UPDATE words SET word = hex (randomblob (2100))", NULL));
    }
}

static void
test_a_full_disk_loses_nothing (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
  g_autoptr (GError) error = NULL;

  g_assert_true (add_word (db, NULL));
  fake_disk_set (&fake_disk.is_full, TRUE);
  g_assert_false (add_word (db, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_assert_true (inf_db_is_disk_full ());
  g_assert_true (inf_db_wait_saved ());

  fake_disk_set (&fake_disk.is_full, FALSE);
  while (inf_db_is_disk_full ())
    g_usleep (10000);
  g_assert_true (add_word (db, NULL));
  g_assert_cmpuint (count_words_on_disk (fixture), ==, 2);
}

static void
test_closing_on_a_full_disk (Fixture *fixture, gconstpointer unused)
{
  InfDb *db = inf_db_open (fixture->path, &of_first, NULL);

  for (guint i = 0; i < 30; i++)
    g_assert_true (add_word (db, NULL));
  fake_disk_set (&fake_disk.is_full, TRUE);
  inf_db_close (db);
  db = inf_db_open (fixture->path, &of_first, NULL);
  g_assert_cmpuint (count_words (db), ==, 30);
  inf_db_close (db);
  fake_disk_set (&fake_disk.is_full, FALSE);
  g_assert_cmpuint (count_words_on_disk (fixture), ==, 30);
}

/* Runs in a subprocess. Adds words, prints a dot for each one that is saved, and closes the
 * file. */
static int
write_until_crash (const char *path, guint n_words, guint crash_at)
{
  inf_crash_vfs_install (crash_at, crash_at);
  g_autoptr (InfDb) db = inf_db_open (path, &of_first, NULL);

  for (guint i = 0; i < n_words; i++)
    if (!add_word (db, NULL) || !inf_db_wait_saved () || write (STDOUT_FILENO, ".", 1) != 1)
      return 1;
  return 0;
}

static void
crash_at_every (Fixture *fixture, guint stride, const char *n_words)
{
  int status = 1;
  guint n_crashes = 0;

  for (guint crash_at = 1; status != 0; crash_at += stride)
    {
      g_autofree char *at = g_strdup_printf ("%u", crash_at);
      g_autofree char *dots = NULL;
      const char *argv[] = { "/proc/self/exe", "--crash", fixture->path, n_words, at, NULL };

      g_assert_true (
          g_spawn_sync (NULL, (char **)argv, NULL, 0, NULL, NULL, &dots, NULL, &status, NULL));
      g_assert_true (status == 0 || (WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL));
      guint n_found = count_words_in_copy (fixture->path, &of_first);
      g_assert_cmpuint (n_found, >=, strlen (dots));
      g_assert_cmpuint (n_found, <=, strlen (dots) + 1);
      n_crashes += status != 0;
    }
  g_test_message ("%u crashes", n_crashes);
  g_assert_cmpuint (n_crashes, >, 20);
}

static void
test_crashes_from_opening_to_closing (Fixture *fixture, gconstpointer unused)
{
  crash_at_every (fixture, 1, "3");
}

static void
test_crashes_around_checkpoints (Fixture *fixture, gconstpointer unused)
{
  crash_at_every (fixture, 199, "800");
}

static void
assert_moved_aside (Fixture *fixture, const InfDbSchema *schema, const char *data, gsize size)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (g_file_set_contents (fixture->path, data, (gssize)size, NULL));
  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*damaged file was moved to*words.damaged-*");
  g_autoptr (InfDb) db = inf_db_open (fixture->path, schema, &error);
  g_test_assert_expected_messages ();
  g_assert_no_error (error);
  g_assert_cmpuint (count_words (db), ==, 0);
  g_assert_true (add_word (db, NULL));
}

static void
test_damaged_file_is_quarantined (Fixture *fixture, gconstpointer unused)
{
  InfDb *db = inf_db_open (fixture->path, &of_first, NULL);
  g_autofree char *good = NULL;
  gsize size;

  for (guint i = 0; i < 30; i++)
    g_assert_true (add_word (db, NULL));
  inf_db_close (db);
  g_assert_true (g_file_get_contents (fixture->path, &good, &size, NULL));
  const gsize offsets[] = {
    0,                                                        /* the magic number */
    47,                                                       /* the format number */
    (gsize)((char *)memmem (good, size, "CREATE", 6) - good), /* the syntax of the schema */
    size - 4096,                                              /* the last page */
  };
  for (guint i = 0; i < G_N_ELEMENTS (offsets); i++)
    {
      g_autofree char *bad = g_memdup2 (good, size);
      bad[offsets[i]] = 'x';
      assert_moved_aside (fixture, &of_first, bad, size);
    }
  assert_moved_aside (fixture, &of_first, good, size / 2);
  assert_moved_aside (fixture, &of_first, good, 0);
  assert_moved_aside (fixture, &of_others, good, size);

  g_auto (GStrv) warnings = inf_damaged_file_list_warnings (fixture->dir);
  g_assert_cmpuint (g_strv_length (warnings), ==, G_N_ELEMENTS (offsets) + 3);
}

static void
test_nothing_is_saved_after_a_failed_sync (Fixture *fixture, gconstpointer unused)
{
  if (g_test_subprocess ())
    {
      g_autoptr (InfDb) db = inf_db_open (fixture->path, &of_first, NULL);
      Reports reports = { 0 };

      g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "cannot sync*");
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

      /* The WAL is kept after a failed sync. */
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
  if (argc == 3 && g_str_equal (argv[1], "--open"))
    return try_to_open (argv[2]);
  if (argc == 5 && g_str_equal (argv[1], "--crash"))
    return write_until_crash (argv[2], (guint)atoi (argv[3]), (guint)atoi (argv[4]));
  g_test_init (&argc, &argv, NULL);
  fake_disk_install ();
  ADD ("/db/newer", test_a_newer_file_is_refused);
  ADD ("/db/migrations", test_migrations_are_atomic);
  ADD ("/db/migrating-with-little-space", test_migrating_with_little_space);
  ADD ("/db/open-once", test_a_file_is_open_once);
  ADD ("/db/open-waits", test_opening_waits_for_a_process_that_exits);
  ADD ("/db/damaged", test_damaged_file_is_quarantined);
  ADD ("/db/bounded-wal", test_a_busy_writers_wal_is_truncated);
  ADD ("/db/closing-on-full-disk", test_closing_on_a_full_disk);
  ADD ("/db/crash/opening-to-closing", test_crashes_from_opening_to_closing);
  ADD ("/db/crash/checkpoints", test_crashes_around_checkpoints);
  ADD ("/db/saved", test_saved_commits_are_on_disk);
  ADD ("/db/slow-disk", test_commits_do_not_wait_for_the_disk);
  ADD ("/db/closing-on-slow-disk", test_closing_does_not_wait_for_the_disk);
  ADD ("/db/full-disk", test_a_full_disk_loses_nothing);
  ADD ("/db/broken-disk", test_nothing_is_saved_after_a_failed_sync);
  return g_test_run ();
}
