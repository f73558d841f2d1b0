#pragma once

#include "grid/submit/inf-job-queue.h"

void inf_job_submit_async (InfJobQueue *jobs, InfJobSpec *spec, InfJobFindings *findings,
                           InfJobStdin *in, InfCopy *copy, GAsyncReadyCallback callback,
                           gpointer user_data);
InfJob *inf_job_submit_finish (GAsyncResult *result, GError **error);
