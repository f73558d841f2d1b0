#include "grid/submit/task/inf-job-table.h"

#include "common/inf-json.h"
#include "libinfinity/spec/inf-array-parameters.h"

#include <string.h>

/**
 * Job:
 * @command: after any NAME=VALUE for the variables of its shell
 * @sweep: (nullable): the values of --sweep, separated by spaces. The job has its first task
 * @value: (nullable): of the only task of an array
 */
typedef struct
{
  const char *command;
  const char *sweep;
  const char *value;
  const char *answer;
  const char *commit;
  const char *code_id;
  InfCodeState code_state;
} Job;

static InfJobSpec *
make_spec (const Job *job)
{
  g_auto (GStrv) all = NULL;

  g_assert_true (g_shell_parse_argv (job->command, NULL, &all, NULL));
  g_auto (GStrv) variables = g_new0 (char *, g_strv_length (all) + 1);
  char **words = all;
  for (; strchr (*words, '='); words++)
    variables[words - all] = g_strdup (*words);

  InfJobSpec *spec = inf_job_spec_new (INF_PROGRAM_OWN, words[0]);
  inf_set_strv (&spec->args, g_strdupv (words + 1));
  inf_set_strv (&spec->software_env,
                g_environ_setenv (g_steal_pointer (&variables), "PATH", "/bin", FALSE));
  spec->array = job->value ? g_strdup ("1") : NULL;
  if (job->sweep)
    {
      inf_set_strv (&spec->sweep, g_strsplit (job->sweep, " ", -1));
      inf_array_parameters_complete (spec);
    }
  return spec;
}

/* @jobs: ends with one without a command */
static char *
write_table (const Job *jobs, InfSheetFormat format, const char *order)
{
  g_autoptr (InfJobTable) table = inf_job_table_new (INF_JOB_TABLE_JOBS);

  for (guint i = 0; jobs[i].command; i++)
    {
      g_autoptr (InfJobSpec) spec = make_spec (&jobs[i]);
      g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
      g_autofree char *name = g_strdup_printf ("j-%u", i + 1);
      const InfArrayTaskView task
          = { 1, jobs[i].value, INF_ARRAY_TASK_DONE, .answer = jobs[i].answer };

      findings->n_tasks = inf_job_spec_is_array (spec);
      findings->git_head = g_strdup (jobs[i].commit);
      findings->code_id = g_strdup (jobs[i].code_id);
      findings->code_state = jobs[i].code_state;
      inf_job_table_begin_job (table, &(InfJobTableJob){ name, 0, spec, findings });
      if (inf_job_spec_is_array (spec))
        inf_job_table_add_task (table, &task);
      else
        inf_job_table_add_job_row (table, &task);
    }
  InfSheet *sheet = inf_job_table_finish (table);
  g_assert_true (!order || inf_sheet_sort (sheet, order, NULL));
  g_autoptr (GBytes) bytes = inf_sheet_write (sheet, format, G_MAXUINT);
  return g_strndup (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
}

/* Compares the part of each line that the first group of @pattern matches. */
static void
assert_parts (const Job *jobs, const char *order, const char *pattern, const char *expected)
{
  g_autofree char *csv = write_table (jobs, INF_SHEET_CSV, order);
  g_autoptr (GRegex) line = g_regex_new (pattern, G_REGEX_MULTILINE, 0, NULL);
  g_autofree char *parts = g_regex_replace (line, csv, -1, 0, "\\1 ", 0, NULL);

  g_assert_cmpstr (g_strchomp (parts), ==, expected);
}

static void
assert_parameters (const Job *jobs, const char *expected)
{
  assert_parts (jobs, NULL, "^[^,]*,[^,]*,?(.*?),[^,]*,(state|done),.*\\n", expected);
}

static void
test_single_jobs_join_a_sweep (void)
{
  assert_parameters ((Job[]){ { "python3 sim.py 0.11 0.95" },
                              { "python3 sim.py {gamma} {omega}", "gamma=0.05 omega=1.0" },
                              { "python3 sim.py --gamma 0.2 --omega=2" },
                              { "OMEGA=3 python3 ./sim.py gamma=0.3" },
                              {} },
                     "gamma,omega 0.11,0.95 0.05,1.0 0.2,2 0.3,3");
  assert_parameters ((Job[]){ { "sim --rate {r} out/{r}.txt", "r=1" },
                              { "sim --rate 2 out/2.txt" },
                              { "sim --rate 3 other.txt" },
                              {} },
                     "r,arg_1 1, 2, 3,other.txt");
}

static void
test_other_command_keeps_its_names (void)
{
  assert_parameters (
      (Job[]){ { "python3 sim.py {gamma}", "gamma=1" }, { "python3 plot.py 2" }, {} },
      "gamma,command,arg_1 1,python3 sim.py, ,python3 plot.py,2");
}

static void
test_only_differences (void)
{
  assert_parameters ((Job[]){ { "A=1 B=1 python3 -u sim.py --fast -n 5 in.txt" },
                              { "A=1 B=2 python3 -u sim.py -n 5 in.txt" },
                              {} },
                     "fast,B yes,1 ,2");
  assert_parameters ((Job[]){ { "sim -x 1 -x 2" }, { "sim -x 1 -x 3" }, {} }, "x 2 3");
  assert_parameters (
      (Job[]){ { "sh -c './sim --mass 1 >log'" }, { "sh -c './sim --mass 2 >log'" }, {} },
      "mass 1 2");
}

static void
test_array_values (void)
{
  assert_parameters (
      (Job[]){ { "sim out/{}.txt --mass {}", .value = "0.5" }, { "sim --mass 0.7" }, {} },
      "mass 0.5 0.7");
}

static void
test_secrets (void)
{
  const Job jobs[] = {
    { "DB_PASSWORD=marker1 URL=https://ada:marker2@example.org get --api-key marker3" },
    { "DB_PASSWORD=marker4 get -H 'Authorization: Bearer marker5' ftp://ada:marker6@example.org" },
    { "get --api-key {k} {token}", "k=marker7 token=marker8" },
    { "sh -c 'TOKEN=marker9 get'" },
    { "get --api-key {}", .value = "marker10" },
    {},
  };

  for (InfSheetFormat format = 0; inf_sheet_format_names[format]; format++)
    {
      g_autofree char *text = write_table (jobs, format, NULL);

      g_assert_nonnull (strstr (text, "(hidden)"));
      g_assert_cmpstr (strstr (text, "marker"), ==, NULL);
    }
  assert_parameters ((Job[]){ { "MAX_TOKENS=1 sim" }, { "MAX_TOKENS=2 sim" }, {} },
                     "MAX_TOKENS 1 2");
}

static void
test_code (void)
{
  assert_parts ((Job[]){ { "sim", .commit = "c545b4f00", .code_id = "a", INF_CODE_COMMITTED },
                         { "sim", .commit = "c545b4f00", .code_id = "b", INF_CODE_EDITED },
                         { "sim", .commit = "c545b4f00", .code_id = "c", INF_CODE_EDITED },
                         { "sim", .commit = "c545b4f00", .code_id = "b", INF_CODE_EDITED },
                         { "sim", .commit = "c545b4f00" },
                         { "sim", .commit = "1234e567a0", .code_id = "a", INF_CODE_COMMITTED },
                         { "sim", .code_id = "a" },
                         { "sim", .code_id = "b" },
                         {} },
                NULL, "^[^,]*,[^,]*,([^,]*),.*\\n",
                "code c545b4f c545b4f+edits c545b4f+edits2 c545b4f+edits c545b4f? 1234e567a v1 v2");
}

static void
test_sorting (void)
{
  const Job jobs[]
      = { { "sim", .answer = "mean x = nan" }, { "sim", .answer = "mean x = 9" },  { "sim" },
          { "sim", .answer = "mean x = 1e1" }, { "sim", .answer = "mean x = -2" }, {} };

  assert_parts (jobs, "MEAN_X", "^([^,]*),.*\\n", "name j-5 j-2 j-4 j-1 j-3");
  assert_parts (jobs, "-mean x", "^([^,]*),.*\\n", "name j-4 j-2 j-5 j-1 j-3");
}

static void
test_json (void)
{
  const Job jobs[]
      = { { "sim 007 'a\\\"b'", .answer = "a=.5 b=+1 c=nan d=1. e=2 s" }, { "sim 8 c" }, {} };
  g_autofree char *text = write_table (jobs, INF_SHEET_JSON, NULL);
  g_autoptr (JsonNode) parsed = json_from_string (text, NULL);

  g_assert_nonnull (parsed);
  g_assert_nonnull (strstr (
      text,
      "\"parameters\": {\"arg_1\": \"007\", \"arg_2\": \"a\\\\\\\"b\"}, \"answers\": {\"a\": 0.5, "
      "\"b\": 1, \"c\": \"nan\", \"d\": 1, \"e\": 2}, \"units\": {\"e\": \"s\"}}"));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-table/single-jobs-join-a-sweep", test_single_jobs_join_a_sweep);
  g_test_add_func ("/job-table/other-command-keeps-its-names", test_other_command_keeps_its_names);
  g_test_add_func ("/job-table/only-differences", test_only_differences);
  g_test_add_func ("/job-table/array-values", test_array_values);
  g_test_add_func ("/job-table/secrets", test_secrets);
  g_test_add_func ("/job-table/code", test_code);
  g_test_add_func ("/job-table/sorting", test_sorting);
  g_test_add_func ("/job-table/json", test_json);
  return g_test_run ();
}
