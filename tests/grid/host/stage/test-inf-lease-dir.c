#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "grid/host/stage/inf-lease-dir.h"
#include "grid/runtime/folder/inf-placeholder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "tests/grid/lease/inf-market-fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Tests staging and collection, including files that a hostile job might leave behind. */

typedef struct
{
  char *top;
  char *lease_path;
  InfStore *store;
  InfStorePins *pins;
  InfLeaseDir *dir;
  InfLeaseOutputs outputs;
} Fixture;

static gboolean
fill (Fixture *fixture, InfLeasePrepare *prepare, GError **error)
{
  g_autofree char *cache_dir = g_build_filename (fixture->top, "cache", NULL);
  g_autoptr (InfFileCache) cache = inf_file_cache_new (cache_dir, fixture->store, NULL);

  inf_tree_sort (prepare->files->files);
  g_autoptr (GHashTable) wanted = inf_lease_dir_plan (fixture->dir, prepare, prepare->files, error);
  if (!wanted)
    return FALSE;
  g_autoptr (InfCachedInputs) inputs
      = inf_file_cache_open_inputs (cache, wanted, &(InfPeerId){ 0 }, "/job", FALSE, NULL);
  return inf_lease_dir_fill (fixture->dir, fixture->store, prepare, inputs, NULL, error);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  fixture->top = g_dir_make_tmp ("infinity-lease-XXXXXX", NULL);
  fixture->lease_path = g_build_filename (fixture->top, "lease", NULL);
  g_autofree char *objects = g_build_filename (fixture->top, "objects", NULL);
  fixture->store = inf_store_new (objects, &error);
  g_assert_no_error (error);
  fixture->pins = inf_store_pins_new (fixture->store);
  fixture->dir = inf_lease_dir_new (fixture->lease_path, &error);
  g_assert_no_error (error);
  inf_record_init (&inf_lease_outputs_type, &fixture->outputs);
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();
  g_assert_true (fill (fixture, prepare, NULL));
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  inf_record_clear (&inf_lease_outputs_type, &fixture->outputs);
  inf_lease_dir_free (fixture->dir);
  g_assert_false (g_file_test (fixture->lease_path, G_FILE_TEST_EXISTS));
  inf_store_pins_free (fixture->pins);
  inf_store_unref (fixture->store);
  g_assert_true (inf_tree_remove (fixture->top, &error));
  g_assert_no_error (error);
  g_free (fixture->lease_path);
  g_free (fixture->top);
}

static char *
in_job (Fixture *fixture, const char *name)
{
  return g_build_filename (inf_lease_dir_get_job_path (fixture->dir), "job", name, NULL);
}

static void
write_in_job (Fixture *fixture, const char *name, const char *content)
{
  g_autofree char *path = in_job (fixture, name);
  g_autofree char *parent = g_path_get_dirname (path);

  g_assert_cmpint (g_mkdir_with_parents (parent, 0700), ==, 0);
  g_assert_true (g_file_set_contents (path, content, -1, NULL));
}

static gboolean
collect (Fixture *fixture, GError **error)
{
  return inf_lease_dir_collect (fixture->dir, fixture->store, fixture->pins, NULL,
                                &fixture->outputs, error);
}

static const InfTreeEntry *
find_output (Fixture *fixture, const char *path)
{
  GPtrArray *files = fixture->outputs.files->files;

  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];
      if (g_str_equal (file->path, path))
        return file;
    }
  return NULL;
}

/* Asserts that @n files are reported as missing, the first one for @reason. */
static void
assert_missing (Fixture *fixture, guint n, InfMissingReason reason)
{
  const InfFileList *files = fixture->outputs.files;

  g_assert_cmpuint (files->n_missing, ==, n);
  if (n > 0)
    g_assert_cmpint (((InfMissingFile *)files->missing->pdata[0])->reason, ==, reason);
}

static void
assert_only_output (Fixture *fixture, const char *path)
{
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, 1);
  g_assert_nonnull (find_output (fixture, path));
}

static void
test_files_are_collected_by_their_paths (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  write_in_job (fixture, "sum.txt", "42\n");
  write_in_job (fixture, "parts/a/1", "one");
  g_assert_true (collect (fixture, &error));
  g_assert_no_error (error);
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, 2);
  g_assert_cmpuint (find_output (fixture, "sum.txt")->object.size_bytes, ==, 3);
  g_assert_cmpuint (find_output (fixture, "parts/a/1")->object.size_bytes, ==, 3);
  assert_missing (fixture, 0, 0);
  g_assert_false (inf_object_is_known (&fixture->outputs.list));
}

static void
test_all_kinds_of_files_are_collected (Fixture *fixture, gconstpointer data)
{
  g_autofree char *program = in_job (fixture, "post.sh");
  g_autofree char *empty = in_job (fixture, "logs/empty");
  g_autofree char *latest = in_job (fixture, "logs/latest");
  g_autofree char *absolute = in_job (fixture, "logs/absolute");

  write_in_job (fixture, ".hidden/.state", "x");
  write_in_job (fixture, "post.sh", "#!/bin/sh\n");
  g_assert_cmpint (g_chmod (program, 0755), ==, 0);
  g_assert_cmpint (g_mkdir_with_parents (empty, 0700), ==, 0);
  g_assert_cmpint (symlink ("../post.sh", latest), ==, 0);
  g_assert_cmpint (symlink ("/job/.hidden/", absolute), ==, 0);
  g_assert_true (collect (fixture, NULL));
  assert_missing (fixture, 0, 0);
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, 5);
  g_assert_nonnull (find_output (fixture, ".hidden/.state"));
  g_assert_cmpint (find_output (fixture, "post.sh")->mode, ==, 0755);
  g_assert_cmpint (find_output (fixture, "logs/empty")->kind, ==, INF_ENTRY_DIRECTORY);
  g_assert_cmpint (find_output (fixture, "logs/latest")->kind, ==, INF_ENTRY_FILE);
  g_assert_cmpstr (find_output (fixture, "logs/absolute")->target, ==, "../.hidden");
}

static void
test_links_are_not_followed (Fixture *fixture, gconstpointer data)
{
  g_autofree char *secret = g_build_filename (fixture->top, "secret", NULL);
  g_autofree char *file_link = in_job (fixture, "link");
  g_autofree char *dir_link = in_job (fixture, "up");

  g_assert_true (g_file_set_contents (secret, "secret", -1, NULL));
  g_assert_cmpint (symlink (secret, file_link), ==, 0);
  g_assert_cmpint (symlink (fixture->top, dir_link), ==, 0);
  write_in_job (fixture, "plain", "x");
  g_assert_true (collect (fixture, NULL));
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, 3);
  g_assert_cmpint (find_output (fixture, "link")->kind, ==, INF_ENTRY_LINK);
  g_assert_cmpint (find_output (fixture, "up")->kind, ==, INF_ENTRY_LINK);

  g_clear_pointer (&fixture->dir, inf_lease_dir_free);
  g_assert_true (g_file_test (secret, G_FILE_TEST_EXISTS));
}

static void
test_a_fifo_does_not_hang (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = in_job (fixture, "fifo");

  g_assert_cmpint (mkfifo (path, 0600), ==, 0);
  write_in_job (fixture, "plain", "x");
  g_assert_true (collect (fixture, NULL));
  assert_only_output (fixture, "plain");
  assert_missing (fixture, 1, INF_MISSING_SPECIAL);
}

static void
test_unprintable_names_are_escaped (Fixture *fixture, gconstpointer data)
{
  g_autofree char *start = g_strnfill (200, '\xff');
  g_autofree char *first = g_strconcat (start, "1", NULL), *second = g_strconcat (start, "2", NULL);

  write_in_job (fixture, "é-%-\xe2\x80", "x");
  write_in_job (fixture, "dir\n/5%", "x");
  write_in_job (fixture, first, "x");
  write_in_job (fixture, second, "x");
  g_assert_true (collect (fixture, NULL));
  assert_missing (fixture, 0, 0);
  g_assert_nonnull (find_output (fixture, "é-%25-%E2%80"));
  g_assert_nonnull (find_output (fixture, "dir%0A/5%"));
  const InfTree *files = fixture->outputs.files->files;
  g_assert_cmpuint (files->len, ==, 4);
  for (guint i = 0; i < files->len; i++)
    g_assert_true (inf_job_path_has_escaped_name (inf_tree_get (files, i)->path));
}

static void
test_an_escaped_name_replaces_no_output (Fixture *fixture, gconstpointer data)
{
  const char *const own[] = { "a%0A", "b%0A/x", "c%0A", "d%0A/x" };
  const char *const unprintable[] = { "a\n", "b\n", "c\n/x", "d\n/y" };

  for (guint i = 0; i < G_N_ELEMENTS (own); i++)
    {
      write_in_job (fixture, own[i], "own");
      write_in_job (fixture, unprintable[i], "x");
    }
  g_assert_true (collect (fixture, NULL));
  assert_missing (fixture, 3, INF_MISSING_NAME);
  for (guint i = 0; i < G_N_ELEMENTS (own); i++)
    g_assert_cmpuint (find_output (fixture, own[i])->object.size_bytes, ==, strlen ("own"));
  g_assert_nonnull (find_output (fixture, "d%0A/y"));
  g_autoptr (GBytes) encoded = inf_file_list_encode (fixture->outputs.files);
  g_autoptr (InfFileList) decoded = inf_file_list_decode (encoded, NULL);
  g_assert_nonnull (decoded);
}

/* Uses mkdirat(), because the full path would exceed PATH_MAX. */
static void
make_deep (const char *top, guint depth)
{
  int fd = open (top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  for (guint i = 0; i < depth; i++)
    {
      g_assert_cmpint (mkdirat (fd, "d", 0700), ==, 0);
      int next = openat (fd, "d", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
      g_assert_cmpint (next, >=, 0);
      close (fd);
      fd = next;
    }
  int file = openat (fd, "bottom", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  g_assert_cmpint (file, >=, 0);
  close (file);
  close (fd);
}

static void
test_a_deep_tree_is_cut_and_removed (Fixture *fixture, gconstpointer data)
{
  make_deep (inf_lease_dir_get_job_path (fixture->dir), 3000);
  write_in_job (fixture, "plain", "x");
  g_assert_true (collect (fixture, NULL));
  assert_only_output (fixture, "plain");
  assert_missing (fixture, 1, INF_MISSING_DEEP);
}

static void
test_unreadable_files_are_collected (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = in_job (fixture, "closed");
  g_autofree char *file = in_job (fixture, "closed/inside/file");

  write_in_job (fixture, "closed/inside/file", "x");
  g_assert_cmpint (g_chmod (file, 0), ==, 0);
  g_assert_cmpint (g_chmod (path, 0), ==, 0);
  g_assert_true (collect (fixture, NULL));
  assert_only_output (fixture, "closed/inside/file");
  assert_missing (fixture, 0, 0);
}

static void
test_too_many_files_are_cut (Fixture *fixture, gconstpointer data)
{
  for (guint i = 3; i < INF_FILE_LIST_MAX_FILES; i++)
    {
      g_autofree char *name = g_strdup_printf ("earlier-%u", i);
      inf_file_list_add (fixture->outputs.files, name, INF_ENTRY_FILE);
    }
  for (guint i = 0; i < 5; i++)
    {
      g_autofree char *name = g_strdup_printf ("f%u", i);
      write_in_job (fixture, name, name);
    }
  g_assert_true (collect (fixture, NULL));
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, INF_FILE_LIST_MAX_FILES);
  assert_missing (fixture, 2, INF_MISSING_MANY);
}

/* Leaves 40 files that match "*.txt" or "*.log", and 200 others, where the list has space for 50.
 */
static void
collect_among_scratch (Fixture *fixture, const char *pattern)
{
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();

  inf_set_strv (&prepare->output_patterns, g_strsplit (pattern, " ", -1));
  inf_set_strv (&prepare->log_patterns, g_strsplit ("*.log", " ", -1));
  inf_file_list_add (prepare->files, "deleted", INF_ENTRY_DIRECTORY);
  g_assert_true (fill (fixture, prepare, NULL));
  g_autofree char *deleted = in_job (fixture, "deleted");
  g_assert_no_errno (g_rmdir (deleted));
  for (guint i = 50; i < INF_FILE_LIST_MAX_FILES; i++)
    {
      g_autofree char *name = g_strdup_printf ("earlier-%u.log", i);
      inf_file_list_add (fixture->outputs.files, name, INF_ENTRY_FILE);
    }
  for (guint i = 0; i < 240; i++)
    {
      const char *suffix = i < 30 ? "txt" : i < 40 ? "log" : "tmp";
      g_autofree char *name = g_strdup_printf ("%u/%u.%s", i % 7, i, suffix);

      write_in_job (fixture, name, "");
    }
  g_assert_true (collect (fixture, NULL));
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, INF_FILE_LIST_MAX_FILES);
}

static void
test_matching_files_come_first (Fixture *fixture, gconstpointer data)
{
  collect_among_scratch (fixture, "*.txt");
  for (guint i = 0; i < 40; i++)
    {
      g_autofree char *name = g_strdup_printf ("%u/%u.%s", i % 7, i, i < 30 ? "txt" : "log");

      g_assert_nonnull (find_output (fixture, name));
    }
  assert_missing (fixture, 1, INF_MISSING_MANY);
  g_assert_cmpuint (fixture->outputs.files->removed->len, ==, 1);
}

static void
test_all_files_count_without_a_match (Fixture *fixture, gconstpointer data)
{
  collect_among_scratch (fixture, "*.csv");
  assert_missing (fixture, 240 - 50, INF_MISSING_MANY);
}

static void
test_empty_files_are_progress (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCopy) copy = inf_copy_new ();
  guint64 done_bytes, total_bytes;

  write_in_job (fixture, "a", "");
  write_in_job (fixture, "b", "");
  g_assert_true (inf_lease_dir_collect (fixture->dir, fixture->store, fixture->pins, copy,
                                        &fixture->outputs, NULL));
  inf_copy_get_progress (copy, &done_bytes, &total_bytes);
  g_assert_cmpuint (done_bytes, >=, 2);
  g_assert_cmpuint (done_bytes, ==, total_bytes);
}

static void
test_scratch_files_come_last (Fixture *fixture, gconstpointer data)
{
  /* Some of these come after /scratch in any order of the directory. */
  const guint n_others = 26;

  for (guint i = n_others + 1; i < INF_FILE_LIST_MAX_FILES; i++)
    {
      g_autofree char *name = g_strdup_printf ("earlier-%u", i);
      inf_file_list_add (fixture->outputs.files, name, INF_ENTRY_FILE);
    }
  for (guint i = 0; i < n_others; i++)
    {
      g_autofree char *other = g_strdup_printf ("../%c/out", 'a' + i);
      g_autofree char *scratch = g_strdup_printf ("../scratch/run-%u/part", i);

      write_in_job (fixture, other, "x");
      write_in_job (fixture, scratch, "x");
    }
  g_assert_true (collect (fixture, NULL));
  for (guint i = 0; i < n_others; i++)
    {
      g_autofree char *path = g_strdup_printf ("outside-workdir/%c/out", 'a' + i);

      g_assert_nonnull (find_output (fixture, path));
    }
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, INF_FILE_LIST_MAX_FILES);
  assert_missing (fixture, 1, INF_MISSING_TEMPORARY);
}

static void
test_a_file_longer_than_the_disk_is_refused (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = in_job (fixture, "endless");
  g_autoptr (GError) error = NULL;
  int fd = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  gboolean made = ftruncate (fd, (off_t)1 << 43) == 0;

  close (fd);
  if (!made)
    {
      g_test_skip ("this file system has no such long files");
      return;
    }
  g_assert_false (collect (fixture, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}

static InfObject
store_text (Fixture *fixture, const char *text)
{
  g_autoptr (GBytes) bytes = g_bytes_new_static (text, strlen (text));
  InfObject object = { .size_bytes = strlen (text) };
  g_autoptr (GError) error = NULL;

  inf_store_add_bytes (fixture->store, bytes, &object.id, &error);
  g_assert_no_error (error);
  inf_store_pins_take (fixture->pins, &object.id);
  return object;
}

static void
test_an_input_is_an_output_only_when_it_changed (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();
  g_autofree char *script = NULL, *link = in_job (fixture, "latest"), *text = NULL;
  g_autoptr (GError) error = NULL;
  struct stat info;

  prepare->program_kind = INF_PROGRAM_OWN;
  fixture_set_text (&prepare->program_path, "bin/solver");
  prepare->program = store_text (fixture, "#!/bin/sh");
  inf_file_list_add (prepare->files, "system/mesh", INF_ENTRY_FILE)->object
      = store_text (fixture, "1 2 3");
  inf_file_list_add (prepare->files, "log", INF_ENTRY_FILE)->object = store_text (fixture, "begun");
  inf_file_list_add (prepare->files, "latest", INF_ENTRY_LINK)->target = g_strdup ("system");
  inf_file_list_add (prepare->files, "0/empty", INF_ENTRY_DIRECTORY);
  fill (fixture, prepare, &error);
  g_assert_no_error (error);

  /* The program is in the job directory and is executable. */
  script = in_job (fixture, "bin/solver");
  g_assert_cmpint (stat (script, &info), ==, 0);
  g_assert_cmpint (info.st_mode & 0777, ==, 0755);
  g_autofree char *through_link = g_build_filename (link, "mesh", NULL);
  g_assert_true (g_file_get_contents (through_link, &text, NULL, NULL));
  g_assert_cmpstr (text, ==, "1 2 3");

  g_autofree char *log = in_job (fixture, "log");
  g_assert_cmpint (g_chmod (log, 0600), ==, 0);
  write_in_job (fixture, "log", "begun and ended");
  g_assert_true (collect (fixture, NULL));
  assert_only_output (fixture, "log");
  assert_missing (fixture, 0, 0);
}

static void
test_an_edit_with_the_same_size_and_time_is_found (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();
  g_autofree char *path = in_job (fixture, "mesh"), *text = g_strnfill (100000, 'x');
  InfTreeEntry *input = inf_file_list_add (prepare->files, "mesh", INF_ENTRY_FILE);

  input->object = store_text (fixture, text);
  input->mtime_unix_ns = 1000000000;
  g_assert_true (fill (fixture, prepare, NULL));
  text[strlen (text) - 1] = 'y';
  write_in_job (fixture, "mesh", text);
  g_assert_true (inf_file_time_set (AT_FDCWD, path, input->mtime_unix_ns));
  g_assert_true (collect (fixture, NULL));
  assert_only_output (fixture, "mesh");
}

/* The working directory is /job, HOME is /home/me, and /data is shared as well. */
static void
init_with_home (InfLeasePrepare *prepare)
{
  prepare->home_dir = g_strdup ("/home/me");
  g_strfreev (prepare->shared_paths);
  prepare->shared_paths = g_strsplit ("/job:/home/me:/data", ":", -1);
}

static void
test_the_folder_mirrors_the_root (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();
  g_autofree char *input = in_job (fixture, "mesh"), *link = in_job (fixture, "latest");
  g_autofree char *text = NULL;

  init_with_home (prepare);
  inf_file_list_add (prepare->files, "outside-workdir/data/x", INF_ENTRY_FILE)->object
      = store_text (fixture, "1");
  inf_file_list_add (prepare->files, "mesh", INF_ENTRY_LINK)->target
      = g_strdup ("outside-workdir/data/x");
  g_assert_true (fill (fixture, prepare, NULL));
  g_assert_true (g_file_get_contents (input, &text, NULL, NULL));
  g_assert_cmpstr (text, ==, "1");
  g_autofree char *mount_point = in_job (fixture, "lib/libx.so");
  write_in_job (fixture, "lib/libx.so", "");
  inf_file_time_set (AT_FDCWD, mount_point, (gint64)INF_PLACEHOLDER_MTIME_UNIX_S * 1000000000);
  g_assert_true (collect (fixture, NULL));
  g_assert_cmpuint (fixture->outputs.files->files->len, ==, 0);

  write_in_job (fixture, "../home/me/energy", "2");
  write_in_job (fixture, "outside-workdir/home/me/energy", "33");
  g_assert_cmpint (symlink ("/home/me", link), ==, 0);
  g_autofree char *removed = in_job (fixture, "../data/x");
  g_assert_cmpint (g_unlink (removed), ==, 0);
  g_assert_true (collect (fixture, NULL));
  g_assert_cmpuint (find_output (fixture, "outside-workdir/home/me/energy")->object.size_bytes, ==,
                    1);
  g_assert_nonnull (find_output (fixture, "outside-workdir/job/outside-workdir/home/me/energy"));
  g_assert_cmpstr (find_output (fixture, "latest")->target, ==, "outside-workdir/home/me");
  g_assert_cmpstr (fixture->outputs.files->removed->pdata[0], ==, "outside-workdir/data/x");
}

static void
test_hostile_paths_are_refused (Fixture *fixture, gconstpointer data)
{
  static const char *const links[] = {
    "outside-workdir/job/alias", /* a second name for "alias" */
    "outside-workdir/home",      /* the parent of a shared path */
    "outside-workdir/data",
    "outside-workdir",
  };

  for (guint i = 0; i < G_N_ELEMENTS (links); i++)
    {
      g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();

      init_with_home (prepare);
      inf_file_list_add (prepare->files, links[i], INF_ENTRY_LINK)->target = g_strdup (".");
      g_assert_false (fill (fixture, prepare, NULL));
    }
}

static void
test_missing_object_is_reported (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();
  g_autoptr (GError) error = NULL;

  prepare->program_kind = INF_PROGRAM_OWN;
  fixture_set_text (&prepare->program_path, "prog");
  prepare->program.id.bytes[0] = 1;
  g_assert_false (fill (fixture, prepare, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

static gboolean
is_stored (Fixture *fixture, const InfObject *object)
{
  return inf_store_has (fixture->store, &object->id);
}

static void
test_large_data_moves_and_programs_are_copied (Fixture *fixture, gconstpointer data)
{
  g_autofree char *text = g_strnfill (5 << 20, 'x');
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();

  prepare->program_kind = INF_PROGRAM_OWN;
  fixture_set_text (&prepare->program_path, "solver");
  prepare->program = store_text (fixture, text);
  InfTreeEntry *tool = inf_file_list_add (prepare->files, "tool", INF_ENTRY_FILE);
  tool->object = store_text (fixture, text + 1);
  tool->mode = 0755;
  InfTreeEntry *mesh = inf_file_list_add (prepare->files, "mesh", INF_ENTRY_FILE);
  mesh->object = store_text (fixture, text + 2);
  mesh->mode = 0644;
  g_assert_true (fill (fixture, prepare, NULL));
  g_assert_true (is_stored (fixture, &prepare->program));
  g_assert_true (is_stored (fixture, &tool->object));
  g_assert_false (is_stored (fixture, &mesh->object));
}

int
main (int argc, char **argv)
{
  static const struct
  {
    const char *name;
    void (*func) (Fixture *, gconstpointer);
  } cases[] = {
    { "files-are-collected-by-their-paths", test_files_are_collected_by_their_paths },
    { "all-kinds-of-files-are-collected", test_all_kinds_of_files_are_collected },
    { "links-are-not-followed", test_links_are_not_followed },
    { "a-fifo-does-not-hang", test_a_fifo_does_not_hang },
    { "unprintable-names-are-escaped", test_unprintable_names_are_escaped },
    { "an-escaped-name-replaces-no-output", test_an_escaped_name_replaces_no_output },
    { "a-deep-tree-is-cut-and-removed", test_a_deep_tree_is_cut_and_removed },
    { "unreadable-files-are-collected", test_unreadable_files_are_collected },
    { "scratch-files-come-last", test_scratch_files_come_last },
    { "matching-files-come-first", test_matching_files_come_first },
    { "all-files-count-without-a-match", test_all_files_count_without_a_match },
    { "empty-files-are-progress", test_empty_files_are_progress },
    { "too-many-files-are-cut", test_too_many_files_are_cut },
    { "a-file-longer-than-the-disk-is-refused", test_a_file_longer_than_the_disk_is_refused },
    { "an-input-is-an-output-only-when-it-changed",
      test_an_input_is_an_output_only_when_it_changed },
    { "an-edit-with-the-same-size-and-time-is-found",
      test_an_edit_with_the_same_size_and_time_is_found },
    { "large-data-moves-and-programs-are-copied", test_large_data_moves_and_programs_are_copied },
    { "the-folder-mirrors-the-root", test_the_folder_mirrors_the_root },
    { "hostile-paths-are-refused", test_hostile_paths_are_refused },
    { "missing-object-is-reported", test_missing_object_is_reported },
  };

  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = g_strconcat ("/lease-dir/", cases[i].name, NULL);
      g_test_add (path, Fixture, NULL, set_up, cases[i].func, tear_down);
    }
  return g_test_run ();
}
