#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "tests/grid/runtime/sandbox/test-job.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define RUN_LINE WORDS ("sh", "-c", "{}")
#define WAIT "trap 'exit 0' TERM; echo waiting; sleep 1000 & wait"

typedef struct
{
  TestJob *job;
  TestRun *run;
  InfLaunchBatch batch;
  const char *output_file;
  int controls_fd;
  int log_fds[2];
} Fixture;

static int
open_fifo (Fixture *f, guint host, const char *suffix)
{
  g_autofree char *path = g_strconcat (test_job_get_dir (f->job, host), suffix, NULL);

  return open (path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
}

static void
set_up (Fixture *f, gconstpointer n_hosts)
{
  f->job = test_job_new (GPOINTER_TO_UINT (n_hosts), 1, NULL);
  f->controls_fd = open_fifo (f, 2, ".controls");
  f->log_fds[0] = open_fifo (f, 2, ".log");
  f->log_fds[1] = open_fifo (f, 1 + GPOINTER_TO_UINT (n_hosts), ".log");
  f->batch = (InfLaunchBatch){ .array_id = "500",
                               .limit_us = G_TIME_SPAN_DAY,
                               .task_limit_us = G_TIME_SPAN_HOUR,
                               .has_lines = TRUE };
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  close (f->controls_fd);
  close (f->log_fds[0]);
  close (f->log_fds[1]);
  test_job_free (f->job);
}

static void
begin (Fixture *f, const char *const *argv, const char *const *values)
{
  GString *text = g_string_new (NULL);

  for (guint i = 0; values[i]; i++)
    g_string_append_printf (text, "%u%c%s%c", i + 1, 0, values[i], 0);
  g_autoptr (GBytes) list = f->batch.list = g_string_free_to_bytes (text);
  g_autoptr (GBytes) controls = f->batch.controls
      = inf_launch_encode_controls (G_MAXINT, FALSE, NULL);
  f->run = test_job_begin_batch (f->job, &f->batch, f->output_file, argv);
}

/* In @pattern, output stands for itself, and the other records are in brackets, without times. */
static void
assert_report (Fixture *f, const char *pattern)
{
  g_autoptr (GString) found = g_string_new (NULL);
  g_autofree char *report = NULL;
  int status = test_run_end (f->run, &report);

  for (char *line = report, *end; (end = strchr (line, '\n')); line = end + 1)
    {
      char name[16];
      int number = 0;

      *end = '\0';
      if (sscanf (line, INF_BATCH_PREFIX "%15s %d", name, &number) < 1)
        continue;
      if (g_str_equal (name, "out") || g_str_equal (name, "err"))
        {
          /* The messages of Open MPI 5 end with a NUL. */
          g_string_append_printf (found, "%.*s", number, end + 1);
          end += number + 1;
        }
      else if (!g_str_equal (name, "wrote"))
        g_string_append_printf (found, strstr (name, "done") ? "[%s]" : "[%s %d]", name, number);
    }
  if (!g_pattern_match_simple (pattern, found->str))
    g_assert_cmpstr (found->str, ==, pattern);
  g_assert_true (status == 0 || !g_str_has_suffix (found->str, "[done]"));
}

static void
run_shell (Fixture *f, const char *code)
{
  g_assert_cmpint (test_job_run (f->job, 2, WORDS ("sh", "-ec", code), NULL), ==, 0);
}

static void
send_controls (Fixture *f, const char *line)
{
  g_assert_cmpint (write (f->controls_fd, line, strlen (line)), ==, strlen (line));
}

static void
interrupt (Fixture *f, guint host)
{
  test_run_wait_for_output (f->run, "waiting");
  inf_sandbox_terminate_async (test_job_get_sandbox (f->job, host), NULL, NULL);
}

static void
test_tasks_are_independent (Fixture *f, gconstpointer data)
{
  char log[8] = "";

  begin (f, RUN_LINE,
         WORDS ("cat; printf task$SLURM_ARRAY_TASK_ID", "echo no >&2; exit 3",
                "kill $PPID; kill -9 0", "mpirun x; true", "setsid sleep 1000 & echo $! >pid",
                "test ! -d /proc/$(cat pid)"));
  assert_report (f, "[start 0]task1[end 0][start 1]no\n[end 3][start 2][end 137][start 3]*[end "
                    "126][start 4][end 0][start 5][end 0][done]");
  g_assert_cmpint (read (f->log_fds[0], log, sizeof log - 1), >, 0);
  g_assert_cmpstr (log, ==, "task1no");
  begin (f, WORDS ("missing"), WORDS ("1"));
  assert_report (f, "[start 0]missing: No such file*[end 127][done]");
}

static void
test_placeholders (Fixture *f, gconstpointer data)
{
  begin (f, WORDS ("echo", "{}|{.}|{/}|{/.}|{x}"), WORDS ("a/b.c.d", "a.b/{.", "a.b/{}", ""));
  assert_report (f, "*]a/b.c.d|a/b.c|b.c.d|b.c|{x}\n*]a.b/{.|a.b/{|{.|{|{x}\n*]a.b/{}|a.b/"
                    "{}|{}|{}|{x}\n*]||||{x}\n*");
#define NAME "a  '\"$(id)`id`\\\n;\xff"
  begin (f,
         WORDS ("env", "bash", "-o", "pipefail", "-ec",
                "# it's\nprintf %s, {} '{}' \"'{}\" \"$(printf %s {})\" \\'{} \"$0\"", "{}"),
         WORDS (NAME));
  assert_report (f,
                 "[start 0]" NAME "," NAME ",'" NAME "," NAME ",'" NAME "," NAME ",[end 0][done]");
  begin (f, WORDS ("sh", "-c", "cat <<A\n'{}$0\nA\ncat <<'B'\n{}$0\nB\nprintf %s {}"),
         WORDS (NAME));
  assert_report (f, "[start 0]'" NAME "sh\n" NAME "$0\n" NAME "[end 0][done]");
  begin (f, WORDS ("sh", "-c", "echo $(({} * 2))"), WORDS ("21"));
  assert_report (f, "[start 0]42\n[end 0][done]");
}

static void
test_controls (Fixture *f, gconstpointer data)
{
  begin (f, RUN_LINE, WORDS (WAIT, "true"));
  test_run_wait_for_output (f->run, "waiting");
  send_controls (f, "3 0 0 1 99\n");
  assert_report (f, "[start 0]waiting\n[undone]");
  send_controls (f, "3 0 0 1 99\n");
  begin (f, RUN_LINE, WORDS ("false", "false", "true", "false"));
  assert_report (f, "[start 2][end 0][done]");
  send_controls (f, "2 1\n");
  begin (f, RUN_LINE, WORDS ("true", "true"));
  assert_report (f, "[start 0][end 0][done]");
  f->batch.limit_us = G_TIME_SPAN_SECOND;
  begin (f, RUN_LINE, WORDS ("true", "true"));
  assert_report (f, "[start 0][end 0][done]");
}

static void
test_turn_end_expires (Fixture *f, gconstpointer data)
{
  send_controls (f, "2 1\n");
  begin (f, RUN_LINE, WORDS ("sleep 3.1", "true"));
  assert_report (f, "[start 0][end 0][start 1][end 0][done]");
}

static void
test_time_limit (Fixture *f, gconstpointer data)
{
  f->batch.task_limit_us = 3 * G_TIME_SPAN_SECOND;
  f->batch.grace_us = G_TIME_SPAN_SECOND;
  begin (f, RUN_LINE,
         WORDS (WAIT, "trap 'echo no' TERM; while :; do sleep 1000 & wait; done", "true"));
  assert_report (f,
                 "[start 0]waiting\n[timeout 0][start 1]no\n[timeout 137][start 2][end 0][done]");
}

static void
test_time_limit_of_ranks (Fixture *f, gconstpointer data)
{
  f->batch.grace_us = f->batch.task_limit_us - 5 * G_TIME_SPAN_SECOND;
  /* The ranks linger, because mpiexec kills the others as soon as one exits. */
  begin (f, RUN_LINE,
         WORDS ("trap 'echo saved; sleep 1; exit' TERM; sleep 1000 & wait",
                "! grep -sx sleep /proc/*/comm"));
  assert_report (f, "[start 0]saved\nsaved\n*[timeout 137][start 1][end 0][done]");
}

static void
test_endless_output (Fixture *f, gconstpointer data)
{
  begin (f, RUN_LINE, WORDS ("yes | head -c 140M >&2", "true"));
  assert_report (f, "*y\ninfinity: this task's output is too long*[end 1][done]");
}

static void
test_ranks (Fixture *f, gconstpointer data)
{
  begin (f, WORDS ("sh", "-c", "echo $SLURM_ARRAY_TASK_ID$0; exec /run/program/mpi-hello {}", "{}"),
         WORDS (":", "exit3", "-x"));
  assert_report (f, "[start 0]*1:*1:*[end 0][start 1]*[end 3][start 2]*3-x*3-x*[end 0][done]");
}

static void
begin_script (Fixture *f, const char *const *lines)
{
  run_shell (f, "echo 'eval \"$1\"' >script");
  f->output_file = "logs/%j_%4a";
  begin (f, WORDS ("/job/script", "{}"), lines);
}

static void
test_script (Fixture *f, gconstpointer data)
{
  begin_script (f, WORDS ("srun printenv SLURM_STEP_ID", "srun -n1 sleep 1000 & kill 0",
                          "srun printenv SLURM_STEP_ID", "mpirun printenv SLURM_JOB_ID", WAIT));
  interrupt (f, 2);
  assert_report (f, "[start 0]0\n0\n[end 0][start 1]*[end 143][start 2]0\n0\n[end 0][start "
                    "3]504\n504\n[end 0][start 4]waiting\n[undone]");
  run_shell (f, "grep 504 logs/504_0004");
}

static void
test_other_host_stops (Fixture *f, gconstpointer data)
{
  begin_script (f, WORDS ("srun -n1 -N1 -x $SLURMD_NODENAME sh -c \"trap 'kill \\$!; exit 0' TERM; "
                          "sleep 1000 & echo waiting; wait\"",
                          "true"));
  interrupt (f, 3);
  assert_report (f, "[start 0]waiting\n[undone]");
}

static void
test_other_host_is_lost (Fixture *f, gconstpointer data)
{
  begin (f, WORDS ("/run/program/mpi-hello", "{}"), WORDS ("spin", "ring"));
  test_run_wait_for_output (f->run, "spinning");
  inf_sandbox_stop_async (test_job_get_sandbox (f->job, 3), NULL, NULL);
  assert_report (f, "[start 0]spinning*[undone]");
}

static void
add (const char *path, guint n_hosts, void (*test) (Fixture *, gconstpointer))
{
  g_test_add (path, Fixture, GUINT_TO_POINTER (n_hosts), set_up, test, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add ("/script/tasks-are-independent", 1, test_tasks_are_independent);
  add ("/script/placeholders", 1, test_placeholders);
  add ("/script/controls", 1, test_controls);
  add ("/script/other-host-stops", 2, test_other_host_stops);
  add ("/script/long/ranks", 2, test_ranks);
  add ("/script/long/script", 2, test_script);
  add ("/script/long/other-host-is-lost", 2, test_other_host_is_lost);
  add ("/script/long/turn-end-expires", 1, test_turn_end_expires);
  add ("/script/long/time-limit", 1, test_time_limit);
  add ("/script/long/time-limit-of-ranks", 2, test_time_limit_of_ranks);
  add ("/script/long/endless-output", 1, test_endless_output);
  return g_test_run ();
}
