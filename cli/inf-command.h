#pragma once

#include "cli/inf-argv.h"
#include "cli/inf-exit.h"
#include "cli/inf-table.h"
#include "common/record/inf-record-options.h"

#include <glib.h>

#define INF_ANY_NUMBER G_MAXUINT

/**
 * InfWords:
 *
 * The kind of arguments that a command takes, for shell completion.
 */
typedef enum
{
  INF_WORDS_NONE,
  INF_WORDS_PEERS,
  INF_WORDS_JOBS,
  INF_WORDS_LEASES,
  INF_WORDS_RESULTS,
  INF_WORDS_FILES,
  INF_WORDS_PROGRAMS,
  INF_WORDS_ROOMS,
  INF_WORDS_SHELLS,
  INF_WORDS_COMMANDS,
} InfWords;

/**
 * InfCommand:
 * @name: one or two words; %NULL ends an array of commands
 * @arguments: (nullable): the positional arguments, as shown in the usage line
 * @summary: a one-line description
 * @details: (nullable): further help text. Each line is wrapped, unless it is indented
 * @examples: command lines for the help, one per line
 * @record_options: (nullable): receives the options that a field table declares
 * @shared_options: (nullable) (array zero-terminated=1): options that another command has too
 * @options: (nullable) (array zero-terminated=1): the command's other options
 * @common_options: (nullable): preformatted text that `--help` shows instead of all the options
 * @foreign_options: (nullable): options of other programs to translate or explain
 * @command_line: (nullable): receives the words from inf_argv_normalize()
 * @columns: (nullable): the columns of a listing, which inf_list_begin() checks before @run
 * @min_arguments: the minimum number of positional arguments
 * @max_arguments: the maximum number of positional arguments
 * @is_strict: whether the first positional argument ends the options. A "--" that ends the options
 *   is passed to @run before the arguments
 * @takes_value: whether the second argument is a value, which may start with one dash
 * @takes_secret: whether the arguments are hidden from other users' `ps`
 * @gives_program_status: whether the command exits with the status of the user's program
 * @is_hidden: whether the overview and shell completion omit the command
 * @words: the kind of arguments, for shell completion
 * @run: runs the command with its %NULL-terminated positional arguments and returns the exit
 *   status. If it sets @error, the error is printed and determines the status instead
 * @main: (nullable): replaces @run in a command that parses its own options; `argv[0]` is the
 *   command's name
 */
typedef struct
{
  const char *name;
  const char *arguments;
  const char *summary;
  const char *details;
  const char *examples;
  InfRecordOptions *record_options;
  const GOptionEntry *shared_options;
  const GOptionEntry *options;
  const char *common_options;
  const InfForeignOption *foreign_options;
  char ***command_line;
  const InfColumn *columns;
  guint min_arguments;
  guint max_arguments;
  gboolean is_strict;
  gboolean takes_value;
  gboolean takes_secret;
  gboolean gives_program_status;
  gboolean is_hidden;
  InfWords words;
  int (*run) (char **arguments, GError **error);
  int (*main) (int argc, char **argv);
} InfCommand;

/* Each file in commands/ defines one of these arrays. inf-cli.c lists them all. */
extern const InfCommand inf_commands_status[];
extern const InfCommand inf_commands_daemon[];
extern const InfCommand inf_commands_identity[];
extern const InfCommand inf_commands_grid[];
extern const InfCommand inf_commands_deploy[];
extern const InfCommand inf_commands_members[];
extern const InfCommand inf_commands_peers[];
extern const InfCommand inf_commands_host[];
extern const InfCommand inf_commands_sharing[];
extern const InfCommand inf_commands_cache[];
extern const InfCommand inf_commands_run[];
extern const InfCommand inf_commands_slurm[];
extern const InfCommand inf_commands_jobs[];
extern const InfCommand inf_commands_job_files[];
extern const InfCommand inf_commands_table[];
extern const InfCommand inf_commands_job_diff[];
extern const InfCommand inf_commands_results[];
extern const InfCommand inf_commands_places[];
extern const InfCommand inf_commands_files[];
extern const InfCommand inf_commands_dht[];
extern const InfCommand inf_commands_credits[];
extern const InfCommand inf_commands_web[];
extern const InfCommand inf_commands_chat[];
extern const InfCommand inf_commands_help[];

void inf_command_register (const InfCommand *group);
const InfCommand *inf_command_lookup (const char *name);
const InfCommand *inf_command_find (char **words, guint *ret_n_words);
const InfCommand *inf_command_next (const InfCommand *command);
GOptionEntry *inf_command_dup_options (const InfCommand *command);
gboolean inf_command_is_group (const char *word);
gboolean inf_command_is_in_group (const InfCommand *command, const char *group);
