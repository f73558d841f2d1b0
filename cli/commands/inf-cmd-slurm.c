#include "cli/inf-command.h"
#include "cli/inf-terminal.h"
#include "cli/slurm/inf-local-queries.h"
#include "cli/slurm/inf-local-sbatch.h"
#include "cli/slurm/inf-slurm-folder.h"
#include "common/inf-slurm-query.h"

#include <errno.h>
#include <gio/gio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* `infinity slurm` runs a command with these in its PATH. Each of them calls `infinity slurm` with
 * its own name. */
static const char *const slurm_commands[] = { "sbatch",   "squeue",   "sacct",  "scancel", "sinfo",
                                              "scontrol", "sacctmgr", "sshare", nullptr };

static int
dispatch (const char *name, char **args, GError **error)
{
  bool has_one = args[0] && !args[1];

  if (has_one && (g_str_equal (args[0], "--version") || g_str_equal (args[0], "-V")))
    {
      inf_terminal_print (INF_SLURM_VERSION_TEXT "\n");
      return EXIT_SUCCESS;
    }
  if (has_one && g_str_equal (args[0], "--help"))
    {
      inf_terminal_print ("This is Infinity's version of Slurm's command, with its usual options.\n"
                          "See 'infinity help slurm', and 'Slurm compatibility' in the manual.\n");
      return EXIT_SUCCESS;
    }
  /* Tools check the user's accounts with these, and a grid has none. */
  if (g_str_equal (name, "sacctmgr") || g_str_equal (name, "sshare"))
    {
      inf_terminal_message ("%s: ignored, because the grid has no accounts", name);
      return EXIT_SUCCESS;
    }
  if (g_str_equal (name, "sbatch"))
    return inf_local_sbatch_run (args, error);
  gboolean is_done = g_str_equal (name, "scontrol") ? inf_local_scontrol_run (args, error)
                                                    : inf_local_query_run (name, args, error);
  return is_done ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* As in Slurm, every failure has status 1. */
static int
run_slurm_command (const char *name, char **args)
{
  g_autoptr (GError) error = nullptr;
  int status = dispatch (name, args, &error);

  if (!error)
    return status;
  g_dbus_error_strip_remote_error (error);
  inf_terminal_message ("%s: error: %s", name, error->message);
  return EXIT_FAILURE;
}

/* Returns only on failure. */
static int
exec_command (char **argv, GError **error)
{
  execvp (argv[0], argv);
  int code = errno;
  InfExit status = code == ENOENT ? INF_EXIT_NO_PROGRAM : INF_EXIT_NOT_EXECUTABLE;
  bool is_local_file = !strchr (argv[0], '/') && g_file_test (argv[0], G_FILE_TEST_IS_REGULAR);

  g_set_error (error, INF_EXIT_ERROR, (int)status, "cannot run '%s': %s%s", argv[0],
               g_strerror (code),
               is_local_file ? "; to run the file in this directory, put './' before it" : "");
  return (int)status;
}

static int
run_slurm (char **arguments, GError **error)
{
  if (g_strcmp0 (arguments[0], "--") == 0)
    arguments++;
  if (arguments[0] && g_strv_contains (slurm_commands, arguments[0]))
    return run_slurm_command (arguments[0], arguments + 1);

  inf_slurm_folder_remove_old_scripts ();
  inf_slurm_folder_remove_from_path ();
  if (!inf_slurm_folder_add_to_path (slurm_commands, error))
    return INF_EXIT_FAILURE;
  if (arguments[0])
    return exec_command (arguments, error);

  const char *shell = g_getenv ("SHELL");
  inf_terminal_message ("In this shell, sbatch submits to the grid. Leave it with 'exit'.");
  return exec_command ((char *[]){ (char *)(shell && *shell ? shell : "/bin/sh"), nullptr }, error);
}

const InfCommand inf_commands_slurm[] = {
  { .name = "slurm",
    .arguments = "[COMMAND [ARGUMENT…]]",
    .summary = "Run a launcher here, with sbatch and squeue for the grid",
    .details
    = "COMMAND runs on this machine, outside any sandbox, and finds sbatch, squeue, sacct, "
      "scancel, sinfo and scontrol in its PATH. Without COMMAND, this opens your shell.\n"
      "\n"
      "Each call of sbatch submits a job of its own, as 'infinity submit' does. Its "
      "options count as #SBATCH lines. A job is COMPLETED once its outputs are delivered. "
      "The jobs go on after COMMAND has ended.\n"
      "\n"
      "The exit status is that of COMMAND, or 125 if Infinity failed, 126 if COMMAND "
      "cannot be run, and 127 if it is not found.",
    .examples = "infinity slurm ./launch.sh\n"
                "infinity slurm snakemake --executor slurm -j 20\n"
                "infinity slurm squeue",
    .max_arguments = INF_ANY_NUMBER,
    .is_strict = TRUE,
    .gives_program_status = TRUE,
    .words = INF_WORDS_PROGRAMS,
    .run = run_slurm },
  { nullptr },
};
