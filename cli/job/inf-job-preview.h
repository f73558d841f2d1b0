#pragma once

#include "common/views/inf-plan-view.h"
#include "libinfinity/inf-client.h"

InfPreviewView *inf_job_preview_fetch (InfClient *client, GVariant *spec, GError **error);
gboolean inf_job_preview_print (InfClient *client, GVariant *spec, const InfPlanView *plan,
                                GError **error);
