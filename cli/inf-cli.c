#include "cli/inf-cli.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-help.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-command-line.h"
#include "common/inf-interrupt.h"
#include "common/inf-paths.h"
#include "common/inf-portable.h"
#include "common/inf-version.h"
#include "libinfinity/client/inf-reply.h"

#include <errno.h>
#include <fcntl.h>
#include <gio/gio.h>
#include <locale.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "config.h"

/* Subcommands and suggestions are listed in this order. */
static const InfCommand *const groups[] = {
  inf_commands_status,  inf_commands_identity,  inf_commands_grid,   inf_commands_peers,
  inf_commands_host,    inf_commands_sharing,   inf_commands_run,    inf_commands_slurm,
  inf_commands_jobs,    inf_commands_job_files, inf_commands_table,  inf_commands_job_diff,
  inf_commands_results, inf_commands_places,    inf_commands_files,  inf_commands_dht,
  inf_commands_credits, inf_commands_members,   inf_commands_chat,   inf_commands_web,
  inf_commands_cache,   inf_commands_daemon,    inf_commands_deploy, inf_commands_help,
};

void
inf_cli_register_commands (void)
{
  for (guint i = 0; i < G_N_ELEMENTS (groups); i++)
    inf_command_register (groups[i]);
}

/* Stores the options in @argv. Returns the command's name and the other arguments, or NULL. */
static char **
parse_options (const InfCommand *command, char **argv, gboolean *ret_wants_help, GError **error)
{
  g_autofree GOptionEntry *entries = inf_command_dup_options (command);
  g_auto (GStrv) protected = command->takes_value ? inf_argv_protect_value (argv, entries) : NULL;
  g_auto (GStrv) words = inf_argv_normalize (protected ?: argv, entries, command->foreign_options,
                                             command->is_strict, error);
  g_autoptr (GOptionContext) context = g_option_context_new (NULL);
  const GOptionEntry help[] = { { "help", .arg_data = ret_wants_help }, G_OPTION_ENTRY_NULL };

  if (command->command_line)
    inf_set_strv (command->command_line, g_strdupv (words));
  g_option_context_set_help_enabled (context, FALSE);
  g_option_context_set_strict_posix (context, command->is_strict);
  g_option_context_add_main_entries (context, help, NULL);
  g_option_context_add_main_entries (context, entries, NULL);
  return words && g_option_context_parse_strv (context, &words, error) ? g_steal_pointer (&words)
                                                                       : NULL;
}

static gboolean
check_arguments (const InfCommand *command, char **arguments, GError **error)
{
  guint n_arguments = g_strv_length (arguments);

  if (n_arguments < command->min_arguments)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                   "missing argument; usage: infinity %s %s", command->name, command->arguments);
      return FALSE;
    }
  if (n_arguments > command->max_arguments && !strchr (command->name, ' ')
      && (command->max_arguments == 0 || inf_help_find_equivalent (command->name, arguments[0])))
    {
      inf_help_set_unknown_command_error ((char *[]){ (char *)command->name, arguments[0], NULL },
                                          error);
      return FALSE;
    }
  if (n_arguments > command->max_arguments)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "unexpected argument '%s'",
                   arguments[command->max_arguments]);
      return FALSE;
    }
  return TRUE;
}

/* Prints @error and returns the exit status. For a usage error, suggests the help of the command
 * or group @topic, which may be NULL. */
static int
report_error (const GError *error, const char *topic)
{
  g_autoptr (GError) plain = g_error_copy (error);
  InfExit status = inf_exit_from_error (error);

  g_dbus_error_strip_remote_error (plain);
  inf_terminal_message ("infinity: %s", plain->message);
  if (status == INF_EXIT_USAGE)
    inf_terminal_message ("Try 'infinity %s%s--help' for more information.", topic ? topic : "",
                          topic ? " " : "");
  return status;
}

static gboolean has_invalid_reply;

/* The command continues, so that it can restore the terminal, but it fails in the end. */
static void
on_invalid_reply (const char *message)
{
  inf_terminal_message ("infinity: %s", message);
  has_invalid_reply = TRUE;
}

/* Dies from SIGPIPE, like any program in a pipeline, if a write has failed because the reader has
 * gone. GLib ignores that signal once it has opened a socket. */
static void
die_if_pipe_is_broken (void)
{
  struct pollfd output = { .fd = STDOUT_FILENO };

  poll (&output, 1, 0);
  if (!ferror (stdout) || !(output.revents & POLLERR))
    return;
  signal (SIGPIPE, SIG_DFL);
  raise (SIGPIPE);
}

/* Flushes standard output. A full disk or a closed pipe may only be detected at this point. */
static int
close_output (int status)
{
  if (inf_terminal_flush ())
    return status;
  die_if_pipe_is_broken ();
  inf_terminal_message ("infinity: cannot write to standard output");
  return status == INF_EXIT_SUCCESS ? INF_EXIT_FAILURE : status;
}

/* Runs a command whose options end at the first positional argument. @n_left is the number of
 * positional arguments. They are taken from the end of the original @argv, because GLib's parser
 * keeps or removes a "--" depending on what follows it. */
static int
run_strict (const InfCommand *command, int argc, char **argv, guint n_left, GError **error)
{
  char **arguments = argv + argc - n_left;

  if (g_str_equal (arguments[-1], "--"))
    arguments--;
  if (!check_arguments (command, arguments + (g_strcmp0 (arguments[0], "--") == 0), error))
    return INF_EXIT_USAGE;
  return command->run (arguments, error);
}

/**
 * inf_cli_run_command:
 * @argv: (array zero-terminated=1): the last word of the command's name, then its arguments
 *
 * Parses the options, runs @command and prints its error, if any.
 *
 * Returns: the exit status
 */
int
inf_cli_run_command (const InfCommand *command, int argc, char **argv)
{
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) words = NULL;
  gboolean wants_help = FALSE;
  int status = INF_EXIT_USAGE;

  if (command->main)
    return command->main (argc, argv);

  inf_reply_set_error_func (on_invalid_reply);
  words = parse_options (command, argv, &wants_help, &error);
  if (words && wants_help)
    {
      g_autofree char *help = inf_help_format_brief (command);
      inf_terminal_print (help);
      return close_output (INF_EXIT_SUCCESS);
    }
  /* Remove the "--" that ends the options. GLib leaves it in if an argument that starts with a
   * dash follows it. */
  for (guint i = 1; words && !command->is_strict && words[i]; i++)
    if (g_str_equal (words[i], "--"))
      {
        g_free (words[i]);
        memmove (words + i, words + i + 1, (g_strv_length (words + i + 1) + 1) * sizeof *words);
        break;
      }
  if (words && check_arguments (command, words + 1, &error)
      && (!command->columns || inf_list_begin (command->columns, &status, &error)))
    status = command->is_strict
                 ? run_strict (command, argc, argv, g_strv_length (words + 1), &error)
                 : command->run (words + 1, &error);
  inf_daemon_connection_close ();
  die_if_pipe_is_broken ();
  if (error)
    status = report_error (error, command->name);
  gboolean is_incomplete = has_invalid_reply && status == INF_EXIT_SUCCESS;
  if (is_incomplete)
    status = INF_EXIT_FAILURE;
  if ((error || is_incomplete) && command->gives_program_status)
    status = (int)inf_exit_avoid_program_range ((InfExit)status);
  return close_output (status);
}

static gboolean
check_text (int argc, char **argv)
{
  for (int i = 1; i < argc; i++)
    if (!g_utf8_validate (argv[i], -1, NULL))
      {
        inf_terminal_message ("infinity: argument %d ('%s') is not valid UTF-8", i, argv[i]);
        return FALSE;
      }
  return TRUE;
}

/* Prints the help or an error for a command line that does not start with a complete command
 * name. */
static int
run_incomplete (char **words)
{
  const char *group = inf_command_is_group (words[0]) ? words[0] : NULL;
  g_autofree char *help = group ? inf_help_format_group (group) : NULL;
  g_autoptr (GError) error = NULL;

  if (group && words[1] && inf_argv_is_help (words[1]))
    {
      inf_terminal_print (help);
      return close_output (INF_EXIT_SUCCESS);
    }
  if (group && (!words[1] || words[1][0] == '-'))
    {
      inf_terminal_message ("infinity: '%s' needs a subcommand\n\n%s", group, g_strchomp (help));
      return INF_EXIT_USAGE;
    }
  inf_help_set_unknown_command_error (words, &error);
  return report_error (error, group);
}

/* Returns the command to run if the first argument, @word, is an option or is missing. Otherwise
 * returns NULL. */
static const char *
command_for_option (const char *word)
{
  if (!word)
    return "status";
  if (inf_argv_is_help (word))
    return "help";
  return word[0] == '-' ? "status" : NULL;
}

/* Occupies closed standard descriptors, so that output cannot go to a socket or an eventfd that is
 * opened later. Writing to a closed standard output still fails. */
static gboolean
reserve_standard_fds (void)
{
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
    if (fcntl (fd, F_GETFD) < 0
        && open ("/dev/null", fd == STDERR_FILENO ? O_WRONLY : O_RDONLY) != fd)
      return FALSE;
  return TRUE;
}

/* Rewrites "host --on NAME COMMAND" as "host COMMAND --on NAME". */
static void
move_target_option (int argc, char **argv)
{
  if (argc < 4 || !g_str_equal (argv[1], "host"))
    return;
  int n_words = 0;
  if (g_str_equal (argv[2], "--on"))
    n_words = 2;
  else if (g_str_has_prefix (argv[2], "--on="))
    n_words = 1;
  char *command = argv[2 + n_words];

  if (!command)
    return;
  memmove (argv + 3, argv + 2, n_words * sizeof *argv);
  argv[2] = command;
}

/* Returns whether @words start with "lab" or "help lab". */
static gboolean
is_for_lab (char **words)
{
  return words[0] && g_strcmp0 (words[g_str_equal (words[0], "help")], "lab") == 0;
}

/* The lab's commands are in a program that only a build tree has. Returns only on failure. */
static int
exec_lab (char **argv)
{
  g_autofree char *program = inf_paths_helper ("infinity-lab");

  execv (program, argv);
  if (errno == ENOENT)
    inf_terminal_message (
        "infinity: the lab comes with Infinity's source; run './dev run infinity lab' there");
  else
    inf_terminal_message ("infinity: cannot run '%s': %s", program, g_strerror (errno));
  return INF_EXIT_FAILURE;
}

/**
 * inf_cli_main:
 *
 * Runs `infinity`. If the command was interrupted, the process dies of that signal.
 *
 * Returns: the exit status
 */
int
inf_cli_main (int argc, char **argv)
{
  g_auto (GStrv) original = NULL;
  const InfCommand *command;
  const char *implied;
  guint n_words;

  if (!reserve_standard_fds ())
    {
      perror ("infinity: cannot open /dev/null");
      return INF_EXIT_FAILURE;
    }
  setlocale (LC_ALL, "");
  inf_portable_ensure_locale ();
  /* Messages are in English, where a comma separates thousands: "1,560 credits". */
  setlocale (LC_NUMERIC, "C");
  g_set_prgname ("infinity");
  inf_cli_register_commands ();
  if (is_for_lab (argv + 1) && !inf_command_is_group ("lab"))
    return exec_lab (argv);
  move_target_option (argc, argv);
  command = inf_command_find (argv + 1, &n_words);
  if (command && command->takes_secret)
    {
      original = inf_command_line_hide (argv, 1 + n_words);
      argv = original;
    }
  if (!check_text (argc, argv))
    return command && command->gives_program_status
               ? (int)inf_exit_avoid_program_range (INF_EXIT_USAGE)
               : INF_EXIT_USAGE;

  if (g_strcmp0 (argv[1], "--version") == 0)
    {
      g_autofree char *line = g_strdup_printf ("infinity %s\n", inf_version_get ());
      inf_terminal_print (line);
      return close_output (INF_EXIT_SUCCESS);
    }
  const char *welcome = argc == 1 ? inf_help_get_welcome () : NULL;
  if (welcome)
    {
      inf_terminal_print (welcome);
      return close_output (INF_EXIT_SUCCESS);
    }
  implied = command_for_option (argc > 1 ? argv[1] : NULL);
  if (implied)
    {
      gboolean is_replaced = !g_str_equal (implied, "status");
      return inf_cli_run_command (inf_command_lookup (implied), argc - is_replaced,
                                  argv + is_replaced);
    }
  if (!command)
    return run_incomplete (argv + 1);
  int status = inf_cli_run_command (command, argc - (int)n_words, argv + n_words);
  inf_interrupt_finish ();
  return status;
}
