#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "results/inf-result-index.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MANY 500
#define LARGE_BYTES INF_RESULT_INDEX_LARGE_BYTES

typedef struct
{
  char *dir;
  char *index_path;
  char *manifest_path;
  InfResults *results;
} Fixture;

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("inf-index-XXXXXX", NULL);
  f->index_path = g_build_filename (f->dir, "job-1", ".infinity-index", NULL);
  f->manifest_path = g_build_filename (f->dir, "job-1", INF_RESULTS_MANIFEST, NULL);
  f->results = inf_results_new (f->dir, NULL);
  g_autofree char *folder = inf_results_get_path (f->results, "job-1");
  g_assert_no_errno (g_mkdir (folder, 0700));
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  g_assert_true (inf_tree_remove (f->dir, NULL));
  inf_results_unref (f->results);
  g_free (f->manifest_path);
  g_free (f->index_path);
  g_free (f->dir);
}

/* Every tenth file is large, and several have each size. */
static InfObject
get_content (guint number)
{
  InfObject content = { .size_bytes = number % 10 == 0 ? LARGE_BYTES + (number % 30) : 1 };

  inf_sha256_of_data (&number, sizeof number, content.id.bytes);
  return content;
}

/* Writes a manifest with the files out/0 to out/N-1, a link and an empty directory. */
static void
finish (Fixture *f, guint n_files)
{
  g_autoptr (InfResultManifest) manifest = inf_result_manifest_new ("id", "job-1", "done", "sim");
  const InfTreeEntry link = { .path = "link", .target = "out/0", .kind = INF_ENTRY_LINK };
  const InfTreeEntry directory = { .path = "empty", .kind = INF_ENTRY_DIRECTORY };
  const InfPeerId host = { { 1 } };

  inf_result_manifest_add_output (manifest, &link, &host);
  inf_result_manifest_add_output (manifest, &directory, &host);
  for (guint i = 0; i < n_files; i++)
    {
      g_autofree char *path = g_strdup_printf ("out/%u", i);
      const InfTreeEntry file = { .path = path, .object = get_content (i) };

      inf_result_manifest_add_output (manifest, &file, &host);
    }
  g_assert_true (inf_results_finish (f->results, "job-1", manifest, NULL));
}

static void
assert_answers (Fixture *f, guint n_files)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfResultIndex) index = inf_result_index_open (f->results, "job-1", &error);
  guint64 size_bytes = 0;

  g_assert_no_error (error);
  for (guint i = 0; i < n_files + 20; i++)
    {
      g_autofree char *path = g_strdup_printf ("out/%u", i);
      g_autofree char *absolute = g_build_filename (f->dir, "job-1", path, NULL);
      const InfObject content = get_content (i);
      g_autofree char *found = inf_result_index_find_content (index, &content);
      bool exists = i < n_files;

      g_assert_cmpint (inf_result_index_has_path (index, path), ==, exists);
      g_assert_cmpstr (found, ==, exists && content.size_bytes >= LARGE_BYTES ? absolute : NULL);
      size_bytes += exists ? content.size_bytes : 0;
    }
  g_assert_true (inf_result_index_has_path (index, "link"));
  g_assert_false (inf_result_index_has_path (index, INF_RESULTS_MANIFEST));
  g_assert_false (inf_result_index_has_path (index, ""));
  g_assert_true (inf_result_index_has_size (index, LARGE_BYTES));
  g_assert_false (inf_result_index_has_size (index, LARGE_BYTES + 1));
  g_assert_cmpuint (inf_result_index_get_totals (index).n_outputs, ==, n_files + 1);
  g_assert_cmpuint (inf_result_index_get_totals (index).size_bytes, ==, size_bytes);
}

static void
assert_fails (Fixture *f, InfError code)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_result_index_open (f->results, "job-1", &error));
  g_assert_error (error, INF_ERROR, (int)code);
}

static struct stat
stat_index (Fixture *f)
{
  struct stat info;

  g_assert_no_errno (stat (f->index_path, &info));
  return info;
}

static void
test_is_saved_with_the_manifest (Fixture *f, gconstpointer data)
{
  finish (f, MANY);
  ino_t saved = stat_index (f).st_ino;
  assert_answers (f, MANY);
  g_assert_cmpuint (stat_index (f).st_ino, ==, saved);
}

static void
test_small_result_has_no_file (Fixture *f, gconstpointer data)
{
  finish (f, 3);
  assert_answers (f, 3);
  g_assert_false (g_file_test (f->index_path, G_FILE_TEST_EXISTS));
}

/* The results of earlier releases have no index either. */
static void
test_is_made_again (Fixture *f, gconstpointer data)
{
  finish (f, MANY);
  off_t size_bytes = stat_index (f).st_size;

  g_assert_no_errno (unlink (f->index_path));
  assert_answers (f, MANY);
  g_assert_cmpint (stat_index (f).st_size, ==, size_bytes);

  g_assert_no_errno (truncate (f->index_path, size_bytes / 2));
  assert_answers (f, MANY);
  g_assert_cmpint (stat_index (f).st_size, ==, size_bytes);
}

static void
test_works_if_it_cannot_be_saved (Fixture *f, gconstpointer data)
{
  g_assert_no_errno (g_mkdir (f->index_path, 0700));
  finish (f, MANY);
  assert_answers (f, MANY);
}

/* A retry can leave the index of an earlier attempt. */
static void
test_follows_a_new_manifest (Fixture *f, gconstpointer data)
{
  finish (f, MANY);
  finish (f, 3);
  assert_answers (f, 3);
}

static void
test_notices_changes_by_the_user (Fixture *f, gconstpointer data)
{
  g_autofree char *hash_path = g_build_filename (f->dir, "job-1", INF_RESULTS_MANIFEST_HASH, NULL);
  g_autofree char *text = NULL;

  finish (f, MANY);
  g_assert_true (g_file_get_contents (f->manifest_path, &text, NULL, NULL));
  *strstr (text, "done") = 'g';
  g_assert_true (g_file_set_contents (f->manifest_path, text, -1, NULL));
  assert_fails (f, INF_ERROR_CORRUPT);

  finish (f, MANY);
  g_assert_true (g_file_set_contents (hash_path, "other", -1, NULL));
  assert_fails (f, INF_ERROR_CORRUPT);

  finish (f, MANY);
  g_assert_no_errno (unlink (f->manifest_path));
  assert_fails (f, INF_ERROR_NOT_FOUND);
  g_assert_true (inf_results_remove (f->results, "job-1", NULL));
  assert_fails (f, INF_ERROR_NOT_FOUND);
}

static void
test_survives_truncation_while_open (Fixture *f, gconstpointer data)
{
  const InfObject content = get_content (0);

  finish (f, MANY);
  g_autoptr (InfResultIndex) index = inf_result_index_open (f->results, "job-1", NULL);
  g_assert_no_errno (truncate (f->index_path, stat_index (f).st_size - (MANY * 7)));
  g_assert_false (inf_result_index_has_path (index, "out/99"));
  g_assert_no_errno (truncate (f->index_path, 0));
  g_assert_null (inf_result_index_find_content (index, &content));
}

static void
assert_loads (Fixture *f, const char *expected_json)
{
  g_autoptr (InfResultManifest) manifest = inf_results_load (f->results, "job-1", NULL);
  g_autofree char *json = inf_result_manifest_to_json (manifest);

  g_assert_cmpstr (json, ==, expected_json);
}

/* Gives an output of each kind a value in each field. Returns: (transfer full): the JSON */
static char *
finish_with_all_fields (Fixture *f)
{
  finish (f, MANY);
  g_autoptr (InfResultManifest) manifest = inf_results_load (f->results, "job-1", NULL);
  const InfTreeEntry input = { .path = "in", .object = get_content (1) };

  for (guint i = 0; i < 3; i++)
    {
      InfResultManifestOutput *output = manifest->outputs->pdata[i];
      const InfRecordType *type = &inf_result_output_types[output->entry.kind];

      output->entry.mode = 0755;
      output->entry.mtime_unix_ns = 5;
      output->entry.write_mode = INF_WRITE_RESTARTED;
      output->stays_in_result = TRUE;
      output->merge.is_combined = TRUE;
      output->task = g_strdup ("0.5");
      for (guint k = 0; k < type->n_fields; k++)
        g_assert_false (inf_field_is_omitted (&type->fields[k], output));
    }
  inf_result_manifest_add_input (manifest, &input);
  inf_result_manifest_add_missing (manifest, "lost", &(InfPeerId){ { 1 } }, 0);
  manifest->ended_unix_us = 7;
  g_assert_true (inf_results_finish (f->results, "job-1", manifest, NULL));
  return inf_result_manifest_to_json (manifest);
}

static void
test_stands_for_the_manifest (Fixture *f, gconstpointer data)
{
  g_autofree char *json = finish_with_all_fields (f);
  g_autofree char *folder = inf_results_get_path (f->results, "job-1");
  inf_autofd int dir_fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  g_autoptr (InfResultManifest) indexed = inf_result_index_load_manifest (dir_fd);
  g_autoptr (InfResultIndex) index = inf_result_index_open (f->results, "job-1", NULL);
  g_auto (InfResultSummary) summary = inf_result_index_get_summary (index);

  g_assert_nonnull (indexed);
  assert_loads (f, json);
  g_assert_cmpstr (summary.job_id, ==, "id");
  g_assert_cmpstr (summary.program, ==, "sim");
  g_assert_cmpint (summary.ended_unix_us, ==, 7);
  g_assert_cmpuint (summary.n_missing, ==, 1);
  g_assert_false (summary.is_complete);
}

static void
test_damage_does_not_reach_the_manifest (Fixture *f, gconstpointer data)
{
  g_autofree char *json = finish_with_all_fields (f);
  inf_autofd int fd = open (f->index_path, O_WRONLY | O_CLOEXEC);

  /* This is in the last path. */
  g_assert_cmpint (pwrite (fd, "x", 1, stat_index (f).st_size - 1), ==, 1);
  assert_loads (f, json);
}

#define ADD(name, func) g_test_add ("/result-index/" name, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("saved", test_is_saved_with_the_manifest);
  ADD ("small", test_small_result_has_no_file);
  ADD ("made-again", test_is_made_again);
  ADD ("unwritable", test_works_if_it_cannot_be_saved);
  ADD ("new-manifest", test_follows_a_new_manifest);
  ADD ("changes", test_notices_changes_by_the_user);
  ADD ("truncated", test_survives_truncation_while_open);
  ADD ("whole-manifest", test_stands_for_the_manifest);
  ADD ("damaged", test_damage_does_not_reach_the_manifest);
  return g_test_run ();
}
