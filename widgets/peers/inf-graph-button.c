#include "widgets/peers/inf-graph-button.h"

#define MAX_NAME_CHARS 24
#define DETAILS_ALPHA 0.65
#define UNMATCHED_OPACITY 0.25f

struct _InfGraphButton
{
  GtkButton parent_instance;

  InfPeerItem *peer;
  InfGraphNode node;
  char *key;
  char *summary; /* the text that @layouts were built from */
  PangoLayout *layouts[INF_GRAPH_LABEL_NONE];
  gboolean is_dimmed;
};

G_DEFINE_FINAL_TYPE (InfGraphButton, inf_graph_button, GTK_TYPE_BUTTON)

static void
inf_graph_button_finalize (GObject *object)
{
  InfGraphButton *self = INF_GRAPH_BUTTON (object);

  for (guint i = 0; i < G_N_ELEMENTS (self->layouts); i++)
    g_clear_object (&self->layouts[i]);
  g_object_unref (self->peer);
  g_free (self->key);
  g_free (self->summary);
  G_OBJECT_CLASS (inf_graph_button_parent_class)->finalize (object);
}

static void
inf_graph_button_class_init (InfGraphButtonClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_graph_button_finalize;
  gtk_widget_class_set_css_name (GTK_WIDGET_CLASS (klass), "node");
}

static void
inf_graph_button_init (InfGraphButton *self)
{
  gtk_widget_set_cursor_from_name (GTK_WIDGET (self), "pointer");
}

InfGraphButton *
inf_graph_button_new (InfPeerItem *peer)
{
  InfGraphButton *self = g_object_new (INF_TYPE_GRAPH_BUTTON, NULL);

  self->peer = g_object_ref (peer);
  self->key = g_strconcat (peer->view.name, " ", peer->view.id, NULL);
  self->node = (InfGraphNode){ .key = self->key, .label = INF_GRAPH_LABEL_NONE };
  return self;
}

InfPeerItem *
inf_graph_button_get_peer (InfGraphButton *self)
{
  return self->peer;
}

InfGraphNode *
inf_graph_button_get_node (InfGraphButton *self)
{
  return &self->node;
}

/**
 * inf_graph_button_update:
 * @is_searched: whether a search is active
 * @is_match: whether the node matches it
 *
 * Returns: whether the label has changed and must be placed again
 */
gboolean
inf_graph_button_update (InfGraphButton *self, gboolean is_searched, gboolean is_match)
{
  const char *summary = self->peer->summary;
  const char *style = self->peer->style;
  gboolean is_self = self->peer->is_self;
  gboolean is_dimmed = is_searched && !is_match;
  int priority = 8 * (is_searched && is_match) + 4 * (*self->peer->role != '\0')
                 + 2 * self->peer->is_job_host + g_str_equal (style, "busy");
  gboolean has_changed = priority != self->node.priority || is_dimmed != self->is_dimmed;

  if (!gtk_widget_has_css_class (GTK_WIDGET (self), style))
    gtk_widget_set_css_classes (GTK_WIDGET (self),
                                (const char *[]){ style, is_self ? "self" : NULL, NULL });
  gtk_widget_set_opacity (GTK_WIDGET (self), is_dimmed ? UNMATCHED_OPACITY : 1);
  self->is_dimmed = is_dimmed;
  self->node.priority = priority;
  if (g_strcmp0 (summary, self->summary) == 0)
    return has_changed;
  inf_set_string (&self->summary, g_strdup (summary));
  gtk_widget_set_tooltip_text (GTK_WIDGET (self), summary);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_PROPERTY_LABEL, summary,
                                  -1);
  for (guint i = 0; i < G_N_ELEMENTS (self->layouts); i++)
    g_clear_object (&self->layouts[i]);
  return TRUE;
}

static void
append_part (GString *text, const char *separator, const char *part)
{
  if (*part)
    g_string_append_printf (text, "%s%s", separator, part);
}

static PangoLayout *
create_layout (InfGraphButton *self, InfGraphLabel label)
{
  const char *ip = self->peer->ip;
  const char *role = self->peer->role;
  g_autoptr (GString) text = g_string_new (self->peer->view.name);
  g_autoptr (PangoAttrList) attributes = pango_attr_list_new ();
  PangoAttribute *bold = pango_attr_weight_new (PANGO_WEIGHT_BOLD);
  PangoAttribute *dim = pango_attr_foreground_alpha_new ((guint16)(DETAILS_ALPHA * G_MAXUINT16));

  if (g_utf8_strlen (text->str, -1) > MAX_NAME_CHARS)
    {
      g_string_truncate (text, g_utf8_offset_to_pointer (text->str, MAX_NAME_CHARS) - text->str);
      g_string_append (text, "…");
    }
  dim->start_index = (guint)text->len;
  bold->end_index = dim->start_index;
  pango_attr_list_insert (attributes, bold);
  pango_attr_list_insert (attributes, dim);
  if (label != INF_GRAPH_LABEL_NAME)
    {
      append_part (text, " · ", role);
      append_part (text, "\n", ip);
      append_part (text, label == INF_GRAPH_LABEL_WIDE && *ip ? " · " : "\n", self->peer->capacity);
    }
  PangoLayout *layout
      = gtk_widget_create_pango_layout (gtk_widget_get_parent (GTK_WIDGET (self)), text->str);
  pango_layout_set_attributes (layout, attributes);
  return layout;
}

/* Sets the label sizes of the node, in the graph's font. */
void
inf_graph_button_measure_label (InfGraphButton *self)
{
  for (InfGraphLabel i = 0; i < INF_GRAPH_LABEL_NONE; i++)
    {
      int width, height;

      if (!self->layouts[i])
        self->layouts[i] = create_layout (self, i);
      pango_layout_get_pixel_size (self->layouts[i], &width, &height);
      self->node.label_sizes[i] = GRAPHENE_SIZE_INIT ((float)width, (float)height);
    }
}

/* Draws the label where the layout placed it, aligned toward the node. */
void
inf_graph_button_draw_label (InfGraphButton *self, GtkSnapshot *snapshot, GdkRGBA color)
{
  const graphene_rect_t *bounds = &self->node.label_bounds;
  PangoLayout *layout
      = self->node.label == INF_GRAPH_LABEL_NONE ? NULL : self->layouts[self->node.label];
  float x = self->node.center.x - bounds->origin.x;

  if (!layout)
    return;
  pango_layout_set_alignment (layout, x <= 0                    ? PANGO_ALIGN_LEFT
                                      : x >= bounds->size.width ? PANGO_ALIGN_RIGHT
                                                                : PANGO_ALIGN_CENTER);
  color.alpha *= self->is_dimmed ? UNMATCHED_OPACITY : 1;
  gtk_snapshot_save (snapshot);
  gtk_snapshot_translate (snapshot, &bounds->origin);
  gtk_snapshot_append_layout (snapshot, layout, &color);
  gtk_snapshot_restore (snapshot);
}
