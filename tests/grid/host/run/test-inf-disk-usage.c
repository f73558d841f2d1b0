#include "grid/host/run/inf-disk-usage.h"

#include "common/inf-tree.h"

#include <glib/gstdio.h>
#include <unistd.h>

typedef struct
{
  char *dir;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("infinity-test-XXXXXX", NULL);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->dir);
}

static guint64
measure (const char *path)
{
  return inf_disk_usage_measure (path, 0, 0, NULL).size_bytes;
}

static void
write_kib (Fixture *fixture, const char *folder, guint kib)
{
  g_autofree char *dir = g_build_filename (fixture->dir, folder, NULL);
  g_autofree char *path = g_build_filename (dir, "file", NULL);
  g_autofree char *content = g_strnfill ((gsize)kib << 10, 'x');

  g_assert_cmpint (g_mkdir_with_parents (dir, 0700), ==, 0);
  g_assert_true (g_file_set_contents (path, content, (gssize)kib << 10, NULL));
}

static void
test_all_folders_count (Fixture *fixture, gconstpointer data)
{
  guint64 empty = measure (fixture->dir);

  write_kib (fixture, "a/b/c", 512);
  write_kib (fixture, "d", 256);
  g_assert_cmpuint (measure (fixture->dir) - empty, >=, 768 << 10);
  g_assert_cmpuint (measure (fixture->dir) - empty, <, 1024 << 10);
}

static void
test_symlinks_are_not_followed (Fixture *fixture, gconstpointer data)
{
  g_autofree char *link = g_build_filename (fixture->dir, "root", NULL);
  g_autofree char *itself = g_build_filename (fixture->dir, "circle", NULL);

  g_assert_cmpint (symlink ("/usr", link), ==, 0);
  g_assert_cmpint (symlink (".", itself), ==, 0);
  g_assert_cmpuint (measure (fixture->dir), <, 64 << 10);
  g_assert_cmpuint (measure (link), ==, 0);
}

/* A sparse file counts with its allocated size. */
static void
test_sparse_file_counts_allocated_size (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = g_build_filename (fixture->dir, "sparse", NULL);

  g_assert_true (g_file_set_contents (path, "x", 1, NULL));
  g_assert_cmpint (truncate (path, 1 << 30), ==, 0);
  g_assert_cmpuint (measure (fixture->dir), <, 64 << 10);
}

static void
test_missing_directory_is_empty (Fixture *fixture, gconstpointer data)
{
  g_assert_cmpuint (measure ("/nonexistent"), ==, 0);
}

static void
test_hard_links_count_once (Fixture *fixture, gconstpointer data)
{
  g_autofree char *first = g_build_filename (fixture->dir, "file", NULL);
  g_autofree char *second = g_build_filename (fixture->dir, "link", NULL);

  write_kib (fixture, ".", 512);
  g_assert_cmpint (link (first, second), ==, 0);
  g_assert_cmpuint (measure (fixture->dir), <, 1024 << 10);
}

static void
test_hidden_space_is_noticed (Fixture *fixture, gconstpointer mode)
{
  g_autofree char *program = g_test_build_filename (G_TEST_BUILT, "grid/host/disk-hog", NULL);
  g_autoptr (GSubprocessLauncher) launcher
      = g_subprocess_launcher_new (G_SUBPROCESS_FLAGS_STDOUT_PIPE);
  char byte;

  g_subprocess_launcher_set_cwd (launcher, fixture->dir);
  g_autoptr (GSubprocess) hog
      = g_subprocess_launcher_spawn (launcher, NULL, program, mode, "10", NULL);
  g_assert_cmpint (g_input_stream_read (g_subprocess_get_stdout_pipe (hog), &byte, 1, NULL, NULL),
                   ==, 1);
  InfDiskUsage usage
      = inf_disk_usage_measure (fixture->dir, 0, atol (g_subprocess_get_identifier (hog)), NULL);
  g_subprocess_force_exit (hog);
  g_subprocess_wait (hog, NULL, NULL);
  if (usage.is_incomplete)
    g_assert_nonnull (strstr ("mapped in-flight non-dumpable", mode));
  else
    g_assert_cmpuint (usage.size_bytes, >=, 10 << 20);
  g_assert_cmpuint (usage.size_bytes, <, 20 << 20);
}

int
main (int argc, char **argv)
{
  const char *modes[] = { "plain",  "empty",       "deep",   "unreadable", "unlinked",
                          "thread", "main-exited", "mapped", "in-flight",  "non-dumpable" };

  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add ("/disk-usage/" path, Fixture, NULL, set_up, func, tear_down)
  ADD ("all-folders-count", test_all_folders_count);
  ADD ("symlinks-are-not-followed", test_symlinks_are_not_followed);
  ADD ("sparse-file-counts-allocated-size", test_sparse_file_counts_allocated_size);
  ADD ("missing-directory-is-empty", test_missing_directory_is_empty);
  ADD ("hard-links-count-once", test_hard_links_count_once);
  for (guint i = 0; i < G_N_ELEMENTS (modes); i++)
    {
      g_autofree char *path = g_strconcat ("/disk-usage/", modes[i], NULL);

      g_test_add (path, Fixture, modes[i], set_up, test_hidden_space_is_noticed, tear_down);
    }
  return g_test_run ();
}
