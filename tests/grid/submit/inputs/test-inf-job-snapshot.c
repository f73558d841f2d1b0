#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/submit/inputs/inf-file-choice.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/stage/inf-staged-files.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <glib/gstdio.h>
#include <string.h>

#define MAX_COPY_BYTES 100

typedef struct
{
  char *dir;
  char *state_dir;
  InfStore *store;
  InfStorePins *pins;
  InfCopy *copy;
  InfJobSpec *spec;
  InfJobFindings *findings;
  InfManifest *manifest;
  InfJobContext context;
} Fixture;

static void
shell (Fixture *fixture, const char *script)
{
  const char *argv[] = { "/bin/sh", "-ec", script, NULL };
  int status;

  g_assert_true (g_spawn_sync (fixture->dir, (char **)argv, NULL, G_SPAWN_DEFAULT, NULL, NULL, NULL,
                               NULL, &status, NULL));
  g_assert_cmpint (status, ==, 0);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("infinity-snapshot-XXXXXX", NULL);
  fixture->state_dir = g_build_filename (fixture->dir, "state", NULL);
  g_autofree char *objects = g_build_filename (fixture->state_dir, "objects", NULL);
  g_autofree char *program = g_build_filename (fixture->dir, "case", "solve", NULL);
  fixture->store = inf_store_new (objects, NULL);
  fixture->context.store = fixture->store;
  fixture->pins = inf_store_pins_new (fixture->store);
  fixture->copy = inf_copy_new ();
  fixture->findings = inf_job_findings_new ();
  fixture->spec = inf_job_spec_new (INF_PROGRAM_OWN, program);
  shell (fixture, "mkdir case; echo old >case/solve");
}

static gboolean
is_store_empty (Fixture *fixture)
{
  g_autoptr (GArray) objects = inf_store_list (fixture->store);
  g_autofree char *tmp = g_build_filename (fixture->state_dir, "objects", "tmp", NULL);
  g_autoptr (GDir) dir = g_dir_open (tmp, 0, NULL);

  return objects->len == 0 && !g_dir_read_name (dir);
}

/* Every test also checks that the copies are released. */
static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_store_pins_free (fixture->pins);
  while (!is_store_empty (fixture))
    g_thread_yield ();
  g_clear_pointer (&fixture->manifest, inf_manifest_unref);
  inf_record_unref (fixture->spec);
  inf_record_unref (fixture->findings);
  inf_copy_unref (fixture->copy);
  inf_store_unref (fixture->store);
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->state_dir);
  g_free (fixture->dir);
}

static void
add_input (Fixture *fixture, const char *name, const char *relative)
{
  g_autofree char *path = g_canonicalize_filename (relative, fixture->dir);

  inf_job_spec_add_input (fixture->spec, name, path);
}

static InfInputScan *
choose_files (Fixture *fixture, GError **error)
{
  fixture->spec->no_software = TRUE;
  fixture->context.state_dir = fixture->dir;
  g_autoptr (InfFileChoice) choice = inf_file_choice_make (
      fixture->spec, fixture->findings, NULL, &fixture->context, NULL, fixture->copy, error);

  return choice ? g_steal_pointer (&choice->scan) : NULL;
}

static gboolean
keep_link (const char *link, const char *real, InfLinkUse use, gpointer user_data)
{
  return TRUE;
}

static InfInputScan *
scan_beside_software (Fixture *fixture, GError **error)
{
  g_autoptr (InfInputNames) names = inf_input_names_new (fixture->spec, fixture->findings, NULL);
  g_autoptr (InfPlaceFilter) filter = inf_place_filter_new (fixture->spec, fixture->findings);
  g_autoptr (GPtrArray) aliases = g_ptr_array_new ();
  const InfScanRequest request
      = { fixture->spec, fixture->findings, fixture->manifest, names, filter,
          NULL,          aliases,           keep_link };

  inf_set_strv (&fixture->findings->chosen_inputs, g_new0 (char *, 1));
  return inf_input_scan_run (&request, fixture->copy, error);
}

/* Returns: (transfer full) (nullable): the encoded snapshot */
static GBytes *
take (Fixture *fixture, GError **error)
{
  g_autoptr (InfInputScan) scan
      = fixture->manifest ? scan_beside_software (fixture, error) : choose_files (fixture, error);

  if (!scan)
    return NULL;
  g_autoptr (InfJobSnapshot) snapshot
      = inf_job_snapshot_take (fixture->spec, fixture->findings, scan, &fixture->context,
                               fixture->pins, MAX_COPY_BYTES, fixture->copy, error);

  return snapshot ? inf_job_snapshot_encode (snapshot) : NULL;
}

static void
on_staged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

static InfStagedFiles *
stage (Fixture *fixture, GBytes *snapshot, GError **error)
{
  g_autoptr (GAsyncResult) result = NULL;

  inf_staged_files_hash_async (&fixture->context, fixture->spec, snapshot, fixture->copy, NULL,
                               on_staged, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  return inf_staged_files_hash_finish (result, error);
}

static void
assert_stored (Fixture *fixture, const InfObject *object, const char *expected)
{
  g_autofree char *path = inf_store_get_path (fixture->store, &object->id);
  g_autofree char *content = NULL;

  g_assert_true (g_file_get_contents (path, &content, NULL, NULL));
  g_assert_cmpstr (content, ==, expected);
}

static void
assert_sends (Fixture *fixture, const char *expected_files, const char *expected_skipped)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes = take (fixture, &error);
  g_autoptr (GString) text = g_string_new (NULL);

  g_assert_no_error (error);
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (bytes, &error);
  g_assert_no_error (error);
  for (guint i = 0; i < snapshot->files->files->len; i++)
    {
      const InfTreeEntry *file = snapshot->files->files->pdata[i];

      g_string_append_printf (text, "%s%s%s", i > 0 ? " " : "", file->path,
                              file->kind == INF_ENTRY_DIRECTORY ? "/"
                              : file->mode & 0100               ? "*"
                                                                : "");
      if (file->target)
        g_string_append_printf (text, "->%s", file->target);
    }
  g_assert_cmpstr (text->str, ==, expected_files);
  g_autofree char *skipped = g_strjoinv (" ", fixture->findings->skipped);
  g_assert_cmpstr (skipped, ==, expected_skipped);
}

static void
assert_refused (Fixture *fixture, InfError code, const char *message)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (take (fixture, &error));
  g_assert_error (error, INF_ERROR, (int)code);
  g_assert_nonnull (strstr (error->message, message));
}

/* @values, @paths: separated by "|" */
static void
assert_tasks (Fixture *fixture, const char *values, const char *paths)
{
  g_autoptr (GBytes) bytes = take (fixture, NULL);
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (bytes, NULL);
  g_autofree char *joined = g_strjoinv ("|", snapshot->task_paths);
  g_autoptr (GBytes) expected
      = g_bytes_new_take (g_strdelimit (g_strdup (values), "|", '\0'), strlen (values) + 1);

  g_assert_true (g_bytes_equal (snapshot->task_values, expected));
  g_assert_cmpstr (joined, ==, paths);
}

static void
test_matches_are_inputs (Fixture *fixture, gconstpointer data)
{
  InfJobSpec *spec = fixture->spec;

  shell (fixture, "cd case; mkdir d.fa out; touch ./-a.fa 'b c.fa' d.fa/x ref.fa t.fa out/old;"
                  "ln -s ref.fa l.fa; ln -s t.fa latest; printf 'b*\\nout\\n' >.infinityignore");
  spec->working_dir = g_build_filename (fixture->dir, "case", NULL);
  spec->gets_named_files = TRUE;
  spec->each = g_strdup ("{*.fa,b*}");
  inf_set_strv (&spec->args, g_strsplit ("--ref=ref.fa {} out/{/}", " ", -1));
  assert_sends (fixture, "-a.fa b c.fa d.fa/x l.fa out/ ref.fa t.fa", "");
  add_input (fixture, ".", "case");
  assert_tasks (fixture, "./-a.fa|b c.fa|d.fa|l.fa|ref.fa|t.fa", "");
  shell (fixture, "truncate -s 101M case/d.fa/x");
  assert_tasks (fixture, "./-a.fa|b c.fa|d.fa|l.fa|ref.fa|t.fa", "-a.fa|b c.fa|d.fa|l.fa||");
  inf_set_string (&spec->each, g_strdup ("../case/{s*,d*/}"));
  assert_tasks (fixture, "../case/d.fa|../case/solve", "d.fa|");

  inf_set_string (&spec->each, g_strdup ("z*"));
  assert_refused (fixture, INF_ERROR_INVALID, "no file matches");
  shell (fixture, "ln -s nothing case/z");
  assert_refused (fixture, INF_ERROR_NOT_FOUND, "case/z");
  shell (fixture, "touch 'case/z\n'");
  assert_refused (fixture, INF_ERROR_INVALID, "'z\\n'");
}

static void
test_lines_are_tasks (Fixture *fixture, gconstpointer data)
{
  fixture->spec->each_line = g_build_filename (fixture->dir, "list", NULL);
  shell (fixture, "printf '\\357\\273\\277b 1\\r\\n\\n \\r\\n-a\\n-a' >list");
  assert_tasks (fixture, "b 1|-a|-a", "");
  shell (fixture, "printf '\\n%9000d' 1 >>list");
  assert_refused (fixture, INF_ERROR_INVALID, "list:6:");
  shell (fixture, "printf 'a\\000b' >list");
  assert_refused (fixture, INF_ERROR_INVALID, "line 1 is not UTF-8");
  shell (fixture, "printf 'a\\r\\nb\\r\\n' | iconv -t UTF-16 >list");
  assert_tasks (fixture, "a|b", "");
  shell (fixture, "printf 'a  \\nb\\t \\nc\\\\  ' >list");
  assert_tasks (fixture, "a|b\t|c\\ ", "");
  shell (fixture, "echo >list");
  assert_refused (fixture, INF_ERROR_INVALID, "no lines");
}

static void
test_later_changes_have_no_effect (Fixture *fixture, gconstpointer data)
{
  guint64 done_bytes, total_bytes;

  shell (fixture, "echo 1 >case/in; touch -d @1000.5 case/in; touch -d @7 case/solve");
  add_input (fixture, ".", "case");
  g_autoptr (GBytes) bytes = take (fixture, NULL);
  inf_copy_get_progress (fixture->copy, &done_bytes, &total_bytes);
  g_assert_cmpuint (done_bytes, ==, 6);
  g_assert_cmpuint (total_bytes, ==, 6);
  shell (fixture, "echo 2 >case/in; echo new >case/solve; touch case/more");

  g_autoptr (InfStagedFiles) staged = stage (fixture, bytes, NULL);
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (bytes, NULL);
  const InfTreeEntry *file = staged->files->files->pdata[0];
  g_assert_cmpuint (staged->files->files->len, ==, 1);
  assert_stored (fixture, &file->object, "1\n");
  assert_stored (fixture, snapshot->programs->pdata[0], "old\n");
  g_assert_cmpint (file->mtime_unix_ns, ==, 1000500000000);
  g_assert_cmpint (staged->program_mtime_unix_ns, ==, 7000000000);
}

static void
test_a_large_file_is_copied_later (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "seq 1000 >large");
  add_input (fixture, "large", "large");
  g_autoptr (GBytes) bytes = take (fixture, NULL);
  g_autoptr (GArray) objects = inf_store_list (fixture->store);
  g_assert_cmpuint (objects->len, ==, 1);

  shell (fixture, "touch large");
  g_autoptr (InfStagedFiles) staged = stage (fixture, bytes, NULL);
  const InfTreeEntry *file = staged->files->files->pdata[0];
  g_assert_true (inf_store_owns (fixture->store, &file->object.id));
}

static void
test_a_large_file_is_copied_once (Fixture *fixture, gconstpointer data)
{
  g_autofree char *dir = g_build_filename (fixture->state_dir, "cache", NULL);
  g_autoptr (InfFileCache) cache = inf_file_cache_new (dir, fixture->store, NULL);
  g_autoptr (InfKeypair) keypair = inf_keypair_generate ();

  fixture->context.file_cache = cache;
  fixture->context.keypair = keypair;
  shell (fixture, "seq 1000 >large");
  add_input (fixture, "large", "large");
  g_autoptr (GBytes) first = take (fixture, NULL);
  inf_staged_files_free (stage (fixture, first, NULL));
  g_autoptr (GBytes) second = take (fixture, NULL);
  shell (fixture, "rm large");
  g_autoptr (InfStagedFiles) staged = stage (fixture, second, NULL);
  g_assert_true (
      inf_store_owns (fixture->store, &inf_tree_get (staged->files->files, 0)->object.id));
}

static void
test_a_changed_large_file_fails (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  shell (fixture, "seq 1000 >large; touch -d @5 large");
  add_input (fixture, "large", "large");
  g_autoptr (GBytes) bytes = take (fixture, NULL);
  shell (fixture, "seq 1000 | tr 1 2 >large; touch -d @5 large");
  g_assert_null (stage (fixture, bytes, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_assert_nonnull (strstr (error->message, "large' changed after the job was submitted"));
}

static void
test_a_folder_is_as_the_program_sees_it (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkdir -p case/0 case/system far/lib; echo 3 >mesh-3; touch far/lib/x; cd case;"
                  "touch mesh system/help; chmod +x system/help; mkfifo pipe;"
                  "ln -s system latest; ln -s /no/such/file gone; ln -s ../far/lib lib");
  add_input (fixture, ".", "case");
  add_input (fixture, "mesh", "mesh-3");
  assert_sends (fixture, "0/ latest->system mesh system/help*", "gone lib/");
}

static void
test_private_files_are_skipped (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "cd case; mkdir -p .git .hg .svn a/b/__pycache__ a/.ssh a/.gnupg;"
                  "touch .git/config .env .envrc a/.env a/.git a/b/__pycache__/x.pyc a/kept;"
                  "echo '!.env' >.infinityignore");
  add_input (fixture, ".", "case");
  assert_sends (fixture, "a/b/ a/kept",
                ".env .envrc .git/ .hg/ .infinityignore .svn/ a/.env a/.git a/.gnupg/ a/.ssh/ "
                "a/b/__pycache__/");
}

static void
test_links_disclose_nothing (Fixture *fixture, gconstpointer data)
{
  shell (fixture,
         "mkdir -p home/.ssh dotfiles/keys other/.git;"
         "touch home/.ssh/id dotfiles/keys/key other/kept case/.env;"
         "mkdir case/node; for d in state case/node; do touch $d/identity $d/jobs.db; done;"
         "ln -s ../dotfiles/keys home/.gnupg; ln -s home/.gnupg/key hop;"
         "ln -s home/.ssh plain; cd case; ln -s ../home/.ssh a; ln -s ../plain/id b;"
         "ln -s ../hop c; ln -s .env d; ln -s ../other e; ln -s ../state f;"
         "ln -s ../state/identity g");
  add_input (fixture, ".", "case");
  assert_sends (fixture, "", ".env a/ b c d e/ f/ g node/");
}

static void
test_named_paths_are_sent (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "cd case; mkdir .git; touch .env .git/HEAD .git/config .git/.env big.dat;"
                  "printf 'big.dat\\nsolve\\n.infinityignore' >.infinityignore");
  add_input (fixture, ".env", "case/.env");
  add_input (fixture, ".", "case");
  add_input (fixture, ".git", "case/.git");
  add_input (fixture, "big.dat", "case/big.dat");
  assert_sends (fixture, ".env .git/HEAD big.dat", ".infinityignore .git/.env .git/config");
}

static void
test_ignore_files_nest (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "printf '*.o\\n/case/top\\n.infinityignore' >.infinityignore; cd case;"
                  "mkdir a b build; printf 'build/\\n!build/x' >.infinityignore;"
                  "printf '!*.o\\n/local' >a/.infinityignore;"
                  "touch top x.o build/x a/top a/x.o a/local a/build b/x.o b/local");
  add_input (fixture, ".", "case");
  assert_sends (fixture, "a/build a/top a/x.o b/local",
                ".infinityignore build/ top x.o a/.infinityignore a/local b/x.o");
}

static void
test_ignore_file_does_not_fail_open (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "cd case; touch a b c; printf 'a\\t\\rb\\r' | iconv -t UTF-16 >.infinityignore");
  add_input (fixture, ".", "case");
  assert_sends (fixture, "c", ".infinityignore a b");
  shell (fixture, "printf 'a\\ncaf\\351\\n' >case/.infinityignore");
  assert_refused (fixture, INF_ERROR_FAILED, "line 2 is not UTF-8");
  shell (fixture, "echo 'a # secret' >case/.infinityignore");
  assert_refused (fixture, INF_ERROR_FAILED, "line 1 has a comment");
}

static void
test_links_bypass_no_ignore_file (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkdir -p project/data project/private;"
                  "printf '*.key\\n/data/old\\nprivate/\\n!wanted' >project/.infinityignore;"
                  "ln -s project/data shortcut; cd project; touch private/x ok; cd data;"
                  "touch kept old a.key .env.local; ln -s $PWD/a.key a; ln -s ../private/x b;"
                  "ln -s ../ok c; ln -s ../private/x wanted");
  add_input (fixture, ".", "shortcut");
  assert_sends (fixture, "kept", ".env.local a a.key b c old wanted");
}

static void
test_the_private_key_is_not_sent (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkdir -p node/results; cd node; touch identity jobs.db results/x");
  add_input (fixture, ".", "node");
  assert_sends (fixture, "results/x", "identity jobs.db");
}

static void
test_an_unreadable_ignore_file_is_an_error (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkfifo case/.infinityignore");
  add_input (fixture, ".", "case");
  assert_refused (fixture, INF_ERROR_FAILED, ".infinityignore");
}

static void
test_a_missing_input_is_an_error (Fixture *fixture, gconstpointer data)
{
  add_input (fixture, "in", "absent");
  assert_refused (fixture, INF_ERROR_NOT_FOUND, "absent");
}

static void
test_a_file_cannot_replace_a_directory (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkdir case/d; touch case/d/x file");
  add_input (fixture, ".", "case");
  add_input (fixture, "d", "file");
  assert_refused (fixture, INF_ERROR_INVALID, "'d' is a directory");
}

/* Makes "case" the working directory, and @home the home directory. */
static void
use_real_paths (Fixture *fixture, const char *home)
{
  fixture->spec->working_dir = g_build_filename (fixture->dir, "case", NULL);
  fixture->spec->home_dir = g_build_filename (fixture->dir, home, NULL);
}

static void
add_in_place (Fixture *fixture, const char *relative)
{
  g_autofree char *path = g_canonicalize_filename (relative, fixture->dir);
  g_autofree char *name = inf_job_folder_name_input (fixture->spec->working_dir, path);

  inf_job_spec_add_input (fixture->spec, name, path);
}

static void
set_program (Fixture *fixture, const char *relative)
{
  g_free (fixture->spec->program);
  fixture->spec->program = g_canonicalize_filename (relative, fixture->dir);
}

/* @expected: "PROGRAM | FILE… | SHARED PATH…". "@" stands for the fixture's directory, and "+" for
 *   its job path. /scratch is left out */
static void
assert_layout (Fixture *fixture, const char *expected)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes = take (fixture, &error);
  g_autofree char *outside = g_strconcat (INF_JOB_FOLDER_OUTSIDE, fixture->dir, NULL);

  g_assert_no_error (error);
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (bytes, NULL);
  g_autoptr (GString) text = g_string_new (snapshot->program_path);
  g_string_append (text, " |");
  for (guint i = 0; i < snapshot->files->files->len; i++)
    {
      const InfTreeEntry *file = snapshot->files->files->pdata[i];
      g_autofree char *target
          = file->target ? inf_link_target_from_list (fixture->spec->working_dir, file) : NULL;

      g_string_append_printf (text, " %s%s%s", file->path, target ? "->" : "", target ?: "");
    }
  g_string_append (text, " |");
  for (char **path = snapshot->shared_paths; *path; path++)
    if (!g_str_equal (*path, INF_JOB_FOLDER_SCRATCH))
      g_string_append_printf (text, " %s", *path);
  g_string_replace (text, outside, "+", 0);
  g_string_replace (text, fixture->dir, "@", 0);
  g_assert_cmpstr (text->str, ==, expected);
  g_assert_cmpint (inf_object_is_known (snapshot->programs->pdata[0]), ==,
                   *snapshot->program_path != '\0');
}

static void
test_inputs_keep_their_paths (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkdir home data far case/sub; touch case/sub/in data/x far/y far/unnamed");
  use_real_paths (fixture, "home");
  add_in_place (fixture, "case/sub/in");
  add_in_place (fixture, "data");
  add_in_place (fixture, "far/y");
  assert_layout (fixture, "solve | +/data/x +/far/y sub/in | @/case @/data @/far @/home");
}

static void
test_an_input_may_contain_the_working_dir (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkdir -p top/case/outside-workdir; cd top;"
                  "touch x case/in case/outside-workdir/y; ln -s case/in link; ln -s ../x case/up");
  fixture->spec->working_dir = g_build_filename (fixture->dir, "top", "case", NULL);
  add_in_place (fixture, "top");
  assert_layout (fixture, "+/case/solve | in +/top/case/outside-workdir/y +/top/link->case/in "
                          "+/top/x up->../x | @/case @/top");
}

static void
test_a_linked_program_is_at_its_real_path (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "mkdir -p opt/bin; touch opt/bin/real; ln -s $PWD/opt/bin/real case/link");
  use_real_paths (fixture, "");
  set_program (fixture, "case/link");
  add_in_place (fixture, "case");
  assert_layout (fixture, "+/opt/bin/real | link->../opt/bin/real solve | @");
}

static void
test_linked_directories_have_both_names (Fixture *fixture, gconstpointer data)
{
  g_autofree char *shell_dir = g_build_filename (fixture->dir, "users", "me", "project", NULL);

  shell (fixture, "mkdir users disk; ln -s ../disk users/me; ln -s ../case disk/project;"
                  "touch disk/x");
  use_real_paths (fixture, "users/me");
  fixture->spec->env = g_environ_setenv (fixture->spec->env, "PWD", shell_dir, TRUE);
  add_in_place (fixture, "users/me/x");
  assert_layout (fixture, "solve | +/disk +/disk/project->../case +/disk/x +/users/me->../disk | "
                          "@/case @/disk @/users");
}

static void
test_software_is_not_sent_twice (Fixture *fixture, gconstpointer data)
{
  g_autofree char *venv = g_build_filename (fixture->dir, "case", "venv", NULL);
  g_autofree char *link = g_build_filename (venv, "python", NULL);

  shell (fixture, "mkdir home case/venv; ln -s /bin/sh case/venv/python; touch case/venv/junk");
  fixture->manifest = inf_manifest_new ("x86_64", "");
  inf_manifest_add (fixture->manifest, &(InfTreeEntry){ .path = "/usr/bin/python3" });
  inf_manifest_add (
      fixture->manifest,
      &(InfTreeEntry){ .path = link, .target = "/usr/bin/python3", .kind = INF_ENTRY_LINK });
  inf_manifest_add_mount_point (fixture->manifest, venv);
  g_assert_true (inf_manifest_finish (fixture->manifest, NULL));
  use_real_paths (fixture, "home");
  set_program (fixture, "case/venv/python");
  add_in_place (fixture, "case");
  add_in_place (fixture, "case/venv");
  assert_layout (fixture, " | solve | @/case @/home");
}

/* @file: the only file of the software, below a mount point if @is_mounted */
static gboolean
shares_scratch (Fixture *fixture, const char *file, gboolean is_mounted)
{
  g_clear_pointer (&fixture->manifest, inf_manifest_unref);
  fixture->manifest = inf_manifest_new ("x86_64", "");
  inf_manifest_add (fixture->manifest, &(InfTreeEntry){ .path = file, .object.size_bytes = 1 });
  if (is_mounted)
    inf_manifest_add_mount_point (fixture->manifest, file);
  g_assert_true (inf_manifest_finish (fixture->manifest, NULL));
  g_autoptr (GBytes) bytes = take (fixture, NULL);
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (bytes, NULL);
  return g_strv_contains ((const char *const *)snapshot->shared_paths, INF_JOB_FOLDER_SCRATCH);
}

static void
test_scratch_hides_no_software (Fixture *fixture, gconstpointer data)
{
  g_assert_true (shares_scratch (fixture, "/usr/bin/solver", FALSE));
  g_assert_true (shares_scratch (fixture, "/scratch/me/solver", TRUE));
  g_assert_false (shares_scratch (fixture, "/scratch/me/solver", FALSE));
}

static void
test_an_input_cannot_replace_the_program (Fixture *fixture, gconstpointer data)
{
  shell (fixture, "touch other");
  use_real_paths (fixture, "home");
  add_input (fixture, "solve", "other");
  assert_refused (fixture, INF_ERROR_INVALID, "would both be copied");
}

static void
test_copying_can_be_cancelled (Fixture *fixture, gconstpointer data)
{
  inf_copy_cancel (fixture->copy);
  assert_refused (fixture, INF_ERROR_CANCELLED, "cancelled");
}

static void
test_damage_is_an_error (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GBytes) bytes = g_bytes_new_static ("damaged", 7);
  g_autoptr (GError) error = NULL;

  g_assert_null (stage (fixture, bytes, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
test_software_is_saved (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("riscv64", "debian-13");
  g_autoptr (GBytes) plain = take (fixture, NULL);
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (plain, NULL);

  inf_manifest_add (manifest, &(InfTreeEntry){ .path = "/opt/sim", .object.size_bytes = 5 });
  g_assert_true (inf_manifest_finish (manifest, NULL));
  g_autoptr (InfSoftware) software = inf_software_new (manifest);
  inf_software_add_part (software, INF_SOFTWARE_PART_PACKAGE, "sim", "1.0")->size_bytes = 5;
  software->launcher = g_strdup ("/opt/\xff/mpiexec");
  software->env = g_environ_setenv (software->env, "PATH", "/opt", TRUE);
  g_assert_true (inf_job_snapshot_set_software (
      snapshot, software, &(InfJobContext){ .store = fixture->store }, fixture->pins, NULL, NULL));

  g_autoptr (GBytes) bytes = inf_job_snapshot_encode (snapshot);
  g_autoptr (InfJobSnapshot) one = inf_job_snapshot_decode (bytes, NULL);
  g_autoptr (InfJobSnapshot) other = inf_job_snapshot_decode (bytes, NULL);
  g_assert_true (inf_job_snapshot_load_software (one, fixture->store, NULL));
  g_assert_true (inf_job_snapshot_load_software (other, fixture->store, NULL));
  g_assert_true (one->software->manifest == other->software->manifest);
  g_assert_nonnull (inf_tree_lookup (one->software->manifest->entries, "/opt/sim"));
  g_assert_cmpstr (one->software->launcher, ==, software->launcher);
  g_assert_cmpstrv (one->software->env, software->env);
  g_assert_null (one->software->content_dir);
  g_assert_cmpstr (((InfSoftwarePart *)one->software->parts->pdata[0])->version, ==, "1.0");
}

static InfFileList *
make_list (const char *paths)
{
  InfFileList *list = inf_file_list_new ();
  g_auto (GStrv) all = g_strsplit (paths, " ", -1);

  for (char **path = all; *path; path++)
    inf_file_list_add (list, *path, INF_ENTRY_FILE);
  return list;
}

static void
test_outputs_replace_inputs (void)
{
  g_autoptr (GPtrArray) large = g_ptr_array_new ();
  g_autoptr (GString) found = g_string_new (NULL);
  g_autoptr (InfFileList) outputs = make_list ("a/b bin bin/p c n/e/w same");
  InfJobSnapshot snapshot = { make_list ("a c/d gone k/e/pt same"), .program_path = (char *)"bin/p",
                              .large_files = large };

  g_ptr_array_add (outputs->removed, g_strdup ("gone"));
  inf_job_snapshot_add_outputs (&snapshot, outputs);
  for (guint i = 0; i < snapshot.files->files->len; i++)
    g_string_append_printf (found, " %s", inf_tree_get (snapshot.files->files, i)->path);
  g_assert_cmpstr (found->str, ==, " a/b c k/e/pt n/e/w same");
  inf_file_list_unref (snapshot.files);
  g_bytes_unref (snapshot.project_files);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add ("/job-snapshot/" path, Fixture, NULL, set_up, func, tear_down)
  ADD ("later-changes", test_later_changes_have_no_effect);
  ADD ("large-file", test_a_large_file_is_copied_later);
  ADD ("cached-large-file", test_a_large_file_is_copied_once);
  ADD ("changed-large-file", test_a_changed_large_file_fails);
  ADD ("folder", test_a_folder_is_as_the_program_sees_it);
  ADD ("private-files", test_private_files_are_skipped);
  ADD ("links", test_links_disclose_nothing);
  ADD ("named-paths", test_named_paths_are_sent);
  ADD ("nested-ignore-files", test_ignore_files_nest);
  ADD ("ignore-file-does-not-fail-open", test_ignore_file_does_not_fail_open);
  ADD ("ignore-files-and-links", test_links_bypass_no_ignore_file);
  ADD ("state-directory", test_the_private_key_is_not_sent);
  ADD ("unreadable-ignore-file", test_an_unreadable_ignore_file_is_an_error);
  ADD ("missing-input", test_a_missing_input_is_an_error);
  ADD ("file-and-directory", test_a_file_cannot_replace_a_directory);
  ADD ("paths", test_inputs_keep_their_paths);
  ADD ("working-dir-in-an-input", test_an_input_may_contain_the_working_dir);
  ADD ("linked-program", test_a_linked_program_is_at_its_real_path);
  ADD ("linked-directories", test_linked_directories_have_both_names);
  ADD ("software", test_software_is_not_sent_twice);
  ADD ("scratch", test_scratch_hides_no_software);
  ADD ("saved-software", test_software_is_saved);
  ADD ("input-and-program", test_an_input_cannot_replace_the_program);
  ADD ("each", test_matches_are_inputs);
  ADD ("each-line", test_lines_are_tasks);
  ADD ("cancel", test_copying_can_be_cancelled);
  ADD ("damage", test_damage_is_an_error);
  g_test_add_func ("/job-snapshot/add-outputs", test_outputs_replace_inputs);
  return g_test_run ();
}
