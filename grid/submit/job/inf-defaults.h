#pragma once

#include "grid/submit/job/inf-task-catalog.h"
#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_job_spec_complete (InfJobSpec *spec, const InfTaskCatalog *tasks, GError **error);
