#pragma once

#include <gio/gio.h>

/* Runs in a thread, and sets @error to fail. The result is for g_task_propagate_boolean(). */
typedef void (*InfBlockingFunc) (gpointer data, GError **error);

void inf_blocking_run_task (GTask *task, InfBlockingFunc func, gpointer data,
                            GDestroyNotify destroy);
void inf_blocking_run (InfBlockingFunc func, gpointer data, GDestroyNotify destroy,
                       GAsyncReadyCallback callback, gpointer user_data);
