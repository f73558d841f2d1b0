#include "host-app/history/inf-host-history.h"

#include "host-app/history/inf-host-week.h"
#include "host-app/jobs/inf-lease-window.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-property.h"
#include "widgets/inf-relative-time.h"

#include <glib/gi18n.h>

#define PAGE_ROWS 30

/* The History page: this week's summary, above the past jobs. Of those, only the newest have rows
 * until the user asks for more, but a search covers all. */
struct _InfHostHistory
{
  AdwBin parent_instance;

  InfHostModel *model;
  InfHostWeek *week;
  GtkWidget *search;
  GtkStack *stack;
  GtkListBox *list;
  GtkWidget *older;
  GListModel *matches;
  GtkSliceListModel *shown;
};

G_DEFINE_FINAL_TYPE (InfHostHistory, inf_host_history, ADW_TYPE_BIN)

static GtkOrientation
get_orientation (InfHostHistory *self, gboolean is_narrow)
{
  return is_narrow ? GTK_ORIENTATION_VERTICAL : GTK_ORIENTATION_HORIZONTAL;
}

static char *
escape_markup (InfHostHistory *self, const char *text)
{
  return g_markup_escape_text (text, -1);
}

static GtkWidget *
create_row (gpointer item, gpointer user_data)
{
  GtkWidget *row = g_object_new (ADW_TYPE_ACTION_ROW, "activatable", TRUE, "use-markup", FALSE,
                                 "title-lines", 1, "subtitle-lines", 2, NULL);
  GtkWidget *box = g_object_new (GTK_TYPE_BOX, "orientation", GTK_ORIENTATION_VERTICAL, "spacing",
                                 3, "valign", GTK_ALIGN_CENTER, NULL);
  GtkWidget *earned = g_object_new (GTK_TYPE_LABEL, "halign", GTK_ALIGN_END, NULL);
  GtkWidget *ended = g_object_new (INF_TYPE_RELATIVE_TIME, "halign", GTK_ALIGN_END, NULL);

  gtk_widget_add_css_class (earned, "numeric");
  gtk_widget_add_css_class (earned, "success");
  gtk_widget_add_css_class (ended, "caption");
  gtk_widget_add_css_class (ended, "dim-label");
  g_object_bind_property (item, "heading", row, "title", G_BINDING_SYNC_CREATE);
  g_object_bind_property (item, "summary", row, "subtitle", G_BINDING_SYNC_CREATE);
  g_object_bind_property (item, "earned-text", earned, "label", G_BINDING_SYNC_CREATE);
  g_object_bind_property (item, "ended-unix", ended, "time-unix", G_BINDING_SYNC_CREATE);
  gtk_box_append (GTK_BOX (box), earned);
  gtk_box_append (GTK_BOX (box), ended);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), box);
  return row;
}

static void
update_past (InfHostHistory *self)
{
  guint n_matches = g_list_model_get_n_items (self->matches);
  guint n_past = g_list_model_get_n_items (inf_host_model_get_past_leases (self->model));
  const char *page = "empty";

  if (self->model->past_error)
    page = "error";
  else if (n_matches > 0)
    page = "list";
  else if (!self->model->is_past_loaded)
    page = "loading";
  else if (n_past > 0)
    page = "no-match";
  gtk_stack_set_visible_child_name (self->stack, page);
  gtk_widget_set_visible (self->older, n_matches > gtk_slice_list_model_get_size (self->shown));
}

static void
show_older (InfHostHistory *self)
{
  gtk_slice_list_model_set_size (self->shown,
                                 gtk_slice_list_model_get_size (self->shown) + PAGE_ROWS);
  update_past (self);
}

static void
load_past_leases (InfHostHistory *self)
{
  inf_host_model_load_past_leases (self->model);
}

static void
on_row_activated (InfHostHistory *self, GtkListBoxRow *row)
{
  g_autoptr (InfLeaseItem) item
      = g_list_model_get_item (G_LIST_MODEL (self->shown), gtk_list_box_row_get_index (row));

  inf_lease_window_show (GTK_WIDGET (self), self->model, item);
}

static void
inf_host_history_map (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_host_history_parent_class)->map (widget);
  load_past_leases (INF_HOST_HISTORY (widget));
}

static void
inf_host_history_class_init (InfHostHistoryClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "model", INF_TYPE_HOST_MODEL,
                               offsetof (InfHostHistory, model));
  widget_class->map = inf_host_history_map;
  g_type_ensure (INF_TYPE_HOST_WEEK);
  g_type_ensure (INF_TYPE_LEASE_ITEM);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-history.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostHistory, week);
  gtk_widget_class_bind_template_child (widget_class, InfHostHistory, search);
  gtk_widget_class_bind_template_child (widget_class, InfHostHistory, stack);
  gtk_widget_class_bind_template_child (widget_class, InfHostHistory, list);
  gtk_widget_class_bind_template_child (widget_class, InfHostHistory, older);
  gtk_widget_class_bind_template_child (widget_class, InfHostHistory, matches);
  gtk_widget_class_bind_template_child (widget_class, InfHostHistory, shown);
  gtk_widget_class_bind_template_callback (widget_class, escape_markup);
  gtk_widget_class_bind_template_callback (widget_class, get_orientation);
  gtk_widget_class_bind_template_callback (widget_class, load_past_leases);
  gtk_widget_class_bind_template_callback (widget_class, on_row_activated);
  gtk_widget_class_bind_template_callback (widget_class, show_older);
}

static void
inf_host_history_init (InfHostHistory *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  gtk_slice_list_model_set_size (self->shown, PAGE_ROWS);
  gtk_list_box_bind_model (self->list, G_LIST_MODEL (self->shown), create_row, NULL, NULL);
}

/* Call this once, before the page is mapped. */
void
inf_host_history_set_model (InfHostHistory *self, InfHostModel *model)
{
  g_object_set (self, "model", model, NULL);
  inf_host_week_set_service (self->week, inf_host_model_get_service (model));
  gtk_filter_list_model_set_model (GTK_FILTER_LIST_MODEL (self->matches),
                                   inf_host_model_get_past_leases (model));
  g_signal_connect_object (model, "changed", G_CALLBACK (update_past), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (self->matches, "items-changed", G_CALLBACK (update_past), self,
                           G_CONNECT_SWAPPED);
  update_past (self);
}

/* Focuses the search entry. */
void
inf_host_history_search (InfHostHistory *self)
{
  gtk_widget_grab_focus (self->search);
}
