#include "widgets/peers/inf-peers-page.h"

#include "widgets/app/inf-invite-window.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-property.h"
#include "widgets/peers/inf-add-peer-window.h"
#include "widgets/peers/inf-peer-graph.h"
#include "widgets/peers/inf-peer-window.h"

#include <glib/gi18n.h>

/**
 * InfPeersPage:
 *
 * The Grid page: the graph of the grid above a sortable list of its nodes, with one search for
 * both.
 */
struct _InfPeersPage
{
  AdwBin parent_instance;

  InfPeerList *list;
  gboolean is_narrow;
  GtkStack *stack;
  GtkStack *results;
  GtkWidget *search;
  GtkColumnView *view;
  GtkColumnViewColumn *name_column;
  InfPeerGraph *graph;
};

/* The columns after the name. @text and @order are properties of #InfPeerItem. */
static const struct
{
  const char *title, *text, *order;
  gboolean is_essential;
} columns[] = {
  { N_ ("IP Address"), "ip", "ip-order" },
  { N_ ("Capacity"), "capacity", "slots-free", TRUE },
  { N_ ("Memory"), "memory-text", "memory-bytes" },
  { N_ ("Price"), "price-text", "price" },
  { N_ ("Neighbors"), "n-neighbors", "n-neighbors" },
  { N_ ("Round Trip"), "rtt-text", "rtt-order" },
};

G_DEFINE_FINAL_TYPE (InfPeersPage, inf_peers_page, ADW_TYPE_BIN)

static char *
choose_results_page (InfPeersPage *self, guint n_matches)
{
  return g_strdup (n_matches > 0 ? "list" : "nothing-found");
}

static GStrv
get_dot_classes (GtkListItem *item, const char *style)
{
  return g_strdupv ((char **)(const char *[]){ "node-dot", style, NULL });
}

static void
set_up_cell (GtkListItemFactory *factory, GtkListItem *item, const char *property)
{
  GtkWidget *label = g_object_new (GTK_TYPE_LABEL, "xalign", 0.0, NULL);
  GtkExpression *peer = gtk_property_expression_new (GTK_TYPE_LIST_ITEM, NULL, "item");

  if (g_strv_contains ((const char *[]){ "ip", "capacity", "price-text", NULL }, property))
    gtk_label_set_ellipsize (GTK_LABEL (label), PANGO_ELLIPSIZE_END);
  else
    gtk_widget_add_css_class (label, "numeric");
  gtk_expression_bind (gtk_property_expression_new (INF_TYPE_PEER_ITEM, peer, property), label,
                       "label", item);
  gtk_list_item_set_child (item, label);
}

static void
add_columns (InfPeersPage *self)
{
  for (guint i = 0; i < G_N_ELEMENTS (columns); i++)
    {
      GtkListItemFactory *factory = gtk_signal_list_item_factory_new ();
      g_autoptr (GtkColumnViewColumn) column
          = gtk_column_view_column_new (_ (columns[i].title), factory);
      g_autoptr (GtkNumericSorter) sorter = gtk_numeric_sorter_new (
          gtk_property_expression_new (INF_TYPE_PEER_ITEM, NULL, columns[i].order));

      g_signal_connect (factory, "setup", G_CALLBACK (set_up_cell), (gpointer)columns[i].text);
      g_object_set (column, "sorter", sorter, "expand", columns[i].is_essential, NULL);
      if (!columns[i].is_essential)
        g_object_bind_property (self, "is-narrow", column, "visible", G_BINDING_INVERT_BOOLEAN);
      gtk_column_view_append_column (self->view, column);
    }
}

static void
on_row_activated (InfPeersPage *self, guint position)
{
  g_autoptr (InfPeerItem) peer
      = g_list_model_get_item (G_LIST_MODEL (gtk_column_view_get_model (self->view)), position);

  inf_peer_window_show (GTK_WIDGET (self), self->list, peer);
}

static void
activate_zoom (GtkWidget *widget, const char *action, GVariant *steps)
{
  inf_peer_graph_zoom (INF_PEERS_PAGE (widget)->graph, g_variant_get_int32 (steps));
}

static void
activate_node_action (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfService *service = inf_peer_list_get_service (INF_PEERS_PAGE (widget)->list);
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (widget));

  if (!inf_service_get_node (service))
    return;
  if (g_str_equal (action, "grid.invite"))
    inf_invite_window_show (window, service);
  else
    inf_add_peer_window_show (window, service);
}

static void
inf_peers_page_map (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_peers_page_parent_class)->map (widget);
  inf_peer_list_hold (INF_PEERS_PAGE (widget)->list);
}

static void
inf_peers_page_unmap (GtkWidget *widget)
{
  inf_peer_list_release (INF_PEERS_PAGE (widget)->list);
  GTK_WIDGET_CLASS (inf_peers_page_parent_class)->unmap (widget);
}

static void
inf_peers_page_class_init (InfPeersPageClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  widget_class->map = inf_peers_page_map;
  widget_class->unmap = inf_peers_page_unmap;
  inf_property_install_object (klass, "list", INF_TYPE_PEER_LIST, offsetof (InfPeersPage, list));
  inf_property_install (klass,
                        g_param_spec_boolean ("is-narrow", NULL, NULL, FALSE, G_PARAM_READWRITE),
                        offsetof (InfPeersPage, is_narrow), NULL);
  g_type_ensure (INF_TYPE_PEER_GRAPH);
  g_type_ensure (INF_TYPE_PEER_ITEM);
  gtk_widget_class_install_action (widget_class, "grid.invite", NULL, activate_node_action);
  gtk_widget_class_install_action (widget_class, "grid.add-node", NULL, activate_node_action);
  gtk_widget_class_install_action (widget_class, "grid.zoom", "i", activate_zoom);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_plus, GDK_CONTROL_MASK, "grid.zoom",
                                       "i", 1);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_equal, GDK_CONTROL_MASK, "grid.zoom",
                                       "i", 1);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_minus, GDK_CONTROL_MASK, "grid.zoom",
                                       "i", -1);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-peers-page.ui");
  gtk_widget_class_bind_template_child (widget_class, InfPeersPage, stack);
  gtk_widget_class_bind_template_child (widget_class, InfPeersPage, results);
  gtk_widget_class_bind_template_child (widget_class, InfPeersPage, search);
  gtk_widget_class_bind_template_child (widget_class, InfPeersPage, view);
  gtk_widget_class_bind_template_child (widget_class, InfPeersPage, name_column);
  gtk_widget_class_bind_template_child (widget_class, InfPeersPage, graph);
  gtk_widget_class_bind_template_callback (widget_class, choose_results_page);
  gtk_widget_class_bind_template_callback (widget_class, get_dot_classes);
  gtk_widget_class_bind_template_callback (widget_class, on_row_activated);
}

static void
inf_peers_page_init (InfPeersPage *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
  inf_accessible_follow_stack (GTK_WIDGET (self->results));
  add_columns (self);
  gtk_column_view_sort_by_column (self->view, self->name_column, GTK_SORT_ASCENDING);
}

/* Sets the peers to show. Must be called once, before the page is mapped. */
void
inf_peers_page_set_list (InfPeersPage *self, InfPeerList *list)
{
  g_return_if_fail (!self->list);

  inf_peer_graph_set_list (self->graph, list);
  g_object_set (self, "list", list, NULL);
}

/* Focuses the search entry. */
void
inf_peers_page_search (InfPeersPage *self)
{
  gtk_widget_grab_focus (self->search);
}
