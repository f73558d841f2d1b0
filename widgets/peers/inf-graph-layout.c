#include "widgets/peers/inf-graph-layout.h"

#include <math.h>
#include <string.h>

#define MAX_RADIUS 11
#define LABEL_GAP 4
/* The space beside a ring for a typical label, in line heights. */
#define LABEL_WIDTH_LINES 13.5f
/* Cells have roughly the shape of a label, and enough stay empty to make conflicts rare. */
#define CELL_ASPECT 2.2f
#define CELLS_PER_NODE 2
/* The number of places on a ring that a joining node chooses from. */
#define RING_PLACES 120

static int
compare_keys (gconstpointer a, gconstpointer b)
{
  return strcmp ((*(InfGraphNode **)a)->key, (*(InfGraphNode **)b)->key);
}

static int
compare_priorities (gconstpointer a, gconstpointer b)
{
  int order = (*(InfGraphNode **)b)->priority - (*(InfGraphNode **)a)->priority;

  return order ? order : compare_keys (a, b);
}

static GPtrArray *
sort_nodes (InfGraphLayout *layout, GCompareFunc compare)
{
  GPtrArray *sorted = g_ptr_array_sized_new (layout->nodes->len);

  g_ptr_array_extend (sorted, layout->nodes, NULL, NULL);
  g_ptr_array_sort (sorted, compare);
  return sorted;
}

/* Returns whether labels must go above and below a ring, instead of beside it. */
static gboolean
is_narrow (InfGraphLayout *layout)
{
  return layout->width < 2.45f * LABEL_WIDTH_LINES * layout->line_height;
}

/* Returns @n_places points on a ring, where no edge passes through a node. */
static GArray *
make_ring (InfGraphLayout *layout, guint n_places, float *ret_radius)
{
  GArray *places = g_array_new (FALSE, FALSE, sizeof (graphene_point_t));
  double start = is_narrow (layout) ? -G_PI / 2 : G_PI;
  float margin = (is_narrow (layout) ? 4 : 2.6f) * layout->line_height;
  float ry = fmaxf (layout->height / 2 - margin, layout->height / 5);
  float rx = is_narrow (layout)
                 ? layout->width * 0.3f
                 : layout->width / 2 - LABEL_WIDTH_LINES * layout->line_height - MAX_RADIUS;

  rx = fminf (rx, 2.2f * ry);
  ry = fminf (ry, 2.2f * rx);
  *ret_radius = fminf (MAX_RADIUS, floorf (fminf (rx, ry) * 2.5f / (float)layout->nodes->len));
  for (guint i = 0; i < n_places; i++)
    {
      float angle = (float)(start + 2 * G_PI * i / n_places);
      float scale = n_places > 1 ? 1 : 0;
      graphene_point_t place = { roundf (layout->width / 2 + scale * rx * cosf (angle)),
                                 roundf (layout->height / 2 + scale * ry * sinf (angle)) };

      g_array_append_val (places, place);
    }
  return places;
}

/* Returns the centers of cells that cover the area. Their number grows in steps. */
static GArray *
make_cells (InfGraphLayout *layout, float *ret_radius)
{
  GArray *places = g_array_new (FALSE, FALSE, sizeof (graphene_point_t));
  float n_wanted = exp2f (ceilf (2 * log2f ((float)layout->nodes->len * CELLS_PER_NODE)) / 2);
  float best_columns = sqrtf (n_wanted * layout->width / layout->height / CELL_ASPECT);
  guint n_columns = (guint)CLAMP (roundf (best_columns), 1, n_wanted);
  guint n_rows = (guint)ceilf (n_wanted / (float)n_columns);
  /* Odd rows are shifted by half a cell, which leaves space for labels below the nodes. */
  float width = layout->width / ((float)n_columns + 0.5f);
  float height = layout->height / (float)n_rows;

  *ret_radius = CLAMP (floorf (fminf (width, height) / 3), 1, MAX_RADIUS);
  for (guint i = 0; i < n_columns * n_rows; i++)
    {
      guint row = i / n_columns;
      graphene_point_t place = { roundf (((float)(i % n_columns) + (row % 2 ? 1 : 0.5f)) * width),
                                 roundf (((float)row + 0.5f) * height) };

      g_array_append_val (places, place);
    }
  return places;
}

/* Returns a squared distance in which a cell is as wide as it is high. */
static float
get_cell_distance (graphene_point_t a, graphene_point_t b)
{
  float dx = (a.x - b.x) / CELL_ASPECT;

  return dx * dx + (a.y - b.y) * (a.y - b.y);
}

/* Maps a key to a point in the area, with the finalizer of MurmurHash3. */
static graphene_point_t
hash_to_point (InfGraphLayout *layout, const char *key)
{
  guint32 hash = g_str_hash (key);

  hash = (hash ^ hash >> 16) * 0x85ebca6b;
  hash = (hash ^ hash >> 13) * 0xc2b2ae35;
  hash ^= hash >> 16;
  return GRAPHENE_POINT_INIT ((float)(hash >> 16) / 65536 * layout->width,
                              (float)(hash & 0xffff) / 65536 * layout->height);
}

/* A ring is sorted by key. In a larger grid, each node takes the free cell nearest to the hash of
 * its key, so that it has about the same place in every picture. */
static void
place_all (InfGraphLayout *layout, GPtrArray *nodes)
{
  gboolean is_ring = nodes->len <= INF_GRAPH_MAX_RING_NODES;
  g_autoptr (GArray) places = is_ring ? make_ring (layout, nodes->len, &layout->radius)
                                      : make_cells (layout, &layout->radius);
  graphene_point_t *free_places = (graphene_point_t *)places->data;

  for (guint i = 0; i < nodes->len; i++)
    {
      InfGraphNode *node = nodes->pdata[i];
      graphene_point_t wanted = hash_to_point (layout, node->key);
      guint best = 0;

      for (guint j = 1; !is_ring && j < places->len; j++)
        if (get_cell_distance (free_places[j], wanted)
            < get_cell_distance (free_places[best], wanted))
          best = j;
      node->center = free_places[best];
      node->is_placed = TRUE;
      g_array_remove_index (places, best);
    }
}

/* Puts @node at the place that is farthest from all placed nodes. */
static void
place_in_gap (InfGraphLayout *layout, InfGraphNode *node)
{
  float radius, widest_gap = -1;
  g_autoptr (GArray) places = layout->nodes->len <= INF_GRAPH_MAX_RING_NODES
                                  ? make_ring (layout, RING_PLACES, &radius)
                                  : make_cells (layout, &radius);

  for (guint i = 0; i < places->len; i++)
    {
      graphene_point_t place = g_array_index (places, graphene_point_t, i);
      float gap = G_MAXFLOAT;

      for (guint j = 0; j < layout->nodes->len && gap > widest_gap; j++)
        {
          InfGraphNode *other = layout->nodes->pdata[j];

          if (other->is_placed)
            gap = fminf (gap, hypotf (place.x - other->center.x, place.y - other->center.y));
        }
      if (gap > widest_gap)
        {
          widest_gap = gap;
          node->center = place;
        }
    }
  node->is_placed = TRUE;
  layout->radius = fminf (layout->radius, CLAMP (floorf (widest_gap / 3), 1, radius));
}

/**
 * inf_graph_layout_place_nodes:
 *
 * Sets the radius, and the center of each node that is not yet placed. The other nodes stay where
 * they are, unless there is only one or they are the minority. The area must not be empty.
 */
void
inf_graph_layout_place_nodes (InfGraphLayout *layout)
{
  g_autoptr (GPtrArray) nodes = sort_nodes (layout, compare_keys);
  guint n_placed = 0;

  for (guint i = 0; i < nodes->len; i++)
    n_placed += ((InfGraphNode *)nodes->pdata[i])->is_placed;
  if (n_placed < 2 || 2 * n_placed < nodes->len)
    place_all (layout, nodes);
  for (guint i = 0; i < nodes->len; i++)
    if (!((InfGraphNode *)nodes->pdata[i])->is_placed)
      place_in_gap (layout, nodes->pdata[i]);
}

static gboolean
is_near (const graphene_rect_t *a, float x, float y, float width, float height, float gap)
{
  return a->origin.x < x + width + gap && x < a->origin.x + a->size.width + gap
         && a->origin.y < y + height + gap / 2 && y < a->origin.y + a->size.height + gap / 2;
}

static gboolean
is_free (InfGraphLayout *layout, InfGraphNode *node, const graphene_rect_t *bounds)
{
  float radius = layout->radius;

  if (bounds->origin.x < 0 || bounds->origin.x + bounds->size.width > layout->width
      || bounds->origin.y < 0 || bounds->origin.y + bounds->size.height > layout->height)
    return FALSE;
  for (guint i = 0; i < layout->nodes->len; i++)
    {
      InfGraphNode *other = layout->nodes->pdata[i];
      graphene_rect_t *label = &other->label_bounds;

      if (other == node)
        continue;
      /* The gap is larger than that to the label's own node, so that it is clear whose it is. */
      if (is_near (bounds, other->center.x - radius, other->center.y - radius, 2 * radius,
                   2 * radius, 2 * LABEL_GAP)
          || (other->label != INF_GRAPH_LABEL_NONE
              && is_near (bounds, label->origin.x, label->origin.y, label->size.width,
                          label->size.height, 2 * LABEL_GAP)))
        return FALSE;
    }
  return TRUE;
}

/* Puts a label next to @node if it fits. @dx and @dy give the side, and are -1, 0 or 1. */
static gboolean
try_label (InfGraphLayout *layout, InfGraphNode *node, InfGraphLabel label, float dx, float dy)
{
  graphene_rect_t bounds = { .size = node->label_sizes[label] };
  float distance = layout->radius + LABEL_GAP + (dy == 0 ? 3 : 0);

  bounds.origin.x = roundf (node->center.x + dx * distance + (dx - 1) * bounds.size.width / 2);
  bounds.origin.y = roundf (node->center.y + dy * distance + (dy - 1) * bounds.size.height / 2);
  if (dy != 0)
    bounds.origin.x = fmaxf (0, fminf (bounds.origin.x, layout->width - bounds.size.width));
  if (!is_free (layout, node, &bounds))
    return FALSE;
  node->label = label;
  node->label_bounds = bounds;
  return TRUE;
}

/* Tries the forms @first to @last on each side, starting with the sides that face away from the
 * middle, where a ring has no edges. */
static void
place_label (InfGraphLayout *layout, InfGraphNode *node, InfGraphLabel first, InfGraphLabel last)
{
  float x = node->center.x - layout->width / 2;
  float dx = x < -1 ? -1 : 1;
  float dy = node->center.y < layout->height / 2 - 1 ? -1 : 1;
  const float sides[][2] = { { fabsf (x) <= 1 ? 0 : dx, fabsf (x) <= 1 ? dy : 0 },
                             { dx, dy },
                             { 0, dy },
                             { dx, 0 },
                             { dx, -dy },
                             { 0, -dy },
                             { -dx, 0 } };

  for (guint i = 0; i < G_N_ELEMENTS (sides); i++)
    for (InfGraphLabel label = first; label <= last; label++)
      if (try_label (layout, node, label, sides[i][0], sides[i][1]))
        return;
}

/**
 * inf_graph_layout_place_labels:
 *
 * Gives as many nodes as possible their name, and then adds details where there is space. A label
 * never overlaps a node or another label, and never leaves the area.
 */
void
inf_graph_layout_place_labels (InfGraphLayout *layout)
{
  g_autoptr (GPtrArray) nodes = sort_nodes (layout, compare_priorities);
  InfGraphLabel longest = is_narrow (layout) ? INF_GRAPH_LABEL_STACKED : INF_GRAPH_LABEL_WIDE;

  for (guint i = 0; i < nodes->len; i++)
    ((InfGraphNode *)nodes->pdata[i])->label = INF_GRAPH_LABEL_NONE;
  for (guint i = 0; i < nodes->len; i++)
    place_label (layout, nodes->pdata[i], INF_GRAPH_LABEL_NAME, INF_GRAPH_LABEL_NAME);
  for (guint i = 0; i < nodes->len; i++)
    if (((InfGraphNode *)nodes->pdata[i])->label == INF_GRAPH_LABEL_NAME)
      place_label (layout, nodes->pdata[i], longest, INF_GRAPH_LABEL_STACKED);
}
