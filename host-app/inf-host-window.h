#pragma once

#include "host-app/inf-host-model.h"

#include <adwaita.h>

#define INF_TYPE_HOST_WINDOW (inf_host_window_get_type ())

G_DECLARE_FINAL_TYPE (InfHostWindow, inf_host_window, INF, HOST_WINDOW, AdwApplicationWindow)

InfHostWindow *inf_host_window_new (GtkApplication *application, InfHostModel *model,
                                    GSettings *settings);

InfHostModel *inf_host_window_get_model (InfHostWindow *self);
const char *inf_host_window_get_page (InfHostWindow *self);

void inf_host_window_show_page (InfHostWindow *self, const char *name);
void inf_host_window_show_room (InfHostWindow *self, const char *room);
void inf_host_window_open_invite (InfHostWindow *self, const char *text);
void inf_host_window_show_toast (InfHostWindow *self, const char *message);
