#pragma once

#include "grid/inf-job-context.h"
#include "libinfinity/spec/inf-job-spec.h"

char **inf_seen_outputs_find (const GPtrArray *paths, const InfJobFindings *findings,
                              const InfJobContext *context, InfCopy *copy);
