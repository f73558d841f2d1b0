#pragma once

#include "grid/submit/job/inf-job-store.h"

/* Finds how two jobs differ in their command, variables, software and code. */
typedef struct _InfJobDiff InfJobDiff;

InfJobDiff *inf_job_diff_new (InfJobStore *store, const InfJob *one, const InfJob *other);
GPtrArray *inf_job_diff_run (InfJobDiff *self, GError **error);
void inf_job_diff_free (InfJobDiff *self);
