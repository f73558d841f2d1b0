#include "widgets/peers/inf-graph-layout.h"

#include <math.h>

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

/* A node's key depends only on its index. @extra_width lengthens all texts. */
static Graph *
lay_out (guint n_nodes, graphene_size_t area, float extra_width, gboolean is_reversed)
{
  Graph *graph = g_new0 (Graph, 1);

  graph->layout = (InfGraphLayout){ g_ptr_array_new (), area.width, area.height, LINE_HEIGHT };
  for (guint i = 0; i < n_nodes; i++)
    {
      g_snprintf (graph->keys[i], sizeof graph->keys[i], "node-%u", i * 37 % 211);
      graph->nodes[i] = (InfGraphNode){
        .key = graph->keys[i],
        .priority = i == 0,
        .label_sizes = { { 175 + extra_width, 2 * LINE_HEIGHT },
                         { 105 + extra_width, 3 * LINE_HEIGHT },
                         { 25 + (float)(i % 4) * 10 + extra_width, LINE_HEIGHT } },
      };
      g_ptr_array_insert (graph->layout.nodes, is_reversed ? 0 : -1, &graph->nodes[i]);
    }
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

/* A node that leaves for good is the same case in reverse. */
static void
test_new_node_moves_others_little (void)
{
  static const struct
  {
    guint n_nodes;
    float max_mean; /* as a fraction of the diagonal */
    float max_single;
  } limits[] = { { 1, 0.35f, 0.35f },
                 { 2, 0.2f, 0.35f },
                 { 5, 0.12f, 0.25f },
                 { 30, 0.02f, 0.25f },
                 { 200, 0.002f, 0.1f } };

  for (guint i = 0; i < G_N_ELEMENTS (areas); i++)
    for (guint j = 0; j < G_N_ELEMENTS (limits); j++)
      {
        g_autoptr (Graph) before = lay_out (limits[j].n_nodes, areas[i], 0, FALSE);
        g_autoptr (Graph) after = lay_out (limits[j].n_nodes + 1, areas[i], 0, FALSE);
        float total = 0;

        for (guint k = 0; k < limits[j].n_nodes; k++)
          {
            float moved = graphene_point_distance (&before->nodes[k].center,
                                                   &after->nodes[k].center, NULL, NULL)
                          / hypotf (areas[i].width, areas[i].height);

            g_assert_cmpfloat (moved, <=, limits[j].max_single);
            total += moved;
          }
        g_assert_cmpfloat (total / (float)limits[j].n_nodes, <=, limits[j].max_mean);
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
  g_test_add_func ("/graph-layout/new-node-moves-others-little", test_new_node_moves_others_little);
  return g_test_run ();
}
