#pragma once

#include "libinfinity/client/inf-service.h"

#include <gtk/gtk.h>

#define INF_TYPE_CREDITS_BUTTON (inf_credits_button_get_type ())
G_DECLARE_FINAL_TYPE (InfCreditsButton, inf_credits_button, INF, CREDITS_BUTTON, GtkButton)

void inf_credits_button_set_service (InfCreditsButton *self, InfService *service);
