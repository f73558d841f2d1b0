#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "grid/submit/job/inf-defaults.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <string.h>

static InfJobSpec *
parse (const char *text, GError **error)
{
  g_autoptr (GVariant) dictionary
      = g_variant_parse (G_VARIANT_TYPE_VARDICT, text, NULL, NULL, NULL);

  g_assert_nonnull (dictionary);
  g_autofree char *directory = g_test_build_filename (G_TEST_BUILT, "..", "tasks", NULL);
  g_autoptr (InfBuiltinCatalog) tasks = inf_builtin_catalog_load (directory);
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (dictionary, error);
  return spec && inf_job_spec_complete (spec, tasks, error) ? g_steal_pointer (&spec) : NULL;
}

static void
assert_refused (const char *text, InfError code, const char *part)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfJobSpec) spec = parse (text, &error);

  g_assert_null (spec);
  g_assert_error (error, INF_ERROR, (int)code);
  if (!strstr (error->message, part))
    g_error ("'%s' does not name '%s'", error->message, part);
}

static void
test_finds_the_kind_of_program (void)
{
  g_autoptr (InfJobSpec) task = parse ("{'program': <'taskadd'>}", NULL);
  g_autoptr (InfJobSpec) own = parse ("{'program': <'/home/me/a.out'>}", NULL);
  g_autoptr (InfJobSpec) installed = parse ("{'program': <'gromacs'>}", NULL);
  g_autoptr (InfJobSpec) told = parse ("{'program': <'taskadd'>, 'kind': <'installed'>}", NULL);

  g_assert_cmpint (task->kind, ==, INF_PROGRAM_BUILTIN);
  g_assert_cmpint (own->kind, ==, INF_PROGRAM_OWN);
  g_assert_cmpint (installed->kind, ==, INF_PROGRAM_INSTALLED);
  g_assert_cmpint (told->kind, ==, INF_PROGRAM_INSTALLED);
}

static void
test_survives_the_dictionary_and_the_variant (void)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfJobSpec) spec
      = parse ("{'program': <'/home/me/a.out'>, 'args': <['-x', 'a b']>, 'env': <['A=b c']>, "
               "'inputs': <[('n.txt', '/data/n.txt'), ('m', '/data/m')]>, 'outputs': <['*.txt']>, "
               "'name': <'mine'>, 'nodes': <uint32 3>, 'slots': <uint32 2>, 'memory-bytes': "
               "<uint64 1073741824>, "
               "'time-limit-us': <uint64 5000000>, 'max-price-ucredits': <uint64 7>, "
               "'retries': <uint32 1>, 'wait-for-hosts': <true>}",
               &error);
  g_assert_no_error (error);
  g_autoptr (GBytes) stored = inf_message_encode (&inf_job_spec_stored_type, spec);
  g_autoptr (InfJobSpec) copy = inf_message_decode (&inf_job_spec_stored_type, stored, &error);
  g_assert_no_error (error);
  g_autoptr (GBytes) again = inf_message_encode (&inf_job_spec_stored_type, copy);
  g_autoptr (GVariant) one = g_variant_ref_sink (inf_job_spec_to_dictionary (spec));
  g_autoptr (GVariant) two = g_variant_ref_sink (inf_job_spec_to_dictionary (copy));

  g_assert_true (g_bytes_equal (stored, again));
  g_assert_true (g_variant_equal (one, two));
  g_assert_cmpuint (copy->inputs->len, ==, 2);
}

static void
test_error_messages (void)
{
  assert_refused ("@a{sv} {}", INF_ERROR_INVALID, "'program' is missing");
  assert_refused ("{'program': <'taskadd'>, 'node': <uint32 1>}", INF_ERROR_INVALID, "'node'");
  assert_refused ("{'program': <'taskadd'>, 'nodes': <'4'>}", INF_ERROR_INVALID, "'nodes'");
  assert_refused ("{'program': <'a'>, 'software': <@a{sv} {}>}", INF_ERROR_INVALID, "'software'");
  assert_refused ("{'program': <'a'>, 'activate': <'/env'>}", INF_ERROR_INVALID, "Activate");
  assert_refused ("{'program': <'/a'>, 'inputs': <[('', '/b')]>}", INF_ERROR_INVALID, "no name");
  assert_refused ("{'program': <'a/b'>}", INF_ERROR_INVALID, "absolute");
  assert_refused ("{'program': <'taskx'>, 'kind': <'builtin'>}", INF_ERROR_INVALID, "'taskx'");
  assert_refused ("{'program': <'taskx'>, 'kind': <'builtin'>}", INF_ERROR_INVALID,
                  "tasks: taskadd, ");
  assert_refused ("{'program': <'taskadd'>, 'nodes': <uint32 0>}", INF_ERROR_INVALID, "nodes");
  assert_refused ("{'program': <'taskadd'>, 'nodes': <uint32 9999>}", INF_ERROR_INVALID, "nodes");
  assert_refused ("{'program': <'taskadd'>, 'retries': <uint32 9999>}", INF_ERROR_INVALID,
                  "retries");
  assert_refused ("{'program': <'taskadd'>, 'name': <'../x'>}", INF_ERROR_INVALID, "../x");
  assert_refused ("{'program': <'/a'>, 'name': <''>}", INF_ERROR_INVALID, "'name' cannot be empty");
  assert_refused ("{'program': <'/a'>, 'to': <''>}", INF_ERROR_INVALID, "'to' cannot be empty");
  assert_refused ("{'program': <'/a'>, 'image': <''>}", INF_ERROR_INVALID,
                  "'image' cannot be empty");
  assert_refused ("{'program': <'/a'>, 'working-dir': <''>}", INF_ERROR_INVALID,
                  "'working-dir' cannot be empty");
  assert_refused ("{'program': <'/a'>, 'home-dir': <''>}", INF_ERROR_INVALID,
                  "'home-dir' cannot be empty");
  assert_refused ("{'program': <'taskadd'>, 'env': <['A']>}", INF_ERROR_INVALID, "'A'");
  assert_refused ("{'program': <'taskadd'>, 'env': <['-x=1']>}", INF_ERROR_INVALID, "'-x=1'");
  assert_refused ("{'program': <'taskadd'>, 'inputs': <[('a', 'b')]>}", INF_ERROR_INVALID, "'a'");
  assert_refused ("{'program': <'taskadd'>, 'inputs': <[('../a', '/b')]>}", INF_ERROR_INVALID,
                  "../a");
  assert_refused ("{'program': <'taskadd'>, 'inputs': <[('a', '/b'), ('a', '/c')]>}",
                  INF_ERROR_INVALID, "two inputs");
  assert_refused ("{'program': <'/x/a'>, 'inputs': <[('/proc/a', '/b')]>}", INF_ERROR_INVALID,
                  "'/proc/a'");
}

static void
test_limits_arguments_and_inputs (void)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_BUILTIN, "taskadd");
  g_autoptr (GError) error = NULL;

  g_strfreev (spec->args);
  spec->args = g_new0 (char *, 10001);
  for (guint i = 0; i < 10000; i++)
    spec->args[i] = g_strdup ("x");
  g_assert_true (inf_job_spec_validate (spec, NULL));

  g_free (spec->args[1]);
  spec->args[1] = g_strnfill (INF_JOB_SPEC_MAX_ARGS_BYTES, 'x');
  g_assert_false (inf_job_spec_validate (spec, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}

static void
test_names_stay_in_their_folder (void)
{
  static const char *const bad[] = { "",   ".",    "..",   ".hidden",  "-x",   "a/b",
                                     "/a", "a\\b", "a\nb", "a\033[2J", "\xff", "\xe2\x80\xaeq" };
  static const char *const bad_paths[] = { "", "/", "/a", "a/", "a//b", "a/../b", "./a" };

  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    g_assert_false (inf_job_name_is_safe (bad[i]));
  for (guint i = 0; i < G_N_ELEMENTS (bad_paths); i++)
    g_assert_false (inf_job_path_is_safe (bad_paths[i]));
  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    g_assert_cmpint (inf_job_path_is_safe (bad[i]), ==,
                     g_str_equal (bad[i], ".hidden") || g_str_equal (bad[i], "a/b")
                         || g_str_equal (bad[i], "-x") || g_str_equal (bad[i], "a\\b"));
  g_assert_true (inf_job_name_is_safe ("sum of 3 – é.txt"));
  g_assert_true (inf_job_path_is_safe ("a/b c/d.txt"));
  g_assert_true (inf_job_path_is_safe ("-180/-1.5e-05/-2"));
  g_assert_false (inf_job_path_is_safe ("..\\a"));
}

static void
test_base_name_is_safe (void)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/opt/my prog.bin");
  g_autofree char *from_path = inf_job_spec_base_name (spec);

  g_assert_cmpstr (from_path, ==, "my-prog.bin");
  g_strfreev (spec->args);
  spec->args = g_strsplit ("-u src/sim.py other.py", " ", -1);
  g_autofree char *from_script = inf_job_spec_base_name (spec);
  g_assert_cmpstr (from_script, ==, "sim.py");
  spec->name = g_strdup ("é");
  g_autofree char *from_name = inf_job_spec_base_name (spec);
  g_assert_cmpstr (from_name, ==, "job");
}

static void
assert_sandbox_path (const InfJobSpec *spec, const char *expected)
{
  g_autofree char *path = inf_job_spec_dup_sandbox_path (spec, spec->program);

  g_assert_cmpstr (path, ==, expected);
}

static void
test_program_keeps_its_name (void)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/opt/my prog.bin");
  g_autoptr (InfJobSpec) in_proc = inf_job_spec_new (INF_PROGRAM_OWN, "/proc/1/root/a.out");

  assert_sandbox_path (spec, "/opt/my prog.bin");
  assert_sandbox_path (in_proc, "/job/a.out");
}

static void
test_program_keeps_its_path_in_an_input (void)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/home/me/case/bin/my solver");

  inf_job_spec_add_input (spec, "casebook", "/home/me/case/b");
  inf_job_spec_add_input (spec, "case", "/home/me/case");
  assert_sandbox_path (spec, "/job/case/bin/my solver");
  g_ptr_array_set_size (spec->inputs, 1);
  inf_job_spec_add_input (spec, INF_JOB_INPUT_TOP, "/home/me/case");
  spec->working_dir = g_strdup ("/scratch");
  assert_sandbox_path (spec, "/scratch/bin/my solver");
  g_assert_true (inf_job_spec_validate (spec, NULL));
}

static void
test_patterns_become_job_paths (void)
{
  g_autoptr (InfJobSpec) spec
      = parse ("{'program': <'/w/a/solve'>, 'working-dir': <'/w/a'>,"
               " 'outputs': <['/w/a/*.txt']>, 'checkpoint-files': <['../state']>}",
               NULL);

  g_assert_cmpstr (spec->outputs[0], ==, "*.txt");
  g_assert_true (inf_job_spec_is_checkpoint_file (spec, "outside-workdir/w/state/1"));
}

static void
test_system_directories_are_refused (void)
{
  static const char *const dirs[]
      = { "/", "/usr", "/usr/lib/x", "/etc", "/proc/1", "/infinity", "/a/../b", "/a/", "a" };
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/w/solve");

  for (guint i = 0; i < G_N_ELEMENTS (dirs); i++)
    {
      spec->working_dir = (char *)dirs[i];
      g_assert_false (inf_job_spec_validate (spec, NULL));
    }
  spec->working_dir = g_strdup ("/usr/share/lammps/my examples");
  g_assert_true (inf_job_spec_validate (spec, NULL));
}

static void
test_wanted_outputs_are_patterns (void)
{
  g_autoptr (InfJobSpec) all = parse ("{'program': <'taskadd'>}", NULL);
  g_autoptr (InfJobSpec) some
      = parse ("{'program': <'taskadd'>, 'outputs': <['*.txt', 'a/b', './out/']>}", NULL);

  g_assert_true (inf_job_spec_wants_output (all, "anything"));
  g_assert_true (inf_job_spec_wants_output (some, "sum.txt"));
  g_assert_true (inf_job_spec_wants_output (some, "a/b"));
  g_assert_true (inf_job_spec_wants_output (some, "a/b/c/d"));
  g_assert_true (inf_job_spec_wants_output (some, "out/1"));
  g_assert_false (inf_job_spec_wants_output (some, "outer"));
  g_assert_false (inf_job_spec_wants_output (some, "core"));
}

static void
assert_task_args (const char *text, const char *expected)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfJobSpec) spec = parse (text, &error);

  g_assert_no_error (error);
  g_autofree char *args = g_strjoinv (" ", spec->args);
  g_assert_cmpstr (args, ==, expected);
}

static void
test_task_inputs_are_used_or_refused (void)
{
  assert_task_args ("{'program': <'taskadd'>, 'inputs': <[('a', '/a')]>}", "--input a");
  assert_task_args ("{'program': <'taskadd'>, 'inputs': <[('d', '/d')]>, 'args': <['-id/a']>}",
                    "-id/a");
  assert_task_args ("{'program': <'taskfetch'>, 'inputs': <[('old', '/o'), ('a', '/a')]>,"
                    " 'args': <['--head', '--resume=old']>}",
                    "--input a --head --resume=old");
  assert_refused ("{'program': <'taskadd'>, 'inputs': <[('a', '/a'), ('b', '/b')]>}",
                  INF_ERROR_INVALID, "'b'");
  assert_refused ("{'program': <'taskmult'>, 'inputs': <[('a', '/a')]>, 'args': <['-g', '5']>}",
                  INF_ERROR_INVALID, "'a'");
  assert_refused ("{'program': <'taskadd'>, 'inputs': <[('.', '/d')]>}", INF_ERROR_INVALID, "'.'");
  assert_refused (
      "{'program': <'taskadd'>, 'inputs': <[('.', '/d')]>, 'args': <['--generate', '5']>}",
      INF_ERROR_INVALID, "'.'");
}

/* A retry would repeat the requests that a lost host has made, or the bodies already printed. */
static void
test_post_is_not_retried_by_default (void)
{
  static const struct
  {
    const char *args;
    guint retries;
  } cases[] = { { "'-H', '-d: 1'", 3 }, { "'-d', 'a'", 0 },  { "'-Od', 'a'", 0 },
                { "'-XPOST'", 0 },      { "'--stdout'", 0 }, { "'--data-bin=a'", 0 } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = g_strdup_printf (
          "{'program': <'taskfetch'>, 'args': <['http://a', %s]>}", cases[i].args);
      g_autoptr (InfJobSpec) spec = parse (text, NULL);

      g_assert_cmpuint (spec->retries, ==, cases[i].retries);
    }
}

static void
test_host_slots_and_memory (void)
{
  g_autoptr (InfJobSpec) spec = parse ("{'program': <'a'>, 'hosts': <['elm:3', 'ash:1']>}", NULL);

  g_assert_cmpuint (inf_job_spec_count_ranks (spec), ==, 4);
  g_assert_cmpuint (spec->nodes, ==, 2);
  assert_refused ("{'program': <'a'>, 'hosts': <['elm:3', 'ash']>}", INF_ERROR_INVALID, "'ash'");
  assert_refused ("{'program': <'a'>, 'hosts': <['elm:3', 'elm:1']>}", INF_ERROR_INVALID, "once");
  assert_refused ("{'program': <'a'>, 'hosts': <['elm:3']>, 'slots': <@u 4>}", INF_ERROR_INVALID,
                  "conflicts");
  assert_refused ("{'program': <'a'>, 'memory-bytes': <@t 2097152>}", INF_ERROR_INVALID, "unit");
}

static void
test_software_options_are_validated (void)
{
  static const char *const cases[][2] = {
    { "'program': <'a'>, 'image': <'/i'>, 'no-software': <true>", "--no-software" },
    { "'program': <'/a'>, 'with': <['bc']>, 'no-software': <true>", "--no-software" },
    { "'program': <'a'>, 'with': <['bc']>", "installed on the hosts" },
    { "'program': <'a'>, 'with': <['bc']>, 'image': <'/i'>", "cannot add software to an image" },
    { "'program': <'taskadd'>, 'image': <'/i'>", "built-in task" },
    { "'program': <'a'>, 'image': <'i.tar'>", "not an absolute path" },
    { "'program': <'/a'>, 'with': <['../lib']>", "invalid software" },
    { "'program': <'/a'>, 'with': <['/']>", "home directory" },
    { "'program': <'/a'>, 'software-env': <['PATH']>", "NAME=VALUE" },
    { "'program': <'/a'>, 'cpus-per-rank': <@u 1025>", "'cpus-per-rank'" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = g_strconcat ("{", cases[i][0], "}", NULL);

      assert_refused (text, INF_ERROR_INVALID, cases[i][1]);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-spec/kind", test_finds_the_kind_of_program);
  g_test_add_func ("/job-spec/round-trip", test_survives_the_dictionary_and_the_variant);
  g_test_add_func ("/job-spec/error-messages", test_error_messages);
  g_test_add_func ("/job-spec/limits", test_limits_arguments_and_inputs);
  g_test_add_func ("/job-spec/names", test_names_stay_in_their_folder);
  g_test_add_func ("/job-spec/base-name", test_base_name_is_safe);
  g_test_add_func ("/job-spec/program-name", test_program_keeps_its_name);
  g_test_add_func ("/job-spec/program-in-input", test_program_keeps_its_path_in_an_input);
  g_test_add_func ("/job-spec/wanted-outputs", test_wanted_outputs_are_patterns);
  g_test_add_func ("/job-spec/task-inputs", test_task_inputs_are_used_or_refused);
  g_test_add_func ("/job-spec/host-slots-and-memory", test_host_slots_and_memory);
  g_test_add_func ("/job/spec/patterns-become-job-paths", test_patterns_become_job_paths);
  g_test_add_func ("/job/spec/system-directories", test_system_directories_are_refused);
  g_test_add_func ("/job-spec/software-options", test_software_options_are_validated);
  g_test_add_func ("/job-spec/post-is-not-retried-by-default", test_post_is_not_retried_by_default);
  return g_test_run ();
}
