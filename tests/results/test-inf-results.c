#include "common/inf-error.h"
#include "results/inf-result-file.h"
#include "results/inf-results-private.h"
#include "tests/isolated-dirs.h"
#include "tests/results/result-builder.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

typedef struct
{
  char *dir;
  InfResults *results;
  InfResultManifest *manifest;
  InfResultManifestHost *oak, *ash;
  ResultBuilder *builder;
} Fixture;

static void
set_up (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  isolated_dirs_set_up (f, data);
  f->dir = g_dir_make_tmp ("inf-results-XXXXXX", NULL);
  g_autofree char *db = g_build_filename (f->dir, "provenance.db", NULL);
  g_autoptr (InfProvenance) provenance = inf_provenance_open (db, NULL);
  f->results = inf_results_new (f->dir, provenance);
  f->manifest = inf_result_manifest_new ("abcdefgh", "job-1", "done", "taskadd");
  f->manifest->submitted_unix_us = 1700000000000000;
  f->manifest->spent_ucredits = 12;
  f->oak = inf_result_manifest_add_host (f->manifest, &(InfPeerId){ { 1 } }, "oak");
  f->ash = inf_result_manifest_add_host (f->manifest, &(InfPeerId){ { 2 } }, "ash");
  f->builder = result_builder_new (f->results, f->manifest, &error);
  g_assert_no_error (error);
}

static void
remove_all (const char *path)
{
  if (g_file_test (path, G_FILE_TEST_IS_DIR) && !g_file_test (path, G_FILE_TEST_IS_SYMLINK))
    {
      GDir *dir = g_dir_open (path, 0, NULL);
      const char *name;
      while ((name = g_dir_read_name (dir)))
        {
          g_autofree char *child = g_build_filename (path, name, NULL);
          remove_all (child);
        }
      g_dir_close (dir);
    }
  g_assert_cmpint (g_remove (path), ==, 0);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  g_clear_pointer (&f->builder, result_builder_free);
  inf_results_unref (f->results);
  remove_all (f->dir);
  inf_record_unref (f->manifest);
  g_free (f->dir);
}

/* Adds @content as an output whose listed hash and size are those of @stated.
 * Returns: %FALSE if it is left out */
static gboolean
add_stated (Fixture *f, InfResultManifestHost *host, const char *path, const char *content,
            const char *stated)
{
  InfTreeEntry file = { .path = (char *)path, .object.size_bytes = strlen (stated) };

  inf_sha256_of_data (stated, strlen (stated), file.object.id.bytes);
  return result_builder_add (f->builder, host, &file, content);
}

static void
add (Fixture *f, InfResultManifestHost *host, const char *path, const char *content)
{
  g_assert_true (add_stated (f, host, path, content, content));
}

static void
add_link (Fixture *f, InfResultManifestHost *host, const char *path, const char *target)
{
  const InfTreeEntry file
      = { .path = (char *)path, .kind = INF_ENTRY_LINK, .target = (char *)target };

  g_assert_true (result_builder_add (f->builder, host, &file, NULL));
}

static void
add_directory (Fixture *f, InfResultManifestHost *host, const char *path)
{
  const InfTreeEntry file = { .path = (char *)path, .kind = INF_ENTRY_DIRECTORY };

  g_assert_true (result_builder_add (f->builder, host, &file, NULL));
}

static void
finish (Fixture *f)
{
  g_autoptr (GError) error = NULL;

  inf_results_finish (f->results, "job-1", f->manifest, &error);
  g_assert_no_error (error);
}

static void
assert_content (Fixture *f, const char *path, const char *wanted)
{
  g_autofree char *full = g_build_filename (f->dir, path, NULL);
  g_autofree char *content = NULL;

  g_file_get_contents (full, &content, NULL, NULL);
  g_assert_cmpstr (content, ==, wanted);
}

static void
assert_checks (Fixture *f, const char *wanted)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GPtrArray) files = inf_results_verify (f->results, "job-1", &error);
  g_autoptr (GString) text = g_string_new (NULL);

  g_assert_no_error (error);
  for (guint i = 0; i < files->len; i++)
    {
      const InfOutputCheckView *file = files->pdata[i];
      g_string_append_printf (text, "%s %s, ", file->name, inf_result_check_names[file->state]);
    }
  g_assert_cmpstr (text->str, ==, wanted);
}

static gboolean export(Fixture *f, const char *const *outputs, const char *to, gboolean force,
                       InfCopy *copy, GError **error)
{
  g_autoptr (InfExportSummary) report
      = inf_results_export (f->results, "job-1", outputs, to, force, copy, error);

  return report && inf_export_summary_is_complete (report);
}

static void
test_records_outputs_and_hosts (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  add (f, f->oak, "sum.txt", "42\n");
  add (f, f->ash, "logs/rank 1.txt", "hello");
  f->oak->statement = g_bytes_new_static ("signed", 6);
  finish (f);
  assert_content (f, "job-1/sum.txt", "42\n");
  assert_content (f, "job-1/logs/rank 1.txt", "hello");
  g_autoptr (InfResultManifest) loaded = inf_results_load (f->results, "job-1", &error);
  g_assert_no_error (error);
  g_autofree char *one = inf_result_manifest_to_json (f->manifest);
  g_autofree char *two = inf_result_manifest_to_json (loaded);
  g_assert_cmpstr (one, ==, two);
  const InfResultManifestOutput *output
      = inf_result_manifest_find_output (loaded, "logs/rank 1.txt");
  g_assert_true (inf_peer_id_equal (&output->host, &f->ash->peer_id));
}

static void
test_rejects_checksum_mismatch (Fixture *f, gconstpointer data)
{
  static const char *const contents[] = { "43\n", "42\n and more", "4" };

  for (guint i = 0; i < G_N_ELEMENTS (contents); i++)
    g_assert_false (add_stated (f, f->oak, "sum.txt", contents[i], "42\n"));
  g_autofree char *folder = inf_results_get_path (f->results, "job-1");
  g_autoptr (GDir) dir = g_dir_open (folder, 0, NULL);
  g_assert_cmpstr (g_dir_read_name (dir), ==, ".infinity-merged");
  g_assert_null (g_dir_read_name (dir));
  g_assert_cmpuint (f->manifest->outputs->len, ==, 0);
}

static void
test_first_host_wins_and_others_are_kept_apart (Fixture *f, gconstpointer data)
{
  add (f, f->oak, "out.txt", "oak's");
  add (f, f->oak, "same.txt", "same");
  add (f, f->oak, "dir", "a file");
  add (f, f->ash, "out.txt", "ash's");
  add (f, f->ash, "same.txt", "same");
  add (f, f->ash, "dir/x", "below a file");
  finish (f);
  assert_content (f, "job-1/out.txt", "oak's");
  assert_content (f, "job-1/from-ash/out.txt", "ash's");
  assert_content (f, "job-1/from-ash/dir/x", "below a file");
  assert_checks (f, "dir verified, from-ash/dir/x verified, from-ash/out.txt verified, "
                    "out.txt verified, same.txt verified, ");
}

static void
test_hosts_of_one_name_are_kept_apart (Fixture *f, gconstpointer data)
{
  InfResultManifestHost *twin
      = inf_result_manifest_add_host (f->manifest, &(InfPeerId){ { 3 } }, "ash");

  add (f, f->oak, "out.txt", "1");
  add (f, f->ash, "out.txt", "2");
  add (f, twin, "out.txt", "3");
  finish (f);
  assert_content (f, "job-1/from-ash/out.txt", "2");
  assert_content (f, "job-1/from-ash-amaa-aaaa/out.txt", "3");
}

static void
test_own_names_cannot_be_taken (Fixture *f, gconstpointer data)
{
  static const char *const names[]
      = { "manifest.json", "manifest.sha256", "log.txt", "from-ash/x" };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      g_autofree char *content = g_strdup_printf ("%u", i);
      g_autofree char *place = g_strdup_printf ("job-1/from-tasks/%s", names[i]);
      add (f, f->oak, names[i], content);
      assert_content (f, place, content);
    }
}

static void
test_paths_that_leave_the_folder_are_refused (Fixture *f, gconstpointer data)
{
  static const char *const paths[] = { "../x", "/etc/x", "a/../../x", "", ".infinity-1", "a//b" };

  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    g_assert_false (add_stated (f, f->oak, paths[i], "x", "x"));
  g_assert_cmpuint (f->manifest->outputs->len, ==, 0);
}

static void
test_links_are_not_followed (Fixture *f, gconstpointer data)
{
  g_autofree char *outside = g_build_filename (f->dir, "outside", NULL);
  g_autofree char *link = g_build_filename (f->dir, "job-1", "d", NULL);
  g_autofree char *file_link = g_build_filename (f->dir, "job-1", "f", NULL);
  g_autofree char *target = g_build_filename (outside, "target", NULL);

  g_assert_cmpint (g_mkdir (outside, 0755), ==, 0);
  g_assert_true (g_file_set_contents (target, "safe", -1, NULL));
  g_assert_cmpint (symlink (outside, link), ==, 0);
  g_assert_cmpint (symlink (target, file_link), ==, 0);
  add (f, f->oak, "d/target", "x");
  add (f, f->oak, "f", "mine");
  assert_content (f, "outside/target", "safe");
  assert_content (f, "job-1/from-oak/d/target", "x");
  assert_content (f, "job-1/f", "mine");
}

static void
test_keeps_links_and_empty_directories (Fixture *f, gconstpointer data)
{
  g_autofree char *to = g_build_filename (f->dir, "to", NULL);
  g_autofree char *link = g_build_filename (f->dir, "job-1", "runs", "latest", NULL);
  g_autofree char *copied_link = g_build_filename (to, "runs", "latest", NULL);
  g_autofree char *copied_dir = g_build_filename (to, "empty", NULL);
  g_autoptr (GError) error = NULL;

  add (f, f->oak, "runs/1/.state", "x");
  add_link (f, f->oak, "runs/latest", "1");
  add_directory (f, f->oak, "empty");
  add_link (f, f->ash, "runs/latest", "1");
  add_directory (f, f->ash, "runs");
  inf_result_manifest_add_missing (f->manifest, "socket", &f->oak->peer_id, INF_MISSING_SPECIAL);
  finish (f);
  assert_checks (f, "empty verified, runs/1/.state verified, runs/latest verified, ");
  g_autoptr (InfResultManifest) loaded = inf_results_load (f->results, "job-1", &error);
  g_assert_no_error (error);
  g_assert_cmpuint (loaded->n_missing, ==, 1);

  g_assert_true (export(f, NULL, to, FALSE, NULL, &error));
  g_autofree char *target = g_file_read_link (copied_link, NULL);
  g_assert_cmpstr (target, ==, "/dev/null/link-to=1");
  g_assert_true (g_file_test (copied_dir, G_FILE_TEST_IS_DIR));

  g_assert_cmpint (g_unlink (link), ==, 0);
  g_assert_cmpint (symlink ("/etc", link), ==, 0);
  assert_checks (f, "empty verified, runs/1/.state verified, runs/latest changed, ");
}

static void
test_detects_changed_outputs (Fixture *f, gconstpointer data)
{
  g_autofree char *a = g_build_filename (f->dir, "job-1", "a", NULL);
  g_autofree char *b = g_build_filename (f->dir, "job-1", "b", NULL);

  add (f, f->oak, "a", "one");
  add (f, f->oak, "b", "two");
  add (f, f->oak, "c", "three");
  finish (f);
  g_assert_true (g_file_set_contents (a, "ONE", -1, NULL));
  g_assert_cmpint (g_unlink (b), ==, 0);
  assert_checks (f, "a changed, b missing, c verified, ");
}

/* The wrong hash shows that neither copy computes one. */
static void
test_verified_outputs_are_not_hashed (Fixture *f, gconstpointer data)
{
  const InfTreeEntry file
      = { .path = (char *)"a", .object = { .id.bytes = { 1 }, .size_bytes = 3 } };
  g_autofree char *to = g_build_filename (f->dir, "to", NULL);
  g_autoptr (GError) error = NULL;

  f->builder->is_verified = TRUE;
  g_assert_false (result_builder_add (f->builder, f->oak, &file, "four"));
  g_assert_true (result_builder_add (f->builder, f->oak, &file, "one"));
  finish (f);
  g_assert_false (export(f, NULL, to, FALSE, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  assert_checks (f, "a changed, ");
  g_autoptr (InfExportSummary) report
      = inf_results_export_merged (f->results, f->manifest, f->manifest->outputs, to, FALSE);
  assert_content (f, "to/a", "one");
}

static void
test_changed_new_output_is_not_exported (Fixture *f, gconstpointer data)
{
  g_autofree char *a = g_build_filename (f->dir, "job-1", "a", NULL);
  g_autofree char *to = g_build_filename (f->dir, "to", NULL);
  g_autoptr (InfExportSummary) report = NULL;
  g_autoptr (InfTree) none = inf_tree_new ();

  add (f, f->oak, "a", "one");
  const InfResultManifestOutput *output = f->manifest->outputs->pdata[0];
  int fd = g_open (a, O_WRONLY, 0);
  /* Repeat until the file system's clock has advanced. */
  do
    g_assert_cmpint (pwrite (fd, "ONE", 3, 0), ==, 3);
  while (inf_fd_get_ctime_ns (fd) == output->verified_ctime_ns);
  close (fd);

  f->builder->spec->to = g_strdup (to);
  g_assert_true (inf_result_merger_complete (f->builder->merger, none, none, &report, NULL));
  g_assert_false (inf_export_summary_is_complete (report));
  g_assert_false (g_file_test (to, G_FILE_TEST_EXISTS));
}

static void
test_notices_a_changed_manifest (Fixture *f, gconstpointer data)
{
  g_autofree char *path = g_build_filename (f->dir, "job-1", "manifest.json", NULL);
  g_autofree char *text = NULL;
  g_autoptr (GError) error = NULL;

  add (f, f->oak, "a", "one");
  finish (f);
  g_assert_true (g_file_get_contents (path, &text, NULL, NULL));
  char *found = strstr (text, "\"done\"");
  memcpy (found, "\"dond\"", 6);
  g_assert_true (g_file_set_contents (path, text, -1, NULL));
  g_autoptr (InfResultManifest) loaded = inf_results_load (f->results, "job-1", &error);
  g_assert_null (loaded);
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
test_exports_verified_copies (Fixture *f, gconstpointer data)
{
  g_autofree char *to = g_build_filename (f->dir, "to", "here", NULL);
  g_autofree char *changed = g_build_filename (f->dir, "job-1", "d", "b", NULL);
  g_autofree char *copied = g_build_filename (to, "d", "b", NULL);
  g_autoptr (GError) error = NULL;

  add (f, f->oak, "a", "one");
  add (f, f->oak, "d/b", "two");
  finish (f);
  g_assert_true (export(f, NULL, to, FALSE, NULL, &error));
  assert_content (f, "to/here/a", "one");
  assert_content (f, "to/here/d/b", "two");
  assert_content (f, "to/here/manifest.json", NULL);
  g_assert_true (g_file_set_contents (copied, "own", -1, NULL));
  g_assert_true (g_file_set_contents (changed, "TWO", -1, NULL));
  g_assert_false (export(f, NULL, to, TRUE, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  assert_content (f, "to/here/d/b", "own");
}

static void
test_failed_export_is_rolled_back (Fixture *f, gconstpointer data)
{
  g_autofree char *to = g_build_filename (f->dir, "to", NULL);
  g_autofree char *mine = g_build_filename (to, "mine", NULL);
  g_autofree char *changed = g_build_filename (f->dir, "job-1", "z", NULL);
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (GError) error = NULL;
  guint64 done, total;

  add (f, f->oak, "d/e/a", "one");
  add (f, f->oak, "d/b", "two");
  add (f, f->oak, "z", "three");
  finish (f);
  inf_copy_cancel (copy);
  g_assert_false (export(f, NULL, to, FALSE, copy, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  g_clear_error (&error);
  g_assert_false (g_file_test (to, G_FILE_TEST_EXISTS));
  inf_copy_get_progress (copy, &done, &total);
  g_assert_cmpuint (total, ==, strlen ("onetwothree"));

  /* The last output fails after the first two were staged. The directory's existing content must
   * remain. */
  g_assert_true (g_file_set_contents (changed, "THREE", -1, NULL));
  g_assert_cmpint (g_mkdir (to, 0700), ==, 0);
  g_assert_cmpint (g_mkdir (mine, 0700), ==, 0);
  g_assert_false (export(f, NULL, to, FALSE, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  g_assert_cmpint (g_rmdir (mine), ==, 0);
  g_assert_cmpint (g_rmdir (to), ==, 0);
}

static void
test_exports_some (Fixture *f, gconstpointer data)
{
  static const char *const wanted[] = { "d/b", NULL };
  static const char *const unknown[] = { "d/b", "../a", NULL };
  g_autofree char *to = g_build_filename (f->dir, "to", NULL);
  g_autofree char *left_out = g_build_filename (to, "a", NULL);
  g_autoptr (GError) error = NULL;

  add (f, f->oak, "a", "one");
  add (f, f->oak, "d/b", "two");
  finish (f);
  g_assert_false (export(f, unknown, to, FALSE, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_clear_error (&error);
  g_assert_false (g_file_test (to, G_FILE_TEST_EXISTS));
  export(f, wanted, to, FALSE, NULL, &error);
  g_assert_no_error (error);
  assert_content (f, "to/d/b", "two");
  g_assert_false (g_file_test (left_out, G_FILE_TEST_EXISTS));
}

static void
test_is_a_result_only_once_finished (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  add (f, f->oak, "a", "one");
  g_auto (GStrv) before = inf_results_list (f->results, NULL);
  g_assert_cmpuint (g_strv_length (before), ==, 0);
  finish (f);
  g_auto (GStrv) after = inf_results_list (f->results, NULL);
  g_assert_cmpuint (g_strv_length (after), ==, 1);
  g_assert_cmpstr (after[0], ==, "job-1");

  /* Nothing can be added if the journal is unreadable, like that of an earlier release. */
  g_autofree char *journal = g_build_filename (f->dir, "job-1", ".infinity-merged", NULL);
  g_clear_pointer (&f->builder, result_builder_free);
  g_assert_true (g_file_set_contents (journal, "old", -1, NULL));
  g_assert_null (result_builder_new (f->results, f->manifest, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_EXISTS);
  g_clear_error (&error);
  g_assert_true (inf_results_remove (f->results, "job-1", &error));
  g_assert_false (inf_results_remove (f->results, "job-1", &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

static void
test_strange_names_are_refused (Fixture *f, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfResultManifest) manifest = inf_results_load (f->results, "../job-1", &error);

  g_assert_null (manifest);
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (&error);
  g_assert_false (inf_results_remove (f->results, "..", &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_a_shared_file_is_copied_before_writing (Fixture *f, gconstpointer data)
{
  int dir_fd = open (f->dir, O_RDONLY), fd = openat (dir_fd, "stored", O_WRONLY | O_CREAT, 0400);

  g_assert_cmpint (write (fd, "ab", 2), ==, 2);
  g_assert_no_errno (linkat (dir_fd, "stored", dir_fd, "table", 0));
  const InfTreeEntry table = { "table", .object.size_bytes = 1 };
  g_assert_no_errno (close (inf_result_file_truncate (dir_fd, &table, NULL)));
  assert_content (f, "table", "a");
  assert_content (f, "stored", "ab");
  close (fd);
  close (dir_fd);
}

static void
test_reads_old_notice_lists (Fixture *f, gconstpointer data)
{
  g_autofree char *path = g_build_filename (f->dir, "job-1", ".infinity-notice-lists", NULL);
  g_autoptr (GVariant) old = g_variant_ref_sink (g_variant_new_parsed (
      "[('skipped', ['a', 'b', 'c', 'd']), ('disabled-links', ['x (to y)'])]"));

  finish (f);
  g_assert_true (
      g_file_set_contents (path, g_variant_get_data (old), (gssize)g_variant_get_size (old), NULL));
  g_autoptr (GPtrArray) notices = inf_results_load_notices (f->results, "job-1");
  g_autoptr (GPtrArray) lists = inf_notice_list_views_new (notices);
  g_autoptr (GVariant) read
      = g_variant_ref_sink (inf_record_list_to_variant (&inf_notice_list_view_type, lists));
  g_assert_cmpvariant (read, old);
}

static void
test_missing_files_have_codes (Fixture *f, gconstpointer data)
{
  inf_result_manifest_add_missing (f->manifest, "new", &f->oak->peer_id, INF_MISSING_DEEP);
  inf_result_manifest_add_missing (f->manifest, "old", &f->oak->peer_id, INF_MISSING_SPECIAL);
  g_autofree char *json = inf_result_manifest_to_json (f->manifest);
  g_autoptr (GString) edited = g_string_new (json);

  g_assert_cmpuint (g_string_replace (edited, "special-file", "a text of 0.12.0", 0), ==, 1);
  g_autoptr (InfResultManifest) read = inf_result_manifest_from_json (edited->str, -1, NULL);
  const InfResultManifestMissing *new = read->missing->pdata[0];
  const InfResultManifestMissing *old = read->missing->pdata[1];
  g_assert_cmpint (new->cause->code, ==, INF_CAUSE_NESTED_TOO_DEEPLY);
  g_assert_cmpstr (old->cause->text, ==, "a text of 0.12.0");
}

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

static void
test_total_includes_later_backups (Fixture *f, gconstpointer data)
{
  g_autofree char *folder = inf_results_get_path (f->results, "job-1");
  g_autofree char *backup = g_build_filename (folder, INF_RESULTS_BACKUP, NULL);
  g_autofree char *file = g_build_filename (backup, "state", NULL);

  finish (f);
  guint64 before_bytes = inf_results_get_total_bytes (f->results);
  g_assert_cmpint (g_mkdir (backup, 0700), ==, 0);
  g_autofree char *content = g_strnfill (100000, 'x');
  g_assert_true (g_file_set_contents (file, content, -1, NULL));
  g_assert_cmpuint (inf_results_get_total_bytes (f->results), >, before_bytes);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  ADD ("/results/keeps-outputs", test_records_outputs_and_hosts);
  ADD ("/results/wrong-content", test_rejects_checksum_mismatch);
  ADD ("/results/first-host-wins", test_first_host_wins_and_others_are_kept_apart);
  ADD ("/results/hosts-of-one-name", test_hosts_of_one_name_are_kept_apart);
  ADD ("/results/own-names", test_own_names_cannot_be_taken);
  ADD ("/results/paths", test_paths_that_leave_the_folder_are_refused);
  ADD ("/results/links", test_links_are_not_followed);
  ADD ("/results/links-and-directories", test_keeps_links_and_empty_directories);
  ADD ("/results/changed-files", test_detects_changed_outputs);
  ADD ("/results/verified-files", test_verified_outputs_are_not_hashed);
  ADD ("/results/changed-new-file", test_changed_new_output_is_not_exported);
  ADD ("/results/changed-manifest", test_notices_a_changed_manifest);
  ADD ("/results/export", test_exports_verified_copies);
  ADD ("/results/export-rollback", test_failed_export_is_rolled_back);
  ADD ("/results/export-some", test_exports_some);
  ADD ("/results/shared-file", test_a_shared_file_is_copied_before_writing);
  ADD ("/results/finished", test_is_a_result_only_once_finished);
  ADD ("/results/old-notice-lists", test_reads_old_notice_lists);
  ADD ("/results/missing-codes", test_missing_files_have_codes);
  ADD ("/results/total", test_total_includes_later_backups);
  ADD ("/results/strange-names", test_strange_names_are_refused);
  return g_test_run ();
}
