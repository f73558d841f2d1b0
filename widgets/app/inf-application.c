#include "widgets/app/inf-application.h"

#include "common/inf-version.h"
#include "libinfinity/client/inf-service.h"
#include "widgets/app/inf-about.h"
#include "widgets/app/inf-help-window.h"
#include "widgets/app/inf-keyring.h"
#include "widgets/inf-widgets.h"

#include <glib/gi18n.h>

#define FIRST_PAGE_TIMEOUT_MS 300

/**
 * InfApplication:
 *
 * The base class of both apps. It provides a single instance per session with one main window, a
 * connection to infinityd, and GSettings named after the application ID. Subclasses must provide
 * the resources `help.ui` and `shortcuts.ui`.
 */
typedef struct
{
  InfService *service;
  GSettings *settings;
  GtkWindow *window; /* weak pointer */
  guint present_id;  /* timer that shows the window; 0 if none is pending */
} InfApplicationPrivate;

G_DEFINE_TYPE_WITH_PRIVATE (InfApplication, inf_application, ADW_TYPE_APPLICATION)

static const GOptionEntry options[] = {
  { "version", 0, 0, G_OPTION_ARG_NONE, NULL, N_ ("Show the version and exit"), NULL },
  { NULL },
};

static InfApplicationPrivate *
get_private (gpointer self)
{
  return inf_application_get_instance_private (self);
}

static void
do_activate (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_application_present (user_data);
}

static void
do_about (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_about_show (gtk_application_get_active_window (user_data),
                  g_application_get_application_id (user_data), g_get_application_name (),
                  _ (INF_APPLICATION_GET_CLASS (user_data)->summary));
}

static void
do_settings (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  INF_APPLICATION_GET_CLASS (user_data)->show_settings (
      user_data, gtk_application_get_active_window (user_data));
}

/* Shows the help or shortcuts window. GTK's help overlay is not used, because it stays around as
 * a hidden window, which can crash GTK. When a screen reader queries a dialog that has just
 * closed, GTK substitutes the newest window and crashes if that window is hidden. */
static void
do_help (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  g_autofree char *resource
      = g_strdup_printf ("%s/%s.ui", g_application_get_resource_base_path (user_data),
                         g_action_get_name (G_ACTION (action)));

  inf_help_window_show (gtk_application_get_active_window (user_data), resource);
}

static void
do_quit (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  g_application_quit (user_data);
}

static const GActionEntry entries[] = {
  { "about", do_about }, { "activate", do_activate }, { "help", do_help },
  { "quit", do_quit },   { "settings", do_settings }, { "shortcuts", do_help },
};

static const InfApplicationKeys common_keys[] = {
  { "app.quit", { "<Primary>q", NULL } },
  { "app.settings", { "<Primary>comma", NULL } },
  { "app.help", { "F1", NULL } },
  { "win.close", { "<Primary>w", NULL } },
  { "win.search", { "<Primary>f", NULL } },
  { "app.shortcuts", { "<Primary>question", NULL } },
  { "win.toggle-sidebar", { "F9", NULL } },
  { "win.show-nth-page(0)", { "<Alt>1", NULL } },
  { "win.show-nth-page(1)", { "<Alt>2", NULL } },
  { "win.show-nth-page(2)", { "<Alt>3", NULL } },
  { "win.show-nth-page(3)", { "<Alt>4", NULL } },
  { "win.show-nth-page(4)", { "<Alt>5", NULL } },
  { "win.show-nth-page(5)", { "<Alt>6", NULL } },
  { "win.show-nth-page(6)", { "<Alt>7", NULL } },
};

static gboolean
present_now (gpointer user_data)
{
  InfApplicationPrivate *private = get_private (user_data);

  private->present_id = 0;
  if (private->window)
    gtk_window_present (private->window);
  return G_SOURCE_REMOVE;
}

static void
on_looked_up (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfDBusIdentity1) identity = user_data;
  g_autofree char *passphrase = secret_password_lookup_finish (result, NULL);

  /* If the passphrase is missing or outdated, the sign-in page prompts for it. */
  if (passphrase)
    inf_dbus_identity1_call_unlock (identity, passphrase, g_variant_new ("a{sv}", NULL), NULL, NULL,
                                    NULL);
}

/**
 * unlock_remembered:
 *
 * Signs in with the passphrase from the keyring, if there is one. Does nothing after a failed
 * unlock attempt. @service must be connected.
 */
static void
unlock_remembered (InfService *service)
{
  InfDBusIdentity1 *identity = inf_service_get_identity (service);

  if (identity && g_strcmp0 (inf_dbus_identity1_get_state (identity), "locked") == 0
      && inf_dbus_identity1_get_failures (identity) == 0)
    secret_password_lookup (&inf_keyring_schema, NULL, on_looked_up, g_object_ref (identity),
                            "peer-id", inf_dbus_identity1_get_peer_id (identity), NULL);
}

static void
on_service_state (InfService *service, GParamSpec *pspec, gpointer user_data)
{
  InfApplicationPrivate *private = get_private (user_data);

  if (private->present_id)
    {
      g_source_remove (private->present_id);
      /* Present from an idle callback, after all other state handlers have run. */
      private->present_id = g_idle_add_full (G_PRIORITY_DEFAULT, present_now, user_data, NULL);
    }
  if (inf_service_get_state (service) == INF_SERVICE_UP)
    unlock_remembered (service);
}

static void
inf_application_startup (GApplication *application)
{
  InfApplication *self = INF_APPLICATION (application);
  InfApplicationPrivate *private = get_private (self);

  G_APPLICATION_CLASS (inf_application_parent_class)->startup (application);
  inf_widgets_init ();
  gtk_window_set_default_icon_name (g_application_get_application_id (application));
  private->settings = g_settings_new (g_application_get_application_id (application));
  private->service = inf_service_new ();
  g_action_map_add_action_entries (G_ACTION_MAP (self), entries, G_N_ELEMENTS (entries), self);
  inf_application_set_keys (self, common_keys, G_N_ELEMENTS (common_keys));
  INF_APPLICATION_GET_CLASS (self)->start (self);
  g_signal_connect (private->service, "notify::state", G_CALLBACK (on_service_state), self);
  inf_service_open (private->service);
}

static void
inf_application_shutdown (GApplication *application)
{
  InfApplicationPrivate *private = get_private (application);

  g_clear_handle_id (&private->present_id, g_source_remove);
  if (private->window)
    gtk_window_destroy (private->window);
  if (private->service)
    inf_service_close (private->service);
  G_APPLICATION_CLASS (inf_application_parent_class)->shutdown (application);
}

static void
inf_application_activate (GApplication *application)
{
  inf_application_present (INF_APPLICATION (application));
}

static int
inf_application_handle_local_options (GApplication *application, GVariantDict *dict)
{
  if (!g_variant_dict_contains (dict, "version"))
    return -1;
  g_print ("%s %s\n", g_get_prgname (), inf_version_get ());
  return 0;
}

static void
inf_application_finalize (GObject *object)
{
  InfApplicationPrivate *private = get_private (object);

  g_clear_weak_pointer (&private->window);
  if (private->service)
    g_signal_handlers_disconnect_by_data (private->service, object);
  g_clear_object (&private->service);
  g_clear_object (&private->settings);
  G_OBJECT_CLASS (inf_application_parent_class)->finalize (object);
}

static void
inf_application_class_init (InfApplicationClass *klass)
{
  GApplicationClass *application_class = G_APPLICATION_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_application_finalize;
  application_class->startup = inf_application_startup;
  application_class->shutdown = inf_application_shutdown;
  application_class->activate = inf_application_activate;
  application_class->handle_local_options = inf_application_handle_local_options;
}

static void
inf_application_init (InfApplication *self)
{
  g_application_add_main_option_entries (G_APPLICATION (self), options);
}

/* Returns (transfer none) the connection to infinityd, or %NULL before startup. */
InfService *
inf_application_get_service (InfApplication *self)
{
  return get_private (self)->service;
}

/* Returns (transfer none) the app's settings, or %NULL before startup. */
GSettings *
inf_application_get_settings (InfApplication *self)
{
  return get_private (self)->settings;
}

/**
 * inf_application_set_keys:
 *
 * Sets the keyboard shortcuts of actions, replacing any previous ones.
 */
void
inf_application_set_keys (InfApplication *self, const InfApplicationKeys *keys, guint n_keys)
{
  for (guint i = 0; i < n_keys; i++)
    gtk_application_set_accels_for_action (GTK_APPLICATION (self), keys[i].action, keys[i].keys);
}

/**
 * inf_application_present:
 *
 * Presents the main window, creating it if necessary. While the connection to infinityd is pending,
 * this waits briefly so that the window opens on the right page. Starts infinityd if it is not
 * running, unless the user stopped it explicitly.
 *
 * Returns: (transfer none): the window
 */
GtkWindow *
inf_application_present (InfApplication *self)
{
  InfApplicationPrivate *private = get_private (self);

  inf_service_autostart (private->service);
  if (!private->window)
    g_set_weak_pointer (&private->window, INF_APPLICATION_GET_CLASS (self)->make_window (self));
  if (inf_service_get_state (private->service) != INF_SERVICE_CONNECTING)
    gtk_window_present (private->window);
  else if (!private->present_id)
  private->present_id = g_timeout_add (FIRST_PAGE_TIMEOUT_MS, present_now, self);
  return private->window;
}
