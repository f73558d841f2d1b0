#include "widgets/app/inf-service-page.h"

#include "common/inf-hint.h"
#include "widgets/inf-accessible.h"

#include <glib/gi18n.h>

/**
 * InfServicePage:
 *
 * The page shown while infinityd is starting or not running. It has a Start button and shows the
 * error if starting failed.
 */
struct _InfServicePage
{
  AdwBin parent_instance;

  InfService *service;
  GtkStack *stack;
  AdwStatusPage *down;
  GtkWidget *details;
  GtkLabel *problem;
};

G_DEFINE_FINAL_TYPE (InfServicePage, inf_service_page, ADW_TYPE_BIN)

static void
show_down (InfServicePage *self)
{
  g_autofree char *problem = inf_hint_remove (inf_service_get_error_message (self->service));

  adw_status_page_set_title (self->down, problem ? _ ("Could Not Start Infinity")
                                                 : _ ("Infinity Is Not Running"));
  gtk_label_set_text (self->problem, problem ? problem : "");
  gtk_widget_set_visible (self->details, problem != NULL);
  gtk_stack_set_visible_child_name (self->stack, "down");
}

static void
show_service_state (InfServicePage *self)
{
  gboolean is_down = inf_service_get_state (self->service) == INF_SERVICE_DOWN;

  if (is_down)
    show_down (self);
  else
    gtk_stack_set_visible_child_name (self->stack, "waiting");
}

static void
on_start_clicked (InfServicePage *self)
{
  inf_service_start (self->service);
}

static void
inf_service_page_dispose (GObject *object)
{
  InfServicePage *self = INF_SERVICE_PAGE (object);

  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_service_page_parent_class)->dispose (object);
}

static void
inf_service_page_class_init (InfServicePageClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_service_page_dispose;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-service-page.ui");
  gtk_widget_class_bind_template_child (widget_class, InfServicePage, stack);
  gtk_widget_class_bind_template_child (widget_class, InfServicePage, down);
  gtk_widget_class_bind_template_child (widget_class, InfServicePage, details);
  gtk_widget_class_bind_template_child (widget_class, InfServicePage, problem);
  gtk_widget_class_bind_template_callback (widget_class, on_start_clicked);
}

static void
inf_service_page_init (InfServicePage *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
}

/**
 * inf_service_page_set_service:
 *
 * Sets the connection to infinityd, whose state the page shows. Must be called only once.
 */
void
inf_service_page_set_service (InfServicePage *self, InfService *service)
{
  g_return_if_fail (!self->service);

  self->service = g_object_ref (service);
  g_signal_connect_swapped (service, "notify::state", G_CALLBACK (show_service_state), self);
  show_service_state (self);
}
