#pragma once

#include "common/inf-slurm-query.h"
#include "grid/runtime/workflow/inf-workflow-queue.h"

/* Carries out scancel for a step, which may have ended, or `scontrol requeue` for a running one. */
typedef void (*InfStepCancelFunc) (InfQueuedStep *step, bool requeues);

const char *inf_workflow_query_format_id (const InfQueuedStep *step);
bool inf_workflow_query_run (const InfStepFrame *frame, InfStepCancelFunc cancel, FILE *out);
void inf_workflow_query_list_own_job (char **args);
