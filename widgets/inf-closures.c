#include "widgets/inf-closures.h"

static gboolean
has_text (GObject *widget, const char *text)
{
  return text && *text;
}

static gboolean
negate (GObject *widget, gboolean value)
{
  return !value;
}

static gboolean
both (GObject *widget, gboolean first, gboolean second)
{
  return first && second;
}

/* Lets the template of @widget_class use these functions in `<closure>` elements. */
void
inf_closures_bind (GtkWidgetClass *widget_class)
{
  gtk_widget_class_bind_template_callback (widget_class, has_text);
  gtk_widget_class_bind_template_callback (widget_class, negate);
  gtk_widget_class_bind_template_callback (widget_class, both);
}
