#pragma once

#include <gtk/gtk.h>

void inf_closures_bind (GtkWidgetClass *widget_class);
