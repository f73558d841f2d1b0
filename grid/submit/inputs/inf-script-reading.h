#pragma once

#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-script-view.h"

InfScriptView *inf_script_reading_apply (InfJobSpec *spec, const char *state_dir,
                                         GPtrArray *notices, GError **error);
