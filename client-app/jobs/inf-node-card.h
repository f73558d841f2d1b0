#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_NODE_CARD (inf_node_card_get_type ())
G_DECLARE_FINAL_TYPE (InfNodeCard, inf_node_card, INF, NODE_CARD, GtkBox)

GtkWidget *inf_node_card_new (gpointer usage, gpointer unused);
