#pragma once

#include "common/inf-job-spec.h"
#include "common/views/inf-plan-view.h"
#include "libinfinity/inf-client.h"

InfPreviewView *inf_job_preview_fetch (InfClient *client, const InfJobSpec *spec, GError **error);
gboolean inf_job_preview_print (InfClient *client, const InfJobSpec *spec, const InfPlanView *plan,
                                GError **error);
