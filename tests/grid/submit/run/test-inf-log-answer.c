#include "grid/submit/run/inf-log-answer.h"

#include "common/inf-tree.h"
#include "grid/submit/run/inf-job-log.h"

#include <string.h>

static void
ignore_report (const InfProgressLine *line, gpointer user_data)
{
}

/* @pieces: standard output and standard error in turn; ends with %NULL */
static void
assert_answer (const char *const *pieces, guint64 start_bytes, const char *expected)
{
  g_autofree char *dir = g_dir_make_tmp ("log-answer-XXXXXX", NULL);
  g_autofree char *path = g_build_filename (dir, "job.log", NULL);
  InfJobLog *log = inf_job_log_open (path, ignore_report, NULL, NULL);

  for (guint i = 0; pieces[i]; i++)
    {
      g_autoptr (GBytes) bytes = g_bytes_new (pieces[i], strlen (pieces[i]));

      inf_job_log_add (log, bytes, i % 2 == 1);
    }
  inf_job_log_close (log);
  g_autofree char *answer = inf_log_answer_read (path, start_bytes);
  g_assert_cmpstr (answer, ==, expected);
  g_assert_true (inf_tree_remove (dir, NULL));
}

static void
test_ignores_errors (void)
{
  g_autofree char *noise = g_strnfill (100000, 'e');

  assert_answer ((const char *[]){ "x=1\nx=2\n", noise, NULL }, 0, "x=2");
  assert_answer ((const char *[]){ "x=1", "y=9\n", "23\n\n", "y=8\n", NULL }, 0, "x=123");
  assert_answer ((const char *[]){ "", "y=9\n", NULL }, 0, NULL);
}

static void
test_long_output (void)
{
  g_autofree char *digits = g_strnfill (100000, '1');

  assert_answer ((const char *[]){ digits, "", "\nx=2\n", NULL }, 0, "x=2");
  assert_answer ((const char *[]){ digits, NULL }, 0, NULL);
}

static void
test_earlier_attempt (void)
{
  assert_answer ((const char *[]){ "x=1\n", "retry\n", NULL }, 4, NULL);
  assert_answer ((const char *[]){ "x=1\n", "retry\n", "x=2\n", NULL }, 10, "x=2");
}

static void
test_missing_log (void)
{
  g_assert_null (inf_log_answer_read ("/nonexistent/job.log", 0));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/log-answer/ignores-errors", test_ignores_errors);
  g_test_add_func ("/log-answer/long-output", test_long_output);
  g_test_add_func ("/log-answer/earlier-attempt", test_earlier_attempt);
  g_test_add_func ("/log-answer/missing-log", test_missing_log);
  return g_test_run ();
}
