#include "client-app/inf-client-notifications.h"

#include "widgets/inf-notification.h"

#include <glib/gi18n.h>

/**
 * InfClientNotifications:
 *
 * Sends a desktop notification when a job ends. Activating it opens the job's page. Holds the
 * application while jobs are active, so that notifications are sent even after the window is
 * closed.
 */
struct _InfClientNotifications
{
  GObject parent_instance;

  GApplication *application; /* unowned; outlives this object */
  InfClientModel *model;
  GSettings *settings;
  gboolean is_holding;
};

G_DEFINE_FINAL_TYPE (InfClientNotifications, inf_client_notifications, G_TYPE_OBJECT)

static void
update_hold (InfClientNotifications *self)
{
  gboolean wants = inf_job_list_get_n_active (inf_client_model_get_jobs (self->model)) > 0
                   && g_settings_get_boolean (self->settings, "notify-jobs");

  if (wants == self->is_holding)
    return;
  self->is_holding = wants;
  if (wants)
    g_application_hold (self->application);
  else
    g_application_release (self->application);
}

/* Cancelled jobs get no notification, because the user requested the cancellation. */
static void
on_job_ended (InfJobList *jobs, InfJobItem *job, gpointer user_data)
{
  InfClientNotifications *self = user_data;
  const char *name = job->view.name;
  gboolean is_done = job->view.state == INF_JOB_DONE;
  /* Translators: %s is a job name */
  g_autofree char *title = g_strdup_printf (is_done ? _ ("%s finished") : _ ("%s failed"), name);
  g_autofree char *body = is_done ? g_strdup (job->status) : inf_job_item_format_reason (job);
  g_autofree char *notification_id = g_strconcat ("job-", job->view.id, NULL);
  g_autoptr (GNotification) notification = g_notification_new (title);

  update_hold (self);
  if (!g_settings_get_boolean (self->settings, "notify-jobs")
      || job->view.state == INF_JOB_CANCELLED)
    return;
  g_notification_set_body (notification, body);
  g_notification_set_default_action_and_target (notification, "app.show-job", "s", job->view.id);
  inf_notification_send (self->application, notification_id, notification);
}

static void
inf_client_notifications_dispose (GObject *object)
{
  InfClientNotifications *self = INF_CLIENT_NOTIFICATIONS (object);

  if (self->model)
    g_signal_handlers_disconnect_by_data (inf_client_model_get_jobs (self->model), self);
  if (self->settings)
    g_signal_handlers_disconnect_by_data (self->settings, self);
  if (self->is_holding)
    g_application_release (self->application);
  self->is_holding = FALSE;
  g_clear_object (&self->model);
  g_clear_object (&self->settings);
  G_OBJECT_CLASS (inf_client_notifications_parent_class)->dispose (object);
}

static void
inf_client_notifications_class_init (InfClientNotificationsClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_client_notifications_dispose;
}

static void
inf_client_notifications_init (InfClientNotifications *self)
{
}

/**
 * inf_client_notifications_new:
 *
 * Starts sending notifications until the returned object is destroyed. @application must outlive
 * it.
 */
InfClientNotifications *
inf_client_notifications_new (GApplication *application, InfClientModel *model, GSettings *settings)
{
  InfClientNotifications *self = g_object_new (INF_TYPE_CLIENT_NOTIFICATIONS, NULL);
  InfJobList *jobs = inf_client_model_get_jobs (model);

  self->application = application;
  self->model = g_object_ref (model);
  self->settings = g_object_ref (settings);
  g_signal_connect (jobs, "job-ended", G_CALLBACK (on_job_ended), self);
  g_signal_connect_swapped (jobs, "job-changed", G_CALLBACK (update_hold), self);
  g_signal_connect_swapped (jobs, "loaded", G_CALLBACK (update_hold), self);
  g_signal_connect_swapped (settings, "changed::notify-jobs", G_CALLBACK (update_hold), self);
  update_hold (self);
  return self;
}
