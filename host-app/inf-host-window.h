#pragma once

#include "host-app/inf-host-model.h"
#include "widgets/app/inf-main-window.h"

#define INF_TYPE_HOST_WINDOW (inf_host_window_get_type ())

G_DECLARE_FINAL_TYPE (InfHostWindow, inf_host_window, INF, HOST_WINDOW, InfMainWindow)

InfHostWindow *inf_host_window_new (GtkApplication *application, InfHostModel *model,
                                    GSettings *settings);
