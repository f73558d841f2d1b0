#include "client-app/credits/inf-transaction-row.h"

#include "client-app/credits/inf-transaction-item.h"
#include "widgets/inf-property.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* A row of the statement. It expands to the amount of each node. */
struct _InfTransactionRow
{
  GtkListBoxRow parent_instance;

  InfTransactionItem *item;
  GtkImage *arrow;
  GtkGrid *details;
};

G_DEFINE_FINAL_TYPE (InfTransactionRow, inf_transaction_row, GTK_TYPE_LIST_BOX_ROW)

static void
add_detail (InfTransactionRow *self, int line, const char *name, const char *amount)
{
  GtkWidget *value = g_object_new (GTK_TYPE_LABEL, "label", amount, "xalign", 1.0, NULL);

  gtk_widget_add_css_class (value, "numeric");
  gtk_grid_attach (self->details,
                   g_object_new (GTK_TYPE_LABEL, "label", name, "xalign", 0.0, "hexpand", TRUE,
                                 "ellipsize", PANGO_ELLIPSIZE_END, NULL),
                   0, line, 1, 1);
  gtk_grid_attach (self->details, value, 1, line, 1, 1);
}

/* Most rows are never expanded, so the details are built only while they are visible. */
static void
fill_details (InfTransactionRow *self)
{
  const GPtrArray *nodes = self->item->view.nodes;
  int n_nodes = (int)nodes->len;
  GtkWidget *child;

  while ((child = gtk_widget_get_first_child (GTK_WIDGET (self->details))))
    gtk_grid_remove (self->details, child);
  if (!gtk_widget_get_visible (GTK_WIDGET (self->details)))
    return;
  for (int i = 0; i < n_nodes; i++)
    {
      const InfShareView *node = nodes->pdata[i];
      g_autofree char *text = inf_ui_format_change (node->amount);

      add_detail (self, i, node->name, text);
    }
  if (self->item->view.is_pending)
    {
      g_autofree char *text = inf_ui_format_balance (self->item->view.reserved);

      add_detail (self, n_nodes, _ ("Still reserved"), text);
    }
}

static void
on_item_changed (InfTransactionRow *self)
{
  g_autofree char *label = g_strjoin (", ", self->item->title, self->item->amount_text, NULL);

  gtk_accessible_update_property (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_PROPERTY_LABEL, label, -1);
  fill_details (self);
}

static void
inf_transaction_row_class_init (InfTransactionRowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "item", INF_TYPE_TRANSACTION_ITEM,
                               offsetof (InfTransactionRow, item));
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-transaction-row.ui");
  gtk_widget_class_bind_template_child (widget_class, InfTransactionRow, arrow);
  gtk_widget_class_bind_template_child (widget_class, InfTransactionRow, details);
}

static void
inf_transaction_row_init (InfTransactionRow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
}

/* A #GtkListBoxCreateWidgetFunc for an #InfTransactionItem. */
GtkWidget *
inf_transaction_row_new (gpointer item, gpointer user_data)
{
  InfTransactionRow *self = g_object_new (INF_TYPE_TRANSACTION_ROW, "item", item, NULL);
  gboolean has_nodes = INF_TRANSACTION_ITEM (item)->view.nodes->len > 0;

  g_signal_connect_object (item, "changed", G_CALLBACK (on_item_changed), self, G_CONNECT_SWAPPED);
  on_item_changed (self);
  gtk_list_box_row_set_activatable (GTK_LIST_BOX_ROW (self), has_nodes);
  if (has_nodes)
    gtk_accessible_update_state (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_STATE_EXPANDED, FALSE, -1);
  else
    gtk_widget_set_opacity (GTK_WIDGET (self->arrow), 0);
  return GTK_WIDGET (self);
}

void
inf_transaction_row_toggle (InfTransactionRow *self)
{
  gboolean is_expanded = !gtk_widget_get_visible (GTK_WIDGET (self->details));

  gtk_widget_set_visible (GTK_WIDGET (self->details), is_expanded);
  gtk_image_set_from_icon_name (self->arrow, is_expanded ? "pan-up-symbolic" : "pan-down-symbolic");
  gtk_accessible_update_state (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_STATE_EXPANDED, is_expanded,
                               -1);
  fill_details (self);
}
