#pragma once

#include "grid/submit/inputs/inf-job-snapshot.h"
#include "results/inf-result-manifest.h"

void inf_project_changes_find (InfJobSnapshot *snapshot, const InfJobSnapshot *old,
                               const InfJobSpec *spec, const InfTree *outputs, char **removals,
                               InfJobFindings *findings);
