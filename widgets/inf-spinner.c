#include "widgets/inf-spinner.h"

#include "widgets/inf-accessible.h"

/**
 * InfSpinner:
 *
 * A spinner that animates only while it is mapped. GtkSpinner keeps drawing 60 frames per second
 * even on a hidden stack page.
 */
struct _InfSpinner
{
  GtkWidget parent_instance;

  GtkWidget *spinner;
};

G_DEFINE_FINAL_TYPE (InfSpinner, inf_spinner, GTK_TYPE_WIDGET)

static void
inf_spinner_map (GtkWidget *widget)
{
  GTK_WIDGET_CLASS (inf_spinner_parent_class)->map (widget);
  gtk_spinner_start (GTK_SPINNER (INF_SPINNER (widget)->spinner));
}

static void
inf_spinner_unmap (GtkWidget *widget)
{
  gtk_spinner_stop (GTK_SPINNER (INF_SPINNER (widget)->spinner));
  GTK_WIDGET_CLASS (inf_spinner_parent_class)->unmap (widget);
}

static void
inf_spinner_dispose (GObject *object)
{
  g_clear_pointer (&INF_SPINNER (object)->spinner, gtk_widget_unparent);
  G_OBJECT_CLASS (inf_spinner_parent_class)->dispose (object);
}

static void
inf_spinner_class_init (InfSpinnerClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_spinner_dispose;
  widget_class->map = inf_spinner_map;
  widget_class->unmap = inf_spinner_unmap;
  gtk_widget_class_set_layout_manager_type (widget_class, GTK_TYPE_BIN_LAYOUT);
  gtk_widget_class_set_accessible_role (widget_class, GTK_ACCESSIBLE_ROLE_PROGRESS_BAR);
}

static void
inf_spinner_init (InfSpinner *self)
{
  self->spinner = inf_accessible_new_hidden (GTK_TYPE_SPINNER);
  gtk_widget_set_parent (self->spinner, GTK_WIDGET (self));
}
