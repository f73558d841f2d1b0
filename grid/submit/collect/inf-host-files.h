#pragma once

#include "grid/submit/lease/inf-lease-clients.h"

void inf_job_files_list_async (InfJobHosts *self, GAsyncReadyCallback callback, gpointer user_data);
GVariant *inf_job_files_list_finish (GAsyncResult *result, GError **error);
void inf_job_files_read_async (InfJobHosts *self, const InfPeerId *host, const char *path,
                               guint64 offset, GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_job_files_read_finish (GAsyncResult *result, GError **error);
