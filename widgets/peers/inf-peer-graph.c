#include "widgets/peers/inf-peer-graph.h"

#include "widgets/peers/inf-graph-button.h"
#include "widgets/peers/inf-graph-edges.h"
#include "widgets/peers/inf-peer-window.h"

#include <glib/gi18n.h>
#include <math.h>
#include <string.h>

/* A larger grid is drawn in part, starting with the active nodes and the search results. */
#define MAX_NODES 400
/* With more nodes, only this node and the pointed one show their neighbors. */
#define MAX_NODES_WITH_ALL_EDGES 24
#define MAX_ZOOM 8

/**
 * InfPeerGraph:
 *
 * The picture of the grid: a button for each node, edges to gossip neighbors, and the jobs and
 * file transfers. Inside a #GtkScrolledWindow, it can be zoomed.
 *
 * Nodes keep their places when others join or leave. They are spread evenly again when the graph is
 * mapped or resized. Labels are placed again when a text changes, and edges are drawn again when
 * they differ.
 */
struct _InfPeerGraph
{
  GtkWidget parent_instance;

  InfPeerList *list;
  GtkFilter *filter;
  GHashTable *buttons; /* InfPeerItem → InfGraphButton */
  InfGraphButton *hovered;
  InfGraphButton *focused;
  InfGraphLayout layout;
  gboolean are_nodes_placed;
  gboolean are_labels_placed;
  GArray *edges;
  GskRenderNode *drawn_edges;
  GskRenderNode *drawn_labels;
  guint zoom;
  GtkAdjustment *adjustments[2]; /* by GtkOrientation */
};

enum
{
  PROP_FILTER = 1,
  PROP_IS_CROWDED,
  PROP_HADJUSTMENT,
  PROP_VADJUSTMENT,
  PROP_HSCROLL_POLICY,
  PROP_VSCROLL_POLICY,
};

G_DEFINE_FINAL_TYPE_WITH_CODE (InfPeerGraph, inf_peer_graph, GTK_TYPE_WIDGET,
                               G_IMPLEMENT_INTERFACE (GTK_TYPE_SCROLLABLE, NULL))

#define FOR_EACH_BUTTON(button, graph)                                                             \
  for (InfGraphButton *button = (gpointer)gtk_widget_get_first_child (GTK_WIDGET (graph)); button; \
       button = (gpointer)gtk_widget_get_next_sibling (GTK_WIDGET (button)))

static gboolean
is_crowded (InfPeerGraph *self)
{
  return self->layout.nodes->len > INF_GRAPH_MAX_RING_NODES;
}

static graphene_point_t
get_scroll_offset (InfPeerGraph *self)
{
  return GRAPHENE_POINT_INIT (roundf ((float)gtk_adjustment_get_value (self->adjustments[0])),
                              roundf ((float)gtk_adjustment_get_value (self->adjustments[1])));
}

static void
add_edge (InfPeerGraph *self, GArray *edges, InfGraphEdgeKind kind, gpointer from, gpointer to)
{
  InfGraphButton *a = g_hash_table_lookup (self->buttons, from);
  InfGraphButton *b = g_hash_table_lookup (self->buttons, to);

  if (a && b && a != b)
    inf_graph_edges_add (edges, kind, inf_graph_button_get_node (a)->center,
                         inf_graph_button_get_node (b)->center);
}

static void
update_edges (InfPeerGraph *self)
{
  g_autoptr (GArray) edges = g_array_new (FALSE, FALSE, sizeof (InfGraphEdge));
  InfGraphButton *pointed = self->hovered ? self->hovered : self->focused;
  GArray *links = inf_peer_list_get_links (self->list);

  FOR_EACH_BUTTON (button, self)
    {
      InfPeerItem *peer = inf_graph_button_get_peer (button);

      if (self->layout.nodes->len > MAX_NODES_WITH_ALL_EDGES && button != pointed && !peer->is_self)
        continue;
      for (char **id = peer->neighbor_ids; *id; id++)
        add_edge (self, edges, button == pointed ? INF_GRAPH_EDGE_POINTED : INF_GRAPH_EDGE_NEIGHBOR,
                  peer, inf_keyed_list_find (INF_KEYED_LIST (self->list), *id));
    }
  for (guint i = 0; i < links->len; i++)
    {
      InfPeerLink *link = &g_array_index (links, InfPeerLink, i);

      add_edge (self, edges,
                link->kind == INF_ACTIVITY_JOB ? INF_GRAPH_EDGE_JOB : INF_GRAPH_EDGE_TRANSFER,
                link->from, link->to);
    }
  inf_graph_edges_normalize (edges);
  if (edges->len == self->edges->len
      && (edges->len == 0
          || memcmp (edges->data, self->edges->data, edges->len * sizeof (InfGraphEdge)) == 0))
    return;
  g_array_unref (self->edges);
  self->edges = g_steal_pointer (&edges);
  g_clear_pointer (&self->drawn_edges, gsk_render_node_unref);
  gtk_widget_queue_draw (GTK_WIDGET (self));
}

static void
scroll_to (InfPeerGraph *self, InfGraphButton *button)
{
  graphene_point_t center = inf_graph_button_get_node (button)->center;
  float margin = 4 * self->layout.line_height;

  gtk_adjustment_clamp_page (self->adjustments[0], center.x - 2 * margin, center.x + 2 * margin);
  gtk_adjustment_clamp_page (self->adjustments[1], center.y - margin, center.y + margin);
}

static void
on_button_state_changed (InfPeerGraph *self, GtkStateFlags old, InfGraphButton *button)
{
  const GtkStateFlags focus = GTK_STATE_FLAG_FOCUSED | GTK_STATE_FLAG_FOCUS_VISIBLE;
  GtkStateFlags flags = gtk_widget_get_state_flags (GTK_WIDGET (button));

  if (flags & GTK_STATE_FLAG_PRELIGHT)
    self->hovered = button;
  else if (self->hovered == button)
    self->hovered = NULL;
  if ((flags & focus) == focus)
    self->focused = button;
  else if (self->focused == button)
    self->focused = NULL;
  if (flags & ~old & GTK_STATE_FLAG_FOCUSED)
    scroll_to (self, button);
  if ((flags ^ old) & (focus | GTK_STATE_FLAG_PRELIGHT))
    update_edges (self);
}

static void
on_button_clicked (InfPeerGraph *self, InfGraphButton *button)
{
  inf_peer_window_show (GTK_WIDGET (self), self->list, inf_graph_button_get_peer (button));
}

/* Labels can be clicked too. */
static void
on_released (InfPeerGraph *self, int n_presses, double x, double y)
{
  graphene_point_t offset = get_scroll_offset (self);
  graphene_point_t point = GRAPHENE_POINT_INIT ((float)x + offset.x, (float)y + offset.y);

  FOR_EACH_BUTTON (button, self)
    {
      InfGraphNode *node = inf_graph_button_get_node (button);

      if (n_presses == 1 && node->label != INF_GRAPH_LABEL_NONE
          && graphene_rect_contains_point (&node->label_bounds, &point))
        on_button_clicked (self, button);
    }
}

static void
add_button (InfPeerGraph *self, InfPeerItem *peer)
{
  InfGraphButton *button = inf_graph_button_new (peer);
  GtkWidget *next = NULL;

  /* The children are sorted by name, for Tab and screen readers. */
  FOR_EACH_BUTTON (other, self)
    if (!next
        && strcmp (inf_graph_button_get_node (other)->key, inf_graph_button_get_node (button)->key)
               > 0)
      next = GTK_WIDGET (other);
  gtk_widget_insert_before (GTK_WIDGET (button), GTK_WIDGET (self), next);
  g_signal_connect_swapped (button, "clicked", G_CALLBACK (on_button_clicked), self);
  g_signal_connect_swapped (button, "state-flags-changed", G_CALLBACK (on_button_state_changed),
                            self);
  g_hash_table_insert (self->buttons, peer, button);
  g_ptr_array_add (self->layout.nodes, inf_graph_button_get_node (button));
  self->are_nodes_placed = FALSE;
}

static gboolean
remove_unwanted_button (gpointer peer, gpointer button, gpointer wanted)
{
  InfPeerGraph *self = INF_PEER_GRAPH (gtk_widget_get_parent (button));

  if (wanted && g_hash_table_contains (wanted, peer))
    return FALSE;
  self->hovered = self->hovered == button ? NULL : self->hovered;
  self->focused = self->focused == button ? NULL : self->focused;
  self->are_nodes_placed = FALSE;
  g_ptr_array_remove_fast (self->layout.nodes, inf_graph_button_get_node (button));
  g_signal_handlers_disconnect_by_data (button, self);
  gtk_widget_unparent (button);
  return TRUE;
}

static gboolean
is_searched (InfPeerGraph *self)
{
  return self->filter && gtk_filter_get_strictness (self->filter) != GTK_FILTER_MATCH_ALL;
}

/* Returns (transfer container) the set of peers to draw. */
static GHashTable *
choose_peers (InfPeerGraph *self)
{
  GHashTable *chosen = g_hash_table_new (NULL, NULL);
  guint n_peers = g_list_model_get_n_items (G_LIST_MODEL (self->list));

  for (guint pass = n_peers > MAX_NODES ? 0 : 2; pass <= 2; pass++)
    for (guint i = 0; i < n_peers && g_hash_table_size (chosen) < MAX_NODES; i++)
      {
        g_autoptr (InfPeerItem) peer = g_list_model_get_item (G_LIST_MODEL (self->list), i);

        if (pass == 2 || (pass == 1 && is_searched (self) && gtk_filter_match (self->filter, peer))
            || *peer->role || peer->is_job_host)
          g_hash_table_add (chosen, peer);
      }
  return chosen;
}

static void
update_nodes (InfPeerGraph *self)
{
  gboolean was_crowded = is_crowded (self);
  GHashTableIter iter;
  gpointer peer;

  if (!self->list || !gtk_widget_get_mapped (GTK_WIDGET (self)))
    return;
  g_autoptr (GHashTable) wanted = choose_peers (self);
  g_hash_table_foreach_remove (self->buttons, remove_unwanted_button, wanted);
  g_hash_table_iter_init (&iter, wanted);
  while (g_hash_table_iter_next (&iter, &peer, NULL))
    {
      if (!g_hash_table_contains (self->buttons, peer))
        add_button (self, peer);
      if (inf_graph_button_update (g_hash_table_lookup (self->buttons, peer), is_searched (self),
                                   self->filter && gtk_filter_match (self->filter, peer)))
        self->are_labels_placed = FALSE;
    }
  if (was_crowded != is_crowded (self))
    {
      self->zoom = 1;
      g_object_notify (G_OBJECT (self), "is-crowded");
    }
  if (self->are_nodes_placed && self->are_labels_placed)
    update_edges (self);
  else
    gtk_widget_queue_allocate (GTK_WIDGET (self));
}

static void
on_filter_changed (InfPeerGraph *self)
{
  update_nodes (self);
  FOR_EACH_BUTTON (button, self)
    if (is_searched (self) && gtk_filter_match (self->filter, inf_graph_button_get_peer (button)))
      {
        scroll_to (self, button);
        break;
      }
}

/* Keeps the same point in the middle when the size of the picture changes. */
static void
configure_adjustment (InfPeerGraph *self, GtkAdjustment *adjustment, double page)
{
  double upper = gtk_adjustment_get_upper (adjustment);
  double middle
      = gtk_adjustment_get_value (adjustment) + gtk_adjustment_get_page_size (adjustment) / 2;

  if (upper == page * self->zoom && gtk_adjustment_get_page_size (adjustment) == page)
    return;
  g_signal_handlers_block_by_func (adjustment, gtk_widget_queue_allocate, self);
  gtk_adjustment_configure (adjustment,
                            (upper > 0 ? middle / upper : 0.5) * page * self->zoom - page / 2, 0,
                            page * self->zoom, page / 10, page * 0.9, page);
  g_signal_handlers_unblock_by_func (adjustment, gtk_widget_queue_allocate, self);
}

static void
forget_places (InfPeerGraph *self)
{
  FOR_EACH_BUTTON (button, self)
    inf_graph_button_get_node (button)->is_placed = FALSE;
  self->are_nodes_placed = FALSE;
}

static void
update_layout (InfPeerGraph *self, float width, float height)
{
  g_autoptr (PangoLayout) line = gtk_widget_create_pango_layout (GTK_WIDGET (self), "X");
  InfGraphLayout *layout = &self->layout;
  int line_height;

  pango_layout_get_pixel_size (line, NULL, &line_height);
  if (layout->width != width || layout->height != height
      || layout->line_height != (float)line_height)
    {
      *layout = (InfGraphLayout){ layout->nodes, width, height, (float)line_height };
      forget_places (self);
    }
  if (!self->are_nodes_placed)
    {
      inf_graph_layout_place_nodes (layout);
      self->are_labels_placed = FALSE;
    }
  if (!self->are_labels_placed)
    {
      FOR_EACH_BUTTON (button, self)
        inf_graph_button_measure_label (button);
      inf_graph_layout_place_labels (layout);
      g_clear_pointer (&self->drawn_labels, gsk_render_node_unref);
      g_clear_pointer (&self->drawn_edges, gsk_render_node_unref);
      update_edges (self);
    }
  self->are_nodes_placed = TRUE;
  self->are_labels_placed = TRUE;
}

static void
inf_peer_graph_size_allocate (GtkWidget *widget, int width, int height, int baseline)
{
  InfPeerGraph *self = INF_PEER_GRAPH (widget);

  configure_adjustment (self, self->adjustments[0], width);
  configure_adjustment (self, self->adjustments[1], height);
  if (!self->list)
    return;
  update_layout (self, (float)(MAX (width, 1) * self->zoom), (float)(MAX (height, 1) * self->zoom));

  graphene_point_t offset = get_scroll_offset (self);
  FOR_EACH_BUTTON (button, self)
    {
      graphene_point_t center = inf_graph_button_get_node (button)->center;
      int radius = (int)self->layout.radius;

      gtk_widget_measure (GTK_WIDGET (button), GTK_ORIENTATION_HORIZONTAL, -1, NULL, NULL, NULL,
                          NULL);
      gtk_widget_size_allocate (GTK_WIDGET (button),
                                &(GtkAllocation){ (int)(center.x - offset.x) - radius,
                                                  (int)(center.y - offset.y) - radius, 2 * radius,
                                                  2 * radius },
                                -1);
    }
  gtk_widget_queue_draw (widget);
}

/* Keeps the edges from crossing the labels. */
static void
clip_labels (InfPeerGraph *self, cairo_t *cr, const graphene_rect_t *area)
{
  cairo_rectangle (cr, area->origin.x, area->origin.y, area->size.width, area->size.height);
  for (guint i = 0; i < self->layout.nodes->len; i++)
    {
      const InfGraphNode *node = self->layout.nodes->pdata[i];
      const graphene_rect_t *label = &node->label_bounds;

      if (node->label != INF_GRAPH_LABEL_NONE)
        cairo_rectangle (cr, label->origin.x, label->origin.y, label->size.width,
                         label->size.height);
    }
  cairo_set_fill_rule (cr, CAIRO_FILL_RULE_EVEN_ODD);
  cairo_clip (cr);
}

static void
inf_peer_graph_snapshot (GtkWidget *widget, GtkSnapshot *snapshot)
{
  InfPeerGraph *self = INF_PEER_GRAPH (widget);
  GtkStyleContext *style = gtk_widget_get_style_context (widget);
  graphene_point_t offset = get_scroll_offset (self);
  graphene_rect_t visible
      = GRAPHENE_RECT_INIT (offset.x, offset.y, (float)gtk_widget_get_width (widget),
                            (float)gtk_widget_get_height (widget));
  graphene_rect_t drawn = { 0 };

  if (self->drawn_edges)
    gsk_render_node_get_bounds (self->drawn_edges, &drawn);
  if (!self->drawn_edges || !graphene_rect_equal (&drawn, &visible))
    {
      g_clear_pointer (&self->drawn_edges, gsk_render_node_unref);
      self->drawn_edges = gsk_cairo_node_new (&visible);
      cairo_t *cr = gsk_cairo_node_get_draw_context (self->drawn_edges);
      clip_labels (self, cr, &visible);
      inf_graph_edges_draw (self->edges, cr, style, self->layout.radius);
      cairo_destroy (cr);
    }
  if (!self->drawn_labels)
    {
      GtkSnapshot *labels = gtk_snapshot_new ();
      GdkRGBA color;

      gtk_style_context_get_color (style, &color);
      FOR_EACH_BUTTON (button, self)
        inf_graph_button_draw_label (button, labels, color);
      self->drawn_labels = gtk_snapshot_free_to_node (labels);
    }
  gtk_snapshot_save (snapshot);
  gtk_snapshot_translate (snapshot, &GRAPHENE_POINT_INIT (-offset.x, -offset.y));
  gtk_snapshot_append_node (snapshot, self->drawn_edges);
  if (self->drawn_labels)
    gtk_snapshot_append_node (snapshot, self->drawn_labels);
  gtk_snapshot_restore (snapshot);
  GTK_WIDGET_CLASS (inf_peer_graph_parent_class)->snapshot (widget, snapshot);
}

static void
inf_peer_graph_css_changed (GtkWidget *widget, GtkCssStyleChange *change)
{
  InfPeerGraph *self = INF_PEER_GRAPH (widget);

  GTK_WIDGET_CLASS (inf_peer_graph_parent_class)->css_changed (widget, change);
  g_clear_pointer (&self->drawn_edges, gsk_render_node_unref);
  g_clear_pointer (&self->drawn_labels, gsk_render_node_unref);
}

/* A crowded graph is one tab stop. The arrow keys move between its nodes. */
static gboolean
inf_peer_graph_focus (GtkWidget *widget, GtkDirectionType direction)
{
  if (is_crowded (INF_PEER_GRAPH (widget)) && gtk_widget_get_focus_child (widget)
      && (direction == GTK_DIR_TAB_FORWARD || direction == GTK_DIR_TAB_BACKWARD))
    return FALSE;
  return GTK_WIDGET_CLASS (inf_peer_graph_parent_class)->focus (widget, direction);
}

static void
inf_peer_graph_map (GtkWidget *widget)
{
  InfPeerGraph *self = INF_PEER_GRAPH (widget);

  GTK_WIDGET_CLASS (inf_peer_graph_parent_class)->map (widget);
  if (self->list)
    inf_peer_list_hold (self->list);
  forget_places (self);
  update_nodes (self);
}

static void
inf_peer_graph_unmap (GtkWidget *widget)
{
  if (INF_PEER_GRAPH (widget)->list)
    inf_peer_list_release (INF_PEER_GRAPH (widget)->list);
  GTK_WIDGET_CLASS (inf_peer_graph_parent_class)->unmap (widget);
}

/* Doubles the size of the picture if @steps is positive, and otherwise halves it. */
void
inf_peer_graph_zoom (InfPeerGraph *self, int steps)
{
  if (is_crowded (self))
    self->zoom = steps > 0 ? MIN (self->zoom * 2, MAX_ZOOM) : MAX (self->zoom / 2, 1);
  gtk_widget_queue_allocate (GTK_WIDGET (self));
}

static void
set_adjustment (InfPeerGraph *self, GtkOrientation orientation, GtkAdjustment *adjustment)
{
  GtkAdjustment **current = &self->adjustments[orientation];

  if (*current)
    g_signal_handlers_disconnect_by_data (*current, self);
  g_clear_object (current);
  *current = g_object_ref_sink (adjustment ? adjustment : gtk_adjustment_new (0, 0, 0, 0, 0, 0));
  g_signal_connect_object (*current, "value-changed", G_CALLBACK (gtk_widget_queue_allocate), self,
                           G_CONNECT_SWAPPED);
}

static void
inf_peer_graph_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfPeerGraph *self = INF_PEER_GRAPH (object);

  if (id == PROP_IS_CROWDED)
    g_value_set_boolean (value, is_crowded (self));
  else if (id == PROP_HADJUSTMENT || id == PROP_VADJUSTMENT)
    g_value_set_object (value, self->adjustments[id - PROP_HADJUSTMENT]);
  else
    g_value_set_enum (value, GTK_SCROLL_MINIMUM);
}

static void
inf_peer_graph_set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  InfPeerGraph *self = INF_PEER_GRAPH (object);

  if (id == PROP_HADJUSTMENT || id == PROP_VADJUSTMENT)
    set_adjustment (self, id - PROP_HADJUSTMENT, g_value_get_object (value));
  else if (id == PROP_FILTER && g_set_object (&self->filter, g_value_get_object (value)))
    g_signal_connect_object (self->filter, "changed", G_CALLBACK (on_filter_changed), self,
                             G_CONNECT_SWAPPED);
}

static void
inf_peer_graph_dispose (GObject *object)
{
  g_hash_table_foreach_remove (INF_PEER_GRAPH (object)->buttons, remove_unwanted_button, NULL);
  G_OBJECT_CLASS (inf_peer_graph_parent_class)->dispose (object);
}

static void
inf_peer_graph_finalize (GObject *object)
{
  InfPeerGraph *self = INF_PEER_GRAPH (object);

  g_clear_object (&self->list);
  g_clear_object (&self->filter);
  g_clear_object (&self->adjustments[0]);
  g_clear_object (&self->adjustments[1]);
  g_clear_pointer (&self->drawn_edges, gsk_render_node_unref);
  g_clear_pointer (&self->drawn_labels, gsk_render_node_unref);
  g_hash_table_unref (self->buttons);
  g_ptr_array_unref (self->layout.nodes);
  g_array_unref (self->edges);
  G_OBJECT_CLASS (inf_peer_graph_parent_class)->finalize (object);
}

static void
inf_peer_graph_class_init (InfPeerGraphClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->get_property = inf_peer_graph_get_property;
  object_class->set_property = inf_peer_graph_set_property;
  object_class->dispose = inf_peer_graph_dispose;
  object_class->finalize = inf_peer_graph_finalize;
  widget_class->map = inf_peer_graph_map;
  widget_class->unmap = inf_peer_graph_unmap;
  widget_class->size_allocate = inf_peer_graph_size_allocate;
  widget_class->snapshot = inf_peer_graph_snapshot;
  widget_class->css_changed = inf_peer_graph_css_changed;
  widget_class->focus = inf_peer_graph_focus;
  /* Nodes that do not match this filter are dimmed. */
  g_object_class_install_property (object_class, PROP_FILTER,
                                   g_param_spec_object ("filter", NULL, NULL, GTK_TYPE_FILTER,
                                                        G_PARAM_WRITABLE | G_PARAM_STATIC_STRINGS));
  /* Whether there are so many nodes that zooming helps. */
  g_object_class_install_property (
      object_class, PROP_IS_CROWDED,
      g_param_spec_boolean ("is-crowded", NULL, NULL, FALSE,
                            G_PARAM_READABLE | G_PARAM_STATIC_STRINGS));
  g_object_class_override_property (object_class, PROP_HADJUSTMENT, "hadjustment");
  g_object_class_override_property (object_class, PROP_VADJUSTMENT, "vadjustment");
  g_object_class_override_property (object_class, PROP_HSCROLL_POLICY, "hscroll-policy");
  g_object_class_override_property (object_class, PROP_VSCROLL_POLICY, "vscroll-policy");
  gtk_widget_class_set_css_name (widget_class, "graph");
  gtk_widget_class_set_accessible_role (widget_class, GTK_ACCESSIBLE_ROLE_GROUP);
}

static void
inf_peer_graph_init (InfPeerGraph *self)
{
  GtkGesture *click = gtk_gesture_click_new ();

  self->buttons = g_hash_table_new (NULL, NULL);
  self->layout.nodes = g_ptr_array_new ();
  self->edges = g_array_new (FALSE, FALSE, sizeof (InfGraphEdge));
  self->zoom = 1;
  set_adjustment (self, GTK_ORIENTATION_HORIZONTAL, NULL);
  set_adjustment (self, GTK_ORIENTATION_VERTICAL, NULL);
  g_signal_connect_swapped (click, "released", G_CALLBACK (on_released), self);
  gtk_widget_add_controller (GTK_WIDGET (self), GTK_EVENT_CONTROLLER (click));
  gtk_accessible_update_property (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Graph of the grid"), -1);
  gtk_widget_set_overflow (GTK_WIDGET (self), GTK_OVERFLOW_HIDDEN);
}

/* Sets the peers to draw. The graph keeps the list current while it is mapped. Must be called only
 * once. */
void
inf_peer_graph_set_list (InfPeerGraph *self, InfPeerList *list)
{
  g_return_if_fail (!self->list);

  self->list = g_object_ref (list);
  g_signal_connect_object (list, "changed", G_CALLBACK (update_nodes), self, G_CONNECT_SWAPPED);
  if (gtk_widget_get_mapped (GTK_WIDGET (self)))
    inf_peer_list_hold (list);
  update_nodes (self);
}
