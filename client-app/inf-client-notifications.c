#include "client-app/inf-client-notifications.h"

#include "widgets/inf-notification.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfClientNotifications:
 *
 * Sends a desktop notification when a job ends or nears its time limit. Activating it opens the
 * job's page. Holds the application while jobs are active, so that notifications are sent even
 * after the window is closed.
 */
struct _InfClientNotifications
{
  GObject parent_instance;

  GApplication *application; /* unowned; outlives this object */
  InfClientModel *model;
  GSettings *settings;
  gboolean is_holding;
  GHashTable *warned; /* the ids of the jobs that have a time limit notification */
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

static void
on_job_changed (InfJobList *jobs, InfJobItem *job, gpointer user_data)
{
  InfClientNotifications *self = user_data;
  const InfJobView *view = &job->view;
  gboolean wants = job->is_active && view->is_near_time_limit
                   && g_settings_get_boolean (self->settings, "notify-jobs");

  update_hold (self);
  if (wants == g_hash_table_contains (self->warned, view->id))
    return;
  g_autofree char *notification_id = g_strconcat ("time-limit-", view->id, NULL);
  if (!wants)
    {
      g_hash_table_remove (self->warned, view->id);
      inf_notification_withdraw (self->application, notification_id);
      return;
    }
  /* Translators: %s is a job name */
  g_autofree char *title = g_strdup_printf (_ ("%s is near its time limit"), view->name);
  g_autofree char *limit = inf_ui_format_duration ((gint64)MIN (view->time_limit_us, G_MAXINT64));
  /* Translators: %s is a duration */
  g_autofree char *body
      = g_strdup_printf (_ ("The job will be stopped when it has run for %s."), limit);
  g_autoptr (GNotification) notification = g_notification_new (title);
  g_hash_table_add (self->warned, g_strdup (view->id));
  g_notification_set_body (notification, body);
  g_notification_set_default_action_and_target (notification, "app.show-job", "s", view->id);
  g_notification_add_button_with_target (notification, _ ("Extend…"), "app.extend-job", "s",
                                         view->id);
  inf_notification_send (self->application, notification_id, notification);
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
  g_clear_pointer (&self->warned, g_hash_table_unref);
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
  self->warned = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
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
  g_signal_connect (jobs, "job-changed", G_CALLBACK (on_job_changed), self);
  g_signal_connect_swapped (jobs, "loaded", G_CALLBACK (update_hold), self);
  g_signal_connect_swapped (settings, "changed::notify-jobs", G_CALLBACK (update_hold), self);
  update_hold (self);
  return self;
}
