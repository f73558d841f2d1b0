#pragma once

#include "cli/job/inf-submit-options.h"
#include "libinfinity/spec/inf-builtin.h"

InfJobSpec *inf_job_request_build (const InfJobOptions *options, const InfBuiltin *builtin,
                                   char **arguments, GError **error);
gboolean inf_job_request_override (const InfJobOptions *options, InfJobSpec *spec,
                                   gboolean is_builtin, GError **error);
