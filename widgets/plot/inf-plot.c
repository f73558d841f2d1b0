#include "widgets/plot/inf-plot.h"

#include "widgets/inf-ui-format.h"
#include "widgets/plot/inf-axis.h"
#include "widgets/plot/inf-plot-layer.h"

#include <glib/gi18n.h>

#define MAX_TICKS 4
#define MIN_WIDTH 120
#define HEIGHT 130
#define TIME_LABEL_LINES 6 /* the space for each time label, in line heights */
#define GAP 6
#define DEFAULT_WINDOW_US (2 * 60 * G_USEC_PER_SEC)

/**
 * InfPlot:
 *
 * A live line plot of an #InfSeries. The newest sample is at the right edge. It redraws only when
 * a sample arrives. Its accessible description summarizes the data.
 */
struct _InfPlot
{
  GtkWidget parent_instance;

  InfPlotLayer layer;
  InfSeries *part; /* of the layer's series, or NULL */
  InfAxis axis;
  char *summary;
  PangoLayout *ticks[MAX_TICKS + 1];
  int tick_width;
  int tick_height;
};

G_DEFINE_FINAL_TYPE (InfPlot, inf_plot, GTK_TYPE_WIDGET)

static void
layout_ticks (InfPlot *self)
{
  self->tick_width = 0;
  for (guint i = 0; i <= MAX_TICKS; i++)
    {
      int width = 0;
      g_autofree char *text = NULL;

      g_clear_object (&self->ticks[i]);
      if (i >= self->axis.n_ticks)
        continue;
      text = inf_ui_format_percent (inf_axis_get_tick (&self->axis, i));
      self->ticks[i] = gtk_widget_create_pango_layout (GTK_WIDGET (self), text);
      pango_layout_get_pixel_size (self->ticks[i], &width, &self->tick_height);
      self->tick_width = MAX (self->tick_width, width);
    }
}

static void
update_summary (InfPlot *self)
{
  g_autofree char *now = NULL;
  g_autofree char *highest = NULL;
  g_autofree char *span = NULL;
  g_autofree char *summary = NULL;

  if (!self->layer.series || !inf_series_get_length (self->layer.series))
    summary = g_strdup (_ ("No data yet"));
  else
    {
      now = inf_ui_format_percent (inf_series_get_latest (self->layer.series));
      highest = inf_ui_format_percent (inf_series_get_highest (self->layer.series));
      span = inf_ui_format_duration (self->layer.window_us);
      /* Translators: describes a plot for screen readers; current value, highest value, duration */
      summary = g_strdup_printf (_ ("Currently %s, with a peak of %s in the last %s"), now, highest,
                                 span);
    }
  if (g_strcmp0 (summary, self->summary) == 0)
    return;
  g_free (self->summary);
  self->summary = g_steal_pointer (&summary);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_PROPERTY_DESCRIPTION,
                                  self->summary, -1);
}

static void
on_changed (InfSeries *series, gpointer user_data)
{
  InfPlot *self = user_data;

  /* An unmapped plot is updated when it is mapped again. */
  if (!gtk_widget_get_mapped (GTK_WIDGET (self)))
    return;
  update_summary (self);
  gtk_widget_queue_draw (GTK_WIDGET (self));
}

static void
inf_plot_map (GtkWidget *widget)
{
  InfPlot *self = INF_PLOT (widget);

  GTK_WIDGET_CLASS (inf_plot_parent_class)->map (widget);
  if (self->layer.series)
    on_changed (self->layer.series, self);
}

static void
inf_plot_css_changed (GtkWidget *widget, GtkCssStyleChange *change)
{
  InfPlot *self = INF_PLOT (widget);

  GTK_WIDGET_CLASS (inf_plot_parent_class)->css_changed (widget, change);
  if (self->ticks[0])
    layout_ticks (self);
}

static void
inf_plot_measure (GtkWidget *widget, GtkOrientation orientation, int for_size, int *minimum,
                  int *natural, int *minimum_baseline, int *natural_baseline)
{
  *minimum = orientation == GTK_ORIENTATION_HORIZONTAL ? MIN_WIDTH : HEIGHT;
  *natural = orientation == GTK_ORIENTATION_HORIZONTAL ? 2 * MIN_WIDTH : HEIGHT;
}

static void
draw_grid (InfPlot *self, GtkSnapshot *snapshot, const graphene_rect_t *area, const GdkRGBA *text)
{
  GdkRGBA line = *text;
  GdkRGBA faint = *text;

  line.alpha *= 0.15f;
  faint.alpha *= 0.6f;
  for (guint i = 0; i < self->axis.n_ticks && self->ticks[i]; i++)
    {
      double fraction = inf_axis_get_fraction (&self->axis, inf_axis_get_tick (&self->axis, i));
      float y = (float)(int)(area->origin.y + area->size.height * (1 - fraction));
      int width;

      pango_layout_get_pixel_size (self->ticks[i], &width, NULL);
      gtk_snapshot_append_color (snapshot, &line,
                                 &GRAPHENE_RECT_INIT (area->origin.x, y, area->size.width, 1));
      gtk_snapshot_save (snapshot);
      gtk_snapshot_translate (snapshot, &GRAPHENE_POINT_INIT ((float)(self->tick_width - width),
                                                              y - (float)self->tick_height / 2));
      gtk_snapshot_append_layout (snapshot, self->ticks[i], &faint);
      gtk_snapshot_restore (snapshot);
    }
}

static char *
format_time (InfPlot *self, gint64 time_us, gint64 step_us)
{
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (time_us / G_USEC_PER_SEC);

  if (!time)
    return g_strdup ("");
  if (step_us >= G_TIME_SPAN_DAY)
    /* Translators: a g_date_time_format() string for a day on a time axis */
    return g_date_time_format (time, _ ("%b %-d"));
  return g_date_time_format (time, step_us < G_TIME_SPAN_MINUTE ? "%H:%M:%S" : "%H:%M");
}

/* Draws a tick with its @label below @area, at a @fraction of its width. */
static void
draw_x_tick (InfPlot *self, GtkSnapshot *snapshot, const graphene_rect_t *area, const GdkRGBA *text,
             double fraction, const char *label)
{
  g_autoptr (PangoLayout) layout = gtk_widget_create_pango_layout (GTK_WIDGET (self), label);
  float bottom = area->origin.y + area->size.height;
  int x = area->origin.x + area->size.width * fraction;
  GdkRGBA faint = *text;
  int width;

  faint.alpha *= 0.6f;
  pango_layout_get_pixel_size (layout, &width, NULL);
  gtk_snapshot_append_color (snapshot, &faint, &GRAPHENE_RECT_INIT (x, bottom, 1, GAP / 2));
  x = MAX (MIN (x - width / 2, gtk_widget_get_width (GTK_WIDGET (self)) - width), 0);
  gtk_snapshot_save (snapshot);
  gtk_snapshot_translate (snapshot, &GRAPHENE_POINT_INIT (x, bottom + GAP));
  gtk_snapshot_append_layout (snapshot, layout, &faint);
  gtk_snapshot_restore (snapshot);
}

static void
draw_time_axis (InfPlot *self, GtkSnapshot *snapshot, const graphene_rect_t *area,
                const GdkRGBA *text)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  gint64 offset_us = g_date_time_get_utc_offset (now);
  gint64 start_us = self->layer.end_us - self->layer.window_us;
  gint64 step_us = inf_axis_choose_time_step (
      self->layer.window_us,
      (guint)MAX (area->size.width / (TIME_LABEL_LINES * MAX (self->tick_height, 1)), 2));

  for (gint64 time_us = self->layer.end_us - (self->layer.end_us + offset_us) % step_us;
       time_us >= start_us; time_us -= step_us)
    {
      g_autofree char *label = format_time (self, time_us, step_us);
      double fraction = (double)(time_us - start_us) / self->layer.window_us;

      draw_x_tick (self, snapshot, area, text, fraction, label);
    }
}

static void
inf_plot_snapshot (GtkWidget *widget, GtkSnapshot *snapshot)
{
  InfPlot *self = INF_PLOT (widget);
  GtkStyleContext *context = gtk_widget_get_style_context (widget);
  float half = (float)self->tick_height / 2;
  float left = (float)self->tick_width + GAP;
  graphene_rect_t area;
  GdkRGBA text;
  cairo_t *cr;

  if (!self->layer.series || !self->ticks[0])
    return;
  area = GRAPHENE_RECT_INIT (left, half, (float)gtk_widget_get_width (widget) - left,
                             (float)gtk_widget_get_height (widget) - 3 * half - GAP);
  gtk_style_context_get_color (context, &text);
  draw_grid (self, snapshot, &area, &text);
  if (!gtk_style_context_lookup_color (context, "accent_color", &self->layer.color))
    self->layer.color = text;
  if (!inf_series_get_length (self->layer.series))
    return;
  self->layer.end_us
      = inf_series_get_time (self->layer.series, inf_series_get_length (self->layer.series) - 1);
  draw_time_axis (self, snapshot, &area, &text);
  cr = gtk_snapshot_append_cairo (
      snapshot, &GRAPHENE_RECT_INIT (left, half - 1, area.size.width + 1, area.size.height + 2));
  InfPlotLayer whole = self->layer;
  InfPlotLayer part = self->layer;
  part.series = self->part;
  if (self->part)
    {
      whole.color = text;
      whole.color.alpha *= 0.5f;
    }
  inf_plot_layer_draw (&whole, cr, &self->axis, &area);
  if (self->part)
    inf_plot_layer_draw (&part, cr, &self->axis, &area);
  cairo_destroy (cr);
}

static void
inf_plot_dispose (GObject *object)
{
  InfPlot *self = INF_PLOT (object);

  inf_plot_set_series (self, NULL);
  g_clear_object (&self->part);
  for (guint i = 0; i <= MAX_TICKS; i++)
    g_clear_object (&self->ticks[i]);
  G_OBJECT_CLASS (inf_plot_parent_class)->dispose (object);
}

static void
inf_plot_finalize (GObject *object)
{
  g_free (INF_PLOT (object)->summary);
  G_OBJECT_CLASS (inf_plot_parent_class)->finalize (object);
}

static void
inf_plot_class_init (InfPlotClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->dispose = inf_plot_dispose;
  object_class->finalize = inf_plot_finalize;
  widget_class->map = inf_plot_map;
  widget_class->measure = inf_plot_measure;
  widget_class->snapshot = inf_plot_snapshot;
  widget_class->css_changed = inf_plot_css_changed;
  gtk_widget_class_set_css_name (widget_class, "plot");
  gtk_widget_class_set_accessible_role (widget_class, GTK_ACCESSIBLE_ROLE_IMG);
}

static void
inf_plot_init (InfPlot *self)
{
  self->layer.window_us = DEFAULT_WINDOW_US;
  gtk_widget_add_css_class (GTK_WIDGET (self), "caption");
}

/**
 * inf_plot_set_series:
 *
 * Draws @series, which is in percent, and follows its changes. @series may be %NULL.
 */
void
inf_plot_set_series (InfPlot *self, InfSeries *series)
{
  if (self->layer.series)
    g_signal_handlers_disconnect_by_func (self->layer.series, on_changed, self);
  g_set_object (&self->layer.series, series);
  if (!series)
    return;
  g_signal_connect (series, "changed", G_CALLBACK (on_changed), self);
  inf_axis_fit (&self->axis, 0, 100, MAX_TICKS);
  layout_ticks (self);
  update_summary (self);
  gtk_widget_queue_draw (GTK_WIDGET (self));
}

/* Splits the area below the series in two: @part at the bottom, and the rest in gray above it.
 * @part must get its samples together with the series. */
void
inf_plot_set_part (InfPlot *self, InfSeries *part)
{
  g_set_object (&self->part, part);
  gtk_widget_queue_draw (GTK_WIDGET (self));
}
