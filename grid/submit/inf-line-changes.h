#pragma once

#include "grid/submit/job/inf-job-store.h"

gboolean inf_line_changes_apply (InfJobStore *store, InfJob *array, GBytes *lines,
                                 InfJobFindings *findings, GError **error);
