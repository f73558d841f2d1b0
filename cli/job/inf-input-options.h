#pragma once

#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/spec/inf-job-spec.h"

char *inf_job_inputs_split (const char *text, const char **ret_name);
gboolean inf_job_inputs_add (InfJobSpec *spec, char **given, const char *top, GError **error);
gboolean inf_job_inputs_add_builtin_files (InfJobSpec *spec, const InfBuiltin *builtin,
                                           GError **error);
gboolean inf_job_inputs_is_builtin_help (const InfBuiltin *builtin, char **arguments);
