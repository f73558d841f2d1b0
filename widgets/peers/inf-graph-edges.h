#pragma once

#include <gtk/gtk.h>

/* The kinds of edges, in the order in which they are drawn. */
typedef enum
{
  INF_GRAPH_EDGE_NEIGHBOR,
  INF_GRAPH_EDGE_POINTED, /* to a neighbor of the node with the pointer or the focus */
  INF_GRAPH_EDGE_JOB,
  INF_GRAPH_EDGE_TRANSFER,
} InfGraphEdgeKind;

typedef struct
{
  InfGraphEdgeKind kind;
  graphene_point_t from;
  graphene_point_t to;
} InfGraphEdge;

void inf_graph_edges_add (GArray *edges, InfGraphEdgeKind kind, graphene_point_t from,
                          graphene_point_t to);
void inf_graph_edges_normalize (GArray *edges);
void inf_graph_edges_draw (GArray *edges, cairo_t *cr, GtkStyleContext *style, double radius);
