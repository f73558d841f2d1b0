#include "widgets/peers/inf-graph-layout.h"

#define LINE_HEIGHT 16
#define MAX_NODES 201

static const graphene_size_t areas[] = { { 336, 280 }, { 600, 220 }, { 900, 500 } };
static const guint counts[] = { 1, 2, 5, 12, 30, 200 };

typedef struct
{
  InfGraphLayout layout;
  InfGraphNode nodes[MAX_NODES];
  char keys[MAX_NODES][16];
} Graph;

static void
graph_free (Graph *graph)
{
  g_ptr_array_unref (graph->layout.nodes);
  g_free (graph);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Graph, graph_free)

static void
add_node (Graph *graph, guint i, float extra_width, gboolean is_first)
{
  g_snprintf (graph->keys[i], sizeof graph->keys[i], "node-%u", i * 37 % 211);
  graph->nodes[i] = (InfGraphNode){
    .key = graph->keys[i],
    .priority = i == 0,
    .label_sizes = { { 175 + extra_width, 2 * LINE_HEIGHT },
                     { 105 + extra_width, 3 * LINE_HEIGHT },
                     { 25 + (float)(i % 4) * 10 + extra_width, LINE_HEIGHT } },
  };
  g_ptr_array_insert (graph->layout.nodes, is_first ? 0 : -1, &graph->nodes[i]);
}

/* A node's key depends only on its index. @extra_width lengthens all texts. */
static Graph *
lay_out (guint n_nodes, graphene_size_t area, float extra_width, gboolean is_reversed)
{
  Graph *graph = g_new0 (Graph, 1);

  graph->layout = (InfGraphLayout){ g_ptr_array_new (), area.width, area.height, LINE_HEIGHT };
  for (guint i = 0; i < n_nodes; i++)
    add_node (graph, i, extra_width, is_reversed);
  inf_graph_layout_place_nodes (&graph->layout);
  inf_graph_layout_place_labels (&graph->layout);
  return graph;
}

static graphene_rect_t
get_dot (Graph *graph, guint index)
{
  graphene_point_t center = graph->nodes[index].center;
  float radius = graph->layout.radius;

  return GRAPHENE_RECT_INIT (center.x - radius, center.y - radius, 2 * radius, 2 * radius);
}

static void
check_no_overlap (Graph *graph)
{
  graphene_rect_t area = GRAPHENE_RECT_INIT (0, 0, graph->layout.width, graph->layout.height);
  graphene_rect_t shapes[2 * MAX_NODES];
  guint n_shapes = 0;

  g_assert_cmpfloat (graph->layout.radius, >=, 3);
  for (guint i = 0; i < graph->layout.nodes->len; i++)
    {
      shapes[n_shapes++] = get_dot (graph, i);
      if (graph->nodes[i].label != INF_GRAPH_LABEL_NONE)
        shapes[n_shapes++] = graph->nodes[i].label_bounds;
    }
  for (guint i = 0; i < n_shapes; i++)
    {
      g_assert_true (graphene_rect_contains_rect (&area, &shapes[i]));
      for (guint j = 0; j < i; j++)
        g_assert_false (graphene_rect_intersection (&shapes[i], &shapes[j], NULL));
    }
}

static void
test_nothing_overlaps (void)
{
  for (guint i = 0; i < G_N_ELEMENTS (areas); i++)
    for (guint j = 0; j < G_N_ELEMENTS (counts); j++)
      {
        g_autoptr (Graph) graph = lay_out (counts[j], areas[i], 0, FALSE);
        g_autoptr (Graph) long_names = lay_out (counts[j], areas[i], 150, FALSE);

        check_no_overlap (graph);
        check_no_overlap (long_names);
      }
}

static guint
count_labels (Graph *graph, InfGraphLabel shortest)
{
  guint n_labels = 0;

  for (guint i = 0; i < graph->layout.nodes->len; i++)
    n_labels += graph->nodes[i].label <= shortest;
  return n_labels;
}

static void
test_small_grids_show_all_details (void)
{
  for (guint i = 0; i < G_N_ELEMENTS (areas); i++)
    {
      g_autoptr (Graph) ring = lay_out (INF_GRAPH_MAX_RING_NODES, areas[i], 0, FALSE);

      g_assert_cmpuint (count_labels (ring, INF_GRAPH_LABEL_NAME), ==, INF_GRAPH_MAX_RING_NODES);
      for (guint n_nodes = 1; n_nodes <= 5; n_nodes++)
        {
          g_autoptr (Graph) graph = lay_out (n_nodes, areas[i], 0, FALSE);

          g_assert_cmpuint (count_labels (graph, INF_GRAPH_LABEL_STACKED), ==, n_nodes);
        }
    }
}

static void
test_zoom_reveals_all_details (void)
{
  g_autoptr (Graph) graph = lay_out (200, GRAPHENE_SIZE_INIT (8 * 600, 8 * 220), 0, FALSE);

  g_assert_cmpuint (count_labels (graph, INF_GRAPH_LABEL_STACKED), ==, 200);
}

static void
test_order_and_text_move_nothing (void)
{
  for (guint i = 0; i < G_N_ELEMENTS (areas); i++)
    for (guint j = 0; j < G_N_ELEMENTS (counts); j++)
      {
        g_autoptr (Graph) graph = lay_out (counts[j], areas[i], 0, FALSE);
        g_autoptr (Graph) other = lay_out (counts[j], areas[i], 40, TRUE);

        for (guint k = 0; k < counts[j]; k++)
          g_assert_true (graphene_point_equal (&graph->nodes[k].center, &other->nodes[k].center));
      }
}

static void
check_nodes_stay (Graph *graph)
{
  Graph before = *graph;

  inf_graph_layout_place_nodes (&graph->layout);
  for (guint i = 0; i < graph->layout.nodes->len; i++)
    if (before.nodes[i].is_placed)
      g_assert_true (graphene_point_equal (&before.nodes[i].center, &graph->nodes[i].center));
}

static void
test_joining_and_leaving_move_nothing (void)
{
  for (guint i = 0; i < G_N_ELEMENTS (areas); i++)
    for (guint n_first = 2; n_first <= 14; n_first += 3)
      {
        g_autoptr (Graph) graph = lay_out (n_first, areas[i], 0, FALSE);

        for (guint n = n_first; n < 60; n++)
          {
            add_node (graph, n, 0, FALSE);
            check_nodes_stay (graph);
            inf_graph_layout_place_labels (&graph->layout);
            check_no_overlap (graph);
          }
        while (graph->layout.nodes->len > 2)
          {
            g_ptr_array_remove_index (graph->layout.nodes, graph->layout.nodes->len - 1);
            check_nodes_stay (graph);
          }
      }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/graph-layout/nothing-overlaps", test_nothing_overlaps);
  g_test_add_func ("/graph-layout/small-grids-show-all-details", test_small_grids_show_all_details);
  g_test_add_func ("/graph-layout/zoom-reveals-all-details", test_zoom_reveals_all_details);
  g_test_add_func ("/graph-layout/order-and-text-move-nothing", test_order_and_text_move_nothing);
  g_test_add_func ("/graph-layout/joining-and-leaving-move-nothing",
                   test_joining_and_leaving_move_nothing);
  return g_test_run ();
}
