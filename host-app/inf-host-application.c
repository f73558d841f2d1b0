#include "host-app/inf-host-application.h"

#include "common/inf-embedded.h"
#include "host-app/inf-host-model.h"
#include "host-app/inf-host-settings.h"
#include "host-app/inf-host-window.h"
#include "host-app/jobs/inf-lease-item.h"
#include "inf-host-resources.h"
#include "widgets/app/inf-application.h"
#include "widgets/chat/inf-chat-notifications.h"
#include "widgets/files/inf-transfer-notifications.h"
#include "widgets/inf-notification.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfHostApplication:
 *
 * The infinity-host application. It keeps running without a window so that it can send
 * notifications. Sharing is done by infinityd and does not depend on the app.
 */
struct _InfHostApplication
{
  InfApplication parent_instance;

  InfHostModel *model;
};

G_DEFINE_FINAL_TYPE (InfHostApplication, inf_host_application, INF_TYPE_APPLICATION)

static const GOptionEntry options[] = {
  { "background", 0, 0, G_OPTION_ARG_NONE, NULL, N_ ("Start without a window"), NULL },
  { G_OPTION_REMAINING, 0, 0, G_OPTION_ARG_STRING_ARRAY, NULL, NULL, N_ ("[INVITE]") },
  { NULL },
};

/* Without a session bus, the app can neither show notifications nor be asked for its window. */
static gboolean
can_run_in_background (InfHostApplication *self)
{
  return g_application_get_dbus_connection (G_APPLICATION (self)) != NULL;
}

/* Shows a one-time notification that the app keeps running, because users may assume that
 * closing the window stops sharing. */
static void
notify_background_once (InfHostApplication *self)
{
  GSettings *settings = inf_application_get_settings (INF_APPLICATION (self));
  g_autoptr (GNotification) notification = NULL;

  if (g_settings_get_boolean (settings, "background-notice-shown"))
    return;
  g_settings_set_boolean (settings, "background-notice-shown", TRUE);
  notification = g_notification_new (_ ("Infinity is running in the background"));
  g_notification_set_body (
      notification,
      _ ("This node is still shared. Open Infinity Host to pause sharing or disconnect."));
  g_notification_set_default_action (notification, "app.activate");
  inf_notification_send (G_APPLICATION (self), "background", notification);
}

static gboolean
on_close_request (GtkWindow *window, gpointer user_data)
{
  gtk_widget_set_visible (GTK_WIDGET (window), FALSE);
  notify_background_once (user_data);
  return GDK_EVENT_STOP;
}

static void
on_lease_ended (InfHostModel *model, InfLeaseItem *lease, gpointer application)
{
  g_autofree char *earned = inf_ui_format_balance (lease->view.earned);
  g_autofree char *body = NULL;
  g_autoptr (GNotification) notification = NULL;

  if (!g_settings_get_boolean (inf_application_get_settings (application), "notify-jobs"))
    return;
  /* An array that takes turns with other jobs ends here many times. */
  if (!g_hash_table_add (g_object_get_data (application, "ended-jobs"), g_strdup (lease->view.id)))
    return;
  notification = g_notification_new (_ ("Hosted job ended"));
  /* Translators: job name, submitter name, amount of credits */
  body = g_strdup_printf (_ ("Running %s for %s earned you %s credits."), lease->name,
                          lease->view.submitter_name, earned);
  g_notification_set_body (notification, body);
  g_notification_set_default_action (notification, "app.activate");
  inf_notification_send (application, "job", notification);
}

/* Sends desktop notifications for ended jobs, if they are enabled. */
static void
start_notifications (InfApplication *application, InfHostModel *model)
{
  g_object_set_data_full (G_OBJECT (application), "ended-jobs",
                          g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
                          (GDestroyNotify)g_hash_table_unref);
  g_signal_connect_object (model, "lease-ended", G_CALLBACK (on_lease_ended), application, 0);
}

static void
inf_host_application_start (InfApplication *application)
{
  InfHostApplication *self = INF_HOST_APPLICATION (application);
  InfService *service = inf_application_get_service (application);

  self->model = inf_host_model_new (service);
  start_notifications (application, self->model);
  inf_transfer_notifications_start (application);
  inf_chat_notifications_start (application, inf_host_model_get_rooms (self->model));
  if (can_run_in_background (self))
    g_application_hold (G_APPLICATION (self));
}

static GtkWindow *
inf_host_application_make_window (InfApplication *application)
{
  InfHostWindow *window = inf_host_window_new (GTK_APPLICATION (application),
                                               INF_HOST_APPLICATION (application)->model,
                                               inf_application_get_settings (application));

  if (can_run_in_background (INF_HOST_APPLICATION (application)))
    g_signal_connect (window, "close-request", G_CALLBACK (on_close_request), application);
  return GTK_WINDOW (window);
}

static void
inf_host_application_show_settings (InfApplication *application, GtkWindow *parent)
{
  inf_host_settings_show (parent, INF_HOST_APPLICATION (application)->model,
                          inf_application_get_settings (application));
}

/* Opens an "infinity:" invite link. */
static void
inf_host_application_open (GApplication *application, GFile **files, int n_files, const char *hint)
{
  GtkWindow *window = inf_application_present (INF_APPLICATION (application));
  g_autofree char *uri = n_files ? g_file_get_uri (files[0]) : NULL;

  if (uri)
    inf_main_window_open_invite (INF_MAIN_WINDOW (window), uri);
}

static int
inf_host_application_command_line (GApplication *application, GApplicationCommandLine *line)
{
  InfHostApplication *self = INF_HOST_APPLICATION (application);
  InfService *service = inf_application_get_service (INF_APPLICATION (self));
  GVariantDict *dict = g_application_command_line_get_options_dict (line);
  g_autofree const char **invites = NULL;
  GtkWindow *window;

  if (g_variant_dict_contains (dict, "background"))
    {
      /* At login, start the service even if the user stopped it earlier. */
      inf_service_start (service);
      return 0;
    }
  window = inf_application_present (INF_APPLICATION (self));
  if (g_variant_dict_lookup (dict, G_OPTION_REMAINING, "^a&s", &invites))
    inf_main_window_open_invite (INF_MAIN_WINDOW (window), invites[0]);
  return 0;
}

static void
inf_host_application_finalize (GObject *object)
{
  InfHostApplication *self = INF_HOST_APPLICATION (object);

  g_clear_object (&self->model);
  G_OBJECT_CLASS (inf_host_application_parent_class)->finalize (object);
}

static void
inf_host_application_class_init (InfHostApplicationClass *klass)
{
  InfApplicationClass *application_class = INF_APPLICATION_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_host_application_finalize;
  G_APPLICATION_CLASS (klass)->open = inf_host_application_open;
  G_APPLICATION_CLASS (klass)->command_line = inf_host_application_command_line;
  application_class->summary = N_ ("Share this node with a grid");
  application_class->start = inf_host_application_start;
  application_class->make_window = inf_host_application_make_window;
  application_class->show_settings = inf_host_application_show_settings;
}

static void
inf_host_application_init (InfHostApplication *self)
{
  g_resources_register (inf_embedded_get (inf_host_get_resource));
  g_application_add_main_option_entries (G_APPLICATION (self), options);
  g_application_set_option_context_summary (
      G_APPLICATION (self), _ ("Share this node with a grid and monitor the jobs that run on it."));
}

InfHostApplication *
inf_host_application_new (void)
{
  return g_object_new (INF_TYPE_HOST_APPLICATION, "application-id", INF_HOST_APPLICATION_ID,
                       "resource-base-path", "/org/infinitygrid/Host", "flags",
                       G_APPLICATION_HANDLES_COMMAND_LINE | G_APPLICATION_HANDLES_OPEN, NULL);
}
