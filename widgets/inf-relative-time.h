#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_RELATIVE_TIME (inf_relative_time_get_type ())
G_DECLARE_FINAL_TYPE (InfRelativeTime, inf_relative_time, INF, RELATIVE_TIME, GtkWidget)
