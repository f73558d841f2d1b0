#include "grid/submit/task/inf-job-table.h"

#include "grid/submit/task/inf-task-lines.h"

#include <string.h>

static InfJobTable *
new_table (gboolean has_lines)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/sim");
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  InfJobTable *table = inf_job_table_new (INF_JOB_TABLE_TASKS);

  spec->each_line = has_lines ? g_strdup ("/lines") : NULL;
  inf_job_table_begin_job (table, &(InfJobTableJob){ "sim-1", 0, spec, findings });
  return table;
}

static char *
finish (InfJobTable *csv)
{
  g_autoptr (GBytes) bytes = inf_sheet_write (inf_job_table_finish (csv), INF_SHEET_CSV, G_MAXUINT);

  return g_strndup (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
}

/* Returns: (transfer full): the table of one task that is done */
static char *
format_task (const char *line, const char *answer)
{
  g_autoptr (InfJobTable) csv = new_table (line != NULL);

  inf_job_table_add_task (csv,
                          &(InfArrayTaskView){ 7, line, INF_ARRAY_TASK_DONE, .answer = answer });
  return finish (csv);
}

static void
test_rows (void)
{
  static const InfArrayTaskView tasks[] = {
    { 1, "0.1", INF_ARRAY_TASK_DONE, "elm", 1500000, .answer = "loss=0.5" },
    { 2, "0.2", INF_ARRAY_TASK_DONE, "ash", 2000, .answer = "top=1 loss=-3" },
    { 3, "0.3", INF_ARRAY_TASK_FAILED, "elm", 1000, 2, .reason = "no \"mesh\", sorry" },
    { 4, "0.4", INF_ARRAY_TASK_FAILED, "elm", 1000, 3 },
    { 5, "0.5", INF_ARRAY_TASK_RUNNING, "elm", 9000 },
    { 6, "0.6", INF_ARRAY_TASK_QUEUED },
  };
  g_autoptr (InfJobTable) csv = new_table (FALSE);

  for (guint i = 0; i < G_N_ELEMENTS (tasks); i++)
    inf_job_table_add_task (csv, &tasks[i]);
  g_autofree char *text = finish (csv);
  g_assert_cmpstr (text, ==,
                   "task,value,state,loss,top,time_s,host,failure,output\n"
                   "1,0.1,done,0.5,,1.500,elm,,loss=0.5\n"
                   "2,0.2,done,-3,1,0.002,ash,,top=1 loss=-3\n"
                   "3,0.3,failed,,,0.001,elm,\"no \"\"mesh\"\", sorry\",\n"
                   "4,0.4,failed,,,0.001,elm,exit status 3,\n"
                   "5,0.5,running,,,,elm,,\n"
                   "6,0.6,queued,,,,,,\n");
}

static void
test_answers (void)
{
  static const struct
  {
    const char *line;
    const char *names;
    const char *cells;
  } cases[] = {
    { "-4.2e-3", ",answer", ",-4.2e-3" },
    { "1  2", ",answer,answer_2", ",1,2" },
    { "energy = 4.2 eV", ",energy", ",4.2" },
    { "loss=0.31 accuracy=0.88", ",loss,accuracy", ",0.31,0.88" },
    { "error = 1e-6", ",error", ",1e-6" },
    { "a=1,b=2; c=ok", ",a,b,c", ",1,2,ok" },
    { "Result: Accuracy: 88%, <E> = -1.5.", ",Accuracy,<E>", ",88,-1.5" },
    { "{\"loss\": 0.5, \"name\": \"x\"}", ",loss", ",0.5" },
    { "(β=2) E(0) = 3", ",β,E(0)", ",2,3" },
    { "loss=1 loss=2 state=3", ",loss,loss_2,state_2", ",1,2,3" },
    { "train loss=1 test loss=2", ",train_loss,test_loss", ",1,2" },
    { "The mean energy: 4.2 eV gap = 3 at step=5", ",mean_energy,gap,step", ",4.2,3,5" },
    { "Epoch 3 loss=0.2", ",loss", ",0.2" },
    { "[1] 0.53", ",answer", ",0.53" },
    { "[13]  1.5 NaN", ",answer,answer_2", ",1.5,NaN" },
    { "[1] \"rate = 2\"", ",rate", ",2" },
    { "-nan", ",answer", ",nan" },
    { "loss: nan, low = -inf, Status: information", ",loss,low", ",nan,-inf" },
    /* A part of a number must not pass for the number. */
    { "n = 1,234 m=0.12… k=3k", ",n,m,k", ",\"1,234\",0.12…,3k" },
    { "n = 1 234 567 m=1'234", ",n,m", ",1 234 567,1'234" },
    { "E = 1.5 × 10^3 eV, F = 1.5 x 10^-3, G = 2 e-3", ",E,F,G", ",1.5 × 10^3,1.5 x 10^-3,2 e-3" },
    { "pi = 4 * 785 / 1000, z = 2 + 3i", ",pi,z", ",4 * 785 / 1000,2 + 3i" },
    { "E = 5 Ha steps = 3", ",E,steps", ",5,3" },
    { "t = 1 min 30 s", ",t", ",1 min 30 s" },
    { "Result: 3 / 4", "", "" },
    { "E = 4.2 +/- 0.1 a=1 2b=3 x2=4", ",E,a,2b,x2", ",4.2,1,3,4" },
    { "loss: 0.31 - top: 0.88 - 2s/epoch", ",loss,top", ",0.31,0.88" },
    { "loss=-nan", ",loss", ",nan" },
    { "done at 2027-01-04T12:30:45, 12:30", "", "" },
    { "Warning: 3 == 3 is odd: yes", ",Warning", ",3" },
    { "finished", "", "" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = format_task (NULL, cases[i].line);
      g_autofree char *header = g_strconcat ("task,value,state", cases[i].names, ",time_s,", NULL);
      g_autofree char *row = g_strconcat ("\n7,7,done", cases[i].cells, ",0.000,", NULL);

      if (!g_str_has_prefix (text, header) || !strstr (text, row))
        g_error ("'%s' gives:\n%s", cases[i].line, text);
    }
}

static void
test_units (void)
{
  static const struct
  {
    const char *first;
    const char *second;
    const char *cells; /* the answer and the unit of both rows */
  } cases[] = {
    { "t = 900 ms", "t = 1.2 s", "900 ms 1200 ms" },
    { "t = 3 km h-1", "t = 5 m s^-1", "3 km h-1 5 m s^-1" },
    { "1.2 s", "900ms", "1.2 s 0.9 s" },
    { "Time (ms): 900", "Time (s) = 2", "900 ms 2000 ms" },
    { "1.5 Ha", "2 Ry", "1.5 Ha 2 Ry" },
    { "cost = 5 $", "cost = 6 €", "5 $ 6 €" },
    { "t: 2 min.", "t: 30 s, done", "2 min 0.5 min" },
    { "m = 1 GiB", "m = 512 MiB", "1 GiB 0.5 GiB" },
    { "E = 4.2 +/- 0.1 eV", "E = 1 (keV)", "4.2 eV 1000 eV" },
    { "E = 4 kcal/mol", "E = 5 kJ/mol", "4 kcal/mol 5 kJ/mol" },
    { "x = 3 m", "x = 3 s", "3 m 3 s" },
    { "x = 88%", "x = 0.9 in all", "88 % 0.9 " },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfJobTable) csv = new_table (FALSE);

      inf_job_table_add_task (csv, &(InfArrayTaskView){ 1, .answer = cases[i].first });
      inf_job_table_add_task (csv, &(InfArrayTaskView){ 2, .answer = cases[i].second });
      g_autofree char *text = finish (csv);
      g_autoptr (GRegex) row
          = g_regex_new ("^\\d,\\d,queued,([^,]*),.*,(.*)\\n", G_REGEX_MULTILINE, 0, NULL);
      g_autofree char *cells
          = g_regex_replace (row, strchr (text, '\n') + 1, -1, 0, " \\1 \\2", 0, NULL);

      g_assert_nonnull (strstr (text, "_unit\n"));
      g_assert_cmpstr (cells + 1, ==, cases[i].cells);
    }
}

static void
test_reported_unit (void)
{
  static const char *const cases[][2] = { { "@infinity answer 900 ms\n", "900 ms" },
                                          { "@infinity answer 6 Sum of 3\n", "6" },
                                          { "@infinity answer 7 A prime\n", "7" } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfTaskLines) lines = inf_task_lines_new ();

      inf_task_lines_add (lines, cases[i][0], strlen (cases[i][0]), FALSE);
      g_autofree char *answer = inf_task_lines_finish (lines, 0);
      g_assert_cmpstr (answer, ==, cases[i][1]);
    }
}

static void
test_own_value_is_no_name (void)
{
  g_autofree char *text = format_task ("Alice", "Alice score=5");
  g_autofree char *in_path = format_task ("in/Alice.csv", "Alice score=5");
  g_autofree char *in_word = format_task ("latest.csv", "test score=5");

  g_assert_true (g_str_has_prefix (text, "task,value,state,score,"));
  g_assert_true (g_str_has_prefix (in_path, "task,value,state,score,"));
  g_assert_true (g_str_has_prefix (in_word, "task,value,state,test_score,"));
}

static void
test_overwritten_line (void)
{
  static const char *const outputs[] = { "loss=0.9\rloss=0.25\r", "\rloss=0.9\rloss=0.25\n",
                                         "loss=0.9\r\nloss=0.25\r\n", "loss=0.9\rloss=0.25" };

  for (guint i = 0; i < G_N_ELEMENTS (outputs); i++)
    {
      InfTaskLines *lines = inf_task_lines_new ();

      inf_task_lines_add (lines, outputs[i], strlen (outputs[i]), FALSE);
      g_autofree char *answer = inf_task_lines_finish (lines, 0);
      g_assert_cmpstr (answer, ==, "loss=0.25");
      inf_task_lines_free (lines);
    }
}

static void
test_words (void)
{
  static const struct
  {
    const char *line;
    const char *start;
  } cases[] = {
    { "0.1\t-5", "task,value,value_1,value_2,state,time_s,host\n7,0.1 -5,0.1,-5,done" },
    { "1,, 3", "task,value,value_1,value_2,value_3,state,time_s,host\n7,\"1,, 3\",1,,3,done" },
    { "x n=2 --rate -0.1",
      "task,value,value_1,n,rate,state,time_s,host\n7,x n=2 --rate -0.1,x,2,-0.1," },
    { "1 -abc", "task,value,value_1,value_2,state,time_s,host\n7,1 -abc,1,'-abc,done" },
    { "0.5", "task,value,state,time_s,host\n7,0.5,done" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = format_task (cases[i].line, NULL);

      if (!g_str_has_prefix (text, cases[i].start))
        g_error ("'%s' gives:\n%s", cases[i].line, text);
    }
}

static void
test_no_formulas (void)
{
  static const struct
  {
    const char *line;
    const char *cell;
  } cases[] = {
    { "=1+1", ",'=1+1\n" },
    { "\t\r +A1", ",'+A1\n" },
    { "-2+3", ",'-2+3\n" },
    { "@SUM(A1)", ",'@SUM(A1)\n" },
    { "＝A1", ",'＝A1\n" },
    { "x;\u00a0=A1", ",\"x;'\u00a0=A1\"\n" },
    { "x;=A1; \"-A1", ",\"x;'=A1;' \"\"-A1\"\n" },
    { "x\n=A1\033[2J", ",x =A1 [2J\n" },
    { "x=-A1", ",done,'-A1," },
    { "+A1=3", ",state,'+A1," },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = format_task (NULL, cases[i].line);

      if (!strstr (text, cases[i].cell))
        g_error ("'%s' gives:\n%s", cases[i].line, text);
    }
}

static void
test_columns_are_bounded (void)
{
  g_autoptr (InfJobTable) csv = new_table (FALSE);

  for (guint i = 0; i < 1000; i++)
    {
      g_autofree char *line = g_strdup_printf ("name%u=1", i);

      inf_job_table_add_task (
          csv, &(InfArrayTaskView){ i, .state = INF_ARRAY_TASK_DONE, .answer = line });
    }
  g_autofree char *text = finish (csv);
  g_assert_nonnull (strstr (text, ",name15,time_s,host,output\n"));
  g_assert_true (g_str_has_suffix (text, ",name999=1\n"));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/task-csv/rows", test_rows);
  g_test_add_func ("/task-csv/answers", test_answers);
  g_test_add_func ("/task-csv/units", test_units);
  g_test_add_func ("/task-csv/reported-unit", test_reported_unit);
  g_test_add_func ("/task-csv/own-value-is-no-name", test_own_value_is_no_name);
  g_test_add_func ("/task-csv/overwritten-line", test_overwritten_line);
  g_test_add_func ("/task-csv/words", test_words);
  g_test_add_func ("/task-csv/no-formulas", test_no_formulas);
  g_test_add_func ("/task-csv/columns-are-bounded", test_columns_are_bounded);
  return g_test_run ();
}
