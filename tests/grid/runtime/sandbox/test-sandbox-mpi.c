#include "tests/grid/runtime/sandbox/test-job.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static void
test_ring_over_three_hosts (void)
{
  g_autoptr (TestJob) job = test_job_new (3, 2, NULL);
  g_autofree char *output = NULL;
  int status = test_job_mpiexec (job, "names", &output);

  g_assert_cmpint (status, ==, 0);
  g_assert_nonnull (strstr (output, "sum 21 of 6 ranks\n"));
  g_assert_nonnull (strstr (output, "rank 0 on job-2\n"));
  g_assert_nonnull (strstr (output, "rank 5 on job-4\n"));
}

/* The previous run's ports are still in TIME_WAIT, so the next run must use others. */
static void
test_runs_follow_each_other_in_one_sandbox (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);

  for (guint i = 0; i < 5; i++)
    g_assert_cmpint (test_job_mpiexec (job, "ring", NULL), ==, 0);
}

static void
test_two_jobs_at_once (void)
{
  g_autoptr (TestJob) first = test_job_new (2, 1, NULL);
  g_autoptr (TestJob) second = test_job_new (2, 1, NULL);
  TestRun *first_run = test_job_begin_mpiexec (first, "ring");
  TestRun *second_run = test_job_begin_mpiexec (second, "ring");
  g_autofree char *first_output = NULL;
  g_autofree char *second_output = NULL;

  g_assert_cmpint (test_run_end (first_run, &first_output), ==, 0);
  g_assert_cmpint (test_run_end (second_run, &second_output), ==, 0);
  /* On a busy machine, Open MPI may first print a warning about a late setpgid(). */
  g_assert_true (g_str_has_suffix (first_output, "sum 3 of 2 ranks\n"));
  g_assert_true (g_str_has_suffix (second_output, "sum 3 of 2 ranks\n"));
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  gboolean *ret_stopped = user_data;

  inf_sandbox_stop_finish (INF_SANDBOX (source), result, &error);
  g_assert_no_error (error);
  *ret_stopped = TRUE;
}

static gboolean
is_true (gpointer data)
{
  return *(gboolean *)data;
}

static void
test_a_host_that_stops_ends_the_job (void)
{
  g_autoptr (TestJob) job = test_job_new (3, 1, NULL);
  TestRun *run = test_job_begin_mpiexec (job, "spin");
  gboolean stopped = FALSE;

  test_run_wait_for_output (run, "spinning");
  inf_sandbox_stop_async (test_job_get_sandbox (job, 3), on_stopped, &stopped);
  test_run_end (run, NULL); /* The status is 0 with Open MPI 5.0. */
  test_wait_until (is_true, &stopped, "the host's sandbox has stopped");
}

static int
open_log (TestJob *job, guint index)
{
  g_autofree char *path = g_strconcat (test_job_get_dir (job, index), ".log", NULL);
  int fd = open (path, O_RDWR | O_NONBLOCK | O_CLOEXEC);

  g_assert_cmpint (fd, >=, 0);
  return fd;
}

/* Each host's log has only the output of its own ranks (here, only rank 0 prints). The launcher
 * still receives all output. */
static void
test_a_host_has_a_log_of_its_own (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);
  int first = open_log (job, 2), second = open_log (job, 3);
  g_autofree char *output = NULL;
  char text[4096] = "";

  g_assert_cmpint (test_job_mpiexec (job, "names", &output), ==, 0);
  g_assert_cmpint (read (first, text, sizeof text - 1), >, 0);
  g_assert_cmpstr (text, ==, "rank 0 on job-2\nrank 1 on job-3\nsum 3 of 2 ranks\n");
  g_assert_nonnull (strstr (output, text));
  g_assert_cmpint (read (second, text, sizeof text), ==, -1);
  g_assert_cmpint (errno, ==, EAGAIN);
  close (first);
  close (second);
}

static void
test_a_failing_rank_fails_the_job (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);
  int status = test_job_mpiexec (job, "exit3", NULL);

  g_assert_cmpint (status >> 8, ==, 3);
}

static gboolean
on_killed (gpointer data)
{
  return test_run_is_over (data);
}

static void
test_a_cancelled_launcher_ends_everywhere (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);
  TestRun *run = test_job_begin_mpiexec (job, "spin");

  test_run_wait_for_output (run, "spinning");
  test_run_kill (run);
  test_wait_until (on_killed, run, "mpiexec to end");
  test_run_end (run, NULL);
}

/* Runs a shell script in the sandbox @index. Its command `remote` runs a line on the second host.
 */
static void
assert_script_prints (TestJob *job, guint index, const char *script, const char *expected)
{
  g_autofree char *full
      = g_strconcat ("remote () { /infinity/step 10.77.0.3 \"$@\"; }; ", script, NULL);
  g_autofree char *output = NULL;

  test_job_start_step_servers (job);
  g_assert_cmpint (test_job_run (job, index, (const char *[]){ "sh", "-c", full, NULL }, &output),
                   ==, 0);
  g_assert_cmpstr (output, ==, expected);
}

static void
test_remote_shell_carries_streams_and_status (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);

  assert_script_prints (job, 2, "remote uname -n", "job-3\n");
  assert_script_prints (job, 2, "remote 'echo out; echo err >&2; exit 7' 2>&1 >/dev/null; echo $?",
                        "err\n7\n");
  assert_script_prints (job, 2, "remote 'kill -9 $$'; echo $?", "137\n");
  /* More than all buffers hold, in both directions at once. */
  assert_script_prints (job, 2, "seq 2000000 | remote cat | tail -n 1", "2000000\n");
  assert_script_prints (job, 2, "yes | remote head -n 1; echo $?", "y\n0\n");
}

/* Such lines must not need /bin/sh, which would leave the unexported variable out. */
static void
test_remote_shell_runs_launcher_lines (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);

  assert_script_prints (
      job, 2, "remote 'A=/a:${NONE:-} ; export A;B=\"$A b;\"$NONE; printenv \"B\"'", "/a: b;\n");
}

static void
test_remote_processes_end_with_the_connection (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);

  assert_script_prints (job, 2,
                        "/infinity/step 10.77.0.3 'setsid sleep 999 & echo $!; wait' >/tmp/pid & "
                        "until [ -s /tmp/pid ]; do sleep 0.02; done; pid=$(cat /tmp/pid); "
                        "remote test -e /proc/$pid && echo running; kill -9 $!; "
                        "while remote test -e /proc/$pid; do sleep 0.02; done; echo ended",
                        "running\nended\n");
}

/* Neither the submitter's address nor the loopback address is in the host file. */
static void
test_step_server_accepts_only_hosts (void)
{
  g_autoptr (TestJob) job = test_job_new (2, 1, NULL);

  assert_script_prints (job, 2, "remote echo ran", "ran\n");
  assert_script_prints (job, 1, "remote echo ran; echo $?", "255\n");
  assert_script_prints (job, 3, "/infinity/step 127.0.0.1 echo ran; echo $?", "255\n");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/sandbox-mpi/ring-over-three-hosts", test_ring_over_three_hosts);
  g_test_add_func ("/sandbox-mpi/runs-follow-each-other-in-one-sandbox",
                   test_runs_follow_each_other_in_one_sandbox);
  g_test_add_func ("/sandbox-mpi/two-jobs-at-once", test_two_jobs_at_once);
  g_test_add_func ("/sandbox-mpi/a-host-that-stops-ends-the-job",
                   test_a_host_that_stops_ends_the_job);
  g_test_add_func ("/sandbox-mpi/a-host-has-a-log-of-its-own", test_a_host_has_a_log_of_its_own);
  g_test_add_func ("/sandbox-mpi/a-failing-rank-fails-the-job", test_a_failing_rank_fails_the_job);
  g_test_add_func ("/sandbox-mpi/a-cancelled-launcher-ends-everywhere",
                   test_a_cancelled_launcher_ends_everywhere);
  g_test_add_func ("/sandbox-mpi/remote-shell-carries-streams-and-status",
                   test_remote_shell_carries_streams_and_status);
  g_test_add_func ("/sandbox-mpi/remote-shell-runs-launcher-lines",
                   test_remote_shell_runs_launcher_lines);
  g_test_add_func ("/sandbox-mpi/remote-processes-end-with-the-connection",
                   test_remote_processes_end_with_the_connection);
  g_test_add_func ("/sandbox-mpi/step-server-accepts-only-hosts",
                   test_step_server_accepts_only_hosts);
  return g_test_run ();
}
