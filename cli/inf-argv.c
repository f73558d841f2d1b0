#include "cli/inf-argv.h"

#include "cli/inf-suggestion.h"

#include <string.h>

/* GLib parses every single-dash argument as a group of short options, so "-host" would print the
 * help and succeed. This file rewrites such arguments into long options, or rejects them. */

typedef struct
{
  const GOptionEntry *entries;
  const InfForeignOption *foreign;
  char **next;
  GStrvBuilder *words;
  const GOptionEntry *incomplete; /* an option whose value is missing at the end */
  GHashTable *values;             /* nullable; GOptionEntry → the value that it was given */
} Reader;

/* Finds the option called @name, which is a long name or a single letter. */
static const GOptionEntry *
find_entry (const GOptionEntry *entry, const char *name)
{
  for (; entry && entry->long_name; entry++)
    if (g_str_equal (entry->long_name, name) || (*name && !name[1] && entry->short_name == *name))
      return entry;
  return NULL;
}

static const GOptionEntry *
find_letter (const GOptionEntry *entries, char letter)
{
  return find_entry (entries, (const char[]){ letter, '\0' });
}

static const InfForeignOption *
find_foreign (const InfForeignOption *option, const char *name)
{
  for (; option && option->names; option++)
    {
      g_auto (GStrv) names = g_strsplit (option->names, " ", -1);
      if (g_strv_contains ((const char *const *)names, name))
        return option;
    }
  return NULL;
}

/* Returns whether the placeholder of @entry has the form "[=VALUE]". Such a value must be attached
 * to the option, and is "*" if it is left out. */
gboolean
inf_argv_has_optional_value (const GOptionEntry *entry)
{
  return entry->arg_description && g_str_has_prefix (entry->arg_description, "[=");
}

static gboolean
takes_value (const GOptionEntry *entry)
{
  return entry->arg != G_OPTION_ARG_NONE && !inf_argv_has_optional_value (entry);
}

/* Sets a #GOptionError, and returns %FALSE. */
gboolean
inf_argv_refuse_second_value (const char *option, const char *first, const char *second,
                              GError **error)
{
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
               "--%s takes one value, but was given '%s' and '%s'; remove one of them", option,
               first, second);
  return FALSE;
}

/* Refuses another value for an option that takes only one, because GLib would keep the last. */
static gboolean
note_value (Reader *reader, const GOptionEntry *entry, const char *value, GError **error)
{
  if (!reader->values || entry->arg == G_OPTION_ARG_STRING_ARRAY
      || entry->arg == G_OPTION_ARG_FILENAME_ARRAY)
    return TRUE;
  const char *earlier = g_hash_table_lookup (reader->values, entry);
  if (earlier && !g_str_equal (earlier, value))
    return inf_argv_refuse_second_value (entry->long_name, earlier, value, error);
  g_hash_table_insert (reader->values, (gpointer)entry, (gpointer)value);
  return TRUE;
}

/* Adds an option to the rewritten arguments. @value is the value attached to the option, or
 * NULL. @written is the argument as the user typed it. */
static gboolean
add_option (Reader *reader, const GOptionEntry *entry, const char *written, const char *value,
            GError **error)
{
  gboolean is_pair = g_strcmp0 (entry->arg_description, INF_OPTION_PAIR) == 0;
  const char *second = NULL;

  if (value && entry->arg == G_OPTION_ARG_NONE)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "%s: --%s takes no value",
                   written, entry->long_name);
      return FALSE;
    }
  if (!value && inf_argv_has_optional_value (entry))
    value = "*";
  if (!value && takes_value (entry) && *reader->next)
    value = *reader->next++;
  if (is_pair && value && !strchr (value, '=') && *reader->next)
    second = *reader->next++;
  if (takes_value (entry) && (!value || (is_pair && !second && !strchr (value, '='))))
    reader->incomplete = entry;
  if (value && !note_value (reader, entry, value, error))
    return FALSE;
  g_autofree char *word = g_strconcat ("--", entry->long_name, value ? "=" : NULL, value,
                                       second ? "=" : NULL, second, NULL);
  g_strv_builder_add (reader->words, word);
  return TRUE;
}

static gboolean
refuse_option (Reader *reader, const char *word, GError **error)
{
  const char *start = word + strspn (word, "-");
  g_autofree char *typed = g_strndup (start, strcspn (start, "="));
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);

  for (const GOptionEntry *entry = reader->entries; entry && entry->long_name; entry++)
    g_ptr_array_add (names, g_strdup (entry->long_name));
  for (const InfForeignOption *option = reader->foreign; option && option->names; option++)
    {
      g_auto (GStrv) spellings = g_strsplit (option->names, " ", -1);
      for (guint i = 0; option->equivalent && spellings[i]; i++)
        g_ptr_array_add (names, g_strdup (spellings[i]));
    }
  g_ptr_array_add (names, g_strdup ("help"));

  g_autoptr (GPtrArray) found = inf_suggestion_find (typed, names);
  g_autofree char *question = inf_suggestion_format ("--", found);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_UNKNOWN_OPTION, "unknown option '%s'%s", word,
               question);
  return FALSE;
}

/* Parses short options such as "-qf", "-qn 4" or "-n4". Only a number may be attached, because
 * "-tag-output" would otherwise set -t. */
static gboolean
add_letters (Reader *reader, const char *word, GError **error)
{
  for (const char *letter = word + 1; *letter; letter++)
    {
      const GOptionEntry *entry = find_letter (reader->entries, *letter);
      gboolean has_value = entry && takes_value (entry) && letter[1];

      if (!entry || (has_value && !g_ascii_isdigit (letter[1])))
        return refuse_option (reader, word, error);
      if (!add_option (reader, entry, word, has_value ? letter + 1 : NULL, error))
        return FALSE;
      if (has_value)
        break;
    }
  return TRUE;
}

gboolean
inf_argv_is_help (const char *word)
{
  return g_strv_contains ((const char *[]){ "-h", "-?", "-help", "--help", NULL }, word);
}

static gboolean
read_option (Reader *reader, const char *word, GError **error)
{
  const char *start = word + (word[1] == '-' ? 2 : 1), *equals = strchr (start, '=');
  g_autofree char *name = g_strndup (start, strcspn (start, "="));
  const GOptionEntry *entry = find_entry (reader->entries, name);
  const InfForeignOption *foreign = entry ? NULL : find_foreign (reader->foreign, name);

  /* A short option with a number attached, such as "-c4". */
  if (!foreign && !entry && word[1] != '-' && g_ascii_isdigit (word[2]))
    {
      foreign = find_foreign (reader->foreign, (const char[]){ word[1], '\0' });
      foreign = foreign && foreign->advice ? foreign : NULL;
    }
  if (foreign && foreign->advice)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_UNKNOWN_OPTION,
                   "%.*s is not supported: %s", (int)strcspn (word, "="), word, foreign->advice);
      return FALSE;
    }
  if (foreign)
    entry = find_entry (reader->entries, foreign->equivalent);
  if (entry)
    return add_option (reader, entry, word, equals ? equals + 1 : NULL, error);
  if (inf_argv_is_help (word))
    {
      g_strv_builder_add (reader->words, "--help");
      return TRUE;
    }
  return word[1] == '-' ? refuse_option (reader, word, error) : add_letters (reader, word, error);
}

/**
 * inf_argv_skip_option:
 * @words: (array zero-terminated=1): arguments that start with an option, which may be unknown
 * @ret_incomplete: (out) (nullable): the option, if @words ends before its value does
 *
 * Returns: (transfer none): the rest of @words after the option and its values
 */
char **
inf_argv_skip_option (char **words, const GOptionEntry *entries, const InfForeignOption *foreign,
                      const GOptionEntry **ret_incomplete)
{
  g_autoptr (GStrvBuilder) unused = g_strv_builder_new ();
  Reader reader = { entries, foreign, words + 1, unused };

  read_option (&reader, words[0], NULL);
  *ret_incomplete = reader.incomplete;
  return reader.next;
}

/**
 * inf_argv_protect_value:
 * @argv: (array zero-terminated=1): a command's name, then its options and arguments
 *
 * Lets the second argument start with one dash, as in "put KEY -5", unless it names an option. Two
 * dashes still need a "--" before them, so that a mistyped option is never taken as the value.
 *
 * Returns: (transfer full): @argv, with such an argument moved to the end, after a "--"
 */
char **
inf_argv_protect_value (char **argv, const GOptionEntry *entries)
{
  g_autoptr (GStrvBuilder) words = g_strv_builder_new ();
  const GOptionEntry *incomplete = NULL;
  char **value = NULL;
  guint n_arguments = 0;

  for (char **word = argv + 1; *word && !g_str_equal (*word, "--");)
    if ((*word)[0] != '-' || !(*word)[1])
      {
        n_arguments++;
        word++;
      }
    else if (n_arguments == 1 && (*word)[1] != '-' && !find_entry (entries, *word + 1)
             && !inf_argv_is_help (*word))
      {
        n_arguments++;
        value = word++;
      }
    else
      word = inf_argv_skip_option (word, entries, NULL, &incomplete);
  if (n_arguments != 2 || incomplete)
    value = NULL;
  for (char **word = argv; *word; word++)
    if (word != value)
      g_strv_builder_add (words, *word);
  if (value)
    g_strv_builder_add_many (words, "--", *value, NULL);
  return g_strv_builder_end (words);
}

/**
 * inf_argv_normalize:
 * @argv: (array zero-terminated=1): a command's name, then its options and arguments
 * @entries: (nullable): the command's options
 * @foreign: (nullable): options of other programs to translate or explain
 * @is_strict: whether the first positional argument ends the options
 * @error: a #GOptionError, also for two different values of an option that takes one
 *
 * Rewrites each known option as a single "--name" or "--name=value". Positional arguments are
 * unchanged.
 *
 * Returns: (transfer full) (nullable): the rewritten arguments
 */
char **
inf_argv_normalize (char **argv, const GOptionEntry *entries, const InfForeignOption *foreign,
                    gboolean is_strict, GError **error)
{
  g_autoptr (GStrvBuilder) words = g_strv_builder_new ();
  g_autoptr (GHashTable) values = g_hash_table_new (NULL, NULL);
  Reader reader = { entries, foreign, argv + 1, words, .values = values };
  gboolean has_options = TRUE;

  g_strv_builder_add (words, argv[0]);
  while (*reader.next)
    {
      const char *word = *reader.next++;
      gboolean is_argument = word[0] != '-' || !word[1];

      if (g_str_equal (word, "--") || (is_argument && is_strict))
        has_options = FALSE;
      if (!has_options || is_argument)
        g_strv_builder_add (words, word);
      /* In "run -h elm ./a", the user probably meant -h as --host. Fail instead of printing the
       * help and exiting with 0. */
      else if (is_strict && g_str_equal (word, "-h") && *reader.next)
        {
          g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                               "-h prints the help and takes no arguments");
          return NULL;
        }
      else if (!read_option (&reader, word, error))
        return NULL;
    }
  return g_strv_builder_end (words);
}
