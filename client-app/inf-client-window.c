#include "client-app/inf-client-window.h"

#include "client-app/credits/inf-client-credits.h"
#include "client-app/jobs/inf-client-jobs.h"
#include "client-app/submit/inf-client-submit.h"
#include "widgets/chat/inf-chat-page.h"
#include "widgets/files/inf-files-page.h"
#include "widgets/peers/inf-peers-page.h"

/* The client app's pages and their actions. */
struct _InfClientWindow
{
  InfMainWindow parent_instance;

  InfClientModel *model;
  InfClientSubmit *submit;
  InfClientJobs *jobs;
  InfClientCredits *credits;
  InfFilesPage *files;
  InfPeersPage *peers;
  InfChatPage *chat;
  InfPeerList *peer_list;
};

G_DEFINE_FINAL_TYPE (InfClientWindow, inf_client_window, INF_TYPE_MAIN_WINDOW)

static void
on_narrow (InfClientWindow *self)
{
  gboolean is_narrow = inf_main_window_is_narrow (INF_MAIN_WINDOW (self));

  inf_client_jobs_set_narrow (self->jobs, is_narrow);
  g_object_set (self->peers, "is-narrow", is_narrow, NULL);
}

static void
on_page_activated (InfClientWindow *self, const char *page)
{
  if (g_str_equal (page, "jobs"))
    gtk_widget_activate_action (GTK_WIDGET (self->jobs), "jobs.back", NULL);
}

static void
do_show_job (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_client_window_show_job (user_data, g_variant_get_string (parameter, NULL));
}

static void
do_submit_again (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (parameter, NULL);

  inf_main_window_show_page (user_data, "submit");
  if (spec)
    inf_client_submit_load_spec (INF_CLIENT_WINDOW (user_data)->submit, spec);
}

static void
do_run (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  if (g_str_equal (inf_main_window_get_page (user_data), "submit"))
    inf_client_submit_run (INF_CLIENT_WINDOW (user_data)->submit);
}

static void
do_open_job_file (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_main_window_show_page (user_data, "submit");
  inf_client_submit_choose_job_file (INF_CLIENT_WINDOW (user_data)->submit);
}

static void
do_save_job_file (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  inf_client_submit_save_job_file (INF_CLIENT_WINDOW (user_data)->submit);
}

/* Focuses the search entry of the visible page, or of the Jobs page if it has none. */
static void
do_search (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfClientWindow *self = user_data;
  const char *page = inf_main_window_get_page (user_data);

  if (g_str_equal (page, "credits"))
    inf_client_credits_search (self->credits);
  else if (g_str_equal (page, "files"))
    inf_files_page_search (self->files);
  else if (g_str_equal (page, "grid"))
    inf_peers_page_search (self->peers);
  else
    {
      inf_main_window_show_page (user_data, "jobs");
      inf_client_jobs_search (self->jobs);
    }
}

static const GActionEntry page_actions[] = {
  { "open-job-file", do_open_job_file },
  { "save-job-file", do_save_job_file },
  { "search", do_search },
  { "show-job", do_show_job, "s" },
  { "submit-again", do_submit_again, "a{sv}" },
};

static const GActionEntry conditional_actions[] = {
  { "run", do_run },
};

static void
update_actions (InfClientWindow *self)
{
  InfMainWindow *window = INF_MAIN_WINDOW (self);

  inf_main_window_enable_action (
      window, "run", inf_main_window_is_ready (window) && inf_client_submit_can_run (self->submit));
}

static void
inf_client_window_dispose (GObject *object)
{
  InfClientWindow *self = INF_CLIENT_WINDOW (object);

  if (self->model)
    g_signal_handlers_disconnect_by_data (self->model, self);
  g_clear_object (&self->model);
  g_clear_object (&self->peer_list);
  G_OBJECT_CLASS (inf_client_window_parent_class)->dispose (object);
}

static void
inf_client_window_class_init (InfClientWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_client_window_dispose;
  g_type_ensure (INF_TYPE_CLIENT_CREDITS);
  g_type_ensure (INF_TYPE_CLIENT_JOBS);
  g_type_ensure (INF_TYPE_CLIENT_SUBMIT);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-client-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfClientWindow, submit);
  gtk_widget_class_bind_template_child (widget_class, InfClientWindow, jobs);
  gtk_widget_class_bind_template_child (widget_class, InfClientWindow, credits);
  gtk_widget_class_bind_template_child (widget_class, InfClientWindow, files);
  gtk_widget_class_bind_template_child (widget_class, InfClientWindow, peers);
  gtk_widget_class_bind_template_child (widget_class, InfClientWindow, chat);
}

static void
inf_client_window_init (InfClientWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_main_window_add_page_actions (INF_MAIN_WINDOW (self), page_actions,
                                    G_N_ELEMENTS (page_actions));
  g_action_map_add_action_entries (G_ACTION_MAP (self), conditional_actions,
                                   G_N_ELEMENTS (conditional_actions), self);
  g_signal_connect (self, "notify::narrow", G_CALLBACK (on_narrow), NULL);
  g_signal_connect (self, "page-activated", G_CALLBACK (on_page_activated), NULL);
}

/**
 * inf_client_window_new:
 * @application: (nullable): %NULL in tests
 *
 * Returns: (transfer none): a new window that is not yet presented
 */
InfClientWindow *
inf_client_window_new (GtkApplication *application, InfClientModel *model, GSettings *settings)
{
  InfClientWindow *self = g_object_new (INF_TYPE_CLIENT_WINDOW, "application", application, NULL);

  self->model = g_object_ref (model);
  inf_client_submit_set_model (self->submit, model, settings);
  inf_client_jobs_set_model (self->jobs, model, settings);
  inf_client_credits_set_service (self->credits, inf_client_model_get_service (model));
  inf_files_page_set_service (self->files, inf_client_model_get_service (model));
  self->peer_list = g_object_new (INF_TYPE_PEER_LIST, NULL);
  inf_peer_list_follow (self->peer_list, inf_client_model_get_service (model));
  inf_peers_page_set_list (self->peers, self->peer_list);
  inf_chat_page_set_list (self->chat, inf_client_model_get_rooms (model));
  g_signal_connect_object (self->submit, "changed", G_CALLBACK (update_actions), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_swapped (model, "changed", G_CALLBACK (update_actions), self);
  g_signal_connect_swapped (model, "toast", G_CALLBACK (inf_main_window_show_toast), self);
  g_signal_connect (self, "notify::ready", G_CALLBACK (update_actions), NULL);
  inf_main_window_start (INF_MAIN_WINDOW (self), inf_client_model_get_service (model), settings);
  inf_main_window_add_node_controls (INF_MAIN_WINDOW (self));
  update_actions (self);
  return self;
}

/* @id must be a full job ID, not a prefix. */
void
inf_client_window_show_job (InfClientWindow *self, const char *id)
{
  inf_main_window_show_page (INF_MAIN_WINDOW (self), "jobs");
  inf_client_jobs_show_job (self->jobs, id);
}

/* Shows a job, and offers to raise its time limit if that is still possible. */
void
inf_client_window_extend_job (InfClientWindow *self, const char *id)
{
  inf_client_window_show_job (self, id);
  gtk_widget_activate_action (GTK_WIDGET (self->jobs), "job.extend", NULL);
}

/* Loads a job file into the New Job page without running it. */
void
inf_client_window_open_job_file (InfClientWindow *self, GFile *file)
{
  inf_main_window_show_page (INF_MAIN_WINDOW (self), "submit");
  inf_client_submit_open_job_file (self->submit, file);
}
