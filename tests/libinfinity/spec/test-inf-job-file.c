#include "libinfinity/spec/inf-job-file.h"

#include "common/inf-error.h"

#include <string.h>

static GVariant *
parse (const char *text, GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_job_file_parse (text, strlen (text), "/home/me/work", error);

  return spec ? g_variant_ref_sink (inf_job_spec_to_dictionary (spec)) : NULL;
}

static void
test_tilde_is_home (void)
{
  const char *text = "[Infinity Job]\nVersion=1\nProgram=./~/a\nSaveTo=~/runs\n";
  g_autoptr (InfJobSpec) spec = inf_job_file_parse (text, strlen (text), "/work", NULL);
  g_autofree char *runs = g_canonicalize_filename ("runs", g_get_home_dir ());

  g_assert_cmpstr (spec->to, ==, runs);
  g_assert_cmpstr (spec->program, ==, "/work/~/a");
}

static void
test_reads_all_keys (void)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) spec
      = parse ("# a comment\n[Infinity Job]\nVersion=1\nProgram=./solver\n"
               "Kind=own\nArguments=-n;4;a\\;b;\nEnvironment=A=b c;\nOutputs=*.txt;\nName=mine\n"
               "SaveTo=out\nNodes=3\nSlots=2\nRetries=1\nMemoryBytes=4096\n"
               "TimeLimitMicroseconds=60000000\nMaxPrice=500\n"
               "WaitForHosts=true\nInternet=*\n[Input 1]\nPath=../data/n.txt\n"
               "[Input 2]\nName=other\nPath=/tmp/x\n",
               &error);
  g_autoptr (GVariant) expected = g_variant_ref_sink (g_variant_new_parsed (
      "{'kind': <'own'>, 'program': <'/home/me/work/solver'>, 'args': <['-n', '4', 'a;b']>,"
      " 'env': <['A=b c']>, 'outputs': <['*.txt']>, 'name': <'mine'>,"
      " 'to': <'/home/me/work/out'>, 'nodes': <@u 3>,"
      " 'slots': <@u 2>, 'retries': <@u 1>, 'memory-bytes': <@t 4096>,"
      " 'time-limit-us': <@t 60000000>, 'max-price-ucredits': <@t 500>,"
      " 'wait-for-hosts': <true>, 'internet': <'*'>, 'inputs': <"
      "[('/home/me/data/n.txt', '/home/me/data/n.txt'),"
      " ('other', '/tmp/x')]>}"));
  GVariantIter iter;
  const char *key;
  GVariant *value;

  g_assert_no_error (error);
  g_assert_cmpuint (g_variant_n_children (spec), ==, g_variant_n_children (expected));
  g_variant_iter_init (&iter, expected);
  while (g_variant_iter_next (&iter, "{&sv}", &key, &value))
    {
      g_autoptr (GVariant) owned = value;
      g_autoptr (GVariant) found = g_variant_lookup_value (spec, key, NULL);
      g_assert_nonnull (found);
      g_assert_cmpvariant (found, owned);
    }
}

static void
test_program_name_is_not_resolved (void)
{
  g_autoptr (GVariant) spec = parse ("[Infinity Job]\nVersion=1\nProgram=taskadd\n", NULL);
  const char *program;

  g_assert_true (g_variant_lookup (spec, "program", "&s", &program));
  g_assert_cmpstr (program, ==, "taskadd");
}

static void
test_rejects_invalid_files (void)
{
  static const char *const wrong[] = {
    "",
    "\xff\xfe",
    "{\"program\": \"taskadd\"}",
    "[Desktop Entry]\nName=x\n",
    "[Infinity Job]\nProgram=taskadd\n",
    "[Infinity Job]\nVersion=2\nProgram=taskadd\n",
    "[Infinity Job]\nVersion=1\n",
    "[Infinity Job]\nVersion=1\nProgram=\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\nNodes=0x10\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\nNodes=251\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\nNodes=-1\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\nWaitForHosts=maybe\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\nShell=true\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\n[Input 1]\nName=x\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\n[Input 1]\nPath=x\nNmae=y\n",
    "[Infinity Job]\nVersion=1\nProgram=a\n[Program 2]\nProgram=b\nRanks=1\nArgs=x;\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\n[Other]\nName=x\n",
    "[Infinity Job]\nVersion=1\nProgram=taskadd\n[Input 1]\nPath=x\n [Input 1] \r\nPath=y\n",
  };

  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    {
      g_autoptr (GError) error = NULL;
      g_autoptr (GVariant) spec = parse (wrong[i], &error);
      g_assert_null (spec);
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
    }
}

static void
test_error_lists_the_choices (void)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (parse ("[Infinity Job]\nVersion=1\nProgram=a\nKind=mine\n", &error));
  g_assert_nonnull (strstr (error->message, "Kind must be one of: builtin, own, installed"));
}

static void
test_rejects_oversized_file (void)
{
  g_autofree char *text = g_strnfill (INF_JOB_FILE_MAX_BYTES + 1, '#');
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) spec = parse (text, &error);

  g_assert_null (spec);
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}

static void
test_too_many_inputs_are_refused (void)
{
  g_autoptr (GString) text = g_string_new ("[Infinity Job]\nVersion=1\nProgram=taskadd\n");
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) spec = NULL;

  for (guint i = 0; i < 1001; i++)
    g_string_append_printf (text, "[Input %u]\nPath=/tmp/%u\n", i, i);
  spec = parse (text->str, &error);
  g_assert_null (spec);
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

/* Paths under the job file's folder move with the file. */
static void
test_round_trip_to_another_folder (void)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (
      g_variant_new_parsed (
          "{'kind': <'own'>, 'program': <'/home/me/work/bin/solver'>,"
          " 'args': <['a b', ';', '', '\\n']>, 'inputs': <[('n', '/home/me/work/n'),"
          " ('w', '/home/me/workshop/w')]>, 'nodes': <@u 7>, 'wait-for-hosts': <false>}"),
      NULL);
  g_autoptr (GError) error = NULL;
  g_autofree char *text = inf_job_file_format (spec, "/home/me/work");
  g_autoptr (InfJobSpec) again = inf_job_file_parse (text, strlen (text), "/media/stick", &error);

  g_assert_no_error (error);
  g_assert_cmpstr (again->program, ==, "/media/stick/bin/solver");
  g_autoptr (GVariant) inputs = inf_record_list_to_variant (&inf_job_input_type, again->inputs);
  g_autofree char *inputs_text = g_variant_print (inputs, FALSE);
  g_assert_cmpstr (inputs_text, ==, "[('n', '/media/stick/n'), ('w', '/home/me/workshop/w')]");
  g_assert_cmpstrv (again->args, spec->args);
  g_assert_true (again->nodes == 7 && !again->has_slots && !again->has_retries);
}

/* These say who chose a job's files, or carry the user's variables. */
static void
test_trusted_fields_have_no_key (void)
{
  static const char *const names[]
      = { "job-file",     "own-paths", "script-variables", "script-outputs", "named-files",
          "software-env", "tool-env",  "withheld-env",     "home-dir",       "never-asks" };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    g_assert_null (inf_record_find_field (&inf_job_spec_type, names[i])->key);
}

static void
test_error_has_line_and_reason (void)
{
#define START "[Infinity Job]\r\nVersion=1\r\nProgram=a\r\n"
  static const char *const cases[][2] = {
    { "# job\nProgram=a\n", "Line 2: A job file must start with “[Infinity Job]”." },
    { "\n[Infinity Job]\nProgram=a\n", "Line 2: The group lacks “Version=1”." },
    { "[Infinity Job]\nVersion=\"1\"\n", "Line 2: Invalid value for “Version”." },
    { START "Ranks 4\n", "Line 4: Expected “Key=value”*" },
    { START "\nRanks=many\n", "Line 5: Invalid value for “Ranks”." },
    { START "Ranks[de]=4\n", "Line 4: Unknown entry “Ranks[de]”*" },
    { START "Ranks=4\nRanks=8\n", "Line 5: “Ranks” already has another value." },
    { START "[Input 1]\n", "Line 4: “Input 1” has a missing or invalid path." },
    { START "[Input 1]\nPath=x\nNmae=y\n", "Line 6: Unknown entry “Nmae”*" },
    { START "Name=caf\xe9\n", "line 4 is not UTF-8 text*" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GError) error = NULL;

      g_assert_null (parse (cases[i][0], &error));
      if (!g_pattern_match_simple (cases[i][1], error->message))
        g_test_fail_printf ("expected “%s”, got: %s", cases[i][1], error->message);
    }
}

static void
test_reads_a_file_from_windows (void)
{
  gsize size_bytes;
  g_autofree char *data
      = g_convert ("[Infinity Job]\r\nVersion=1\r\nProgram=a \r\nArguments=x; \r\nName=b\\s\r\n",
                   -1, "UTF-16", "UTF-8", NULL, &size_bytes, NULL);
  g_autoptr (InfJobSpec) spec = inf_job_file_parse (data, size_bytes, "/", NULL);

  g_assert_nonnull (spec);
  g_assert_cmpstr (spec->program, ==, "a");
  g_assert_cmpstrv (spec->args, ((const char *[]){ "x", NULL }));
  g_autofree char *text = inf_job_file_format (spec, "/");
  g_autoptr (InfJobSpec) again = inf_job_file_parse (text, strlen (text), "/", NULL);
  g_assert_cmpstr (again->name, ==, "b ");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-file/reads-all-keys", test_reads_all_keys);
  g_test_add_func ("/job-file/program-name-is-not-resolved", test_program_name_is_not_resolved);
  g_test_add_func ("/job-file/rejects-invalid-files", test_rejects_invalid_files);
  g_test_add_func ("/job-file/rejects-oversized-file", test_rejects_oversized_file);
  g_test_add_func ("/job-file/too-many-inputs-are-refused", test_too_many_inputs_are_refused);
  g_test_add_func ("/job-file/round-trip-to-another-folder", test_round_trip_to_another_folder);
  g_test_add_func ("/job-file/error-lists-choices", test_error_lists_the_choices);
  g_test_add_func ("/job-file/trusted-fields-have-no-key", test_trusted_fields_have_no_key);
  g_test_add_func ("/job-file/error-has-line-and-reason", test_error_has_line_and_reason);
  g_test_add_func ("/job-file/reads-a-file-from-windows", test_reads_a_file_from_windows);
  g_test_add_func ("/job-file/tilde-is-home", test_tilde_is_home);
  return g_test_run ();
}
