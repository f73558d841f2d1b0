#include "cli/job/inf-request.h"

#include "cli/inf-exit.h"
#include "common/inf-error.h"
#include "tests/cli/inf-cli-run.h"

#include <glib/gstdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct
{
  char *dir;
  char *numbers;
  char *program;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_cli_make_state_dir ();
  fixture->numbers = g_build_filename (fixture->dir, "numbers.txt", NULL);
  fixture->program = g_build_filename (fixture->dir, "solver", NULL);
  g_assert_true (g_file_set_contents (fixture->numbers, "1 2\n", -1, NULL));
  g_assert_true (g_file_set_contents (fixture->program, "#!/bin/true\n", -1, NULL));
  g_assert_cmpint (g_chmod (fixture->program, 0755), ==, 0);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_free (fixture->numbers);
  g_free (fixture->program);
  inf_cli_remove_state_dir (fixture->dir);
}

/* Returns the dictionary for the space-separated @options, and the words from @first on. */
static GVariant *
build_valist (const char *options, const InfBuiltin *builtin, GError **error, const char *first,
              va_list args)
{
  InfJobOptions parsed = { .fields = { &inf_job_spec_type } };
  g_autoptr (GOptionContext) context = g_option_context_new (NULL);
  g_autofree char *line = g_strconcat ("run ", options, NULL);
  g_autoptr (GPtrArray) words = g_ptr_array_new ();
  g_auto (GStrv) argv = NULL;

  g_option_context_add_main_entries (context, inf_record_options_get_entries (&parsed.fields),
                                     NULL);
  g_option_context_add_main_entries (
      context, (GOptionEntry[]){ { "wait", .arg_data = &parsed.is_waiting }, G_OPTION_ENTRY_NULL },
      NULL);
  g_assert_true (g_shell_parse_argv (line, NULL, &argv, NULL));
  g_assert_true (g_option_context_parse_strv (context, &argv, NULL));
  for (const char *word = first; word; word = va_arg (args, const char *))
    g_ptr_array_add (words, (gpointer)word);
  g_ptr_array_add (words, NULL);
  g_autoptr (InfJobSpec) spec
      = inf_job_request_build (&parsed, builtin, (char **)words->pdata, error);
  inf_record_options_clear (&parsed.fields);
  return spec ? g_variant_ref_sink (inf_job_spec_to_dictionary (spec)) : NULL;
}

static GVariant *
build (const char *options, GError **error, const char *first, ...)
{
  GVariant *spec;
  va_list args;

  va_start (args, first);
  spec = build_valist (options, NULL, error, first, args);
  va_end (args);
  return spec;
}

/* Like build(), for a task that has two file options and an option named like one of `run`. */
static GVariant *
build_task (GError **error, const char *first, ...)
{
  g_autoptr (InfBuiltin) builtin = inf_record_from_variant (
      &inf_builtin_type,
      g_variant_new_parsed ("{'parameters': <[{'type': <'file'>, 'option': <'--input'>},"
                            " {'type': <'integer'>, 'option': <'--seed'>},"
                            " {'type': <'integer'>, 'option': <'--retries'>},"
                            " {'type': <'file'>, 'option': <'--with'>}]>}"),
      NULL);
  GVariant *spec;
  va_list args;

  va_start (args, first);
  spec = build_valist (NULL, builtin, error, first, args);
  va_end (args);
  return spec;
}

static void
assert_key (GVariant *spec, const char *key, const char *expected)
{
  g_autoptr (GVariant) value = g_variant_lookup_value (spec, key, NULL);
  g_autofree char *text = value ? g_variant_print (value, FALSE) : NULL;

  g_assert_cmpstr (text, ==, expected);
}

static void
test_omits_unset_options (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) spec = build (NULL, NULL, "true", NULL);

  assert_key (spec, "program", "'/usr/bin/true'");
  assert_key (spec, "software-env", "['PATH=/usr/bin']");
  assert_key (spec, "args", "[]");
  assert_key (spec, "wait-for-hosts", "false");
  assert_key (spec, "nodes", NULL);
  assert_key (spec, "no-software", NULL);
}

static void
test_passes_options (Fixture *fixture, gconstpointer data)
{
  g_autofree char *options = g_strdup_printf (
      "--nodes 4 --slots 2 --retries 0 -i %s --retrieve '*.txt' --to /tmp/a/../out --name sum "
      "--time-limit 1h --memory 1K --max-price 0.5 --wait",
      fixture->numbers);
  g_autoptr (GVariant) spec = build (options, NULL, fixture->program, "--input", "x", "-n", NULL);
  g_autofree char *program = g_strdup_printf ("'%s'", fixture->program);
  g_autofree char *staged = g_strdup_printf ("[('%s', '%s')]", fixture->numbers, fixture->numbers);

  assert_key (spec, "program", program);
  assert_key (spec, "args", "['--input', 'x', '-n']");
  assert_key (spec, "inputs", staged);
  assert_key (spec, "outputs", "['*.txt']");
  assert_key (spec, "to", "'/tmp/out'");
  assert_key (spec, "name", "'sum'");
  assert_key (spec, "nodes", "4");
  assert_key (spec, "slots", "2");
  assert_key (spec, "retries", "0");
  assert_key (spec, "time-limit-us", "3600000000");
  assert_key (spec, "memory-bytes", "1024");
  assert_key (spec, "max-price-ucredits", "500000");
  assert_key (spec, "wait-for-hosts", "true");
}

static void
test_copies_environment_variables (Fixture *fixture, gconstpointer data)
{
  const char *options = "-x INF_TEST_HERE -x 'B=x=y z' -x C=";
  g_autoptr (GError) error = NULL;

  g_setenv ("INF_TEST_HERE", "a; b", TRUE);
  g_autoptr (GVariant) spec = build (options, NULL, "true", NULL);
  assert_key (spec, "env", "['INF_TEST_HERE=a; b', 'B=x=y z', 'C=']");
  g_unsetenv ("INF_TEST_HERE");
  options = "-x INF_TEST_NOWHERE";
  g_assert_null (build (options, &error, "true", NULL));
  g_assert_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE);
}

static void
test_stages_the_input_of_a_task (Fixture *fixture, gconstpointer data)
{
  g_autofree char *joined = g_strconcat ("--input=", fixture->numbers, NULL);
  g_autofree char *staged = g_strdup_printf ("[('numbers.txt', '%s')]", fixture->numbers);
  g_autoptr (GVariant) apart = build_task (NULL, "taskadd", "--input", fixture->numbers, NULL);
  g_autoptr (GVariant) together = build_task (NULL, "taskmult", joined, "--seed", "1", NULL);

  assert_key (apart, "inputs", staged);
  assert_key (apart, "args", "['--input', 'numbers.txt']");
  assert_key (together, "inputs", staged);
  assert_key (together, "args", "['--input=numbers.txt', '--seed', '1']");
  g_autoptr (GVariant) other
      = build_task (NULL, "taskadd", "--with", fixture->numbers, "--input", NULL);
  assert_key (other, "inputs", staged);
  assert_key (other, "args", "['--with', 'numbers.txt', '--input']");
  g_autoptr (GVariant) bare
      = build_task (NULL, "taskadd", "--seed", "5", "-z", "7", fixture->numbers, NULL);
  assert_key (bare, "inputs", staged);
  assert_key (bare, "args", "['--seed', '5', '-z', '7', 'numbers.txt']");
}

static void
test_stages_folders_and_other_names (Fixture *fixture, gconstpointer data)
{
  g_autofree char *options = g_strdup_printf ("-i %s -i %s=mesh/1.dat -i %s=.", fixture->dir,
                                              fixture->numbers, fixture->dir);
  g_autofree char *staged
      = g_strdup_printf ("[('%s', '%s'), ('mesh/1.dat', '%s'), ('.', '%s')]", fixture->dir,
                         fixture->dir, fixture->numbers, fixture->dir);
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) spec = build (options, &error, "true", NULL);

  g_assert_no_error (error);
  assert_key (spec, "inputs", staged);
}

static void
test_rejects_misplaced_options (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (build_task (&error, "taskadd", "--to=out", NULL));
  g_assert_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED);
  g_assert_nonnull (strstr (error->message, "write --to before taskadd"));
  g_autoptr (GVariant) own = build_task (NULL, "taskfetch", "--retries=3", NULL);
  assert_key (own, "args", "['--retries=3']");
}

static void
test_refuses_files_it_cannot_stage (Fixture *fixture, gconstpointer data)
{
  g_autofree char *options = g_strdup_printf ("-i '%s'", g_get_home_dir ());
  g_autoptr (GError) missing = NULL, whole_home = NULL, not_executable = NULL;

  g_assert_null (build_task (NULL, "taskadd", "/nowhere/numbers.txt", NULL));
  g_assert_null (build_task (&missing, "taskadd", "--input", "/nowhere/numbers.txt", NULL));
  g_assert_error (missing, G_FILE_ERROR, G_FILE_ERROR_NOENT);
  g_assert_null (build (options, &whole_home, "true", NULL));
  g_assert_error (whole_home, INF_ERROR, INF_ERROR_INVALID);
  g_assert_cmpint (g_chmod (fixture->program, 0), ==, 0);
  g_assert_null (build (NULL, &not_executable, fixture->program, NULL));
  g_assert_error (not_executable, INF_EXIT_ERROR, INF_EXIT_NOT_EXECUTABLE);
}

static void
test_refuses_two_inputs_of_one_name (Fixture *fixture, gconstpointer data)
{
  g_autofree char *below = g_build_filename (fixture->dir, "below", NULL);
  g_autofree char *other = g_build_filename (below, "numbers.txt", NULL);
  g_autofree char *options = g_strdup_printf ("-i %s -i %s", fixture->numbers, fixture->numbers);
  g_autofree char *different
      = g_strdup_printf ("-i %s -i %s=%s", fixture->numbers, other, fixture->numbers);
  g_autoptr (GVariant) spec = build (options, NULL, "true", NULL);
  g_autoptr (GVariant) inputs = g_variant_lookup_value (spec, "inputs", NULL);
  g_autoptr (GError) error = NULL;

  g_assert_cmpuint (g_variant_n_children (inputs), ==, 1);
  g_assert_cmpint (g_mkdir (below, 0700), ==, 0);
  g_assert_true (g_file_set_contents (other, "3\n", -1, NULL));
  g_assert_null (build (different, &error, "true", NULL));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_rejects_invalid_numbers (Fixture *fixture, gconstpointer data)
{
  const char *const wrong[]
      = { "--nodes=-1",        "--nodes=0",     "--slots=-3",       "--retries=-2",
          "--time-limit=soon", "--memory=much", "--max-price=1.2.3" };

  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    g_assert_null (build (wrong[i], NULL, "true", NULL));
}

static void
test_looks_up_every_program (Fixture *fixture, gconstpointer data)
{
  const char *options = "-n 1";
  g_autoptr (GVariant) spec = build (options, NULL, "true", ":", "-n", "2", "env", NULL);
  g_autoptr (GError) error = NULL;

  assert_key (spec, "commands", "[(2, '/usr/bin/env', [])]");
  g_assert_null (build (options, &error, "true", ":", "-n", "2", "realpaht", NULL));
  g_assert_error (error, INF_EXIT_ERROR, INF_EXIT_NO_PROGRAM);
  inf_cli_assert_contains (error->message, "did you mean 'realpath'?");
}

static void
test_other_software_gets_no_local_paths (Fixture *fixture, gconstpointer data)
{
  g_autofree char *image = g_strconcat ("--image=", fixture->numbers, NULL);
  const char *const options[] = { "--no-software", image };

  for (guint i = 0; i < G_N_ELEMENTS (options); i++)
    {
      g_autoptr (GVariant) spec = build (options[i], NULL, "true", NULL);

      assert_key (spec, "program", "'true'");
      assert_key (spec, "software-env", NULL);
    }
  g_autoptr (GVariant) builtin = build_task (NULL, "taskadd", NULL);
  assert_key (builtin, "software-env", NULL);
}

static void
test_adds_packages_and_folders (Fixture *fixture, gconstpointer data)
{
  const char *options = "--with libfftw3-dev --with /usr/lib/../share/";
  g_autoptr (GVariant) spec = build (options, NULL, "true", NULL);
  g_autoptr (GError) error = NULL;

  assert_key (spec, "with", "['libfftw3-dev', '/usr/share']");
  options = "--with libfftw3-dev --with ./no-such-folder";
  g_assert_null (build (options, &error, "true", NULL));
  g_assert_error (error, G_FILE_ERROR, G_FILE_ERROR_NOENT);
}

static void
test_arrays_find_the_project_folder (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[][3] = {
    { "--each '*.txt'", "-k", "sent" }, { "--each-line numbers.txt", "-k", "sent" },
    { "--array 1-9", "7.{}", "sent" },  { "--array 1-9", "--to=out/{}.txt", "sent" },
    { "--array 1-4", "7.{}", NULL },    { "", "7.{}", NULL },
  };
  g_autofree char *old_dir = g_get_current_dir ();
  g_autoptr (GError) error = NULL;

  g_assert_no_errno (g_chdir (fixture->dir));
  g_assert_no_errno (g_mkdir ("out", 0700));
  g_assert_true (g_file_set_contents ("7.5", "", 0, NULL));
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GVariant) spec = build (cases[i][0], NULL, "true", cases[i][1], NULL);

      g_assert_cmpint (g_variant_lookup (spec, "implied-project", "b", NULL), ==,
                       cases[i][2] != NULL);
      if (g_str_has_prefix (cases[i][0], "--each"))
        assert_key (spec, "args", "['-k', '{}']");
    }
  g_assert_null (build ("--each 7.5", &error, "numbers.txt", "true", NULL));
  inf_cli_assert_contains (error->message, "quote it");
  g_assert_no_errno (g_rmdir ("out"));
  g_assert_no_errno (g_chdir (old_dir));
}

#define ADD(name, function)                                                                        \
  g_test_add ("/job-request/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  clearenv ();
  g_setenv ("PATH", "/usr/bin", TRUE);
  g_setenv ("API_TOKEN", "private", TRUE);
  ADD ("omits-unset-options", test_omits_unset_options);
  ADD ("arrays", test_arrays_find_the_project_folder);
  ADD ("passes-options", test_passes_options);
  ADD ("copies-environment-variables", test_copies_environment_variables);
  ADD ("stages-the-input-of-a-task", test_stages_the_input_of_a_task);
  ADD ("stages-folders-and-other-names", test_stages_folders_and_other_names);
  ADD ("rejects-misplaced-options", test_rejects_misplaced_options);
  ADD ("refuses-files-it-cannot-stage", test_refuses_files_it_cannot_stage);
  ADD ("refuses-two-inputs-of-one-name", test_refuses_two_inputs_of_one_name);
  ADD ("looks-up-every-program", test_looks_up_every_program);
  ADD ("other-software-gets-no-local-paths", test_other_software_gets_no_local_paths);
  ADD ("adds-packages-and-folders", test_adds_packages_and_folders);
  ADD ("rejects-invalid-numbers", test_rejects_invalid_numbers);
  return g_test_run ();
}
