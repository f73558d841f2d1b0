#pragma once

#include "grid/runtime/sandbox/inf-sandbox.h"

void inf_gpu_driver_check_async (InfSandbox *sandbox, GAsyncReadyCallback callback,
                                 gpointer user_data);
gboolean inf_gpu_driver_check_finish (GAsyncResult *result, GError **error);
