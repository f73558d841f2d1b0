#pragma once

#include "grid/submit/inf-job-queue.h"

void inf_job_retry_async (InfJobQueue *jobs, InfJob *job, const InfJobLimits *limits, InfCopy *copy,
                          GAsyncReadyCallback callback, gpointer user_data);
