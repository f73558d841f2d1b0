/* infinity-step
 *   The first process of a job on each host. It reads an INF_STEP_SETUP frame from standard input,
 *   and then runs the job's command (on the first host) or the step server (on the others).
 *
 * infinity-step HOST COMMAND…
 *   The remote shell that mpiexec uses to reach the step servers.
 *
 * infinity-step --script OUTPUT ERROR SCRIPT ARGUMENT…
 *   Runs a job script. OUTPUT and ERROR are the patterns for its output files.
 *
 * infinity-step --task|--ranks|--agent|--signal|--signal-launch …
 *   What srun, a launcher's supervisor and the task runner of a batch run on the other hosts.
 *
 * Called as mpirun, srun and so on, it is that command of a job script.
 *
 * It is linked statically, because the sandbox may contain any C library, or none. */

#include "common/inf-interrupt.h"
#include "common/inf-slurm-options.h"
#include "grid/runtime/array/inf-task-agent.h"
#include "grid/runtime/array/inf-task-runner.h"
#include "grid/runtime/slurm/inf-sbatch.h"
#include "grid/runtime/slurm/inf-script-info.h"
#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/slurm/inf-srun.h"
#include "grid/runtime/step/inf-last-file.h"
#include "grid/runtime/step/inf-step-access.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-mpirun.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-ranks.h"
#include "grid/runtime/step/inf-step-server.h"
#include "grid/runtime/step/inf-step-text.h"
#include "grid/runtime/workflow/inf-workflow-query.h"
#include "grid/runtime/workflow/inf-workflow-step.h"
#include "grid/runtime/workflow/inf-workflow.h"
#include "grid/software/inf-device-paths.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_PATH "/usr/bin:/bin"
#define WRAPPER_DIR INF_STEP_DIR "/wrappers"

/* A rank may not call these, nor sbatch unless it belongs to a workflow. These are the launchers of
 * libinfinity/spec/inf-job-script.c, which needs GLib. */
static const char *const launchers[]
    = { "mpirun", "mpiexec", "srun", "salloc", "ibrun", "aprun", NULL };
/* This program acts as these commands for a job script. A workflow also has scancel. */
static const char *const commands[] = { "mpirun",
                                        "mpirun.openmpi",
                                        "mpirun.mpich",
                                        "mpiexec",
                                        "mpiexec.openmpi",
                                        "mpiexec.mpich",
                                        "mpiexec.hydra",
                                        "srun",
                                        "sbatch",
                                        "salloc",
                                        "scontrol",
                                        "sacct",
                                        "sstat",
                                        "seff",
                                        "squeue",
                                        "sinfo",
                                        "sacctmgr",
                                        "sshare",
                                        "module",
                                        "ml",
                                        NULL };

/* These scripts call the shell functions that replace conda and similar tools. */
#define LOAD_FUNCTIONS ". " INF_STEP_FUNCTIONS_FILE "\n"
#define PROGRAM_HEADER "#!/bin/sh\n" LOAD_FUNCTIONS "_infinity_is_program=1\n"
#define CONDA_SCRIPT PROGRAM_HEADER "_infinity_conda \"$@\"\n"
#define ACTIVATE_SCRIPT LOAD_FUNCTIONS "_infinity_conda activate \"$@\"\n"
#define DEACTIVATE_SCRIPT LOAD_FUNCTIONS "_infinity_conda deactivate\n"
/* Calls the function that has the script's name. Its directory is first removed from PATH, so that
 * the function finds the real program. */
#define WRAPPER_SCRIPT                                                                             \
  PROGRAM_HEADER "PATH=${PATH%%" WRAPPER_DIR ":*}${PATH#*" WRAPPER_DIR ":}\n"                      \
                 "\"${0##*/}\" \"$@\"\n"

/* The contents of %INF_STEP_SETUP. */
typedef struct
{
  const char *host_file;
  const char *working_dir;
  char **words; /* a batch, if any, and the job's command; NULL on all hosts but the first */
} Setup;

static bool
make_dir (const char *path)
{
  if (mkdir (path, 0700) != 0 && errno != EEXIST)
    return false;
  return true;
}

static bool
create_link (const char *dir, const char *name, const char *target)
{
  char path[128];

  snprintf (path, sizeof path, "%s/%s", dir, name);
  if (symlink (target, path) != 0 && errno != EEXIST)
    return false;
  return true;
}

static bool
create_links (const char *dir, const char *const *names, const char *target)
{
  if (!make_dir (dir))
    return false;
  for (const char *const *name = names; *name; name++)
    if (!create_link (dir, *name, target))
      return false;
  return true;
}

static const char *
get_search_path (void)
{
  return getenv ("PATH") ?: DEFAULT_PATH;
}

/* Sets PATH to the directories of @first, followed by those of @second. */
static bool
set_search_path (const char *first, const char *second)
{
  char *entry;

  if (asprintf (&entry, "PATH=%s:%s", first, second) < 0)
    return false;
  return putenv (entry) == 0;
}

/* Lets other shells than bash use the function that wraps the program @name, if there is one. */
static bool
create_wrapper (const char *functions, const char *name)
{
  char definition[32];
  char path[128];

  snprintf (definition, sizeof definition, "\n%s () {", name);
  if (!strstr (functions, definition))
    return true;
  snprintf (path, sizeof path, WRAPPER_DIR "/%s", name);
  if (!make_dir (WRAPPER_DIR) || !inf_step_write_file (path, WRAPPER_SCRIPT, 0700))
    return false;
  return set_search_path (WRAPPER_DIR, get_search_path ());
}

static bool
create_conda_scripts (void)
{
  static const char *const aliases[] = { "mamba", "micromamba", NULL };

  if (!create_links (INF_STEP_ACTIVATION_DIR, aliases, "conda"))
    return false;
  if (!inf_step_write_file (INF_STEP_ACTIVATION_DIR "/conda", CONDA_SCRIPT, 0700))
    return false;
  if (!inf_step_write_file (INF_STEP_ACTIVATION_DIR "/activate", ACTIVATE_SCRIPT, 0600))
    return false;
  return inf_step_write_file (INF_STEP_ACTIVATION_DIR "/deactivate", DEACTIVATE_SCRIPT, 0600);
}

/* Gives every bash the functions that replace conda and the module system. */
static bool
create_functions (void)
{
  static const char *const wrapped[] = { "uv", "pixi", "apptainer", "singularity", NULL };
  const char *functions = getenv (INF_STEP_FUNCTIONS_VARIABLE);

  if (!functions)
    return true;
  if (!create_conda_scripts () || !inf_step_write_file (INF_STEP_FUNCTIONS_FILE, functions, 0600))
    return false;
  for (const char *const *name = wrapped; *name; name++)
    if (!create_wrapper (functions, *name))
      return false;
  unsetenv (INF_STEP_FUNCTIONS_VARIABLE);
  if (setenv ("BASH_ENV", INF_STEP_FUNCTIONS_FILE, 1) != 0)
    return false;
  return set_search_path (get_search_path (), INF_STEP_ACTIVATION_DIR);
}

static bool
is_in_workflow (void)
{
  return getenv (INF_STEP_WORKFLOW_VARIABLE) != NULL;
}

/* Puts the programs of the host's driver, such as nvidia-smi, into the PATH of ranks and scripts.
 */
static bool
create_device_links (void)
{
  glob_t programs = { 0 };
  bool is_done = true;

  glob (INF_DEVICE_PROGRAM_DIR "/*", 0, NULL, &programs);
  for (size_t i = 0; is_done && i < programs.gl_pathc; i++)
    {
      const char *path = programs.gl_pathv[i];
      const char *name = strrchr (path, '/') + 1;

      is_done = create_link (INF_STEP_STUB_DIR, name, path)
                && create_link (INF_STEP_COMMAND_DIR, name, path);
    }
  globfree (&programs);
  return is_done;
}

/* Creates the stubs that ranks find in PATH, and the commands that a job script finds there. */
static bool
create_commands (void)
{
  if (!create_links (INF_STEP_STUB_DIR, launchers, INF_TEE_PATH))
    return false;
  if (!create_links (INF_STEP_COMMAND_DIR, commands, INF_STEP_PATH))
    return false;
  if (!create_device_links ())
    return false;
  if (is_in_workflow ())
    return create_link (INF_STEP_COMMAND_DIR, "scancel", INF_STEP_PATH);
  return create_link (INF_STEP_STUB_DIR, "sbatch", INF_TEE_PATH);
}

static bool
create_files (const char *host_file)
{
  if (!make_dir (INF_STEP_DIR) || !make_dir (INF_STEP_SESSION_DIR) || !create_commands ())
    return false;
  if (!inf_step_is_first_time (INF_STEP_RANKS_FILE) && errno != EEXIST)
    return false;
  if (!inf_step_write_file (INF_STEP_HOST_FILE, host_file, 0600))
    return false;
  return create_functions ();
}

/* Reads the setup from standard input, and sets its variables. */
static bool
read_setup (Setup *setup)
{
  InfStepFrame frame;

  if (!inf_step_frame_read (STDIN_FILENO, &frame) || frame.type != INF_STEP_SETUP)
    return false;

  char **strings = inf_step_frame_split (&frame);
  if (!strings[0] || !strings[1])
    return false;
  *setup = (Setup){ .host_file = strings[0], .working_dir = strings[1] };

  /* An empty string ends the variables. */
  char **entry = strings + 2;
  for (; *entry && **entry != '\0'; entry++)
    putenv (*entry);
  if (entry[0] && entry[1])
    setup->words = entry + 1;
  return true;
}

/* Starts the first host's step server in the background. Returns its process id, or -1. */
static pid_t
start_server (bool is_for_script)
{
  pid_t pid = fork ();

  if (pid != 0)
    return pid;
  /* Only the script may fetch the job's input, and not the ranks that it starts. */
  if (is_for_script)
    unsetenv ("INFINITY_STDIN");
  _exit (inf_step_server_run (INF_STEP_PORT, inf_workflow_step_serve));
}

static int
run_launcher (const char *path, char **args)
{
  inf_last_file_begin ();
  int status = inf_step_mpirun_job (path, args);
  if (status != 0)
    inf_last_file_report ();
  return status;
}

/* Runs the job's command, which is a path and its argv: that of mpiexec or of infinity-tee. */
static int
run_first_host (const Setup *setup)
{
  char **command = inf_task_runner_find_command (setup->words);
  bool is_batch = command != setup->words;
  pid_t server = 0;

  if (inf_step_count_strings (command) < 3)
    return inf_step_fail ("did not receive the job's command");

  const char *path = command[0];
  char **argv = command + 1;
  bool is_script = strcmp (argv[1], "--script") == 0;
  if (is_script || strstr (setup->host_file, INF_STEP_FIRST_HOST_ALIAS))
    server = start_server (is_script);
  if (is_batch)
    return inf_task_runner_run (setup->words, server);

  inf_step_access_start (command, is_script ? inf_script_runner_set_environment : NULL,
                         inf_workflow_step_serve);
  if (strcmp (path, INF_TEE_PATH) != 0)
    return run_launcher (path, argv + 1);
  execvp (path, argv);
  inf_step_fail ("cannot run '%s'", path);
  return INF_STEP_EXIT_NOT_FOUND;
}

static int
start_job (void)
{
  Setup setup;
  bool has_setup = read_setup (&setup);

  errno = 0;
  if (!has_setup)
    return inf_step_fail ("did not receive the job's command");
  inf_task_runner_map_state (STDIN_FILENO);
  if (!freopen ("/dev/null", "r", stdin) || !create_files (setup.host_file))
    return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
  if (chdir (setup.working_dir) != 0 || setenv ("PWD", setup.working_dir, 1) != 0)
    return inf_step_fail ("cannot change to the working directory '%s'", setup.working_dir);

  if (setup.words)
    return run_first_host (&setup);
  return inf_step_server_run (INF_STEP_PORT, inf_workflow_step_serve);
}

/* Runs one of the Slurm commands that a workflow's queue serves. */
static int
run_queue_command (const char *name, int argc, char **argv)
{
  if (argc == 2 && inf_step_is_listed ("-V,--version", argv[1], strlen (argv[1])))
    {
      puts (INF_SLURM_VERSION_TEXT);
      return EXIT_SUCCESS;
    }
  if (strcmp (name, "sbatch") == 0)
    return inf_sbatch_main (argv);
  argv[0] = (char *)name;
  return inf_step_call_queue (argv);
}

static int
run_scontrol (char **args)
{
  bool is_requeue = args[0] && strcmp (args[0], "requeue") == 0;

  if (is_requeue && is_in_workflow ())
    return inf_step_call_queue (args);
  return inf_step_scontrol (args);
}

/* Acts as the command @name of a job script. */
static int
run_command (const char *name, int argc, char **argv)
{
  /* Open MPI 5's mpirun would call this program again, as "prterun". */
  unsetenv ("OMPI_PRTERUN");
  if (inf_step_has_prefix (name, "mpi") || strcmp (name, "prterun") == 0)
    return inf_step_mpirun (argv + 1);
  if (strcmp (name, "srun") == 0)
    return inf_srun_main (argc, argv);
  if (strcmp (name, "scontrol") == 0)
    return run_scontrol (argv + 1);
  if (strcmp (name, "module") == 0 || strcmp (name, "ml") == 0)
    return inf_step_module ();
  errno = 0;
  if (is_in_workflow ()
      && inf_step_is_listed ("sbatch,squeue,sacct,sinfo,scancel", name, strlen (name)))
    return run_queue_command (name, argc, argv);
  if (strcmp (name, "sbatch") == 0)
    return inf_step_fail (INF_SLURM_NEEDS_WORKFLOW_TEXT);
  if (strcmp (name, "squeue") == 0)
    {
      inf_workflow_query_list_own_job (argv + 1);
      return 0;
    }
  if (strcmp (name, "salloc") == 0)
    return inf_step_fail ("a job cannot submit other jobs");
  /* Scripts often end with a report such as sacct's, which must not make the job fail. */
  inf_step_fail ("ignored, because the job does not run under Slurm");
  return 0;
}

int
main (int argc, char **argv)
{
  bool is_called_by_link = argc > 0 && !strstr (program_invocation_short_name, "step");

  if (is_called_by_link)
    {
      int status = run_command (program_invocation_short_name, argc, argv);

      inf_interrupt_finish ();
      return status;
    }
  if (argc == 1)
    return start_job ();
  if (argc > 4 && strcmp (argv[1], "--script") == 0 && getenv (INF_STEP_WORKFLOW_VARIABLE))
    return inf_script_runner_run_main (argv[2], argv[3], argv + 4, inf_workflow_run);
  if (argc > 4 && strcmp (argv[1], "--script") == 0)
    return inf_script_runner_run (argv[2], argv[3], argv + 4);
  if (argc > 2 && strcmp (argv[1], "--task") == 0)
    return inf_srun_rank_run (argv + 2);
  if (argc == 2 && strcmp (argv[1], "--agent") == 0)
    return inf_task_agent_run ();
  if (argc == 3 && strcmp (argv[1], "--signal") == 0)
    {
      inf_step_signal_programs (atoi (argv[2]), 0, 0);
      return 0;
    }
  if (argc == 3 && strcmp (argv[1], "--signal-launch") == 0)
    {
      inf_step_signal_launch (strcmp (argv[2], "USR1") == 0 ? SIGUSR1 : SIGUSR2);
      return 0;
    }
  if (argc == 4 && strcmp (argv[1], "--ranks") == 0)
    return inf_step_ranks_print ((unsigned)atoi (argv[2]), (InfStepRanksQuery)atoi (argv[3]));
  if (argc > 2)
    return inf_step_client_run (argv[1], argv + 2, false);
  fprintf (stderr, "usage: infinity-step HOST COMMAND…\n");
  return INF_STEP_EXIT_FAILED;
}
