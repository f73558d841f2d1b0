#include "tests/grid/runtime/sandbox/test-job.h"

#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/mpi/inf-step-protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* A launcher's supervisor may try for a minute to reach a lost host. */
#define DEADLINE_S 90
#define PROGRAM "/run/program/mpi-hello"
#define ESCAPE "/run/program/escape"

struct _TestJob
{
  const InfOpenMpi *mpi;
  guint n_hosts;
  guint n_slots;
  char *dir;
  GPtrArray *sandboxes; /* by index - 1 */
  GPtrArray *dirs;
  gboolean has_step_servers;
};

struct _TestRun
{
  int output_fd;
  gboolean over;
  int wait_status;
  GCancellable *cancellable;
};

/* Waiting */

static gboolean
on_deadline (gpointer what)
{
  g_error ("timed out waiting for %s", (const char *)what);
  return G_SOURCE_REMOVE;
}

static gboolean
on_tick (gpointer data)
{
  return G_SOURCE_CONTINUE;
}

void
test_wait_until (TestCondition condition, gpointer data, const char *what)
{
  guint deadline = g_timeout_add_seconds (DEADLINE_S, on_deadline, (gpointer)what);
  guint tick = g_timeout_add (5, on_tick, NULL);

  while (!condition (data))
    g_main_context_iteration (NULL, TRUE);
  g_source_remove (tick);
  g_source_remove (deadline);
}

static gboolean
is_set (gpointer data)
{
  return *(gboolean *)data;
}

/* Two sockets. A thread forwards data in both directions until both reach end of file. */

typedef struct
{
  int fds[2];
} Pair;

static gboolean
write_all (int fd, const char *data, gssize size)
{
  while (size > 0)
    {
      /* The receiving process may exit while data is in transit. */
      gssize n = send (fd, data, size, MSG_NOSIGNAL);

      if (n < 0 && errno == EAGAIN)
        {
          struct pollfd wait = { .fd = fd, .events = POLLOUT };
          poll (&wait, 1, -1);
        }
      else if (n < 0)
        return FALSE;
      else
        {
          data += n;
          size -= n;
        }
    }
  return TRUE;
}

static gpointer
join (gpointer data)
{
  g_autofree Pair *pair = data;
  g_autofree char *buffer = g_malloc (65536);
  gboolean open[2] = { TRUE, TRUE };

  while (open[0] || open[1])
    {
      struct pollfd wait[2] = { { .fd = open[0] ? pair->fds[0] : -1, .events = POLLIN },
                                { .fd = open[1] ? pair->fds[1] : -1, .events = POLLIN } };
      poll (wait, 2, -1);
      for (guint i = 0; i < 2; i++)
        {
          if (!wait[i].revents)
            continue;
          gssize n = read (pair->fds[i], buffer, 65536);
          if (n < 0 && errno == EAGAIN)
            continue;
          if (n > 0 && write_all (pair->fds[1 - i], buffer, n))
            continue;
          shutdown (pair->fds[1 - i], SHUT_WR);
          open[i] = FALSE;
        }
    }
  close (pair->fds[0]);
  close (pair->fds[1]);
  return NULL;
}

/* A connection requested by a process in @from, and its remote socket. */
typedef struct
{
  InfSandbox *from;
  InfTcpSyn syn;
  int far_fd;
} Wanted;

static void
on_both_connected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Wanted *wanted = user_data;
  int fd = inf_sandbox_connect_finish (wanted->from, result, NULL);

  if (fd < 0)
    {
      close (wanted->far_fd);
      return;
    }
  Pair *pair = g_new (Pair, 1);
  pair->fds[0] = fd;
  pair->fds[1] = wanted->far_fd;
  g_thread_unref (g_thread_new ("join", join, pair));
}

static void
on_far_connected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Wanted *wanted = user_data;
  const InfTcpSyn *syn = &wanted->syn;

  wanted->far_fd = inf_sandbox_connect_finish (INF_SANDBOX (source), result, NULL);
  if (wanted->far_fd >= 0)
    {
      inf_sandbox_connect_async (wanted->from, syn->peer_index, syn->peer_port, syn->own_port, NULL,
                                 on_both_connected, wanted);
      return;
    }
  inf_sandbox_refuse (wanted->from, syn);
  g_free (wanted);
}

static void
on_wanted (InfSandbox *sandbox, const InfTcpSyn *syn, gpointer user_data)
{
  GPtrArray *sandboxes = user_data;
  guint position;

  g_assert_true (g_ptr_array_find (sandboxes, sandbox, &position));
  if (syn->peer_index > sandboxes->len)
    {
      inf_sandbox_refuse (sandbox, syn);
      return;
    }
  Wanted *wanted = g_new (Wanted, 1);
  *wanted = (Wanted){ sandbox, *syn, -1 };
  inf_sandbox_connect_async (g_ptr_array_index (sandboxes, syn->peer_index - 1), position + 1,
                             syn->own_port, syn->peer_port, NULL, on_far_connected, wanted);
}

/* Forwards the connections that start in @sandbox to @sandboxes, which are ordered by index. */
void
test_forward_connections (InfSandbox *sandbox, GPtrArray *sandboxes)
{
  inf_sandbox_set_connect_func (sandbox, on_wanted, sandboxes);
}

/* Starting and ending */

static void
on_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  guint *n_started = user_data;

  inf_sandbox_start_finish (INF_SANDBOX (source), result, &error);
  g_assert_no_error (error);
  (*n_started)++;
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  guint *n_left = user_data;

  inf_sandbox_stop_finish (INF_SANDBOX (source), result, &error);
  g_assert_no_error (error);
  (*n_left)--;
}

static InfSandbox *
make_sandbox (TestJob *job, guint index, const InfSandboxLimits *limits)
{
  g_autofree char *name = g_strdup_printf ("job-%u", index);
  char *dir = g_build_filename (job->dir, name, NULL);
  g_autofree char *program
      = g_test_build_filename (G_TEST_BUILT, "grid", "runtime", "sandbox", "mpi-hello", NULL);
  g_autofree char *escape
      = g_test_build_filename (G_TEST_BUILT, "grid", "runtime", "sandbox", "escape", NULL);
  gboolean is_host = index != INF_SANDBOX_SUBMITTER_INDEX;
  g_autofree char *log = g_strconcat (dir, ".log", NULL);
  g_autofree char *controls = g_strconcat (dir, ".controls", NULL);
  InfSandboxConfig *config = inf_sandbox_config_new (dir, index);
  /* Use normal priority, because other tests could starve a low-priority job. */
  InfSandboxLimits chosen = limits ? *limits : (InfSandboxLimits){ 0 };

  g_assert_cmpint (g_mkdir (dir, 0700), ==, 0);
  if (is_host)
    {
      g_assert_cmpint (mkfifo (log, 0600), ==, 0);
      g_assert_cmpint (g_chmod (log, 0622), ==, 0);
      g_assert_cmpint (mkfifo (controls, 0600), ==, 0);
      g_assert_cmpint (g_chmod (controls, 0644), ==, 0);
      inf_sandbox_config_add_bind (config, controls, INF_BATCH_CONTROLS_PATH);
    }
  g_ptr_array_add (job->dirs, dir);
  for (guint i = 1; i <= job->n_hosts + 1; i++)
    inf_sandbox_config_add_participant (config, i);
  inf_sandbox_config_add_bind (config, program, PROGRAM);
  inf_sandbox_config_add_bind (config, escape, ESCAPE);
  inf_launch_configure_sandbox (config, is_host ? log : NULL);
  chosen.memory_bytes = chosen.memory_bytes ?: G_GUINT64_CONSTANT (4) << 30;
  config->limits = chosen;
  InfSandbox *sandbox = inf_sandbox_new (config);
  test_forward_connections (sandbox, job->sandboxes);
  return sandbox;
}

typedef struct
{
  guint *counter;
  guint wanted;
} Count;

static gboolean
count_is_reached (gpointer data)
{
  Count *count = data;

  return *count->counter == count->wanted;
}

static const InfOpenMpi *
find_open_mpi (void)
{
  g_autoptr (InfSandboxSupport) report = inf_sandbox_support_new ();

  inf_open_mpi_probe (report);
  return inf_open_mpi_find (report->open_mpi_version);
}

/* Starts a job with a launcher (index 1) and @n_hosts hosts (from index 2). */
TestJob *
test_job_new (guint n_hosts, guint n_slots, const InfSandboxLimits *limits)
{
  TestJob *job = g_new0 (TestJob, 1);
  g_autoptr (GError) error = NULL;
  guint n_started = 0;
  Count count = { &n_started, n_hosts + 1 };

  job->mpi = find_open_mpi ();
  job->n_hosts = n_hosts;
  job->n_slots = n_slots;
  job->dir = g_dir_make_tmp ("infinity-sandbox-XXXXXX", &error);
  g_assert_no_error (error);
  job->sandboxes = g_ptr_array_new_with_free_func (g_object_unref);
  job->dirs = g_ptr_array_new_with_free_func (g_free);
  for (guint i = 1; i <= n_hosts + 1; i++)
    g_ptr_array_add (job->sandboxes, make_sandbox (job, i, limits));
  for (guint i = 0; i <= n_hosts; i++)
    inf_sandbox_start_async (g_ptr_array_index (job->sandboxes, i), NULL, on_started, &n_started);
  test_wait_until (count_is_reached, &count, "the sandboxes to start");
  return job;
}

void
test_remove_tree (const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *below = g_build_filename (path, name, NULL);

      if (g_file_test (below, G_FILE_TEST_IS_DIR) && !g_file_test (below, G_FILE_TEST_IS_SYMLINK))
        test_remove_tree (below);
      else
        g_unlink (below);
    }
  g_rmdir (path);
}

void
test_job_free (TestJob *job)
{
  guint n_left = job->n_hosts + 1;
  Count count = { &n_left, 0 };

  for (guint i = 0; i < job->sandboxes->len; i++)
    inf_sandbox_stop_async (g_ptr_array_index (job->sandboxes, i), on_stopped, &n_left);
  test_wait_until (count_is_reached, &count, "the sandboxes to stop");
  g_ptr_array_unref (job->sandboxes);
  g_ptr_array_unref (job->dirs);
  test_remove_tree (job->dir);
  g_free (job->dir);
  g_free (job);
}

InfSandbox *
test_job_get_sandbox (TestJob *job, guint index)
{
  return g_ptr_array_index (job->sandboxes, index - 1);
}

const char *
test_job_get_dir (TestJob *job, guint index)
{
  return g_ptr_array_index (job->dirs, index - 1);
}

/* Running */

static void
on_run_over (GObject *source, GAsyncResult *result, gpointer user_data)
{
  TestRun *run = user_data;
  g_autoptr (GError) error = NULL;

  run->wait_status = -1;
  if (!inf_sandbox_exec_finish (INF_SANDBOX (source), result, &run->wait_status, &error))
    g_test_message ("run: %s", error->message);
  run->over = TRUE;
}

static TestRun *
begin_with_input (TestJob *job, guint index, const char *const *argv, int in_fd)
{
  TestRun *run = g_new0 (TestRun, 1);

  run->output_fd = memfd_create ("output", MFD_CLOEXEC);
  run->cancellable = g_cancellable_new ();
  fcntl (run->output_fd, F_SETFL, O_APPEND);
  int fds[3] = { in_fd, run->output_fd, run->output_fd };
  inf_sandbox_exec_async (test_job_get_sandbox (job, index), argv, NULL, fds, run->cancellable,
                          on_run_over, run);
  return run;
}

/* Starts a command and captures its stdout and stderr in memory. */
TestRun *
test_job_begin (TestJob *job, guint index, const char *const *argv)
{
  return begin_with_input (job, index, argv, -1);
}

static int
open_setup (TestJob *job, guint position, const InfLaunchBatch *batch, const char *output_file,
            const char *const *argv)
{
  g_autofree InfLaunchHost *hosts = g_new0 (InfLaunchHost, job->n_hosts);
  const InfLaunchCommand command = { job->n_hosts * job->n_slots, argv[0], argv + 1 };
  const InfLaunch launch = { .hosts = hosts,
                             .uses_mpi = TRUE,
                             .stdout_columns = 80,
                             .n_hosts = job->n_hosts,
                             .commands = &command,
                             .n_commands = 1,
                             .working_dir = INF_SANDBOX_JOB_DIR,
                             .launcher = batch && command.n_ranks == 1 ? NULL : "mpiexec",
                             .batch = batch,
                             .output_file = output_file,
                             .mpi = job->mpi };
  g_autoptr (GError) error = NULL;

  for (guint i = 0; i < job->n_hosts; i++)
    hosts[i] = (InfLaunchHost){ INF_SANDBOX_FIRST_HOST_INDEX + i, job->n_slots, job->n_slots };
  int fd = inf_launch_open_setup (&launch, position, &error);
  g_assert_no_error (error);
  return fd;
}

/* Starts a step server on every host but the first. They run until the job is freed. */
void
test_job_start_step_servers (TestJob *job)
{
  for (guint i = 1; !job->has_step_servers && i < job->n_hosts; i++)
    {
      int fds[3] = { open_setup (job, i, NULL, NULL, (const char *[]){ PROGRAM, NULL }), -1,
                     STDERR_FILENO };

      inf_sandbox_exec_async (test_job_get_sandbox (job, INF_SANDBOX_FIRST_HOST_INDEX + i),
                              (const char *[]){ INF_STEP_PATH, NULL }, NULL, fds, NULL, NULL, NULL);
      close (fds[0]);
    }
  job->has_step_servers = TRUE;
}

TestRun *
test_job_begin_mpiexec (TestJob *job, const char *mode)
{
  return test_job_begin_batch (job, NULL, NULL, (const char *[]){ PROGRAM, mode, NULL });
}

/* @output_file: (nullable): makes @argv a job script */
TestRun *
test_job_begin_batch (TestJob *job, const InfLaunchBatch *batch, const char *output_file,
                      const char *const *argv)
{
  int fd = open_setup (job, 0, batch, output_file, argv);

  test_job_start_step_servers (job);
  TestRun *run = begin_with_input (job, INF_SANDBOX_FIRST_HOST_INDEX,
                                   (const char *[]){ INF_STEP_PATH, NULL }, fd);
  close (fd);
  return run;
}

/* Starts a batch on one host, and maps its state as a host does. The mapping is never removed. */
TestRun *
test_job_begin_shared_batch (TestJob *job, const InfLaunchBatch *batch, const char *const *argv,
                             InfBatchState **ret_state)
{
  int fd = open_setup (job, 0, batch, NULL, argv);

  g_assert_no_errno (ftruncate (fd, sizeof **ret_state));
  *ret_state = mmap (NULL, sizeof **ret_state, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  g_assert_true (*ret_state != MAP_FAILED);
  TestRun *run = begin_with_input (job, INF_SANDBOX_FIRST_HOST_INDEX,
                                   (const char *[]){ INF_STEP_PATH, NULL }, fd);
  close (fd);
  return run;
}

char *
test_run_get_output (TestRun *run)
{
  off_t size = lseek (run->output_fd, 0, SEEK_END);

  g_assert (size >= 0);
  char *text = g_malloc0 (size + 1);
  g_assert_cmpint (pread (run->output_fd, text, size, 0), ==, size);
  return text;
}

typedef struct
{
  TestRun *run;
  const char *text;
} Output;

static gboolean
output_has (gpointer data)
{
  Output *expected = data;
  g_autofree char *output = test_run_get_output (expected->run);

  return expected->run->over || strstr (output, expected->text);
}

void
test_run_wait_for_output (TestRun *run, const char *text)
{
  Output expected = { run, text };

  test_wait_until (output_has, &expected, text);
  if (run->over)
    {
      g_autofree char *output = test_run_get_output (run);
      g_error ("the command exited without printing %s: %s", text, output);
    }
}

gboolean
test_run_is_over (TestRun *run)
{
  return run->over;
}

void
test_run_kill (TestRun *run)
{
  g_cancellable_cancel (run->cancellable);
}

/* Waits for @run and frees it. Returns its wait status, or -1 if the sandbox ended first. */
int
test_run_end (TestRun *run, char **ret_output)
{
  int status;

  test_wait_until (is_set, &run->over, "a command to end");
  g_autofree char *output = test_run_get_output (run);
  g_autofree char *shown = g_utf8_make_valid (output, (gssize)strnlen (output, 16384));
  g_test_message ("%s", shown);
  if (ret_output)
    *ret_output = g_steal_pointer (&output);
  status = run->wait_status;
  close (run->output_fd);
  g_object_unref (run->cancellable);
  g_free (run);
  return status;
}

/* Starts the escape program with up to two arguments. */
TestRun *
test_job_begin_escape (TestJob *job, guint index, const char *what, const char *first,
                       const char *second)
{
  const char *argv[] = { ESCAPE, what, first, first ? second : NULL, NULL };

  return test_job_begin (job, index, argv);
}

int
test_job_mpiexec (TestJob *job, const char *mode, char **ret_output)
{
  return test_run_end (test_job_begin_mpiexec (job, mode), ret_output);
}

int
test_job_run (TestJob *job, guint index, const char *const *argv, char **ret_output)
{
  return test_run_end (test_job_begin (job, index, argv), ret_output);
}

int
test_job_escape (TestJob *job, guint index, const char *what, const char *first, const char *second,
                 char **ret_output)
{
  return test_run_end (test_job_begin_escape (job, index, what, first, second), ret_output);
}
