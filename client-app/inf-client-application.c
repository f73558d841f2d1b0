#include "client-app/inf-client-application.h"

#include "client-app/inf-client-notifications.h"
#include "client-app/inf-client-settings.h"
#include "client-app/inf-client-window.h"
#include "common/inf-embedded.h"
#include "inf-client-resources.h"
#include "widgets/chat/inf-chat-notifications.h"
#include "widgets/files/inf-transfer-notifications.h"

#include <glib/gi18n.h>

/**
 * InfClientApplication:
 *
 * The infinity-client application. Jobs run in infinityd and do not depend on the app. While a job
 * is active, the app keeps running without a window so that it can notify when the job ends.
 */
struct _InfClientApplication
{
  InfApplication parent_instance;

  InfClientModel *model;
  InfClientNotifications *notifications;
};

G_DEFINE_FINAL_TYPE (InfClientApplication, inf_client_application, INF_TYPE_APPLICATION)

/* Activated from a notification, so the window may not exist yet. */
static void
do_show_job (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_client_window_show_job (INF_CLIENT_WINDOW (inf_application_present (user_data)),
                              g_variant_get_string (parameter, NULL));
}

static void
do_extend_job (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_client_window_extend_job (INF_CLIENT_WINDOW (inf_application_present (user_data)),
                                g_variant_get_string (parameter, NULL));
}

static const GActionEntry entries[] = {
  { "show-job", do_show_job, "s" },
  { "extend-job", do_extend_job, "s" },
};

static const InfApplicationKeys keys[] = {
  { "win.run", { "<Primary>Return", "<Primary>KP_Enter", NULL } },
  { "win.open-job-file", { "<Primary>o", NULL } },
  { "win.save-job-file", { "<Primary>s", NULL } },
  { "win.show-page::submit", { "<Primary>n", NULL } },
};

static void
inf_client_application_start (InfApplication *application)
{
  InfClientApplication *self = INF_CLIENT_APPLICATION (application);

  self->model = inf_client_model_new (inf_application_get_service (application));
  self->notifications = inf_client_notifications_new (G_APPLICATION (self), self->model,
                                                      inf_application_get_settings (application));
  inf_transfer_notifications_start (application);
  inf_chat_notifications_start (application, inf_client_model_get_rooms (self->model));
  g_action_map_add_action_entries (G_ACTION_MAP (self), entries, G_N_ELEMENTS (entries), self);
  inf_application_set_keys (INF_APPLICATION (self), keys, G_N_ELEMENTS (keys));
}

static GtkWindow *
inf_client_application_make_window (InfApplication *application)
{
  return GTK_WINDOW (inf_client_window_new (GTK_APPLICATION (application),
                                            INF_CLIENT_APPLICATION (application)->model,
                                            inf_application_get_settings (application)));
}

static void
inf_client_application_show_settings (InfApplication *application, GtkWindow *parent)
{
  inf_client_settings_show (parent, INF_CLIENT_APPLICATION (application)->model,
                            inf_application_get_settings (application));
}

/* Opens job files and "infinity:" invite links. */
static void
inf_client_application_open (GApplication *application, GFile **files, int n_files,
                             const char *hint)
{
  GtkWindow *window = inf_application_present (INF_APPLICATION (application));

  for (int i = 0; i < n_files; i++)
    {
      g_autofree char *uri = g_file_get_uri (files[i]);

      if (g_str_has_prefix (uri, "infinity:"))
        inf_main_window_open_invite (INF_MAIN_WINDOW (window), uri);
      else
        inf_client_window_open_job_file (INF_CLIENT_WINDOW (window), files[i]);
    }
}

static void
inf_client_application_finalize (GObject *object)
{
  InfClientApplication *self = INF_CLIENT_APPLICATION (object);

  g_clear_object (&self->notifications);
  g_clear_object (&self->model);
  G_OBJECT_CLASS (inf_client_application_parent_class)->finalize (object);
}

static void
inf_client_application_class_init (InfClientApplicationClass *klass)
{
  InfApplicationClass *application_class = INF_APPLICATION_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_client_application_finalize;
  G_APPLICATION_CLASS (klass)->open = inf_client_application_open;
  application_class->summary = N_ ("Run programs on the nodes of a grid");
  application_class->start = inf_client_application_start;
  application_class->make_window = inf_client_application_make_window;
  application_class->show_settings = inf_client_application_show_settings;
}

static void
inf_client_application_init (InfClientApplication *self)
{
  g_resources_register (inf_embedded_get (inf_client_get_resource));
  g_application_set_option_context_summary (
      G_APPLICATION (self), _ ("Run programs on the nodes of a grid and monitor their progress."));
}

InfClientApplication *
inf_client_application_new (void)
{
  return g_object_new (INF_TYPE_CLIENT_APPLICATION, "application-id", INF_CLIENT_APPLICATION_ID,
                       "resource-base-path", "/org/infinitygrid/Client", "flags",
                       G_APPLICATION_HANDLES_OPEN, NULL);
}
