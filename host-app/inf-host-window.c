#include "host-app/inf-host-window.h"

#include "host-app/history/inf-host-history.h"
#include "host-app/jobs/inf-lease-item.h"
#include "host-app/overview/inf-host-overview.h"
#include "host-app/sharing/inf-host-sharing.h"
#include "widgets/app/inf-leave-dialog.h"
#include "widgets/chat/inf-chat-page.h"
#include "widgets/files/inf-files-page.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/peers/inf-peers-page.h"

#include <glib/gi18n.h>

#define HOUR_S 3600

/* The host app's pages and their actions. */
struct _InfHostWindow
{
  InfMainWindow parent_instance;

  InfHostModel *model;
  InfHostOverview *overview;
  InfHostHistory *history;
  InfPeersPage *peers;
  InfFilesPage *files;
  InfChatPage *chat;
  InfHostSharing *sharing;
  InfPeerList *peer_list;
};

G_DEFINE_FINAL_TYPE (InfHostWindow, inf_host_window, INF_TYPE_MAIN_WINDOW)

static void
disconnect (gpointer window, const char *mode)
{
  InfHostModel *model = INF_HOST_WINDOW (window)->model;

  inf_host_model_call (model, inf_service_get_node (inf_host_model_get_service (model)),
                       "Disconnect", g_variant_new ("(s)", mode));
}

/* Calls @leave. If jobs are running, first lets the owner choose to finish or stop them. */
static void
confirm_if_jobs_running (InfHostWindow *self, const char *heading, InfLeaveFunc leave)
{
  guint n_running = self->model->n_leases;
  g_autofree char *body = g_strdup_printf (
      ngettext ("%u job is running on this node. If you stop it now, its submitter will have to "
                "restart it. You keep the credits earned so far.",
                "%u jobs are running on this node. If you stop them now, their submitters will "
                "have to restart them. You keep the credits earned so far.",
                n_running),
      n_running);

  if (n_running)
    inf_leave_confirm (GTK_WINDOW (self), heading, body, leave);
  else
    leave (self, "");
}

static void
do_connect (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfHostModel *model = INF_HOST_WINDOW (user_data)->model;

  inf_host_model_call (model, inf_service_get_node (inf_host_model_get_service (model)), "Connect",
                       NULL);
}

static void
do_disconnect (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  confirm_if_jobs_running (user_data, _ ("Disconnect While Jobs Are Running?"), disconnect);
}

static void
do_pause (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  const char *until = g_variant_get_string (parameter, NULL);
  gboolean is_hour = g_str_equal (until, "hour");

  inf_host_model_call (
      INF_HOST_WINDOW (user_data)->model,
      inf_service_get_host (inf_host_model_get_service (INF_HOST_WINDOW (user_data)->model)),
      "Pause", g_variant_new ("(sus)", is_hour ? "time" : until, is_hour ? HOUR_S : 0, ""));
}

static void
do_resume (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfHostModel *model = INF_HOST_WINDOW (user_data)->model;

  inf_host_model_call (model, inf_service_get_host (inf_host_model_get_service (model)), "Resume",
                       NULL);
}

static void
on_stop_confirmed (GObject *dialog, const char *response, InfHostWindow *self)
{
  inf_host_model_call (self->model, inf_service_get_host (inf_host_model_get_service (self->model)),
                       "StopLease", g_variant_new ("(s)", g_object_get_data (dialog, "lease")));
}

static void
do_stop_lease (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfHostWindow *self = user_data;
  InfLeaseItem *lease
      = inf_keyed_list_find (self->model->leases, g_variant_get_string (parameter, NULL));

  if (!lease)
    return;
  /* Translators: %s is the name of a program */
  g_autofree char *heading = g_strdup_printf (_ ("Stop %s?"), lease->name);
  g_autofree char *body
      = lease->view.is_array
            ? g_strdup (_ ("The job’s remaining tasks will be left to other nodes. "
                           "You keep the credits earned so far."))
            : g_strdup_printf (
                /* Translators: submitter name, duration */
                _ ("The job will stop on all of its nodes, and %s will lose up to %s of work. You "
                   "keep the "
                   "credits earned so far."),
                lease->view.submitter_name, lease->duration_text);
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      GTK_WINDOW (self), heading, body, _ ("_Stop Job"), ADW_RESPONSE_DESTRUCTIVE);

  g_object_set_data_full (G_OBJECT (dialog), "lease", g_strdup (lease->view.id), g_free);
  g_signal_connect_object (dialog, "response::confirm", G_CALLBACK (on_stop_confirmed), self, 0);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
sign_out (gpointer window, const char *mode)
{
  InfHostModel *model = INF_HOST_WINDOW (window)->model;

  inf_host_model_call (model, inf_service_get_identity (inf_host_model_get_service (model)), "Lock",
                       g_variant_new ("(s)", mode));
}

static void
do_sign_out (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  confirm_if_jobs_running (user_data, _ ("Sign Out While Jobs Are Running?"), sign_out);
}

/* Focuses the search entry of the visible page, or of the Grid page if it has none. */
static void
do_search (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfHostWindow *self = user_data;
  const char *page = inf_main_window_get_page (user_data);

  if (g_str_equal (page, "history"))
    inf_host_history_search (self->history);
  else if (g_str_equal (page, "files"))
    inf_files_page_search (self->files);
  else
    {
      inf_main_window_show_page (user_data, "grid");
      inf_peers_page_search (self->peers);
    }
}

static const GActionEntry page_actions[] = {
  { "search", do_search },
};

static const GActionEntry conditional_actions[] = {
  { "connect", do_connect }, { "disconnect", do_disconnect },      { "pause", do_pause, "s" },
  { "resume", do_resume },   { "stop-lease", do_stop_lease, "s" }, { "sign-out", do_sign_out },
};

static void
update_actions (InfHostWindow *self)
{
  InfMainWindow *window = INF_MAIN_WINDOW (self);
  gboolean is_ready = inf_main_window_is_ready (window);
  gboolean is_connected = self->model->is_connected;

  inf_main_window_enable_action (window, "connect", is_ready && !is_connected);
  inf_main_window_enable_action (window, "disconnect", is_ready && is_connected);
  inf_main_window_enable_action (window, "pause", is_ready && is_connected);
  inf_main_window_enable_action (window, "resume", is_ready && self->model->is_snoozed);
  inf_main_window_enable_action (window, "stop-lease", is_ready && self->model->n_leases > 0);
}

static void
inf_host_window_dispose (GObject *object)
{
  InfHostWindow *self = INF_HOST_WINDOW (object);

  if (self->model)
    g_signal_handlers_disconnect_by_data (self->model, self);
  g_clear_object (&self->model);
  g_clear_object (&self->peer_list);
  G_OBJECT_CLASS (inf_host_window_parent_class)->dispose (object);
}

static void
inf_host_window_class_init (InfHostWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_host_window_dispose;
  g_type_ensure (INF_TYPE_HOST_HISTORY);
  g_type_ensure (INF_TYPE_HOST_OVERVIEW);
  g_type_ensure (INF_TYPE_HOST_SHARING);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostWindow, overview);
  gtk_widget_class_bind_template_child (widget_class, InfHostWindow, history);
  gtk_widget_class_bind_template_child (widget_class, InfHostWindow, peers);
  gtk_widget_class_bind_template_child (widget_class, InfHostWindow, chat);
  gtk_widget_class_bind_template_child (widget_class, InfHostWindow, files);
  gtk_widget_class_bind_template_child (widget_class, InfHostWindow, sharing);
}

static void
inf_host_window_init (InfHostWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_main_window_add_page_actions (INF_MAIN_WINDOW (self), page_actions,
                                    G_N_ELEMENTS (page_actions));
  g_action_map_add_action_entries (G_ACTION_MAP (self), conditional_actions,
                                   G_N_ELEMENTS (conditional_actions), self);
  g_object_bind_property (self, "narrow", self->peers, "is-narrow", G_BINDING_DEFAULT);
}

/**
 * inf_host_window_new:
 *
 * Returns: (transfer none): a new window that is not yet presented
 */
InfHostWindow *
inf_host_window_new (GtkApplication *application, InfHostModel *model, GSettings *settings)
{
  InfHostWindow *self = g_object_new (INF_TYPE_HOST_WINDOW, "application", application, NULL);

  self->model = g_object_ref (model);
  inf_host_history_set_model (self->history, model);
  inf_host_sharing_set_model (self->sharing, model);
  self->peer_list = g_object_new (INF_TYPE_PEER_LIST, NULL);
  inf_peer_list_follow (self->peer_list, inf_host_model_get_service (model));
  inf_host_overview_set_model (self->overview, model, self->peer_list);
  inf_peers_page_set_list (self->peers, self->peer_list);
  inf_files_page_set_service (self->files, inf_host_model_get_service (model));
  inf_chat_page_set_list (self->chat, inf_host_model_get_rooms (model));
  g_signal_connect_swapped (model, "changed", G_CALLBACK (update_actions), self);
  g_signal_connect_swapped (model, "failed", G_CALLBACK (inf_main_window_show_toast), self);
  g_signal_connect (self, "notify::ready", G_CALLBACK (update_actions), NULL);
  inf_main_window_start (INF_MAIN_WINDOW (self), inf_host_model_get_service (model), settings);
  update_actions (self);
  return self;
}
