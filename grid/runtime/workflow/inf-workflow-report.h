#pragma once

#include "grid/runtime/workflow/inf-workflow-queue.h"

void inf_workflow_report_keep_errors (InfQueuedStep *step, const char *lines,
                                      const InfStepEnding *ending);
void inf_workflow_report_changes (FILE *stream);
