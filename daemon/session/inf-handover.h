#pragma once

#include "grid/submit/inf-job-result-store.h"
#include "results/inf-results.h"

void inf_handover_start (InfResults *results, InfStore *store, GTask *task);
