#pragma once

#include "libinfinity/spec/inf-job-spec.h"

#include <gtk/gtk.h>

void inf_job_file_open_async (GtkWidget *parent, const char *path, const char *folder,
                              GAsyncReadyCallback callback, gpointer user_data);
InfJobSpec *inf_job_file_open_finish (GAsyncResult *result, char **ret_notice, GError **error);
