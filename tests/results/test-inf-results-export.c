#include "common/inf-disabled-link.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "results/inf-append-journal.h"
#include "results/inf-export-notices.h"
#include "results/inf-output-filter.h"
#include "results/inf-output-folders.h"
#include "tests/results/result-builder.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Exports of a hostile host's outputs to the existing directory "to". Each test runs in a temporary
 * working directory. */

typedef struct
{
  char *dir;
  InfResults *results;
  InfResultManifest *manifest;
  InfResultManifestHost *host;
  ResultBuilder *builder;
  InfExportSummary *report; /* of the last export */
} Fixture;

static void
add_folder (Fixture *f, const char *job_path, const char *name, gboolean is_file)
{
  g_autofree char *path = g_build_filename (f->dir, name, NULL);

  g_assert_no_errno (g_mkdir_with_parents (path, 0700));
  inf_result_folders_add (f->manifest->folders, job_path, path, is_file);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->dir = g_dir_make_tmp ("inf-export-XXXXXX", NULL);
  g_assert_no_errno (g_chdir (f->dir));
  g_autoptr (InfProvenance) provenance = inf_provenance_open ("provenance.db", NULL);
  f->results = inf_results_new (f->dir, provenance);
  f->manifest = inf_result_manifest_new ("abcdefgh", "job", "done", "solver");
  f->host = inf_result_manifest_add_host (f->manifest, &(InfPeerId){ { 1 } }, "oak");
  add_folder (f, "", "to", FALSE);
  f->builder = result_builder_new (f->results, f->manifest, NULL);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  result_builder_free (f->builder);
  inf_results_unref (f->results);
  g_assert_no_errno (g_chdir ("/"));
  g_assert_true (inf_tree_remove (f->dir, NULL));
  inf_export_summary_free (f->report);
  inf_record_unref (f->manifest);
  g_free (f->dir);
}

static void
add_text (Fixture *f, const char *path, guint mode, const char *text)
{
  InfTreeEntry file = { .path = (char *)path, .mode = mode, .object.size_bytes = strlen (text) };

  inf_sha256_of_data (text, strlen (text), file.object.id.bytes);
  g_assert_true (result_builder_add (f->builder, f->host, &file, text));
}

static void
add_output (Fixture *f, const char *path, guint mode)
{
  add_text (f, path, mode, "new");
}

static void
add_link (Fixture *f, const char *path, const char *target)
{
  const InfTreeEntry file
      = { .path = (char *)path, .kind = INF_ENTRY_LINK, .target = (char *)target };

  g_assert_true (result_builder_add (f->builder, f->host, &file, NULL));
}

static void
assert_disabled (const char *path, const char *target)
{
  g_autofree char *found = inf_disabled_link_read (AT_FDCWD, path);

  g_assert_cmpstr (found, ==, target);
}

static void
write_local (const char *path, const char *content, int mode)
{
  g_autofree char *full = g_build_filename ("to", path, NULL);

  g_assert_true (g_file_set_contents (full, content, -1, NULL));
  g_assert_no_errno (g_chmod (full, mode));
}

/* Adds a local file that was an input, and an output that changes it. */
static void
add_changed_input (Fixture *f, const char *path, const char *content, int mode)
{
  InfObjectId id;

  inf_sha256_of_data (content, strlen (content), id.bytes);
  inf_result_manifest_add_input (f->manifest,
                                 &(InfTreeEntry){ path, .object = { id, strlen (content) } });
  write_local (path, content, mode);
  add_output (f, path, 0644);
}

static void
set_patterns (Fixture *f, const char *patterns)
{
  g_strfreev (f->manifest->output_patterns);
  f->manifest->output_patterns = g_strsplit (patterns, " ", -1);
}

/* @name: (nullable): the only output to export */
static void export(Fixture *f, const char *name, gboolean force)
{
  const char *names[] = { name, NULL };
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_results_finish (f->results, "job", f->manifest, NULL));
  inf_export_summary_free (f->report);
  f->report = inf_results_export (f->results, "job", names, "to", force, NULL, &error);
  g_assert_no_error (error);
}

static void
assert_noted (Fixture *f, InfExportNote note, const char *expected)
{
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < f->report->paths[note]->len; i++)
    g_string_append_printf (text, "%s%s", i ? " " : "", (char *)f->report->paths[note]->pdata[i]);
  g_assert_cmpstr (text->str, ==, expected);
}

static void
assert_content (const char *path, const char *expected)
{
  g_autofree char *content = NULL;

  g_file_get_contents (path, &content, NULL, NULL);
  g_assert_cmpstr (content, ==, expected);
}

static gboolean
is_executable (const char *path)
{
  struct stat status;

  g_assert_no_errno (stat (path, &status));
  return (status.st_mode & 0111) != 0;
}

static void
test_unchanged_inputs_are_replaced (Fixture *f, gconstpointer data)
{
  add_changed_input (f, "state", "old", 0600);
  add_changed_input (f, "edited", "old", 0644);
  write_local ("edited", "own", 0644);
  add_output (f, "replaced-inputs/state", 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_REPLACED, "state");
  assert_noted (f, INF_EXPORT_CONFLICT, "edited");
  assert_content ("to/state", "new");
  assert_content ("to/edited", "own");
  assert_content ("to/edited.job", "new");
  assert_content ("job/replaced-inputs/state", "old");
  assert_content ("job/from-tasks/replaced-inputs/state", "new");
}

static void
test_reserved_names_are_restored (Fixture *f, gconstpointer data)
{
  g_assert_no_errno (g_mkdir ("to/from-a", 0700));
  inf_set_strv (&f->manifest->sent_paths, g_strsplit ("from-a", " ", -1));
  add_changed_input (f, "from-a/job.sh", "old", 0644);
  add_changed_input (f, "from-a/state", "old", 0644);
  add_output (f, "from-a/.envrc", 0644);
  add_output (f, "log.txt", 0644);
  add_output (f, "from-tasks/log.txt", 0644);
  add_output (f, "replaced-inputs/x", 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_PROTECTED, "from-a/job.sh");
  assert_noted (f, INF_EXPORT_REPLACED, "from-a/state");
  assert_noted (f, INF_EXPORT_WITHHELD, "from-a/.envrc");
  assert_content ("to/log.txt", "new");
  assert_content ("to/from-tasks/log.txt", "new");
  assert_content ("to/replaced-inputs/x", "new");
}

/* The second output is stored at the first one's destination. */
static void
test_name_means_the_destination (Fixture *f, gconstpointer data)
{
  g_assert_no_errno (g_mkdir ("to/from-z", 0700));
  add_output (f, "from-tasks/from-z/job.sh", 0644);
  add_changed_input (f, "from-z/job.sh", "old", 0644);
  export(f, "from-tasks/from-z/job.sh", TRUE);
  assert_content ("to/from-z/job.sh", "old");
  assert_content ("to/from-tasks/from-z/job.sh", "new");
}

static void
test_links_follow_restored_names (Fixture *f, gconstpointer data)
{
  add_output (f, "data", 0644);
  add_output (f, "from-a/x", 0644);
  add_link (f, "from-a/up", "../data");
  add_link (f, "latest", "from-a");
  g_assert_no_errno (g_rmdir ("to"));
  export(f, NULL, FALSE);
  assert_disabled ("to/from-a/up", "../data");
  assert_disabled ("to/latest", "from-a");
  g_assert_false (g_file_test ("to/from-tasks", G_FILE_TEST_EXISTS));
}

static void
test_first_host_gets_a_reserved_name (Fixture *f, gconstpointer data)
{
  add_link (f, "x", "y");
  add_link (f, "log.txt", "y");
  add_link (f, "from-ash/x", "y");
  f->host = inf_result_manifest_add_host (f->manifest, &(InfPeerId){ { 2 } }, "ash");
  add_output (f, "x", 0644);
  add_output (f, "log.txt", 0644);
  export(f, NULL, FALSE);
  assert_disabled ("to/log.txt", "y");
  assert_disabled ("to/from-tasks/from-ash/x", "y");
  assert_content ("to/from-ash/x", "new");
  assert_content ("to/from-ash/log.txt", "new");
}

static void
test_programs_are_not_replaced (Fixture *f, gconstpointer data)
{
  f->manifest->program_path = g_strdup ("solver");
  add_changed_input (f, "Makefile", "old", 0644);
  add_changed_input (f, "library", "\177ELF", 0644);
  add_changed_input (f, "model.py", "old", 0644);
  add_changed_input (f, "script", "#!/bin/sh", 0644);
  add_changed_input (f, "solver", "old", 0644);
  add_changed_input (f, "tool", "old", 0755);
  set_patterns (f, "*");
  for (gboolean force = FALSE; force <= TRUE; force++)
    {
      export(f, NULL, force);
      assert_noted (f, INF_EXPORT_PROTECTED, "Makefile model.py script solver tool");
      assert_noted (f, INF_EXPORT_REBUILT, "library");
      assert_content ("to/model.py", "old");
      g_assert_false (inf_export_summary_is_complete (f->report));
    }
  export(f, "model.py", FALSE);
  assert_content ("to/model.py", "old");
  export(f, "model.py", TRUE);
  assert_content ("to/model.py", "new");
}

static void
test_interpreted_file_is_not_replaced (Fixture *f, gconstpointer data)
{
  g_free (f->manifest->program);
  f->manifest->program = g_strdup ("bash");
  g_strfreev (f->manifest->args);
  f->manifest->args = g_strsplit ("-e ./steps state", " ", -1);
  add_changed_input (f, "state", "old", 0644);
  add_changed_input (f, "steps", "old", 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_PROTECTED, "steps");
  assert_noted (f, INF_EXPORT_REPLACED, "state");
}

static void
test_only_conflicts_are_left_out (Fixture *f, gconstpointer data)
{
  static const char *const paths[] = { "a.pyc", "differs", "fresh", "same" };

  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    add_output (f, paths[i], 0644);
  write_local ("a.pyc", "own", 0644);
  write_local ("differs", "own", 0644);
  write_local ("same", "new", 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_CONFLICT, "differs");
  assert_content ("to/differs", "own");
  assert_content ("to/fresh", "new");
  g_assert_false (inf_export_summary_is_complete (f->report));
  export(f, NULL, TRUE);
  assert_content ("to/differs", "new");
  assert_content ("to/a.pyc", "own");
  g_assert_true (inf_export_summary_is_complete (f->report));
}

static void
add_dangerous_outputs (Fixture *f)
{
  add_output (f, ".git/hooks/pre-commit", 0755);
  add_output (f, "out/.envrc", 0644);
  add_output (f, "out/tool", 0755);
  add_link (f, "out/link", "x");
}

static void
test_a_directory_selects_its_outputs (Fixture *f, gconstpointer data)
{
  add_dangerous_outputs (f);
  add_output (f, "outer", 0644);
  export(f, "./out/", FALSE);
  assert_content ("to/out/tool", "new");
  g_assert_true (is_executable ("to/out/tool"));
  assert_content ("to/out/.envrc", NULL);
  assert_content ("to/outer", NULL);
  export(f, "./outer", FALSE);
  assert_content ("to/outer", "new");
}

static void
test_wildcards_name_nothing_dangerous (Fixture *f, gconstpointer data)
{
  static const char *const patterns[] = { "", "*", ".", "./", "out", "?git out/*", "*/hooks/*" };

  add_dangerous_outputs (f);
  inf_set_strv (&f->manifest->search_path, g_strsplit ("/bin:out", ":", -1));
  for (guint i = 0; i < G_N_ELEMENTS (patterns); i++)
    {
      set_patterns (f, patterns[i]);
      export(f, NULL, TRUE);
      assert_noted (f, INF_EXPORT_WITHHELD, "out/.envrc");
      assert_noted (f, INF_EXPORT_REFUSED, ".git/hooks/pre-commit");
      assert_noted (f, INF_EXPORT_NOT_EXECUTABLE, "out/tool");
      g_assert_true (inf_export_summary_is_complete (f->report));
      g_assert_false (g_file_test ("to/.git", G_FILE_TEST_EXISTS));
      assert_disabled ("to/out/link", "x");
      g_assert_false (is_executable ("to/out/tool"));
      g_assert_no_errno (g_unlink ("to/out/tool"));
    }
}

static void
test_named_outputs_are_written (Fixture *f, gconstpointer data)
{
  add_dangerous_outputs (f);
  set_patterns (f, ".git ./out/tool out/link");
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_WITHHELD, "out/.envrc");
  g_assert_true (is_executable ("to/out/tool"));
  assert_noted (f, INF_EXPORT_REFUSED, ".git/hooks/pre-commit");
  assert_disabled ("to/out/link", "x");
  export(f, "out/link", FALSE);
  g_autofree char *target = g_file_read_link ("to/out/link", NULL);
  g_assert_cmpstr (target, ==, "x");
  export(f, "out/.envrc", FALSE);
  assert_content ("to/out/.envrc", "new");
}

static void
test_a_new_directory_gets_hidden_files (Fixture *f, gconstpointer data)
{
  add_dangerous_outputs (f);
  g_assert_no_errno (g_rmdir ("to"));
  for (guint run = 0; run < 2; run++)
    {
      export(f, NULL, FALSE);
      assert_noted (f, INF_EXPORT_NO_NOTE, "out/.envrc out/link out/tool");
    }
  g_assert_true (is_executable ("to/out/tool"));
}

static void
test_local_links_are_not_followed (Fixture *f, gconstpointer data)
{
  g_assert_no_errno (g_mkdir ("outside", 0700));
  write_local ("../outside/file", "own", 0644);
  g_assert_no_errno (symlink ("../outside", "to/dir"));
  g_assert_no_errno (symlink ("../outside/file", "to/file"));
  g_assert_no_errno (g_mkdir ("to/taken", 0700));
  add_output (f, "dir/file", 0644);
  add_output (f, "dir/more", 0644);
  add_output (f, "file", 0644);
  add_output (f, "taken", 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_CONFLICT, "file");
  export(f, NULL, TRUE);
  assert_noted (f, INF_EXPORT_BLOCKED, "dir/file dir/more taken");
  assert_content ("to/file", "new");
  assert_content ("outside/file", "own");
  assert_content ("outside/more", NULL);
  assert_disabled ("job/replaced-inputs/file", "../outside/file");
}

static void
test_commands_are_quoted (Fixture *f, gconstpointer data)
{
  add_changed_input (f, "$(evil).sh", "old", 0644);
  export(f, NULL, FALSE);
  g_autoptr (GPtrArray) notices = inf_record_list_new ();
  inf_export_notices_add (notices, f->report);
  g_autofree char *notice
      = inf_notices_explain (notices, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_TERMINAL);
  g_assert_true (
      g_str_has_suffix (notice, "run: infinity results job --to to --force '$(evil).sh'"));
}

/* The link is too long to be disabled, which 0.11.0 did not check. */
static void
test_failed_link_spares_other_outputs (Fixture *f, gconstpointer data)
{
  g_autofree char *name = g_strnfill (250, '%');
  g_autofree char *target = g_strjoin ("/", name, name, name, name, name, name, NULL);
  const InfTreeEntry link = { .path = "link", .kind = INF_ENTRY_LINK, .target = target };

  inf_result_manifest_add_output (f->manifest, &link, &f->host->peer_id);
  add_output (f, "out", 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_FAILED, "link");
  assert_content ("to/out", "new");
}

/* The result lists the file as from-tasks/log.txt, which is also the link's job path. */
static void
test_name_of_a_file_enables_no_link (Fixture *f, gconstpointer data)
{
  add_output (f, "log.txt", 0644);
  add_link (f, "from-tasks/log.txt", "../.env");
  export(f, "from-tasks/log.txt", FALSE);
  assert_content ("to/log.txt", "new");
  g_assert_cmpuint (f->report->enabled_links->len, ==, 0);
}

static void
test_conflict_is_written_once (Fixture *f, gconstpointer data)
{
  add_output (f, "a.csv", 0644);
  write_local ("a.csv", "own", 0644);
  write_local ("a.job.csv", "own", 0644);
  export(f, NULL, FALSE);
  export(f, NULL, FALSE);
  assert_content ("to/a.job.csv", "own");
  assert_content ("to/a.job.2.csv", "new");
  assert_content ("to/a.job.3.csv", NULL);
}

static void
add_extended (Fixture *f, const char *path, const char *sent, const char *returned)
{
  InfObjectId id;

  inf_sha256_of_data (sent, strlen (sent), id.bytes);
  inf_result_manifest_add_input (f->manifest,
                                 &(InfTreeEntry){ path, .object = { id, strlen (sent) } });
  add_text (f, path, 0644, returned);
}

static void
test_only_lines_are_appended (Fixture *f, gconstpointer data)
{
  static const char *const files[][4] = {
    { "empty", "", "1\n", "2\n" },        { "job", "n\n", "n\n1", "n\n2\n" },
    { "local", "n\n", "n\n1\n", "n\n2" }, { "other", "n\n", "n\n1\n", "m\n2\n" },
    { "sent", "n", "n1\n", "n2\n" },      { "table", "n\n", "n\n1\n", "n\n2\n" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (files); i++)
    {
      add_extended (f, files[i][0], files[i][1], files[i][2]);
      write_local (files[i][0], files[i][3], 0644);
    }
  inf_tree_lookup (f->manifest->outputs, "empty")->write_mode = INF_WRITE_REPLACED;
  add_text (f, "unsent", 0644, "1\n");
  inf_tree_lookup (f->manifest->outputs, "unsent")->write_mode = INF_WRITE_APPENDED;
  write_local ("unsent", "own\n", 0644);
  add_extended (f, "zero", "n\n", "n\n1\n");
  g_assert_true (g_file_set_contents ("to/zero", "n\n\0\n", 4, NULL));
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_CONFLICT, "empty job local other sent unsent zero");
  assert_content ("to/table", "n\n2\n1\n");
  /* Neither moving the directory nor sorting the file makes the row arrive again. */
  g_assert_no_errno (g_rename ("to", "moved"));
  inf_export_summary_free (
      inf_results_export (f->results, "job", NULL, "moved", FALSE, NULL, NULL));
  g_assert_no_errno (g_rename ("moved", "to"));
  assert_content ("to/table", "n\n2\n1\n");
  write_local ("table", "n\n1\n2\n", 0644);
  export(f, NULL, TRUE);
  assert_content ("to/table", "n\n1\n2\n");
}

/* The local row is another job's. */
static void
test_other_directories_do_not_count (Fixture *f, gconstpointer data)
{
  add_extended (f, "table", "n\n", "n\n1\n");
  g_assert_true (inf_results_finish (f->results, "job", f->manifest, NULL));
  inf_export_summary_free (
      inf_results_export (f->results, "job", NULL, "other", FALSE, NULL, NULL));
  assert_content ("other/table", "n\n1\n");
  write_local ("table", "n\n1\n", 0644);
  inf_export_summary_free (inf_results_export (f->results, "job", NULL, "to", FALSE, NULL, NULL));
  assert_content ("to/table", "n\n1\n1\n");
}

static gpointer
export_in_thread (gpointer name)
{
  g_autoptr (InfResults) results = inf_results_new (".", NULL);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfExportSummary) report
      = inf_results_export (results, name, NULL, "to", FALSE, NULL, &error);

  g_assert_no_error (error);
  g_assert_true (inf_export_summary_is_complete (report));
  return NULL;
}

static void
test_equal_rows_arrive_once_each (Fixture *f, gconstpointer data)
{
  static const char *const names[] = { "a", "b", "c", "d" };
  GThread *threads[2 * G_N_ELEMENTS (names)];

  write_local ("table", "n\n", 0644);
  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      inf_record_unref (f->manifest);
      f->manifest = inf_result_manifest_new (names[i], names[i], "done", "solver");
      f->host = inf_result_manifest_add_host (f->manifest, &(InfPeerId){ { 1 } }, "oak");
      add_folder (f, "", "to", FALSE);
      result_builder_free (f->builder);
      f->builder = result_builder_new (f->results, f->manifest, NULL);
      add_extended (f, "table", "n\n", "n\n1\n");
      g_assert_true (inf_results_finish (f->results, names[i], f->manifest, NULL));
    }
  for (guint i = 0; i < G_N_ELEMENTS (threads); i++)
    threads[i] = g_thread_new ("export", export_in_thread, (gpointer)names[i / 2]);
  for (guint i = 0; i < G_N_ELEMENTS (threads); i++)
    g_thread_join (threads[i]);
  assert_content ("to/table", "n\n1\n1\n1\n1\n");
}

/* An export was killed before or after its rename. In both cases, the table then has one row. */
static void
test_append_survives_a_crash (Fixture *f, gconstpointer was_renamed)
{
  g_autoptr (InfAppendJournal) journal
      = inf_append_journal_open ("job", ".infinity-abcdefgh", NULL, NULL);
  g_autofree char *directory = realpath ("to", NULL);

  add_extended (f, "table", "n\n", "n\n1\n");
  g_assert_no_errno (g_mkdir ("to/.infinity-abcdefgh", 0700));
  write_local ("table", "n\n1\n", 0644);
  if (!was_renamed)
    write_local (".infinity-abcdefgh/table", "n\n1\n", 0644);
  const InfObject *table = &inf_tree_lookup (f->manifest->outputs, "table")->object;
  g_assert_true (
      inf_append_journal_add (journal, directory, "table", &(InfAppend){ *table, *table }, NULL));
  g_assert_true (inf_append_journal_save (journal, NULL));
  export(f, NULL, FALSE);
  export(f, NULL, FALSE);
  assert_content ("to/table", was_renamed ? "n\n1\n" : "n\n1\n1\n");
  g_assert_false (g_file_test ("to/.infinity-abcdefgh", G_FILE_TEST_EXISTS));
}

static void
add_appended (Fixture *f, const char *path, const char *sent, const char *returned)
{
  add_extended (f, path, sent, returned);
  inf_tree_lookup (f->manifest->outputs, path)->write_mode = INF_WRITE_APPENDED;
}

static void
write_text (int fd, const char *text)
{
  g_assert_true (inf_fd_write_all (fd, text, strlen (text)));
}

/* Local programs have these files open. One of them has not written anything yet. */
static void
test_open_files_lose_nothing (Fixture *f, gconstpointer data)
{
  static const struct
  {
    const char *name, *local, *expected;
    int flags;
  } files[] = {
    { "grown", "n\n1\n", "n\n1\njob\n2\n", O_APPEND },
    { "positioned", "n\n1\n", "n\n1\n2\n", 0 },
    { "replaced", "n\n", "n\n2\n", O_APPEND },
    { "unchanged", "n\n", "n\njob\n2\n", O_APPEND },
  };
  int fds[G_N_ELEMENTS (files)];

  for (guint i = 0; i < G_N_ELEMENTS (files); i++)
    {
      g_autofree char *path = g_build_filename ("to", files[i].name, NULL);
      gboolean is_replaced = g_str_equal (files[i].name, "replaced");

      add_appended (f, files[i].name, "n\n", is_replaced ? "job\n" : "n\njob\n");
      fds[i] = open (path, O_WRONLY | O_CREAT | files[i].flags, 0644);
      write_text (fds[i], files[i].local);
    }
  export(f, NULL, FALSE);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_CONFLICT, "positioned replaced");
  for (guint i = 0; i < G_N_ELEMENTS (files); i++)
    {
      g_autofree char *path = g_build_filename ("to", files[i].name, NULL);

      write_text (fds[i], "2\n");
      close (fds[i]);
      assert_content (path, files[i].expected);
    }
}

/* A program may open the file at any time, so even one without a writer is not replaced. One with
 * a hard link is. */
static void
test_appended_file_keeps_its_inode (Fixture *f, gconstpointer data)
{
  struct stat before, after;

  add_appended (f, "table", "n\n", "n\njob\n");
  write_local ("table", "n\n", 0644);
  g_assert_no_errno (stat ("to/table", &before));
  add_appended (f, "linked", "n\n", "n\njob\n");
  write_local ("linked", "n\n", 0644);
  g_assert_no_errno (link ("to/linked", "snapshot"));
  export(f, NULL, FALSE);
  assert_content ("to/table", "n\njob\n");
  g_assert_no_errno (stat ("to/table", &after));
  g_assert_cmpuint (after.st_ino, ==, before.st_ino);
  assert_content ("to/linked", "n\njob\n");
  assert_content ("snapshot", "n\n");
}

/* Leaves what an export of "table" leaves if it is killed after it has saved its journal. The
 * local file had the line "n" then, and has gained @tail. */
static void
interrupt_append (Fixture *f, const char *lines, const char *tail)
{
  g_autofree char *output = g_strconcat ("n\n", lines, NULL);
  g_autofree char *local = g_strconcat ("n\n", tail, NULL);
  g_autofree char *directory = realpath ("to", NULL);
  g_autoptr (InfAppendJournal) journal = inf_append_journal_open (
      "job", ".infinity-abcdefgh", inf_results_get_provenance (f->results), NULL);

  add_appended (f, "table", "n\n", output);
  g_assert_no_errno (g_mkdir ("to/.infinity-abcdefgh", 0700));
  write_local (".infinity-abcdefgh/table", output, 0644);
  write_local ("table", local, 0644);

  const InfObject *table = &inf_tree_lookup (f->manifest->outputs, "table")->object;
  const InfAppend append
      = { *table, *table, .is_in_place = TRUE, .local_bytes = 2, .part_offset = 2 };
  g_assert_true (inf_append_journal_add (journal, directory, "table", &append, NULL));
  g_assert_true (inf_append_journal_save (journal, NULL));
}

/* @data: the job's lines, the local file's after the kill, and those at the end. A dot stands for
 *   170 characters, so that three of them fill a sector */
static void
test_interrupted_append (Fixture *f, gconstpointer data)
{
  g_autofree char *filler = g_strnfill (170, 'x');
  g_autoptr (GString) text = g_string_new (data);

  g_string_replace (text, ".", filler, 0);
  g_auto (GStrv) parts = g_strsplit (text->str, "|", -1);
  g_autofree char *expected = g_strconcat ("n\n", parts[2], NULL);
  interrupt_append (f, parts[0], parts[1]);
  for (guint i = 0; i < 2; i++)
    {
      export(f, NULL, FALSE);
      assert_content ("to/table", expected);
      g_assert_true (inf_export_summary_is_complete (f->report));
    }
}

/* The export was killed before its write, and another job has then appended the same row. */
static void
test_interrupted_append_and_equal_row (Fixture *f, gconstpointer data)
{
  interrupt_append (f, "1\n", "");
  g_assert_true (inf_results_finish (f->results, "job", f->manifest, NULL));

  inf_record_unref (f->manifest);
  f->manifest = inf_result_manifest_new ("other", "other", "done", "solver");
  f->host = inf_result_manifest_add_host (f->manifest, &(InfPeerId){ { 1 } }, "oak");
  add_folder (f, "", "to", FALSE);
  result_builder_free (f->builder);
  f->builder = result_builder_new (f->results, f->manifest, NULL);
  add_appended (f, "table", "n\n", "n\n1\n");
  g_assert_true (inf_results_finish (f->results, "other", f->manifest, NULL));

  inf_export_summary_free (inf_results_export (f->results, "other", NULL, "to", FALSE, NULL, NULL));
  inf_export_summary_free (inf_results_export (f->results, "job", NULL, "to", FALSE, NULL, NULL));
  assert_content ("to/table", "n\n1\n1\n");
}

static void
test_caches_must_be_named (void)
{
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_INSTALLED, "python3");
  g_autoptr (InfFileList) list = inf_file_list_new ();

  inf_file_list_add (list, ".cache/pip/a", INF_ENTRY_FILE);
  inf_file_list_add (list, "lib/__pycache__/a.pyc", INF_ENTRY_FILE);
  g_strfreev (spec->outputs);
  spec->outputs = g_strsplit ("*", " ", -1);
  g_assert_false (inf_output_filter_has_match (spec, list));
  g_autoptr (InfFileList) none = inf_output_filter_apply (spec, findings, list, FALSE);
  g_assert_cmpuint (none->files->len, ==, 0);
  g_strfreev (spec->outputs);
  spec->outputs = g_strsplit (".cache */__pycache__", " ", -1);
  g_autoptr (InfFileList) both = inf_output_filter_apply (spec, findings, list, TRUE);
  g_assert_cmpuint (both->files->len, ==, 2);
}

static void
test_outputs_are_recognized (Fixture *f, gconstpointer data)
{
  InfProvenance *provenance = inf_results_get_provenance (f->results);

  add_output (f, "out/x", 0644);
  export(f, NULL, FALSE);
  write_local ("copy", "new", 0644);
  g_assert_false (inf_provenance_is_delivered (provenance, "to/copy"));
  g_assert_true (inf_provenance_is_delivered (provenance, "to/out/x"));
  write_local ("out/x", "own", 0644);
  g_assert_false (inf_provenance_is_delivered (provenance, "to/out/x"));
  g_assert_true (inf_provenance_is_delivered (provenance, "to/out"));
}

static void
add_outside_output (Fixture *f, const char *path)
{
  g_autofree char *job_path = g_build_filename ("outside-workdir", f->dir, path, NULL);

  add_output (f, job_path, 0644);
}

static void
test_unsent_folders (Fixture *f, gconstpointer data)
{
  static const char *const folders[]
      = { "to/sent/ignored/deep", "to/.hidden", "all/runs/a", "all/runs/b", "private" };

  for (guint i = 0; i < G_N_ELEMENTS (folders); i++)
    g_assert_no_errno (g_mkdir_with_parents (folders[i], 0700));
  g_assert_no_errno (symlink ("private", "link"));
  inf_set_strv (&f->manifest->sent_paths, g_strsplit ("sent", " ", -1));
  add_output (f, "sent/x", 0644);
  add_output (f, "sent/ignored/deep/x", 0644);
  add_output (f, ".hidden/x", 0644);
  add_outside_output (f, "all/runs/a/x");
  add_outside_output (f, "all/runs/b/new/x");
  add_outside_output (f, "beside");
  add_outside_output (f, "link/x");
  add_outside_output (f, "new/x");
  export(f, NULL, FALSE);

  g_auto (GStrv) unsent = inf_output_folders_find_unsent (f->report, f->manifest);
  g_autofree char *found = g_strjoinv (" ", unsent);
  g_autofree char *expected = g_strdup_printf ("%s/all/runs %s/to/sent/ignored", f->dir, f->dir);
  g_assert_cmpstr (found, ==, expected);
}

static void
test_many_unsent_folders (Fixture *f, gconstpointer data)
{
  for (guint i = 0; i < 70; i++)
    {
      g_autofree char *folder = g_strdup_printf ("runs-%u", i);
      g_autofree char *output = g_build_filename (folder, "x", NULL);

      g_assert_no_errno (g_mkdir (folder, 0700));
      add_outside_output (f, output);
    }
  export(f, NULL, FALSE);

  g_auto (GStrv) unsent = inf_output_folders_find_unsent (f->report, f->manifest);
  g_assert_cmpuint (g_strv_length (unsent), ==, 64);
}

static void
test_installation_is_protected (Fixture *f, gconstpointer data)
{
  g_assert_no_errno (g_mkdir ("to/portable", 0700));
  g_autofree char *helpers = realpath ("to/portable", NULL);
  inf_set_strv (&f->manifest->sent_paths, g_strsplit ("portable", " ", -1));
  add_output (f, "portable/bwrap", 0755);
  g_setenv ("INFINITY_LIBEXEC_DIR", helpers, TRUE);
  export(f, NULL, FALSE);
  g_unsetenv ("INFINITY_LIBEXEC_DIR");
  assert_noted (f, INF_EXPORT_WITHHELD, "portable/bwrap");
}

static void
test_each_old_version_is_kept (Fixture *f, gconstpointer data)
{
  add_output (f, "a", 0644);
  write_local ("a", "first", 0644);
  export(f, NULL, TRUE);
  write_local ("a", "second", 0644);
  export(f, NULL, TRUE);
  assert_noted (f, INF_EXPORT_REPLACED, "a");
  assert_content ("job/replaced-inputs/a", "first");
  assert_content ("job/replaced-inputs/version-2/a", "second");
}

static void
test_host_chooses_no_private_mode (Fixture *f, gconstpointer data)
{
  mode_t mask = umask (022);
  struct stat info;

  add_output (f, "data", 0600);
  add_output (f, "tool", 0700);
  export(f, NULL, FALSE);
  umask (mask);
  g_assert_no_errno (stat ("to/data", &info));
  g_assert_cmpint (info.st_mode & 0777, ==, 0644);
  g_assert_no_errno (stat ("to/tool", &info));
  g_assert_cmpint (info.st_mode & 0777, ==, 0755);
}

/* A host has guessed the content of the files in a directory that was not sent. */
static void
test_inputs_prove_nothing_elsewhere (Fixture *f, gconstpointer data)
{
  g_assert_no_errno (g_rename ("to", "project"));
  g_assert_no_errno (g_mkdir ("to", 0700));
  add_changed_input (f, "state", "old", 0644);
  add_extended (f, "table", "", "1\n");
  write_local ("table", "own\n", 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_CONFLICT, "state table");
  assert_content ("to/table", "own\n");
}

static void
test_links_are_not_redirected (Fixture *f, gconstpointer data)
{
  const InfTreeEntry guess = { "mine", "out", INF_ENTRY_LINK, .write_mode = INF_WRITE_UPDATED };

  add_output (f, "out", 0644);
  export(f, NULL, FALSE);
  g_assert_no_errno (symlink ("out", "to/mine"));
  inf_result_manifest_add_input (f->manifest, &guess);
  add_output (f, "tool", 0755);
  add_link (f, "mine", "tool");
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_CONFLICT, "mine");
}

static void
test_input_folders_are_protected (Fixture *f, gconstpointer data)
{
  static const char *const paths[] = {
    "bare/hooks/x",  "data/.envrc", "data/a.py",  "data/b/HEAD", "data/b/refs/x",
    "data/unsent/x", "data/x",      "one/beside", "one/file",    "venv/lib/site/x",
  };

  add_folder (f, "outside-workdir/bare/hooks", "bare/hooks", FALSE);
  add_folder (f, "outside-workdir/data", "data", FALSE);
  add_folder (f, "outside-workdir/one/file", "one", TRUE);
  add_folder (f, "outside-workdir/venv/lib/site", "venv/lib/site", FALSE);
  g_assert_no_errno (g_mkdir ("bare/refs", 0700));
  g_assert_no_errno (g_mkdir ("data/unsent", 0700));
  write_local ("../bare/HEAD", "", 0644);
  write_local ("../venv/pyvenv.cfg", "", 0644);
  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    {
      g_autofree char *job_path = g_strconcat ("outside-workdir/", paths[i], NULL);

      add_output (f, job_path, 0644);
    }
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_NO_NOTE, "outside-workdir/data/x outside-workdir/one/file");
  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    {
      gboolean is_delivered
          = g_str_equal (paths[i], "data/x") || g_str_equal (paths[i], "one/file");

      assert_content (paths[i], is_delivered ? "new" : NULL);
    }
}

/* The project is also in an input folder, where its files would have another job path. */
static void
test_project_has_one_name (Fixture *f, gconstpointer data)
{
  g_autofree char *top = g_strconcat ("outside-workdir", f->dir, NULL);
  g_autofree char *second_name = g_strconcat (top, "/to/x", NULL);

  add_folder (f, top, "", FALSE);
  add_output (f, second_name, 0644);
  export(f, NULL, FALSE);
  assert_noted (f, INF_EXPORT_OUTSIDE, second_name);
}

#define ADD(path, func) g_test_add ("/export/" path, Fixture, NULL, set_up, func, tear_down)
#define ADD_INTERRUPTED(path, lines)                                                               \
  g_test_add ("/export/interrupted/" path, Fixture, lines, set_up, test_interrupted_append,        \
              tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("unchanged-inputs", test_unchanged_inputs_are_replaced);
  ADD ("reserved-names", test_reserved_names_are_restored);
  ADD ("reserved-names-requested", test_name_means_the_destination);
  ADD ("reserved-names-links", test_links_follow_restored_names);
  ADD ("reserved-names-hosts", test_first_host_gets_a_reserved_name);
  ADD ("programs", test_programs_are_not_replaced);
  ADD ("interpreted-file", test_interpreted_file_is_not_replaced);
  ADD ("conflicts", test_only_conflicts_are_left_out);
  ADD ("wildcards", test_wildcards_name_nothing_dangerous);
  ADD ("named", test_named_outputs_are_written);
  ADD ("directory", test_a_directory_selects_its_outputs);
  ADD ("new-directory", test_a_new_directory_gets_hidden_files);
  ADD ("local-links", test_local_links_are_not_followed);
  ADD ("link-with-name-of-file", test_name_of_a_file_enables_no_link);
  ADD ("failed-link", test_failed_link_spares_other_outputs);
  ADD ("beside", test_conflict_is_written_once);
  ADD ("append", test_only_lines_are_appended);
  ADD ("append-elsewhere", test_other_directories_do_not_count);
  ADD ("append-concurrently", test_equal_rows_arrive_once_each);
  ADD ("crash-before-rename", test_append_survives_a_crash);
  g_test_add ("/export/crash-after-rename", Fixture, "", set_up, test_append_survives_a_crash,
              tear_down);
  ADD ("open-files", test_open_files_lose_nothing);
  ADD ("append-in-place", test_appended_file_keeps_its_inode);
  ADD_INTERRUPTED ("before", "1\n2\n|own\n|own\n1\n2\n");
  ADD_INTERRUPTED ("before-similar-row", "1\n2\n|1\n|1\n1\n2\n");
  ADD_INTERRUPTED ("after", "1\n2\n|own\n1\n2\nown\n|own\n1\n2\nown\n");
  ADD_INTERRUPTED ("within-line", "..\n..\n3\n|own\n..\n.|own\n..\n..\n3\n");
  ADD_INTERRUPTED ("between-lines", "...\n2\n|...\nown\n|...\nown\n2\n");
  ADD ("interrupted/equal-row", test_interrupted_append_and_equal_row);
  ADD ("provenance", test_outputs_are_recognized);
  ADD ("unsent-folders", test_unsent_folders);
  ADD ("many-unsent-folders", test_many_unsent_folders);
  ADD ("installation", test_installation_is_protected);
  ADD ("old-versions", test_each_old_version_is_kept);
  ADD ("private-mode", test_host_chooses_no_private_mode);
  ADD ("other-directory", test_inputs_prove_nothing_elsewhere);
  ADD ("changed-link", test_links_are_not_redirected);
  ADD ("input-folders", test_input_folders_are_protected);
  ADD ("second-name", test_project_has_one_name);
  ADD ("quoting", test_commands_are_quoted);
  g_test_add_func ("/export/caches", test_caches_must_be_named);
  return g_test_run ();
}
