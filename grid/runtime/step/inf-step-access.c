#include "grid/runtime/step/inf-step-access.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The first host's step server for the submitter's `job exec` and `job forward`. */

/* Sets the variables that the job's @command gives its ranks. Open MPI gets them as arguments:
 * "-np N -x NAME=VALUE -x NAME=VALUE …". */
static void
set_rank_variables (char **command)
{
  char **word = command;

  while (*word && strcmp (*word, "-np") != 0)
    word++;
  if (!word[0] || !word[1])
    return;
  for (word += 2; word[0] && word[1] && strcmp (word[0], "-x") == 0; word += 2)
    putenv (word[1]);
}

/**
 * inf_step_access_start:
 * @command: the job's command, whose variables the submitter's commands get too
 * @set_script_environment: (nullable): sets those variables, if @command is a job script
 *
 * Starts the server in the background. It ends with the sandbox, when @command does.
 */
void
inf_step_access_start (char **command, void (*set_script_environment) (void),
                       InfStepStartFunc serve_step)
{
  pid_t pid = fork ();

  if (pid != 0)
    return;

  /* The job's streams belong to its command. Standard input is /dev/null by now. */
  unsetenv ("INFINITY_STDIN");
  unsetenv (INF_STEP_COLUMNS_VARIABLE);
  dup2 (STDIN_FILENO, STDOUT_FILENO);
  dup2 (STDIN_FILENO, STDERR_FILENO);
  /* A node that was started in the background passes these on as ignored. */
  signal (SIGINT, SIG_DFL);
  signal (SIGQUIT, SIG_DFL);

  if (set_script_environment)
    set_script_environment ();
  else if (strcmp (command[0], INF_TEE_PATH) != 0)
    set_rank_variables (command);
  _exit (inf_step_server_run (INF_STEP_ACCESS_PORT, serve_step));
}
