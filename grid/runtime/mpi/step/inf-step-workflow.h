#pragma once

#include "grid/runtime/mpi/step/inf-step-allocation.h"

int inf_step_workflow_run (char **argv, int report_fd);
void inf_step_workflow_cancel (InfQueuedStep *step);
