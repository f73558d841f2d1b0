#pragma once

#include "grid/runtime/workflow/inf-workflow-queue.h"

const char *inf_step_query_format (const InfQueuedStep *step, char letter);
bool inf_step_query_run (const InfStepFrame *frame, FILE *out);
