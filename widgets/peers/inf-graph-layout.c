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

/* On a ring, no edge passes through a node. A new node moves the others by less than one place. */
static void
place_on_ring (InfGraphLayout *layout, GPtrArray *nodes)
{
  double start = is_narrow (layout) ? -G_PI / 2 : G_PI;
  float margin = (is_narrow (layout) ? 4 : 2.6f) * layout->line_height;
  float ry = fmaxf (layout->height / 2 - margin, layout->height / 5);
  float rx = is_narrow (layout)
                 ? layout->width * 0.3f
                 : layout->width / 2 - LABEL_WIDTH_LINES * layout->line_height - MAX_RADIUS;

  rx = fminf (rx, 2.2f * ry);
  ry = fminf (ry, 2.2f * rx);
  layout->radius = fminf (MAX_RADIUS, floorf (fminf (rx, ry) * 2.5f / (float)nodes->len));
  for (guint i = 0; i < nodes->len; i++)
    {
      float angle = (float)(start + 2 * G_PI * i / nodes->len);
      float scale = nodes->len > 1 ? 1 : 0;

      graphene_point_init (&((InfGraphNode *)nodes->pdata[i])->center,
                           roundf (layout->width / 2 + scale * rx * cosf (angle)),
                           roundf (layout->height / 2 + scale * ry * sinf (angle)));
    }
}

/* Maps a key to a point in the unit square, with the finalizer of MurmurHash3. */
static graphene_point_t
hash_to_point (const char *key)
{
  guint32 hash = g_str_hash (key);

  hash = (hash ^ hash >> 16) * 0x85ebca6b;
  hash = (hash ^ hash >> 13) * 0xc2b2ae35;
  hash ^= hash >> 16;
  return GRAPHENE_POINT_INIT ((float)(hash >> 16) / 65536, (float)(hash & 0xffff) / 65536);
}

/* Each node takes the free cell nearest to the hash of its key, so a new node displaces only a
 * few others, by a cell or two. The number of cells grows in steps. */
static void
place_in_cells (InfGraphLayout *layout, GPtrArray *nodes)
{
  float n_wanted = exp2f (ceilf (2 * log2f ((float)nodes->len * CELLS_PER_NODE)) / 2);
  float best_columns = sqrtf (n_wanted * layout->width / layout->height / CELL_ASPECT);
  guint n_columns = (guint)CLAMP (roundf (best_columns), 1, n_wanted);
  guint n_rows = (guint)ceilf (n_wanted / (float)n_columns);
  /* Odd rows are shifted by half a cell, which leaves space for labels below the nodes. */
  float cell_width = layout->width / ((float)n_columns + 0.5f);
  float cell_height = layout->height / (float)n_rows;
  g_autofree gboolean *is_taken = g_new0 (gboolean, n_columns * n_rows);

  layout->radius = CLAMP (floorf (fminf (cell_width, cell_height) / 3), 1, MAX_RADIUS);
  for (guint i = 0; i < nodes->len; i++)
    {
      InfGraphNode *node = nodes->pdata[i];
      graphene_point_t wanted = hash_to_point (node->key);
      float best_distance = G_MAXFLOAT;
      guint best = 0;

      for (guint cell = 0; cell < n_columns * n_rows; cell++)
        {
          guint row = cell / n_columns;
          float dx = (float)(cell % n_columns) + 0.5f - wanted.x * (float)n_columns;
          float dy = (float)row + 0.5f - wanted.y * (float)n_rows;

          if (!is_taken[cell] && dx * dx + dy * dy < best_distance)
            {
              best_distance = dx * dx + dy * dy;
              best = cell;
            }
        }
      guint row = best / n_columns;
      is_taken[best] = TRUE;
      node->center.x = roundf (((float)(best % n_columns) + (row % 2 ? 1 : 0.5f)) * cell_width);
      node->center.y = roundf (((float)row + 0.5f) * cell_height);
    }
}

/* Sets the radius and each node's center. The area must not be empty. */
void
inf_graph_layout_place_nodes (InfGraphLayout *layout)
{
  g_autoptr (GPtrArray) nodes = sort_nodes (layout, compare_keys);

  if (nodes->len > INF_GRAPH_MAX_RING_NODES)
    place_in_cells (layout, nodes);
  else if (nodes->len > 0)
    place_on_ring (layout, nodes);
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
