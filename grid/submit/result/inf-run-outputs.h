#pragma once

#include "grid/submit/job/inf-job-store.h"

/* Decides which of the files that a run has downloaded count. The outcome is an #InfJobCommit,
 * which the caller stores. Errors are those of reading the job store. */

InfJobPartKind inf_run_outputs_classify (const InfJobSpec *spec, const InfFileList *outputs,
                                         GBytes *statement);
gboolean inf_run_outputs_review (InfJobStore *store, InfRun *run, GError **error);

gboolean inf_run_outputs_decide_ended (InfJobStore *store, const InfJob *job,
                                       InfJobCommit **ret_commit, GError **error);
InfJobCommit *inf_run_outputs_decide_tasks (InfJobStore *store, const InfRun *batch,
                                            const InfJobPart *savepoint, GPtrArray *writers,
                                            gboolean carries_over, GError **error);
gboolean inf_run_outputs_is_unsent_scratch (const InfJob *job, const char *job_path);
