#include "grid/submit/inf-job-launcher.h"

#include "common/inf-error.h"
#include "grid/mpi/inf-launch.h"
#include "grid/mpi/inf-lone-command.h"
#include "grid/mpi/inf-mpiexec-output.h"
#include "grid/net/inf-job-net.h"

#include <errno.h>
#include <fcntl.h>
#include <gio/gunixinputstream.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <sys/wait.h>
#include <unistd.h>

/* The most program output that is read per main loop iteration. It is limited because every line
 * is parsed. */
#define READ_SIZE_BYTES 16384

struct _InfJobLauncher
{
  GObject parent;

  InfJob *job;
  const InfOpenMpi *mpi;
  char *work_dir; /* removed when the attempt ends */
  InfSandbox *sandbox;
  InfAgentServer *agents;
  GInputStream *errors; /* the read end of mpiexec's standard error */
  InfMpiexecOutput *printed;
  gboolean has_stdin_by_network;
  GPtrArray *stop_waiters; /* GTasks waiting for a stop; NULL if not stopping */

  /* The following fields are used when the job is a single process without MPI. It is started
   * directly on its host, without mpiexec or a local sandbox. */
  char *lone_command;      /* the command to run; NULL if mpiexec is needed */
  InfAgentCall *lone_call; /* NULL unless that process is running */
  GTask *lone_run;         /* NULL unless that process is running */
  InfAgentFunc agent_func;
  gpointer agent_data;
};

G_DEFINE_FINAL_TYPE (InfJobLauncher, inf_job_launcher, G_TYPE_OBJECT)

enum
{
  SIGNAL_OUTPUT,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
inf_job_launcher_finalize (GObject *object)
{
  InfJobLauncher *self = INF_JOB_LAUNCHER (object);

  if (self->agents)
    inf_agent_server_stop (self->agents);
  g_clear_object (&self->agents);
  g_clear_object (&self->sandbox);
  g_clear_object (&self->errors);
  g_clear_pointer (&self->printed, inf_mpiexec_output_free);
  g_clear_pointer (&self->job, inf_job_unref);
  g_clear_pointer (&self->work_dir, g_free);
  g_free (self->lone_command);
  G_OBJECT_CLASS (inf_job_launcher_parent_class)->finalize (object);
}

static void
inf_job_launcher_class_init (InfJobLauncherClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_launcher_finalize;
  signals[SIGNAL_OUTPUT]
      = g_signal_new ("output", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                      G_TYPE_NONE, 2, G_TYPE_BYTES, G_TYPE_BOOLEAN);
}

static void
inf_job_launcher_init (InfJobLauncher *self)
{
}

/* Builds the environment of the ranks. OMP_NUM_THREADS defaults to 1 because each rank has one
 * slot, and threaded libraries would otherwise use all of the host's cores. */
static char **
make_env (InfJob *job)
{
  const InfJobSpec *spec = inf_job_get_spec (job);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree char *launcher = inf_sandbox_address_text (INF_SANDBOX_LAUNCHER_INDEX);
  g_autofree char *id = g_strconcat ("INFINITY_JOB=", inf_job_get_id_text (job), NULL);
  g_autofree char *table
      = g_strdup_printf ("INFINITY_TABLE=http://%s:%d/api/table", launcher, INF_JOB_TABLE_PORT);

  g_strv_builder_add_many (builder, id, table, NULL);
  if (!g_environ_getenv (spec->env, "OMP_NUM_THREADS"))
    g_strv_builder_add (builder, "OMP_NUM_THREADS=1");
  /* Set OpenMP's thread stack size, because glibc gives threads only 2 MiB instead of the usual
   * 8 MiB when the stack size limit is unlimited. */
  if (!g_environ_getenv (spec->env, "OMP_STACKSIZE")
      && !g_environ_getenv (spec->env, "GOMP_STACKSIZE"))
    g_strv_builder_add (builder, "OMP_STACKSIZE=8M");
  g_strv_builder_addv (builder, (const char **)spec->env);
  return g_strv_builder_end (builder);
}

static char *
write_lone_command (InfJob *job)
{
  const InfJobSpec *spec = inf_job_get_spec (job);
  g_auto (GStrv) env = make_env (job);
  g_autofree char *program = inf_job_spec_dup_sandbox_path (spec, spec->program);
  InfLaunch launch = { .program = program,
                       .args = (const char *const *)spec->args,
                       .env = (const char *const *)env };

  return inf_lone_command_write (&launch);
}

/* Creates the local sandbox in which mpiexec runs. It can reach every host of the job, but runs
 * no ranks. */
static InfSandbox *
make_sandbox (InfJobLauncher *self, const char *job_dir)
{
  InfSandboxConfig *config = inf_sandbox_config_new (job_dir, INF_SANDBOX_LAUNCHER_INDEX);
  GPtrArray *hosts = inf_job_get_hosts (self->job);
  /* Run mpiexec at normal priority: it needs little CPU time, and all hosts wait for it. */
  const InfSandboxLimits limits = { .lowest_priority = FALSE };

  for (guint i = 0; i < hosts->len; i++)
    {
      InfJobHost *host = hosts->pdata[i];
      inf_sandbox_config_add_participant (config, host->index);
    }
  inf_sandbox_config_set_limits (config, &limits);
  inf_open_mpi_configure (self->mpi, config, NULL);
  inf_sandbox_config_set_agent_dir (config, inf_agent_server_get_dir (self->agents));
  return inf_sandbox_new (config);
}

/**
 * inf_job_launcher_new:
 * @job: must have hosts
 * @mpi: (nullable): the local Open MPI; if %NULL, preparing fails
 * @work_dir: an empty local directory for the launcher's files
 * @is_alone: whether the job is a single process that does not need mpiexec
 *
 * Returns: (transfer full): a new launcher
 */
InfJobLauncher *
inf_job_launcher_new (InfJob *job, const InfOpenMpi *mpi, const char *work_dir, gboolean is_alone)
{
  InfJobLauncher *self = g_object_new (INF_TYPE_JOB_LAUNCHER, NULL);

  self->job = inf_job_ref (job);
  self->mpi = mpi;
  self->work_dir = g_strdup (work_dir);
  self->lone_command = is_alone ? write_lone_command (job) : NULL;
  return self;
}

/**
 * inf_job_launcher_get_sandbox:
 *
 * Returns: (transfer none) (nullable): the sandbox, or %NULL before
 *   inf_job_launcher_prepare_async() or if the job needs none
 */
InfSandbox *
inf_job_launcher_get_sandbox (InfJobLauncher *launcher)
{
  return launcher->sandbox;
}

static void
on_sandbox_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_sandbox_start_finish (INF_SANDBOX (source), result, &error))
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  g_prefix_error (&error, "cannot start the sandbox for mpiexec on this node: ");
  g_task_return_error (task, g_steal_pointer (&error));
}

/**
 * inf_job_launcher_prepare_async:
 * @agent_func: called for each daemon that mpiexec needs to start on a host
 * @agent_data: must outlive the launcher's sandbox
 * @cancellable: (nullable)
 *
 * Starts the launcher's sandbox. The caller must set the sandbox's connect function.
 */
void
inf_job_launcher_prepare_async (InfJobLauncher *launcher, InfAgentFunc agent_func,
                                gpointer agent_data, GCancellable *cancellable,
                                GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (launcher, cancellable, callback, user_data);
  g_autofree char *job_dir = g_build_filename (launcher->work_dir, "job", NULL);
  g_autofree char *agent_dir = g_build_filename (launcher->work_dir, "agent", NULL);
  GError *error = NULL;

  if (!launcher->mpi)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNSUPPORTED,
                               "Open MPI is no longer installed on this node");
      return;
    }
  if (launcher->lone_command)
    {
      launcher->agent_func = agent_func;
      launcher->agent_data = agent_data;
      g_task_return_boolean (task, TRUE);
      return;
    }
  if (g_mkdir_with_parents (job_dir, 0700) != 0 || g_mkdir_with_parents (agent_dir, 0700) != 0)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_FAILED, "%s: %s", launcher->work_dir,
                               g_strerror (errno));
      return;
    }
  launcher->agents = inf_agent_server_new (agent_dir, agent_func, agent_data, NULL, &error);
  if (!launcher->agents)
    {
      g_task_return_error (task, error);
      return;
    }
  launcher->sandbox = make_sandbox (launcher, job_dir);
  inf_sandbox_start_async (launcher->sandbox, cancellable, on_sandbox_started,
                           g_steal_pointer (&task));
}

gboolean
inf_job_launcher_prepare_finish (InfJobLauncher *launcher, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static char **
launch_argv (InfJobLauncher *self, GError **error)
{
  InfJobSpec *spec = inf_job_get_spec (self->job);
  GPtrArray *hosts = inf_job_get_hosts (self->job);
  g_autofree InfLaunchHost *launch_hosts = g_new0 (InfLaunchHost, hosts->len);
  g_auto (GStrv) env = make_env (self->job);
  g_autofree char *program = inf_job_spec_dup_sandbox_path (spec, spec->program);
  g_auto (GStrv) paths = g_new0 (char *, spec->commands->len + 1);
  InfLaunchCommand further[INF_JOB_SPEC_MAX_COMMANDS];

  if (self->has_stdin_by_network)
    {
      g_autofree char *launcher = inf_sandbox_address_text (INF_SANDBOX_LAUNCHER_INDEX);
      g_autofree char *location = g_strdup_printf ("%s:%d", launcher, INF_JOB_STDIN_PORT);
      env = g_environ_setenv (env, "INFINITY_STDIN", location, TRUE);
    }
  for (guint i = 0; i < hosts->len; i++)
    {
      InfJobHost *host = hosts->pdata[i];
      launch_hosts[i].index = host->index;
      launch_hosts[i].n_slots = host->slots;
    }
  for (guint i = 0; i < spec->commands->len; i++)
    {
      const InfJobCommand *command = spec->commands->pdata[i];
      paths[i] = inf_job_spec_dup_sandbox_path (spec, command->program);
      further[i]
          = (InfLaunchCommand){ command->ranks, paths[i], (const char *const *)command->args };
    }
  InfLaunch launch = {
    .hosts = launch_hosts,
    .n_hosts = hosts->len,
    .n_ranks = spec->ranks,
    .program = program,
    .args = (const char *const *)spec->args,
    .env = (const char *const *)env,
    .working_dir = inf_job_spec_get_working_dir (spec),
    .further = further,
    .n_further = spec->commands->len,
    .mpi = self->mpi,
  };
  return inf_launch_argv (&launch, error);
}

/* A run is complete when mpiexec has exited and all its output has been read. The pipes may stay
 * open slightly longer than the process lives. */
typedef struct
{
  gboolean has_exited;
  guint n_open; /* output pipes that are not at EOF yet */
  int wait_status;
  GError *error;
} Run;

static void
run_free (Run *run)
{
  g_clear_error (&run->error);
  g_free (run);
}

static void
return_when_over (GTask *task)
{
  Run *run = g_task_get_task_data (task);

  if (!run->has_exited || run->n_open > 0)
    return;
  if (run->error)
    g_task_return_error (task, g_steal_pointer (&run->error));
  else
    g_task_return_int (task, run->wait_status);
}

static void read_output (GTask *task, GInputStream *stream);

static void
on_output (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfJobLauncher *self = g_task_get_source_object (task);
  Run *run = g_task_get_task_data (task);
  g_autoptr (GBytes) passed = NULL;
  g_autoptr (GBytes) data
      = g_input_stream_read_bytes_finish (G_INPUT_STREAM (source), result, NULL);
  gboolean is_error = G_INPUT_STREAM (source) == self->errors;
  gboolean has_ended = !data || g_bytes_get_size (data) == 0;

  if (!is_error)
    passed = g_steal_pointer (&data);
  else if (has_ended)
    passed = inf_mpiexec_output_finish (self->printed);
  else
    passed = inf_mpiexec_output_feed (self->printed, data);
  if (passed && g_bytes_get_size (passed) > 0)
    g_signal_emit (self, signals[SIGNAL_OUTPUT], 0, passed, is_error);
  if (!has_ended)
    {
      read_output (task, G_INPUT_STREAM (source));
      return;
    }
  run->n_open--;
  return_when_over (task);
}

static void
read_output (GTask *task, GInputStream *stream)
{
  g_input_stream_read_bytes_async (stream, READ_SIZE_BYTES, G_PRIORITY_DEFAULT, NULL, on_output,
                                   g_object_ref (task));
}

static void
on_exited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Run *run = g_task_get_task_data (task);

  run->has_exited = TRUE;
  inf_sandbox_exec_finish (INF_SANDBOX (source), result, &run->wait_status, &run->error);
  return_when_over (task);
}

static void
report_lone_exit (gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Run *run = g_task_get_task_data (task);

  run->has_exited = TRUE;
  return_when_over (task);
}

/* Ends the run of a single process that was started without mpiexec. The exit is reported from
 * the main loop, as for mpiexec, so that the caller of inf_job_launcher_stop_async() is not
 * re-entered. */
static void
end_lone_run (InfJobLauncher *self, int wait_status)
{
  Run *run = g_task_get_task_data (self->lone_run);

  run->wait_status = wait_status;
  g_timeout_add_once (0, report_lone_exit, g_steal_pointer (&self->lone_run));
  g_clear_object (&self->lone_call);
}

static void
on_lone_returned (InfAgentCall *call, int exit_status, gpointer user_data)
{
  end_lone_run (user_data, W_EXITCODE (exit_status & 0xff, 0));
}

/* @fds: (transfer full): the program's standard input, output and error
 *
 * Runs a single process on its host without mpiexec. */
static void
run_alone (InfJobLauncher *self, GTask *task, int fds[3])
{
  const InfJobHost *host = inf_job_get_hosts (self->job)->pdata[0];

  if (fds[0] < 0)
    fds[0] = open ("/dev/null", O_RDONLY | O_CLOEXEC);
  self->lone_run = g_object_ref (task);
  self->lone_call = inf_agent_call_new_direct (host->index, self->lone_command, fds);
  fds[0] = fds[1] = fds[2] = -1;
  g_signal_connect (self->lone_call, "returned", G_CALLBACK (on_lone_returned), self);
  self->agent_func (self->lone_call, self->agent_data);
}

static GInputStream *
open_output (int *ret_write_fd, GError **error)
{
  int fds[2];

  if (!g_unix_open_pipe (fds, FD_CLOEXEC, error))
    return NULL;
  *ret_write_fd = fds[1];
  return g_unix_input_stream_new (fds[0], TRUE);
}

/**
 * inf_job_launcher_run_async:
 * @launcher: must be prepared
 * @stdin_fd: (transfer full): the standard input of rank 0, or -1 for none
 * @cancellable: (nullable): cancels only the wait; use inf_job_launcher_stop_async() to stop the
 *   program
 *
 * Runs the program. Completes when mpiexec has exited and all output has been read.
 */
void
inf_job_launcher_run_async (InfJobLauncher *launcher, int stdin_fd, GCancellable *cancellable,
                            GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (launcher, cancellable, callback, user_data);
  GError *error = NULL;
  g_auto (GStrv) argv = launch_argv (launcher, &error);
  int fds[3] = { stdin_fd, -1, -1 };
  g_autoptr (GInputStream) output = argv ? open_output (&fds[1], &error) : NULL;

  launcher->errors = output ? open_output (&fds[2], &error) : NULL;
  if (launcher->errors)
    {
      Run *run = g_new0 (Run, 1);

      run->n_open = 2;
      g_task_set_task_data (task, run, (GDestroyNotify)run_free);
      launcher->printed = inf_mpiexec_output_new (launcher->mpi);
      if (launcher->lone_command)
        run_alone (launcher, task, fds);
      else
        inf_sandbox_exec_async (launcher->sandbox, (const char *const *)argv, NULL,
                                INF_SANDBOX_JOB_DIR, fds, cancellable, on_exited,
                                g_object_ref (task));
      read_output (task, output);
      read_output (task, launcher->errors);
    }
  else
    g_task_return_error (task, error);
  for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
    if (fds[i] >= 0)
      close (fds[i]);
}

/**
 * inf_job_launcher_run_finish:
 * @ret_wait_status: (out): the wait status of mpiexec; unchanged on failure
 * @error: set if mpiexec could not be run
 */
gboolean
inf_job_launcher_run_finish (InfJobLauncher *launcher, GAsyncResult *result, int *ret_wait_status,
                             GError **error)
{
  GError *local_error = NULL;
  gssize status = g_task_propagate_int (G_TASK (result), &local_error);

  if (local_error)
    {
      g_propagate_error (error, local_error);
      return FALSE;
    }
  *ret_wait_status = (int)status;
  return TRUE;
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobLauncher) self = user_data;
  g_autoptr (GPtrArray) waiters = g_steal_pointer (&self->stop_waiters);
  g_autoptr (GError) error = NULL;

  inf_sandbox_stop_finish (INF_SANDBOX (source), result, &error);
  for (guint i = 0; i < waiters->len; i++)
    if (error)
      g_task_return_error (waiters->pdata[i], g_error_copy (error));
    else
      g_task_return_boolean (waiters->pdata[i], TRUE);
}

/**
 * inf_job_launcher_stop_async:
 *
 * Stops the launcher, in any state. Completes when all its processes have exited.
 */
void
inf_job_launcher_stop_async (InfJobLauncher *launcher, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (launcher, NULL, callback, user_data);

  if (launcher->lone_call)
    {
      inf_agent_call_cancel (launcher->lone_call);
      end_lone_run (launcher, SIGKILL);
    }
  if (launcher->agents)
    inf_agent_server_stop (launcher->agents);
  if (!launcher->sandbox)
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  if (launcher->stop_waiters)
    {
      g_ptr_array_add (launcher->stop_waiters, g_steal_pointer (&task));
      return;
    }
  launcher->stop_waiters = g_ptr_array_new_with_free_func (g_object_unref);
  g_ptr_array_add (launcher->stop_waiters, g_steal_pointer (&task));
  inf_sandbox_stop_async (launcher->sandbox, NULL, on_stopped, g_object_ref (launcher));
}

gboolean
inf_job_launcher_stop_finish (InfJobLauncher *launcher, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Makes rank 0 fetch its standard input from %INF_JOB_STDIN_PORT. Call this before running. */
void
inf_job_launcher_send_stdin_by_network (InfJobLauncher *launcher)
{
  launcher->has_stdin_by_network = TRUE;
}
