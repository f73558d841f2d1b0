#include "host-app/jobs/inf-lease-row.h"

#include "host-app/jobs/inf-lease-item.h"
#include "widgets/inf-progress-bar.h"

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
  /* Translators: program name, submitter name */
  return g_markup_printf_escaped (_ ("<b>%s</b> for %s"), name, submitter);
}

static void
inf_lease_row_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  g_value_set_object (value, INF_LEASE_ROW (object)->item);
}

static void
inf_lease_row_dispose (GObject *object)
{
  g_clear_object (&INF_LEASE_ROW (object)->item);
  G_OBJECT_CLASS (inf_lease_row_parent_class)->dispose (object);
}

static void
inf_lease_row_class_init (InfLeaseRowClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  object_class->get_property = inf_lease_row_get_property;
  object_class->dispose = inf_lease_row_dispose;
  g_object_class_install_property (object_class, 1,
                                   g_param_spec_object ("item", NULL, NULL, INF_TYPE_LEASE_ITEM,
                                                        G_PARAM_READABLE | G_PARAM_STATIC_STRINGS));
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
  InfLeaseRow *self = g_object_new (INF_TYPE_LEASE_ROW, NULL);

  self->item = g_object_ref (item);
  g_object_notify (G_OBJECT (self), "item");
  gtk_actionable_set_action_target (self->stop, "s", INF_LEASE_ITEM (item)->view.id);
  return GTK_WIDGET (self);
}
