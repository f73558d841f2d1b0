#pragma once

#include "libinfinity/views/inf-job-view.h"

char *inf_remedy_hint_for_job (const InfJobView *job);
char *inf_remedy_hint_for_cause (const InfCause *cause, const char *queued_name);
