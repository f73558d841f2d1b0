#pragma once

#include "libinfinity/client/inf-client.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

InfPreviewView *inf_job_preview_fetch (const InfJobSpec *spec, GError **error);
gboolean inf_job_preview_print (const InfJobSpec *spec, const InfPlanView *plan, GError **error);
