#pragma once

#include "grid/runtime/mpi/inf-open-mpi.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"

/**
 * InfLaunchHost:
 * @index: the host's number in the job network, from 2
 * @n_ranks: the most ranks that it runs
 * @n_slots: its slots; only for a job script
 * @memory_mib: its memory limit; only for a workflow
 */
typedef struct
{
  guint index;
  guint n_ranks;
  guint n_slots;
  guint memory_mib;
} InfLaunchHost;

/**
 * InfLaunchCommand:
 * @n_ranks: at least 1
 * @program: an absolute path in the sandbox, or a name to look up in `PATH`
 * @args: (nullable) (array zero-terminated=1): the arguments, without argv[0]
 */
typedef struct
{
  guint n_ranks;
  const char *program;
  const char *const *args;
} InfLaunchCommand;

/**
 * InfLaunchBatch:
 * @list: two NUL-terminated strings for each task: its index, and the value of {}
 * @controls: from inf_launch_encode_controls()
 * @array_id: the array's number; a script's SLURM_JOB_ID is that plus its index
 * @limit_us: the time in which all tasks must end
 * @grace_us: how long before @task_limit_us a task gets SIGTERM
 * @has_lines: whether the values are the lines of a file
 * @has_parameters: whether they are from inf_parameter_text_join()
 */
typedef struct
{
  GBytes *list;
  GBytes *controls;
  const char *array_id;
  gint64 limit_us;
  gint64 task_limit_us;
  gint64 grace_us;
  gboolean has_lines;
  gboolean has_parameters;
} InfLaunchBatch;

/**
 * InfLaunch:
 * @hosts: (array length=n_hosts): in the order in which ranks are placed
 * @commands: (array length=n_commands): the programs, in the order of their ranks
 * @working_dir: an absolute path in the sandbox
 * @software_env: (nullable) (array zero-terminated=1): NAME=VALUE entries for all processes
 * @functions: (nullable): the shell functions that activate software; see #InfReplay
 * @rank_env: (nullable) (array zero-terminated=1): entries for the ranks only; they take precedence
 * @launcher: (nullable): the path or name of mpiexec; %NULL to start a single process directly
 * @mpi: (nullable): the series of @launcher; %NULL if that is MPICH's Hydra
 * @output_file: (nullable): if the only command is a job script, the pattern for its output file.
 *   The script runs once, with @rank_env, and its ranks are the tasks that it may start
 * @error_file: (nullable): the pattern for its error file, if that is another one
 * @batch: (nullable): the array tasks for which to run the commands, one after another
 * @uses_mpi: whether the program is known to use MPI, so that even a single process gets @launcher
 * @stdout_columns: the width of the terminal of a process without a launcher; 0 for a pipe
 * @stderr_columns: likewise
 *
 * What to run on the hosts of a job.
 */
typedef struct
{
  const InfLaunchHost *hosts;
  guint n_hosts;
  const InfLaunchCommand *commands;
  guint n_commands;
  const char *working_dir;
  const char *const *software_env;
  const char *functions;
  const char *const *rank_env;
  const char *launcher;
  const InfOpenMpi *mpi;
  const char *output_file;
  const char *error_file;
  const InfLaunchBatch *batch;
  gboolean uses_mpi;
  guint stdout_columns;
  guint stderr_columns;
} InfLaunch;

void inf_launch_configure_sandbox (InfSandboxConfig *config, const char *log);
int inf_launch_open_setup (const InfLaunch *launch, guint position, GError **error);
GBytes *inf_launch_encode_controls (guint n_allowed, gboolean ends_slice, GBytes *skipped);
