#pragma once

#include "grid/submit/plan/inf-plan.h"
#include "libinfinity/spec/inf-job-spec.h"

InfCause *inf_job_fit_explain (const InfJobSpec *spec, const InfPlanRequest *request,
                               const InfPlanCandidate *candidates, guint n_candidates,
                               const InfCause *shortage);
