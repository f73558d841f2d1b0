#pragma once

#include "grid/runtime/workflow/inf-workflow-step.h"

int inf_workflow_run (char **argv, int report_fd);
void inf_workflow_cancel (InfQueuedStep *step);
