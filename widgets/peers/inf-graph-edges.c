#include "widgets/peers/inf-graph-edges.h"

#include <math.h>
#include <string.h>

#define NODE_GAP 3
#define ARROW_SIZE 6
/* Transfers run beside the line between two nodes, which a job may already use. */
#define TRANSFER_OFFSET 5
/* More lines of jobs are thin and faint, or they would hide the nodes, which have their color. */
#define MAX_BOLD_JOB_EDGES 24

void
inf_graph_edges_add (GArray *edges, InfGraphEdgeKind kind, graphene_point_t from,
                     graphene_point_t to)
{
  gboolean should_swap = kind != INF_GRAPH_EDGE_TRANSFER && memcmp (&from, &to, sizeof to) > 0;
  InfGraphEdge edge = { kind, should_swap ? to : from, should_swap ? from : to };

  g_array_append_val (edges, edge);
}

static int
compare_edges (gconstpointer a, gconstpointer b)
{
  int order = (int)((const InfGraphEdge *)a)->kind - (int)((const InfGraphEdge *)b)->kind;

  return order ? order : memcmp (a, b, sizeof (InfGraphEdge));
}

/* Sorts the edges and removes duplicates, so that equal pictures have equal arrays. */
void
inf_graph_edges_normalize (GArray *edges)
{
  InfGraphEdge *all = (InfGraphEdge *)edges->data;
  guint n_unique = 0;

  g_array_sort (edges, compare_edges);
  for (guint i = 0; i < edges->len; i++)
    if (n_unique == 0 || compare_edges (&all[i], &all[n_unique - 1]) != 0)
      all[n_unique++] = all[i];
  g_array_set_size (edges, n_unique);
}

/* Draws along the x axis, from 0 to @length. */
static void
draw_edge (cairo_t *cr, InfGraphEdgeKind kind, double length, double gap)
{
  double y = kind == INF_GRAPH_EDGE_TRANSFER ? TRANSFER_OFFSET : 0;

  if (length <= 2 * gap)
    return;
  if (kind == INF_GRAPH_EDGE_TRANSFER)
    {
      cairo_move_to (cr, length * 0.6 + ARROW_SIZE, y);
      cairo_rel_line_to (cr, -2 * ARROW_SIZE, -ARROW_SIZE);
      cairo_rel_line_to (cr, 0, 2 * ARROW_SIZE);
      cairo_fill (cr);
      cairo_set_dash (cr, (double[]){ 5, 4 }, 2, 0);
    }
  cairo_move_to (cr, gap, y);
  cairo_line_to (cr, length - gap, y);
  cairo_stroke (cr);
}

/* @radius is that of the nodes, which the edges do not touch. */
void
inf_graph_edges_draw (GArray *edges, cairo_t *cr, GtkStyleContext *style, double radius)
{
  static const struct
  {
    const char *color;
    float alpha;
    double width;
  } pens[] = {
    [INF_GRAPH_EDGE_NEIGHBOR] = { "window_fg_color", 0.18f, 1 },
    [INF_GRAPH_EDGE_POINTED] = { "window_fg_color", 0.6f, 1.5 },
    [INF_GRAPH_EDGE_JOB] = { "accent_bg_color", 1, 2.5 },
    [INF_GRAPH_EDGE_TRANSFER] = { "purple_2", 1, 2 },
  };
  guint n_job_edges = 0;

  for (guint i = 0; i < edges->len; i++)
    if (g_array_index (edges, InfGraphEdge, i).kind == INF_GRAPH_EDGE_JOB)
      n_job_edges++;
  for (guint i = 0; i < edges->len; i++)
    {
      const InfGraphEdge *edge = &g_array_index (edges, InfGraphEdge, i);
      gboolean is_faint = edge->kind == INF_GRAPH_EDGE_JOB && n_job_edges > MAX_BOLD_JOB_EDGES;
      double dx = edge->to.x - edge->from.x;
      double dy = edge->to.y - edge->from.y;
      GdkRGBA color;

      if (!gtk_style_context_lookup_color (style, pens[edge->kind].color, &color))
        gtk_style_context_get_color (style, &color);
      color.alpha *= is_faint ? 0.3f : pens[edge->kind].alpha;
      cairo_save (cr);
      gdk_cairo_set_source_rgba (cr, &color);
      cairo_set_line_width (cr, is_faint ? 1 : pens[edge->kind].width);
      cairo_translate (cr, edge->from.x, edge->from.y);
      cairo_rotate (cr, atan2 (dy, dx));
      draw_edge (cr, edge->kind, hypot (dx, dy), radius + NODE_GAP);
      cairo_restore (cr);
    }
}
