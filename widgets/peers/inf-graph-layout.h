#pragma once

#include <glib.h>
#include <graphene.h>

/* Up to this many nodes form a ring. More are spread over the whole area. */
#define INF_GRAPH_MAX_RING_NODES 12

/* The forms of a node's label. */
typedef enum
{
  INF_GRAPH_LABEL_WIDE,    /* the name above one line of details */
  INF_GRAPH_LABEL_STACKED, /* the name above two lines of details */
  INF_GRAPH_LABEL_NAME,
  INF_GRAPH_LABEL_NONE,
} InfGraphLabel;

/**
 * InfGraphNode:
 * @key: unique and constant; determines the position in a new layout
 * @priority: nodes with a higher value get their labels first
 * @label_sizes: the size of each form of the label
 * @center: set by inf_graph_layout_place_nodes(), as is @is_placed
 * @is_placed: must be cleared when the area changes
 * @label: set by inf_graph_layout_place_labels(), as is @label_bounds
 */
typedef struct
{
  const char *key;
  int priority;
  graphene_size_t label_sizes[INF_GRAPH_LABEL_NONE];
  graphene_point_t center;
  gboolean is_placed;
  InfGraphLabel label;
  graphene_rect_t label_bounds;
} InfGraphNode;

/**
 * InfGraphLayout:
 * @nodes: (element-type InfGraphNode): the nodes, in any order
 * @line_height: the height of a line of text
 * @radius: the radius of a node; set by inf_graph_layout_place_nodes()
 */
typedef struct
{
  GPtrArray *nodes;
  float width;
  float height;
  float line_height;
  float radius;
} InfGraphLayout;

void inf_graph_layout_place_nodes (InfGraphLayout *layout);
void inf_graph_layout_place_labels (InfGraphLayout *layout);
