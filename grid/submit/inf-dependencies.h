#pragma once

#include "grid/submit/run/inf-runner.h"

/* @runners maps the ids of all active jobs to their #InfJobRunner. */

gboolean inf_job_dependencies_resolve (InfJobStore *store, InfJobSpec *spec, GError **error);
gboolean inf_job_dependencies_is_held (InfJobRunner *runner);
gboolean inf_job_dependencies_watch (GHashTable *runners, InfJobRunner *runner);
gboolean inf_job_dependencies_update (GHashTable *runners, InfJob *changed, InfJobRunner *runner);

GPtrArray *inf_job_dependencies_list_required (InfJobStore *store, const InfJobSpec *spec);
gboolean inf_job_dependencies_check_results (const GPtrArray *required, const InfJobSpec *spec,
                                             const InfJobFindings *findings, InfResults *results,
                                             GError **error);
void inf_job_dependencies_release (InfJobRunner *runner, const GError *error);
