#include "client-app/submit/inf-draft.h"

#include "client-app/submit/inf-program-guess.h"
#include "common/inf-tree.h"
#include "libinfinity/spec/inf-job-file.h"

#include <glib/gstdio.h>

static const char tasks_text[]
    = "[{'name': <'taskadd'>, 'parameters': <["
      " {'name': <'input'>, 'type': <'file'>, 'option': <'--input'>},"
      " {'name': <'generate'>, 'type': <'integer'>, 'minimum': <@x 1>, 'default': <'1000'>,"
      "  'option': <'--generate'>, 'excludes': <'input'>},"
      " {'name': <'block'>, 'type': <'size'>, 'minimum': <@x 1024>, 'option': <'--block'>},"
      " {'name': <'fast'>, 'type': <'boolean'>, 'default': <'false'>, 'option': <'--fast'>},"
      " {'name': <'resume'>, 'type': <'file'>, 'option': <'--resume'>}]>},"
      " {'name': <'get'>, 'parameters': <[{'name': <'urls'>, 'type': <'text'>},"
      " {'name': <'input'>, 'type': <'file'>, 'option': <'--input'>},"
      " {'name': <'header'>, 'type': <'text'>, 'option': <'--header'>, 'short-option': <'-H'>,"
      "  'file-prefix': <'@'>},"
      " {'name': <'header-file'>, 'type': <'file'>, 'option': <'--header'>,"
      "  'short-option': <'-H'>, 'file-prefix': <'@'>}]>},"
      " {'name': <'greet'>, 'internet': <true>, 'parameters': <["
      " {'name': <'word'>, 'title': <'Word'>, 'type': <'text'>, 'required': <true>}]>}]";

typedef struct
{
  InfJobDraft *draft;
  char *dir;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) reply = g_variant_ref_sink (g_variant_new_parsed (tasks_text));
  g_autoptr (GPtrArray) builtins = inf_record_list_from_variant (&inf_builtin_type, reply, NULL);

  fixture->dir = g_dir_make_tmp ("inf-draft-XXXXXX", NULL);
  fixture->draft = g_object_new (INF_TYPE_JOB_DRAFT, NULL);
  inf_job_draft_set_builtins (fixture->draft, builtins);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  GListModel *list = G_LIST_MODEL (fixture->draft->form->inputs);

  /* The worker threads hold the inputs until their results arrive. */
  g_ptr_array_set_size (inputs, g_list_model_get_n_items (list));
  for (guint i = 0; i < inputs->len; i++)
    {
      inputs->pdata[i] = g_list_model_get_item (list, i);
      g_object_add_weak_pointer (inputs->pdata[i], &inputs->pdata[i]);
      g_object_unref (inputs->pdata[i]);
    }
  g_object_unref (fixture->draft);
  for (guint i = 0; i < inputs->len; i++)
    while (inputs->pdata[i])
      g_main_context_iteration (NULL, FALSE);
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->dir);
}

static char *
make_file (Fixture *fixture, const char *name, const char *content, gssize length)
{
  char *path = g_build_filename (fixture->dir, name, NULL);

  g_assert_true (g_file_set_contents (path, content, length, NULL));
  return path;
}

static InfJobSpec *
wait_for_spec (Fixture *fixture)
{
  while (!inf_job_draft_get_spec (fixture->draft) && !inf_job_draft_get_problem (fixture->draft))
    g_main_context_iteration (NULL, TRUE);
  return inf_job_draft_get_spec (fixture->draft);
}

static void
assert_key (Fixture *fixture, const char *key, const char *expected)
{
  g_assert_nonnull (wait_for_spec (fixture));
  g_autoptr (GVariant) spec = inf_job_spec_to_dictionary (wait_for_spec (fixture));
  g_autoptr (GVariant) value = g_variant_lookup_value (spec, key, NULL);
  g_autofree char *text = value ? g_variant_print (value, FALSE) : NULL;

  g_assert_cmpstr (text, ==, expected);
}

/* Replaces "DIR" in @text. */
static GVariant *
load (Fixture *fixture, const char *text)
{
  g_autoptr (GString) full = g_string_new (text);

  g_string_replace (full, "DIR", fixture->dir, 0);
  GVariant *spec = g_variant_parse (G_VARIANT_TYPE_VARDICT, full->str, NULL, NULL, NULL);
  g_autoptr (InfJobSpec) decoded = inf_job_spec_from_dictionary (spec, NULL);
  inf_job_draft_load (fixture->draft, decoded, NULL);
  return spec;
}

static void
test_parameters_become_arguments (Fixture *fixture, gconstpointer data)
{
  assert_key (fixture, "args", "['--generate', '1000']");
  inf_job_draft_set (fixture->draft, "parameter:block", "1,5 MiB");
  inf_job_draft_set (fixture->draft, "parameter:fast", "true");
  assert_key (fixture, "args", "['--generate', '1000', '--block', '1572864', '--fast']");
}

static void
test_once_is_one_process (Fixture *fixture, gconstpointer data)
{
  InfJobDraft *draft = fixture->draft;

  inf_job_draft_select (draft, "own");
  inf_job_draft_set (draft, "program", "/bin/echo");
  g_assert_true (inf_job_spec_is_one_process (wait_for_spec (fixture)) && !draft->asks_nodes);
  inf_job_draft_set (draft, "suggested-run", "mpi");
  g_assert_true (wait_for_spec (fixture)->all_slots && draft->asks_nodes);
  inf_job_draft_set (draft, "nodes", "3");
  inf_job_draft_set (draft, "ranks", "6");
  g_autoptr (InfJobSpec) parallel = inf_record_ref (wait_for_spec (fixture));

  inf_job_draft_set (draft, "run", "once");
  inf_job_draft_set (draft, "slots", "4");
  g_autoptr (InfJobSpec) once = inf_record_ref (wait_for_spec (fixture));
  g_assert_true (inf_job_spec_is_one_process (once) && once->nodes == 1 && once->slots == 4);
  g_assert_true (inf_job_spec_check (once, NULL));
  inf_job_draft_set (draft, "slots", "0");
  g_assert_nonnull (inf_job_draft_get_error (draft, "slots"));

  inf_job_draft_load (draft, parallel, NULL);
  g_assert_cmpstr (inf_job_draft_get (draft, "run"), ==, "mpi");
  assert_key (fixture, "ranks", "6");
  inf_job_draft_load (draft, once, NULL);
  g_assert_cmpstr (inf_job_draft_get (draft, "run"), ==, "once");
  inf_job_draft_set (draft, "run", "mpi");
  g_assert_cmpuint (wait_for_spec (fixture)->ranks, ==, 0);
}

static void
test_array (Fixture *fixture, gconstpointer data)
{
  InfJobDraft *draft = fixture->draft;

  inf_job_draft_select (draft, "own");
  inf_job_draft_set (draft, "program", "/bin/echo");
  inf_job_draft_set (draft, "run", "each");
  g_assert_null (wait_for_spec (fixture));
  inf_job_draft_set (draft, "each", "*.fa");
  g_assert_nonnull (inf_job_draft_get_error (draft, "each"));
  inf_job_draft_set (draft, "run", "array");
  inf_job_draft_set (draft, "array", "1-");
  g_assert_nonnull (inf_job_draft_get_error (draft, "array"));
  inf_job_draft_set (draft, "array", "1-9");
  g_autoptr (InfJobSpec) spec = inf_record_ref (wait_for_spec (fixture));
  g_assert_true (spec->nodes == 1 && spec->slots == 1 && !spec->all_slots && !spec->each);

  inf_job_draft_set (draft, "run", "once");
  g_assert_false (inf_job_spec_is_array (wait_for_spec (fixture)));
  inf_job_draft_load (draft, spec, NULL);
  inf_job_draft_reset_advanced (draft);
  assert_key (fixture, "array", "'1-9'");

  spec->each = g_strdup ("/data/*");
  inf_job_draft_load (draft, spec, NULL);
  assert_key (fixture, "array", "'1-9'");
  assert_key (fixture, "each", "'/data/*'");
}

static void
test_file_replaces_generated_input (Fixture *fixture, gconstpointer data)
{
  g_autofree char *first = make_file (fixture, "a", "1", -1);
  g_autofree char *second = make_file (fixture, "b", "2", -1);
  g_autofree char *inputs = g_strdup_printf ("[('b', '%s')]", second);

  inf_job_draft_add_input (fixture->draft, first);
  assert_key (fixture, "args", "['--input', 'a']");
  inf_job_draft_add_input (fixture->draft, second);
  assert_key (fixture, "args", "['--input', 'b']");
  assert_key (fixture, "inputs", inputs);
  inf_job_draft_clear_inputs (fixture->draft);
  assert_key (fixture, "args", "['--generate', '1000']");
}

static void
test_lines_are_counted (Fixture *fixture, gconstpointer data)
{
  g_autofree char *lines = g_strnfill (600000, '\n');
  const struct
  {
    const char *content;
    gssize length;
    gint64 n_lines;
  } cases[]
      = { { "1\n2\n", -1, 2 }, { "1\n2\n3", -1, 3 }, { lines, -1, 600000 }, { "\n\0", 2, -1 } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = make_file (fixture, "a", cases[i].content, cases[i].length);
      g_autoptr (InfInputItem) input = inf_input_item_new ("a", path);

      while (g_atomic_int_get (&G_OBJECT (input)->ref_count) > 1)
        g_main_context_iteration (NULL, FALSE);
      g_assert_cmpint (input->n_lines, ==, cases[i].n_lines);
    }
}

static void
test_unusable_inputs_are_refused (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[][2] = { { "/nonexistent/a", "does not exist" },
                                          { "/dev/zero", "not a regular file" },
                                          { "/", "entire home folder" } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      inf_job_draft_add_input (fixture->draft, cases[i][0]);
      g_assert_null (wait_for_spec (fixture));
      g_assert_nonnull (strstr (inf_job_draft_get_problem (fixture->draft), cases[i][1]));
    }
}

static void
test_invalid_values_are_reported (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[][2] = { { "parameter:generate", "0" },
                                          { "parameter:generate", "1.5" },
                                          { "parameter:block", "12" },
                                          { "parameter:resume", "/\xff" },
                                          { "args", "'open" },
                                          { "memory-bytes", "much" },
                                          { "max-price-ucredits", "0" },
                                          { "max-price-ucredits", "inf" },
                                          { "max-price-ucredits", "1 credit" } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      inf_job_draft_set (fixture->draft, cases[i][0], cases[i][1]);
      g_assert_null (inf_job_draft_get_spec (fixture->draft));
      g_assert_nonnull (inf_job_draft_get_error (fixture->draft, cases[i][0]));
      inf_job_draft_set (fixture->draft, cases[i][0], "");
      g_assert_nonnull (inf_job_draft_get_spec (fixture->draft));
    }
}

static void
test_missing_value_is_not_marked (Fixture *fixture, gconstpointer data)
{
  inf_job_draft_select (fixture->draft, "builtin:greet");
  g_assert_cmpstr (inf_job_draft_get_problem (fixture->draft), ==, "“Word” is required.");
  g_assert_null (inf_job_draft_get_error (fixture->draft, "parameter:word"));
  inf_job_draft_set (fixture->draft, "parameter:word", "hello");
  assert_key (fixture, "args", "['hello']");
  assert_key (fixture, "internet", "'*'");
}

static void
test_price_is_per_second (Fixture *fixture, gconstpointer data)
{
  inf_job_draft_set (fixture->draft, "max-price-ucredits", "2,5");
  assert_key (fixture, "max-price-ucredits", "2500000");
}

static void
test_unnamed_input_goes_to_task (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = make_file (fixture, "n", "1", -1);
  g_autoptr (GVariant) spec
      = load (fixture, "{'program': <'taskadd'>, 'inputs': <[('n', 'DIR/n')]>}");

  assert_key (fixture, "args", "['--input', 'n']");
  assert_key (fixture, "nodes", "1");
  assert_key (fixture, "slots", "1");
}

/* The user is asked only about a job file's inputs and programs. */
static void
test_arguments_send_no_files (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = make_file (fixture, "key", "secret", -1);
  g_autoptr (GVariant) builtin = load (
      fixture, "{'program': <'taskadd'>, 'args': <['--input', 'DIR/key', '--resume=DIR/key']>}");

  assert_key (fixture, "inputs", "[]");
  g_variant_unref (load (fixture, "{'program': <'/a'>, 'working-dir': <'DIR'>, 'to': <'DIR'>}"));
  assert_key (fixture, "inputs", "[]");
  g_autoptr (GVariant) own
      = load (fixture, "{'program': <'/a'>, 'ranks': <@u 1>,"
                       " 'commands': <[(@u 1, '/b', [':', '-n', '1', '/key', 'x : -n 1 /key'])]>}");
  assert_key (fixture, "commands", "[(1, '/b', [':', '-n', '1', '/key', 'x : -n 1 /key'])]");
}

static void
test_specification_round_trip (Fixture *fixture, gconstpointer data)
{
  static const char *const specs[]
      = { "{'kind': <'builtin'>, 'program': <'taskadd'>, 'args': <['--input', 'n', '--block',"
          " '4096', '--fast', '--resume', 'm', '--unknown', 'a word']>,"
          " 'inputs': <[('n', 'DIR/n'), ('m', 'DIR/m')]>, 'outputs': <['*.txt']>, 'name': <'mine'>,"
          " 'to': <'/a/out'>, 'nodes': <@u 3>, 'slots': <@u 2>, 'memory-bytes': <@t 1000>,"
          " 'time-limit-us': <@t 60000000>, 'max-price-ucredits': <@t 777>, 'retries': <@u 1>,"
          " 'internet': <'example.org'>, 'wait-for-hosts': <true>}",
          "{'kind': <'own'>, 'program': <'/a/solver'>, 'args': <['it\\'s', '', '~/$HOME', 'a\"b']>,"
          " 'env': <['A=b c', 'D=']>, 'inputs': <[('.', 'DIR')]>, 'ranks': <@u 1>,"
          " 'commands': <[(@u 7, '/my worker', [':', 'a b']), (1, '/io', [])]>,"
          " 'hosts': <['elm', 'ash']>, 'exclude': <['yew']>, 'checkpoint-files': <['restart.*']>,"
          " 'separate-folders': <true>, 'nodes': <@u 0>,"
          " 'max-price-ucredits': <@t 10000000>}",
          "{'kind': <'own'>, 'program': <'/a/solver'>, 'with': <['libfftw3-dev', '/my lib']>,"
          " 'cpus-per-rank': <@u 4>, 'checkpoint-interval-us': <@t 5000000>}",
          "{'program': <'DIR/~/key'>, 'working-dir': <'DIR'>, 'to': <'DIR'>,"
          " 'inputs': <[('.', 'DIR')]>}",
          "{'kind': <'installed'>, 'program': <'python3'>, 'image': <'/a/image.tar'>}",
          "{'kind': <'own'>, 'program': <'/a/solver'>, 'no-software': <true>}",
          "{'kind': <'installed'>, 'program': <'lammps'>, 'nodes': <@u 0>, 'all-slots': <true>}" };
  g_autofree char *n = make_file (fixture, "n", "1", -1), *m = make_file (fixture, "m", "1", -1);

  for (guint i = 0; i < G_N_ELEMENTS (specs); i++)
    {
      g_autoptr (GVariant) spec = load (fixture, specs[i]);
      g_autofree char *text = inf_job_file_format (wait_for_spec (fixture), "/");
      g_autoptr (InfJobSpec) saved = inf_job_file_parse (text, strlen (text), "/", NULL);
      const char *key;
      GVariant *value;
      GVariantIter iter;

      inf_job_draft_load (fixture->draft, saved, NULL);
      g_variant_iter_init (&iter, spec);
      while (g_variant_iter_loop (&iter, "{&sv}", &key, &value))
        {
          g_autofree char *expected = g_variant_print (value, FALSE);

          assert_key (fixture, key, expected);
        }
    }
}

static void
test_program_is_found_in_the_environment (Fixture *fixture, gconstpointer data)
{
  g_autofree char *bin = g_build_filename (fixture->dir, "bin", NULL);

  inf_job_draft_select (fixture->draft, "own");
  inf_job_draft_set (fixture->draft, "program", "my-solver");
  g_assert_nonnull (inf_job_draft_get_error (fixture->draft, "program"));
  inf_job_draft_set (fixture->draft, "activate", fixture->dir);
  g_assert_nonnull (inf_job_draft_get_error (fixture->draft, "activate"));

  g_assert_cmpint (g_mkdir (bin, 0700), ==, 0);
  g_free (make_file (fixture, "pyvenv.cfg", "", -1));
  g_autofree char *program = make_file (fixture, "bin/my-solver", "", -1);
  g_assert_cmpint (g_chmod (program, 0700), ==, 0);
  inf_job_draft_set (fixture->draft, "args", "a");
  g_autofree char *text = inf_job_file_format (wait_for_spec (fixture), "/");
  g_autoptr (InfJobSpec) saved = inf_job_file_parse (text, strlen (text), "/", NULL);
  g_assert_nonnull (strstr (text, program));

  inf_job_draft_set (fixture->draft, "activate", "");
  inf_job_draft_load (fixture->draft, saved, NULL);
  g_assert_cmpstr (inf_job_draft_get (fixture->draft, "activate"), ==, fixture->dir);
}

static void
test_editing_keeps_the_variables_of_a_job (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GVariant) spec
      = load (fixture, "{'program': <'/a/solver'>, 'software-env': <['LD_LIBRARY_PATH=/a/lib']>}");

  assert_key (fixture, "software-env", "['LD_LIBRARY_PATH=/a/lib']");
  inf_job_draft_select (fixture->draft, "builtin:taskadd");
  assert_key (fixture, "software-env", NULL);
}

static void
test_program_must_be_executable (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = make_file (fixture, "numbers.txt", "1\n", -1);

  inf_job_draft_select (fixture->draft, "own");
  inf_job_draft_set (fixture->draft, "program", path);
  g_assert_null (inf_job_draft_get_spec (fixture->draft));
  g_assert_cmpstr (inf_job_draft_get_error (fixture->draft, "program"), ==,
                   "This file is not executable.");
  inf_job_draft_set (fixture->draft, "program", "/bin/sh");
  g_assert_nonnull (inf_job_draft_get_spec (fixture->draft));
}

static void
test_correcting_the_program_keeps_the_job (Fixture *fixture, gconstpointer data)
{
  g_variant_unref (load (fixture, "{'program': <'/old'>, 'args': <['-v']>}"));
  inf_job_draft_set (fixture->draft, "program", "/new");
  assert_key (fixture, "program", "'/new'");
  assert_key (fixture, "args", "['-v']");
}

static void
test_home_folder_is_expanded_but_not_sent (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = g_canonicalize_filename ("no-such-file", g_get_home_dir ());

  inf_job_draft_select (fixture->draft, "own");
  inf_job_draft_set (fixture->draft, "program", "~/no-such-file");
  inf_job_draft_set (fixture->draft, "args", "~/no-such-file 'a ~/b'");
  inf_job_draft_set (fixture->draft, "folder", g_get_home_dir ());
  g_assert_cmpstr (wait_for_spec (fixture)->program, ==, path);
  g_assert_cmpstrv (wait_for_spec (fixture)->args, ((const char *[]){ path, "a ~/b", NULL }));
  assert_key (fixture, "inputs", "[]");
}

static void
test_repeated_and_short_options_are_kept (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = make_file (fixture, "h", "C: 3\n", -1);
  g_autoptr (GVariant) loaded
      = load (fixture, "{'program': <'get'>, 'inputs': <[('h', 'DIR/h')]>,"
                       " 'args': <['-H', 'A: 1', '-H', 'B: 2', '-H@h', 'http://a']>}");

  g_assert_cmpstr (inf_job_draft_get (fixture->draft, "parameter:header-file"), ==, path);
  assert_key (fixture, "args", "['http://a', '--header', 'A: 1', '--header', '@h', '-H', 'B: 2']");
}

static void
test_command (Fixture *fixture, gconstpointer data)
{
  InfJobDraft *draft = fixture->draft;

  inf_job_draft_select (draft, "own");
  inf_job_draft_set (draft, "command", " '/my solver'  -c 'a > b' ");
  assert_key (fixture, "program", "'/my solver'");
  assert_key (fixture, "args", "['-c', 'a > b']");
  g_assert_cmpstr (inf_job_draft_get (draft, "command"), ==, " '/my solver'  -c 'a > b' ");
  inf_job_draft_set (draft, "command", "echo a >b");
  g_assert_nonnull (inf_job_draft_get_error (draft, "command"));
  inf_job_draft_set (draft, "command", "echo 'a");
  g_assert_nonnull (inf_job_draft_get_error (draft, "command"));
}

static void
test_command_is_guessed (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[][3] = { { "notes.txt", "", NULL },
                                          { "my sim.py", "", "python3 'my sim.py'" },
                                          { "main.py", "", "python3 main.py" },
                                          { "job.sh", "#!/bin/sh\n#SBATCH -t 5\n", "./job.sh" } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_free (make_file (fixture, cases[i][0], cases[i][1], -1));
      g_autofree char *command = inf_program_guess_command (fixture->dir);

      g_assert_cmpstr (command, ==, cases[i][2]);
    }
}

/* Returns: (transfer full): the job of a form whose folder is "run", in a repository */
static InfJobSpec *
start_in_repository (Fixture *fixture)
{
  g_autofree char *folder = g_build_filename (fixture->dir, "run", NULL);

  g_assert_no_errno (g_mkdir (folder, 0700));
  g_free (make_file (fixture, ".git", "", -1));
  inf_job_draft_select (fixture->draft, "own");
  inf_job_draft_set (fixture->draft, "command", "/bin/echo");
  inf_job_draft_set (fixture->draft, "folder", folder);
  return inf_record_copy (&inf_job_spec_type, wait_for_spec (fixture));
}

static void
assert_implies_repository (Fixture *fixture)
{
  const InfJobSpec *spec = wait_for_spec (fixture);

  g_assert_true (spec->is_project_implied);
  g_assert_cmpstr (spec->project_dir, ==, fixture->dir);
  g_assert_cmpstr (spec->to, ==, fixture->dir);
  g_assert_cmpuint (spec->inputs->len, ==, 1);
  g_assert_true (inf_job_spec_has_input (spec, fixture->dir));
}

static void
test_project_stays_implied (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfJobSpec) spec = start_in_repository (fixture);

  assert_implies_repository (fixture);
  inf_job_draft_load (fixture->draft, spec, NULL);
  assert_implies_repository (fixture);
  g_assert_cmpstr (inf_job_draft_get (fixture->draft, "folder"), ==, spec->working_dir);
  g_assert_false (fixture->draft->has_inputs);

  g_autoptr (GVariant) recent = g_variant_ref_sink (inf_job_draft_save_project (fixture->draft));
  inf_job_draft_load_project (fixture->draft, recent);
  assert_implies_repository (fixture);

  g_autofree char *text = inf_job_file_format (spec, fixture->dir);
  g_autoptr (InfJobSpec) saved = inf_job_file_parse (text, strlen (text), fixture->dir, NULL);
  inf_job_draft_load (fixture->draft, saved, NULL);
  inf_job_draft_reset_advanced (fixture->draft);
  g_assert_true (wait_for_spec (fixture)->is_project_implied);
  g_assert_false (wait_for_spec (fixture)->gets_named_files);
  inf_job_draft_clear_inputs (fixture->draft);
  g_assert_false (wait_for_spec (fixture)->is_project_implied);
}

static void
test_patterns_of_submitted_job_keep_their_place (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfJobSpec) spec = start_in_repository (fixture);

  inf_set_strv (&spec->outputs, g_strsplit ("run/a.txt logs *.png", " ", -1));
  inf_job_draft_load (fixture->draft, spec, NULL);
  const InfJobSpec *edited = wait_for_spec (fixture);
  for (guint i = 0; spec->outputs[i]; i++)
    {
      g_autofree char *path = inf_job_spec_to_job_path (edited, edited->outputs[i]);

      g_assert_cmpstr (path, ==, spec->outputs[i]);
    }
}

static void
test_edited_job_gains_no_project (Fixture *fixture, gconstpointer data)
{
  g_free (make_file (fixture, ".git", "", -1));
  g_variant_unref (load (fixture, "{'program': <'/a'>, 'working-dir': <'DIR'>, 'to': <'DIR'>,"
                                  " 'no-project': <true>, 'named-files': <true>,"
                                  " 'script-variables': <['A']>}"));
  g_assert_null (strstr (fixture->draft->summary, "project"));
  inf_job_draft_reset_advanced (fixture->draft);
  assert_key (fixture, "inputs", "[]");
  assert_key (fixture, "no-project", "true");
  assert_key (fixture, "named-files", "true");
  assert_key (fixture, "script-variables", "['A']");

  /* Nor does it lose a folder that was named. */
  g_variant_unref (load (fixture, "{'program': <'/a'>, 'working-dir': <'DIR'>, 'to': <'DIR'>,"
                                  " 'inputs': <[('.', 'DIR')]>, 'no-project': <true>,"
                                  " 'named-files': <true>}"));
  g_assert_true (inf_job_spec_has_input (wait_for_spec (fixture), fixture->dir));
  assert_key (fixture, "implied-project", NULL);
}

#define ADD(path, function)                                                                        \
  g_test_add ("/job-draft/" path, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("parameters-become-arguments", test_parameters_become_arguments);
  ADD ("file-replaces-generated-input", test_file_replaces_generated_input);
  ADD ("lines-are-counted", test_lines_are_counted);
  ADD ("unusable-inputs-are-refused", test_unusable_inputs_are_refused);
  ADD ("invalid-values-are-reported", test_invalid_values_are_reported);
  ADD ("missing-value-is-not-marked", test_missing_value_is_not_marked);
  ADD ("price-is-per-second", test_price_is_per_second);
  ADD ("unnamed-input-goes-to-task", test_unnamed_input_goes_to_task);
  ADD ("repeated-and-short-options-are-kept", test_repeated_and_short_options_are_kept);
  ADD ("arguments-send-no-files", test_arguments_send_no_files);
  ADD ("specification-round-trip", test_specification_round_trip);
  ADD ("program-must-be-executable", test_program_must_be_executable);
  ADD ("program-is-found-in-the-environment", test_program_is_found_in_the_environment);
  ADD ("editing-keeps-the-variables-of-a-job", test_editing_keeps_the_variables_of_a_job);
  ADD ("correcting-the-program-keeps-the-job", test_correcting_the_program_keeps_the_job);
  ADD ("home-folder-is-expanded-but-not-sent", test_home_folder_is_expanded_but_not_sent);
  ADD ("once-is-one-process", test_once_is_one_process);
  ADD ("command", test_command);
  ADD ("command-is-guessed", test_command_is_guessed);
  ADD ("array", test_array);
  ADD ("project-stays-implied", test_project_stays_implied);
  ADD ("patterns-of-submitted-job-keep-their-place",
       test_patterns_of_submitted_job_keep_their_place);
  ADD ("edited-job-gains-no-project", test_edited_job_gains_no_project);
  return g_test_run ();
}
