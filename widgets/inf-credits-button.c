#include "widgets/inf-credits-button.h"

#include "widgets/inf-credits-account.h"

/* The balance and its rate in the header bar. It is hidden until the user is in a grid. */
struct _InfCreditsButton
{
  GtkButton parent_instance;

  InfCreditsAccount *account;
};

G_DEFINE_FINAL_TYPE (InfCreditsButton, inf_credits_button, GTK_TYPE_BUTTON)

static void
on_description (InfCreditsButton *self)
{
  gtk_accessible_update_property (GTK_ACCESSIBLE (self), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  self->account->description, -1);
}

static void
inf_credits_button_class_init (InfCreditsButtonClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  g_type_ensure (INF_TYPE_CREDITS_ACCOUNT);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-credits-button.ui");
  gtk_widget_class_bind_template_child (widget_class, InfCreditsButton, account);
  gtk_widget_class_bind_template_callback (widget_class, on_description);
}

static void
inf_credits_button_init (InfCreditsButton *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
}

void
inf_credits_button_set_service (InfCreditsButton *self, InfService *service)
{
  inf_credits_account_follow (self->account, service);
}
