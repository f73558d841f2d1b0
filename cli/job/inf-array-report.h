#pragma once

#include "cli/inf-table.h"
#include "libinfinity/views/inf-job-view.h"

extern const InfColumn inf_array_task_columns[];

char *inf_array_report_progress (const InfJobView *job);
