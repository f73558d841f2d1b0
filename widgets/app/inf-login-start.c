#include "widgets/app/inf-login-start.h"

#include "common/inf-error.h"
#include "widgets/inf-message-dialog.h"

#include <errno.h>
#include <gio/gio.h>
#include <glib/gi18n.h>
#include <glib/gstdio.h>
#include <string.h>

#define HOST_APP_ID "org.infinitygrid.Host"

/* Starts the host app, and with it infinityd, at login. The setting is a desktop file in the user's
 * autostart folder, so the desktop's own settings can also show and remove it. */

static char *
get_path (void)
{
  return g_build_filename (g_get_user_config_dir (), "autostart", HOST_APP_ID ".desktop", NULL);
}

gboolean
inf_login_start_is_enabled (void)
{
  g_autofree char *path = get_path ();
  g_autoptr (GKeyFile) file = g_key_file_new ();

  if (!g_key_file_load_from_file (file, path, G_KEY_FILE_NONE, NULL))
    return FALSE;
  return !g_key_file_get_boolean (file, G_KEY_FILE_DESKTOP_GROUP, G_KEY_FILE_DESKTOP_KEY_HIDDEN,
                                  NULL);
}

/* Returns (transfer full) @word quoted for the Exec key of a desktop file, whose rules differ
 * from those of the shell. */
static char *
quote_for_exec (const char *word)
{
  GString *quoted = g_string_new ("\"");

  for (const char *c = word; *c; c++)
    {
      if (strchr ("\"`$\\", *c))
        g_string_append_c (quoted, '\\');
      else if (*c == '%')
        g_string_append_c (quoted, '%');
      g_string_append_c (quoted, *c);
    }
  g_string_append_c (quoted, '"');
  return g_string_free (quoted, FALSE);
}

/* Returns (transfer full) the host app's path. Only a build tree has a folder for each app. */
static char *
find_host_app (void)
{
  g_autofree char *self = g_file_read_link ("/proc/self/exe", NULL);

  if (!self)
    return g_strdup ("infinity-host");
  g_autofree char *sibling = g_canonicalize_filename ("../infinity-host", self);
  if (g_file_test (sibling, G_FILE_TEST_IS_EXECUTABLE))
    return g_steal_pointer (&sibling);
  return g_canonicalize_filename ("../../host-app/infinity-host", self);
}

static gboolean
write_file (const char *path, GError **error)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autofree char *dir = g_path_get_dirname (path);
  g_autofree char *program = find_host_app ();
  g_autofree char *quoted = quote_for_exec (program);
  g_autofree char *command = g_strconcat (quoted, " --background", NULL);
  const char *group = G_KEY_FILE_DESKTOP_GROUP;

  if (g_mkdir_with_parents (dir, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", dir);
  g_key_file_set_string (file, group, G_KEY_FILE_DESKTOP_KEY_TYPE, "Application");
  g_key_file_set_string (file, group, G_KEY_FILE_DESKTOP_KEY_NAME, _ ("Infinity Host"));
  g_key_file_set_string (file, group, G_KEY_FILE_DESKTOP_KEY_ICON, HOST_APP_ID);
  g_key_file_set_string (file, group, G_KEY_FILE_DESKTOP_KEY_EXEC, command);
  return g_key_file_save_to_file (file, path, error);
}

/**
 * inf_login_start_set:
 *
 * Creates or removes the autostart file.
 */
gboolean
inf_login_start_set (gboolean is_on, GError **error)
{
  g_autofree char *path = get_path ();

  if (is_on)
    return write_file (path, error);
  if (g_remove (path) != 0 && errno != ENOENT)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
  return TRUE;
}

static void
on_offer_accepted (GtkWindow *parent)
{
  g_autoptr (GError) error = NULL;

  if (!inf_login_start_set (TRUE, &error))
    inf_message_dialog_show (parent, _ ("Could Not Turn On Start at Login"), error->message);
}

/* Asks an owner who has just turned on sharing whether to start at login, unless that is set. */
void
inf_login_start_offer (GtkWidget *parent)
{
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (parent));

  if (!window || inf_login_start_is_enabled ())
    return;
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      window, _ ("Start at Login?"),
      _ ("Infinity can start in the background, so that sharing continues after a restart."),
      _ ("_Start at Login"), ADW_RESPONSE_SUGGESTED);
  adw_message_dialog_set_response_label (dialog, "cancel", _ ("_Not Now"));
  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_offer_accepted), window,
                           G_CONNECT_SWAPPED);
  gtk_window_present (GTK_WINDOW (dialog));
}
