#pragma once

#include "widgets/peers/inf-peer-list.h"

#include <gtk/gtk.h>

#define INF_TYPE_PEER_GRAPH (inf_peer_graph_get_type ())

G_DECLARE_FINAL_TYPE (InfPeerGraph, inf_peer_graph, INF, PEER_GRAPH, GtkWidget)

void inf_peer_graph_set_list (InfPeerGraph *self, InfPeerList *list);
void inf_peer_graph_zoom (InfPeerGraph *self, int steps);
