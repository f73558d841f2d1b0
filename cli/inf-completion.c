#include "cli/inf-completion.h"

#include "common/inf-json.h"
#include "libinfinity/client/inf-client.h"

#include <string.h>

/* The program computes completions itself, so the shell scripts need no list of commands. The
 * scripts in inf-cmd-help.c call `infinity complete WORD…` and offer the lines that it prints. */

#define ID_LENGTH 10
/* Shorter than for commands, because the shell accepts no input meanwhile. */
#define CONNECT_TIMEOUT_MS 5000

static void
add_candidate (GPtrArray *candidates, const char *prefix, const char *word)
{
  if (g_str_has_prefix (word, prefix)
      && !g_ptr_array_find_with_equal_func (candidates, word, g_str_equal, NULL))
    g_ptr_array_add (candidates, g_strdup (word));
}

/* Adds an untrusted name only if it is safe to insert into a shell command line. */
static void
add_untrusted (GPtrArray *candidates, const char *prefix, const char *word)
{
  gsize length = strspn (word, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "._-");

  if (length && !word[length] && word[0] != '-')
    add_candidate (candidates, prefix, word);
}

static void
add_commands (GPtrArray *candidates, char **before, guint n_before, const char *prefix)
{
  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    {
      g_auto (GStrv) words = g_strsplit (command->name, " ", -1);
      gboolean is_match = !command->is_hidden && n_before < g_strv_length (words);

      for (guint i = 0; is_match && i < n_before; i++)
        is_match = g_str_equal (words[i], before[i]);
      if (is_match)
        add_candidate (candidates, prefix, words[n_before]);
    }
}

/**
 * inf_completion_get_options:
 *
 * Returns: (transfer full): the long options of @command, with their dashes
 */
char **
inf_completion_get_options (const InfCommand *command)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree GOptionEntry *entries = inf_command_dup_options (command);

  for (const GOptionEntry *entry = entries; entry->long_name; entry++)
    {
      g_autofree char *option = g_strconcat ("--", entry->long_name, NULL);
      g_strv_builder_add (builder, option);
    }
  g_strv_builder_add (builder, "--help");
  return g_strv_builder_end (builder);
}

static void
add_options (GPtrArray *candidates, const InfCommand *command, const char *prefix)
{
  g_auto (GStrv) options = inf_completion_get_options (command);

  for (guint i = 0; options[i]; i++)
    add_candidate (candidates, prefix, options[i]);
}

static void
add_rows (GPtrArray *candidates, const char *prefix, GVariant *rows)
{
  for (gsize i = 0; i < g_variant_n_children (rows); i++)
    {
      g_autoptr (GVariant) row = g_variant_get_child_value (rows, i);
      const char *name, *id;
      g_autofree char *short_id = NULL;

      if ((g_variant_lookup (row, "name", "&s", &name)
           || g_variant_lookup (row, "room", "&s", &name))
          && *name)
        {
          add_untrusted (candidates, prefix, name);
          continue;
        }
      if (!g_variant_lookup (row, "id", "&s", &id) && !g_variant_lookup (row, "sha256", "&s", &id))
        continue;
      short_id = g_strndup (id, ID_LENGTH);
      add_untrusted (candidates, prefix, short_id);
    }
}

/* Asks infinityd for the objects of the kind @words, such as peers or jobs. Returns NULL if
 * infinityd is not running; completion never starts it. */
static GVariant *
query_node (InfWords words)
{
  g_autoptr (InfClient) client = inf_client_connect_running (CONNECT_TIMEOUT_MS, NULL);
  GVariant *rows = NULL;

  if (!client)
    return NULL;
  switch (words)
    {
    case INF_WORDS_PEERS:
      {
        InfDBusNode1 *node = inf_client_get_node (client, NULL);
        if (node)
          inf_dbus_node1_call_list_peers_sync (node, &rows, NULL, NULL);
        break;
      }
    case INF_WORDS_LEASES:
      {
        InfDBusHost1 *host = inf_client_get_host (client, NULL);
        if (host)
          inf_dbus_host1_call_list_leases_sync (host, &rows, NULL, NULL);
        break;
      }
    case INF_WORDS_JOBS:
      {
        InfDBusJobs1 *jobs = inf_client_get_jobs (client, NULL);
        if (jobs)
          inf_dbus_jobs1_call_list_sync (jobs, "", &rows, NULL, NULL);
        break;
      }
    case INF_WORDS_PROGRAMS:
      {
        InfDBusJobs1 *jobs = inf_client_get_jobs (client, NULL);
        if (jobs)
          inf_dbus_jobs1_call_list_tasks_sync (jobs, "", &rows, NULL, NULL);
        break;
      }
    case INF_WORDS_RESULTS:
      {
        InfDBusResults1 *results = inf_client_get_results (client, NULL);
        if (results)
          inf_dbus_results1_call_list_summaries_sync (results, &rows, NULL, NULL);
        break;
      }
    case INF_WORDS_FILES:
      {
        InfDBusFiles1 *files = inf_client_get_files (client, NULL);
        if (files)
          inf_dbus_files1_call_list_sync (files, &rows, NULL, NULL);
        break;
      }
    case INF_WORDS_ROOMS:
      {
        InfDBusChat1 *chat = inf_client_get_chat (client, NULL);
        if (chat)
          inf_dbus_chat1_call_list_sync (chat, &rows, NULL, NULL);
        break;
      }
    default:
      break;
    }
  return rows;
}

static void
add_words (GPtrArray *candidates, const InfCommand *command, char **arguments, guint n_arguments,
           const char *prefix)
{
  static const char *const shells[] = { "bash", "zsh", "fish" };
  g_autoptr (GVariant) rows = NULL;

  switch (command->words)
    {
    case INF_WORDS_NONE:
      break;
    case INF_WORDS_SHELLS:
      for (guint i = 0; i < G_N_ELEMENTS (shells); i++)
        add_candidate (candidates, prefix, shells[i]);
      break;
    case INF_WORDS_COMMANDS:
      add_commands (candidates, arguments, n_arguments, prefix);
      break;
    default:
      /* The job's name may be followed by a file, which the shell completes. */
      if (command->words == INF_WORDS_JOBS && n_arguments > 0
          && command->max_arguments != INF_ANY_NUMBER)
        break;
      rows = query_node (command->words);
      if (rows)
        add_rows (candidates, prefix, rows);
      break;
    }
}

/* Completes the last name in a list such as "elm,as". */
static void
add_list_item (GPtrArray *candidates, InfWords words, const char *prefix)
{
  const char *comma = strrchr (prefix, ','), *last = comma ? comma + 1 : prefix;
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GVariant) rows = query_node (words);

  if (rows)
    add_rows (names, last, rows);
  for (guint i = 0; i < names->len; i++)
    g_ptr_array_add (candidates,
                     g_strconcat (prefix, (char *)names->pdata[i] + strlen (last), NULL));
}

/* Offers nodes, jobs, or the choices in the option's argument description, such as "yes|no". File
 * names are left to the shell. */
static void
add_values (GPtrArray *candidates, const GOptionEntry *option, const char *prefix)
{
  g_auto (GStrv) values = NULL;

  if (g_strv_contains ((const char *[]){ "host", "exclude", "on", NULL }, option->long_name))
    add_list_item (candidates, INF_WORDS_PEERS, prefix);
  if (g_str_equal (option->long_name, "after"))
    add_list_item (candidates, INF_WORDS_JOBS, prefix);
  if (!option->arg_description || !strchr (option->arg_description, '|'))
    return;
  values = g_strsplit (option->arg_description, "|", -1);
  for (guint i = 0; values[i]; i++)
    add_candidate (candidates, prefix, values[i]);
}

static void
complete_command (GPtrArray *candidates, const InfCommand *command, char **words,
                  const char *prefix)
{
  g_autoptr (GPtrArray) arguments = g_ptr_array_new ();
  g_autofree GOptionEntry *entries = inf_command_dup_options (command);
  const GOptionEntry *incomplete = NULL;

  while (*words)
    if (words[0][0] == '-' && words[0][1])
      words = inf_argv_skip_option (words, entries, command->foreign_options, &incomplete);
    else if (command->is_strict)
      return;
    else
      g_ptr_array_add (arguments, *words++);

  if (incomplete)
    add_values (candidates, incomplete, prefix);
  else if (prefix[0] == '-')
    add_options (candidates, command, prefix);
  else
    add_words (candidates, command, (char **)arguments->pdata, arguments->len, prefix);
}

/**
 * inf_completion_find:
 * @words: (array zero-terminated=1): the arguments after `infinity` up to the cursor; the last one
 *   is the word to complete, and may be empty
 *
 * Returns: (transfer full): the possible completions
 */
char **
inf_completion_find (char **words)
{
  g_autoptr (GPtrArray) candidates = g_ptr_array_new_with_free_func (g_free);
  guint n_words = g_strv_length (words), n_name = 0;
  const InfCommand *command = NULL;

  if (n_words)
    {
      const char *prefix = words[n_words - 1];
      g_autofree char **before = g_memdup2 (words, n_words * sizeof *words);

      before[n_words - 1] = NULL;
      command = inf_command_find (before, &n_name);
      if (n_words - 1 <= 1)
        add_commands (candidates, before, n_words - 1, prefix);
      if (command && n_name <= n_words - 1)
        complete_command (candidates, command, before + n_name, prefix);
    }
  g_ptr_array_add (candidates, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&candidates), FALSE);
}
