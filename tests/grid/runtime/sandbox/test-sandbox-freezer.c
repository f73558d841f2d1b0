/* Tests suspension, with whatever cgroup this user has, and again with the cgroups hidden. */

#include "common/inf-fd.h"
#include "grid/runtime/sandbox/inf-process-tree.h"
#include "tests/grid/runtime/sandbox/test-job.h"

#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/pidfd.h>

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define HOST INF_SANDBOX_FIRST_HOST_INDEX
#define AWAIT_RELEASE "echo ready; until [ -e released ]; do sleep 0.01; done"
#define FORK_FOREVER "echo ready; for i in 1 2 3; do while :; do /bin/echo x; done & done; wait"
#define QUIET_US (300 * G_TIME_SPAN_MILLISECOND)

typedef struct
{
  TestJob *job;
  guint n_hosts;
  gboolean hides_cgroups;
  char *reason;    /* why the sandbox has ended */
  GArray *pid_fds; /* of int: its processes */
} Fixture;

static void
set_up (Fixture *f, gconstpointer hides_cgroups)
{
  f->hides_cgroups = GPOINTER_TO_INT (hides_cgroups);
  if (f->hides_cgroups)
    g_assert_no_errno (mount ("none", "/sys/fs/cgroup", "tmpfs", MS_RDONLY, NULL));
}

/* This stops the sandboxes, also if they are frozen. */
static void
tear_down (Fixture *f, gconstpointer data)
{
  test_job_free (f->job);
  g_free (f->reason);
  if (f->hides_cgroups)
    g_assert_no_errno (umount ("/sys/fs/cgroup"));
}

static void
start (Fixture *f, guint n_hosts)
{
  f->n_hosts = n_hosts;
  f->job = test_job_new (n_hosts, 1, NULL);
}

static gboolean
is_set (gpointer pointer)
{
  return *(gpointer *)pointer != NULL;
}

static void
on_refused (GObject *source, GAsyncResult *result, gpointer ret_source)
{
  *(GObject **)ret_source = source;
}

/* Returns when the helpers have handled the request, which they do before they reply to another. */
static void
set_frozen (Fixture *f, gboolean is_frozen)
{
  for (guint i = 0; i < f->n_hosts; i++)
    {
      InfSandbox *sandbox = test_job_get_sandbox (f->job, HOST + i);
      GObject *replier = NULL;

      inf_sandbox_set_frozen (sandbox, is_frozen);
      inf_sandbox_connect_async (sandbox, INF_SANDBOX_SUBMITTER_INDEX, 9, 9, NULL, on_refused,
                                 &replier);
      test_wait_until (is_set, &replier, "the helper");
    }
}

static void
release (Fixture *f)
{
  for (guint i = 0; i < f->n_hosts; i++)
    {
      g_autofree char *path
          = g_build_filename (test_job_get_dir (f->job, HOST + i), "released", NULL);

      g_assert_true (g_file_set_contents (path, "", 0, NULL));
    }
}

static TestRun *
begin_shell (Fixture *f, const char *code)
{
  return test_job_begin (f->job, HOST, WORDS ("bash", "-c", code));
}

typedef struct
{
  TestRun *run;
  gsize size_bytes;
} Growth;

static gboolean
has_grown (gpointer data)
{
  Growth *growth = data;
  g_autofree char *output = test_run_get_output (growth->run);
  gsize before_bytes = growth->size_bytes;

  growth->size_bytes = strlen (output);
  return growth->size_bytes > before_bytes;
}

static gboolean
stays_quiet (gpointer growth)
{
  has_grown (growth);
  g_usleep (QUIET_US);
  return !has_grown (growth);
}

static void
test_forking_job_rests (Fixture *f, gconstpointer data)
{
  start (f, 1);
  Growth growth = { begin_shell (f, FORK_FOREVER) };

  for (guint i = 0; i < 3; i++)
    {
      test_wait_until (has_grown, &growth, "the job to run");
      gint64 began_us = g_get_monotonic_time ();
      set_frozen (f, TRUE);
      g_test_message ("frozen in %.1f ms", (g_get_monotonic_time () - began_us) / 1e3);
      test_wait_until (stays_quiet, &growth, "the job to rest");
      set_frozen (f, FALSE);
    }
  set_frozen (f, TRUE);
  test_run_kill (growth.run);
  test_run_end (growth.run, NULL);
}

static void
test_new_command_waits (Fixture *f, gconstpointer data)
{
  start (f, 1);
  set_frozen (f, TRUE);
  Growth growth = { begin_shell (f, FORK_FOREVER) };

  g_usleep (QUIET_US);
  test_wait_until (stays_quiet, &growth, "the command to rest");
  set_frozen (f, FALSE);
  test_wait_until (has_grown, &growth, "the command to run");
  set_frozen (f, TRUE);
  inf_sandbox_stop_async (test_job_get_sandbox (f->job, HOST), NULL, NULL);
  g_assert_cmpint (test_run_end (growth.run, NULL), ==, -1);
}

static void
test_job_control_notices_nothing (Fixture *f, gconstpointer data)
{
  g_autofree char *output = NULL;

  start (f, 1);
  TestRun *run = begin_shell (f, "sleep 1000 & kill -STOP $!; "
                                 "until grep -q stopped /proc/$!/status; do sleep 0.01; done; "
                                 "set -m; sh -c 'echo ready; until [ -e released ]; do :; done'; "
                                 "echo status $?; grep -o stopped /proc/$!/status");
  test_run_wait_for_output (run, "ready");
  for (guint i = 0; i < 20; i++)
    {
      set_frozen (f, TRUE);
      set_frozen (f, FALSE);
    }
  release (f);
  test_run_end (run, &output);
  g_assert_nonnull (strstr (output, "status 0\n"));
  g_assert_nonnull (strstr (output, "\nstopped\n"));
}

static void
test_mpiexec_is_silent (Fixture *f, gconstpointer data)
{
  g_autofree char *output = NULL;

  start (f, 2);
  TestRun *run
      = test_job_begin_batch (f->job, NULL, NULL,
                              WORDS ("bash", "-c",
                                     "[ $OMPI_COMM_WORLD_RANK = 1 ] && { " AWAIT_RELEASE "; }; "
                                     "grep SigBlk /proc/self/status; exec /run/program/mpi-hello"));
  test_run_wait_for_output (run, "ready");
  set_frozen (f, TRUE);
  set_frozen (f, FALSE);
  release (f);
  g_assert_cmpint (test_run_end (run, &output), ==, 0);
  g_assert_null (strstr (output, "Forwarding"));
  g_assert_nonnull (strstr (output, "SigBlk:\t0000000000000000\n"));
  g_assert_nonnull (strstr (output, "sum 3 of 2 ranks\n"));
}

/* Starts two tasks, and waits until the first is running. */
static TestRun *
begin_batch (Fixture *f, InfBatchState **ret_state)
{
  static const char tasks[] = "1\0a\0002\0b";
  g_autoptr (GBytes) list = g_bytes_new_static (tasks, sizeof tasks);
  g_autoptr (GBytes) controls = inf_launch_encode_controls (2, FALSE, NULL);
  const InfLaunchBatch batch = { .array_id = "500",
                                 .limit_us = G_TIME_SPAN_DAY,
                                 .task_limit_us = G_TIME_SPAN_HOUR,
                                 .list = list,
                                 .controls = controls };

  start (f, 1);
  TestRun *run
      = test_job_begin_shared_batch (f->job, &batch, WORDS ("sh", "-c", AWAIT_RELEASE), ret_state);
  test_run_wait_for_output (run, "ready");
  return run;
}

static void
test_task_time_stands_still (Fixture *f, gconstpointer data)
{
  g_autofree char *report = NULL;
  InfBatchState *state;
  TestRun *run = begin_batch (f, &state);
  gint64 began_us = state->start_us;

  set_frozen (f, TRUE);
  g_usleep (G_TIME_SPAN_SECOND);
  set_frozen (f, FALSE);
  release (f);
  g_assert_cmpint (test_run_end (run, &report), ==, 0);

  const char *end = strstr (report, "end 0 ");
  g_assert_nonnull (end);
  gint64 task_us = g_ascii_strtoll (end + strlen ("end 0 "), NULL, 10);
  g_assert_cmpint (task_us, <=, g_get_monotonic_time () - began_us - G_TIME_SPAN_SECOND);
  g_assert_nonnull (strstr (report, "start 1"));
}

static void
test_host_ends_slice (Fixture *f, gconstpointer data)
{
  g_autofree char *report = NULL;
  InfBatchState *state;
  TestRun *run = begin_batch (f, &state);

  state->is_slice_ended = TRUE;
  release (f);
  g_assert_cmpint (test_run_end (run, &report), ==, 0);
  g_assert_true (g_pattern_match_simple ("*end 0 *done\n", report));
  g_assert_null (strstr (report, "start 1"));
}

static void
on_ended (InfSandbox *sandbox, const InfCause *cause, Fixture *f)
{
  f->reason = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
}

/* Does what a timer of the job can do. Returns whether the sandbox has ended. */
static gboolean
send_sigcont (gpointer data)
{
  Fixture *f = data;

  for (guint i = 0; !f->reason && i < f->pid_fds->len; i++)
    pidfd_send_signal (g_array_index (f->pid_fds, int, i), SIGCONT, NULL, 0);
  return f->reason != NULL;
}

static void
test_job_that_continues_is_stopped (Fixture *f, gconstpointer data)
{
  start (f, 1);
  InfSandbox *sandbox = test_job_get_sandbox (f->job, HOST);
  TestRun *run = begin_shell (f, "echo ready; while :; do :; done");

  g_signal_connect (sandbox, "ended", G_CALLBACK (on_ended), f);
  test_run_wait_for_output (run, "ready");
  g_autoptr (InfProcessTree) tree = inf_process_tree_read_without_times ("/proc");
  g_autoptr (GArray) pids = inf_process_tree_list (tree, inf_sandbox_get_pid (sandbox));
  g_autoptr (GArray) pid_fds = g_array_new (FALSE, FALSE, sizeof (int));
  g_array_set_clear_func (pid_fds, (GDestroyNotify)inf_fd_clear);
  for (guint i = 0; i < pids->len; i++)
    {
      int fd = pidfd_open ((pid_t)g_array_index (pids, gint64, i), 0);

      g_array_append_val (pid_fds, fd);
    }
  f->pid_fds = pid_fds;

  set_frozen (f, TRUE);
  test_wait_until (send_sigcont, f, "the sandbox to end");
  g_assert_cmpint (test_run_end (run, NULL), ==, -1);
  g_assert_cmpstr (f->reason, ==, "the job kept running while it was suspended");
}

/* Suspends the job for no longer than the helper needs to stop it. Returns whether the sandbox has
 * ended. */
static gboolean
suspend_briefly (gpointer data)
{
  Fixture *f = data;

  if (f->reason)
    return TRUE;
  inf_sandbox_set_frozen (test_job_get_sandbox (f->job, HOST), TRUE);
  set_frozen (f, FALSE);
  return f->reason != NULL;
}

static void
test_brief_suspensions_are_not_free (Fixture *f, gconstpointer data)
{
  start (f, 1);
  TestRun *run = test_job_begin_escape (f->job, HOST, "resist", NULL, NULL);

  g_signal_connect (test_job_get_sandbox (f->job, HOST), "ended", G_CALLBACK (on_ended), f);
  test_run_wait_for_output (run, "ready");
  test_wait_until (suspend_briefly, f, "the sandbox to end");
  g_assert_cmpint (test_run_end (run, NULL), ==, -1);
  g_assert_cmpstr (f->reason, ==, "the job kept running while it was suspended");
}

static void
add (const char *name, gboolean hides_cgroups, void (*test) (Fixture *, gconstpointer))
{
  g_autofree char *path
      = g_strdup_printf ("/freezer/%s/%s", hides_cgroups ? "signals" : "default", name);

  g_test_add (path, Fixture, GINT_TO_POINTER (hides_cgroups), set_up, test, tear_down);
}

static void
add_common (gboolean hides_cgroups)
{
  add ("forking-job-rests", hides_cgroups, test_forking_job_rests);
  add ("new-command-waits", hides_cgroups, test_new_command_waits);
  add ("job-control-notices-nothing", hides_cgroups, test_job_control_notices_nothing);
  add ("mpiexec-is-silent", hides_cgroups, test_mpiexec_is_silent);
  add ("task-time-stands-still", hides_cgroups, test_task_time_stands_still);
}

int
main (int argc, char **argv)
{
  int mount_result = unshare (CLONE_NEWNS);

  if (mount_result == 0)
    mount_result = mount (NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL);
  g_test_init (&argc, &argv, NULL);
  add_common (FALSE);
  add ("host-ends-slice", FALSE, test_host_ends_slice);
  /* Only root can hide the cgroups. */
  if (mount_result == 0)
    {
      add_common (TRUE);
      add ("job-that-continues-is-stopped", TRUE, test_job_that_continues_is_stopped);
      add ("brief-suspensions-are-not-free", TRUE, test_brief_suspensions_are_not_free);
    }
  return g_test_run ();
}
