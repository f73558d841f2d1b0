#include "common/inf-hint.h"

#include <gio/gio.h>
#include <string.h>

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
