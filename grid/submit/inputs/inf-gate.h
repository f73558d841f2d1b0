#pragma once

#include "grid/inf-job-context.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-job-snapshot.h"

/**
 * InfGateLists:
 * @inputs: (nullable) (element-type filename): the local paths of the regular files of the job's
 *   folder, with its programs
 * @software: (nullable)
 * @task_values: (nullable): from inf_array_list_values()
 *
 * All that a job would send.
 */
typedef struct
{
  const GPtrArray *inputs;
  const InfSoftware *software;
  const GPtrArray *task_values;
} InfGateLists;

void inf_gate_put_answers (InfJobFindings *findings, const InfJobSpec *spec,
                           const InfApprovals *approvals);
gboolean inf_gate_check (const InfJobSpec *spec, const InfJobFindings *findings,
                         const InfJobContext *context, const InfGateLists *lists, GError **error);
gboolean inf_gate_check_snapshot (const InfJobSpec *spec, const InfJobFindings *findings,
                                  const InfJobContext *context, const InfJobSnapshot *snapshot,
                                  GError **error);
