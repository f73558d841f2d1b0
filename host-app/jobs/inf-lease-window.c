#include "host-app/jobs/inf-lease-window.h"

#include "host-app/jobs/inf-host-log.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-property.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* The details and the output of one job. */
struct _InfLeaseWindow
{
  AdwWindow parent_instance;

  InfLeaseItem *item;
  AdwPreferencesGroup *log;
};

G_DEFINE_FINAL_TYPE (InfLeaseWindow, inf_lease_window, ADW_TYPE_WINDOW)

static char *
format_start (InfLeaseWindow *self, gint64 since_unix, const char *duration)
{
  g_autofree char *start = inf_ui_format_time (since_unix);

  return g_strdup_printf ("%s · %s", start, duration);
}

static char *
format_earned (InfLeaseWindow *self, guint64 ucredits, guint64 price)
{
  g_autofree char *number = inf_ui_format_balance ((gint64)ucredits);
  g_autofree char *amount = g_strdup_printf (_ ("%s credits"), number);
  gint64 paid_us = inf_credits_get_paid_us (ucredits, price);
  g_autofree char *rate = inf_ui_format_paid_price (price, paid_us);
  g_autofree char *time = inf_ui_format_run_time (paid_us);

  /* The job's duration also includes its transfers, which are free. */
  return price > 0 ? g_strdup_printf ("%s · %s × %s", amount, time, rate) : g_steal_pointer (&rate);
}

static void
on_stop_clicked (InfLeaseWindow *self)
{
  gtk_widget_activate_action (GTK_WIDGET (gtk_window_get_transient_for (GTK_WINDOW (self))),
                              "win.stop-lease", "s", self->item->view.id);
  gtk_window_close (GTK_WINDOW (self));
}

static void
inf_lease_window_class_init (InfLeaseWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "item", INF_TYPE_LEASE_ITEM, offsetof (InfLeaseWindow, item));
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_Escape, 0, "window.close", NULL);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_w, GDK_CONTROL_MASK, "window.close",
                                       NULL);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-lease-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfLeaseWindow, log);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, format_start);
  gtk_widget_class_bind_template_callback (widget_class, format_earned);
  gtk_widget_class_bind_template_callback (widget_class, on_stop_clicked);
}

static void
inf_lease_window_init (InfLeaseWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
}

/* Shows @item above the window of @parent, which must have the action `win.stop-lease`. */
void
inf_lease_window_show (GtkWidget *parent, InfHostModel *model, InfLeaseItem *item)
{
  InfLeaseWindow *self = g_object_new (INF_TYPE_LEASE_WINDOW, "transient-for",
                                       gtk_widget_get_root (parent), "item", item, NULL);

  /* The log is deleted when the lease closes. */
  if (item->is_active)
    adw_preferences_group_add (self->log,
                               inf_host_log_new (inf_host_model_get_service (model), item));
  else
    gtk_widget_set_visible (GTK_WIDGET (self->log), FALSE);
  gtk_window_present (GTK_WINDOW (self));
}
