#include "host-app/jobs/inf-lease-row.h"

#include "host-app/jobs/inf-lease-item.h"
#include "widgets/inf-progress-bar.h"
#include "widgets/inf-property.h"

#include <glib/gi18n.h>

/* A running job with its progress, its earnings and a Stop button. */
struct _InfLeaseRow
{
  GtkListBoxRow parent_instance;

  InfLeaseItem *item;
  GtkActionable *stop;
};

G_DEFINE_FINAL_TYPE (InfLeaseRow, inf_lease_row, GTK_TYPE_LIST_BOX_ROW)

static char *
format_heading (InfLeaseRow *self, const char *name, const char *submitter)
{
  /* Translators: job name, submitter name */
  return g_markup_printf_escaped (_ ("<b>%s</b> for %s"), name, submitter);
}

static void
inf_lease_row_class_init (InfLeaseRowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  inf_property_install_object (klass, "item", INF_TYPE_LEASE_ITEM, offsetof (InfLeaseRow, item));
  g_type_ensure (INF_TYPE_PROGRESS_BAR);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-lease-row.ui");
  gtk_widget_class_bind_template_child (widget_class, InfLeaseRow, stop);
  gtk_widget_class_bind_template_callback (widget_class, format_heading);
}

static void
inf_lease_row_init (InfLeaseRow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
}

/* A #GtkListBoxCreateWidgetFunc for an #InfLeaseItem. */
GtkWidget *
inf_lease_row_new (gpointer item, gpointer user_data)
{
  InfLeaseRow *self = g_object_new (INF_TYPE_LEASE_ROW, "item", item, NULL);

  gtk_actionable_set_action_target (self->stop, "s", INF_LEASE_ITEM (item)->view.id);
  return GTK_WIDGET (self);
}
