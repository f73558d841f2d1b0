#pragma once

#include "libinfinity/views/inf-job-view.h"

void inf_job_outcome_print (const InfJobView *job, const char *printed);
void inf_job_outcome_print_quietly (const InfJobView *job);
