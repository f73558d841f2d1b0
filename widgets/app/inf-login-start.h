#pragma once

#include <gtk/gtk.h>

gboolean inf_login_start_is_enabled (void);
gboolean inf_login_start_set (gboolean is_on, GError **error);
void inf_login_start_offer (GtkWidget *parent);
