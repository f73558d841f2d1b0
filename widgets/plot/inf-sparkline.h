#pragma once

#include "widgets/plot/inf-series.h"

#include <gtk/gtk.h>

#define INF_TYPE_SPARKLINE (inf_sparkline_get_type ())

G_DECLARE_FINAL_TYPE (InfSparkline, inf_sparkline, INF, SPARKLINE, GtkWidget)
