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
 * infinity-step --task|--ranks|--agent|--signal …
 *   What srun, a launcher's supervisor and the task runner of a batch run on the other hosts.
 *
 * Called as mpirun, srun and so on, it is that command of a job script.
 *
 * It is linked statically, because the sandbox may contain any C library, or none. */

#include "common/inf-interrupt.h"
#include "grid/runtime/array/inf-task-agent.h"
#include "grid/runtime/array/inf-task-runner.h"
#include "grid/runtime/slurm/inf-sbatch.h"
#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/slurm/inf-srun.h"
#include "grid/runtime/step/inf-step-access.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-mpirun.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-ranks.h"
#include "grid/runtime/step/inf-step-server.h"
#include "grid/runtime/workflow/inf-workflow.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The same names as the launchers in libinfinity/spec/inf-job-script.c, which needs GLib.
 * A workflow's tasks may call sbatch, so it comes first. */
static const char *const launchers[]
    = { "sbatch", "mpirun", "mpiexec", "srun", "salloc", "ibrun", "aprun", NULL };
/* Only a workflow has scancel, so it comes first. */
static const char *const commands[]
    = { "scancel",         "mpirun",        "mpirun.openmpi", "mpirun.mpich", "mpiexec",
        "mpiexec.openmpi", "mpiexec.mpich", "mpiexec.hydra",  "srun",         "sbatch",
        "salloc",          "scontrol",      "sacct",          "sstat",        "seff",
        "squeue",          "sinfo",         "module",         "ml",           NULL };

static bool
make_dir (const char *path)
{
  return mkdir (path, 0700) == 0 || errno == EEXIST;
}

static bool
create_links (const char *dir, const char *const *names, const char *target)
{
  if (!make_dir (dir))
    return false;
  for (; *names; names++)
    {
      char path[128];

      snprintf (path, sizeof path, "%s/%s", dir, *names);
      if (symlink (target, path) != 0 && errno != EEXIST)
        return false;
    }
  return true;
}

#define LOAD ". " INF_STEP_FUNCTIONS_FILE "\n"
#define WRAPPER_DIR INF_STEP_DIR "/wrappers"

/* Lets other shells than bash use the function that wraps the program @name, if there is one. */
static bool
create_wrapper (const char *functions, const char *name)
{
  static const char script[] = "#!/bin/sh\n" LOAD "_infinity_is_program=1\n"
                               "PATH=${PATH%%" WRAPPER_DIR ":*}${PATH#*" WRAPPER_DIR ":}\n"
                               "\"${0##*/}\" \"$@\"\n";
  char definition[32], file[128], *path;

  snprintf (definition, sizeof definition, "\n%s () {", name);
  snprintf (file, sizeof file, WRAPPER_DIR "/%s", name);
  return !strstr (functions, definition)
         || (make_dir (WRAPPER_DIR) && inf_step_write_file (file, script, 0700)
             && asprintf (&path, "PATH=" WRAPPER_DIR ":%s", getenv ("PATH") ?: "/usr/bin:/bin") > 0
             && putenv (path) == 0);
}

/* Gives every bash the functions that replace conda and the module system. */
static bool
create_functions (void)
{
  static const char *const programs[] = { "mamba", "micromamba", NULL };
  const char *functions = getenv (INF_STEP_FUNCTIONS_VARIABLE);
  char *path;

  return !functions
         || (create_links (INF_STEP_ACTIVATION_DIR, programs, "conda")
             && inf_step_write_file (INF_STEP_FUNCTIONS_FILE, functions, 0600)
             && inf_step_write_file (
                 INF_STEP_ACTIVATION_DIR "/conda",
                 "#!/bin/sh\n" LOAD "_infinity_is_program=1\n_infinity_conda \"$@\"\n", 0700)
             && inf_step_write_file (INF_STEP_ACTIVATION_DIR "/activate",
                                     LOAD "_infinity_conda activate \"$@\"\n", 0600)
             && inf_step_write_file (INF_STEP_ACTIVATION_DIR "/deactivate",
                                     LOAD "_infinity_conda deactivate\n", 0600)
             && create_wrapper (functions, "uv") && create_wrapper (functions, "pixi")
             && unsetenv (INF_STEP_FUNCTIONS_VARIABLE) == 0
             && setenv ("BASH_ENV", INF_STEP_FUNCTIONS_FILE, 1) == 0
             && asprintf (&path, "PATH=%s:" INF_STEP_ACTIVATION_DIR,
                          getenv ("PATH") ? getenv ("PATH") : "/usr/bin:/bin")
                    > 0
             && putenv (path) == 0);
}

static bool
create_files (const char *host_file)
{
  bool is_workflow = getenv (INF_STEP_WORKFLOW_VARIABLE) != NULL;

  if (!make_dir (INF_STEP_DIR) || !make_dir (INF_STEP_SESSION_DIR)
      || !create_links (INF_STEP_STUB_DIR, launchers + is_workflow, INF_TEE_PATH)
      || !create_links (INF_STEP_COMMAND_DIR, commands + !is_workflow, INF_STEP_PATH)
      || (!inf_step_is_first_time (INF_STEP_RANKS_FILE) && errno != EEXIST))
    return false;
  return inf_step_write_file (INF_STEP_HOST_FILE, host_file, 0600) && create_functions ();
}

static int
start_job (void)
{
  InfStepFrame frame;
  char **strings = inf_step_frame_read (STDIN_FILENO, &frame) && frame.type == INF_STEP_SETUP
                       ? inf_step_frame_split (&frame)
                       : NULL;

  errno = 0;
  if (!strings || !strings[0] || !strings[1])
    return inf_step_fail ("did not receive the job's command");
  const char *host_file = strings[0], *working_dir = strings[1];
  for (strings += 2; *strings && **strings; strings++)
    putenv (*strings);
  inf_task_runner_map_state (STDIN_FILENO);
  if (!freopen ("/dev/null", "r", stdin) || !create_files (host_file))
    return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
  if (chdir (working_dir) != 0 || setenv ("PWD", working_dir, 1) != 0)
    return inf_step_fail ("cannot change to the working directory '%s'", working_dir);
  if (!strings[0] || !strings[1])
    return inf_step_server_run (INF_STEP_PORT);
  char **command = inf_task_runner_find_command (++strings);
  if (!command[0] || !command[1] || !command[2])
    return inf_step_fail ("did not receive the job's command");
  bool is_script = strcmp (command[2], "--script") == 0;
  pid_t server = 0;
  if ((is_script || strstr (host_file, INF_STEP_FIRST_HOST_ALIAS)) && (server = fork ()) == 0)
    {
      /* Only the script may fetch the job's input, and not the tasks that it starts. */
      if (is_script)
        unsetenv ("INFINITY_STDIN");
      _exit (inf_step_server_run (INF_STEP_PORT));
    }
  if (command != strings)
    return inf_task_runner_run (strings, server);
  inf_step_access_start (command, is_script);
  if (strcmp (command[0], INF_TEE_PATH) != 0)
    return inf_step_mpirun_job (command[0], command + 2);
  execvp (command[0], command + 1);
  inf_step_fail ("cannot run '%s'", command[0]);
  return INF_STEP_EXIT_NOT_FOUND;
}

static int
run_command (const char *name, int argc, char **argv)
{
  /* Open MPI 5's mpirun would call this program again, as "prterun". */
  unsetenv ("OMPI_PRTERUN");
  if (strncmp (name, "mpi", strlen ("mpi")) == 0 || strcmp (name, "prterun") == 0)
    return inf_step_mpirun (argv + 1);
  if (strcmp (name, "srun") == 0)
    return inf_srun_main (argc, argv);
  if (strcmp (name, "scontrol") == 0)
    return inf_step_scontrol (argv + 1);
  if (strcmp (name, "module") == 0 || strcmp (name, "ml") == 0)
    return inf_step_module ();
  errno = 0;
  if (getenv (INF_STEP_WORKFLOW_VARIABLE)
      && inf_step_is_listed ("sbatch,squeue,sacct,sinfo,scancel", name, strlen (name)))
    {
      if (argc == 2 && inf_step_is_listed ("-V,--version", argv[1], strlen (argv[1])))
        return puts ("slurm 24.05.0") == EOF;
      return strcmp (name, "sbatch") == 0 ? inf_sbatch_main (argv) : inf_step_call_queue (argv);
    }
  if (strcmp (name, "sbatch") == 0)
    return inf_step_fail ("a job cannot submit other jobs; submit it with --workflow to run them "
                          "as its steps, or chain jobs with --after");
  if (strcmp (name, "salloc") == 0)
    return inf_step_fail ("a job cannot submit other jobs");
  /* Scripts often end with a report such as sacct's, which must not make the job fail. */
  inf_step_fail ("ignored, because the job does not run under Slurm");
  return 0;
}

int
main (int argc, char **argv)
{
  if (argc > 0 && !strstr (program_invocation_short_name, "step"))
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
  if (argc == 4 && strcmp (argv[1], "--ranks") == 0)
    return inf_step_ranks_print ((unsigned)atoi (argv[2]), (InfStepRanksQuery)atoi (argv[3]));
  if (argc > 2)
    return inf_step_client_run (argv[1], argv + 2, false);
  fprintf (stderr, "usage: infinity-step HOST COMMAND…\n");
  return INF_STEP_EXIT_FAILED;
}
