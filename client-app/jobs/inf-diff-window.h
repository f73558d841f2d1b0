#pragma once

#include "libinfinity/client/inf-client.h"

#include <adwaita.h>

#define INF_TYPE_DIFF_WINDOW (inf_diff_window_get_type ())
G_DECLARE_FINAL_TYPE (InfDiffWindow, inf_diff_window, INF, DIFF_WINDOW, AdwWindow)

void inf_diff_window_show (GtkWidget *parent, InfDBusJobs1 *jobs, const char *first,
                           const char *second);
