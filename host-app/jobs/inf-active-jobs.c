#include "host-app/jobs/inf-active-jobs.h"

#include "host-app/jobs/inf-lease-row.h"
#include "host-app/jobs/inf-lease-window.h"

/* The running jobs, for the Overview and Jobs pages. */
struct _InfActiveJobs
{
  GtkBox parent_instance;

  InfHostModel *model; /* owned by the page */
  GtkListBox *leases;
};

G_DEFINE_FINAL_TYPE (InfActiveJobs, inf_active_jobs, GTK_TYPE_BOX)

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
  gtk_list_box_bind_model (self->leases, leases, inf_lease_row_new, NULL, NULL);
}
