#include "widgets/inf-progress-bar.h"

#include "widgets/inf-property.h"

#define PULSE_INTERVAL_MS 250
#define PULSE_STEPS 12 /* from one end to the other */
#define PULSE_WIDTH 0.25

/**
 * InfProgressBar:
 *
 * A progress bar that pulses while `fraction` is negative. A pulsing #GtkProgressBar draws every
 * frame, which is too expensive for a job that runs for hours. This one draws four times a second,
 * and only while it is mapped.
 */
struct _InfProgressBar
{
  GtkWidget parent_instance;

  double fraction;
  guint timeout_id;
};

G_DEFINE_FINAL_TYPE (InfProgressBar, inf_progress_bar, GTK_TYPE_WIDGET)

/* All bars step at the same moments, so that they share their frames. */
static gboolean
redraw (gpointer user_data)
{
  InfProgressBar *self = user_data;
  guint wait_ms = PULSE_INTERVAL_MS - g_get_monotonic_time () / 1000 % PULSE_INTERVAL_MS;

  g_clear_handle_id (&self->timeout_id, g_source_remove);
  if (self->fraction < 0 && gtk_widget_get_mapped (GTK_WIDGET (self)))
    self->timeout_id = g_timeout_add (wait_ms, redraw, self);
  gtk_widget_queue_draw (GTK_WIDGET (self));
  return G_SOURCE_REMOVE;
}

static void
inf_progress_bar_snapshot (GtkWidget *widget, GtkSnapshot *snapshot)
{
  InfProgressBar *self = INF_PROGRESS_BAR (widget);
  int width = gtk_widget_get_width (widget);
  int height = gtk_widget_get_height (widget);
  double start = 0;
  double length = MIN (self->fraction, 1);
  GskRoundedRect bar;
  GdkRGBA color;

  if (self->fraction < 0)
    {
      int step = g_get_monotonic_time () / 1000 / PULSE_INTERVAL_MS % (2 * PULSE_STEPS);

      length = PULSE_WIDTH;
      start = (1 - length) * ABS (step - PULSE_STEPS) / PULSE_STEPS;
    }
  if (gtk_widget_get_direction (widget) == GTK_TEXT_DIR_RTL)
    start = 1 - start - length;

  gtk_style_context_get_color (gtk_widget_get_style_context (widget), &color);
  gsk_rounded_rect_init_from_rect (
      &bar, &GRAPHENE_RECT_INIT (start * width, 0, length * width, height), height / 2.0);
  gtk_snapshot_push_rounded_clip (snapshot, &bar);
  gtk_snapshot_append_color (snapshot, &color, &bar.bounds);
  gtk_snapshot_pop (snapshot);
}

static void
inf_progress_bar_map (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_progress_bar_parent_class)->map (widget);
  redraw (widget);
}

static void
inf_progress_bar_unmap (GtkWidget *widget)
{
  g_clear_handle_id (&INF_PROGRESS_BAR (widget)->timeout_id, g_source_remove);
  GTK_WIDGET_CLASS (inf_progress_bar_parent_class)->unmap (widget);
}

static void
on_fraction_set (gpointer bar)
{
  InfProgressBar *self = bar;

  if (self->fraction < 0)
    gtk_accessible_reset_property (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_PROPERTY_VALUE_NOW);
  else
    gtk_accessible_update_property (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_PROPERTY_VALUE_MAX, 1.0,
                                    GTK_ACCESSIBLE_PROPERTY_VALUE_NOW, self->fraction, -1);
  redraw (self);
}

static void
inf_progress_bar_class_init (InfProgressBarClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  widget_class->snapshot = inf_progress_bar_snapshot;
  widget_class->map = inf_progress_bar_map;
  widget_class->unmap = inf_progress_bar_unmap;
  inf_property_install (klass,
                        g_param_spec_double ("fraction", NULL, NULL, -1, 1, 0, G_PARAM_READWRITE),
                        offsetof (InfProgressBar, fraction), on_fraction_set);
  gtk_widget_class_set_css_name (widget_class, "jobprogress");
  gtk_widget_class_set_accessible_role (widget_class, GTK_ACCESSIBLE_ROLE_PROGRESS_BAR);
}

static void
inf_progress_bar_init (InfProgressBar *self)
{
}
