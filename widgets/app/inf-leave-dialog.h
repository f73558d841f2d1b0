#pragma once

#include <gtk/gtk.h>

/**
 * InfLeaveFunc:
 * @window: the parent of the dialog
 * @mode: "finish" to let running jobs finish, "stop" to stop them now, or "" if none are running
 */
typedef void (*InfLeaveFunc) (gpointer window, const char *mode);

void inf_leave_confirm (GtkWindow *window, const char *heading, const char *body,
                        InfLeaveFunc leave);
