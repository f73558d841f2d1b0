#include "cli/inf-cli.h"
#include "cli/inf-help.h"
#include "tests/cli/inf-cli-run.h"

#include <glib/gstdio.h>
#include <string.h>

#define MAX_OPTIONS 64

/* No node runs here, and the directory must stay empty. */
static char *state_dir;

static InfCliRun *
run_line (const char *line)
{
  g_auto (GStrv) words = g_strsplit (line, " ", -1);
  InfCliRun *run = inf_cli_run_start (state_dir, (const char *const *)words);

  inf_cli_run_wait (run);
  return run;
}

/* Returns the number of lines. */
static guint
assert_fits_80_columns (const char *text)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  for (guint i = 0; lines[i]; i++)
    if (g_utf8_strlen (lines[i], -1) > 80)
      g_test_fail_printf ("too wide: %s", lines[i]);
  return g_strv_length (lines) - 1;
}

static guint
count_rows (const char *text, const char *name)
{
  g_autofree char *start = g_strconcat ("\n  ", name, " ", NULL);
  g_auto (GStrv) parts = g_strsplit (text, start, -1);

  return g_strv_length (parts) - 1;
}

static void
test_overview_fits_one_screen (void)
{
  g_autoptr (InfCliRun) run = run_line ("help");

  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpuint (assert_fits_80_columns (run->out->str), <=, 47);
  g_assert_true (g_str_has_prefix (strstr (run->out->str, "\n  "), "\n  infinity run python3 "));
  g_assert_nonnull (strstr (run->out->str, "don't need to use MPI"));
}

static void
test_brief_help (gconstpointer name)
{
  g_autoptr (InfCliRun) brief = inf_cli_run (state_dir, name, "--help", NULL);
  g_autoptr (InfCliRun) full = inf_cli_run (state_dir, "help", name, NULL);

  g_assert_cmpuint (assert_fits_80_columns (brief->out->str), <=, 50);
  inf_cli_assert_contains (full->out->str, "--hostfile");
  for (const char *row = brief->out->str; (row = strstr (row + 1, "\n  -"));)
    {
      g_autofree char *option = g_strndup (row + 2, 1 + strcspn (row + 3, " "));

      inf_cli_assert_contains (full->out->str, option);
    }
}

static void
test_every_command_is_reachable (void)
{
  g_autofree char *overview = inf_help_format_overview ();

  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    {
      g_auto (GStrv) words = g_strsplit (command->name, " ", -1);

      g_test_message ("%s", command->name);
      g_assert_cmpuint (count_rows (overview, words[0]), ==, command->is_hidden ? 0 : 1);
      if (!words[1])
        continue;
      g_autoptr (InfCliRun) group = inf_cli_run (state_dir, "help", words[0], NULL);
      assert_fits_80_columns (group->out->str);
      g_assert_cmpuint (count_rows (group->out->str, words[1]), ==, 1);
    }
}

/* A new command should replace one, or be worth raising this limit. */
static void
test_commands_are_few (void)
{
  guint n_commands = 0;

  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    n_commands += !command->is_hidden;
  g_assert_cmpuint (n_commands, <=, 89);
}

static void
test_group_lists_subcommands (void)
{
  g_autoptr (InfCliRun) help = run_line ("help grid"), option = run_line ("grid --help");
  g_autoptr (InfCliRun) bare = run_line ("grid");

  g_assert_cmpint (help->status + option->status, ==, 0);
  g_assert_cmpstr (option->out->str, ==, help->out->str);
  g_assert_cmpint (bare->status, ==, 2);
  inf_cli_assert_contains (bare->err->str, help->out->str);
}

static void
test_options_have_defaults (void)
{
  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    {
      g_autofree char *help = inf_help_format_command (command);
      g_autofree GOptionEntry *entries = inf_command_dup_options (command);

      assert_fits_80_columns (help);
      for (const GOptionEntry *entry = entries; entry->long_name; entry++)
        {
          g_autofree char *option = g_strconcat (" --", entry->long_name, NULL);

          inf_cli_assert_contains (help, option);
          if (entry->arg != G_OPTION_ARG_NONE)
            inf_cli_assert_contains (entry->description, "(default: ");
        }
    }
}

static int
run_nothing (char **arguments, GError **error)
{
  return INF_EXIT_SUCCESS;
}

/* Parses @argv with a copy of @command that stores its options here and does nothing. */
static int
parse_only (const InfCommand *command, char **argv)
{
  g_autofree GOptionEntry *entries = inf_command_dup_options (command);
  gpointer values[MAX_OPTIONS] = { NULL };
  InfCommand copy = *command;

  for (guint i = 0; entries[i].long_name; i++)
    {
      g_assert_cmpuint (i, <, MAX_OPTIONS);
      entries[i].arg_data = &values[i];
    }
  copy.record_options = NULL;
  copy.shared_options = NULL;
  copy.options = entries;
  copy.run = run_nothing;
  copy.main = NULL;

  int status = inf_cli_run_command (&copy, (int)g_strv_length (argv), argv);
  for (guint i = 0; entries[i].long_name; i++)
    if (entries[i].arg == G_OPTION_ARG_STRING || entries[i].arg == G_OPTION_ARG_FILENAME)
      g_free (values[i]);
    else if (entries[i].arg == G_OPTION_ARG_STRING_ARRAY
             || entries[i].arg == G_OPTION_ARG_FILENAME_ARRAY)
      g_strfreev (values[i]);
  return status;
}

static void
assert_example_parses (const InfCommand *command, const char *example)
{
  g_auto (GStrv) before_redirection = g_regex_split_simple (" \\d?[|<>] ", example, 0, 0);
  g_auto (GStrv) words = NULL;
  guint n_words = 0;

  g_test_message ("%s", example);
  g_assert_true (g_shell_parse_argv (before_redirection[0], NULL, &words, NULL));
  g_assert_cmpstr (words[0], ==, "infinity");
  g_assert_true (inf_command_find (words + 1, &n_words) == command);
  g_assert_cmpint (parse_only (command, words + n_words), ==, 0);
}

static void
test_examples_parse (void)
{
  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    {
      if (!command->examples || !*command->examples)
        g_error ("'%s' has no example", command->name);
      g_auto (GStrv) examples = g_strsplit (command->examples, "\n", -1);
      g_autofree char *help = inf_help_format_command (command);

      for (guint i = 0; examples[i]; i++)
        {
          inf_cli_assert_contains (help, examples[i]);
          assert_example_parses (command, examples[i]);
        }
    }
}

static void
test_suggestions (void)
{
  static const char *const cases[][2] = {
    { "rnu -n 4 ./a", "unknown command 'rnu'; did you mean 'infinity run'?" },
    { "help rnu", "did you mean 'infinity run'?" },
    { "grid craete a", "unknown command 'grid craete'; did you mean 'infinity grid create'?" },
    { "gird create a", "did you mean 'infinity grid create'?" },
    { "cancel a", "did you mean 'infinity job cancel' or 'infinity files cancel'?" },
    { "invit", "did you mean 'infinity grid invite'?" },
    { "taskadd", "did you mean 'infinity run taskadd'?" },
    { "jobs rm a", "did you mean 'infinity job rm'?" },
    { "job list", "did you mean 'infinity jobs'?" },
    { "files rm a", "did you mean 'infinity files remove'?" },
    { "peer add a", "did you mean 'infinity peers add'?" },
    { "run --nodse 4 ./a", "unknown option '--nodse'; did you mean '--nodes'?" },
    { "run --ntask=4 ./a", "did you mean '--ntasks'?" },
    { "run -hots elm ./a", "did you mean '--host'?" },
    { "jobs --col name", "did you mean '--columns'?" },
    { "squeue -u me", "did you mean 'infinity jobs'?" },
    { "sbatch job.sh", "did you mean 'infinity submit'?" },
    { "ps", "did you mean 'infinity jobs'?" },
    { "top", "did you mean 'infinity jobs --grid'?" },
    { "nodes", "did you mean 'infinity peers'?" },
    { "version", "did you mean 'infinity --version'?" },
    { "daemon status", "did you mean 'infinity status'?" },
    { "grid revoke", "did you mean 'infinity grid invite --revoke'?" },
    { "peers show elm", "did you mean 'infinity peers NODE'?" },
    { "watch a", "did you mean 'infinity dht watch'?" },
    { "send a elm", "did you mean 'infinity files send'?" },
    { "frobnicate", "unknown command 'frobnicate'\nTry 'infinity --help'" },
    { "grid frobnicate", "unknown command 'grid frobnicate'\nTry 'infinity grid --help'" },
    { "jobs --frobnicate", "unknown option '--frobnicate'\nTry 'infinity jobs --help'" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfCliRun) run = run_line (cases[i][0]);

      inf_cli_assert_contains (run->err->str, cases[i][1]);
      g_assert_cmpint (run->status, ==, g_str_has_prefix (cases[i][0], "run ") ? 125 : 2);
      g_assert_cmpstr (run->out->str, ==, "");
    }
}

static void
test_help_for_every_task (void)
{
  g_autofree char *path = g_test_build_filename (G_TEST_DIST, "..", "tasks", NULL);
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  g_autoptr (InfCliRun) list = run_line ("help tasks");
  guint n_tasks = 0;

  for (const char *file = g_dir_read_name (dir); file; file = g_dir_read_name (dir))
    {
      if (!g_str_has_suffix (file, ".task.desktop.in"))
        continue;
      g_autofree char *task = g_strndup (file, strcspn (file, "."));
      g_autoptr (InfCliRun) run = inf_cli_run (state_dir, "help", task, NULL);

      g_assert_cmpint (run->status, ==, 0);
      inf_cli_assert_contains (run->out->str, task);
      g_assert_true (g_regex_match_simple ("Examples?:\n  infinity run ", run->out->str, 0, 0));
      assert_fits_80_columns (run->out->str);
      g_assert_cmpuint (count_rows (list->out->str, task), ==, 1);
      n_tasks++;
    }
  g_assert_cmpuint (n_tasks, >, 0);
}

int
main (int argc, char **argv)
{
  int status;

  g_test_init (&argc, &argv, NULL);
  inf_cli_register_commands ();
  state_dir = g_dir_make_tmp ("inf-cli-XXXXXX", NULL);
  g_test_add_func ("/cli/help/overview-fits-one-screen", test_overview_fits_one_screen);
  g_test_add_func ("/cli/help/every-command-is-reachable", test_every_command_is_reachable);
  g_test_add_func ("/cli/help/commands-are-few", test_commands_are_few);
  g_test_add_func ("/cli/help/group-lists-subcommands", test_group_lists_subcommands);
  g_test_add_func ("/cli/help/options-have-defaults", test_options_have_defaults);
  g_test_add_func ("/cli/help/examples-parse", test_examples_parse);
  g_test_add_data_func ("/cli/help/brief-run", "run", test_brief_help);
  g_test_add_data_func ("/cli/help/brief-submit", "submit", test_brief_help);
  g_test_add_func ("/cli/help/suggestions", test_suggestions);
  g_test_add_func ("/cli/help/every-task", test_help_for_every_task);
  status = g_test_run ();
  g_assert_no_errno (g_rmdir (state_dir));
  g_free (state_dir);
  return status;
}
