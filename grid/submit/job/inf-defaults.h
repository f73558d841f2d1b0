#pragma once

#include "grid/submit/job/inf-builtin-catalog.h"
#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_job_spec_complete (InfJobSpec *spec, const InfBuiltinCatalog *builtins,
                                GError **error);
