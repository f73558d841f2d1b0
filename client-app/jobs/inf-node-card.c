#include "client-app/jobs/inf-node-card.h"

#include "client-app/jobs/inf-node-usage.h"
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

enum
{
  PROP_NODE = 1
};

G_DEFINE_FINAL_TYPE (InfNodeCard, inf_node_card, GTK_TYPE_BOX)

static void
inf_node_card_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  g_value_set_object (value, INF_NODE_CARD (object)->node);
}

static void
inf_node_card_set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  g_set_object (&INF_NODE_CARD (object)->node, g_value_get_object (value));
}

static void
inf_node_card_finalize (GObject *object)
{
  g_clear_object (&INF_NODE_CARD (object)->node);
  G_OBJECT_CLASS (inf_node_card_parent_class)->finalize (object);
}

static void
inf_node_card_class_init (InfNodeCardClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->get_property = inf_node_card_get_property;
  object_class->set_property = inf_node_card_set_property;
  object_class->finalize = inf_node_card_finalize;
  g_object_class_install_property (
      object_class, PROP_NODE,
      g_param_spec_object ("node", NULL, NULL, INF_TYPE_NODE_USAGE,
                           G_PARAM_READWRITE | G_PARAM_STATIC_STRINGS));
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
