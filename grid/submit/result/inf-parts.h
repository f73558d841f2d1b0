#pragma once

#include "grid/submit/job/inf-job-store.h"

/* Compares the stored output lists (see #InfJobPart) of a job's attempts. */

gboolean inf_job_parts_review (InfJobStore *store, InfRun *run, GError **error);
gboolean inf_job_parts_prune (InfJobStore *store, InfRun *run, GError **error);

gboolean inf_job_parts_forget (InfJobStore *store, InfRun *run, GHashTable *paths, GError **error);
gboolean inf_job_part_subtract (InfJobPart *part, const InfFileList *base, const InfTree *inputs,
                                GError **error);
