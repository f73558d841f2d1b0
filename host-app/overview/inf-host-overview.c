#include "host-app/overview/inf-host-overview.h"

#include "host-app/inf-host-status.h"
#include "host-app/inf-usage.h"
#include "host-app/jobs/inf-active-jobs.h"
#include "widgets/app/inf-login-start.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-property.h"
#include "widgets/inf-ui-format.h"
#include "widgets/peers/inf-peer-graph.h"

#include <glib/gi18n.h>

/* The host's state and price, what jobs use and earn, the active jobs, and the grid. */
struct _InfHostOverview
{
  AdwBin parent_instance;

  InfHostModel *model;
  InfUsage *usage;
  GtkWidget *pause;
  GtkWidget *cpu;
  GtkWidget *memory;
  GtkWidget *earned;
  InfActiveJobs *jobs;
  InfPeerGraph *graph;
};

G_DEFINE_FINAL_TYPE (InfHostOverview, inf_host_overview, ADW_TYPE_BIN)

static GtkOrientation
get_orientation (InfHostOverview *self, gboolean is_narrow)
{
  return is_narrow ? GTK_ORIENTATION_VERTICAL : GTK_ORIENTATION_HORIZONTAL;
}

static char *
format_percent (InfHostOverview *self, double percent)
{
  return percent < 0 ? g_strdup ("—") : inf_ui_format_percent (percent);
}

static char *
format_memory (InfHostOverview *self, double used_bytes, guint64 shared_bytes)
{
  return used_bytes < 0 ? g_strdup ("—")
                        : inf_host_status_format_share ((guint64)used_bytes, shared_bytes);
}

static char *
format_credits (InfHostOverview *self, guint64 ucredits)
{
  g_autofree char *amount = inf_ui_format_balance ((gint64)ucredits);

  return g_strdup_printf (_ ("%s credits"), amount);
}

static void
on_start_sharing (InfHostOverview *self)
{
  inf_host_model_call (self->model, inf_service_get_host (inf_host_model_get_service (self->model)),
                       "SetPolicy", g_variant_new_parsed ("({'hosting': <true>},)"));
  inf_login_start_offer (GTK_WIDGET (self));
}

static void
start_usage (InfHostOverview *self)
{
  inf_usage_start (self->usage, inf_host_model_get_service (self->model));
}

static void
inf_host_overview_class_init (InfHostOverviewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "model", INF_TYPE_HOST_MODEL,
                               offsetof (InfHostOverview, model));
  g_type_ensure (INF_TYPE_ACTIVE_JOBS);
  g_type_ensure (INF_TYPE_PEER_GRAPH);
  g_type_ensure (INF_TYPE_USAGE);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-overview.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, usage);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, pause);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, cpu);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, memory);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, earned);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, jobs);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, graph);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, get_orientation);
  gtk_widget_class_bind_template_callback (widget_class, format_percent);
  gtk_widget_class_bind_template_callback (widget_class, format_memory);
  gtk_widget_class_bind_template_callback (widget_class, format_credits);
  gtk_widget_class_bind_template_callback (widget_class, on_start_sharing);
}

static void
inf_host_overview_init (InfHostOverview *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_name_inner (self->pause, GTK_TYPE_BUTTON, _ ("Pause"));
  g_object_set (self->cpu, "series", inf_usage_get_series (self->usage, "cpu-jobs"), NULL);
  g_object_set (self->memory, "series", inf_usage_get_series (self->usage, "memory-jobs"), NULL);
  g_object_set (self->earned, "series", inf_usage_get_series (self->usage, "earned-today"), NULL);
}

/* Call this once, before the page is mapped. */
void
inf_host_overview_set_model (InfHostOverview *self, InfHostModel *model, InfPeerList *peers)
{
  GtkWidget *pages = gtk_widget_get_parent (GTK_WIDGET (self));

  /* Sample while any page is visible, or each visit to another one leaves a gap in the plots. */
  g_signal_connect_object (pages, "map", G_CALLBACK (start_usage), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (pages, "unmap", G_CALLBACK (inf_usage_stop), self->usage,
                           G_CONNECT_SWAPPED);
  g_object_set (self, "model", model, NULL);
  inf_active_jobs_set_model (self->jobs, model, inf_host_model_get_leases (model));
  inf_peer_graph_set_list (self->graph, peers);
}
