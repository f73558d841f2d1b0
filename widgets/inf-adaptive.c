#include "widgets/inf-adaptive.h"

#include "widgets/inf-property.h"

#define MIN_WIDTH 340

/**
 * InfAdaptive:
 *
 * A replacement for AdwBreakpointBin, which needs libadwaita 1.4.
 *
 * The "narrow" property is true while the width is below "threshold", scaled by the text size. The
 * bin can shrink to MIN_WIDTH regardless of its child's current minimum, because the child is
 * expected to change its layout when "narrow" changes.
 */
struct _InfAdaptive
{
  AdwBin parent_instance;

  guint threshold;
  gboolean is_narrow;
  guint notify_id;
};

G_DEFINE_FINAL_TYPE (InfAdaptive, inf_adaptive, ADW_TYPE_BIN)

static void
inf_adaptive_measure (GtkWidget *widget, GtkOrientation orientation, int for_size, int *minimum,
                      int *natural, int *minimum_baseline, int *natural_baseline)
{
  GtkWidget *child = adw_bin_get_child (ADW_BIN (widget));
  int child_min_width = 0;

  if (!child)
    return;
  if (orientation == GTK_ORIENTATION_VERTICAL)
    {
      gtk_widget_measure (child, GTK_ORIENTATION_HORIZONTAL, -1, &child_min_width, NULL, NULL,
                          NULL);
      if (for_size >= 0)
        for_size = MAX (for_size, child_min_width);
    }
  gtk_widget_measure (child, orientation, for_size, minimum, natural, NULL, NULL);
  if (orientation == GTK_ORIENTATION_HORIZONTAL)
    *minimum = MIN (*minimum, MIN_WIDTH);
}

/* Returns the width below which the layout is narrow. It is scaled with the text size, because
 * larger text needs more space. */
static double
get_threshold (InfAdaptive *self)
{
  int dpi = -1;

  g_object_get (gtk_widget_get_settings (GTK_WIDGET (self)), "gtk-xft-dpi", &dpi, NULL);
  return self->threshold * (dpi > 0 ? MAX (dpi / (96.0 * 1024), 1) : 1);
}

static gboolean
notify_narrow (gpointer user_data)
{
  InfAdaptive *self = user_data;

  self->notify_id = 0;
  g_object_notify (G_OBJECT (self), "narrow");
  return G_SOURCE_REMOVE;
}

static void
inf_adaptive_size_allocate (GtkWidget *widget, int width, int height, int baseline)
{
  InfAdaptive *self = INF_ADAPTIVE (widget);
  GtkWidget *child = adw_bin_get_child (ADW_BIN (widget));
  gboolean is_narrow = width < get_threshold (self);
  int min_width = 0;

  if (is_narrow != self->is_narrow)
    {
      self->is_narrow = is_narrow;
      /* Notify from an idle callback, because widgets must not be resized during allocation. */
      if (!self->notify_id)
        self->notify_id = g_idle_add_full (G_PRIORITY_HIGH_IDLE, notify_narrow, self, NULL);
    }
  if (!child)
    return;
  gtk_widget_measure (child, GTK_ORIENTATION_HORIZONTAL, -1, &min_width, NULL, NULL, NULL);
  gtk_widget_allocate (child, MAX (width, min_width), height, baseline, NULL);
}

static void
inf_adaptive_dispose (GObject *object)
{
  g_clear_handle_id (&INF_ADAPTIVE (object)->notify_id, g_source_remove);
  G_OBJECT_CLASS (inf_adaptive_parent_class)->dispose (object);
}

static void
inf_adaptive_class_init (InfAdaptiveClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_adaptive_dispose;
  widget_class->measure = inf_adaptive_measure;
  widget_class->size_allocate = inf_adaptive_size_allocate;

  inf_property_install (klass, g_param_spec_boolean ("narrow", NULL, NULL, FALSE, G_PARAM_READABLE),
                        offsetof (InfAdaptive, is_narrow), NULL);
  inf_property_install (klass,
                        g_param_spec_uint ("threshold", NULL, NULL, 0, G_MAXINT, 600,
                                           G_PARAM_READWRITE | G_PARAM_CONSTRUCT_ONLY),
                        offsetof (InfAdaptive, threshold), NULL);
}

static void
inf_adaptive_init (InfAdaptive *self)
{
  /* A layout manager would replace the measure and size_allocate methods. */
  gtk_widget_set_layout_manager (GTK_WIDGET (self), NULL);
  gtk_widget_set_overflow (GTK_WIDGET (self), GTK_OVERFLOW_HIDDEN);
}

gboolean
inf_adaptive_is_narrow (InfAdaptive *self)
{
  return self->is_narrow;
}
