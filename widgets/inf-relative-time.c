#include "widgets/inf-relative-time.h"

#include "widgets/inf-property.h"
#include "widgets/inf-ui-format.h"

/**
 * InfRelativeTime:
 *
 * A label that shows `time-unix` (microseconds since 1970; 0 for none) as "3 minutes ago", or as a
 * date after a week. While it is mapped, it wakes up each time its text has to change.
 */
struct _InfRelativeTime
{
  GtkWidget parent_instance;

  GtkWidget *label;
  gint64 time_unix;
  guint timeout_id;
};

G_DEFINE_FINAL_TYPE (InfRelativeTime, inf_relative_time, GTK_TYPE_WIDGET)

static gboolean
refresh (gpointer user_data)
{
  InfRelativeTime *self = user_data;
  gint64 age_us = MAX (g_get_real_time () - MAX (self->time_unix, 0), 0);
  g_autofree char *text = NULL;

  g_clear_handle_id (&self->timeout_id, g_source_remove);
  if (age_us < 7 * G_TIME_SPAN_DAY)
    {
      gint64 wait_us = G_TIME_SPAN_MINUTE - age_us % G_TIME_SPAN_MINUTE;

      text = inf_ui_format_age (age_us / 1000);
      if (gtk_widget_get_mapped (GTK_WIDGET (self)))
        self->timeout_id = g_timeout_add_seconds (wait_us / G_USEC_PER_SEC + 1, refresh, self);
    }
  else if (self->time_unix > 0)
    {
      g_autoptr (GDateTime) time
          = g_date_time_new_from_unix_local (self->time_unix / G_USEC_PER_SEC);

      text = g_date_time_format (time, "%x");
    }
  gtk_label_set_label (GTK_LABEL (self->label), text ? text : "");
  return G_SOURCE_REMOVE;
}

static void
inf_relative_time_map (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_relative_time_parent_class)->map (widget);
  refresh (widget);
}

static void
inf_relative_time_unmap (GtkWidget *widget)
{
  g_clear_handle_id (&INF_RELATIVE_TIME (widget)->timeout_id, g_source_remove);
  GTK_WIDGET_CLASS (inf_relative_time_parent_class)->unmap (widget);
}

static void
on_time_set (gpointer self)
{
  if (INF_RELATIVE_TIME (self)->label)
    refresh (self);
}

static void
inf_relative_time_dispose (GObject *object)
{
  g_clear_pointer (&INF_RELATIVE_TIME (object)->label, gtk_widget_unparent);
  G_OBJECT_CLASS (inf_relative_time_parent_class)->dispose (object);
}

static void
inf_relative_time_class_init (InfRelativeTimeClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_relative_time_dispose;
  widget_class->map = inf_relative_time_map;
  widget_class->unmap = inf_relative_time_unmap;
  inf_property_install (
      klass,
      g_param_spec_int64 ("time-unix", NULL, NULL, G_MININT64, G_MAXINT64, 0, G_PARAM_READWRITE),
      offsetof (InfRelativeTime, time_unix), on_time_set);
  gtk_widget_class_set_layout_manager_type (widget_class, GTK_TYPE_BIN_LAYOUT);
}

static void
inf_relative_time_init (InfRelativeTime *self)
{
  self->label
      = g_object_new (GTK_TYPE_LABEL, "xalign", 0.0, "ellipsize", PANGO_ELLIPSIZE_END, NULL);
  gtk_widget_set_parent (self->label, GTK_WIDGET (self));
}
