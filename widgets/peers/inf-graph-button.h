#pragma once

#include "widgets/peers/inf-graph-layout.h"
#include "widgets/peers/inf-peer-item.h"

#include <gtk/gtk.h>

#define INF_TYPE_GRAPH_BUTTON (inf_graph_button_get_type ())

/**
 * InfGraphButton:
 *
 * The round button for one node of an #InfPeerGraph. It also holds the node's label, which the
 * graph draws beside it.
 */
G_DECLARE_FINAL_TYPE (InfGraphButton, inf_graph_button, INF, GRAPH_BUTTON, GtkButton)

InfGraphButton *inf_graph_button_new (InfPeerItem *peer);

InfPeerItem *inf_graph_button_get_peer (InfGraphButton *self);
InfGraphNode *inf_graph_button_get_node (InfGraphButton *self);
gboolean inf_graph_button_update (InfGraphButton *self, gboolean is_searched, gboolean is_match);
void inf_graph_button_measure_label (InfGraphButton *self);
void inf_graph_button_draw_label (InfGraphButton *self, GtkSnapshot *snapshot, GdkRGBA color);
