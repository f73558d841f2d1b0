#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_SPINNER (inf_spinner_get_type ())
G_DECLARE_FINAL_TYPE (InfSpinner, inf_spinner, INF, SPINNER, GtkWidget)
