#include "host-app/inf-host-notifications.h"

#include "host-app/jobs/inf-lease-item.h"
#include "host-app/inf-request-item.h"
#include "widgets/inf-ui-format.h"
#include "widgets/inf-notification.h"

#include <glib/gi18n.h>

static char *
make_notification_id (InfRequestItem *request)
{
  return g_strconcat ("request-", request->view.id, NULL);
}

static void
on_request_added (InfHostModel *model, InfRequestItem *request, gpointer application)
{
  g_autofree char *notification_id = make_notification_id (request);
  g_autoptr (GNotification) notification = g_notification_new (request->heading);
  const char *id = request->view.id;

  if (!g_settings_get_boolean (inf_application_get_settings (application), "notify-requests"))
    return;
  g_notification_set_body (notification, request->terms);
  /* The job is blocked until the owner responds. */
  g_notification_set_priority (notification, G_NOTIFICATION_PRIORITY_HIGH);
  g_notification_set_default_action (notification, "app.activate");
  g_notification_add_button_with_target (notification, _ ("Accept"), "app.respond-to-request",
                                         "(ss)", id, "accept");
  g_notification_add_button_with_target (notification, _ ("Decline"), "app.respond-to-request",
                                         "(ss)", id, "decline");
  inf_notification_send (application, notification_id, notification);
}

static void
on_request_removed (InfHostModel *model, InfRequestItem *request, gpointer application)
{
  g_autofree char *notification_id = make_notification_id (request);

  inf_notification_withdraw (application, notification_id);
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
  /* Translators: program name, submitter name, amount of credits */
  body = g_strdup_printf (_ ("Running %s for %s earned you %s credits."), lease->name,
                          lease->view.submitter_name, earned);
  g_notification_set_body (notification, body);
  g_notification_set_default_action (notification, "app.activate");
  inf_notification_send (application, "job", notification);
}

/* Sends desktop notifications for job requests and, if enabled, for ended jobs. A request's
 * notification has Accept and Decline buttons and is withdrawn once any client has responded. */
void
inf_host_notifications_start (InfApplication *application, InfHostModel *model)
{
  g_object_set_data_full (G_OBJECT (application), "ended-jobs",
                          g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
                          (GDestroyNotify)g_hash_table_unref);
  g_signal_connect_object (model, "request-added", G_CALLBACK (on_request_added), application, 0);
  g_signal_connect_object (model, "request-removed", G_CALLBACK (on_request_removed), application,
                           0);
  g_signal_connect_object (model, "lease-ended", G_CALLBACK (on_lease_ended), application, 0);
}
