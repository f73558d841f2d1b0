#pragma once

#include "libinfinity/spec/inf-job-spec.h"

#define INF_SCRIPT_NAME "\\.(py|sh|bash|[Rr]|jl|pl|m|rb|js|lua|tcl)$"

char *inf_script_find (const InfJobSpec *spec, const InfJobFindings *findings, guint command);
gboolean inf_script_shows_strict_umask (const InfJobSpec *spec, const InfJobFindings *findings);
