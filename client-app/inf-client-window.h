#pragma once

#include "client-app/inf-client-model.h"
#include "widgets/app/inf-main-window.h"

#define INF_TYPE_CLIENT_WINDOW (inf_client_window_get_type ())

G_DECLARE_FINAL_TYPE (InfClientWindow, inf_client_window, INF, CLIENT_WINDOW, InfMainWindow)

InfClientWindow *inf_client_window_new (GtkApplication *application, InfClientModel *model,
                                        GSettings *settings);

void inf_client_window_show_job (InfClientWindow *self, const char *id);
void inf_client_window_extend_job (InfClientWindow *self, const char *id);
void inf_client_window_open_job_file (InfClientWindow *self, GFile *file);
