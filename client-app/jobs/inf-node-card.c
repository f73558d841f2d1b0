#include "client-app/jobs/inf-node-card.h"

#include "client-app/jobs/inf-node-usage.h"
#include "widgets/inf-property.h"
#include "widgets/plot/inf-sparkline.h"

/**
 * InfNodeCard:
 *
 * Shows the #InfNodeUsage in its `node` property.
 */
struct _InfNodeCard
{
  GtkBox parent_instance;

  InfNodeUsage *node;
  GtkWidget *name;
};

G_DEFINE_FINAL_TYPE (InfNodeCard, inf_node_card, GTK_TYPE_BOX)

static void
inf_node_card_class_init (InfNodeCardClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "node", INF_TYPE_NODE_USAGE, offsetof (InfNodeCard, node));
  g_type_ensure (INF_TYPE_SPARKLINE);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Client/inf-node-card.ui");
  gtk_widget_class_bind_template_child (widget_class, InfNodeCard, name);
}

static void
inf_node_card_init (InfNodeCard *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
}

/* A #GtkFlowBoxCreateWidgetFunc for an #InfNodeUsage. */
GtkWidget *
inf_node_card_new (gpointer usage, gpointer unused)
{
  GtkWidget *card = g_object_new (INF_TYPE_NODE_CARD, "node", usage, NULL);
  GtkWidget *child = g_object_new (GTK_TYPE_FLOW_BOX_CHILD, "child", card, NULL);

  gtk_accessible_update_relation (GTK_ACCESSIBLE (child), GTK_ACCESSIBLE_RELATION_LABELLED_BY,
                                  INF_NODE_CARD (card)->name, NULL, -1);
  return child;
}
