#include "widgets/files/inf-transfer-notifications.h"

#include "widgets/files/inf-transfer-list.h"
#include "widgets/inf-notification.h"

#include <glib/gi18n.h>

/* Names from peers appear only in titles, because some desktops parse the body as markup. */
static void
on_state_changed (InfApplication *application, InfTransferItem *item)
{
  GtkWindow *window = gtk_application_get_active_window (GTK_APPLICATION (application));
  const char *transfer = item->view.id;
  const char *name = item->title;
  gboolean is_offer = item->is_offer;
  g_autofree char *id = g_strconcat ("transfer-", transfer, NULL);
  g_autofree char *title = NULL;

  if (is_offer)
    /* Translators: node name, file name */
    title = g_strdup_printf (_ ("%s wants to send you “%s”"), item->view.from, name);
  else if (item->kind == INF_TRANSFER_KIND_SEND && item->has_ended
           && item->view.state != INF_TRANSFER_CANCELLED)
    title = g_strdup_printf ("%s: %s", name, item->status);

  /* An active window shows a toast instead. */
  if (!title || (window && gtk_window_is_active (window)))
    {
      inf_notification_withdraw (G_APPLICATION (application), id);
      return;
    }
  g_autoptr (GNotification) notification = g_notification_new (title);
  g_notification_set_default_action (notification, "app.show-files");
  if (is_offer)
    {
      g_notification_add_button_with_target (notification, _ ("Decline"), "app.decline-file", "s",
                                             transfer);
      g_notification_add_button_with_target (notification, _ ("Accept"), "app.accept-file", "s",
                                             transfer);
    }
  inf_notification_send (G_APPLICATION (application), id, notification);
}

static void
do_show_files (GSimpleAction *action, GVariant *parameter, gpointer application)
{
  gtk_widget_activate_action (GTK_WIDGET (inf_application_present (application)), "win.show-page",
                              "s", "files");
}

static void
do_accept (GSimpleAction *action, GVariant *parameter, gpointer application)
{
  inf_transfer_list_accept (inf_transfer_list_get (inf_application_get_service (application)),
                            g_variant_get_string (parameter, NULL));
  do_show_files (NULL, NULL, application);
}

static void
do_decline (GSimpleAction *action, GVariant *parameter, gpointer application)
{
  inf_transfer_list_cancel (inf_transfer_list_get (inf_application_get_service (application)),
                            g_variant_get_string (parameter, NULL));
}

/* Shows desktop notifications for incoming offers and for the outcome of sent files. */
void
inf_transfer_notifications_start (InfApplication *application)
{
  static const GActionEntry entries[] = {
    { "accept-file", do_accept, "s" },
    { "decline-file", do_decline, "s" },
    { "show-files", do_show_files },
  };

  g_action_map_add_action_entries (G_ACTION_MAP (application), entries, G_N_ELEMENTS (entries),
                                   application);
  g_signal_connect_object (inf_transfer_list_get (inf_application_get_service (application)),
                           "state-changed", G_CALLBACK (on_state_changed), application,
                           G_CONNECT_SWAPPED);
}
