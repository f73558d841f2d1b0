#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/spec/inf-row-file.h"

#include <string.h>

#define CLEAN "name='Smith, J' mass=0.5\nname=Lee mass=007"

/* Returns: a line for each task, or else the error */
static char *
parse (const char *text)
{
  g_autoptr (GError) error = NULL;
  const char *const words[] = { "{mass}", "out/{name}.txt", "${note}", "{print}", NULL };
  g_autoptr (GPtrArray) values = inf_row_file_parse ("t.csv", text, words, &error);

  if (!values)
    return g_strdup (error->message);
  g_ptr_array_add (values, NULL);
  return g_strjoinv ("\n", (char **)values->pdata);
}

static void
assert_result (const char *text, const char *pattern)
{
  g_autofree char *result = parse (text);

  if (!g_pattern_match_simple (pattern, result))
    g_assert_cmpstr (result, ==, pattern);
}

static void
test_saved_forms_equal_the_clean_file (void)
{
  assert_result ("name,mass\n\"Smith, J\",0.5\nLee,007\n", CLEAN);
  assert_result ("name;mass\nSmith, J;0.5\nLee;007", CLEAN);
  assert_result ("name\tmass\nSmith, J\t0.5\nLee\t007\n", CLEAN);
  assert_result ("sep=;\nname;mass\nSmith, J;0.5\nLee;007\n", CLEAN);
  assert_result ("Samples, 2027,,\n,,\nname,mass,\n\"Smith, J\",0.5,\n,,\n\nLee,007,\n,,\n", CLEAN);
  assert_result ("name , mass\n \"Smith, J\" , 0.5\nLee , 007 \n", CLEAN);
  assert_result ("\"\",\"name\",\"note\",\"mass\"\n1,\"Smith, J\",x,0.5\n2,Lee,\"a\nb\",007\n",
                 CLEAN);
}

static void
test_cells_arrive_exactly (void)
{
  g_autofree char *long_cell = g_strnfill (5000, 'x');
  g_autofree char *text = g_strconcat ("name,mass\n", long_cell, ",1\n", NULL);
  g_autofree char *expected = g_strconcat ("name=", long_cell, " mass=1", NULL);

  assert_result (text, expected);
  assert_result ("name,mass\n\" a\"\"b\t\nc \",\n", "name=' a\"b\t\nc ' mass=''");
  assert_result ("name,mass\n5\" disk,\"0,5\"\n", "name='5\" disk' mass=0,5");
}

static void
test_ambiguous_files_name_the_cause (void)
{
  assert_result ("\n,,\n", "*is empty");
  assert_result ("a,1\nb,2\n", "the command names no column*{a}, {1}*add a header*");
  assert_result ("name,mass\n", "*no rows*");
  assert_result ("name,mass\nSmith, J,1\n", "t.csv:2: the row has 3 cells, but the header has 2*");
  assert_result ("name,mass\na,1\n\nTotal\n", "t.csv:4: the row has only 1 of*");
  assert_result ("name,mass\n\"a,1\nb,2\n", "t.csv:2: cell 1 opens a quote*");
  assert_result ("name,mass\n\"a\"b,1\n", "t.csv:2: cell 1 goes on after*");
  assert_result ("name,mass,name\na,1,b\n", "t.csv:1: two columns are called 'name'*");
  assert_result ("name,mass\na,1\nname,mass\n", "t.csv:3: the row repeats the header*");
  assert_result ("name;mass\na;0,5\n", "t.csv:2: '0,5' has a decimal comma*");
  assert_result ("name,mass\n,kg\na,1\nb,2\n", "t.csv:2: this looks like a row of units*");
  assert_result ("name,mass\na,1\nb,2\nTotal,3\n", "t.csv:4: this looks like a total*");
  assert_result ("name,mass\nbase,none\nb,2\n\"Total\",3\n", "name=base*name=Total mass=3");
  assert_result ("Name,mass\na,1\n", "t.csv:1: no column is called 'name'; write {Name}*");
  assert_result ("nmae,mass\na,1\n", "t.csv:1: no column is called 'name'; write {nmae}*");
}

static void
test_limits_are_refused (void)
{
  g_autoptr (GString) rows = g_string_new ("name\n");
  g_autofree char *commas = g_strnfill (20000, ',');
  g_autofree char *wide = g_strconcat ("name\na", commas, NULL);
  g_autofree char *cell = g_strnfill (9000, 'x');
  g_autofree char *long_row = g_strconcat ("name\n", cell, NULL);

  for (guint i = 0; i <= INF_JOB_SPEC_MAX_ROWS; i++)
    g_string_append (rows, "a\n");
  assert_result (rows->str, "t.csv:100002: a table can have at most*");
  assert_result (wide, "t.csv:2: the row has more than*");
  assert_result (long_row, "t.csv:2: *longer than 8192 bytes");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/row-file/saved-forms", test_saved_forms_equal_the_clean_file);
  g_test_add_func ("/row-file/exact-cells", test_cells_arrive_exactly);
  g_test_add_func ("/row-file/ambiguous", test_ambiguous_files_name_the_cause);
  g_test_add_func ("/row-file/limits", test_limits_are_refused);
  return g_test_run ();
}
