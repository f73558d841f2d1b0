#pragma once

#include "views/inf-peer-view.h"

/**
 * InfGridGraph:
 *
 * The graph of a grid as one node sees it. It has a vertex for each peer, and an edge wherever a
 * peer reports another as its neighbor or this node has measured the round-trip time.
 */
typedef struct _InfGridGraph InfGridGraph;

InfGridGraph *inf_grid_graph_new (GPtrArray *peers);
void inf_grid_graph_free (InfGridGraph *graph);

char *inf_grid_graph_to_dot (const InfGridGraph *graph);
char *inf_grid_graph_to_json (const InfGridGraph *graph);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGridGraph, inf_grid_graph_free)
