#pragma once

#include "widgets/app/inf-node-status.h"

#include <adwaita.h>

#define INF_TYPE_WARNINGS_WINDOW (inf_warnings_window_get_type ())

G_DECLARE_FINAL_TYPE (InfWarningsWindow, inf_warnings_window, INF, WARNINGS_WINDOW, AdwWindow)

void inf_warnings_window_show (GtkWindow *parent, InfNodeStatus *status);
