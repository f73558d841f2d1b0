#include "client-app/jobs/inf-job-page.h"

#include "client-app/jobs/inf-array-panel.h"
#include "client-app/jobs/inf-client-log.h"
#include "client-app/jobs/inf-delivery-dialog.h"
#include "client-app/jobs/inf-details.h"
#include "client-app/jobs/inf-gallery.h"
#include "client-app/jobs/inf-node-card.h"
#include "client-app/jobs/inf-result-download.h"
#include "client-app/jobs/inf-result-panel.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-property.h"

#include <glib/gi18n.h>

/* More nodes are shown on request. */
#define MAX_CARDS 12

/* A running job changes once a second, which updates the elapsed time without this timeout. */
#define CLOCK_INTERVAL_MS 1200

/**
 * InfJobPage:
 *
 * The page of one job. Its template binds to the job, an #InfJobDetails, an #InfJobResult and an
 * #InfResultDownload. The `job.*` actions belong to its parent.
 */
struct _InfJobPage
{
  AdwBin parent_instance;

  InfClientModel *model;
  InfJobItem *job;
  InfClientLog *log_reader; /* NULL while infinityd is not running */
  guint clock_id;

  InfJobDetails *details;
  InfJobResult *result;
  InfResultDownload *download;
  GtkButton *back;
  GtkLabel *name;
  GtkSliceListModel *nodes;
  GtkOrientable *states;
  GtkOrientable *buttons;
  GtkFlowBox *cards;
  GtkWidget *all_nodes;
  AdwBin *tasks;
  InfLogView *log;
  GtkLabel *banners;
  GtkWidget *state; /* the progress or the outcome */
  GtkWidget *gallery;
};

G_DEFINE_FINAL_TYPE (InfJobPage, inf_job_page, ADW_TYPE_BIN)

/* A sweep that needs no attention leads with its plot. Otherwise the state comes first, and then
 * the results, unless the tasks have a plot, or an error to read. */
static void
arrange (InfJobPage *self)
{
  const InfJobView *job = &self->job->view;
  const InfArrayView *counts = inf_job_view_get_tasks (job);
  GtkWidget *tasks = GTK_WIDGET (self->tasks);
  GtkWidget *panel = adw_bin_get_child (self->tasks);
  gboolean has_plot = panel && inf_array_panel_has_plot (INF_ARRAY_PANEL (panel));
  gboolean is_fine = job->state == INF_JOB_DONE && job->delivery == INF_DELIVERY_COMPLETE
                     && job->remedy.code == INF_REMEDY_NONE;
  GtkWidget *order[] = { self->state, self->gallery, tasks };

  if (has_plot || (counts && counts->n_failed > 0))
    {
      order[1] = tasks;
      order[2] = self->gallery;
    }
  if (has_plot && is_fine)
    {
      order[0] = tasks;
      order[1] = self->state;
    }
  for (guint i = 0; i < G_N_ELEMENTS (order); i++)
    gtk_box_reorder_child_after (GTK_BOX (gtk_widget_get_parent (tasks)), order[i],
                                 i > 0 ? order[i - 1] : NULL);
}

static void
add_tasks (InfJobPage *self)
{
  GtkWidget *panel = inf_array_panel_new (inf_client_model_get_service (self->model), self->job);

  g_signal_connect_object (panel, "loaded", G_CALLBACK (arrange), self, G_CONNECT_SWAPPED);
  adw_bin_set_child (self->tasks, panel);
}

static gboolean
update_details (gpointer user_data)
{
  InfJobPage *self = user_data;
  const InfArrayView *tasks = inf_job_view_get_tasks (&self->job->view);
  gboolean has_tasks = tasks && tasks->n_tasks > 0 && !self->job->is_removed;
  gboolean is_narrow = gtk_widget_has_css_class (GTK_WIDGET (self), "narrow");

  gtk_widget_set_visible (GTK_WIDGET (self->tasks), has_tasks);
  if (has_tasks && !adw_bin_get_child (self->tasks))
    add_tasks (self);
  if (has_tasks)
    inf_array_panel_set_narrow (INF_ARRAY_PANEL (adw_bin_get_child (self->tasks)), is_narrow);
  inf_job_details_update (self->details, self->job, g_get_real_time ());
  /* A narrow header bar has no space for the name. */
  gtk_label_set_text (self->name, is_narrow ? self->job->view.name : self->job->tag);
  arrange (self);
  if (gtk_widget_get_mapped (GTK_WIDGET (self)))
    inf_job_result_poll (self->result);
  g_clear_handle_id (&self->clock_id, g_source_remove);
  if (gtk_widget_get_mapped (GTK_WIDGET (self)) && self->job->is_active)
    self->clock_id = g_timeout_add (CLOCK_INTERVAL_MS, update_details, self);
  return G_SOURCE_REMOVE;
}

static void
load_outcome (InfJobPage *self)
{
  inf_job_result_load (self->result, self->model, self->job);
}

static void
on_service_state (InfJobPage *self)
{
  InfService *service = inf_client_model_get_service (self->model);

  g_clear_pointer (&self->log_reader, inf_client_log_free);
  if (inf_service_get_state (service) != INF_SERVICE_UP)
    return;
  if (!self->job->is_removed)
    self->log_reader = inf_client_log_new (service, self->job->view.id, self->job->view.log_bytes,
                                           self->log, self->banners);
  load_outcome (self);
}

static void
on_result_changed (InfJobPage *self)
{
  GtkWidget *widget = GTK_WIDGET (self);
  gboolean exists = *self->result->view.name != '\0';

  gtk_widget_action_set_enabled (widget, "result.download", self->result->has_files);
  gtk_widget_action_set_enabled (widget, "result.open-folder", exists);
}

static void
on_nodes_changed (InfJobPage *self)
{
  guint n_nodes = g_list_model_get_n_items (inf_job_item_get_nodes (self->job));
  GtkWidget *nodes = gtk_widget_get_parent (GTK_WIDGET (self->cards));
  GtkWidget *output = gtk_widget_get_parent (GTK_WIDGET (self->log));
  GtkBox *page = GTK_BOX (gtk_widget_get_parent (output));
  g_autofree char *label
      = g_strdup_printf (ngettext ("Show %u _Node", "Show All %u _Nodes", n_nodes), n_nodes);

  gtk_button_set_label (GTK_BUTTON (self->all_nodes), label);
  gtk_widget_set_visible (self->all_nodes, n_nodes > gtk_slice_list_model_get_size (self->nodes));
  gtk_widget_set_visible (nodes, n_nodes > 0);
  /* A second row of cards would push the output out of the window. */
  if (n_nodes > gtk_flow_box_get_max_children_per_line (self->cards))
    gtk_box_reorder_child_after (page, nodes, output);
  else
    gtk_box_reorder_child_after (page, output, nodes);
}

static void
show_all_nodes (InfJobPage *self)
{
  gtk_slice_list_model_set_size (self->nodes, G_MAXINT);
  on_nodes_changed (self);
}

static GtkWindow *
get_window (GtkWidget *widget)
{
  return GTK_WINDOW (gtk_widget_get_root (widget));
}

static gboolean
has_link (const GPtrArray *outputs, const char *name)
{
  for (guint i = 0; i < outputs->len; i++)
    {
      const InfOutputFileView *output = outputs->pdata[i];

      if (g_str_equal (output->name, name))
        return !*output->sha256;
    }
  return FALSE;
}

/* Without a parameter, downloads the only file, or all files. */
static void
activate_download (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfJobPage *self = INF_JOB_PAGE (widget);
  const GPtrArray *outputs = self->result->view.outputs;
  const char *file = NULL;

  if (parameter)
    g_variant_get (parameter, "(&s)", &file);
  else if (outputs->len == 1)
    file = ((const InfOutputFileView *)outputs->pdata[0])->name;
  /* Naming a link would enable it. It is saved with the other files instead. */
  if (file && has_link (outputs, file))
    file = NULL;
  inf_result_download_export (self->download, get_window (widget), self->model,
                              self->result->view.name, file);
}

static void
activate_deliver (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfJobPage *self = INF_JOB_PAGE (widget);

  inf_delivery_dialog_begin (get_window (widget), self->model, self->job->view.name);
}

static void
on_declined (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_results1_call_decline_finish (INF_DBUS_RESULTS1 (proxy), result, &error))
    inf_client_model_show_error (model, error);
}

static void
activate_decline (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfJobPage *self = INF_JOB_PAGE (widget);
  InfDBusResults1 *results = inf_service_get_results (inf_client_model_get_service (self->model));

  if (results)
    inf_dbus_results1_call_decline (results, self->job->view.name,
                                    inf_client_model_get_cancellable (self->model), on_declined,
                                    g_object_ref (self->model));
}

static void
on_folder_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (!g_app_info_launch_default_for_uri_finish (result, &error))
    inf_client_model_show_error (model, error);
}

static void
activate_open_folder (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfJobPage *self = INF_JOB_PAGE (widget);
  const char *copy = self->job->view.copied_to;
  g_autoptr (GFile) folder = g_file_new_for_path (*copy ? copy : self->result->view.directory);
  g_autofree char *uri = g_file_get_uri (folder);

  g_app_info_launch_default_for_uri_async (uri, NULL, NULL, on_folder_opened,
                                           g_object_ref (self->model));
}

static void
inf_job_page_map (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_job_page_parent_class)->map (widget);
  update_details (widget);
}

static void
inf_job_page_unmap (GtkWidget *widget)
{
  g_clear_handle_id (&INF_JOB_PAGE (widget)->clock_id, g_source_remove);
  GTK_WIDGET_CLASS (inf_job_page_parent_class)->unmap (widget);
}

static void
inf_job_page_dispose (GObject *object)
{
  InfJobPage *self = INF_JOB_PAGE (object);

  g_clear_pointer (&self->log_reader, inf_client_log_free);
  g_clear_object (&self->model);
  g_clear_object (&self->job);
  G_OBJECT_CLASS (inf_job_page_parent_class)->dispose (object);
}

static void
inf_job_page_class_init (InfJobPageClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_job_page_dispose;
  widget_class->map = inf_job_page_map;
  widget_class->unmap = inf_job_page_unmap;
  inf_property_install_object (klass, "job", INF_TYPE_JOB_ITEM, offsetof (InfJobPage, job));

  g_type_ensure (INF_TYPE_RESULT_DOWNLOAD);
  g_type_ensure (INF_TYPE_JOB_DETAILS);
  g_type_ensure (INF_TYPE_JOB_RESULT);
  g_type_ensure (INF_TYPE_GALLERY);
  g_type_ensure (INF_TYPE_LOG_VIEW);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-job-page.ui");
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, details);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, result);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, download);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, back);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, name);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, nodes);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, states);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, buttons);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, cards);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, all_nodes);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, tasks);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, log);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, banners);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, gallery);
  gtk_widget_class_bind_template_child (widget_class, InfJobPage, state);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, on_result_changed);
  gtk_widget_class_bind_template_callback (widget_class, show_all_nodes);
  gtk_widget_class_bind_template_callback (widget_class, inf_result_download_cancel);

  gtk_widget_class_install_action (widget_class, "result.download-file", "(s)", activate_download);
  gtk_widget_class_install_action (widget_class, "result.download", NULL, activate_download);
  gtk_widget_class_install_action (widget_class, "result.deliver", NULL, activate_deliver);
  gtk_widget_class_install_action (widget_class, "result.decline", NULL, activate_decline);
  gtk_widget_class_install_action (widget_class, "result.open-folder", NULL, activate_open_folder);
}

static void
inf_job_page_init (InfJobPage *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_log_view_set_empty (self->log, _ ("No Output"), NULL);
  inf_gallery_set_result (INF_GALLERY (self->gallery), self->result);
  gtk_slice_list_model_set_size (self->nodes, MAX_CARDS);
  gtk_flow_box_bind_model (self->cards, G_LIST_MODEL (self->nodes), inf_node_card_new, NULL, NULL);
  on_result_changed (self);
}

InfJobPage *
inf_job_page_new (InfClientModel *model, InfJobItem *job)
{
  InfJobPage *self = g_object_new (INF_TYPE_JOB_PAGE, "job", job, NULL);
  GListModel *nodes = inf_job_item_get_nodes (job);

  self->model = g_object_ref (model);
  gtk_slice_list_model_set_model (self->nodes, nodes);
  g_signal_connect_object (nodes, "items-changed", G_CALLBACK (on_nodes_changed), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (job, "changed", G_CALLBACK (update_details), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (job, "notify::active", G_CALLBACK (load_outcome), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (job, "notify::result", G_CALLBACK (load_outcome), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (inf_client_model_get_service (model), "notify::state",
                           G_CALLBACK (on_service_state), self, G_CONNECT_SWAPPED);
  on_nodes_changed (self);
  update_details (self);
  on_service_state (self);
  return self;
}

InfJobItem *
inf_job_page_get_job (InfJobPage *self)
{
  return self->job;
}

/* Returns (transfer none) the page's #InfJobDetails. */
GObject *
inf_job_page_get_details (InfJobPage *self)
{
  return G_OBJECT (self->details);
}

/* Focuses the search entry of the job's output. */
void
inf_job_page_search (InfJobPage *self)
{
  inf_log_view_search (self->log);
}

void
inf_job_page_set_narrow (InfJobPage *self, gboolean is_narrow)
{
  GtkOrientation orientation = is_narrow ? GTK_ORIENTATION_VERTICAL : GTK_ORIENTATION_HORIZONTAL;

  gtk_orientable_set_orientation (self->states, orientation);
  gtk_orientable_set_orientation (self->buttons, orientation);
  gtk_flow_box_set_min_children_per_line (self->cards, is_narrow ? 1 : 2);
  if (is_narrow)
    gtk_widget_add_css_class (GTK_WIDGET (self), "narrow");
  else
    gtk_widget_remove_css_class (GTK_WIDGET (self), "narrow");
  update_details (self);
}

/* Makes the back button say that it leads to a project's table. */
void
inf_job_page_return_to_table (InfJobPage *self)
{
  adw_button_content_set_label (ADW_BUTTON_CONTENT (gtk_button_get_child (self->back)),
                                _ ("Table"));
  gtk_widget_set_tooltip_text (GTK_WIDGET (self->back), _ ("Back to Table"));
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->back), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Table"), -1);
}
