#pragma once

#include "grid/runtime/workflow/inf-workflow-queue.h"

const char *inf_workflow_query_format (const InfQueuedStep *step, char letter);
bool inf_workflow_query_run (const InfStepFrame *frame, FILE *out);
