#pragma once

#include "grid/submit/lease/inf-lease-clients.h"

void inf_host_files_list_async (InfLeaseClients *self, GAsyncReadyCallback callback,
                                gpointer user_data);
GVariant *inf_host_files_list_finish (GAsyncResult *result, GError **error);
void inf_host_files_read_async (InfLeaseClients *self, const InfPeerId *host, const char *path,
                                guint64 offset, GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_host_files_read_finish (GAsyncResult *result, GError **error);
