#include "common/inf-disabled-link.h"
#include "common/inf-tree-writer.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH 300

typedef struct
{
  char *dir;
  char *tree;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("infinity-tree-XXXXXX", NULL);
  fixture->tree = g_build_filename (fixture->dir, "tree", NULL);
  g_assert_cmpint (g_mkdir (fixture->tree, 0700), ==, 0);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_assert_cmpint (g_rmdir (fixture->dir), ==, 0);
  g_free (fixture->tree);
  g_free (fixture->dir);
}

static void
remove_it (Fixture *fixture)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_tree_remove (fixture->tree, &error));
  g_assert_no_error (error);
  g_assert_false (g_file_test (fixture->tree, G_FILE_TEST_EXISTS));
}

/* A symbolic link is removed, but its target is not. */
static void
test_links_are_not_followed (Fixture *fixture, gconstpointer data)
{
  g_autofree char *kept_dir = g_build_filename (fixture->dir, "kept", NULL);
  g_autofree char *kept = g_build_filename (kept_dir, "file", NULL);
  g_autofree char *to_dir = g_build_filename (fixture->tree, "to-dir", NULL);
  g_autofree char *to_file = g_build_filename (fixture->tree, "to-file", NULL);

  g_assert_cmpint (g_mkdir (kept_dir, 0700), ==, 0);
  g_assert_true (g_file_set_contents (kept, "kept", -1, NULL));
  g_assert_cmpint (symlink (kept_dir, to_dir), ==, 0);
  g_assert_cmpint (symlink (kept, to_file), ==, 0);
  remove_it (fixture);
  g_assert_true (g_file_test (kept, G_FILE_TEST_IS_REGULAR));
  g_assert_cmpint (g_unlink (kept), ==, 0);
  g_assert_cmpint (g_rmdir (kept_dir), ==, 0);
}

static void
test_rejects_symlink_root (Fixture *fixture, gconstpointer data)
{
  g_autofree char *link = g_build_filename (fixture->dir, "link", NULL);
  g_autoptr (GError) error = NULL;

  g_assert_cmpint (symlink (fixture->tree, link), ==, 0);
  g_assert_false (inf_tree_remove (link, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_FAILED);
  g_assert_cmpint (g_unlink (link), ==, 0);
  remove_it (fixture);
}

static void
test_removes_deep_tree (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GString) path = g_string_new (fixture->tree);

  for (guint i = 0; i < DEPTH; i++)
    g_string_append (path, "/d");
  g_assert_cmpint (g_mkdir_with_parents (path->str, 0700), ==, 0);
  remove_it (fixture);
}

static void
test_permissions_do_not_matter (Fixture *fixture, gconstpointer data)
{
  g_autofree char *locked = g_build_filename (fixture->tree, "locked", NULL);
  g_autofree char *file = g_build_filename (locked, "file", NULL);

  g_assert_cmpint (g_mkdir (locked, 0700), ==, 0);
  g_assert_true (g_file_set_contents (file, "x", -1, NULL));
  g_assert_cmpint (chmod (locked, 0), ==, 0);
  remove_it (fixture);
}

static void
test_missing_tree_is_not_an_error (Fixture *fixture, gconstpointer data)
{
  remove_it (fixture);
  remove_it (fixture);
}

static gboolean
write_entry (Fixture *fixture, InfTreeUse use, InfTreeEntry entry, const char *from)
{
  inf_autofd int fd = open (fixture->tree, O_RDONLY | O_CLOEXEC);

  inf_sha256_of_data ("", 0, entry.object.id.bytes);
  return inf_tree_write (fd, use, &entry, &(InfTreeSource){ -1, .path = from }, NULL);
}

static void
test_links_in_results_are_disabled (Fixture *fixture, gconstpointer data)
{
  static const char *const targets[]
      = { "a", "/etc", "../..", "%2F", "ä ?", "/dev/null/link-to=a" };
  static const char *const imitations[] = { "a",
                                            "/dev/null/link-to=",
                                            "/dev/null/link-to=a/../..",
                                            "/dev/null/link-to=%2f",
                                            "/dev/null/link-to=%00",
                                            "/dev/null/link-to=%" };
  g_autofree char *path = g_build_filename (fixture->tree, "link", NULL);

  for (guint i = 0; i < G_N_ELEMENTS (targets); i++)
    {
      g_assert_true (write_entry (fixture, INF_TREE_RESULT,
                                  (InfTreeEntry){ "link", targets[i], INF_ENTRY_LINK }, NULL));
      g_autofree char *written = g_file_read_link (path, NULL);
      g_autofree char *folder = g_path_get_dirname (written);
      g_autofree char *decoded = inf_disabled_link_read (AT_FDCWD, path);
      g_assert_cmpstr (folder, ==, "/dev/null");
      g_assert_cmpstr (decoded, ==, targets[i]);
    }
  for (guint i = 0; i < G_N_ELEMENTS (imitations); i++)
    g_assert_null (inf_disabled_link_decode (imitations[i]));
  remove_it (fixture);
}

/* tear_down() fails if anything was created outside the tree. */
static void
test_writer_stays_inside (Fixture *fixture, gconstpointer data)
{
  static const char *const paths[] = { "up/x", "up/new/x", "../x", "d/../../x", "..", "//x", "" };
  static const char *const targets[] = { "/etc", "../..", "../../x", "a/../b" };

  g_assert_true (write_entry (fixture, INF_TREE_READ_ONLY,
                              (InfTreeEntry){ "up", "..", INF_ENTRY_LINK }, NULL));
  g_assert_true (write_entry (fixture, INF_TREE_READ_ONLY,
                              (InfTreeEntry){ "x", "../x", INF_ENTRY_LINK }, NULL));
  for (InfTreeUse use = 0; use <= INF_TREE_RESULT; use++)
    {
      for (InfEntryKind kind = 0; kind <= INF_ENTRY_LINK; kind++)
        for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
          g_assert_false (write_entry (fixture, use, (InfTreeEntry){ paths[i], "a", kind }, NULL));
      for (guint i = 0; use == INF_TREE_WRITABLE && i < G_N_ELEMENTS (targets); i++)
        g_assert_false (write_entry (
            fixture, use, (InfTreeEntry){ "/d/link", targets[i], INF_ENTRY_LINK }, NULL));
      g_assert_false (
          write_entry (fixture, use, (InfTreeEntry){ "up", NULL, INF_ENTRY_DIRECTORY }, NULL));
      g_assert_cmpint (write_entry (fixture, use, (InfTreeEntry){ "x" }, NULL), ==,
                       use == INF_TREE_RESULT);
    }
  remove_it (fixture);
}

static void
test_only_read_only_trees_share_files (Fixture *fixture, gconstpointer data)
{
  g_autofree char *from = g_build_filename (fixture->dir, "stored", NULL);
  struct stat info;

  g_assert_true (g_file_set_contents (from, "", 0, NULL));
  g_assert_true (chmod (from, 0644) == 0 && inf_file_time_set (AT_FDCWD, from, 0));
  g_assert_false (
      write_entry (fixture, INF_TREE_READ_ONLY, (InfTreeEntry){ "a", .mode = 0755 }, from));
  g_assert_true (
      write_entry (fixture, INF_TREE_READ_ONLY, (InfTreeEntry){ "a", .mode = 0644 }, from));
  g_assert_true (stat (from, &info) == 0 && info.st_nlink == 2);
  g_assert_false (write_entry (fixture, INF_TREE_WRITABLE, (InfTreeEntry){ "a" }, from));
  g_assert_true (write_entry (fixture, INF_TREE_WRITABLE, (InfTreeEntry){ "b" }, from));
  g_assert_false (g_file_test (from, G_FILE_TEST_EXISTS));
  remove_it (fixture);
}

#define ADD(path, function) g_test_add ("/tree/" path, Fixture, NULL, set_up, function, tear_down)

static gpointer
remove_in_thread (gpointer path)
{
  g_autoptr (GError) error = NULL;

  inf_tree_remove (path, &error);
  g_assert_no_error (error);
  return NULL;
}

static void
test_two_threads_remove_at_once (void)
{
  for (guint i = 0; i < 200; i++)
    {
      g_autofree char *top = g_dir_make_tmp ("inf-tree-XXXXXX", NULL);
      g_autofree char *inner = g_build_filename (top, "a", NULL);
      g_autofree char *leaf = g_build_filename (inner, "b/c/d/e", NULL);

      g_assert_cmpint (g_mkdir_with_parents (leaf, 0700), ==, 0);
      GThread *threads[] = { g_thread_new ("top", remove_in_thread, top),
                             g_thread_new ("inner", remove_in_thread, inner) };
      g_thread_join (threads[0]);
      g_thread_join (threads[1]);
      g_assert_false (g_file_test (top, G_FILE_TEST_EXISTS));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("writer-stays-inside", test_writer_stays_inside);
  ADD ("disabled-links", test_links_in_results_are_disabled);
  ADD ("only-read-only-trees-share-files", test_only_read_only_trees_share_files);
  ADD ("links-are-not-followed", test_links_are_not_followed);
  ADD ("rejects-symlink-root", test_rejects_symlink_root);
  ADD ("removes-deep-tree", test_removes_deep_tree);
  ADD ("permissions-do-not-matter", test_permissions_do_not_matter);
  ADD ("missing-tree-is-not-an-error", test_missing_tree_is_not_an_error);
  g_test_add_func ("/tree/two-threads-remove-at-once", test_two_threads_remove_at_once);
  return g_test_run ();
}
