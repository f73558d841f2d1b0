#include "host-app/earnings/inf-host-earnings.h"

#include "host-app/inf-host-status.h"
#include "host-app/inf-usage.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-property.h"
#include "widgets/inf-ui-format.h"
#include "widgets/plot/inf-plot.h"

#include <glib/gi18n.h>

/* Total earnings, and plots of the income and of the whole machine's resource use. */
struct _InfHostEarnings
{
  AdwBin parent_instance;

  InfHostModel *model;
  InfUsage *usage;
  GtkDropDown *range;
  InfPlot *earned;
  InfPlot *cpu;
  InfPlot *memory;
};

G_DEFINE_FINAL_TYPE (InfHostEarnings, inf_host_earnings, ADW_TYPE_BIN)

static char *
format_total (InfHostEarnings *self, guint64 today_ucredits, guint64 earlier_ucredits)
{
  return inf_ui_format_balance ((gint64)(today_ucredits + earlier_ucredits));
}

static char *
format_rate (InfHostEarnings *self, double rate)
{
  return rate < 0 ? g_strdup (_ ("No data yet")) : inf_ui_format_rate ((gint64)rate);
}

static char *
format_percent (InfHostEarnings *self, double percent)
{
  return percent < 0 ? g_strdup (_ ("No data yet")) : inf_ui_format_percent (percent);
}

static char *
format_memory (InfHostEarnings *self, double used_bytes, guint64 total_bytes)
{
  return used_bytes < 0 ? g_strdup (_ ("No data yet"))
                        : inf_host_status_format_share ((guint64)used_bytes, total_bytes);
}

static void
on_range_selected (InfHostEarnings *self)
{
  static const gint64 windows_us[]
      = { 2 * G_TIME_SPAN_MINUTE, G_TIME_SPAN_DAY, 7 * G_TIME_SPAN_DAY };
  guint selected = gtk_drop_down_get_selected (self->range);

  if (selected >= G_N_ELEMENTS (windows_us))
    return;
  inf_usage_set_window (self->usage, windows_us[selected]);
  inf_plot_set_window (self->earned, windows_us[selected]);
  inf_plot_set_window (self->cpu, windows_us[selected]);
  inf_plot_set_window (self->memory, windows_us[selected]);
}

static void
inf_host_earnings_map (GtkWidget *widget)
{
  InfHostEarnings *self = INF_HOST_EARNINGS (widget);

  GTK_WIDGET_CLASS (inf_host_earnings_parent_class)->map (widget);
  inf_usage_start (self->usage, inf_host_model_get_service (self->model));
}

static void
inf_host_earnings_unmap (GtkWidget *widget)
{
  inf_usage_stop (INF_HOST_EARNINGS (widget)->usage);
  GTK_WIDGET_CLASS (inf_host_earnings_parent_class)->unmap (widget);
}

static void
inf_host_earnings_class_init (InfHostEarningsClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "model", INF_TYPE_HOST_MODEL,
                               offsetof (InfHostEarnings, model));
  widget_class->map = inf_host_earnings_map;
  widget_class->unmap = inf_host_earnings_unmap;
  g_type_ensure (INF_TYPE_USAGE);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-earnings.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostEarnings, usage);
  gtk_widget_class_bind_template_child (widget_class, InfHostEarnings, range);
  gtk_widget_class_bind_template_child (widget_class, InfHostEarnings, earned);
  gtk_widget_class_bind_template_child (widget_class, InfHostEarnings, cpu);
  gtk_widget_class_bind_template_child (widget_class, InfHostEarnings, memory);
  gtk_widget_class_bind_template_callback (widget_class, format_total);
  gtk_widget_class_bind_template_callback (widget_class, format_rate);
  gtk_widget_class_bind_template_callback (widget_class, format_percent);
  gtk_widget_class_bind_template_callback (widget_class, format_memory);
  gtk_widget_class_bind_template_callback (widget_class, on_range_selected);
}

static void
inf_host_earnings_init (InfHostEarnings *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_name_inner (GTK_WIDGET (self->range), GTK_TYPE_BUTTON, _ ("Time range"));
  inf_plot_set_series (self->earned, inf_usage_get_series (self->usage, "earned"),
                       INF_PLOT_CREDITS);
  inf_plot_set_series (self->cpu, inf_usage_get_series (self->usage, "cpu"), INF_PLOT_PERCENT);
  inf_plot_set_series (self->memory, inf_usage_get_series (self->usage, "memory"), INF_PLOT_BYTES);
}
