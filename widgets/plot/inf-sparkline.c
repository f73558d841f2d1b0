#include "widgets/plot/inf-sparkline.h"

#include "widgets/plot/inf-plot-layer.h"

/**
 * InfSparkline:
 *
 * A small filled line chart without axes, drawn in its CSS color. The whole of `series` spans its
 * width. The chart ranges from 0 to `maximum`; if that is 0, from the lowest to the highest value.
 * Screen readers skip it, so show the current value in a label next to it.
 */
struct _InfSparkline
{
  GtkWidget parent_instance;

  InfSeries *series;
  double maximum;
};

enum
{
  PROP_SERIES = 1,
  PROP_MAXIMUM,
  N_PROPS
};

G_DEFINE_FINAL_TYPE (InfSparkline, inf_sparkline, GTK_TYPE_WIDGET)

static void
inf_sparkline_snapshot (GtkWidget *widget, GtkSnapshot *snapshot)
{
  InfSparkline *self = INF_SPARKLINE (widget);
  guint length = self->series ? inf_series_get_length (self->series) : 0;
  graphene_rect_t area
      = GRAPHENE_RECT_INIT (0, 0, gtk_widget_get_width (widget), gtk_widget_get_height (widget));
  InfPlotLayer layer = { .series = self->series };
  InfAxis axis = { .upper = self->maximum };
  cairo_t *cr;

  if (!length)
    return;
  if (self->maximum == 0)
    {
      axis.lower = inf_series_get_lowest (self->series);
      axis.upper = inf_series_get_highest (self->series);
      if (axis.upper == axis.lower)
        axis.upper = axis.lower + MAX (ABS (axis.lower), 1);
    }
  layer.end_us = inf_series_get_time (self->series, length - 1);
  layer.window_us = MAX (layer.end_us - inf_series_get_time (self->series, 0), 1);
  gtk_style_context_get_color (gtk_widget_get_style_context (widget), &layer.color);

  cr = gtk_snapshot_append_cairo (snapshot, &area);
  graphene_rect_inset (&area, 1, 1);
  inf_plot_layer_draw (&layer, cr, &axis, &area);
  cairo_destroy (cr);
}

static void
set_series (InfSparkline *self, InfSeries *series)
{
  if (self->series)
    g_signal_handlers_disconnect_by_data (self->series, self);
  g_set_object (&self->series, series);
  if (series)
    g_signal_connect_swapped (series, "changed", G_CALLBACK (gtk_widget_queue_draw), self);
}

static void
inf_sparkline_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfSparkline *self = INF_SPARKLINE (object);

  if (id == PROP_SERIES)
    g_value_set_object (value, self->series);
  else
    g_value_set_double (value, self->maximum);
}

static void
inf_sparkline_set_property (GObject *object, guint id, const GValue *value, GParamSpec *pspec)
{
  InfSparkline *self = INF_SPARKLINE (object);

  if (id == PROP_SERIES)
    set_series (self, g_value_get_object (value));
  else
    self->maximum = g_value_get_double (value);
  gtk_widget_queue_draw (GTK_WIDGET (self));
}

static void
inf_sparkline_dispose (GObject *object)
{
  set_series (INF_SPARKLINE (object), NULL);
  G_OBJECT_CLASS (inf_sparkline_parent_class)->dispose (object);
}

static void
inf_sparkline_class_init (InfSparklineClass *klass)
{
  const GParamFlags flags = G_PARAM_READWRITE | G_PARAM_STATIC_STRINGS;
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);
  GParamSpec *properties[N_PROPS] = {
    [PROP_SERIES] = g_param_spec_object ("series", NULL, NULL, INF_TYPE_SERIES, flags),
    [PROP_MAXIMUM] = g_param_spec_double ("maximum", NULL, NULL, 0, G_MAXDOUBLE, 0, flags),
  };

  object_class->get_property = inf_sparkline_get_property;
  object_class->set_property = inf_sparkline_set_property;
  object_class->dispose = inf_sparkline_dispose;
  g_object_class_install_properties (object_class, N_PROPS, properties);
  widget_class->snapshot = inf_sparkline_snapshot;
  gtk_widget_class_set_css_name (widget_class, "sparkline");
  gtk_widget_class_set_accessible_role (widget_class, GTK_ACCESSIBLE_ROLE_PRESENTATION);
}

static void
inf_sparkline_init (InfSparkline *self)
{
}
