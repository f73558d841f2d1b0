#pragma once

#include "grid/submit/inf-job-runner.h"

/* @runners maps the ids of all active jobs to their #InfJobRunner. */

gboolean inf_job_dependencies_resolve (InfJobStore *store, InfJobSpec *spec, GError **error);
void inf_job_dependencies_watch (GHashTable *runners, InfJobRunner *runner);
void inf_job_dependencies_update (GHashTable *runners, InfJob *changed, InfJobRunner *runner);
