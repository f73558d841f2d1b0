#include "grid/mpi/inf-lone-command.h"

#include "common/inf-error.h"
#include "grid/mpi/inf-daemon-command.h"
#include "grid/sandbox/inf-sandbox-config.h"

#include <string.h>

/* One process that has no way to MPI needs neither mpiexec nor its daemon, which take longer than
 * all the rest of a short job. infinityd stands in for the one, and infinity-tee for the other:
 *
 *   alone 'NAME=VALUE'… '/job/program' 'ARGUMENT'…
 *
 * A client may name any program in the sandbox, as it may through Open MPI's daemon. */

static void
append_words (GString *line, const char *const *words)
{
  for (; words && *words; words++)
    {
      g_autofree char *quoted = g_shell_quote (*words);
      g_string_append_printf (line, "%s ", quoted);
    }
}

/**
 * inf_lone_command_write:
 * @launch: of one process, by an absolute path
 *
 * Returns: (transfer full) (nullable): the command line for its host; %NULL when its
 *   arguments are too long for that
 */
char *
inf_lone_command_write (const InfLaunch *launch)
{
  static const char *const rank[]
      = { "OMPI_COMM_WORLD_RANK=0", "OMPI_COMM_WORLD_SIZE=1", "OMPI_COMM_WORLD_LOCAL_RANK=0",
          "OMPI_COMM_WORLD_LOCAL_SIZE=1", NULL };
  g_autoptr (GString) line = g_string_new (INF_LONE_COMMAND_PREFIX);

  append_words (line, launch->env);
  append_words (line, rank);
  append_words (line, (const char *[]){ launch->program, NULL });
  append_words (line, launch->args);
  if (line->len > INF_DAEMON_COMMAND_MAX_BYTES)
    return NULL;
  return g_strdup (line->str);
}

/**
 * inf_lone_command_read:
 * @line: what follows %INF_LONE_COMMAND_PREFIX, from anyone
 * @error: #INF_ERROR_REFUSED
 *
 * Returns: (transfer full) (nullable): the command that is to run in the host's sandbox
 */
char **
inf_lone_command_read (const char *line, GError **error)
{
  g_autoptr (GStrvBuilder) argv = g_strv_builder_new ();
  g_auto (GStrv) words = NULL;

  if (strlen (line) > INF_DAEMON_COMMAND_MAX_BYTES
      || !g_shell_parse_argv (line, NULL, &words, NULL))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                           "the program's command line is too long, empty or incorrectly quoted");
      return NULL;
    }
  g_strv_builder_add_many (argv, INF_SANDBOX_TEE_PATH, "--alone", INF_SANDBOX_LOG_PATH, NULL);
  g_strv_builder_addv (argv, (const char **)words);
  return g_strv_builder_end (argv);
}
