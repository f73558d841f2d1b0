#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_script_changes_apply (InfJobSpec *spec, const char *old_path,
                                   const InfJobLimits *limits, GError **error);
