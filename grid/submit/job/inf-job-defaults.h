#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "grid/submit/job/inf-task-catalog.h"

gboolean inf_job_spec_complete (InfJobSpec *spec, const InfTaskCatalog *tasks, GError **error);
