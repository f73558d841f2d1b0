#include "host-app/inf-host-notifications.h"

#include "host-app/jobs/inf-lease-item.h"
#include "host-app/inf-request-item.h"
#include "widgets/inf-ui-format.h"
#include "widgets/inf-notification.h"

#include <glib/gi18n.h>

/**
 * InfHostNotifications:
 *
 * Sends desktop notifications for job requests and, if enabled, for ended jobs. A request's
 * notification has Accept and Decline buttons and is withdrawn once any client has responded.
 */
struct _InfHostNotifications
{
  GObject parent_instance;

  GApplication *application; /* unowned; outlives this object */
  InfHostModel *model;
  GSettings *settings;
};

G_DEFINE_FINAL_TYPE (InfHostNotifications, inf_host_notifications, G_TYPE_OBJECT)

static char *
make_notification_id (InfRequestItem *request)
{
  return g_strconcat ("request-", inf_item_get_string (request, "id"), NULL);
}

static void
on_request_added (InfHostModel *model, InfRequestItem *request, gpointer user_data)
{
  InfHostNotifications *self = user_data;
  const char *title = inf_item_get_string (request, "title");
  const char *body = inf_item_get_string (request, "terms");
  g_autofree char *notification_id = make_notification_id (request);
  g_autoptr (GNotification) notification = g_notification_new (title);
  const char *id = inf_item_get_string (request, "id");

  if (!g_settings_get_boolean (self->settings, "notify-requests"))
    return;
  g_notification_set_body (notification, body);
  /* The job is blocked until the owner responds. */
  g_notification_set_priority (notification, G_NOTIFICATION_PRIORITY_HIGH);
  g_notification_set_default_action (notification, "app.activate");
  g_notification_add_button_with_target (notification, _ ("Accept"), "app.respond-to-request",
                                         "(ss)", id, "accept");
  g_notification_add_button_with_target (notification, _ ("Decline"), "app.respond-to-request",
                                         "(ss)", id, "decline");
  inf_notification_send (self->application, notification_id, notification);
}

static void
on_request_removed (InfHostModel *model, InfRequestItem *request, gpointer user_data)
{
  InfHostNotifications *self = user_data;
  g_autofree char *notification_id = make_notification_id (request);

  inf_notification_withdraw (self->application, notification_id);
}

static void
on_lease_ended (InfHostModel *model, InfLeaseItem *lease, gpointer user_data)
{
  InfHostNotifications *self = user_data;
  g_autofree char *earned = inf_ui_format_credits (inf_item_get_integer (lease, "earned"));
  g_autofree char *body = NULL;
  g_autoptr (GNotification) notification = NULL;

  if (!g_settings_get_boolean (self->settings, "notify-jobs"))
    return;
  notification = g_notification_new (_ ("Hosted job ended"));
  /* Translators: program name, submitter name, amount of credits */
  body = g_strdup_printf (_ ("Running %s for %s earned you %s credits."),
                          inf_item_get_string (lease, "name"),
                          inf_item_get_string (lease, "submitter-name"), earned);
  g_notification_set_body (notification, body);
  g_notification_set_default_action (notification, "app.activate");
  inf_notification_send (self->application, "job", notification);
}

static void
inf_host_notifications_dispose (GObject *object)
{
  InfHostNotifications *self = INF_HOST_NOTIFICATIONS (object);

  if (self->model)
    g_signal_handlers_disconnect_by_data (self->model, self);
  g_clear_object (&self->model);
  g_clear_object (&self->settings);
  G_OBJECT_CLASS (inf_host_notifications_parent_class)->dispose (object);
}

static void
inf_host_notifications_class_init (InfHostNotificationsClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_host_notifications_dispose;
}

static void
inf_host_notifications_init (InfHostNotifications *self)
{
}

/**
 * inf_host_notifications_new:
 *
 * Starts sending notifications until the returned object is destroyed. @application must outlive
 * it.
 */
InfHostNotifications *
inf_host_notifications_new (GApplication *application, InfHostModel *model, GSettings *settings)
{
  InfHostNotifications *self = g_object_new (INF_TYPE_HOST_NOTIFICATIONS, NULL);

  self->application = application;
  self->model = g_object_ref (model);
  self->settings = g_object_ref (settings);
  g_signal_connect (model, "request-added", G_CALLBACK (on_request_added), self);
  g_signal_connect (model, "request-removed", G_CALLBACK (on_request_removed), self);
  g_signal_connect (model, "lease-ended", G_CALLBACK (on_lease_ended), self);
  return self;
}
