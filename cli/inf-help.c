#include "cli/inf-help.h"

#include "cli/inf-adoption.h"
#include "cli/inf-suggestion.h"
#include "cli/inf-text.h"
#include "common/inf-error.h"
#include "common/inf-paths.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define WIDTH 80
#define OVERVIEW_COLUMN 14
#define DESCRIPTION_COLUMN 28

static const char overview_examples[]
    = "infinity run python3 sim.py              Run your own program\n"
      "infinity submit job.sh                   Submit a Slurm script\n"
      "infinity run --array 1-100 ./sim {}      Run a task for each number\n"
      "infinity run -n 8 ./solver               Run an MPI program as 8 processes";

/* The lines of `infinity help`. A row without a summary uses the summary of its command. */
static const struct
{
  const char *name;
  const char *summary;
  const char *heading;
} overview[] = {
  { "run", .heading = "Run programs" },
  { "submit" },
  { "slurm" },
  { "jobs" },
  { "job", "Inspect, wait for, cancel or remove a job" },
  { "table" },
  { "results" },
  { "places", "List or change which files your jobs may get" },
  { "grid", "Create or join a grid and manage its members", .heading = "Set up a grid" },
  { "deploy" },
  { "host", "Share this machine and set its price and limits" },
  { "status" },
  { "peers" },
  { "credits" },
  { "files", "Share, search for, download and send files", .heading = "Share data" },
  { "put" },
  { "get" },
  { "del" },
  { "dht", "List, watch, export and import the DHT's keys" },
  { "chat", "Join, open or close a chat room" },
  { "identity", "Lock, unlock or move this node's identity",
    .heading = "Manage this node and get help" },
  { "connect" },
  { "disconnect" },
  { "web", "Open this node's web page or set up its HTTP API" },
  { "cache", "List or clear cached software and inputs" },
  { "daemon", "Start or stop infinityd" },
  { "completion" },
  { "help" },
};

/* Explanations of argument placeholders. A command's help includes those that it uses. */
static const char *const units[][2] = {
  { "SIZE", "SIZE is a number of bytes with a binary unit, such as 512M or 2G." },
  { "DURATION", "DURATION is a time with units, such as 90s, 15m, 1h30m or 2d." },
};

/* Commands that users know from elsewhere, and what to type instead. */
static const char *const equivalents[][2] = {
  { "squeue|ps", "jobs" },
  { "sbatch", "submit" },
  { "srun|mpirun", "run" },
  { "scancel|kill", "job cancel" },
  { "sacct", "jobs --all" },
  { "top", "jobs --grid" },
  { "nodes|sinfo", "peers" },
  { "peers show", "peers NODE" },
  { "version", "--version" },
  { "tasks", "help tasks" },
  { "daemon status|identity show", "status" },
  { "revoke|grid revoke|grid revoke-invites", "grid invite --revoke" },
  { "away", "disconnect" },
  { "job put", "job exec JOB tee PATH <FILE" },
  { "job save", "job retry" },
  { "dht where", "dht stats KEY" },
  { "files save", "files get --to" },
  { "files share", "files add" },
  { "files unshare", "files remove" },
  { "host earnings", "host history --days N" },
  { "host changes", "host history --changes" },
  { "host requests|host accept|host decline", "host set --submitters listed --allow NAMES" },
  { "web listen", "web address" },
};

static void
append_row (GString *out, const char *label, const char *text, gsize column)
{
  gsize end = 2 + inf_text_get_width (label);

  if (end + 2 > column)
    g_string_append_printf (out, "  %s\n%*s", label, (int)column, "");
  else
    g_string_append_printf (out, "  %s%*s", label, (int)(column - end), "");
  inf_text_append_wrapped (out, text, column, WIDTH);
}

/* Wraps each line of @details, except for indented lines, which are preformatted. */
static void
append_details (GString *out, const char *details)
{
  g_auto (GStrv) lines = g_strsplit (details, "\n", -1);

  g_string_append_c (out, '\n');
  for (char **line = lines; *line; line++)
    if (**line == ' ')
      g_string_append_printf (out, "%s\n", *line);
    else
      inf_text_append_wrapped (out, *line, 0, WIDTH);
}

static void
append_subcommands (GString *out, const char *group)
{
  g_string_append (out, "\nSubcommands:\n");
  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    if (inf_command_is_in_group (command, group))
      {
        g_autofree char *label
            = g_strjoin (" ", command->name + strlen (group) + 1, command->arguments, NULL);
        append_row (out, label, command->summary, DESCRIPTION_COLUMN);
      }
  g_string_append_printf (out, "\nRun 'infinity help %s SUBCOMMAND' for options and examples.\n",
                          group);
}

static void
append_options (GString *out, const InfCommand *command)
{
  g_autofree GOptionEntry *entries = inf_command_dup_options (command);

  g_string_append (out, "\nOptions:\n");
  for (const GOptionEntry *entry = entries; entry->long_name; entry++)
    {
      g_autoptr (GString) label = g_string_new ("    ");

      if (entry->short_name)
        g_string_printf (label, "-%c, ", entry->short_name);
      g_string_append_printf (label, "--%s", entry->long_name);
      if (entry->arg_description)
        g_string_append_printf (label, "%s%s", inf_argv_has_optional_value (entry) ? "" : " ",
                                entry->arg_description);
      append_row (out, label->str, entry->description, DESCRIPTION_COLUMN);
    }
  append_row (out, "-h, --help", "Show this help", DESCRIPTION_COLUMN);
}

static void
append_units (GString *out)
{
  const char *separator = "\n";

  for (guint i = 0; i < G_N_ELEMENTS (units); i++)
    if (strstr (out->str, units[i][0]))
      {
        g_string_append_printf (out, "%s%s\n", separator, units[i][1]);
        separator = "";
      }
}

static void
append_examples (GString *out, const char *examples)
{
  g_auto (GStrv) lines = g_strsplit (examples, "\n", -1);

  g_string_append (out, "\nExamples:\n");
  for (char **line = lines; *line; line++)
    g_string_append_printf (out, "  %s\n", *line);
}

/**
 * inf_help_format_overview:
 *
 * Returns: (transfer full): the output of `infinity help`
 */
char *
inf_help_format_overview (void)
{
  GString *out = g_string_new (
      "Usage: infinity COMMAND [OPTION…] [ARGUMENT…]\n"
      "Run your programs on a grid of shared machines. They don't need to use MPI.\n");

  append_examples (out, overview_examples);
  for (guint i = 0; i < G_N_ELEMENTS (overview); i++)
    {
      const char *name = overview[i].name, *summary = overview[i].summary;

      if (overview[i].heading)
        g_string_append_printf (out, "\n%s:\n", overview[i].heading);
      append_row (out, name, summary ? summary : inf_command_lookup (name)->summary,
                  OVERVIEW_COLUMN);
    }
  g_string_append (out, "\nRun 'infinity help COMMAND' for subcommands, options and examples,\n"
                        "'infinity help tasks' for the built-in tasks, or 'infinity --version'.\n");
  return g_string_free (out, FALSE);
}

/**
 * inf_help_format_group:
 * @group: a word that has subcommands but is not a command itself, such as "grid"
 *
 * Returns: (transfer full): the output of `infinity help GROUP`
 */
char *
inf_help_format_group (const char *group)
{
  GString *out = g_string_new (NULL);
  const InfCommand *first = inf_command_next (NULL);

  g_string_printf (out, "Usage: infinity %s SUBCOMMAND [OPTION…]\n", group);
  for (guint i = 0; i < G_N_ELEMENTS (overview); i++)
    if (g_str_equal (overview[i].name, group))
      g_string_append_printf (out, "\n%s.\n", overview[i].summary);
  append_subcommands (out, group);
  while (!inf_command_is_in_group (first, group))
    first = inf_command_next (first);
  append_examples (out, first->examples);
  return g_string_free (out, FALSE);
}

/**
 * inf_help_format_command:
 *
 * Returns: (transfer full): the output of `infinity help COMMAND`
 */
char *
inf_help_format_command (const InfCommand *command)
{
  g_autofree char *summary = g_strconcat (command->summary, ".", NULL);
  GString *out = g_string_new (NULL);

  g_string_printf (out, "Usage: infinity %s%s%s%s\n", command->name,
                   command->options || command->record_options ? " [OPTION…]" : "",
                   command->arguments ? " " : "", command->arguments ? command->arguments : "");
  append_details (out, summary);
  if (command->details)
    append_details (out, command->details);
  append_options (out, command);
  append_units (out);
  if (inf_command_is_group (command->name))
    append_subcommands (out, command->name);
  append_examples (out, command->examples);
  return g_string_free (out, FALSE);
}

/* Returns: (transfer full): the output of `infinity COMMAND --help` */
char *
inf_help_format_brief (const InfCommand *command)
{
  if (!command->common_options)
    return inf_help_format_command (command);
  GString *out = g_string_new (NULL);
  g_string_printf (out, "Usage: infinity %s [OPTION…] %s\n%s.\n", command->name, command->arguments,
                   command->summary);
  append_examples (out, command->examples);
  g_string_append_printf (out, "\n%s\nRun 'infinity help %s' for all options and details.\n",
                          command->common_options, command->name);
  return g_string_free (out, FALSE);
}

/* Returns: (nullable): the output of `infinity` on a machine that has no node yet */
const char *
inf_help_get_welcome (void)
{
  g_autofree char *state_dir = inf_paths_state_dir ();
  g_autoptr (GDir) state = g_dir_open (state_dir, 0, NULL);

  if ((state ? g_dir_read_name (state) != NULL : g_file_test (state_dir, G_FILE_TEST_EXISTS))
      || g_file_test (INF_PATHS_SYSTEM_STATE_DIR "/bus", G_FILE_TEST_EXISTS))
    return NULL;
  g_auto (GStrv) adoptable = inf_adoption_list (NULL);
  if (adoptable[0])
    return NULL;
  return "Infinity runs programs on a grid of shared machines. To get started:\n\n"
         "  infinity run hostname      Run a first job on this machine\n"
         "  infinity grid create NAME  Create a grid for your machines\n"
         "  infinity grid join         Or join one, with an invite\n\n"
         "Run 'infinity help' for all commands.\n";
}

/* Returns: (transfer full): the output of `infinity help tasks` */
char *
inf_help_format_builtins (void)
{
  g_autofree char *directory = inf_paths_data ("tasks");
  g_autofree struct dirent **entries = NULL;
  int n_entries = scandir (directory, &entries, NULL, alphasort);
  GString *out = g_string_new ("Built-in tasks for 'run' and 'submit':\n");

  for (int i = 0; i < n_entries; i++)
    {
      g_autofree struct dirent *entry = entries[i];
      g_autofree char *path = g_build_filename (directory, entry->d_name, NULL);
      g_autoptr (GKeyFile) file = g_key_file_new ();

      if (!g_str_has_suffix (path, ".task") || !g_key_file_load_from_file (file, path, 0, NULL))
        continue;
      g_autofree char *name = g_strndup (entry->d_name, strlen (entry->d_name) - strlen (".task"));
      g_autofree char *description = g_key_file_get_string (file, "Task", "Comment", NULL);
      append_row (out, name, description ?: "", OVERVIEW_COLUMN);
    }
  g_string_append (out, "\nRun 'infinity help TASK' for options and examples.\n");
  return g_string_free (out, FALSE);
}

/**
 * inf_help_is_builtin:
 *
 * Returns: whether @name is an installed built-in task. infinityd does not need to be running
 */
gboolean
inf_help_is_builtin (const char *name)
{
  g_autofree char *directory = inf_paths_data ("tasks");
  g_autofree char *path = g_strconcat (directory, "/", name, ".task", NULL);

  return !strchr (name, '/') && g_file_test (path, G_FILE_TEST_IS_REGULAR);
}

/* Replaces this process with `BUILTIN --help`. Returns only on failure, with @error set. */
void
inf_help_exec_builtin (const char *builtin, GError **error)
{
  g_autofree char *program = inf_paths_helper (builtin);

  execl (program, builtin, "--help", (char *)NULL);
  g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "cannot run '%s': %s; try 'man %s'", program,
               g_strerror (errno), builtin);
}

/* Returns the subcommands that are similar to @typed. Searches only those of @group, unless
 * @group is NULL. */
static GPtrArray *
suggest_subcommands (const char *group, const char *typed)
{
  g_autoptr (GPtrArray) names = g_ptr_array_new ();

  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    if (group ? inf_command_is_in_group (command, group) : strchr (command->name, ' ') != NULL)
      g_ptr_array_add (names, (char *)command->name);
  return inf_suggestion_find (typed, names);
}

static GPtrArray *
suggest_one (char *name)
{
  GPtrArray *found = g_ptr_array_new_with_free_func (g_free);

  g_ptr_array_add (found, name);
  return found;
}

/* Suggests commands when the first word is valid but the second is unknown. Users often confuse
 * "job" and "jobs". */
static GPtrArray *
suggest_second_word (const char *first, const char *second)
{
  gboolean is_plural = g_str_has_suffix (first, "s");
  g_autofree char *singular = g_strndup (first, strlen (first) - is_plural);
  g_autofree char *plural = g_strconcat (singular, "s", NULL);

  if (g_str_equal (second, "list") && inf_command_lookup (plural))
    return suggest_one (g_steal_pointer (&plural));
  return suggest_subcommands (inf_command_is_group (first) ? first : singular, second);
}

/* Suggests commands for the unknown word @first. @second is the argument after it, or NULL. */
static GPtrArray *
suggest_first_word (const char *first, const char *second)
{
  g_autoptr (GPtrArray) names = g_ptr_array_new ();
  g_autoptr (GPtrArray) subcommands = suggest_subcommands (NULL, first);

  if (inf_help_is_builtin (first))
    return suggest_one (g_strconcat ("run ", first, NULL));
  if (subcommands->len && g_str_equal (strchr (subcommands->pdata[0], ' ') + 1, first))
    return g_steal_pointer (&subcommands);

  for (guint i = 0; i < G_N_ELEMENTS (overview); i++)
    g_ptr_array_add (names, (char *)overview[i].name);
  g_autoptr (GPtrArray) found = inf_suggestion_find (first, names);
  for (guint i = 0; second && i < found->len; i++)
    {
      g_autofree char *name = g_strconcat (found->pdata[i], " ", second, NULL);
      if (inf_command_lookup (name))
        return suggest_one (g_steal_pointer (&name));
    }
  return found->len ? g_steal_pointer (&found) : g_steal_pointer (&subcommands);
}

/* Returns: (nullable): what to type instead of a command of one word, or two with @second */
const char *
inf_help_find_equivalent (const char *first, const char *second)
{
  g_autofree char *typed = g_strjoin (" ", first, second, NULL);

  for (guint i = 0; i < G_N_ELEMENTS (equivalents); i++)
    {
      g_auto (GStrv) names = g_strsplit (equivalents[i][0], "|", -1);

      if (g_strv_contains ((const char *const *)names, typed))
        return equivalents[i][1];
    }
  return NULL;
}

/**
 * inf_help_set_unknown_command_error:
 * @words: (array zero-terminated=1): at least one word; the words do not name a command
 * @error: a #GOptionError that suggests similar commands
 */
void
inf_help_set_unknown_command_error (char **words, GError **error)
{
  gboolean is_second_wrong
      = words[1] && (inf_command_is_group (words[0]) || inf_command_lookup (words[0]));
  const char *equivalent = inf_help_find_equivalent (words[0], is_second_wrong ? words[1] : NULL);
  g_autoptr (GPtrArray) found = equivalent        ? suggest_one (g_strdup (equivalent))
                                : is_second_wrong ? suggest_second_word (words[0], words[1])
                                                  : suggest_first_word (words[0], words[1]);
  g_autofree char *name = g_strjoin (" ", words[0], is_second_wrong ? words[1] : NULL, NULL);
  g_autofree char *question = inf_suggestion_format ("infinity ", found);

  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "unknown command '%s'%s", name,
               question);
}
