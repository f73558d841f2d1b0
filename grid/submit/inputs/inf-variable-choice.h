#pragma once

#include "grid/software/inf-software.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-input-scan.h"

void inf_variable_choice_apply (InfJobSpec *spec, const char *state_dir);
void inf_variable_choice_offer (const InfJobSpec *spec, InfJobFindings *findings,
                                const InfInputScan *scan, const InfSoftware *software,
                                const InfApprovals *approvals, GPtrArray *offers);
void inf_variable_choice_end (InfJobSpec *spec);
