#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/submit/job/inf-job.h"
#include "results/inf-results.h"

/**
 * InfJobHandover:
 * @earlier: (element-type InfJob): private copies of the finished jobs that it depends on, directly
 *   or not
 * @snapshot: (inout): its encoded #InfJobSnapshot
 * @pins: receives the files of the new snapshot
 * @warnings: (element-type utf8): receives lines for the job's log
 * @current: the one of @earlier that an error concerns
 *
 * A request to add the outputs of earlier jobs to the inputs of the job with @spec.
 */
typedef struct
{
  InfJobSpec *spec;
  GPtrArray *earlier;
  GBytes *snapshot;
  InfStorePins *pins;
  GPtrArray *warnings;
  const InfJob *current;
} InfJobHandover;

void inf_job_handover_start (InfResults *results, InfStore *store, GTask *task);
