#include "host-app/jobs/inf-active-jobs.h"

#include "host-app/inf-request-item.h"
#include "host-app/jobs/inf-lease-row.h"
#include "host-app/jobs/inf-lease-window.h"

/* The requests that await approval and the running jobs, for the Overview and Jobs pages. */
struct _InfActiveJobs
{
  GtkBox parent_instance;

  InfHostModel *model; /* owned by the page */
  GtkListBox *requests;
  GtkListBox *leases;
};

G_DEFINE_FINAL_TYPE (InfActiveJobs, inf_active_jobs, GTK_TYPE_BOX)

static GtkWidget *
create_request_row (gpointer request, gpointer user_data)
{
  static const char *const responses[] = { "always", "decline", "accept" };
  g_autoptr (GtkBuilder) builder = gtk_builder_new ();
  g_autoptr (GError) error = NULL;

  gtk_builder_expose_object (builder, "request", request);
  if (!gtk_builder_add_from_resource (builder, "/org/infinitygrid/Host/inf-request-row.ui", &error))
    g_error ("%s", error->message);
  for (guint i = 0; i < G_N_ELEMENTS (responses); i++)
    gtk_actionable_set_action_target (
        GTK_ACTIONABLE (gtk_builder_get_object (builder, responses[i])), "(ss)",
        INF_REQUEST_ITEM (request)->view.id, responses[i]);
  return GTK_WIDGET (g_object_ref (gtk_builder_get_object (builder, "row")));
}

static void
on_lease_activated (InfActiveJobs *self, InfLeaseRow *row)
{
  g_autoptr (InfLeaseItem) item = NULL;

  g_object_get (row, "item", &item, NULL);
  inf_lease_window_show (GTK_WIDGET (self), self->model, item);
}

static void
inf_active_jobs_class_init (InfActiveJobsClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-active-jobs.ui");
  gtk_widget_class_bind_template_child (widget_class, InfActiveJobs, requests);
  gtk_widget_class_bind_template_child (widget_class, InfActiveJobs, leases);
  gtk_widget_class_bind_template_callback (widget_class, on_lease_activated);
}

static void
inf_active_jobs_init (InfActiveJobs *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
}

/* @leases are the active leases of @model, which may be filtered. */
void
inf_active_jobs_set_model (InfActiveJobs *self, InfHostModel *model, GListModel *leases)
{
  self->model = model;
  gtk_list_box_bind_model (self->requests, inf_host_model_get_requests (model), create_request_row,
                           NULL, NULL);
  gtk_list_box_bind_model (self->leases, leases, inf_lease_row_new, NULL, NULL);
  g_object_bind_property (model, "has-requests", self->requests, "visible", G_BINDING_SYNC_CREATE);
}
