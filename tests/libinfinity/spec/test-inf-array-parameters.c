#include "libinfinity/spec/inf-array-parameters.h"
#include "libinfinity/spec/inf-array-tasks.h"

#include <string.h>

/* @sweep, @args: words with spaces between them */
static InfJobSpec *
make_spec (const char *sweep, const char *args)
{
  InfJobSpec *spec = inf_job_spec_new (INF_PROGRAM_OWN, "/bin/echo");

  inf_set_strv (&spec->sweep, g_strsplit (sweep, " ", -1));
  inf_set_strv (&spec->args, g_strsplit (args, " ", -1));
  inf_array_complete_args (spec);
  return spec;
}

static void
assert_values (const InfJobSpec *spec, guint index, const char *expected)
{
  g_auto (GStrv) values = inf_job_spec_dup_parameter_values (spec, index);
  g_autofree char *text = g_strjoinv ("|", values);

  g_assert_cmpstr (text, ==, expected);
}

static void
test_sweep_has_every_combination (void)
{
  g_autoptr (InfJobSpec) spec = make_spec ("g=0.10,1e-3,007 w=0.5-1:0.25,adam", "{g} {w}");
  g_autoptr (GPtrArray) values = inf_array_list_values (spec, NULL);

  g_assert_true (inf_job_spec_validate (spec, NULL));
  g_assert_cmpuint (values->len, ==, 12);
  g_assert_cmpstr (values->pdata[1], ==, "g=0.10 w=0.75");
  g_assert_cmpstrv (inf_job_spec_get_parameter_names (spec), ((const char *[]){ "g", "w", NULL }));
  assert_values (spec, 0, "0.10|0.50");
  assert_values (spec, 7, "1e-3|adam");
  assert_values (spec, 10, "007|1.00");
  assert_values (spec, 12, "|");
}

static void
test_other_jobs_have_no_names (void)
{
  g_autoptr (InfJobSpec) spec = make_spec ("", "{g}");

  g_assert_null (inf_job_spec_get_parameter_names (spec)[0]);
  assert_values (spec, 0, "");
}

static void
test_unnamed_parameters_are_appended_once (void)
{
  g_autoptr (InfJobSpec) spec = make_spec ("a=1 b=2", "${a}");

  inf_array_complete_args (spec);
  g_assert_cmpstrv (spec->args, ((const char *[]){ "${a}", "{a}", "{b}", NULL }));
}

static void
test_bad_sweeps_name_the_cause (void)
{
  static const char *const cases[][3] = {
    { "1,2", "", "expected NAME=VALUES" },
    { "a=", "", "expected NAME=VALUES" },
    { "3=1", "", "expected NAME=VALUES" },
    { "a=1,,2", "", "a value is empty" },
    { "a=0.1-1", "", "needs a step" },
    { "a=1-8%2", "", "--array %4" },
    { "a=1 a=2", "", "'a' twice" },
    { "a=1-1001 b=1-1000", "", "more than 1000000 combinations" },
    { "a=1-999999999999999999,1-999999999999999999", "", "more than 1000000 combinations" },
    { "a=1 b=2", "{a} {c}", "does not use the parameter 'b'" },
    { "a=1", "{a} --seed={}", "does not say which value" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfJobSpec) spec = make_spec (cases[i][0], cases[i][1]);
      g_autoptr (GError) error = NULL;

      g_assert_false (inf_job_spec_check (spec, &error));
      if (!strstr (error->message, cases[i][2]))
        g_assert_cmpstr (error->message, ==, cases[i][2]);
    }
}

static void
test_only_declared_names_expand (void)
{
  g_autofree char *text
      = inf_array_parameters_expand ("{a}/{b} ${a} {c} {} {#} ${#} {{a}}", "a={b} b='x y'", 7);

  g_assert_cmpstr (text, ==, "{b}/x y ${a} {c} {} 7 ${#} {{b}}");
}

static void
test_rows_are_stored_but_not_sent_to_clients (void)
{
  static const char values[] = "name='O''Brien, J' n=1\0name='' n=2";
  g_autoptr (GBytes) bytes = g_bytes_new_static (values, sizeof values);
  g_autoptr (InfJobSpec) spec = make_spec ("", "{name} {n}");

  spec->each_row = g_strdup ("/home/me/t.csv");
  inf_array_parameters_set_rows (spec, bytes);
  g_autoptr (InfJobSpec) stored = inf_job_spec_copy (spec);
  g_assert_cmpstrv (stored->parameter_names, ((const char *[]){ "name", "n", NULL }));
  assert_values (stored, 0, "O'Brien, J|1");
  assert_values (stored, 1, "|2");

  g_autoptr (InfJobSpec) sent
      = inf_job_spec_from_dictionary (inf_job_spec_to_dictionary (spec), NULL);
  g_assert_null (sent->rows[0]);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/parameters/every-combination", test_sweep_has_every_combination);
  g_test_add_func ("/parameters/other-jobs", test_other_jobs_have_no_names);
  g_test_add_func ("/parameters/appended-once", test_unnamed_parameters_are_appended_once);
  g_test_add_func ("/parameters/bad-sweeps", test_bad_sweeps_name_the_cause);
  g_test_add_func ("/parameters/only-declared-names", test_only_declared_names_expand);
  g_test_add_func ("/parameters/stored-rows", test_rows_are_stored_but_not_sent_to_clients);
  return g_test_run ();
}
