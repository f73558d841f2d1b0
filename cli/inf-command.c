#include "cli/inf-command.h"

#include <string.h>

/* The registry of commands. It doesn't name any of them, so that commands such as `help` can use
 * it. */

static GArray *commands; /* of InfCommand, zero-terminated */

/**
 * inf_command_register:
 * @group: (array zero-terminated=1): commands to append; copied
 *
 * Register all commands before looking up any.
 */
void
inf_command_register (const InfCommand *group)
{
  if (!commands)
    commands = g_array_new (TRUE, TRUE, sizeof (InfCommand));
  for (; group->name; group++)
    g_array_append_vals (commands, group, 1);
}

/**
 * inf_command_next:
 *
 * Iterates over all commands. Pass %NULL to get the first one.
 *
 * Returns: (nullable): the command after @command, or %NULL after the last
 */
const InfCommand *
inf_command_next (const InfCommand *command)
{
  command = command ? command + 1 : &g_array_index (commands, InfCommand, 0);
  return command->name ? command : NULL;
}

const InfCommand *
inf_command_lookup (const char *name)
{
  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    if (g_str_equal (command->name, name))
      return command;
  return NULL;
}

/**
 * inf_command_find:
 * @words: (array zero-terminated=1): the arguments after `infinity`
 * @ret_n_words: (out): the number of arguments that form the command's name
 *
 * Returns: (nullable): the command with the longest name that is a prefix of @words
 */
const InfCommand *
inf_command_find (char **words, guint *ret_n_words)
{
  const InfCommand *command = NULL;

  if (!words[0])
    return NULL;
  if (words[1])
    {
      g_autofree char *name = g_strconcat (words[0], " ", words[1], NULL);
      command = inf_command_lookup (name);
      *ret_n_words = 2;
    }
  if (!command)
    {
      command = inf_command_lookup (words[0]);
      *ret_n_words = 1;
    }
  return command;
}

gboolean
inf_command_is_in_group (const InfCommand *command, const char *group)
{
  return g_str_has_prefix (command->name, group) && command->name[strlen (group)] == ' ';
}

/**
 * inf_command_is_group:
 *
 * Returns: whether @word is the first word of a two-word command, such as "grid"
 */
gboolean
inf_command_is_group (const char *word)
{
  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    if (inf_command_is_in_group (command, word))
      return TRUE;
  return FALSE;
}

/* Returns: (transfer container) (array zero-terminated=1): all options of @command */
GOptionEntry *
inf_command_dup_options (const InfCommand *command)
{
  GArray *entries = g_array_new (TRUE, TRUE, sizeof (GOptionEntry));
  const GOptionEntry *lists[] = {
    command->record_options ? inf_record_options_get_entries (command->record_options) : NULL,
    command->shared_options,
    command->options,
  };

  for (guint i = 0; i < G_N_ELEMENTS (lists); i++)
    for (const GOptionEntry *entry = lists[i]; entry && entry->long_name; entry++)
      g_array_append_vals (entries, entry, 1);
  return (GOptionEntry *)(gpointer)g_array_free (entries, FALSE);
}
