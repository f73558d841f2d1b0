#pragma once

#include "grid/submit/run/inf-active-job.h"

/* @active_jobs maps the ids of all active jobs to their #InfActiveJob. */

gboolean inf_job_dependencies_resolve (InfJobStore *store, InfJobSpec *spec, GError **error);
void inf_job_dependencies_find_predecessors (InfJobStore *store, const InfJobSpec *spec,
                                             InfJobFindings *findings);
void inf_job_dependencies_add_predecessor (InfJobFindings *findings, const char *name);
gboolean inf_job_dependencies_is_held (InfActiveJob *active);
gboolean inf_job_dependencies_watch (GHashTable *active_jobs, InfActiveJob *active);
gboolean inf_job_dependencies_update (GHashTable *active_jobs, InfJob *changed,
                                      InfActiveJob *active);

GPtrArray *inf_job_dependencies_list_required (InfJobStore *store, const InfJobSpec *spec);
gboolean inf_job_dependencies_check_results (const GPtrArray *required, const InfJobSpec *spec,
                                             const InfJobFindings *findings, InfResults *results,
                                             GError **error);
void inf_job_dependencies_release (InfActiveJob *active, const GError *error);
