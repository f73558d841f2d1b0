#pragma once

#include "client-app/inf-client-model.h"

#include <gtk/gtk.h>

void inf_delivery_dialog_begin (GtkWindow *window, InfClientModel *model, const char *result);
