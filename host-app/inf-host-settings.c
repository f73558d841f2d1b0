#include "host-app/inf-host-settings.h"

#include "widgets/app/inf-settings-window.h"

/* The app's preferences. The sharing policy is edited on the Sharing page. */

/**
 * inf_host_settings_show:
 *
 * Shows the preferences window and returns it (transfer none).
 */
GtkWidget *
inf_host_settings_show (GtkWindow *parent, InfHostModel *model, GSettings *settings)
{
  g_autoptr (GtkBuilder) builder
      = gtk_builder_new_from_resource ("/org/infinitygrid/Host/inf-host-settings.ui");
  InfSettingsWindow *window = inf_settings_window_new (parent, inf_host_model_get_service (model));

  g_settings_bind (settings, "notify-jobs", gtk_builder_get_object (builder, "jobs"), "active",
                   G_SETTINGS_BIND_DEFAULT);
  g_settings_bind (settings, "notify-chat", gtk_builder_get_object (builder, "chat"), "active",
                   G_SETTINGS_BIND_DEFAULT);
  inf_settings_window_add (
      window, ADW_PREFERENCES_GROUP (gtk_builder_get_object (builder, "notifications")));
  inf_settings_window_show (window);
  return GTK_WIDGET (window);
}
