#pragma once

#include "libinfinity/client/inf-client.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

gboolean inf_job_preview_print (const InfJobSpec *spec, const InfPlanView *plan, GError **error);
