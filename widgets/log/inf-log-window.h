#pragma once

#include <adwaita.h>

#define INF_TYPE_LOG_WINDOW (inf_log_window_get_type ())

G_DECLARE_FINAL_TYPE (InfLogWindow, inf_log_window, INF, LOG_WINDOW, AdwWindow)

void inf_log_window_show (GtkWindow *parent, const char *title, const char *path);
