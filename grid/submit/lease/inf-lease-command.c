#include "grid/submit/lease/inf-lease-command.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-slurm-syntax.h"
#include "grid/lease/inf-lease-times.h"
#include "grid/lease/inf-lease.h"
#include "grid/runtime/mpi/inf-launch.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/mpi/inf-thread-count.h"
#include "grid/runtime/net/inf-job-net.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>
#include <unistd.h>

/* Turns a job's description into the command and the environment that its hosts run. */

/* Threaded libraries would use all of the host's cores, so the default is one thread per slot. */
static guint
choose_thread_count (const InfJobSpec *spec)
{
  guint n_threads = spec->cpus_per_rank;

  if (n_threads == 0)
    n_threads = inf_thread_count_find ((const char *const *)spec->args);
  for (guint i = 0; n_threads == 0 && i < spec->commands->len; i++)
    n_threads = inf_thread_count_find (
        (const char *const *)((InfJobCommand *)spec->commands->pdata[i])->args);
  return MAX (n_threads, 1);
}

static char **
set_number (char **env, const char *name, guint64 number)
{
  g_autofree char *text = g_strdup_printf ("%" G_GUINT64_FORMAT, number);

  return g_environ_setenv (env, name, text, TRUE);
}

/* As in Slurm, a script that has whole hosts but no number of tasks gets one task on each host, and
 * its mpirun gets all slots. */
static gboolean
has_uncounted_ranks (const InfJobSpec *spec)
{
  return spec->is_exclusive && spec->all_slots;
}

/* Returns whether the user has chosen the number of tasks. Slurm sets SLURM_NTASKS only then. */
static gboolean
has_chosen_ranks (const InfJobSpec *spec)
{
  if (spec->all_slots)
    return !spec->is_exclusive;
  return spec->ranks > 0 || spec->ranks_per_node > 0 || spec->slots > MAX (spec->cpus_per_rank, 1);
}

/* Adds the variables of Slurm that do not depend on the hosts; see inf-script-process.c. */
static char **
add_slurm_env (char **env, InfRun *run)
{
  const InfJobSpec *spec = run->job->spec;
  g_autofree char *script = g_path_get_basename (spec->program);
  g_autofree char *id = inf_job_id_to_slurm (run->id_text);

  env = g_environ_setenv (env, "SLURM_JOB_ID", id, TRUE);
  env = g_environ_setenv (env, "SLURM_JOBID", id, TRUE);
  if (run->attempt > run->n_software_retries + 1)
    env = set_number (env, "SLURM_RESTART_COUNT", run->attempt - run->n_software_retries - 1);
  if (spec->cpus_per_rank > 0)
    env = set_number (env, "SLURM_CPUS_PER_TASK", spec->cpus_per_rank);
  if (spec->ranks_per_node > 0)
    env = set_number (env, "SLURM_NTASKS_PER_NODE", spec->ranks_per_node);
  if (has_uncounted_ranks (spec))
    env = g_environ_setenv (env, INF_STEP_ALL_SLOTS_VARIABLE, "1", TRUE);
  if (spec->memory_bytes > 0)
    env = set_number (env, "SLURM_MEM_PER_NODE", spec->memory_bytes >> 20);
  if (spec->memory_per_slot_bytes > 0)
    env = set_number (env, "SLURM_MEM_PER_CPU", spec->memory_per_slot_bytes >> 20);
  const char *user = run->job->findings->user ?: g_get_user_name ();
  env = g_environ_setenv (env, "SLURM_JOB_NAME", spec->name ? spec->name : script, TRUE);
  env = g_environ_setenv (env, "SLURM_JOB_USER", user, TRUE);
  env = g_environ_setenv (env, "SLURM_JOB_ACCOUNT", user, TRUE);
  env = g_environ_setenv (env, "SLURM_JOB_PARTITION", "infinity", TRUE);
  env = g_environ_setenv (env, "SLURM_JOB_QOS", "normal", TRUE);
  env = g_environ_setenv (env, "SLURM_CLUSTER_NAME", "infinity", TRUE);
  env = g_environ_setenv (env, "SLURM_SUBMIT_HOST", g_get_host_name (), TRUE);
  return g_environ_setenv (env, "SLURM_SUBMIT_DIR", inf_job_spec_get_working_dir (spec), TRUE);
}

/* The job sees only its own cards, numbered from 0. A variable from the user's shell would name the
 * cards of another machine. */
static char **
add_gpu_env (char **env, const InfJobSpec *spec)
{
  g_autoptr (GString) list = g_string_new ("0");

  for (guint i = 1; i < spec->gpus; i++)
    g_string_append_printf (list, ",%u", i);
  env = g_environ_setenv (env, "CUDA_VISIBLE_DEVICES", list->str, TRUE);
  if (!spec->is_script)
    return env;
  env = g_environ_setenv (env, INF_STEP_GPUS_VARIABLE, list->str, TRUE);
  env = g_environ_setenv (env, "SLURM_JOB_GPUS", list->str, TRUE);
  env = set_number (env, "SLURM_GPUS", spec->gpus);
  env = set_number (env, "SLURM_GPUS_PER_NODE", spec->gpus);
  if (spec->gpus_per_rank > 0)
    env = set_number (env, "SLURM_GPUS_PER_TASK", spec->gpus_per_rank);
  return set_number (env, "SLURM_GPUS_ON_NODE", spec->gpus);
}

/* Returns how long after its start a script or an array's task gets SIGTERM. */
static gint64
get_script_limit_us (const InfRun *run)
{
  gint64 limit_us = inf_run_is_batch (run) ? (gint64)run->batch.task_limit_us : run->limit_us;

  return limit_us - inf_job_grace_us (limit_us);
}

/* Returns whether the job's script or workflow needs to follow changes of its time limit. */
static gboolean
has_script_timer (const InfJobSpec *spec)
{
  return spec->signal || spec->is_workflow;
}

/* Adds the options of a job script that take effect on its first host. */
static char **
add_script_options (char **env, const InfRun *run)
{
  const InfJobSpec *spec = run->job->spec;
  g_autofree char *dir = inf_job_spec_dup_script_dir (spec);

  if (spec->script_dir)
    env = g_environ_setenv (env, INF_STEP_CHDIR_VARIABLE, dir, TRUE);
  if (spec->signal)
    env = g_environ_setenv (env, INF_STEP_SIGNAL_VARIABLE, spec->signal, TRUE);
  if (spec->ignores_gpus)
    env = g_environ_setenv (env, INF_STEP_IGNORE_GPUS_VARIABLE, "1", TRUE);
  env = set_number (env, INF_STEP_REQUESTED_LIMIT_VARIABLE, spec->time_limit_us / G_USEC_PER_SEC);
  env = set_number (env, INF_STEP_LIMIT_VARIABLE, (guint64)get_script_limit_us (run));
  if (!has_script_timer (spec))
    return env;
  env = g_environ_setenv (env, INF_STEP_JOB_NAME_VARIABLE, run->job->name, TRUE);
  /* An array cannot be extended, and its controls are for the task runner. */
  if (inf_run_is_batch (run))
    return g_environ_unsetenv (env, INF_STEP_EXTENSIBLE_VARIABLE);
  return g_environ_setenv (env, INF_STEP_EXTENSIBLE_VARIABLE, "1", TRUE);
}

/* Tools name files after the ids of their steps, so those differ between jobs and attempts. Like
 * the ids of jobs, they have eight digits and stay below Slurm's limit of 2^26. */
static guint64
choose_first_step_id (const InfRun *run)
{
  const guint64 min_id = 10000000;
  const guint64 max_steps = 1000000;
  const guint64 n_choices = (1 << 26) - max_steps - min_id;

  return min_id + (g_str_hash (run->id_text) * 1009ull + run->attempt * max_steps) % n_choices;
}

/* Adds the variables that all tasks of an array share; see inf-task-runner.c. */
static char **
add_array_env (char **env, const InfJob *array)
{
  g_autofree char *id = inf_job_id_to_slurm (array->id_text);
  g_auto (InfArrayRange) range = { 0 };
  guint n_tasks = array->findings->n_tasks, first = 1, last = n_tasks, step = 1;

  /* Without indices, as for files or decimals, the tasks are numbered from 1. */
  if (array->spec->array && inf_array_range_parse (&range, array->spec->array, NULL))
    {
      const guint32 *indices = (const guint32 *)range.indices->data;

      n_tasks = range.indices->len;
      first = indices[0];
      last = indices[n_tasks - 1];
      step = inf_slurm_find_stride (array->spec->array);
    }
  env = g_environ_setenv (env, "INFINITY_JOB", array->id_text, FALSE);
  env = g_environ_setenv (env, "SLURM_ARRAY_JOB_ID", id, TRUE);
  env = set_number (env, "SLURM_ARRAY_TASK_COUNT", n_tasks);
  env = set_number (env, "SLURM_ARRAY_TASK_MIN", first);
  env = set_number (env, "SLURM_ARRAY_TASK_MAX", last);
  env = set_number (env, "SLURM_ARRAY_TASK_STEP", step);
  return g_environ_unsetenv (env, "SLURM_ARRAY_TASK_ID");
}

/* Python and joblib would start a worker for each of the host's cores. */
static char **
add_cpu_counts (char **env, const InfRun *run)
{
  const InfJobSpec *spec = run->job->spec;
  g_autofree char *n_cpus
      = g_strdup_printf ("%u", spec->is_script || inf_job_spec_is_one_process (spec)
                                   ? ((InfJobHost *)run->hosts->pdata[0])->slots
                                   : MAX (spec->cpus_per_rank, 1));

  /* See inf_step_set_cpu_count(). */
  if (spec->is_script)
    env = g_environ_setenv (env, "INFINITY_CPU_COUNT", n_cpus, TRUE);
  env = g_environ_setenv (env, "LOKY_MAX_CPU_COUNT", n_cpus, FALSE);
  return g_environ_setenv (env, "PYTHON_CPU_COUNT", n_cpus, FALSE);
}

static char **
add_workflow_env (char **env)
{
  for (const char *const *setting = inf_tools_get (INF_TOOL_WORKFLOW_SETTINGS); *setting; setting++)
    {
      g_auto (GStrv) parts = g_strsplit (*setting, "=", 2);

      env = g_environ_setenv (env, parts[0], parts[1], FALSE);
    }
  return env;
}

static char **
make_rank_env (InfRun *run, gboolean has_stdin)
{
  const InfJobSpec *spec = run->job->spec;
  g_autofree char *submitter = inf_sandbox_address_text (INF_SANDBOX_SUBMITTER_INDEX);
  g_autofree char *dht_url = g_strdup_printf ("http://%s:%d/api/dht", submitter, INF_JOB_DHT_PORT);
  g_autofree char *input = g_strdup_printf ("%s:%d", submitter, INF_JOB_STDIN_PORT);
  g_autofree char *n_threads = g_strdup_printf ("%u", choose_thread_count (spec));
  char **env = add_cpu_counts (g_strdupv (spec->env), run);

  if (inf_run_is_batch (run))
    env = add_array_env (env, run->job);
  env = g_environ_setenv (env, "INFINITY_JOB", run->id_text, FALSE);
  env = g_environ_setenv (env, "INFINITY_DHT", dht_url, FALSE);
  if (spec->is_script && !g_environ_getenv (env, "OMP_NUM_THREADS")
      && inf_thread_count_find ((const char *const *)spec->args) == 0)
    env = g_environ_setenv (env, INF_STEP_THREADS_VARIABLE, n_threads, TRUE);
  env = g_environ_setenv (env, "OMP_NUM_THREADS", n_threads, FALSE);
  /* glibc gives threads only 2 MiB of stack instead of the usual 8 MiB when the stack size limit
   * is unlimited. */
  if (!g_environ_getenv (env, "GOMP_STACKSIZE")
      && !g_environ_getenv (spec->software_env, "GOMP_STACKSIZE")
      && !g_environ_getenv (spec->software_env, "OMP_STACKSIZE"))
    env = g_environ_setenv (env, "OMP_STACKSIZE", "8M", FALSE);
  if (spec->is_script)
    {
      env = add_slurm_env (env, run);
      env = add_script_options (env, run);
    }
  if (spec->gpus > 0)
    env = add_gpu_env (env, spec);
  if (spec->is_workflow)
    env = add_workflow_env (env);
  return has_stdin ? g_environ_setenv (env, "INFINITY_STDIN", input, TRUE) : env;
}

/* Returns the environment's mpiexec, in the directory that also has its daemon. For MPICH,
 * @ret_mpi is NULL. */
static char *
find_launcher (const InfSoftware *software, const InfOpenMpi **ret_mpi)
{
  const InfTreeEntry *file = inf_manifest_resolve (software->manifest, software->launcher);
  g_autofree char *dir = g_path_get_dirname (file ? file->path : software->launcher);
  g_autofree char *orted = g_build_filename (dir, inf_open_mpi_4.daemon, NULL);

  *ret_mpi = inf_manifest_resolve (software->manifest, orted) ? &inf_open_mpi_4 : &inf_open_mpi_5;
  if (inf_software_has_hydra (software))
    *ret_mpi = NULL;
  return g_strdup (file ? file->path : software->launcher);
}

static GArray *
open_setups (const InfLaunch *launch, GError **error)
{
  g_autoptr (GArray) fds = g_array_new (FALSE, FALSE, sizeof (int));

  g_array_set_clear_func (fds, (GDestroyNotify)inf_fd_clear);
  for (guint i = 0; i < launch->n_hosts; i++)
    {
      int fd = inf_launch_open_setup (launch, i, error);

      if (fd < 0)
        return NULL;
      g_array_append_val (fds, fd);
    }
  return g_steal_pointer (&fds);
}

/* Returns: (transfer full) (nullable): the controls for the task runner or the script's timer, if
 *   @run has one of them */
GBytes *
inf_lease_command_encode_controls (const InfRun *run)
{
  if (inf_run_is_batch (run))
    return inf_launch_encode_controls (run->batch.n_allowed, run->batch.ends_slice,
                                       run->batch.skipped);
  if (!has_script_timer (run->job->spec))
    return NULL;
  char *line = g_strdup_printf ("%" G_GINT64_FORMAT "\n", get_script_limit_us (run));
  return g_bytes_new_take (line, strlen (line));
}

/**
 * inf_lease_command_open_setups:
 * @run: must have hosts
 * @error: #INF_ERROR_UNSUPPORTED without Open MPI, or an error of inf_launch_open_setup()
 *
 * Returns: (transfer full) (element-type int) (nullable): the standard input for each host's
 *   `infinity-step`. The array closes the descriptors that are not set to -1
 */
GArray *
inf_lease_command_open_setups (InfRun *run, const InfLeaseCommandOptions *options, GError **error)
{
  const InfJobSpec *spec = run->job->spec;
  const InfSoftware *software = options->software;
  GPtrArray *job_hosts = run->hosts;
  g_autofree InfLaunchHost *hosts = g_new (InfLaunchHost, job_hosts->len);
  g_autofree InfLaunchCommand *commands = g_new (InfLaunchCommand, spec->commands->len + 1);
  g_auto (GStrv) paths = g_new0 (char *, spec->commands->len + 2);
  g_auto (GStrv) rank_env = make_rank_env (run, options->has_stdin && !inf_run_is_batch (run));
  guint capacity = 0;

  if (inf_run_is_batch (run) && !run->batch.list)
    {
      inf_error_set (error, INF_ERROR_INVALID, "the list of tasks was lost in a restart");
      return NULL;
    }
  for (guint i = 0; i < job_hosts->len; i++)
    {
      const InfJobHost *host = job_hosts->pdata[i];
      guint task_slots = spec->is_exclusive && spec->slots > 0 ? spec->slots : host->slots;
      guint n_ranks = has_uncounted_ranks (spec) ? 1 : inf_job_spec_fit_ranks (spec, task_slots);
      g_autoptr (InfLease) lease = spec->is_workflow && host->signed_lease
                                       ? inf_lease_from_bytes (host->signed_lease, NULL)
                                       : NULL;
      guint64 memory_mib = lease ? inf_lease_get_terms (lease)->memory_bytes >> 20 : 0;

      hosts[i] = (InfLaunchHost){ host->index, n_ranks, host->slots, MIN (memory_mib, G_MAXINT32) };
      capacity += hosts[i].n_ranks;
    }
  const InfJobCommand first = { spec->ranks ? spec->ranks : capacity, spec->program, spec->args };
  if (spec->is_script && has_chosen_ranks (spec))
    {
      rank_env = set_number (rank_env, "SLURM_NTASKS", first.ranks);
      rank_env = set_number (rank_env, "SLURM_NPROCS", first.ranks);
    }
  for (guint i = 0; i <= spec->commands->len; i++)
    {
      const InfJobCommand *command = i == 0 ? &first : spec->commands->pdata[i - 1];
      paths[i] = inf_job_spec_dup_sandbox_path (spec, command->program);
      commands[i]
          = (InfLaunchCommand){ command->ranks, paths[i], (const char *const *)command->args };
    }

  gboolean needs_launcher
      = options->needs_mpi || first.ranks > 1 || spec->commands->len > 0 || spec->is_script;
  const InfOpenMpi *mpi = inf_open_mpi_find (options->open_mpi_version);
  g_autofree char *launcher = NULL;
  if (needs_launcher && software && software->launcher)
    launcher = find_launcher (software, &mpi);
  else if (needs_launcher && !software)
    launcher = g_strdup ("mpiexec");
  if (launcher && !software && !mpi)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                           "Open MPI is no longer installed on this node");
      return NULL;
    }
  g_autoptr (GBytes) controls = inf_lease_command_encode_controls (run);
  gint64 left_us = run->limit_us;
  const InfLaunchBatch batch = {
    .list = run->batch.list,
    .controls = controls,
    .array_id = g_environ_getenv (rank_env, "SLURM_ARRAY_JOB_ID"),
    .limit_us = left_us - inf_job_grace_us (left_us),
    .task_limit_us = (gint64)run->batch.task_limit_us,
    .grace_us = inf_job_grace_us ((gint64)run->batch.task_limit_us),
    .has_lines = spec->each_line != NULL,
    .has_parameters = inf_job_spec_has_parameters (spec),
  };
  g_auto (GStrv) host_env = g_strdupv (software ? software->env : spec->software_env);
  if (spec->is_workflow)
    host_env = set_number (host_env, INF_STEP_WORKFLOW_VARIABLE, choose_first_step_id (run));
  const InfLaunch launch = {
    .hosts = hosts,
    .n_hosts = job_hosts->len,
    .commands = commands,
    .n_commands = spec->commands->len + 1,
    .working_dir = inf_job_spec_get_working_dir (spec),
    .software_env = (const char *const *)host_env,
    .functions = software ? software->functions : NULL,
    .rank_env = (const char *const *)rank_env,
    .launcher = launcher,
    .mpi = mpi,
    .output_file = !spec->is_script         ? NULL
                   : spec->output_file      ? spec->output_file
                   : spec->is_workflow      ? "/dev/null"
                   : inf_run_is_batch (run) ? "slurm-%A_%a.out"
                                            : "slurm-%j.out",
    .error_file = spec->error_file,
    .batch = inf_run_is_batch (run) ? &batch : NULL,
    .uses_mpi = run->job->uses_mpi,
    /* Programs buffer their output unless it is a terminal, and the log must be live. */
    .stdout_columns = spec->is_attached ? spec->stdout_columns : INF_JOB_SPEC_DEFAULT_COLUMNS,
    .stderr_columns = spec->is_attached ? spec->stderr_columns : 0,
  };
  return open_setups (&launch, error);
}
