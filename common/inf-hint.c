#include "common/inf-hint.h"

#include <gio/gio.h>
#include <string.h>

/**
 * inf_hint_vformat:
 *
 * Formats a message whose arguments may be untrusted. Their line breaks become "?", so that a file
 * name cannot forge a hint. Only a "%s" that ends a @format without a hint stays as it is, because
 * it is the nested message of a cause. So put names in quotes.
 *
 * Returns: (transfer full): the message
 */
char *
inf_hint_vformat (const char *format, va_list args)
{
  const char *hint = strstr (format, INF_HINT);
  gsize n_head = hint ? (gsize)(hint - format) : strlen (format);
  va_list head_args;

  if (!hint && g_str_has_suffix (format, "%s"))
    n_head -= strlen ("%s");
  g_autofree char *head_format = g_strndup (format, n_head);
  va_copy (head_args, args);
  g_autofree char *head = g_strdup_vprintf (head_format, head_args);
  va_end (head_args);

  g_autofree char *whole = g_strdup_vprintf (format, args);
  char *rest = whole + strlen (head);
  g_strdelimit (head, "\n", '?');
  if (hint)
    g_strdelimit (rest + strlen (INF_HINT), "\n", '?');
  return g_strconcat (head, rest, NULL);
}

/* Returns: (transfer full): @word for a command that the user pastes into a shell */
char *
inf_hint_quote (const char *word)
{
  static const char plain[] = G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "%+,-./:=@_";
  bool is_plain = *word && strspn (word, plain) == strlen (word);

  return is_plain ? g_strdup (word) : g_shell_quote (word);
}

/**
 * inf_hint_remove:
 * @message: (nullable): an error, a warning or a notice of Infinity, but not a program's output
 *
 * Returns: (transfer full) (nullable): @message without its hints, for an app
 */
char *
inf_hint_remove (const char *message)
{
  if (!message)
    return NULL;
  GString *text = g_string_new (NULL);
  const char *hint;

  while ((hint = strstr (message, INF_HINT)))
    {
      g_string_append_len (text, message, hint - message);
      message = strchrnul (hint + 1, '\n');
    }
  g_string_append (text, message);
  return g_string_free (text, FALSE);
}

/* Prepares the message of @error for an app. It may be the error of a D-Bus call. */
void
inf_hint_remove_from_error (GError *error)
{
  g_dbus_error_strip_remote_error (error);
  char *message = inf_hint_remove (error->message);

  g_free (error->message);
  error->message = message;
}
