#pragma once

#include "grid/submit/inf-job-queue.h"

gboolean inf_job_dependencies_resolve (InfJobQueue *jobs, InfJobSpec *spec, GError **error);
void inf_job_dependencies_watch (InfJobQueue *jobs, InfJobRunner *runner);
