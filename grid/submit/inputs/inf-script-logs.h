#pragma once

#include "libinfinity/spec/inf-job-spec.h"

void inf_script_logs_place (InfJobSpec *spec, InfJobFindings *findings);
