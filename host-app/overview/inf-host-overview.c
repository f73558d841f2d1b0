#include "host-app/overview/inf-host-overview.h"

#include "host-app/inf-host-status.h"
#include "host-app/inf-usage.h"
#include "host-app/jobs/inf-lease-row.h"
#include "host-app/jobs/inf-lease-window.h"
#include "libinfinity/views/inf-standby-text.h"
#include "widgets/app/inf-login-start.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-property.h"
#include "widgets/inf-ui-format.h"
#include "widgets/plot/inf-plot.h"

#include <glib/gi18n.h>
#include <math.h>

/* The host's state and price, what the owner and the grid use, the active and held jobs, and its
 * peers. */
struct _InfHostOverview
{
  AdwBin parent_instance;

  InfHostModel *model;
  InfPeerList *peers;
  InfUsage *usage;
  GtkWidget *pause;
  InfPlot *cpu;
  GtkWidget *memory;
  GtkWidget *memory_jobs;
  GtkWidget *earned;
  GtkListBox *leases;
  GtkListBox *guests;
  AdwActionRow *grid;
};

G_DEFINE_FINAL_TYPE (InfHostOverview, inf_host_overview, ADW_TYPE_BIN)

static GtkOrientation
get_orientation (InfHostOverview *self, gboolean is_narrow)
{
  return is_narrow ? GTK_ORIENTATION_VERTICAL : GTK_ORIENTATION_HORIZONTAL;
}

static GtkOrientation
get_other_orientation (InfHostOverview *self, gboolean is_narrow)
{
  return get_orientation (self, !is_narrow);
}

static char *
format_percent (double percent)
{
  return percent < 0 ? g_strdup ("—") : inf_ui_format_percent (percent);
}

/* The two parts are rounded so that they never add up to more than the whole. */
static char *
format_owner_load (InfHostOverview *self, double total_percent, double grid_percent)
{
  g_autofree char *load
      = format_percent (total_percent < 0 ? -1 : rint (total_percent) - rint (grid_percent));

  /* Translators: the processor use of the owner's own programs, such as “42 %” */
  return g_strdup_printf (_ ("You %s"), load);
}

static char *
format_grid_load (InfHostOverview *self, double grid_percent)
{
  g_autofree char *load = format_percent (grid_percent);

  /* Translators: the processor use of the grid's jobs, such as “42 %” */
  return g_strdup_printf (_ ("Grid %s"), load);
}

static char *
format_memory (InfHostOverview *self, double used_bytes, guint64 total_bytes)
{
  return used_bytes < 0 ? g_strdup ("—")
                        : inf_host_status_format_share ((guint64)used_bytes, total_bytes);
}

static char *
format_grid_memory (InfHostOverview *self, double used_bytes)
{
  g_autofree char *size = inf_ui_format_size ((guint64)MAX (used_bytes, 0));

  /* Translators: %s is an amount of memory */
  return used_bytes < 0 ? g_strdup ("") : g_strdup_printf (_ ("%s for the grid"), size);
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
on_lease_activated (InfHostOverview *self, InfLeaseRow *row)
{
  g_autoptr (InfLeaseItem) item = NULL;

  g_object_get (row, "item", &item, NULL);
  inf_lease_window_show (GTK_WIDGET (self), self->model, item);
}

static void
count_peers (InfHostOverview *self)
{
  GListModel *peers = G_LIST_MODEL (self->peers);
  guint n_peers = self->model->n_peers;
  guint n_neighbors = 0;

  for (guint i = 0; i < g_list_model_get_n_items (peers); i++)
    {
      g_autoptr (InfPeerItem) peer = g_list_model_get_item (peers, i);

      if (peer->is_self)
        n_neighbors = peer->n_neighbors;
    }
  g_autofree char *online
      = g_strdup_printf (ngettext ("%u peer online", "%u peers online", n_peers), n_peers);
  g_autofree char *neighbors
      = g_strdup_printf (ngettext ("%u neighbor", "%u neighbors", n_neighbors), n_neighbors);
  g_autofree char *counts = g_strjoin (" · ", online, neighbors, NULL);
  adw_action_row_set_subtitle (self->grid, counts);
}

static void
show_guest (GtkListBoxRow *row, const InfGuestView *guest)
{
  g_autofree char *size = inf_ui_format_size (guest->size_bytes);
  g_autofree char *spent = inf_ui_format_balance ((gint64)guest->spent_ucredits);
  g_autofree char *prepaid = inf_ui_format_balance ((gint64)guest->prepaid_ucredits);
  g_autofree char *title = g_strdup_printf (
      /* Translators: %s is a node's name */
      ngettext ("Holding %u job for %s", "Holding %u jobs for %s", guest->n_jobs), guest->n_jobs,
      guest->submitter);
  g_autofree char *subtitle
      /* Translators: a size, two amounts, and a state such as “standing by” */
      = g_strdup_printf (_ ("%s · %s of %s prepaid credits spent · %s"), size, spent, prepaid,
                         inf_standby_text_get_guest_state (guest));

  g_object_set (row, "title", title, "subtitle", subtitle, NULL);
}

/* Rows are reused, so that they keep the focus. */
static void
show_guests (InfHostOverview *self)
{
  const GPtrArray *guests = self->model->guests;
  const int n_guests = guests ? (int)guests->len : 0;

  while (gtk_list_box_get_row_at_index (self->guests, n_guests))
    gtk_list_box_remove (self->guests,
                         GTK_WIDGET (gtk_list_box_get_row_at_index (self->guests, n_guests)));
  for (int i = 0; i < n_guests; i++)
    {
      if (!gtk_list_box_get_row_at_index (self->guests, i))
        gtk_list_box_append (self->guests,
                             g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, NULL));
      show_guest (gtk_list_box_get_row_at_index (self->guests, i), guests->pdata[i]);
    }
  gtk_widget_set_visible (GTK_WIDGET (self->guests), n_guests > 0);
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
  inf_property_install_object (klass, "peers", INF_TYPE_PEER_LIST,
                               offsetof (InfHostOverview, peers));
  g_type_ensure (INF_TYPE_USAGE);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-overview.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, usage);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, pause);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, cpu);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, memory);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, memory_jobs);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, earned);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, leases);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, guests);
  gtk_widget_class_bind_template_child (widget_class, InfHostOverview, grid);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, get_orientation);
  gtk_widget_class_bind_template_callback (widget_class, get_other_orientation);
  gtk_widget_class_bind_template_callback (widget_class, format_owner_load);
  gtk_widget_class_bind_template_callback (widget_class, format_grid_load);
  gtk_widget_class_bind_template_callback (widget_class, format_grid_memory);
  gtk_widget_class_bind_template_callback (widget_class, format_memory);
  gtk_widget_class_bind_template_callback (widget_class, format_credits);
  gtk_widget_class_bind_template_callback (widget_class, on_start_sharing);
  gtk_widget_class_bind_template_callback (widget_class, on_lease_activated);
}

static void
inf_host_overview_init (InfHostOverview *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_name_inner (self->pause, GTK_TYPE_BUTTON, _ ("Pause"));
  inf_plot_set_series (self->cpu, inf_usage_get_series (self->usage, "cpu"));
  inf_plot_set_part (self->cpu, inf_usage_get_series (self->usage, "cpu-jobs"));
  g_object_set (self->memory, "series", inf_usage_get_series (self->usage, "memory"), NULL);
  g_object_set (self->memory_jobs, "series", inf_usage_get_series (self->usage, "memory-jobs"),
                NULL);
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
  g_object_set (self, "model", model, "peers", peers, NULL);
  gtk_list_box_bind_model (self->leases, inf_host_model_get_leases (model), inf_lease_row_new, NULL,
                           NULL);
  g_signal_connect_object (self->grid, "map", G_CALLBACK (inf_peer_list_hold), peers,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (self->grid, "unmap", G_CALLBACK (inf_peer_list_release), peers,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (model, "notify::n-peers", G_CALLBACK (count_peers), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (model, "notify::guests", G_CALLBACK (show_guests), self,
                           G_CONNECT_SWAPPED);
  show_guests (self);
  g_signal_connect_object (peers, "changed", G_CALLBACK (count_peers), self, G_CONNECT_SWAPPED);
}
