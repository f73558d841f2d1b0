#pragma once

#include "grid/submit/driver/inf-run-driver.h"
#include "grid/submit/lease/inf-lease-client.h"

void inf_lookup_reader_run_async (InfRunDriver *driver, InfLeaseClient *client,
                                  GCancellable *cancellable, GAsyncReadyCallback callback,
                                  gpointer user_data);
