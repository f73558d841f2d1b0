#pragma once

#include "grid/submit/inf-job-queue.h"

void inf_queue_shutdown_async (InfJobQueue *jobs, InfCauseCode because,
                               GAsyncReadyCallback callback, gpointer user_data);
