#include "host-app/inf-host-notifications.h"

#include "host-app/jobs/inf-lease-item.h"
#include "widgets/inf-ui-format.h"
#include "widgets/inf-notification.h"

#include <glib/gi18n.h>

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
  /* Translators: program name, submitter name, amount of credits */
  body = g_strdup_printf (_ ("Running %s for %s earned you %s credits."), lease->name,
                          lease->view.submitter_name, earned);
  g_notification_set_body (notification, body);
  g_notification_set_default_action (notification, "app.activate");
  inf_notification_send (application, "job", notification);
}

/* Sends desktop notifications for ended jobs, if they are enabled. */
void
inf_host_notifications_start (InfApplication *application, InfHostModel *model)
{
  g_object_set_data_full (G_OBJECT (application), "ended-jobs",
                          g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
                          (GDestroyNotify)g_hash_table_unref);
  g_signal_connect_object (model, "lease-ended", G_CALLBACK (on_lease_ended), application, 0);
}
