#pragma once

#include "cli/job/inf-submit-options.h"
#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/spec/inf-sbatch-directives.h"

InfJobSpec *inf_job_request_build (const InfJobOptions *options, const InfBuiltin *builtin,
                                   char **arguments, GError **error);
gboolean inf_job_request_override (const InfJobOptions *options, InfJobSpec *spec,
                                   gboolean is_builtin, GError **error);
char **inf_job_request_read_variables (bool is_sbatch, GError **error);
InfJobSpec *inf_job_request_build_for_sbatch (InfSbatchCall *call, const char *path, char **args,
                                              GError **error);
