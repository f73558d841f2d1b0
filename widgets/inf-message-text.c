#include "widgets/inf-message-text.h"

#include "common/record/inf-record.h"

#include <gio/gio.h>
#include <string.h>

/* The messages of infinityd say what failed, and then what to do in a terminal. The apps never name
 * an option or a command, so they leave out those clauses. The first clause always stays: it may
 * quote a file name or a directive of the user's script, but must not name an option of ours. */

#define OPTION_OR_COMMAND "(?<![\\w-])--[a-z]|(?<![\\w@/-])infinity [a-z]"
/* The group makes g_regex_split_simple() return the separators too. */
#define SEPARATOR "(\\.?\\n|\\. |; |, or )"

static gboolean
is_for_terminal (const char *clause)
{
  return g_regex_match_simple (OPTION_OR_COMMAND, clause, G_REGEX_RAW, 0);
}

/* Returns: how much @separator divides; a line is more than a sentence, and so on */
static guint
rank_separator (const char *separator)
{
  if (strchr (separator, '\n'))
    return 3;
  if (*separator == '.')
    return 2;
  return *separator == ';' ? 1 : 0;
}

/**
 * inf_message_text_adapt:
 * @message: (nullable): an error, a warning or a notice of Infinity, but not a program's output
 *
 * Returns: (transfer full) (nullable): @message without its advice for the command line
 */
char *
inf_message_text_adapt (const char *message)
{
  if (!message || !is_for_terminal (message))
    return g_strdup (message);
  g_auto (GStrv) parts = g_regex_split_simple (SEPARATOR, message, G_REGEX_RAW, 0);
  GString *text = g_string_new (parts[0]);
  const char *separator = NULL;

  for (guint i = 1; parts[i] && parts[i + 1]; i += 2)
    {
      const char *clause = parts[i + 1];

      /* Of the separators around omitted clauses, the strongest stays. */
      if (separator && *separator == '.' && *parts[i] == '\n')
        separator = ".\n";
      else if (!separator || rank_separator (parts[i]) > rank_separator (separator))
        separator = parts[i];
      if (is_for_terminal (clause))
        continue;
      g_string_append (text, separator);
      gboolean starts_sentence = *separator == '.' && strchr (";,", *parts[i]);
      g_autofree char *copy = g_strdup (clause);
      if (starts_sentence)
        *copy = g_ascii_toupper (*copy);
      g_string_append (text, copy);
      separator = NULL;
    }
  if (separator && (*separator == '.' || g_str_has_suffix (message, ".")))
    g_string_append_c (text, '.');
  return g_string_free (text, FALSE);
}

/* Prepares the message of @error for display. It may be the error of a D-Bus call. */
void
inf_message_text_adapt_error (GError *error)
{
  g_dbus_error_strip_remote_error (error);
  inf_set_string (&error->message, inf_message_text_adapt (error->message));
}
