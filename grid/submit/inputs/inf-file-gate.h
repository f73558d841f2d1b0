#pragma once

#include "grid/inf-job-context.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-job-snapshot.h"

void inf_file_gate_put_answers (InfJobFindings *findings, const InfJobSpec *spec,
                                const InfApprovals *approvals);
gboolean inf_file_gate_check (const InfJobSpec *spec, const InfJobFindings *findings,
                              const InfJobContext *context, const GPtrArray *inputs,
                              const GPtrArray *task_values, const InfSoftware *software,
                              GError **error);
gboolean inf_file_gate_check_snapshot (const InfJobSpec *spec, const InfJobFindings *findings,
                                       const InfJobContext *context, const InfJobSnapshot *snapshot,
                                       GError **error);
