#include "tests/cli/inf-cli-run.h"
#include "tests/cli/inf-fake-node.h"

#include "common/inf-error.h"

#include <json-glib/json-glib.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

typedef struct
{
  char *dir;
  char *numbers;
  InfFakeNode *fake;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_cli_make_state_dir ();
  fixture->numbers = g_build_filename (fixture->dir, "numbers.txt", NULL);
  g_assert_true (g_file_set_contents (fixture->numbers, "1 2\n", -1, NULL));
  fixture->fake = inf_fake_node_new (fixture->dir);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_fake_node_free (fixture->fake);
  g_free (fixture->numbers);
  inf_cli_remove_state_dir (fixture->dir);
}

static void
run_to_the_end (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "running", "'progress': <0.25>");
  inf_fake_node_log (fake, "adding\n", 7);
  inf_fake_node_set_state (fake, "running", "'progress': <0.5>");
  inf_fake_node_log (fake, "sum is 3\n", 9);
  inf_fake_node_set_state (fake, "done",
                           "'exit-status': <0>, 'progress': <1.0>, 'result': <'/out/sum-1'>, "
                           "'output-folders': <['/out/sum-1']>, 'output-folder-count': <uint32 1>");
}

static void
test_success (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;
  g_autofree char *spec = NULL, *inputs = NULL;

  fixture->fake->on_submitted = run_to_the_end;
  run = inf_cli_run (fixture->dir, "run", "--nodes", "2", "taskadd", "--input", fixture->numbers,
                     NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (run->out->str, ==, "adding\nsum is 3\n");
  g_assert_cmpstr (run->err->str, ==,
                   "Running on oak and elm, at 0.004 credits per second.\n"
                   "Job sum-1 finished after 2 s and cost 1.5 credits.\n"
                   "Output files are in /out/sum-1\n");
  spec = g_variant_print (fixture->fake->spec, FALSE);
  inputs = g_strdup_printf ("'inputs': <[('numbers.txt', '%s')]>", fixture->numbers);
  inf_cli_assert_contains (spec, inputs);
  inf_cli_assert_contains (spec, "'args': <['--input', 'numbers.txt']>");
  inf_cli_assert_contains (spec, "'nodes': <uint32 2>");
}

static void
fail_tasks (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "failed",
                           "'cause': <{'code': <'tasks-failed'>}>, 'slurm-job-id': <'42'>,"
                           " 'reason': <'3 of 9 tasks did not succeed'>,"
                           " 'remedy': <{'code': <'fix'>, 'retry': <true>}>,"
                           " 'array': <{'tasks': <@u 9>, 'done': <@u 6>, 'failed': <@u 3>}>");
}

static void
test_array (Fixture *fixture, gconstpointer data)
{
  const char *dir = fixture->dir;

  fixture->fake->on_submitted = fail_tasks;
  g_autoptr (InfCliRun) run = inf_cli_run (dir, "run", "-a", "1-9", "true", NULL);
  inf_cli_assert_contains (run->err->str,
                           ": 3 of 9 tasks did not succeed.\n"
                           "hint: fix the cause, and then run 'infinity job retry sum-1'\n");
  g_assert_cmpint (run->status, ==, 123);

  g_autoptr (InfCliRun) show = inf_cli_run (dir, "job", "show", "sum-1", NULL);
  inf_cli_assert_contains (show->out->str, "6 of 9 done, 3 failed\n");
  g_autoptr (InfCliRun) tasks = inf_cli_run (dir, "job", "tasks", "sum-1", "--failed", "-q", NULL);
  g_assert_cmpstr (tasks->out->str, ==, "7\n8\n9\n");
  g_autoptr (InfCliRun) log = inf_cli_run (dir, "job", "log", "sum-1_8", NULL);
  g_assert_cmpstr (log->out->str, ==, "task 8\n");

  g_autoptr (InfCliRun) cancel
      = inf_cli_run (dir, "job", "cancel", "sum-1_3", "42_[1-5]", "sum_4", NULL);
  g_assert_cmpint (cancel->status, ==, 0);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "CancelTasks 3"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "CancelTasks [1-5]"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Cancel sum_4"));
}

static void
test_quiet (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = run_to_the_end;
  run = inf_cli_run (fixture->dir, "run", "--quiet", "true", "--", "-q", NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (run->out->str, ==, "adding\nsum is 3\n");
  g_assert_cmpstr (run->err->str, ==, "Output files are in /out/sum-1\n");
}

static void
finish_with_software (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "done",
                           "'exit-status': <0>, 'software': <{'description': <'lammps'>,"
                           " 'size-bytes': <@t 2048>, 'warnings': <['no libx.so']>}>");
}

static void
test_reports_software (Fixture *fixture, gconstpointer data)
{
  fixture->fake->on_submitted = finish_with_software;
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "run", "true", NULL);
  inf_cli_assert_contains (run->err->str, "Warning: no libx.so\n");
  g_autoptr (InfCliRun) quiet = inf_cli_run (fixture->dir, "submit", "-q", "true", NULL);
  g_assert_cmpstr (quiet->err->str, ==, "Warning: no libx.so\n");
  g_autoptr (InfCliRun) task = inf_cli_run (fixture->dir, "run", "taskadd", NULL);
  g_assert_cmpint (task->status, ==, 0);
  g_assert_null (strstr (task->err->str, "libx"));
}

static void
test_dry_run (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "run", "--dry-run", "true", NULL);

  g_assert_cmpint (run->status, ==, 0);
  inf_cli_assert_contains (run->out->str, "\nlammps ");
  inf_cli_assert_contains (run->out->str, "\nPATH=/usr/bin\n");
  inf_cli_assert_contains (run->out->str, "\n/data/in.melt ");
  inf_cli_assert_contains (run->err->str, "Would run on oak");
  inf_cli_assert_contains (run->err->str, "at most 14.4 credits in total.\nSoftware: lammps");
  g_assert_false (inf_fake_node_was_called (fixture->fake, "Submit"));
}

static void
test_json (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;
  g_autoptr (JsonNode) node = NULL;

  fixture->fake->on_submitted = run_to_the_end;
  run = inf_cli_run (fixture->dir, "run", "--json", "true", NULL);
  node = json_from_string (run->out->str, NULL);
  g_assert_nonnull (node);
  g_assert_cmpstr (json_object_get_string_member (json_node_get_object (node), "state"), ==,
                   "done");
  inf_cli_assert_contains (run->err->str, "sum is 3\n");
}

/* All arguments after the program are passed to it. */
static void
test_arguments_are_passed_on (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;
  g_autofree char *spec = NULL;

  fixture->fake->on_submitted = run_to_the_end;
  run = inf_cli_run (fixture->dir, "run", "-N", "3", "true", "--nodes", "9", "-q", "--", "--json",
                     "--input", "x", NULL);
  g_assert_cmpint (run->status, ==, 0);
  spec = g_variant_print (fixture->fake->spec, FALSE);
  inf_cli_assert_contains (spec,
                           "'args': <['--nodes', '9', '-q', '--', '--json', '--input', 'x']>");
  inf_cli_assert_contains (spec, "'nodes': <uint32 3>");
}

static gboolean
has_input (gpointer user_data)
{
  InfFakeNode *fake = user_data;

  return g_str_has_suffix (fake->input->str, "[end]");
}

static void
test_stdin_is_forwarded (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "run", "true", NULL };
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = run_to_the_end;
  run = inf_cli_run_start_with_input (fixture->dir, "one\ntwo", arguments);
  inf_cli_run_wait (run);
  inf_cli_run_wait_for (run, has_input, fixture->fake);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (fixture->fake->input->str, ==, "[needed]one\ntwo[end]");
}

static void
log_bytes (InfFakeNode *fake)
{
  static const char bytes[] = "a\0b\xff\x1b[2J\r";

  inf_fake_node_log (fake, bytes, sizeof bytes - 1);
  inf_fake_node_set_state (fake, "done", "");
}

static void
test_log_is_copied_byte_by_byte (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = log_bytes;
  run = inf_cli_run (fixture->dir, "run", "true", NULL);
  g_assert_cmpmem (run->out->str, run->out->len, "a\0b\xff\x1b[2J\r", 9);
}

static void
log_much (InfFakeNode *fake)
{
  static char part[300000];

  memset (part, 'x', sizeof part);
  inf_fake_node_set_state (fake, "running", "");
  inf_fake_node_log (fake, part, sizeof part);
  inf_fake_node_set_state (fake, "done", "");
  /* Output that arrives after the final state is still printed. */
  inf_fake_node_log (fake, "end\n", 4);
}

static void
test_log_is_copied_to_its_end (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = log_much;
  run = inf_cli_run (fixture->dir, "run", "true", NULL);
  g_assert_cmpuint (run->out->len, ==, 300004);
  g_assert_true (g_str_has_suffix (run->out->str, "xend\n"));
}

static void
test_terminal_gets_no_control_characters (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "run", "true", NULL };
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = log_bytes;
  run = inf_cli_run_start_on_terminal (fixture->dir, 60, NULL, arguments);
  inf_cli_run_wait (run);
  inf_cli_assert_contains (run->out->str, "a␀b\uFFFD\r\r\n");
  g_assert_null (strstr (run->out->str, "\x1b[2J"));
}

/* The expected exit status for each way in which a job can fail. */
typedef struct
{
  const char *name;
  const char *state;
  const char *more;
  int status;
} End;

static const End ends[] = {
  { "failed", "failed", "'cause': <{'code': <'exited'>, 'status': <1>}>, 'reason': <'it crashed'>",
    1 },
  { "killed", "failed", "'cause': <{'code': <'killed'>, 'signal': <11>}>, 'reason': <'it crashed'>",
    139 },
  { "exited-with-130", "failed",
    "'cause': <{'code': <'exited'>, 'status': <130>}>, 'reason': <'x'>", 130 },
  { "killed-by-sigint", "failed", "'cause': <{'code': <'killed'>, 'signal': <2>}>, 'reason': <'x'>",
    130 },
  { "hosts", "failed", "'failure': <'NoHosts'>, 'reason': <'none match'>", 125 },
  { "credits", "failed", "'failure': <'NoCredits'>, 'reason': <'spent'>", 125 },
  { "host-lost", "failed", "'failure': <'JobFailed'>, 'exit-status': <1>, 'reason': <'x'>", 125 },
  { "cancelled", "cancelled", "'failure': <'Cancelled'>, 'exit-status': <-1>, 'reason': <'x'>",
    125 },
};

static const End *current_end;

static void
end_so (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, current_end->state, current_end->more);
}

static void
test_end (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;
  g_autoptr (InfCliRun) quiet = NULL;
  g_autoptr (InfCliRun) wait = NULL;
  g_autofree char *said = NULL;

  current_end = data;
  said = g_strdup_printf ("Job sum-1 %s after 2 s and cost 1.5 credits:",
                          g_str_equal (current_end->state, "failed") ? "failed" : "was cancelled");
  fixture->fake->on_submitted = end_so;
  run = inf_cli_run (fixture->dir, "run", "true", NULL);
  g_assert_cmpint (run->status, ==, current_end->status);
  inf_cli_assert_contains (run->err->str, said);
  quiet = inf_cli_run (fixture->dir, "run", "--quiet", "true", NULL);
  g_assert_cmpint (quiet->status, ==, current_end->status);
  inf_cli_assert_contains (quiet->err->str, said);
  wait = inf_cli_run (fixture->dir, "job", "wait", "sum-1", NULL);
  g_assert_cmpint (wait->status, ==, current_end->status);
}

static void
test_impossible_plan (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL, waiting = NULL;

  inf_fake_node_take (
      &fixture->fake->plan,
      g_variant_new_parsed ("{'possible': <false>, 'reason': <'4 hosts wanted, 2 there'>,"
                            " 'time-limit-us': <@t 3600000000>}"));
  run = inf_cli_run (fixture->dir, "run", "true", NULL);
  g_assert_cmpint (run->status, ==, 125);
  g_assert_cmpstr (run->err->str, ==, "infinity: 4 hosts wanted, 2 there\n");
  g_assert_false (inf_fake_node_was_called (fixture->fake, "Submit"));

  fixture->fake->on_submitted = run_to_the_end;
  waiting = inf_cli_run (fixture->dir, "run", "--wait", "true", NULL);
  g_assert_cmpint (waiting->status, ==, 0);
  inf_cli_assert_contains (waiting->err->str, "Running on oak and elm");
}

static void
test_missing_input (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run
      = inf_cli_run (fixture->dir, "run", "taskadd", "--input", "/nowhere/numbers.txt", NULL);

  g_assert_cmpint (run->status, ==, 125);
  inf_cli_assert_contains (run->err->str, "/nowhere/numbers.txt': No such file");
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
}

static void
test_submit (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "submit", "-q", "true", NULL);
  g_autofree char *spec = g_variant_print (fixture->fake->spec, FALSE);

  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (run->out->str, ==, "jobid234567\n");
  g_assert_cmpstr (run->err->str, ==, "");
  inf_cli_assert_contains (spec, "'wait-for-hosts': <true>");
  inf_cli_assert_contains (spec, "'max-cost-ucredits': <uint64 14400000>");
}

static void
start_running (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "running", "'progress': <0.25>");
  inf_fake_node_log (fake, "adding\n", 7);
}

static gboolean
has_output (gpointer user_data)
{
  InfCliRun *run = user_data;

  return strstr (run->out->str, "adding") != NULL;
}

static gboolean
is_cancelling (gpointer user_data)
{
  InfFakeNode *fake = user_data;

  return inf_fake_node_was_called (fake, "Cancel jobid234567");
}

static InfCliRun *
start_and_wait_for_output (Fixture *fixture)
{
  const char *const arguments[] = { "run", "true", NULL };
  InfCliRun *run;

  fixture->fake->on_submitted = start_running;
  run = inf_cli_run_start (fixture->dir, arguments);
  inf_cli_run_wait_for (run, has_output, run);
  return run;
}

static void
report_progress (InfFakeNode *fake)
{
  const char *const parts[] = { "@infin", "ity progress 0.5 adding\none\n@infinity",
                                "-like\n two @infinity x\n@infinity summary sum is 3\n@inf" };

  for (guint i = 0; i < G_N_ELEMENTS (parts); i++)
    inf_fake_node_log (fake, parts[i], strlen (parts[i]));
  inf_fake_node_set_state (fake, "done", "'summary': <'sum is 3'>");
}

static void
test_terminal_gets_no_reports (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "run", "-q", "true", NULL };
  g_autoptr (InfCliRun) terminal = NULL, pipe = NULL;

  fixture->fake->on_submitted = report_progress;
  terminal = inf_cli_run_start_on_terminal (fixture->dir, 60, NULL, arguments);
  inf_cli_run_wait (terminal);
  g_assert_cmpstr (terminal->out->str, ==, "one\r\n@infinity-like\r\n two @infinity x\r\n@inf\r\n");
  pipe = inf_cli_run (fixture->dir, "job", "log", "sum-1", NULL);
  g_assert_true (g_str_has_prefix (pipe->out->str, "@infinity progress 0.5 adding\none\n"));
}

/* Ctrl+D ends the input. */
static void
test_terminal_is_read (Fixture *fixture, gconstpointer data)
{
  static const char keys[] = "one\ntwo\n\x04";
  const char *const arguments[] = { "run", "-q", "true", NULL };
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = start_running;
  run = inf_cli_run_start_on_terminal (fixture->dir, 60, NULL, arguments);
  inf_cli_run_wait_for (run, has_output, run);
  g_assert_cmpint (write (run->terminal, keys, sizeof keys - 1), ==, sizeof keys - 1);
  inf_cli_run_wait_for (run, has_input, fixture->fake);
  g_assert_cmpstr (fixture->fake->input->str, ==, "one\ntwo\n[end]");
  inf_fake_node_set_state (fixture->fake, "done", "");
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 0);
}

/* The job's output erases an earlier bar, so only one that follows the output counts. */
static gboolean
has_bar (gpointer user_data)
{
  InfCliRun *run = user_data;
  const char *output = strstr (run->out->str, "adding");

  return output && strstr (output, "Running [#####...............]  25%");
}

static void
test_terminal_gets_a_bar (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "run", "true", NULL };
  gboolean has_color = data == NULL;
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = start_running;
  run = inf_cli_run_start_on_terminal (fixture->dir, 80, data, arguments);
  inf_cli_run_wait_for (run, has_bar, run);
  inf_fake_node_set_state (fixture->fake, "done", "");
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpint (strstr (run->out->str, "\x1b[1m") != NULL, ==, has_color);
  /* The status line is erased before the next message. */
  inf_cli_assert_contains (run->out->str, "\r\x1b[KJob sum-1 finished");
}

static gboolean
has_transfer (gpointer user_data)
{
  InfCliRun *run = user_data;

  return strstr (run->out->str, "\r\x1b[KSending files  to elm: 100 MB of 800 M…") != NULL;
}

static void
start_staging (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "staging",
                           "'progress-text': <'files to elm: 100 MB of 800 MB, 9 MB/s'>");
}

static void
test_status_line_fits (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "run", "true", NULL };
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = start_staging;
  run = inf_cli_run_start_on_terminal (fixture->dir, 40, "1", arguments);
  inf_cli_run_wait_for (run, has_transfer, run);
}

static void
start_line (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "running", "");
  inf_fake_node_log (fake, "adding", 6);
}

static void
test_incomplete_line_is_preserved (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "run", "true", NULL };
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = start_line;
  run = inf_cli_run_start_on_terminal (fixture->dir, 60, "1", arguments);
  inf_cli_run_wait_for (run, has_output, run);
  inf_fake_node_set_state (fixture->fake, "running", "'progress': <0.5>");
  inf_fake_node_set_state (
      fixture->fake, "planning",
      "'attempt': <@u 2>, 'restart-cause': <{'code': <'host-died'>, 'host': <'elm'>}>");
  inf_fake_node_set_state (fixture->fake, "done", "");
  inf_cli_run_wait (run);
  inf_cli_assert_contains (run->out->str, "\r\x1b[Kadding\r\nHost elm died");
}

static void
test_signals_cancel (Fixture *fixture, gconstpointer data)
{
  int number = GPOINTER_TO_INT (data);
  g_autoptr (InfCliRun) run = start_and_wait_for_output (fixture);

  g_subprocess_send_signal (run->process, number);
  inf_cli_run_wait (run);
  g_assert_true (is_cancelling (fixture->fake));
  g_assert_cmpint (run->status, ==, -number);
  inf_cli_assert_contains (run->err->str, "Cancelling the job");
  inf_cli_assert_contains (run->err->str, "Job sum-1 was cancelled");
}

static void
test_second_signal_exits (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->ignores_cancel = TRUE;
  run = start_and_wait_for_output (fixture);
  g_subprocess_send_signal (run->process, SIGINT);
  inf_cli_run_wait_for (run, is_cancelling, fixture->fake);
  g_assert_cmpuint (run->n_open, >, 0);
  g_subprocess_send_signal (run->process, SIGINT);
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, -SIGINT);
}

/* Ctrl+C signals the whole process group. Bash continues if its command then exits normally. */
static void
test_interrupt_ends_a_shell_loop (Fixture *fixture, gconstpointer data)
{
  fixture->fake->on_submitted = start_running;
  g_autoptr (InfCliRun) shell = inf_cli_run_start_script (
      fixture->dir, "for i in 1 2; do \"$INFINITY_PROGRAM\" run true; exit; done");

  inf_cli_run_wait_for (shell, has_output, shell);
  g_assert_cmpint (write (shell->terminal, "\003", 1), ==, 1);
  inf_cli_run_wait (shell);
  g_assert_true (is_cancelling (fixture->fake));
  g_assert_cmpint (shell->status, ==, -SIGINT);
}

/* In `infinity run … | head`, closing the pipe cancels the job. */
static void
test_closed_pipe_cancels (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "run", "true", NULL };
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_submitted = start_running;
  run = inf_cli_run_start_unread (fixture->dir, arguments);
  inf_cli_run_wait (run);
  g_assert_true (is_cancelling (fixture->fake));
  g_assert_true (g_subprocess_get_if_signaled (run->process));
  g_assert_cmpint (g_subprocess_get_term_sig (run->process), ==, SIGPIPE);
}

static void
test_daemon_exit (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = start_and_wait_for_output (fixture);

  g_dbus_server_stop (fixture->fake->server);
  inf_fake_node_hang_up (fixture->fake);
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 125);
  inf_cli_assert_contains (run->err->str, "infinity job wait jobid234567");
}

static void
test_refused_submission (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->failure = g_error_new_literal (INF_ERROR, INF_ERROR_NO_CREDITS,
                                                "the balance is 1, 14.4 may be needed");
  run = inf_cli_run (fixture->dir, "run", "true", NULL);
  g_assert_cmpint (run->status, ==, 125);
  g_assert_cmpstr (run->err->str, ==, "infinity: the balance is 1, 14.4 may be needed\n");
}

static void
test_job_log (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) now = NULL, followed = NULL;

  run_to_the_end (fixture->fake);
  now = inf_cli_run (fixture->dir, "job", "log", "sum-1", NULL);
  g_assert_cmpint (now->status, ==, 0);
  g_assert_cmpstr (now->out->str, ==, "adding\nsum is 3\n");
  followed = inf_cli_run (fixture->dir, "job", "log", "--follow", "sum-1", NULL);
  g_assert_cmpint (followed->status, ==, 0);
  g_assert_cmpstr (followed->out->str, ==, "adding\nsum is 3\n");
}

static void
log_to_both_streams (InfFakeNode *fake)
{
  g_autofree char *lines = g_strnfill (200000, '\n');

  inf_fake_node_log (fake, "out ", 4);
  inf_fake_node_switch_stream (fake);
  inf_fake_node_log (fake, "error\n", 6);
  inf_fake_node_switch_stream (fake);
  inf_fake_node_log (fake, lines, strlen (lines));
  inf_fake_node_log (fake, "@infinity summary x\na@infinity b", 32);
  inf_fake_node_switch_stream (fake);
  inf_fake_node_set_state (fake, "done", "");
}

static void
test_streams_stay_apart (Fixture *fixture, gconstpointer data)
{
  fixture->fake->on_submitted = log_to_both_streams;
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "run", "--quiet", "taskadd", NULL);

  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (run->err->str, ==, "error\n");
  g_assert_cmpuint (run->out->len, ==, 4 + 200000 + 12);
  g_assert_true (g_str_has_suffix (run->out->str, "\na@infinity b"));
}

static void
test_follow_prints_new_output (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "job", "log", "-f", "sum-1", NULL };
  g_autoptr (InfCliRun) run = NULL;

  start_running (fixture->fake);
  run = inf_cli_run_start (fixture->dir, arguments);
  inf_cli_run_wait_for (run, has_output, run);
  inf_fake_node_log (fixture->fake, "more\n", 5);
  inf_fake_node_set_state (fixture->fake, "done", "");
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (run->out->str, ==, "adding\nmore\n");
}

static void
test_interrupted_follower_leaves_the_job (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "job", "log", "-f", "sum-1", NULL };
  g_autoptr (InfCliRun) run = NULL;

  start_running (fixture->fake);
  run = inf_cli_run_start (fixture->dir, arguments);
  inf_cli_run_wait_for (run, has_output, run);
  g_subprocess_send_signal (run->process, SIGINT);
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, -SIGINT);
  g_assert_false (is_cancelling (fixture->fake));
}

static void
test_unknown_job (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "job", "wait", "nobody", NULL);

  g_assert_cmpint (run->status, ==, 125);
  g_assert_cmpstr (run->err->str, ==, "infinity: no job “nobody”\n");
}

/* Writes a job file with @entries into the folder "case", next to the input "mesh.dat". */
static char *
write_job_file (Fixture *fixture, const char *entries)
{
  g_autofree char *folder = g_build_filename (fixture->dir, "case", NULL);
  g_autofree char *mesh = g_build_filename (folder, "mesh.dat", NULL);
  const char *program = g_str_has_prefix (entries, "Program=") ? "" : "Program=true\n";
  g_autofree char *text = g_strconcat ("[Infinity Job]\nVersion=1\n", program, entries, NULL);
  char *path = g_build_filename (folder, "my.infinity-job", NULL);

  g_assert_cmpint (g_mkdir_with_parents (folder, 0700), ==, 0);
  g_assert_true (g_file_set_contents (mesh, "", -1, NULL));
  g_assert_true (g_file_set_contents (path, text, -1, NULL));
  fixture->fake->on_submitted = run_to_the_end;
  return path;
}

static void
test_job_file (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = write_job_file (
      fixture, "Nodes=4\nSlots=2\nEnvironment=A=1;B=2;\nSaveTo=out\n[Input 1]\nPath=mesh.dat\n");
  g_autoptr (InfCliRun) run
      = inf_cli_run (fixture->dir, data, "-N", "3", "--env", "A=5", path, NULL);
  g_autofree char *input = g_strdup_printf ("[('mesh.dat', '%s/case/mesh.dat')]", fixture->dir);

  g_assert_cmpint (run->status, ==, 0);
  g_autofree char *spec = g_variant_print (fixture->fake->spec, FALSE);
  inf_cli_assert_contains (spec, input);
  inf_cli_assert_contains (spec, "/case/out'>");
  inf_cli_assert_contains (spec, "'nodes': <uint32 3>");
  inf_cli_assert_contains (spec, "'slots': <uint32 2>");
  inf_cli_assert_contains (spec, "'env': <['B=2', 'A=5']>");
  inf_cli_assert_contains (spec, "'script-variables': <['B']>");
  inf_cli_assert_contains (spec, "/case/my.infinity-job'>");
  g_assert_null (strstr (spec, "own-paths"));
}

static void
test_job_file_of_a_task (Fixture *fixture, gconstpointer data)
{
  /* There are no arguments. */
  g_autofree char *path = write_job_file (fixture, "Program=taskadd\n[Input 1]\nPath=mesh.dat\n");
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "run", path, NULL);

  g_assert_cmpint (run->status, ==, 0);
}

static void
test_job_file_is_refused (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[][2] = {
    { "Nodez=4\n", "my.infinity-job': Line 4: Unknown entry “Nodez”" },
    { "[Input 1]\nPath=missing\n", "/case/missing': No such file" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = write_job_file (fixture, cases[i][0]);
      g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "run", "-q", path, NULL);

      g_assert_cmpint (run->status, ==, 125);
      inf_cli_assert_contains (run->err->str, cases[i][1]);
    }
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
}

/* Runs @script with the program as $0. @ret_err: (out): its standard error */
static int
run_script (Fixture *fixture, const char *script, char **ret_err)
{
  g_autofree char *program = g_strdup (g_getenv ("INFINITY_PROGRAM"));
  g_autofree char *command = g_strconcat ("cd \"$INFINITY_HOME\" && ", script, NULL);

  g_setenv ("INFINITY_PROGRAM", "/bin/sh", TRUE);
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "-c", command, program, NULL);
  g_setenv ("INFINITY_PROGRAM", program, TRUE);
  *ret_err = g_strdup (run->err->str);
  return run->status;
}

static void
test_closed_output (Fixture *fixture, gconstpointer data)
{
  g_autofree char *err = NULL;

  fixture->fake->on_submitted = run_to_the_end;
  g_assert_cmpint (run_script (fixture, "\"$0\" run -q true >&-", &err), ==, 125);
  inf_cli_assert_contains (err, "Bad file descriptor");
}

static void
test_directory_is_not_utf8 (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[] = { "--to . true", "--input . true", "./program" };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *err = NULL;
      g_autofree char *script = g_strconcat (
          "mkdir -p '\xff'; cd '\xff'; ln -sf /bin/true program; \"$0\" run ", cases[i], NULL);

      g_assert_cmpint (run_script (fixture, script, &err), >=, 125);
      inf_cli_assert_contains (err, "is not valid UTF-8; rename");
    }
}

static void
test_job_file_has_own_paths (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path
      = write_job_file (fixture, "Outputs=a;\nWith=/usr/share;\n[Input 1]\nPath=mesh.dat\n");
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "run", "-i", fixture->numbers, "--with",
                                           "/usr/bin", "--to", fixture->dir, path, NULL);
  g_autofree char *own
      = g_strdup_printf ("'own-paths': <['%s', '%s', '/usr/bin']>", fixture->dir, fixture->numbers);

  g_assert_cmpint (run->status, ==, 0);
  g_autofree char *spec = g_variant_print (fixture->fake->spec, FALSE);
  inf_cli_assert_contains (spec, own);
  inf_cli_assert_contains (spec, "'script-outputs': <true>");
}

#define OFFERS                                                                                     \
  "{'path': <'/sw/env'>, 'kind': <'installation'>, 'all-projects': <true>},"                       \
  "{'path': <'/p/my key'>, 'kind': <'private'>},"                                                  \
  "{'path': <'BETAS'>, 'kind': <'variable'>, 'source': <'/p/sim.py'>},"                            \
  "{'path': <'/out'>, 'kind': <'destination'>},"                                                   \
  "{'path': <'/p/old'>, 'kind': <'private'>, 'approved': <true>, 'left-out': <true>}"

static gboolean
has_choice (gpointer user_data)
{
  return strstr (((InfCliRun *)user_data)->out->str, "[y/l/n]") != NULL;
}

static void
test_question_has_a_choice (Fixture *fixture, gconstpointer reply)
{
  const char *const arguments[] = { "submit", "-q", "true", NULL };
  gboolean leaves_out = g_str_equal (reply, "l\n");

  fixture->fake->offers = OFFERS;
  fixture->fake->on_submitted = run_to_the_end;
  g_autoptr (InfCliRun) run = inf_cli_run_start_on_terminal (fixture->dir, 100, NULL, arguments);
  inf_cli_run_wait_for (run, has_choice, run);
  inf_cli_assert_contains (run->out->str, "; for all projects\r\n* /p/my key ");
  inf_cli_assert_contains (run->out->str, "your variable, named in sim.py\r\n");
  g_assert_cmpint (write (run->terminal, reply, 2), ==, 2);
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Approve /sw/env"));
  g_assert_true (inf_fake_node_was_called (fixture->fake,
                                           leaves_out ? "Approve without BETAS" : "Approve BETAS"));
}

static void
test_refusal_names_one_command (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = write_job_file (fixture, "");
  g_autofree char *command = g_strdup_printf (
      "infinity places add --project %s --with /sw/env --leave-out '/p/my key' --leave-out BETAS "
      "--to /out\n",
      path);

  fixture->fake->offers = OFFERS;
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "submit", path, NULL);
  g_assert_cmpint (run->status, ==, 1);
  inf_cli_assert_contains (run->err->str, command);
  inf_cli_assert_contains (run->err->str, "replace --leave-out with --private");
  g_autoptr (InfCliRun) dry = inf_cli_run (fixture->dir, "submit", "--dry-run", path, NULL);
  inf_cli_assert_contains (dry->out->str, "LEFT OUT (1)\n  /p/old ");
}

#define ADD_WITH(name, data, function)                                                             \
  g_test_add ("/cli/run/" name, Fixture, data, set_up, function, tear_down)
#define ADD(name, function) ADD_WITH (name, NULL, function)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("success", test_success);
  ADD ("quiet", test_quiet);
  ADD ("reports-software", test_reports_software);
  ADD ("dry-run", test_dry_run);
  ADD ("json", test_json);
  ADD ("arguments-are-passed-on", test_arguments_are_passed_on);
  ADD ("stdin-is-forwarded", test_stdin_is_forwarded);
  ADD ("log-is-copied-byte-by-byte", test_log_is_copied_byte_by_byte);
  ADD ("log-is-copied-to-its-end", test_log_is_copied_to_its_end);
  ADD ("terminal-gets-no-control-characters", test_terminal_gets_no_control_characters);
  ADD ("terminal-gets-no-reports", test_terminal_gets_no_reports);
  ADD ("terminal-is-read", test_terminal_is_read);
  ADD ("status-line-fits", test_status_line_fits);
  ADD ("incomplete-line-is-preserved", test_incomplete_line_is_preserved);
  ADD ("terminal-gets-a-bar", test_terminal_gets_a_bar);
  ADD_WITH ("terminal-gets-no-color", "1", test_terminal_gets_a_bar);
  for (guint i = 0; i < G_N_ELEMENTS (ends); i++)
    {
      g_autofree char *path = g_strconcat ("/cli/run/end/", ends[i].name, NULL);
      g_test_add (path, Fixture, &ends[i], set_up, test_end, tear_down);
    }
  ADD ("impossible-plan", test_impossible_plan);
  ADD ("missing-input", test_missing_input);
  ADD ("submit", test_submit);
  ADD_WITH ("job-file/run", "run", test_job_file);
  ADD_WITH ("job-file/submit", "submit", test_job_file);
  ADD ("job-file/task", test_job_file_of_a_task);
  ADD ("job-file/refused", test_job_file_is_refused);
  ADD ("closed-output", test_closed_output);
  ADD ("directory-is-not-utf8", test_directory_is_not_utf8);
  ADD_WITH ("question/yes", "y\n", test_question_has_a_choice);
  ADD_WITH ("question/leave-out", "l\n", test_question_has_a_choice);
  ADD ("question/refusal", test_refusal_names_one_command);
  ADD ("job-file/own-paths", test_job_file_has_own_paths);
  ADD_WITH ("interrupt-cancels", GINT_TO_POINTER (SIGINT), test_signals_cancel);
  ADD ("interrupt-ends-a-shell-loop", test_interrupt_ends_a_shell_loop);
  ADD_WITH ("terminate-cancels", GINT_TO_POINTER (SIGTERM), test_signals_cancel);
  ADD_WITH ("hang-up-cancels", GINT_TO_POINTER (SIGHUP), test_signals_cancel);
  ADD ("second-signal-exits", test_second_signal_exits);
  ADD ("closed-pipe-cancels", test_closed_pipe_cancels);
  ADD ("daemon-exit", test_daemon_exit);
  ADD ("refused-submission", test_refused_submission);
  ADD ("streams-stay-apart", test_streams_stay_apart);
  ADD ("array", test_array);
  ADD ("job-log", test_job_log);
  ADD ("follow-prints-new-output", test_follow_prints_new_output);
  ADD ("interrupted-follower-leaves-the-job", test_interrupted_follower_leaves_the_job);
  ADD ("unknown-job", test_unknown_job);
  return g_test_run ();
}
