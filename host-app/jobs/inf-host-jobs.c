#include "host-app/jobs/inf-host-jobs.h"

#include "host-app/jobs/inf-active-jobs.h"
#include "host-app/jobs/inf-lease-window.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-list-view.h"
#include "widgets/inf-property.h"
#include "widgets/inf-relative-time.h"

#include <glib/gi18n.h>

/* The Jobs page: running jobs above a sortable table of past jobs. */
struct _InfHostJobs
{
  AdwBin parent_instance;

  InfHostModel *model;
  GtkWidget *search;
  InfActiveJobs *active;
  GtkStack *stack;
  GtkColumnView *past;
  GtkWidget *adaptive;
  GtkFilterListModel *shown_leases;
  GtkFilterListModel *shown_past;
  GListModel *sorted_past;
};

/* A column of past jobs. @text and @order are properties of #InfLeaseItem. */
typedef struct
{
  const char *title, *text, *order;
  gboolean is_essential;
  const char *css_class;
} Column;

static const Column columns[] = {
  { N_ ("Name"), "name", "name", TRUE },
  { N_ ("Submitter"), "submitter-name", "submitter-name", TRUE },
  { N_ ("Ended"), "ended-unix", "ended-unix" },
  { N_ ("Duration"), "duration-text", .css_class = "numeric" },
  { N_ ("End Reason"), "end-text", .css_class = "dim-label" },
  { N_ ("Earned"), "earned-text", "earned", TRUE, "numeric success" },
};

G_DEFINE_FINAL_TYPE (InfHostJobs, inf_host_jobs, ADW_TYPE_BIN)

static char *
escape_markup (InfHostJobs *self, const char *text)
{
  return g_markup_escape_text (text, -1);
}

static void
set_up_cell (GtkListItemFactory *factory, GtkListItem *item, const Column *column)
{
  GtkExpression *value = gtk_property_expression_new (
      INF_TYPE_LEASE_ITEM, gtk_property_expression_new (GTK_TYPE_LIST_ITEM, NULL, "item"),
      column->text);
  gboolean is_time = g_str_has_suffix (column->text, "-unix");
  g_auto (GStrv) classes = g_strsplit (column->css_class ?: "", " ", -1);
  GtkWidget *cell = g_object_new (is_time ? INF_TYPE_RELATIVE_TIME : GTK_TYPE_LABEL, "css-classes",
                                  classes, NULL);

  if (!is_time)
    g_object_set (cell, "xalign", gtk_widget_has_css_class (cell, "numeric") ? 1.0 : 0.0,
                  "ellipsize", PANGO_ELLIPSIZE_END, NULL);
  if (g_str_equal (column->text, "end-text"))
    g_object_set (cell, "ellipsize", PANGO_ELLIPSIZE_NONE, "wrap", TRUE, "wrap-mode",
                  PANGO_WRAP_WORD_CHAR, "width-chars", 16, "max-width-chars", 16, NULL);
  gtk_expression_bind (value, cell, is_time ? "time-unix" : "label", item);
  gtk_list_item_set_child (item, cell);
}

static GtkSorter *
create_sorter (const char *property)
{
  GtkExpression *value = gtk_property_expression_new (INF_TYPE_LEASE_ITEM, NULL, property);

  if (gtk_expression_get_value_type (value) == G_TYPE_STRING)
    return GTK_SORTER (gtk_string_sorter_new (value));
  return GTK_SORTER (gtk_numeric_sorter_new (value));
}

static void
add_column (InfHostJobs *self, const Column *info)
{
  GtkListItemFactory *factory = gtk_signal_list_item_factory_new ();
  g_autoptr (GtkColumnViewColumn) column = gtk_column_view_column_new (_ (info->title), factory);
  g_autoptr (GtkSorter) sorter = info->order ? create_sorter (info->order) : NULL;

  g_signal_connect (factory, "setup", G_CALLBACK (set_up_cell), (gpointer)info);
  g_object_set (column, "sorter", sorter, "resizable", TRUE, "expand", info == columns, NULL);
  if (!info->is_essential)
    g_object_bind_property (self->adaptive, "narrow", column, "visible", G_BINDING_INVERT_BOOLEAN);
  gtk_column_view_append_column (self->past, column);
  if (g_strcmp0 (info->order, "ended-unix") == 0)
    gtk_column_view_sort_by_column (self->past, column, GTK_SORT_DESCENDING);
}

static void
choose_past_page (InfHostJobs *self)
{
  const char *page = "empty";

  if (!self->model)
    return;
  if (self->model->past_error)
    page = "error";
  else if (g_list_model_get_n_items (self->sorted_past))
    page = "list";
  else if (!self->model->is_past_loaded)
    page = "loading";
  else if (g_list_model_get_n_items (inf_host_model_get_past_leases (self->model)))
    page = "no-match";
  gtk_stack_set_visible_child_name (self->stack, page);
}

static void
load_past_leases (InfHostJobs *self)
{
  inf_host_model_load_past_leases (self->model);
}

static void
on_past_activated (InfHostJobs *self, guint position)
{
  g_autoptr (InfLeaseItem) item = g_list_model_get_item (self->sorted_past, position);

  inf_lease_window_show (GTK_WIDGET (self), self->model, item);
}

static void
inf_host_jobs_map (GtkWidget *widget)
{
  InfHostJobs *self = INF_HOST_JOBS (widget);

  GTK_WIDGET_CLASS (inf_host_jobs_parent_class)->map (widget);
  /* infinityd reports the usage and earnings of running jobs only along with samples. */
  inf_service_hold_samples (inf_host_model_get_service (self->model));
  load_past_leases (self);
}

static void
inf_host_jobs_unmap (GtkWidget *widget)
{
  inf_service_release_samples (inf_host_model_get_service (INF_HOST_JOBS (widget)->model));
  GTK_WIDGET_CLASS (inf_host_jobs_parent_class)->unmap (widget);
}

static void
inf_host_jobs_class_init (InfHostJobsClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "model", INF_TYPE_HOST_MODEL, offsetof (InfHostJobs, model));
  widget_class->map = inf_host_jobs_map;
  widget_class->unmap = inf_host_jobs_unmap;
  g_type_ensure (INF_TYPE_ACTIVE_JOBS);
  g_type_ensure (INF_TYPE_LEASE_ITEM);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-jobs.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, search);
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, active);
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, stack);
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, past);
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, adaptive);
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, shown_leases);
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, shown_past);
  gtk_widget_class_bind_template_child (widget_class, InfHostJobs, sorted_past);
  gtk_widget_class_bind_template_callback (widget_class, escape_markup);
  gtk_widget_class_bind_template_callback (widget_class, choose_past_page);
  gtk_widget_class_bind_template_callback (widget_class, load_past_leases);
  gtk_widget_class_bind_template_callback (widget_class, on_past_activated);
}

static void
inf_host_jobs_init (InfHostJobs *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  for (guint i = 0; i < G_N_ELEMENTS (columns); i++)
    add_column (self, &columns[i]);
  /* A column view consists of a header and a list view. */
  inf_list_view_show_new_rows (GTK_LIST_VIEW (gtk_widget_get_last_child (GTK_WIDGET (self->past))));
}

/* Call this once, before the page is mapped. */
void
inf_host_jobs_set_model (InfHostJobs *self, InfHostModel *model)
{
  g_object_set (self, "model", model, NULL);
  gtk_filter_list_model_set_model (self->shown_leases, inf_host_model_get_leases (model));
  gtk_filter_list_model_set_model (self->shown_past, inf_host_model_get_past_leases (model));
  inf_active_jobs_set_model (self->active, model, G_LIST_MODEL (self->shown_leases));
  g_signal_connect_object (model, "changed", G_CALLBACK (choose_past_page), self,
                           G_CONNECT_SWAPPED);
  choose_past_page (self);
}

/* Focuses the search entry. */
void
inf_host_jobs_search (InfHostJobs *self)
{
  gtk_widget_grab_focus (self->search);
}
