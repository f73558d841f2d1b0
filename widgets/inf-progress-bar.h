#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_PROGRESS_BAR (inf_progress_bar_get_type ())
G_DECLARE_FINAL_TYPE (InfProgressBar, inf_progress_bar, INF, PROGRESS_BAR, GtkWidget)
