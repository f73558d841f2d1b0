#include "client-app/inf-client-settings.h"

#include "client-app/inf-places-group.h"
#include "widgets/app/inf-settings-window.h"
#include "widgets/app/inf-sharing-switch.h"

/**
 * inf_client_settings_show:
 *
 * Shows the preferences window and returns it (transfer none).
 */
GtkWidget *
inf_client_settings_show (GtkWindow *parent, InfClientModel *model, GSettings *settings)
{
  g_autoptr (GtkBuilder) builder
      = gtk_builder_new_from_resource ("/org/infinitygrid/Client/inf-client-settings.ui");
  InfSettingsWindow *window
      = inf_settings_window_new (parent, inf_client_model_get_service (model));

  g_settings_bind (settings, "notify-jobs", gtk_builder_get_object (builder, "jobs"), "active",
                   G_SETTINGS_BIND_DEFAULT);
  g_settings_bind (settings, "notify-chat", gtk_builder_get_object (builder, "chat"), "active",
                   G_SETTINGS_BIND_DEFAULT);
  inf_sharing_switch_bind (GTK_SWITCH (gtk_builder_get_object (builder, "share")),
                           inf_client_model_get_service (model));
  inf_settings_window_add (window,
                           ADW_PREFERENCES_GROUP (gtk_builder_get_object (builder, "sharing")));
  inf_settings_window_add (
      window, ADW_PREFERENCES_GROUP (gtk_builder_get_object (builder, "notifications")));
  inf_settings_window_add (window, inf_places_group_new (model));
  inf_settings_window_show (window);
  return GTK_WIDGET (window);
}
